/* The files of a new pack before anything is measured: the networks and their manifest. */
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/file.h"
#include "face/nn/nn.h"
#include "new.h"

const char *const draft_colours[] = {[PACK_BGR] = "bgr", [PACK_RGB] = "rgb", [PACK_GREY] = "grey"};

static int draft_copy(const struct draft *d, const char *from, const char *name)
{
	uint8_t *data;
	size_t len;
	int error = file_read(from, NN_MAX_BYTES, &data, &len);

	if (error)
		return complain(error, "%s cannot be read: %m", from);
	error = manifest_write(PATH_IN(d->dir, name), (char *)data, len);
	free(data);
	return error;
}

static const char *const draft_liveness_files[PACK_MAX_LIVENESS] = {
	"model/liveness.onnx", "model/liveness-2.onnx", "model/liveness-3.onnx",
	"model/liveness-4.onnx"};

int draft_copy_models(const struct draft *d)
{
	/* The base may itself come from `--new`. */
	const bool is_made = !access(PATH_IN(d->base_dir, "LICENSE.detector"), F_OK);
	const char *licence = PATH_IN(d->base_dir, is_made ? "LICENSE.detector" : "LICENSE");
	const char *const files[][2] = {
		{d->base->detector.file, "model/detector.onnx"},
		{d->base->landmarks.file, "model/landmarks.onnx"},
		{access(licence, F_OK) ? NULL : licence, "LICENSE.detector"},
	};
	int error = 0;

	if (mkdir(d->dir, 0755) || mkdir(PATH_IN(d->dir, "model"), 0755))
		return complain(BM_EIO, "%s cannot be made: %m", d->dir);
	for (size_t i = 0; !error && i < sizeof(files) / sizeof(files[0]); i++)
		error = files[i][0] ? draft_copy(d, files[i][0], files[i][1]) : 0;
	for (size_t i = 0; !error && i < d->base->n_liveness; i++)
		error = draft_copy(d, d->base->liveness[i].model.file, draft_liveness_files[i]);
	return error;
}

/* The options after a model's file. */
static void draft_print_feed(FILE *to, const char *indent, const struct pack_model *m)
{
	char sha256[NEW_HEX_LEN];

	bytes_to_hex(m->sha256, sizeof(m->sha256), sha256);
	fprintf(to, "%ssha256: %s\n", indent, sha256);
	fprintf(to, "%swidth: %u\n%sheight: %u\n", indent, m->width, indent, m->height);
	fprintf(to, "%scolour: %s\n", indent, draft_colours[m->colour]);
	fprintf(to, "%smean: %.7g\n%sscale: %.7g\n", indent, (double)m->mean, indent,
		(double)m->scale);
}

static void draft_print_model(FILE *to, const char *section, const struct pack_model *m)
{
	fprintf(to, "\n%s:\n  file: model/%s.onnx\n", section, section);
	draft_print_feed(to, "  ", m);
}

static void draft_print_liveness(FILE *to, const struct pack *base)
{
	fputs("\nliveness:\n", to);
	fprintf(to, "  cut: %s\n  light: %s\n  lenient: %.7g\n  networks:\n",
		base->liveness_cut == PACK_CUT_SQUARE ? "square" : "box",
		base->liveness_light == PACK_LIGHT_BALANCED ? "balanced" : "unchanged",
		(double)base->liveness_lenient);
	for (size_t i = 0; i < base->n_liveness; i++) {
		const struct pack_liveness *network = &base->liveness[i];

		fprintf(to, "  - file: %s\n", draft_liveness_files[i]);
		draft_print_feed(to, "    ", &network->model);
		fprintf(to, "    margin: %.7g\n    live: %u\n", (double)network->margin,
			network->live);
	}
}

static void draft_print_base(FILE *to, const struct pack *base)
{
	draft_print_model(to, "detector", &base->detector);
	fprintf(to, "  kind: %s\n  confidence: %.7g\n  overlap: %.7g\n",
		base->detector_kind == PACK_YUNET ? "yunet" : "ultraface",
		(double)base->detector_confidence, (double)base->detector_overlap);
	if (base->landmarks.file) {
		draft_print_model(to, "landmarks", &base->landmarks);
		fprintf(to, "  kind: points-68\n  margin: %.7g\n", (double)base->landmarks_margin);
	}
	if (base->n_liveness)
		draft_print_liveness(to, base);
}

static void draft_print(FILE *to, const struct draft *d, const struct pack_model *embedding)
{
	char both[MAX_TEXT + 1], licence[MAX_QUOTED];

	snprintf(both, sizeof(both), "%s AND %s", d->origin.licence, d->base->licence);
	manifest_quote(strcasecmp(d->origin.licence, d->base->licence) ? both : d->base->licence,
		       licence);
	fputs(VERSION_HEAD " README.md is the model card.\n", to);
	fprintf(to, "name: \"%s\"\nversion: \"" VERSION_NONE "\"\nlicence: %s\ndimension: %u\n",
		d->options->name ?: d->origin.name, licence, d->recogniser.dim);
	draft_print_base(to, d->base);
	draft_print_model(to, "embedding", embedding);
	if (d->options->points.are_stated) {
		fputs("  points: ", to);
		points_print(to, d);
		fputc('\n', to);
	}
	if (*d->recogniser.layer)
		fprintf(to, "\nrecognisability:\n  layer: \"%s\"\n", d->recogniser.layer);
	fputc('\n', to);
}

/* The version is derived when the first section is added. */
int draft_write(struct draft *d, const struct trial *feed)
{
	const char *path = PATH_IN(d->dir, "manifest.yaml");
	struct pack_model embedding = {.width = d->recogniser.imported.side,
				       .height = d->recogniser.imported.side,
				       .colour = feed->colour,
				       .mean = feed->mean,
				       .scale = feed->scale};
	int error = bytes_from_hex(d->recogniser.sha256, embedding.sha256, PACK_SHA256_LEN);
	FILE *to;

	if (error)
		return error;
	to = fopen(path, "we");
	if (to)
		draft_print(to, d, &embedding);
	if (!to || fclose(to))
		return complain(BM_EIO, "%s cannot be written: %m", path);
	return draft_reload(d);
}

int draft_reload(struct draft *d)
{
	char message[PACK_MESSAGE_LEN];
	struct pack *pack;
	int error = pack_open_draft(d->dir, false, &pack, message);

	if (error)
		return complain(error,
				"no valid pack follows from these pictures: %s; add more people",
				message);
	pack_close(d->pack);
	d->pack = pack;
	return 0;
}
