/* Runs the steps of a network in their order. */
#if defined(__x86_64__)
#include <immintrin.h>
#endif

#include "base/priority.h"
#include "net.h"

/* More weights would leave the cache again before they are used. */
#define RUN_MAX_FETCHED (2u << 20)
/* With more multiplications for a byte of weights, each layer has time to fetch its own. */
#define RUN_MAX_WORK_PER_BYTE 64

/*
 * Training lets some channels die away to denormal floats, which processors multiply many times
 * more slowly. So denormals are flushed to zero while a network runs.
 */
static uint64_t run_flush_denormals(void)
{
#if defined(__x86_64__)
	unsigned before = _mm_getcsr();

	/* These bits flush denormal inputs and denormal results. */
	_mm_setcsr(before | 0x0040 | 0x8000);
	return before;
#elif defined(__aarch64__)
	uint64_t before;

	__asm__ volatile("mrs %0, fpcr" : "=r"(before));
	__asm__ volatile("msr fpcr, %0" : : "r"(before | UINT64_C(1) << 24));
	return before;
#else
	return 0;
#endif
}

static void run_restore_denormals(uint64_t before)
{
#if defined(__x86_64__)
	_mm_setcsr((unsigned)before);
#elif defined(__aarch64__)
	__asm__ volatile("msr fpcr, %0" : : "r"(before));
#else
	(void)before;
#endif
}

static bool run_waits_for_weights(const struct nn *net)
{
	return net->weights.len <= RUN_MAX_FETCHED &&
	       net->work < RUN_MAX_WORK_PER_BYTE * net->weights.len;
}

void nn_run(struct nn *net, const struct nn_picture *picture)
{
	size_t height = net->input->dim[2], row = net->input->dim[3] * net->input->dim[1];
	const uintptr_t weights = (uintptr_t)net->weights.start;
	struct nn_unfetched unfetched = {weights, weights + net->weights.len};
	uint64_t control = run_flush_denormals();

	net->picture = picture;
	net->unfetched = run_waits_for_weights(net) ? &unfetched : NULL;
	for (size_t y = 0; !net->reader && y < height; y++)
		nn_read_row(net, y, row, net->input->data + y * row);
	for (const struct nn_step *step = net->steps; step; step = step->next) {
		priority_poll();
		step->run(net, step);
	}
	net->picture = NULL;
	net->unfetched = NULL;
	run_restore_denormals(control);
}
