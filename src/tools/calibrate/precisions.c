#include "precisions.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/file.h"
#include "match/score/score.h"

#define PRECISIONS_PICTURES  300
#define PRECISIONS_MIN_FACES 8
/* A precision is safe if no face has a lower cosine with its float32 template... */
#define PRECISIONS_MIN_COSINE 0.999
/* ...and if scores change by at most this part of their spread. */
#define PRECISIONS_MAX_CHANGE 0.05

static bool precisions_runs_here(unsigned precision)
{
	return nn_precision_here(precision) == precision;
}

unsigned precisions_count(void)
{
	unsigned n = 0;

	for (unsigned i = NN_F32 + 1; i < NN_PRECISIONS; i++)
		n += precisions_runs_here(i);
	return n;
}

/* Computes the unit template of the drawn face. It is zero if the output has no direction. */
static int precisions_run_drawn(const struct pack *pack, struct nn *net, float *out)
{
	struct nn_picture picture = {.mean = pack->embedding.mean, .scale = pack->embedding.scale};
	uint8_t *samples = pack_draw_face(pack, &picture.pitch);
	size_t len = 0, channels = 0;
	const float *output;

	if (!samples)
		return BM_ENOMEM;
	picture.samples = samples;
	nn_run(net, &picture);
	free(samples);
	output = nn_output(net, NULL, &len, &channels);
	if (!output || len != pack->dim)
		return BM_EPACK;
	memcpy(out, output, len * sizeof(*out));
	if (score_normalise(out, len))
		memset(out, 0, len * sizeof(*out));
	return 0;
}

/* Returns BM_EINVAL if the built-in kernels cannot run the recogniser. */
static int precisions_embed_drawn(const struct pack *pack, enum nn_precision precision, float *out)
{
	const struct pack_model *model = &pack->embedding;
	struct nn_options options = {.width = model->width,
				     .height = model->height,
				     .max_work = NN_MAX_WORK,
				     .precision = precision,
				     .inner = model->inner};
	char message[NN_MESSAGE_LEN];
	struct nn *net = NULL;
	uint8_t *file;
	size_t len;
	int error = file_read(model->file, NN_MAX_BYTES, &file, &len);

	if (error)
		return error;
	error = nn_room_open(&options.room) ?: nn_open(file, len, &options, &net, message);
	free(file);
	if (!error)
		error = precisions_run_drawn(pack, net, out);
	nn_close(net);
	nn_room_close(options.room);
	return error;
}

static double precisions_score(const struct looks *one, size_t a, const struct looks *other,
			       size_t b)
{
	return (double)score_dot(one->templates + a * one->dim, other->templates + b * other->dim,
				 one->dim);
}

/* A face without a template has zeros, and so a cosine of 0. */
static void precisions_compare(const struct looks *exact, const struct looks *looks,
			       struct precision *out, double *spread)
{
	double pairs = 0, sum = 0, squares = 0, changes = 0;

	out->cosine = 1;
	for (size_t a = 0; a < exact->n; a++) {
		if (!exact->list[a].made)
			continue;
		out->cosine = fmin(out->cosine, precisions_score(exact, a, looks, a));
		for (size_t b = 0; b < a; b++) {
			const double score = precisions_score(exact, a, exact, b);

			pairs += exact->list[b].made;
			sum += score;
			squares += score * score;
			changes += pow(precisions_score(looks, a, exact, b) - score, 2);
		}
	}
	out->change = sqrt(changes / pairs);
	*spread = sqrt(fmax(squares / pairs - pow(sum / pairs, 2), 0));
}

static int precisions_try(const struct pack *pack, struct look_how how,
			  const struct pictures *sample, const struct looks *exact,
			  enum nn_precision precision, struct precisions *all)
{
	struct precision *out = &all->of[precision];
	float drawn[PACK_MAX_DIM];
	struct looks looks;
	char name[32];
	int error = precisions_embed_drawn(pack, precision, drawn);

	if (error)
		return complain(error, "%s cannot be run in %s", pack->embedding.file,
				nn_precision_name(precision));
	*out = (struct precision){.measured = true,
				  .drawn = (double)score_dot(drawn, all->drawn, pack->dim)};
	snprintf(name, sizeof(name), FACE_ONLY_PREFIX "%s", nn_precision_name(precision));
	how.precision = name;
	how.wanted = 0;
	how.quiet = true;
	error = look_at(sample, pack, &how, &looks);
	/* A worker does not start if its first template is not a number. */
	if (error)
		return error == BM_EPACK ? 0 : error;
	precisions_compare(exact, &looks, out, &all->spread);
	looks_free(&looks);
	out->allowed = out->cosine >= PRECISIONS_MIN_COSINE &&
		       out->change <= PRECISIONS_MAX_CHANGE * all->spread &&
		       out->drawn >= (double)PACK_MIN_DRAWN;
	return 0;
}

int precisions_measure(const struct pack *pack, struct look_how how, const struct pictures *sample,
		       const struct looks *exact, struct precisions *out)
{
	int error;

	*out = (struct precisions){.of[NN_F32].allowed = true};
	for (size_t i = 0; i < exact->n; i++)
		out->faces += exact->list[i].made;
	if (out->faces < PRECISIONS_MIN_FACES)
		return complain(BM_EINVAL, "%zu pictures have a usable face, and %d are needed",
				out->faces, PRECISIONS_MIN_FACES);
	error = precisions_embed_drawn(pack, NN_F32, out->drawn);
	if (error == BM_EINVAL)
		return 0;
	if (error || score_dot(out->drawn, out->drawn, pack->dim) <= 0)
		return complain(error ?: BM_EPACK, "%s makes no template of a drawn face",
				pack->embedding.file);
	out->built_in = true;
	for (unsigned i = NN_F32 + 1; !error && i < NN_PRECISIONS; i++) {
		/* What another processor has measured stays valid. */
		out->of[i].allowed = pack_allows_precision(pack, nn_precision_name(i));
		if (precisions_runs_here(i))
			error = precisions_try(pack, how, sample, exact, i, out);
	}
	return error;
}

void precisions_print(FILE *to, const struct precisions *all)
{
	if (!all->built_in) {
		fputs("OpenCV runs this recogniser, always in float32 (f32).\n", to);
		return;
	}
	fprintf(to,
		"Precisions beside float32 (f32), on %zu faces. Workers use only those that are "
		"safe.\n\n| precision | least cosine | of the drawn face | change of a score | "
		"verdict |\n|---|--:|--:|--:|---|\n",
		all->faces);
	for (unsigned i = NN_F32 + 1; i < NN_PRECISIONS; i++) {
		const struct precision *p = &all->of[i];

		fprintf(to, "| %s |", nn_precision_name(i));
		if (p->measured)
			fprintf(to, " %.5f | %.5f | %.5f | %s |\n", p->cosine, p->drawn, p->change,
				p->allowed ? "safe" : "not safe");
		else
			fprintf(to, " | | | %s |\n",
				p->allowed ? "safe, as measured on another processor"
					   : "not measured: not used on this processor");
	}
}

int precisions_write(const struct pack *pack, const char *pack_dir, const struct precisions *all,
		     const char *source)
{
	char digest[2 * PACK_SHA256_LEN + 1];
	struct manifest_section section;
	int error = manifest_begin(&section);

	if (error)
		return error;
	bytes_to_hex(pack->embedding_digest, PACK_SHA256_LEN, digest);
	fprintf(section.to, "precisions:\n  source: %s\n  recogniser: %s\n  allowed: [", source,
		digest);
	for (unsigned i = NN_F32; i < NN_PRECISIONS; i++) {
		if (all->of[i].allowed)
			fprintf(section.to, "%s%s", i == NN_F32 ? "" : ", ", nn_precision_name(i));
	}
	fputs("]\n", section.to);
	if (all->built_in)
		error = manifest_print_vectors(section.to, 2, "template", all->drawn, 1, pack->dim);
	fputc('\n', section.to);
	return manifest_end(&section, error, pack_dir, "precisions");
}

int precisions_make(const struct pack *pack, struct look_how how, const char *dir,
		    const char *source, bool write)
{
	struct picture list[PRECISIONS_PICTURES];
	struct pictures all, sample = {.list = list};
	struct precisions precisions;
	struct looks exact = {0};
	int error = pictures_list(dir, &all);

	if (error)
		return error;
	sample.n = all.n < PRECISIONS_PICTURES ? all.n : PRECISIONS_PICTURES;
	for (size_t i = 0; i < sample.n; i++)
		list[i] = all.list[i * all.n / sample.n];
	how.precision = PRECISIONS_EXACT;
	error = look_at(&sample, pack, &how, &exact);
	if (!error)
		error = precisions_measure(pack, how, &sample, &exact, &precisions);
	if (!error)
		precisions_print(stdout, &precisions);
	if (!error && write)
		error = precisions_write(pack, how.pack_dir, &precisions, source);
	looks_free(&exact);
	pictures_free(&all);
	return error;
}
