/*
 * The micro-kernel for float32 and for 16 bits. An instruction set also defines
 * vec_multiply(input, weights, sums), which is vec_fma for floats.
 *
 * Sums of floats begin with the bias. Sums of integers (TILE_SCALED) get it last, with the scales
 * of both sides. They have an integer type, because gcc spills a sum that is cast in the loop.
 */
#if defined(TILE_SCALED)
typedef lanes_ints tile_sum;
#define TILE_SCALES      1
#define tile_begin(bias) ((tile_sum){0})
#else
typedef VEC tile_sum;
#define TILE_SCALES      0
#define tile_begin(bias) vec_load(bias)
#endif

/* Words that are multiplied in one turn of the unrolled loop. */
#define TILE_WORDS 4

/* Adds the products of word i of each pixel. The groups of the weights are step floats apart. */
TILE_INLINE void tile_add_word(const float *const *in, size_t i, const float *weights, size_t step,
			       tile_sum sum[][4 * VECS], const unsigned pixels, const unsigned vecs)
{
	VEC w[4 * VECS];

	UNROLL
	for (unsigned v = 0; v < vecs; v++)
		w[v] = vec_load(weights + v / VECS * step + v % VECS * WIDTH);
	UNROLL
	for (unsigned p = 0; p < pixels; p++) {
		VEC x = vec_spread(in[p] + i);

		UNROLL
		for (unsigned v = 0; v < vecs; v++) {
			sum[p][v] = vec_multiply(x, w[v], sum[p][v]);
			TILE_IN_ORDER(sum[p][v]);
		}
	}
}

/* Intel's processors split an instruction whose address has an index, so the pointers move. */
TILE_INLINE void tile_advance(const float **in, ptrdiff_t words, const unsigned pixels)
{
	UNROLL
	for (unsigned p = 0; p < pixels; p++) {
		in[p] += words;
		TILE_OPAQUE(in[p]);
	}
}

TILE_INLINE void tile_multiply(const struct nn_matmul *job, size_t pixel, size_t group,
			       struct tile_ahead ahead, const unsigned pixels, const unsigned vecs)
{
	const float *weights = (const float *)job->weights + group * job->k * NN_LANES;
	const float *bias = job->epilogue.bias + group * NN_LANES;
	const size_t step = job->k * NN_LANES, depth = job->k - TILE_SCALES;
	const size_t runs = job->runs ? job->n_runs : 1, len = job->runs ? job->run_len : depth;
	/* The unrolled loop prefetches one cache line in a turn, which must be enough. */
	const size_t unrolled = pixels > 1 && ahead.step * TILE_WORDS <= TILE_CACHE_LINE
					? len / TILE_WORDS * TILE_WORDS
					: 0;
	const float *in[16];
	size_t at = 0; /* the word of each pixel that in points to */
	tile_sum sum[16][4 * VECS];
	VEC results[16][4 * VECS];

	UNROLL
	for (unsigned p = 0; p < pixels; p++) {
		in[p] = p ? in[p - 1] + job->in_pitch : job->in + pixel * job->in_pitch;
		TILE_OPAQUE(in[p]);
		UNROLL
		for (unsigned v = 0; v < vecs; v++)
			sum[p][v] = tile_begin(bias + v * WIDTH);
	}
	for (size_t run = 0; run < runs; run++) {
		const size_t first = job->runs ? job->runs[run] : 0;

		tile_advance(in, (ptrdiff_t)first - (ptrdiff_t)at, pixels);
		at = first + unrolled;
		for (const float *end = weights + unrolled * NN_LANES; weights != end;) {
			__builtin_prefetch((const void *)ahead.address, 0, 2);
			ahead.address += TILE_WORDS * ahead.step;
			UNROLL
			for (unsigned j = 0; j < TILE_WORDS; j++, weights += NN_LANES)
				tile_add_word(in, j, weights, step, sum, pixels, vecs);
			tile_advance(in, TILE_WORDS, pixels);
		}
		for (size_t i = 0; i < len - unrolled; i++, weights += NN_LANES) {
			TILE_OPAQUE(i);
			__builtin_prefetch((const void *)ahead.address, 0, 2);
			ahead.address += ahead.step;
			tile_add_word(in, i, weights, step, sum, pixels, vecs);
		}
	}
	UNROLL
	for (unsigned i = 0; i < pixels * vecs; i++) {
		const unsigned p = i / vecs, v = i % vecs;

#if defined(TILE_SCALED)
		const VEC scale = vec_spread(in[p] + (depth - at)) *
				  vec_load(weights + v / VECS * step + v % VECS * WIDTH);

		results[p][v] = vec_fma(__builtin_convertvector(sum[p][v], VEC), scale,
					vec_load(bias + v * WIDTH));
#else
		results[p][v] = sum[p][v];
#endif
	}
	tile_epilogue_all(&job->epilogue, pixel, group * NN_LANES, results, pixels, vecs);
}
