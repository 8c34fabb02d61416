/*
 * The inner loops of a network, with one file for each instruction set and precision. Tensors are
 * NHWC, with the channels padded to a multiple of NN_LANES.
 */
#ifndef FACE_NN_KERNEL_H
#define FACE_NN_KERNEL_H

#include "face/nn/nn.h"

/* Channels that are computed together. */
#define NN_LANES 16

/* The operations that are fused after a sum: out = prelu(sum + bias + add), or its relu. */
struct nn_epilogue {
	const float *bias, *slope; /* one for each padded channel; slope may be NULL */
	const float *add;          /* NULL, or pixels like those of out */
	size_t add_pitch;
	float *out;
	size_t out_pitch; /* floats from one pixel to the next */
	bool relu;
};

/* Advances the output and the residual by some pixels. */
static inline void nn_epilogue_skip(struct nn_epilogue *epilogue, size_t pixels)
{
	epilogue->out += pixels * epilogue->out_pitch;
	if (epilogue->add)
		epilogue->add += pixels * epilogue->add_pitch;
}

/*
 * The weights of a small network that have not been prefetched in this run. Other stages push them
 * out of the cache between two runs. Early layers have many pixels and few weights, so they have
 * time to fetch those of the late layers.
 */
struct nn_unfetched {
	uintptr_t from, end;
};

/* m pixels of k channels times a matrix: every dense convolution. */
struct nn_matmul {
	const float *in;
	size_t in_pitch;
	/* For a direct convolution: the offsets of equal runs of inputs. In float32 only. */
	const size_t *runs;
	size_t n_runs, run_len;
	const void *weights; /* as the kernel's pack laid them out */
	size_t m, k, n;      /* n: channels of the result; their padding may be written */
	void *scratch;       /* holds the input in the kernel's precision */
	struct nn_unfetched *unfetched; /* or NULL */
	struct nn_epilogue epilogue;
};

/* One filter for each channel. */
struct nn_depthwise {
	const float *in, *weights; /* weights: as nn_pack_groups lays out the taps */
	size_t in_pitch;
	unsigned in_width, in_height, width, height; /* pixels; the latter of the result */
	unsigned channels;
	unsigned taps_x, taps_y, stride_x, stride_y, dilation_x, dilation_y;
	unsigned left, top; /* pixels of zero around the picture */
	struct nn_epilogue epilogue;
};

/* The most inputs along one side of a Winograd tile, and the number of a pixel beyond the edge. */
#define NN_MAX_SIDE 6
#define NN_OUTSIDE  SIZE_MAX

/* The (size + 2)^2 points of a Winograd tile of size^2 results, row by row. */
struct nn_winograd {
	unsigned size;   /* 2 or 4 */
	size_t channels; /* padded */
	float *points;
	size_t point_pitch;
};

typedef void nn_row_function(const float *in, size_t n, float constant, float *out);

struct nn_kernel {
	const char *name;
	/*
	 * Returns whether this processor runs the kernel, and faster than the more precise kernels.
	 */
	bool (*usable)(void);
	enum nn_precision precision;
	/* Returns the number of 32-bit words that k weights of a channel are packed into. */
	size_t (*words)(size_t k);
	/* Packs weights[channel * k + i] of n channels into nn_packed_bytes. */
	void (*pack)(const float *weights, size_t n, size_t k, void *to);
	void (*matmul)(const struct nn_matmul *job);

	/* Only the kernels in float32 have the fields below. */
	void (*depthwise)(const struct nn_depthwise *job);
	/* From a tile's input pixels to its points; from its points to the pixels of these numbers.
	 */
	void (*winograd_in)(const struct nn_winograd *tile, const float *const *pixels);
	void (*winograd_out)(const struct nn_winograd *tile, const size_t *pixels,
			     const struct nn_epilogue *epilogue);
	/* (sample - mean) * factor of n samples. */
	void (*read)(const uint8_t *samples, size_t n, float mean, float factor, float *out);
	nn_row_function *softmax;       /* of the row times a positive constant */
	nn_row_function *standardise;   /* (x - mean) / sqrt(variance + constant) */
	nn_row_function *softmax_pairs; /* the softmax of each pair in the row */
	nn_row_function *gelu, *exp;
	/* The kernels for dense layers in coarser precisions. Each may be NULL. */
	const struct nn_kernel *int16, *bf16, *int8;
};

/* The kernel for dense layers: of this precision, or the next finer one that runs here. */
const struct nn_kernel *nn_kernel_for(const struct nn_kernel *kernel, enum nn_precision precision);

static inline size_t nn_pad_to_lanes(size_t channels)
{
	return (channels + NN_LANES - 1) / NN_LANES * NN_LANES;
}

/* Room for the packed weights of n channels. */
static inline size_t nn_packed_bytes(const struct nn_kernel *kernel, size_t n, size_t k)
{
	return nn_pad_to_lanes(n) * kernel->words(k) * sizeof(float);
}

static inline size_t nn_words_f32(size_t k)
{
	return k;
}

/* Weights in groups: the lanes of the first input channel, then of the next. */
void nn_pack_groups(const float *weights, size_t n, size_t k, void *to);

/* The most products in a sum of integers. */
#define NN_MAX_INT_DEPTH 65536

/*
 * A pixel in integers is this long before it is rounded, so each of them fits 16 bits. Weights are
 * as long as leaves every sum within 32 bits, by the inequality of Cauchy and Schwarz.
 */
#define NN_INT16_LENGTH 32700.0f
/* The same layout in pairs of such integers. */
void nn_pack_int16(const float *weights, size_t n, size_t k, void *to);

/* A channel's pairs are followed by its scale. */
static inline size_t nn_words_int16(size_t k)
{
	return (k + 1) / 2 + 1;
}

extern const struct nn_kernel nn_portable;
#if defined(__x86_64__)
extern const struct nn_kernel nn_avx2;
extern const struct nn_kernel nn_avx2_int16;
extern const struct nn_kernel nn_avx2_int8;
extern const struct nn_kernel nn_avx512;
extern const struct nn_kernel nn_avx512bw_int8;
extern const struct nn_kernel nn_avx512_vnni;
extern const struct nn_kernel nn_avx512_int16;
extern const struct nn_kernel nn_avx512_bf16;
extern const struct nn_kernel nn_avx512_int8;
#elif defined(__aarch64__)
extern const struct nn_kernel nn_neon;
extern const struct nn_kernel nn_neon_int8;
#endif

#endif
