/*
 * Learns a pack's measure of overprints (struct pack_overprints): a logistic regression that tells
 * pictures under random overprints from plain ones. Every fourth person is held back; their plain
 * pictures say where the measure leaves 0 and where it reaches 1.
 */
#include <cblas.h>
#include <math.h>
#include <stdlib.h>

#include "base/ascending.h"
#include "calibrate.h"

/*
 * Where the measure leaves 0 and reaches 1, on a scale from the LOW to the HIGH quantile of plain
 * pictures. A ramp that begins earlier turns away mates who wear caps or glasses.
 */
#define OVERPRINTS_LOW  0.75
#define OVERPRINTS_HIGH 0.98
#define OVERPRINTS_NEAR 0.4
#define OVERPRINTS_FAR  1.8

#define OVERPRINTS_RIDGE 30
/* Of Newton's method. */
#define OVERPRINTS_STEPS 8
/* Usable pictures of each kind, to learn from and to hold back. */
#define OVERPRINTS_LEAST 10

/* LAPACK: solves a symmetric positive definite system in place. */
void dposv_(const char *uplo, const int *n, const int *nrhs, double *a, const int *lda, double *b,
	    const int *ldb, int *info);

/* A row for each picture, a 1 and its features: plain pictures first. */
struct sample {
	double *rows;
	size_t n, plain;
};

struct overprints {
	struct sample learnt, held;
	size_t dim; /* of a row */
	double weights[PACK_MAX_FEATURES + 1];
};

static int overprints_add(struct sample *to, const float *features, size_t dim)
{
	double *rows = reallocarray(to->rows, to->n + 1, dim * sizeof(*rows));

	if (!rows)
		return BM_ENOMEM;
	to->rows = rows;
	rows += to->n++ * dim;
	rows[0] = 1;
	for (size_t i = 1; i < dim; i++)
		rows[i] = (double)features[i - 1];
	return 0;
}

/* Adds the pictures of a directory that the gate accepts. */
static int overprints_read(struct overprints *o, const struct pack *pack,
			   const struct look_how *how, const char *dir)
{
	const size_t learnt = o->learnt.n, held = o->held.n;
	struct pictures pictures;
	struct looks looks = {0};
	int error = pictures_list(dir, &pictures) ?: look_at(&pictures, pack, how, &looks);

	o->dim = looks.n_features + 1;
	for (size_t i = 0; !error && i < looks.n; i++) {
		if (looks.list[i].made &&
		    looks.list[i].recognisability >= pack->recognisability.probe)
			error = overprints_add(pictures.list[i].label % 4 ? &o->learnt : &o->held,
					       looks.features + i * PACK_MAX_FEATURES, o->dim);
	}
	looks_free(&looks);
	pictures_free(&pictures);
	if (!error &&
	    (o->learnt.n < learnt + OVERPRINTS_LEAST || o->held.n < held + OVERPRINTS_LEAST))
		return complain(BM_EINVAL,
				"%s has too few usable faces; use a thousand people or more", dir);
	return error;
}

/* Each weight is held back by the variance of its feature, so that their scales do not matter. */
static double overprints_ridge(const struct overprints *o, size_t column)
{
	const double n = (double)o->learnt.n;
	double mean = 0, squares = 0;

	for (size_t i = 0; i < o->learnt.n; i++) {
		const double value = o->learnt.rows[i * o->dim + column];

		mean += value / n;
		squares += value * value / n;
	}
	return OVERPRINTS_RIDGE * (squares - mean * mean + 1e-8);
}

/* scaled is room for the rows, hessian for dim times dim. */
static int overprints_step(struct overprints *o, double *scaled, double *hessian)
{
	const int dim = (int)o->dim, one = 1;
	double step[PACK_MAX_FEATURES + 1] = {0};
	int failed = 0;

	for (size_t i = 0; i < o->learnt.n; i++) {
		const double *row = o->learnt.rows + i * o->dim;
		const double p = 1 / (1 + exp(-cblas_ddot(dim, row, 1, o->weights, 1)));

		cblas_daxpy(dim, (i < o->learnt.plain ? 0 : 1) - p, row, 1, step, 1);
		cblas_dcopy(dim, row, 1, scaled + i * o->dim, 1);
		cblas_dscal(dim, sqrt(p * (1 - p)), scaled + i * o->dim, 1);
	}
	cblas_dsyrk(CblasColMajor, CblasLower, CblasNoTrans, dim, (int)o->learnt.n, 1, scaled, dim,
		    0, hessian, dim);
	for (size_t i = 1; i < o->dim; i++) {
		const double ridge = overprints_ridge(o, i);

		hessian[i * o->dim + i] += ridge;
		step[i] -= ridge * o->weights[i];
	}
	dposv_("L", &dim, &one, hessian, &dim, step, &dim, &failed);
	cblas_daxpy(dim, 1, step, 1, o->weights, 1);
	return failed ? complain(BM_EINTERNAL, "the regression has no solution") : 0;
}

static int overprints_fit(struct overprints *o)
{
	double *scaled = calloc(o->learnt.n + 1, o->dim * sizeof(*scaled));
	double *hessian = calloc(o->dim, o->dim * sizeof(*hessian));
	int error = scaled && hessian ? 0 : BM_ENOMEM;

	for (int i = 0; !error && i < OVERPRINTS_STEPS; i++)
		error = overprints_step(o, scaled, hessian);
	free(scaled);
	free(hessian);
	return error;
}

/* The share of values above a limit, in per cent. */
static double overprints_above(const double *values, size_t n, double limit)
{
	double above = 0;

	for (size_t i = 0; i < n; i++)
		above += values[i] > limit;
	return 100 * above / (double)n;
}

/* Scales the weights so that the measure runs from 0 to 1, and prints what it finds. */
static int overprints_scale(struct overprints *o)
{
	const size_t plain = o->held.plain, printed = o->held.n - plain;
	double *sums = calloc(o->held.n + 1, sizeof(*sums)), low, unit, near, far, found;

	if (!sums)
		return BM_ENOMEM;
	for (size_t i = 0; i < o->held.n; i++)
		sums[i] = cblas_ddot((int)o->dim, o->held.rows + i * o->dim, 1, o->weights, 1);
	qsort(sums, plain, sizeof(*sums), ascending_double);
	low = sums[(size_t)(OVERPRINTS_LOW * (double)plain)];
	unit = sums[(size_t)(OVERPRINTS_HIGH * (double)plain)] - low;
	near = low + OVERPRINTS_NEAR * unit;
	far = low + OVERPRINTS_FAR * unit;
	found = overprints_above(sums + plain, printed, near);
	printf("Learnt from %zu pictures. Of the people who were held back:\n\n"
	       "| kind | pictures | suspected, %% | certain, %% |\n|---|--:|--:|--:|\n"
	       "| plain | %zu | %.0f | %.0f |\n| overprinted | %zu | %.0f | %.0f |\n",
	       o->learnt.n, plain, overprints_above(sums, plain, near),
	       overprints_above(sums, plain, far), printed, found,
	       overprints_above(sums + plain, printed, far));
	free(sums);
	if (found < 50 || far - near < 1e-3)
		return complain(
			BM_EINVAL,
			"this map does not show the overprints; try another layer, or more people");
	o->weights[0] -= near;
	cblas_dscal((int)o->dim, 1 / (far - near), o->weights, 1);
	return 0;
}

static int overprints_write(const struct overprints *o, const char *layer, const char *pack_dir,
			    const char *source)
{
	float weights[PACK_MAX_FEATURES + 1] = {0};
	char quoted[MAX_QUOTED];
	struct manifest_section section;
	int error = manifest_begin(&section);

	if (error)
		return error;
	for (size_t i = 0; i < o->dim; i++)
		weights[i] = (float)o->weights[i];
	fprintf(section.to, "overprints:\n  layer: %s\n  source: %s\n",
		manifest_quote(layer, quoted), source);
	error = manifest_print_floats(section.to, 2, "weights", weights, o->dim);
	fputc('\n', section.to);
	return manifest_end(&section, error, pack_dir, "overprints");
}

int overprints_make(const struct pack *pack, struct look_how how, const char *plain,
		    const char *printed, const char *source, bool write)
{
	struct overprints o = {0};
	int error;

	if (!pack->overprints.layer)
		return complain(BM_EINVAL,
				"the manifest names no map: add \"overprints: {layer: NAME}\", "
				"a third of the way into the embedding network");
	if (!pack->recognisability.weights)
		return complain(BM_EINVAL, "the pack has no gate; make one with --gate first");
	how.wanted = FACE_FEATURES | FACE_OVERPRINTS;
	error = overprints_read(&o, pack, &how, plain);
	o.learnt.plain = o.learnt.n;
	o.held.plain = o.held.n;
	if (!error)
		error = overprints_read(&o, pack, &how, printed);
	if (!error)
		error = overprints_fit(&o) ?: overprints_scale(&o);
	if (!error && write)
		error = overprints_write(&o, pack->overprints.layer, how.pack_dir, source);
	free(o.learnt.rows);
	free(o.held.rows);
	return error;
}
