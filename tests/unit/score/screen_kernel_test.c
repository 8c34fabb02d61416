/*
 * The screen's kernels return the portable kernel's masks. The one for AVX-512 is linked in a form
 * that needs only AVX2 (tests/support/avx512); screen_test.c runs the real one where it can.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>

#include "match/score/screen_kernel.h"

static _Alignas(
	CODE_ALIGN) uint8_t memory[sizeof(struct screen_group) + SCREEN_GROUP * SCREEN_MAX_DIM];
static uint8_t codes[NIBBLE_BLOCK * SCREEN_MAX_DIM / 2];

/* Any bytes will do, because sums may wrap around. Only the row `open` can pass, or all, or none.
 */
static void check(const struct screen_kernel *kernel, size_t dim, size_t open, unsigned *seed)
{
	const struct screen_group *group = (const void *)memory;
	struct screen_block ours = {.half = dim / 2}, portable = ours;
	uint32_t got[NIBBLE_BLOCK], wanted[NIBBLE_BLOCK];

	for (size_t i = 0; i < sizeof(memory); i++)
		memory[i] = (uint8_t)rand_r(seed);
	for (size_t i = 0; i < sizeof(codes); i++)
		codes[i] = (uint8_t)rand_r(seed);
	for (size_t row = 0; row < NIBBLE_BLOCK; row++) {
		const int cut = row == open || open == NIBBLE_BLOCK ? rand_r(seed) % 40000 - 20000
								    : INT16_MAX;

		ours.cuts[row] = portable.cuts[row] = (int16_t)cut;
	}
	kernel->unpack(codes, &ours);
	screen_portable.unpack(codes, &portable);
	assert_int_equal(screen_portable.multiply(&portable, group, wanted), open <= NIBBLE_BLOCK);
	assert_int_equal(kernel->multiply(&ours, group, got), open <= NIBBLE_BLOCK);
	assert_memory_equal(got, wanted, sizeof(got));
}

static void test_kernels_agree(void **state)
{
	const struct screen_kernel *kernels[3] = {&screen_portable};
	unsigned seed = 1;

	(void)state;
#if defined(__x86_64__)
	if (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma")) {
		kernels[1] = &screen_avx2;
		kernels[2] = &screen_avx512bw;
	}
#endif
	for (size_t i = 0; i < 3 && kernels[i]; i++)
		for (size_t dim = 16; dim <= SCREEN_MAX_DIM; dim += 16)
			for (size_t open = 0; open <= NIBBLE_BLOCK + 1; open++)
				check(kernels[i], dim, open, &seed);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_kernels_agree)};

	return cmocka_run_group_tests_name("screen kernels", tests, NULL, NULL);
}
