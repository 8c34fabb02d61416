#include "precision.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "match/score/score.h"

/* Computes the unit template of the drawn face. It is zero if the output has no direction. */
static int precision_embed_drawn(const struct pack *pack, struct network *recogniser, float *out)
{
	const char *const first[] = {NULL};
	struct network_output output;
	size_t pitch;
	uint8_t *samples = pack_draw_face(pack, &pitch);
	int error =
		samples ? network_run(recogniser, samples, pitch, first, 1, &output) : BM_ENOMEM;

	free(samples);
	if (error)
		return error;
	if (output.len != pack->dim) {
		log_error("model_load_failed",
			  "reason=the recogniser returns %zu values, and dimension is %u",
			  output.len, pack->dim);
		return BM_EPACK;
	}
	memcpy(out, output.data, pack->dim * sizeof(*out));
	if (score_normalise(out, pack->dim))
		memset(out, 0, pack->dim * sizeof(*out));
	return 0;
}

/* A processor without the precision uses a finer one, which has to be allowed, too. */
static bool precision_is_allowed(const struct pack *pack, enum nn_precision precision)
{
	const enum nn_precision here = nn_precision_here(precision);

	return precision == NN_F32 ||
	       (pack_allows_precision(pack, nn_precision_name(precision)) &&
		(here == NN_F32 || pack_allows_precision(pack, nn_precision_name(here))));
}

/* Leaves *out NULL if the recogniser does not reproduce the stored template. */
static int precision_try(const struct pack *pack, const struct network_how *how,
			 struct network **out)
{
	float found[PACK_MAX_DIM], cosine = 1;
	struct network *network;
	int error = network_open(&pack->embedding, how, &network);

	*out = NULL;
	if (error)
		return error;
	if (pack->precisions.drawn) {
		error = precision_embed_drawn(pack, network, found);
		cosine = error ? 0 : score_dot(found, pack->precisions.drawn, pack->dim);
	}
	if (cosine >= PACK_MIN_DRAWN) {
		*out = network;
		return 0;
	}
	if (!error)
		log_warning("model_check_failed", "pack=%s precision=%s cosine=%.4f", pack->model,
			    nn_precision_name(nn_precision_here(how->precision)), (double)cosine);
	network_close(network);
	return error;
}

int precision_open_recogniser(const struct pack *pack, struct network_how *how,
			      struct network **out)
{
	if (pack->precisions.outdated) {
		log_notice("model_precisions_outdated", "pack=%s hint=%s", pack->model,
			   "using float32; run biomatch calibrate --precisions --write");
		how->precision = NN_F32;
	}
	if (!pack->precisions.n_allowed)
		return network_open(&pack->embedding, how, out);
	for (int i = (int)how->precision; i >= NN_F32; i--) {
		int error;

		how->precision = (enum nn_precision)i;
		if (!precision_is_allowed(pack, how->precision))
			continue;
		error = precision_try(pack, how, out);
		if (error || *out)
			return error;
		i = (int)nn_precision_here(how->precision);
	}
	log_error("model_load_failed", "reason=%s",
		  "the recogniser does not reproduce the template in its manifest, even in "
		  "float32; install the pack again, or check this machine");
	return BM_EPACK;
}
