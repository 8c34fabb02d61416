/*
 * The gate for recognisable faces. What a template keeps of a face under a fault is its
 * similarity to the template of the same picture without the fault. A ridge regression learns to
 * predict that from the last map of the embedding network, on half of the people; thresholds and
 * every figure come from the other half.
 *
 * Some faults leave a template much of the face and still make strangers alike: they move all
 * templates in the same direction. The main directions of all faults are learnt from the same half.
 */
#include <cblas.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/ascending.h"
#include "gate.h"
#include "match/score/score.h"

/* Shares of faultless pictures that are refused as probes and as references. */
#define GATE_PROBE     0.008
#define GATE_REFERENCE 0.009
/* The lowest limit that a manifest may have. With few people, some faultless pictures measure 0. */
#define GATE_LEAST 0.001f
/*
 * A threshold is raised by this between the two least recognisable pictures, and by nothing where
 * one of them is eight tenths of the way to the median picture. Chosen so that no fault but warps
 * of a whole face exceeds the target rate by more than chance, and mates do not suffer
 * (docs/accuracy.md).
 */
#define GATE_MARGIN  0.3
#define GATE_CERTAIN 0.82
/*
 * How many directions are kept, and which shares of faultless templates stay below near and far.
 * Chosen like the margin.
 */
#define GATE_DIRECTIONS 24
#define GATE_NEAR       0.8
#define GATE_FAR        0.997
/* What is added to the scatter of people, in shares of its mean. */
#define GATE_SCATTER 5.0
/* The mean of fewer templates is of these people, not of the fault. */
#define GATE_MIN_SHIFTED 15
/* Less similarity than this is none; the regression need not tell how little. */
#define GATE_FLOOR 0.3
/* There are many faults and few ways to be faultless. */
#define GATE_CLEAN_WEIGHT 8
#define GATE_RIDGE        5000

/* LAPACK: solves a symmetric positive definite system in place. */
void dposv_(const char *uplo, const int *n, const int *nrhs, double *a, const int *lda, double *b,
	    const int *ldb, int *info);
/* The same: eigenvectors of a compared with b, in the place of a, those of the largest values last.
 */
void dsygv_(const int *itype, const char *jobz, const char *uplo, const int *n, double *a,
	    const int *lda, double *b, const int *ldb, double *w, double *work, const int *lwork,
	    int *info);

static const float *gate_features(const struct looks *looks, size_t at)
{
	return looks->features + at * PACK_MAX_FEATURES;
}

static float gate_kept(const struct gate *gate, size_t faulty)
{
	const size_t dim = gate->pack->dim;

	return score_dot(gate->faulty_looks.templates + faulty * dim,
			 gate->clean_looks.templates + gate->source[faulty] * dim, dim);
}

/* Pictures to learn from: faulty ones of a family, or clean ones for the number after the last. */
static bool gate_next(const struct gate *gate, size_t family, size_t *at, const float **features,
		      double *kept)
{
	const bool faulty = family < gate->n_families;
	const struct pictures *pictures = faulty ? &gate->faulty : &gate->clean;
	const struct looks *looks = faulty ? &gate->faulty_looks : &gate->clean_looks;

	for (; *at < pictures->n; (*at)++) {
		if (!looks->list[*at].made || !gate_is_learnt(pictures->list[*at].label) ||
		    (faulty && (gate->family[*at] != family || gate->source[*at] == SIZE_MAX)))
			continue;
		*features = gate_features(looks, *at);
		*kept = faulty ? fmin(fmax((double)gate_kept(gate, *at), GATE_FLOOR), 1) : 1;
		(*at)++;
		return true;
	}
	return false;
}

static int gate_scale(struct gate *gate)
{
	const size_t n = gate->dim - 1;
	const float *features;
	double count = 0, kept;

	gate->mean = calloc(n, sizeof(double));
	gate->deviation = calloc(n, sizeof(double));
	if (!gate->mean || !gate->deviation)
		return BM_ENOMEM;
	for (size_t family = 0; family <= gate->n_families; family++) {
		for (size_t at = 0; gate_next(gate, family, &at, &features, &kept); count++) {
			for (size_t i = 0; i < n; i++) {
				gate->mean[i] += (double)features[i];
				gate->deviation[i] += (double)features[i] * (double)features[i];
			}
		}
	}
	for (size_t i = 0; i < n; i++) {
		gate->mean[i] /= count;
		gate->deviation[i] =
			sqrt(fmax(gate->deviation[i] / count - gate->mean[i] * gate->mean[i], 0)) +
			1e-3;
	}
	return count > 0 ? 0 : complain(BM_EINVAL, "no face was found to learn from");
}

#define GATE_BLOCK 256

/* Adds a family's part of the normal equations, in blocks of pictures. */
static int gate_sum(struct gate *gate, size_t family)
{
	const int dim = (int)gate->dim;
	const double weight = family < gate->n_families ? 1 : GATE_CLEAN_WEIGHT;
	double *squares = gate->squares + (family + 1) * gate->dim * gate->dim;
	double *sums = gate->sums + (family + 1) * gate->dim;
	double *block = calloc(GATE_BLOCK * gate->dim, sizeof(double)), kept[GATE_BLOCK];
	const float *features;
	size_t at = 0;
	int n;

	if (!block)
		return BM_ENOMEM;
	do {
		for (n = 0; n < GATE_BLOCK; n++) {
			double *row = block + (size_t)n * gate->dim;

			if (!gate_next(gate, family, &at, &features, &kept[n]))
				break;
			for (size_t i = 0; i + 1 < gate->dim; i++)
				row[i + 1] =
					((double)features[i] - gate->mean[i]) / gate->deviation[i];
			row[0] = 1;
		}
		cblas_dsyrk(CblasRowMajor, CblasUpper, CblasTrans, dim, n, weight, block, dim, 1,
			    squares, dim);
		cblas_dgemv(CblasRowMajor, CblasTrans, n, dim, weight, block, dim, kept, 1, 1, sums,
			    1);
	} while (n == GATE_BLOCK);
	free(block);
	cblas_daxpy(dim * dim, 1, squares, 1, gate->squares, 1);
	cblas_daxpy(dim, 1, sums, 1, gate->sums, 1);
	return 0;
}

/* The weights learnt from all families but one; SIZE_MAX for all. As the manifest has them. */
static int gate_solve(const struct gate *gate, size_t without, float *weights)
{
	const int dim = (int)gate->dim, one = 1;
	const size_t size = gate->dim * gate->dim;
	double *a = malloc(size * sizeof(double)), *b = malloc(gate->dim * sizeof(double));
	double constant;
	int failed = 0;

	if (!a || !b) {
		free(a);
		free(b);
		return BM_ENOMEM;
	}
	memcpy(a, gate->squares, size * sizeof(double));
	memcpy(b, gate->sums, gate->dim * sizeof(double));
	if (without != SIZE_MAX) {
		cblas_daxpy(dim * dim, -1, gate->squares + (without + 1) * size, 1, a, 1);
		cblas_daxpy(dim, -1, gate->sums + (without + 1) * gate->dim, 1, b, 1);
	}
	for (size_t i = 0; i < gate->dim; i++)
		a[i * gate->dim + i] += GATE_RIDGE;
	/* Upper by rows is lower by columns. */
	dposv_("L", &dim, &one, a, &dim, b, &dim, &failed);
	constant = b[0];
	for (size_t i = 1; i < gate->dim; i++) {
		weights[i] = (float)(b[i] / gate->deviation[i - 1]);
		constant -= b[i] * gate->mean[i - 1] / gate->deviation[i - 1];
	}
	weights[0] = (float)constant;
	free(a);
	free(b);
	return failed ? complain(BM_EINTERNAL, "the regression has no solution") : 0;
}

/*
 * By how much each fault moves a template on average, dim doubles each; zero where few show it.
 * Templates that are refused as references need no other measure: they count as not moved.
 */
static int gate_find_shifts(const struct gate *gate, float reference, size_t without,
			    double *shifts)
{
	const size_t dim = gate->pack->dim;
	size_t *n = calloc(gate->n_faults + 1, sizeof(*n));

	if (!n)
		return BM_ENOMEM;
	for (size_t i = 0; i < gate->faulty.n; i++) {
		const float *faulty = gate->faulty_looks.templates + i * dim, *clean;

		if (!gate->faulty_looks.list[i].made || gate->source[i] == SIZE_MAX ||
		    gate->family[i] == without || !gate_is_learnt(gate->faulty.list[i].label))
			continue;
		clean = gate->clean_looks.templates + gate->source[i] * dim;
		n[gate->fault[i]]++;
		for (size_t d = 0;
		     d < dim && gate->faulty_looks.list[i].recognisability >= reference; d++)
			shifts[gate->fault[i] * dim + d] += (double)faulty[d] - (double)clean[d];
	}
	for (size_t i = 0; i < gate->n_faults; i++)
		cblas_dscal((int)dim, n[i] < GATE_MIN_SHIFTED ? 0 : 1 / (double)n[i],
			    shifts + i * dim, 1);
	free(n);
	return 0;
}

/* How the templates of different people scatter, and a little in every direction; upper half. */
static void gate_find_scatter(const struct gate *gate, double *scatter)
{
	const int dim = (int)gate->pack->dim;
	double n = 0, template[PACK_MAX_DIM];

	for (size_t i = 0; i < gate->clean.n; i++) {
		if (!gate->clean_looks.list[i].made || !gate_is_learnt(gate->clean.list[i].label))
			continue;
		for (int d = 0; d < dim; d++)
			template[d] = (double)gate->clean_looks
					      .templates[i * gate->pack->dim + (size_t)d];
		cblas_dsyr(CblasRowMajor, CblasUpper, dim, 1, template, 1, scatter, dim);
		n++;
	}
	cblas_dscal(dim * dim, 1 / n, scatter, 1);
	for (int d = 0; d < dim; d++)
		scatter[d * dim + d] += GATE_SCATTER / dim;
}

/*
 * The main directions of the shifts that all families but one make, compared with how much people
 * differ in them; SIZE_MAX for all.
 */
static int gate_find_directions(struct gate *gate, float reference, size_t without)
{
	const int dim = (int)gate->pack->dim, work_len = 64 * dim, type = 1;
	double *shifts = calloc(gate->n_faults * gate->pack->dim, sizeof(double));
	double *a = calloc((size_t)dim * gate->pack->dim, sizeof(double));
	double *b = calloc((size_t)dim * gate->pack->dim, sizeof(double));
	double *values = calloc((size_t)dim + (size_t)work_len, sizeof(double));
	int failed = 0, error = BM_ENOMEM;

	if (shifts && a && b && values)
		error = gate_find_shifts(gate, reference, without, shifts);
	if (!error) {
		cblas_dsyrk(CblasRowMajor, CblasUpper, CblasTrans, dim, (int)gate->n_faults, 1,
			    shifts, dim, 0, a, dim);
		gate_find_scatter(gate, b);
		dsygv_(&type, "V", "L", &dim, a, &dim, b, &dim, values, values + dim, &work_len,
		       &failed);
	}
	if (failed)
		error = complain(BM_EINTERNAL, "the faults' directions cannot be found");
	gate->n_directions = 0;
	/* None where no fault is shown by enough people. */
	for (int i = 0; !error && i < GATE_DIRECTIONS && values[dim - 1 - i] > 1e-9; i++) {
		const double *from = a + (dim - 1 - i) * dim, length = cblas_dnrm2(dim, from, 1);

		for (int d = 0; d < dim; d++)
			gate->directions[i * dim + d] = (float)(from[d] / length);
		gate->n_directions++;
	}
	free(shifts);
	free(a);
	free(b);
	free(values);
	return error;
}

static float gate_measure(size_t dim, const float *weights, const float *features)
{
	double sum = (double)weights[0];

	for (size_t i = 1; i < dim; i++)
		sum += (double)weights[i] * (double)features[i - 1];
	return (float)fmin(fmax(sum, 0), 1);
}

/* How far a template goes in the directions of the faults. */
static float gate_reach(const struct gate *gate, const float *embedding)
{
	const int dim = (int)gate->pack->dim;
	float along[GATE_DIRECTIONS];

	cblas_sgemv(CblasRowMajor, CblasNoTrans, (int)gate->n_directions, dim, 1, gate->directions,
		    dim, embedding, 1, 0, along, 1);
	return cblas_snrm2((int)gate->n_directions, along, 1);
}

/* Of the faultless pictures that were held back: the measure, or the reach; in rising order. */
static size_t gate_collect(const struct gate *gate, bool reach, float *out)
{
	const struct looks *looks = &gate->clean_looks;
	size_t n = 0;

	for (size_t i = 0; i < looks->n; i++) {
		if (looks->list[i].made && !gate_is_learnt(gate->clean.list[i].label))
			out[n++] = reach ? gate_reach(gate, looks->templates + i * looks->dim)
					 : looks->list[i].recognisability;
	}
	qsort(out, n, sizeof(*out), ascending_float);
	return n;
}

static void gate_measure_all(const struct gate *gate, const float *weights, struct looks *looks)
{
	for (size_t i = 0; i < looks->n; i++)
		looks->list[i].recognisability =
			gate_measure(gate->dim, weights, gate_features(looks, i));
}

static void gate_limit_all(const struct pack *pack, struct looks *looks)
{
	for (size_t i = 0; i < looks->n; i++)
		looks->list[i].recognisability =
			fminf(looks->list[i].recognisability,
			      pack_limit_recognisability(pack, looks->templates + i * looks->dim));
}

void gate_judge(const struct pack *pack, struct looks *looks)
{
	const struct pack_recognisability *gate = &pack->recognisability;

	for (size_t i = 0; i < looks->n; i++)
		looks->list[i].recognisability =
			gate_measure(gate->n_features + 1, gate->weights, gate_features(looks, i));
	gate_limit_all(pack, looks);
}

/* Measures every picture anew, and sets the thresholds by the clean ones that were held back. */
static int gate_apply(struct gate *gate, const float *weights, size_t without, struct pack *pack)
{
	struct pack_recognisability *to = &pack->recognisability;
	float *values = malloc((gate->clean.n + 1) * sizeof(float));
	size_t n;
	int error;

	if (!values)
		return BM_ENOMEM;
	gate_measure_all(gate, weights, &gate->clean_looks);
	gate_measure_all(gate, weights, &gate->faulty_looks);
	n = gate_collect(gate, false, values);
	to->weights = weights;
	to->n_features = gate->dim - 1;
	to->probe = fmaxf(values[(size_t)(GATE_PROBE * (double)n)], GATE_LEAST);
	to->reference = fmaxf(values[(size_t)(GATE_REFERENCE * (double)n)], GATE_LEAST);
	to->certain = (float)(GATE_CERTAIN * (double)values[n / 2] +
			      (1 - GATE_CERTAIN) * (double)to->probe);
	to->margin = (float)GATE_MARGIN;
	error = gate_find_directions(gate, to->reference, without);
	n = gate_collect(gate, true, values);
	to->directions = gate->directions;
	to->n_directions = gate->n_directions;
	to->near = values[(size_t)(GATE_NEAR * (double)n)];
	to->far = values[(size_t)(GATE_FAR * (double)n)];
	free(values);
	gate_limit_all(pack, &gate->clean_looks);
	gate_limit_all(pack, &gate->faulty_looks);
	return error;
}

int gate_prepare(struct gate *gate)
{
	const size_t size = gate->dim * gate->dim;
	int error = gate_scale(gate);

	gate->squares = calloc((gate->n_families + 2) * size, sizeof(double));
	gate->sums = calloc((gate->n_families + 2) * gate->dim, sizeof(double));
	gate->directions = calloc(GATE_DIRECTIONS * gate->pack->dim, sizeof(float));
	if (!gate->squares || !gate->sums || !gate->directions)
		error = BM_ENOMEM;
	for (size_t family = 0; !error && family <= gate->n_families; family++)
		error = gate_sum(gate, family);
	return error;
}

int gate_learn(struct gate *gate, size_t without, float *weights, struct pack *pack)
{
	return gate_solve(gate, without, weights) ?: gate_apply(gate, weights, without, pack);
}
