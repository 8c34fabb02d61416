/*
 * Part of tile.h: products that skip inputs of zero. After a ReLU, about half of them are. One
 * pixel is multiplied by a wide panel of weights, in the same order as in a dense tile, so the
 * results are the same. An instruction set defines vec_nonzero, which returns a bit for each lane.
 */
#define SPARSE_VECS     (4 * VECS)
#define SPARSE_CHANNELS (4 * NN_LANES)
/* A panel of this many inputs stays in the L1 cache while a block of pixels runs past. */
#define SPARSE_DEPTH 64
/* Pixels that are sampled, and the most nonzero inputs, in percent, at which skipping is faster. */
#define SPARSE_SAMPLES     8
#define SPARSE_MAX_PERCENT 65

/* Returns a bit for each of a pixel's inputs in the panel that begins at input i. */
TILE_INLINE uint64_t sparse_mask(const struct nn_matmul *job, size_t pixel, size_t i)
{
	const size_t n = job->k - i < SPARSE_DEPTH ? job->k - i : SPARSE_DEPTH;
	const float *in = job->in + pixel * job->in_pitch + i;
	uint64_t mask = 0;

	UNROLL
	for (size_t j = 0; j < SPARSE_DEPTH; j += WIDTH)
		if (j < n)
			mask |= (uint64_t)vec_nonzero(vec_load(in + j)) << j;
	return mask & UINT64_MAX >> (SPARSE_DEPTH - n);
}

static bool sparse_suits(const struct nn_matmul *job)
{
	const size_t depth = job->k < SPARSE_DEPTH ? job->k : SPARSE_DEPTH;
	size_t nonzero = 0;

	if (job->runs || job->n % SPARSE_CHANNELS || job->k < SPARSE_DEPTH / 2 ||
	    job->m < 2 * SPARSE_SAMPLES)
		return false;
	for (size_t i = 1; i <= SPARSE_SAMPLES; i++)
		nonzero += (size_t)__builtin_popcountll(
			sparse_mask(job, i * job->m / (SPARSE_SAMPLES + 1), 0));
	return 100 * nonzero <= SPARSE_MAX_PERCENT * SPARSE_SAMPLES * depth;
}

/* Adds the products of one panel to n pixels. Between panels, the output holds the sums. */
static void sparse_panel(const struct nn_matmul *job, size_t pixel, size_t n, size_t i,
			 size_t channel, const uint64_t *masks)
{
	const size_t step = job->k * NN_LANES, pitch = job->in_pitch;
	const float *weights = (const float *)job->weights + channel * job->k + i * NN_LANES;
	const float *in = job->in + pixel * pitch + i;
	struct nn_epilogue epilogue = job->epilogue;

	if (i + SPARSE_DEPTH < job->k)
		epilogue = (struct nn_epilogue){.bias = epilogue.bias,
						.out = epilogue.out,
						.out_pitch = epilogue.out_pitch};
	for (; n; n--, pixel++, in += pitch) {
		const float *begin = i ? epilogue.out + pixel * epilogue.out_pitch : epilogue.bias;
		VEC sum[1][SPARSE_VECS];

		UNROLL
		for (unsigned v = 0; v < SPARSE_VECS; v++)
			sum[0][v] = vec_load(begin + channel + v * WIDTH);
		for (uint64_t mask = *masks++; mask; mask &= mask - 1) {
			const size_t j = (size_t)__builtin_ctzll(mask);
			const float *row = weights + j * NN_LANES;
			const VEC x = vec_spread(in + j);

			UNROLL
			for (unsigned v = 0; v < SPARSE_VECS; v++)
				sum[0][v] = vec_fma(
					x, vec_load(row + v / VECS * step + v % VECS * WIDTH),
					sum[0][v]);
		}
		tile_epilogue_all(&epilogue, pixel, channel, sum, 1, SPARSE_VECS);
	}
}

static void sparse_block(const struct nn_matmul *job, size_t pixel, size_t n)
{
	uint64_t masks[2 * TILE_BLOCK];

	for (size_t i = 0; i < job->k; i += SPARSE_DEPTH) {
		for (size_t p = 0; p < n; p++)
			masks[p] = sparse_mask(job, pixel + p, i);
		for (size_t channel = 0; channel < job->n; channel += SPARSE_CHANNELS)
			sparse_panel(job, pixel, n, i, channel, masks);
	}
}

static void sparse_matmul(const struct nn_matmul *job)
{
	if (!sparse_suits(job)) {
		tile_matmul(job);
		return;
	}
	for (size_t pixel = 0, n; pixel < job->m; pixel += n) {
		n = tile_block(job->m - pixel);
		sparse_block(job, pixel, n);
	}
}
