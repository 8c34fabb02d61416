/* Elementwise operators on one tensor, or on two with broadcasting. */
#include <math.h>

#include "steps.h"

/* Below this length the innermost loop changes places with the longest. */
#define MIN_INNER 8
/* The innermost loop. */
#define INNER (NN_MAX_RANK - 1)

/* One row of a loop: n results, and the strides of the three tensors in floats. */
struct row {
	size_t n;
	float *out;
	const float *in, *in2;
	size_t out_by, in_by, in2_by;
};

typedef void row_function(const struct row *row, float a, float b);

struct loops {
	row_function *function;
	float a, b; /* of functions that have constants */
	size_t n[NN_MAX_RANK];
	size_t out_by[NN_MAX_RANK], in_by[NN_MAX_RANK], in2_by[NN_MAX_RANK];
};

/* A function of x, y and the constants a and b; the compiler sees the loops that matter. */
#define ROW_FUNCTION(name, expression)                                                             \
	static void name(const struct row *row, float a, float b)                                  \
	{                                                                                          \
		const float *restrict in = row->in, *restrict in2 = row->in2;                      \
		float *restrict out = row->out;                                                    \
		bool side_by_side = row->out_by == 1 && row->in_by == 1;                           \
                                                                                                   \
		(void)a;                                                                           \
		(void)b;                                                                           \
		if (side_by_side && row->in2_by == 1) {                                            \
			for (size_t i = 0; i < row->n; i++) {                                      \
				float x = in[i], y = in2[i];                                       \
				(void)y;                                                           \
				out[i] = expression;                                               \
			}                                                                          \
			return;                                                                    \
		}                                                                                  \
		if (side_by_side && !row->in2_by) {                                                \
			for (size_t i = 0; i < row->n; i++) {                                      \
				float x = in[i], y = *in2;                                         \
				(void)y;                                                           \
				out[i] = expression;                                               \
			}                                                                          \
			return;                                                                    \
		}                                                                                  \
		for (size_t i = 0; i < row->n; i++) {                                              \
			float x = in[i * row->in_by], y = in2[i * row->in2_by];                    \
			(void)y;                                                                   \
			out[i * row->out_by] = expression;                                         \
		}                                                                                  \
	}

/* Unlike fminf and fmaxf, the compiler can do this in vectors. */
static inline float elementwise_clamp(float x, float low, float high)
{
	x = x > low ? x : low;
	return x < high ? x : high;
}

ROW_FUNCTION(row_copy, x)
ROW_FUNCTION(row_add, x + y)
ROW_FUNCTION(row_sub, x - y)
ROW_FUNCTION(row_mul, x *y)
ROW_FUNCTION(row_div, x / y)
ROW_FUNCTION(row_pow, powf(x, y))
ROW_FUNCTION(row_sqrt, sqrtf(x))
ROW_FUNCTION(row_erf, erff(x))
ROW_FUNCTION(row_tanh, tanhf(x))
ROW_FUNCTION(row_exp, expf(x))
ROW_FUNCTION(row_sigmoid, 1 / (1 + expf(-x)))
ROW_FUNCTION(row_clip, elementwise_clamp(x, a, b))
ROW_FUNCTION(row_hard_sigmoid, elementwise_clamp(x *a + b, 0, 1))
ROW_FUNCTION(row_hard_swish, x *elementwise_clamp(x *a + b, 0, 1))

static row_function *const functions[] = {
	[ELEMENTWISE_COPY] = row_copy,
	[ELEMENTWISE_ADD] = row_add,
	[ELEMENTWISE_SUB] = row_sub,
	[ELEMENTWISE_MUL] = row_mul,
	[ELEMENTWISE_DIV] = row_div,
	[ELEMENTWISE_POW] = row_pow,
	[ELEMENTWISE_SQRT] = row_sqrt,
	[ELEMENTWISE_ERF] = row_erf,
	[ELEMENTWISE_TANH] = row_tanh,
	[ELEMENTWISE_EXP] = row_exp,
	[ELEMENTWISE_SIGMOID] = row_sigmoid,
	[ELEMENTWISE_CLIP] = row_clip,
	[ELEMENTWISE_HARD_SIGMOID] = row_hard_sigmoid,
	[ELEMENTWISE_HARD_SWISH] = row_hard_swish,
};

typedef float quad __attribute__((vector_size(16), aligned(4), may_alias));

/* Copies a square of four by four, and transposes it. */
static inline void elementwise_transpose_square(const float *in, size_t in_by, float *out,
						size_t out_by)
{
	const quad a = *(const quad *)in, b = *(const quad *)(in + in_by);
	const quad c = *(const quad *)(in + 2 * in_by), d = *(const quad *)(in + 3 * in_by);
	const quad ab01 = {a[0], b[0], a[1], b[1]}, ab23 = {a[2], b[2], a[3], b[3]};
	const quad cd01 = {c[0], d[0], c[1], d[1]}, cd23 = {c[2], d[2], c[3], d[3]};

	*(quad *)out = (quad){ab01[0], ab01[1], cd01[0], cd01[1]};
	*(quad *)(out + out_by) = (quad){ab01[2], ab01[3], cd01[2], cd01[3]};
	*(quad *)(out + 2 * out_by) = (quad){ab23[0], ab23[1], cd23[0], cd23[1]};
	*(quad *)(out + 3 * out_by) = (quad){ab23[2], ab23[3], cd23[2], cd23[3]};
}

/*
 * Returns whether a loop copies neighbours in the input to rows of the result, as from NHWC to
 * NCHW.
 */
static bool elementwise_transposes(const struct loops *loops, unsigned loop)
{
	for (unsigned i = loop + 1; i < INNER; i++)
		if (loops->n[i] > 1)
			return false;
	return loops->function == row_copy && loops->in_by[loop] == 1 &&
	       loops->out_by[INNER] == 1 && loops->n[loop] % NN_LANES == 0 && loops->n[INNER] >= 4;
}

/* Reads whole cache lines. The last square of a row may overlap the one before. */
static void elementwise_transpose(const struct loops *loops, unsigned loop, const struct row *row)
{
	const size_t out_by = loops->out_by[loop];

	for (size_t line = 0; line < loops->n[loop]; line += NN_LANES) {
		for (size_t next = 0; next < row->n; next += 4) {
			const size_t j = next + 4 <= row->n ? next : row->n - 4;

			for (size_t i = line; i < line + NN_LANES; i += 4)
				elementwise_transpose_square(row->in + j * row->in_by + i,
							     row->in_by, row->out + i * out_by + j,
							     out_by);
		}
	}
}

/* Runs this loop and those inside it, from their first row on. */
static void elementwise_loop(const struct loops *loops, unsigned loop, const struct row *first)
{
	struct row row = *first;

	if (elementwise_transposes(loops, loop)) {
		elementwise_transpose(loops, loop, first);
		return;
	}
	for (size_t i = 0; i < loops->n[loop]; i++) {
		row.out = first->out + i * loops->out_by[loop];
		row.in = first->in + i * loops->in_by[loop];
		row.in2 = first->in2 + i * loops->in2_by[loop];
		if (loop + 1 == INNER)
			loops->function(&row, loops->a, loops->b);
		else
			elementwise_loop(loops, loop + 1, &row);
	}
}

void elementwise_run(const struct nn *net, const struct nn_step *step)
{
	const struct loops *loops = step->params;
	const struct row row = {
		.n = loops->n[INNER],
		.out = step->out->data,
		.in = step->in->data,
		.in2 = step->in2->data,
		.out_by = loops->out_by[INNER],
		.in_by = loops->in_by[INNER],
		.in2_by = loops->in2_by[INNER],
	};

	(void)net;
	elementwise_loop(loops, 0, &row);
}

static void elementwise_swap(struct loops *loops, unsigned i, unsigned j)
{
	size_t *arrays[] = {loops->n, loops->out_by, loops->in_by, loops->in2_by};

	for (unsigned k = 0; k < 4; k++) {
		size_t kept = arrays[k][i];

		arrays[k][i] = arrays[k][j];
		arrays[k][j] = kept;
	}
}

/* Merges the loops that only continue the innermost one. */
static void elementwise_merge(struct loops *loops)
{
	for (unsigned i = INNER; i-- > 0;) {
		const size_t n = loops->n[INNER];

		if (loops->out_by[i] == n * loops->out_by[INNER] &&
		    loops->in_by[i] == n * loops->in_by[INNER] &&
		    loops->in2_by[i] == n * loops->in2_by[INNER]) {
			loops->n[INNER] *= loops->n[i];
			loops->n[i] = 1;
		}
	}
}

/* Side by side innermost, unless that is a row too short to be worth a call. */
static void elementwise_order(struct loops *loops)
{
	unsigned longest = INNER;

	for (unsigned i = 0; i < NN_MAX_RANK; i++)
		for (unsigned j = i + 1; j < NN_MAX_RANK; j++)
			if (loops->n[j] == 1 ||
			    (loops->n[i] > 1 && loops->out_by[i] < loops->out_by[j]))
				elementwise_swap(loops, i, j);
	elementwise_merge(loops);
	for (unsigned i = 0; i < INNER; i++)
		longest = loops->n[i] > loops->n[longest] ? i : longest;
	if (loops->n[INNER] < MIN_INNER)
		elementwise_swap(loops, longest, INNER);
}

/* Returns a tensor's stride along a dimension of the result, or 0 if it is broadcast. */
static size_t elementwise_stride(const struct nn_tensor *tensor, const struct nn_tensor *out,
				 unsigned dim)
{
	unsigned missing = out->rank - tensor->rank;

	return dim < missing || tensor->dim[dim - missing] == 1 ? 0 : tensor->stride[dim - missing];
}

void *elementwise_plan(struct nn *net, enum elementwise_op op, float a, float b,
		       const struct nn_tensor *in, const struct nn_tensor *in2,
		       const struct nn_tensor *out)
{
	struct loops *loops = nn_alloc(&net->space, sizeof(*loops));

	if (!loops)
		return NULL;
	loops->function = functions[op];
	loops->a = a;
	loops->b = b;
	for (unsigned i = 0; i < NN_MAX_RANK; i++) {
		loops->n[i] = 1;
		if (i >= out->rank)
			continue;
		loops->n[i] = out->dim[i];
		loops->out_by[i] = out->stride[i];
		loops->in_by[i] = elementwise_stride(in, out, i);
		loops->in2_by[i] = elementwise_stride(in2, out, i);
	}
	elementwise_order(loops);
	return loops;
}
