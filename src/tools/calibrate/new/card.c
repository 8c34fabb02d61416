/* The model card. It has no date, path or person's name: the same inputs give the same bytes. */
#include "base/bytes.h"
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
	fprintf(to, "| input | %u by %u pixels |\n| template | %u values |\n", r->side, r->side,
		r->dim);
	if (r->work)
		fprintf(to, "| multiplications a face | %.3g G |\n", (double)r->work / 1e9);
	fprintf(to, "| other networks | those of %s, licence %s |\n| digest of the pack | `%s` |\n",
		d->base->model, d->base->licence, digest);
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
	if (d->groups.n)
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

	if (!to)
		return complain(BM_EIO, "%s cannot be written: %m", path);
	fprintf(to,
		"# Model card: %s\n\nFor whoever approves this pack: where it comes from, and what "
		"was measured.\n\n",
		d->pack->model);
	card_print_origin(to, d);
	fputs("\n## Colours, mean and scale\n\nA sample enters as (sample - mean) / scale. d' is "
	      "the distance of the two mean scores in standard deviations.\n\n",
	      to);
	trials_print(to, d);
	card_print_rates(to, d);
	card_print_limits(to, d);
	return fclose(to) ? complain(BM_EIO, "%s cannot be written: %m", path) : 0;
}
