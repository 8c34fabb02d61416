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

TILE_INLINE void tile_multiply(const struct nn_matmul *job, size_t pixel, size_t group,
			       struct tile_ahead ahead, const unsigned pixels, const unsigned vecs)
{
	const float *weights = (const float *)job->weights + group * job->k * NN_LANES;
	const float *bias = job->epilogue.bias + group * NN_LANES;
	const size_t step = job->k * NN_LANES, depth = job->k - TILE_SCALES;
	const size_t runs = job->runs ? job->n_runs : 1, len = job->runs ? job->run_len : depth;
	const float *in[16];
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
		for (size_t i = job->runs ? job->runs[run] : 0, end = i + len; i < end; i++) {
			VEC w[4 * VECS];

			TILE_OPAQUE(i);
			UNROLL
			for (unsigned v = 0; v < vecs; v++)
				w[v] = vec_load(weights + v / VECS * step + v % VECS * WIDTH);
			weights += NN_LANES;
			__builtin_prefetch((const void *)ahead.address, 0, 2);
			ahead.address += ahead.step;
			UNROLL
			for (unsigned p = 0; p < pixels; p++) {
				VEC x = vec_spread(in[p] + i);

				UNROLL
				for (unsigned v = 0; v < vecs; v++)
					sum[p][v] = vec_multiply(x, w[v], sum[p][v]);
			}
		}
	}
	UNROLL
	for (unsigned i = 0; i < pixels * vecs; i++) {
		const unsigned p = i / vecs, v = i % vecs;

#if defined(TILE_SCALED)
		const VEC scale = vec_spread(in[p] + depth) *
				  vec_load(weights + v / VECS * step + v % VECS * WIDTH);

		results[p][v] = vec_fma(__builtin_convertvector(sum[p][v], VEC), scale,
					vec_load(bias + v * WIDTH));
#else
		results[p][v] = sum[p][v];
#endif
	}
	tile_epilogue_all(&job->epilogue, pixel, group * NN_LANES, results, pixels, vecs);
}
