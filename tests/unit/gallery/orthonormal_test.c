/* Stored templates depend on every bit of a rotation. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>

#include "store/gallery/templates/orthonormal.h"

#define MAX_DIM 144

static double dot(const double *a, const double *b, size_t dim)
{
	double sum = 0;

	for (size_t i = 0; i < dim; i++)
		sum += a[i] * b[i];
	return sum;
}

static void gram_schmidt(double *m, size_t dim)
{
	for (double *unit = m; unit < m + dim * dim; unit += dim) {
		const double norm = sqrt(dot(unit, unit, dim));

		for (size_t i = 0; i < dim; i++)
			unit[i] /= norm;
		for (double *row = unit + dim; row < m + dim * dim; row += dim) {
			const double along = dot(row, unit, dim);

			for (size_t i = 0; i < dim; i++)
				row[i] -= along * unit[i];
		}
	}
}

static void test_equals_the_textbook_to_the_bit(void **state)
{
	static double want[MAX_DIM * MAX_DIM], got[MAX_DIM * MAX_DIM];

	(void)state;
	for (size_t dim = 16; dim <= MAX_DIM; dim += 16) {
		for (size_t i = 0; i < dim * dim; i++)
			want[i] = got[i] = sin((double)(i * i));
		gram_schmidt(want, dim);
		orthonormalise(got, dim);
		assert_memory_equal(got, want, sizeof(want));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_equals_the_textbook_to_the_bit)};

	return cmocka_run_group_tests_name("orthonormal", tests, NULL, NULL);
}
