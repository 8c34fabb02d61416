/* What is done element by element, for two tensors with one of them repeated where it is smaller.
 */
#include "build.h"

#include <math.h>

/* Below this length the innermost loop changes places with the longest. */
#define MIN_INNER 8
/* The innermost loop. */
#define INNER (NN_MAX_RANK - 1)

/* One row of a loop: n results, each so many floats after the last. */
struct row {
	size_t n;
	float *out;
	const float *in, *with;
	size_t out_by, in_by, with_by;
};

typedef void row_function(const struct row *row, float a, float b);

struct loops {
	row_function *function;
	float a, b; /* of functions that have constants */
	size_t n[NN_MAX_RANK];
	size_t out_by[NN_MAX_RANK], in_by[NN_MAX_RANK], with_by[NN_MAX_RANK];
};

/* A function of x, y and the constants a and b; the compiler sees the loops that matter. */
#define ROW_FUNCTION(name, expression)                                                             \
	static void name(const struct row *row, float a, float b)                                  \
	{                                                                                          \
		const float *restrict in = row->in, *restrict with = row->with;                    \
		float *restrict out = row->out;                                                    \
		bool side_by_side = row->out_by == 1 && row->in_by == 1;                           \
                                                                                                   \
		(void)a;                                                                           \
		(void)b;                                                                           \
		if (side_by_side && row->with_by == 1) {                                           \
			for (size_t i = 0; i < row->n; i++) {                                      \
				float x = in[i], y = with[i];                                      \
				(void)y;                                                           \
				out[i] = expression;                                               \
			}                                                                          \
			return;                                                                    \
		}                                                                                  \
		if (side_by_side && !row->with_by) {                                               \
			for (size_t i = 0; i < row->n; i++) {                                      \
				float x = in[i], y = *with;                                        \
				(void)y;                                                           \
				out[i] = expression;                                               \
			}                                                                          \
			return;                                                                    \
		}                                                                                  \
		for (size_t i = 0; i < row->n; i++) {                                              \
			float x = in[i * row->in_by], y = with[i * row->with_by];                  \
			(void)y;                                                                   \
			out[i * row->out_by] = expression;                                         \
		}                                                                                  \
	}

/* Unlike fminf and fmaxf, the compiler can do this in vectors. */
static inline float elements_clamp(float x, float low, float high)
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
ROW_FUNCTION(row_clip, elements_clamp(x, a, b))
ROW_FUNCTION(row_hard_sigmoid, elements_clamp(x *a + b, 0, 1))
ROW_FUNCTION(row_hard_swish, x *elements_clamp(x *a + b, 0, 1))

/* Runs this loop and those inside it, from their first row on. */
static void elements_loop(const struct loops *loops, unsigned loop, const struct row *first)
{
	struct row row = *first;

	for (size_t i = 0; i < loops->n[loop]; i++) {
		row.out = first->out + i * loops->out_by[loop];
		row.in = first->in + i * loops->in_by[loop];
		row.with = first->with + i * loops->with_by[loop];
		if (loop + 1 == INNER)
			loops->function(&row, loops->a, loops->b);
		else
			elements_loop(loops, loop + 1, &row);
	}
}

static void elements_run(const struct nn *net, const struct nn_step *step)
{
	const struct loops *loops = step->how;
	const struct row row = {
		.n = loops->n[INNER],
		.out = step->out->data,
		.in = step->in->data,
		.with = step->with->data,
		.out_by = loops->out_by[INNER],
		.in_by = loops->in_by[INNER],
		.with_by = loops->with_by[INNER],
	};

	(void)net;
	elements_loop(loops, 0, &row);
}

static void swap_loops(struct loops *loops, unsigned i, unsigned j)
{
	size_t *arrays[] = {loops->n, loops->out_by, loops->in_by, loops->with_by};

	for (unsigned k = 0; k < 4; k++) {
		size_t kept = arrays[k][i];

		arrays[k][i] = arrays[k][j];
		arrays[k][j] = kept;
	}
}

/* A loop that only continues the innermost one becomes part of it. */
static void merge_loops(struct loops *loops)
{
	for (unsigned i = INNER; i-- > 0;) {
		const size_t n = loops->n[INNER];

		if (loops->out_by[i] == n * loops->out_by[INNER] &&
		    loops->in_by[i] == n * loops->in_by[INNER] &&
		    loops->with_by[i] == n * loops->with_by[INNER]) {
			loops->n[INNER] *= loops->n[i];
			loops->n[i] = 1;
		}
	}
}

/* Side by side innermost, unless that is a row too short to be worth a call. */
static void order_loops(struct loops *loops)
{
	unsigned longest = INNER;

	for (unsigned i = 0; i < NN_MAX_RANK; i++)
		for (unsigned j = i + 1; j < NN_MAX_RANK; j++)
			if (loops->n[j] == 1 ||
			    (loops->n[i] > 1 && loops->out_by[i] < loops->out_by[j]))
				swap_loops(loops, i, j);
	merge_loops(loops);
	for (unsigned i = 0; i < INNER; i++)
		longest = loops->n[i] > loops->n[longest] ? i : longest;
	if (loops->n[INNER] < MIN_INNER)
		swap_loops(loops, longest, INNER);
}

/* How far apart a tensor's elements are along the result's dimension, 0 where it is repeated. */
static size_t find_stride(const struct nn_tensor *tensor, const struct nn_tensor *out, unsigned dim)
{
	unsigned missing = out->rank - tensor->rank;

	return dim < missing || tensor->dim[dim - missing] == 1 ? 0 : tensor->stride[dim - missing];
}

/* Appends a step; with is in itself for functions of one tensor. */
static int elements_step(struct build *build, row_function *function, float a, float b,
			 struct nn_tensor *in, struct nn_tensor *with, struct nn_tensor *out)
{
	struct loops *loops = nn_alloc(&build->net->space, sizeof(*loops));

	if (!loops)
		return BM_ENOMEM;
	loops->function = function;
	loops->a = a;
	loops->b = b;
	for (unsigned i = 0; i < NN_MAX_RANK; i++) {
		loops->n[i] = 1;
		if (i >= out->rank)
			continue;
		loops->n[i] = out->dim[i];
		loops->out_by[i] = out->stride[i];
		loops->in_by[i] = find_stride(in, out, i);
		loops->with_by[i] = find_stride(with, out, i);
	}
	order_loops(loops);
	return build_step(build, elements_run, in, with, out, loops);
}

int build_copy(struct build *build, struct nn_tensor *from, struct nn_tensor *to)
{
	return elements_step(build, row_copy, 0, 0, from, from, to);
}

/* The node's result, laid out as rows where an input is. */
static int elements_result(struct build *build, struct build_node *node, unsigned rank,
			   const size_t *dim)
{
	for (unsigned i = 0; i < node->n; i++)
		if (node->in[i] && nn_has_matrices(node->in[i]) && node->in[i]->dim[3] > 1)
			return build_rows(build, rank, dim, &node->out);
	return build_tensor(build, rank, dim, &node->out);
}

static int build_of_one(struct build *build, struct build_node *node, row_function *function,
			float a, float b)
{
	struct nn_tensor *in = node->in[0];
	int error;

	if (in->ints)
		return build_refuse(build, node, "is of integers");
	error = elements_result(build, node, in->rank, in->dim);
	return error ? error : elements_step(build, function, a, b, in, in, node->out);
}

int build_sigmoid(struct build *build, struct build_node *node)
{
	return build_of_one(build, node, row_sigmoid, 0, 0);
}

int build_exp(struct build *build, struct build_node *node)
{
	return build_of_one(build, node, row_exp, 0, 0);
}

int build_tanh(struct build *build, struct build_node *node)
{
	return build_of_one(build, node, row_tanh, 0, 0);
}

/* A function of one tensor that may be part of a pattern. */
static int elements_with_origin(struct build *build, struct build_node *node,
				row_function *function, enum nn_operation operation)
{
	int error = build_of_one(build, node, function, 0, 0);

	if (!error)
		node->out->origin = (struct nn_origin){operation, {node->in[0], node->in[0]}};
	return error;
}

int build_erf(struct build *build, struct build_node *node)
{
	return elements_with_origin(build, node, row_erf, NN_ERF);
}

int build_sqrt(struct build *build, struct build_node *node)
{
	return elements_with_origin(build, node, row_sqrt, NN_SQRT);
}

int build_hard_sigmoid(struct build *build, struct build_node *node)
{
	return build_of_one(build, node, row_hard_sigmoid, build_float(node, "alpha", 0.2f),
			    build_float(node, "beta", 0.5f));
}

int build_hard_swish(struct build *build, struct build_node *node)
{
	return build_of_one(build, node, row_hard_swish, 1 / 6.0f, 0.5f);
}

/* A limit of a clip: an attribute in older files, an input in newer ones. */
static int read_limit(struct build *build, const struct build_node *node, const char *name,
		      unsigned input, float missing, float *out)
{
	const struct nn_tensor *limit = input < node->n ? node->in[input] : NULL;

	*out = build_float(node, name, missing);
	if (!limit)
		return 0;
	if (!limit->data || nn_count(limit) != 1)
		return build_refuse(build, node, "has limits that are not constant");
	*out = limit->data[0];
	return 0;
}

int build_clamp(struct build *build, struct build_node *node, float low, float high)
{
	return build_of_one(build, node, row_clip, low, high);
}

int build_clip(struct build *build, struct build_node *node)
{
	float low, high;
	int error = read_limit(build, node, "min", 1, -INFINITY, &low);

	if (!error)
		error = read_limit(build, node, "max", 2, INFINITY, &high);
	return error ? error : build_clamp(build, node, low, high);
}

/* The shape of two tensors together: the larger of each dimension, where the other is 1. */
static int find_shape(struct build *build, const struct build_node *node, const struct nn_tensor *b,
		      unsigned *rank, size_t *dim)
{
	const struct nn_tensor *a = node->in[0];

	*rank = a->rank > b->rank ? a->rank : b->rank;
	for (unsigned i = 0; i < *rank; i++) {
		size_t one = i + a->rank < *rank ? 1 : a->dim[i + a->rank - *rank];
		size_t two = i + b->rank < *rank ? 1 : b->dim[i + b->rank - *rank];

		if (one != two && one != 1 && two != 1)
			return build_refuse(build, node, "is of shapes that do not fit");
		dim[i] = one == 1 ? two : one;
	}
	return 0;
}

int build_expand(struct build *build, struct build_node *node)
{
	const struct nn_tensor *shape = node->in[1];
	struct nn_tensor like = {0};
	size_t dim[NN_MAX_RANK];
	unsigned rank;
	int error;

	if (node->in[0]->ints || !shape->ints || nn_count(shape) > NN_MAX_RANK)
		return build_refuse(build, node, "is not of floats to a constant shape");
	for (; like.rank < nn_count(shape); like.rank++)
		like.dim[like.rank] = (size_t)shape->ints[like.rank];
	error = find_shape(build, node, &like, &rank, dim);
	if (!error)
		error = elements_result(build, node, rank, dim);
	return error ? error : build_copy(build, node->in[0], node->out);
}

static int build_of_two(struct build *build, struct build_node *node, row_function *function,
			enum nn_operation operation)
{
	size_t dim[NN_MAX_RANK];
	unsigned rank;
	int error;

	if (node->in[0]->ints || node->in[1]->ints)
		return build_of_integers(build, node, operation);
	error = find_shape(build, node, node->in[1], &rank, dim);
	if (!error)
		error = elements_result(build, node, rank, dim);
	if (error)
		return error;
	node->out->origin = (struct nn_origin){operation, {node->in[0], node->in[1]}};
	return elements_step(build, function, 0, 0, node->in[0], node->in[1], node->out);
}

/* The index of the input that a constant for each channel goes with; -1 where there is none. */
static int find_scaled(struct build *build, const struct build_node *node, const float **values)
{
	for (unsigned i = 0; i < 2; i++) {
		if (!build_suits_layer(node, i, true))
			continue;
		*values = build_by_channel(build, node->in[!i], node->in[i]);
		if (*values)
			return (int)i;
	}
	return -1;
}

int build_add(struct build *build, struct build_node *node)
{
	const float *summand;
	int scaled = find_scaled(build, node, &summand);

	if (scaled >= 0)
		return build_scale(build, node, (unsigned)scaled, NULL, summand);
	return build_residual(node) ? 0 : build_of_two(build, node, row_add, NN_ADD);
}

int build_mul(struct build *build, struct build_node *node)
{
	struct nn_tensor *x = pattern_gelu(node->in);
	const float *factor;
	int scaled;

	if (x)
		return build_by_rows(build, node, x, build->net->kernel->gelu, 0);
	scaled = find_scaled(build, node, &factor);
	if (scaled >= 0)
		return build_scale(build, node, (unsigned)scaled, factor, NULL);
	return build_of_two(build, node, row_mul, NN_MUL);
}

int build_sub(struct build *build, struct build_node *node)
{
	return build_of_two(build, node, row_sub, NN_SUB);
}

int build_div(struct build *build, struct build_node *node)
{
	float epsilon;
	struct nn_tensor *x = pattern_standardised(node->in[0], node->in[1], &epsilon);

	if (x)
		return build_by_rows(build, node, x, build->net->kernel->standardise, epsilon);
	return build_of_two(build, node, row_div, NN_DIV);
}

int build_pow(struct build *build, struct build_node *node)
{
	const struct nn_tensor *power = node->in[1];

	if (power->data && !power->rank && power->data[0] == 2)
		return elements_with_origin(build, node, row_mul, NN_MUL);
	return build_of_two(build, node, row_pow, NN_OTHER);
}

/* The largest of each channel under the window, from one pixel of the result. */
static void pool_pixel(const struct nn_window *window, const struct nn_tensor *in, size_t y,
		       size_t x, float *out)
{
	size_t n = in->dim[1];

	for (size_t c = 0; c < n; c++)
		out[c] = -INFINITY;
	for (unsigned tap = 0; tap < window->taps[0] * window->taps[1]; tap++) {
		/* What lies before the first row or column has wrapped round. */
		size_t row = y * window->stride[0] + tap / window->taps[1] * window->dilation[0] -
			     window->before[0];
		size_t column = x * window->stride[1] +
				tap % window->taps[1] * window->dilation[1] - window->before[1];
		const float *from;

		if (row >= in->dim[2] || column >= in->dim[3])
			continue;
		from = in->data + row * in->stride[2] + column * in->stride[3];
		for (size_t c = 0; c < n; c++)
			out[c] = out[c] < from[c] ? from[c] : out[c];
	}
}

static void pool_run(const struct nn *net, const struct nn_step *step)
{
	const struct nn_tensor *out = step->out;

	(void)net;
	for (size_t y = 0; y < out->dim[2]; y++)
		for (size_t x = 0; x < out->dim[3]; x++)
			pool_pixel(step->how, step->in, y, x,
				   out->data + y * out->stride[2] + x * out->stride[3]);
}

int build_max_pool(struct build *build, struct build_node *node)
{
	struct nn_window *window = nn_alloc(&build->net->space, sizeof(*window));
	struct nn_tensor *in = node->in[0];
	size_t dim[4] = {1, in->dim[1]};
	int error;

	if (!window)
		return BM_ENOMEM;
	if (nn_is_constant(in) || in->rank != 4 || in->dim[0] != 1)
		return build_refuse(build, node, "is not of one picture");
	error = build_sizes(build, node, "kernel_shape", 2, UINT8_MAX, 0, window->taps);
	if (!error)
		error = build_window(build, node, window, dim);
	if (!error)
		error = build_usual(build, in, &in);
	if (!error)
		error = build_tensor(build, 4, dim, &node->out);
	return error ? error : build_step(build, pool_run, in, NULL, node->out, window);
}
