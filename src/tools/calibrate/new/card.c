/* The model card. It has no date, path or person's name: the same inputs give the same bytes. */
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "match/score/code.h"
#include "new.h"

static void card_print_origin(FILE *to, const struct draft *d)
{
	const struct origin *o = &d->origin;
	const struct recogniser *r = &d->recogniser;
	char digest[NEW_HEX_LEN];

	bytes_to_hex(d->pack->digest, PACK_SHA256_LEN, digest);
	fputs("## Source\n\n| | |\n|---|---|\n", to);
	if (*o->repository)
		fprintf(to, "| repository | `%s` |\n| revision | `%s` |\n", o->repository,
			o->revision);
	fprintf(to, "| recogniser | `%s` |\n| SHA-256 | `%s` |\n| licence | %s |\n", o->file,
		o->sha256, o->licence);
	fprintf(to, "| input | %u by %u pixels |\n| template | %u values |\n", r->imported.width,
		r->imported.side, r->dim);
	fputs("| points of alignment | ", to);
	if (d->options->points.are_stated)
		points_print(to, d);
	else
		fputs("those of ArcFace", to);
	fprintf(to, " |\n| liveness networks | %zu |\n", d->pack->n_liveness);
	if (strcmp(o->sha256, r->sha256) != 0)
		fprintf(to, "| SHA-256 after the import | `%s` |\n", r->sha256);
	if (r->work)
		fprintf(to, "| multiplications a face | %.3g G |\n", (double)r->work / 1e9);
	fprintf(to, "| other networks | those of %s, licence %s |\n| digest of the pack | `%s` |\n",
		d->base->model, d->base->licence, digest);
	if (r->imported.changes || r->imported.n_outputs > 1)
		fputc('\n', to);
	import_print_changes(to, &r->imported);
	if (*o->note)
		fprintf(to, "\n%s\n", o->note);
}

static void card_print_rates(FILE *to, const struct draft *d)
{
	fprintf(to, "\n## Error rates\n\nMeasured on: %s\n\n```text\n",
		d->pack->calibration_source);
	fprintf(to, "calibration %s: %zu pictures of %zu people\ndigest of the pictures: %s\n",
		d->pack->calibration_id, d->pictures.n, d->pictures.n_labels, d->pictures_sha256);
	calibration_print_losses(to, d->pack, &d->looks);
	fputs("```\n\n", to);
	calibration_print_rates(to, &d->accuracy);
	fputs("\n![DET chart with 95 % intervals](det.svg)\n", to);
}

/* Fewer templates than this seem to use fewer dimensions than they do. */
#define CARD_MIN_TEMPLATES 1000
#define CARD_MAX_TEMPLATES 8192

static int card_print_search(FILE *to, const struct draft *d)
{
	const size_t n = d->looks.n < CARD_MAX_TEMPLATES ? d->looks.n : CARD_MAX_TEMPLATES,
		     dim = d->looks.dim;
	struct code_axes *axes;
	int error;

	fputs("\n## Searches\n\n", to);
	if (n < CARD_MIN_TEMPLATES) {
		fprintf(to,
			"How many dimensions the templates use was not measured: that takes %d "
			"pictures.\n",
			CARD_MIN_TEMPLATES);
		return 0;
	}
	axes = aligned_alloc(CODE_ALIGN, sizeof(*axes));
	error = axes ? code_axes_find(axes, d->looks.templates, n, dim) : BM_ENOMEM;
	if (!error && axes->n && axes->n + 1 < dim)
		fprintf(to,
			"The templates lie mostly in %zu of %zu dimensions. A certified search "
			"reads %zu bytes of each, not %zu.\n",
			axes->n, dim, code_head_bytes(64, axes->n) / 64,
			code_nibble_bytes(64, dim) / 64);
	else if (!error)
		fprintf(to,
			"The templates use most of their %zu dimensions. A certified search reads "
			"%zu bytes of each.\n",
			dim, code_nibble_bytes(64, dim) / 64);
	free(axes);
	return error;
}

static void card_print_limits(FILE *to, const struct draft *d)
{
	fprintf(to,
		"\n## Limits\n\n- The rates hold for people and cameras like these.\n"
		"- The least FMR for one comparison is %.0e. A purpose divides its target among "
		"its comparisons.\n",
		d->accuracy.targets[d->accuracy.n_points - 1]);
	if (d->n_faulty)
		fprintf(to,
			"- The gate for recognisable faces was made with faults on the pictures of "
			"%zu people%s:\n  [gate.md](gate.md).\n",
			d->n_faulty, d->n_faulty < NEW_FAULTS ? ", fewer than advised" : "");
	else
		fputs("- The pack has no gate: strangers may match if their pictures share a "
		      "fault.\n",
		      to);
	if (d->groups.n && d->accuracy.targets[d->accuracy.n_points - 1] <= NEW_GROUPS_FMR)
		fputs("- The rates within groups, [groups.md](groups.md), are those of the people "
		      "that the corrections were\n  learnt from. Expect higher ones for others.\n",
		      to);
	else
		fputs("- Groups of people were not measured. The FMR within a group may be many "
		      "times the target.\n",
		      to);
	fputs("- Presentation attacks were not measured.\n", to);
}

int card_write(const struct draft *d)
{
	const char *path = PATH_IN(d->dir, "README.md");
	FILE *to = fopen(path, "we");
	int error;

	if (!to)
		return complain(BM_EIO, "%s cannot be written: %m", path);
	fprintf(to,
		"# Model card: %s\n\nFor whoever approves this pack: where it comes from, and what "
		"was measured.\n\n",
		d->pack->model);
	fputs("## Verdict\n\n", to);
	verdict_print(to, d);
	fputc('\n', to);
	card_print_origin(to, d);
	fputs("\n## Colours, mean and scale\n\nA sample enters as (sample - mean) / scale. d' is "
	      "the distance of the two mean scores in standard deviations.\n\n",
	      to);
	trials_print(to, d);
	card_print_rates(to, d);
	error = card_print_search(to, d);
	card_print_limits(to, d);
	return fclose(to) ? complain(BM_EIO, "%s cannot be written: %m", path) : error;
}
