/*
 * The base of all templates for kernels. An instruction set defines these names first:
 *   VEC, WIDTH          a register, and the number of floats in it. NN_LANES is a multiple of
 *                       WIDTH. C's operators apply to VEC, as to all vectors of gcc and clang
 *   vec_load, vec_store, vec_add, vec_fma (a * b + c)
 *   vec_spread          broadcasts one element of memory
 *   vec_relu, vec_prelu return x if it is positive, and otherwise 0 or x * slope
 */
#define VECS (NN_LANES / WIDTH) /* registers for a group */

/* Loops over registers; sanitizers would check each copy, for minutes of the compiler's time. */
#if !defined(NDEBUG)
#define UNROLL
#elif defined(__clang__)
#define UNROLL _Pragma("clang loop unroll(full)")
#else
#define UNROLL _Pragma("GCC unroll 32")
#endif
/* The compiler keeps this one value, not all that it could work out from it in advance. */
#define TILE_OPAQUE(x) __asm__("" : "+r"(x))
/* A sum is computed here. Otherwise gcc loads the factors of many sums first, and spills them. */
#if defined(__AVX512F__) || (defined(__x86_64__) && WIDTH < 16)
#define TILE_IN_ORDER(sum) __asm__ volatile("" : "+v"(sum))
#elif defined(__aarch64__)
#define TILE_IN_ORDER(sum) __asm__ volatile("" : "+w"(sum))
#else
#define TILE_IN_ORDER(sum) (void)(sum)
#endif
/* Inlined with constants for its last arguments: the loops over registers vanish. */
#define TILE_INLINE static inline __attribute__((always_inline))

typedef uint32_t lanes_bits __attribute__((vector_size(sizeof(VEC))));
typedef int32_t lanes_ints __attribute__((vector_size(sizeof(VEC))));

/* Applies the epilogue to one register of sums, which already include the bias. */
TILE_INLINE void tile_epilogue(const struct nn_epilogue *epilogue, size_t pixel, size_t channel,
			       VEC sum)
{
	if (epilogue->add)
		sum = vec_add(sum, vec_load(epilogue->add + pixel * epilogue->add_pitch + channel));
	if (epilogue->relu)
		sum = vec_relu(sum);
	else if (epilogue->slope)
		sum = vec_prelu(sum, vec_load(epilogue->slope + channel));
	vec_store(epilogue->out + pixel * epilogue->out_pitch + channel, sum);
}

/* The same for all sums of a tile, with one decision for each step. */
TILE_INLINE void tile_epilogue_all(const struct nn_epilogue *epilogue, size_t pixel, size_t channel,
				   VEC sum[][4 * VECS], const unsigned pixels, const unsigned vecs)
{
	const size_t out_pitch = epilogue->out_pitch;
	float *out = epilogue->out + pixel * out_pitch + channel;

	if (epilogue->add) {
		const float *add = epilogue->add + pixel * epilogue->add_pitch + channel;

		UNROLL
		for (unsigned p = 0; p < pixels; p++, add += epilogue->add_pitch) {
			TILE_OPAQUE(add);
			UNROLL
			for (unsigned v = 0; v < vecs; v++)
				sum[p][v] += vec_load(add + v * WIDTH);
		}
	}
	if (epilogue->relu) {
		UNROLL
		for (unsigned i = 0; i < pixels * vecs; i++)
			sum[i / vecs][i % vecs] = vec_relu(sum[i / vecs][i % vecs]);
	} else if (epilogue->slope) {
		UNROLL
		for (unsigned i = 0; i < pixels * vecs; i++)
			sum[i / vecs][i % vecs] =
				vec_prelu(sum[i / vecs][i % vecs],
					  vec_load(epilogue->slope + channel + i % vecs * WIDTH));
	}
	UNROLL
	for (unsigned p = 0; p < pixels; p++, out += out_pitch) {
		TILE_OPAQUE(out);
		UNROLL
		for (unsigned v = 0; v < vecs; v++)
			vec_store(out + v * WIDTH, sum[p][v]);
	}
}

#define TILE_CACHE_LINE 64

/*
 * Large networks read their weights from memory. So each tile that uses a panel of weights
 * prefetches its share of the next panel, step bytes for each word. The address may be invalid.
 */
struct tile_ahead {
	uintptr_t address;
	size_t step;
};
