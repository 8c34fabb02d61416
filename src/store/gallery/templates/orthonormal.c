/* Works on a panel of rows at a time, which is transposed so that each row has a vector's lane. */
#include "orthonormal.h"

#include <assert.h>
#include <math.h>

#include "base/bytes.h"
#include "match/score/code.h"

#define PANEL_VECTORS 4
#define PANEL_LANES   4
#define PANEL_ROWS    16

/* Under sanitizers these sums would take seconds of every test, at a gallery's first template. */
#define PANEL_UNCHECKED __attribute__((no_sanitize("address", "thread", "undefined")))

typedef double panel_lanes __attribute__((vector_size(PANEL_LANES * sizeof(double))));

struct panel {
	size_t dim;
	panel_lanes columns[CODE_MAX_DIM][PANEL_VECTORS];
};

/* Takes n unit vectors out of every row. One pass subtracts a vector and measures the next. */
static inline PANEL_UNCHECKED __attribute__((always_inline)) void
panel_sweep(struct panel *restrict panel, const double *restrict units, size_t n)
{
	const size_t dim = panel->dim;
	panel_lanes along[PANEL_VECTORS] = {0};

	for (size_t k = 0; n && k <= n; k++) {
		const double *last = units + (k - (k > 0)) * dim, *next = units + k % n * dim;
		panel_lanes dots[PANEL_VECTORS] = {0};

		for (size_t i = 0; i < dim; i++) {
#pragma GCC unroll 4
			for (size_t v = 0; v < PANEL_VECTORS; v++) {
				panel->columns[i][v] -= along[v] * last[i];
				dots[v] += panel->columns[i][v] * next[i];
			}
		}
#pragma GCC unroll 4
		for (size_t v = 0; v < PANEL_VECTORS; v++)
			along[v] = dots[v];
	}
}

#if defined(__x86_64__)
/* Fused multiply-add would round differently, and is left out. */
static PANEL_UNCHECKED __attribute__((target("avx2"))) void
panel_sweep_avx2(struct panel *restrict panel, const double *restrict units, size_t n)
{
	panel_sweep(panel, units, n);
}
#endif

static PANEL_UNCHECKED void panel_subtract(struct panel *panel, const double *units, size_t n)
{
#if defined(__x86_64__)
	if (__builtin_cpu_supports("avx2")) {
		panel_sweep_avx2(panel, units, n);
		return;
	}
#endif
	panel_sweep(panel, units, n);
}

static void panel_put(struct panel *panel, size_t r, const double *row)
{
	for (size_t i = 0; i < panel->dim; i++)
		panel->columns[i][r / PANEL_LANES][r % PANEL_LANES] = row[i];
}

static void panel_take_unit(const struct panel *panel, size_t r, double *row)
{
	double norm = 0;

	for (size_t i = 0; i < panel->dim; i++) {
		row[i] = panel->columns[i][r / PANEL_LANES][r % PANEL_LANES];
		norm += row[i] * row[i];
	}
	norm = sqrt(norm);
	for (size_t i = 0; i < panel->dim; i++)
		row[i] /= norm;
}

void orthonormalise(double *matrix, size_t dim)
{
	struct panel panel = {.dim = dim};

	assert(dim % PANEL_ROWS == 0 && dim <= CODE_MAX_DIM);
	for (size_t first = 0; first < dim; first += PANEL_ROWS) {
		double *rows = matrix + first * dim;

		for (size_t r = 0; r < PANEL_ROWS; r++)
			panel_put(&panel, r, rows + r * dim);
		panel_subtract(&panel, matrix, first);
		for (size_t r = 0; r < PANEL_ROWS; r++) {
			panel_take_unit(&panel, r, rows + r * dim);
			panel_subtract(&panel, rows + r * dim, 1);
		}
	}
	bytes_wipe(&panel, sizeof(panel));
}
