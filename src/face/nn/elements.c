/* What is done element by element, for two tensors with one of them repeated where it is smaller.
 */
#include "build.h"

#include <math.h>

/* Below this length the innermost loop changes places with the longest. */
#define MIN_INNER 8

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
		for (size_t i = 0; i < row->n; i++) {                                              \
			float x = in[i * row->in_by], y = with[i * row->with_by];                  \
			(void)y;                                                                   \
			out[i * row->out_by] = expression;                                         \
		}                                                                                  \
	}

ROW_FUNCTION(row_copy, x)
ROW_FUNCTION(row_add, x + y)
ROW_FUNCTION(row_sub, x - y)
ROW_FUNCTION(row_mul, x *y)
ROW_FUNCTION(row_div, x / y)
ROW_FUNCTION(row_exp, expf(x))
ROW_FUNCTION(row_sigmoid, 1 / (1 + expf(-x)))
ROW_FUNCTION(row_clip, fminf(fmaxf(x, a), b))
ROW_FUNCTION(row_hard_sigmoid, fminf(fmaxf(x *a + b, 0), 1))
ROW_FUNCTION(row_hard_swish, x *fminf(fmaxf(x *a + b, 0), 1))

void nn_read_samples(const uint8_t *samples, size_t n, float mean, float factor, float *out)
{
	for (size_t i = 0; i < n; i++)
		out[i] = ((float)samples[i] - mean) * factor;
}

static void elements_run(const struct nn *net, const struct nn_step *step)
{
	const struct loops *loops = step->how;
	const size_t *n = loops->n;
	struct row row = {
		.n = n[3],
		.out_by = loops->out_by[3],
		.in_by = loops->in_by[3],
		.with_by = loops->with_by[3],
	};

	(void)net;
	for (size_t i = 0; i < n[0]; i++) {
		for (size_t j = 0; j < n[1]; j++) {
			for (size_t k = 0; k < n[2]; k++) {
				row.out = step->out->data + i * loops->out_by[0] +
					  j * loops->out_by[1] + k * loops->out_by[2];
				row.in = step->in->data + i * loops->in_by[0] +
					 j * loops->in_by[1] + k * loops->in_by[2];
				row.with = step->with->data + i * loops->with_by[0] +
					   j * loops->with_by[1] + k * loops->with_by[2];
				loops->function(&row, loops->a, loops->b);
			}
		}
	}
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

/* Side by side innermost, unless that is a row too short to be worth a call. */
static void order_loops(struct loops *loops)
{
	unsigned longest = 3;

	for (unsigned i = 0; i < NN_MAX_RANK; i++)
		for (unsigned j = i + 1; j < NN_MAX_RANK; j++)
			if (loops->n[j] == 1 ||
			    (loops->n[i] > 1 && loops->out_by[i] < loops->out_by[j]))
				swap_loops(loops, i, j);
	for (unsigned i = 0; i < 3; i++)
		longest = loops->n[i] > loops->n[longest] ? i : longest;
	if (loops->n[3] < MIN_INNER)
		swap_loops(loops, longest, 3);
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

static int build_of_one(struct build *build, struct build_node *node, row_function *function,
			float a, float b)
{
	struct nn_tensor *in = node->in[0];
	int error;

	if (nn_is_constant(in))
		return build_refuse(build, node, "is of a constant");
	error = build_tensor(build, in->rank, in->dim, &node->out);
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

int build_clip(struct build *build, struct build_node *node)
{
	float low, high;
	int error = read_limit(build, node, "min", 1, -INFINITY, &low);

	if (!error)
		error = read_limit(build, node, "max", 2, INFINITY, &high);
	return error ? error : build_of_one(build, node, row_clip, low, high);
}

/* The shape of two tensors together: the larger of each dimension, where the other is 1. */
static int find_shape(struct build *build, const struct build_node *node, unsigned *rank,
		      size_t *dim)
{
	const struct nn_tensor *a = node->in[0], *b = node->in[1];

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

static int build_of_two(struct build *build, struct build_node *node, row_function *function)
{
	size_t dim[NN_MAX_RANK];
	unsigned rank;
	int error;

	if (node->in[0]->ints || node->in[1]->ints ||
	    (nn_is_constant(node->in[0]) && nn_is_constant(node->in[1])))
		return build_refuse(build, node, "is of constants alone");
	error = find_shape(build, node, &rank, dim);
	if (!error)
		error = build_tensor(build, rank, dim, &node->out);
	return error ? error
		     : elements_step(build, function, 0, 0, node->in[0], node->in[1], node->out);
}

/* The index of the input that a constant for each channel goes with; -1 where there is none. */
static int find_scaled(struct build *build, const struct build_node *node, const float **values)
{
	for (unsigned i = 0; i < 2; i++) {
		if (nn_is_constant(node->in[i]))
			continue;
		*values = build_by_channel(build, node->in[!i], node->in[i]);
		if (*values)
			return (int)i;
	}
	return -1;
}

/* n copies of a number. */
static const float *repeat(struct build *build, float value, size_t n)
{
	float *values = nn_alloc(&build->space, n * sizeof(*values));

	for (size_t i = 0; values && i < n; i++)
		values[i] = value;
	return values;
}

int build_add(struct build *build, struct build_node *node)
{
	const float *summand, *one;
	int scaled = find_scaled(build, node, &summand);

	if (scaled >= 0) {
		one = repeat(build, 1, node->in[scaled]->dim[1]);
		return one ? build_scale(build, node, (unsigned)scaled, one, summand) : BM_ENOMEM;
	}
	return build_residual(node) ? 0 : build_of_two(build, node, row_add);
}

int build_mul(struct build *build, struct build_node *node)
{
	const float *factor, *zero;
	int scaled = find_scaled(build, node, &factor);

	if (scaled >= 0) {
		zero = repeat(build, 0, node->in[scaled]->dim[1]);
		return zero ? build_scale(build, node, (unsigned)scaled, factor, zero) : BM_ENOMEM;
	}
	return build_of_two(build, node, row_mul);
}

int build_sub(struct build *build, struct build_node *node)
{
	return build_of_two(build, node, row_sub);
}

int build_div(struct build *build, struct build_node *node)
{
	return build_of_two(build, node, row_div);
}

/* Rows of the last dimension, each divided by its sum after the exponential. */
static void softmax_run(const struct nn *net, const struct nn_step *step)
{
	const struct nn_tensor *in = step->in, *out = step->out;
	size_t n = in->dim[in->rank - 1], rows = nn_count(in) / n;
	size_t in_by = in->stride[in->rank - 2], out_by = out->stride[out->rank - 2];

	(void)net;
	for (size_t row = 0; row < rows; row++) {
		const float *from = in->data + row * in_by;
		float *to = out->data + row * out_by, most = from[0], sum = 0;

		for (size_t i = 1; i < n; i++)
			most = fmaxf(most, from[i]);
		for (size_t i = 0; i < n; i++)
			sum += to[i] = expf(from[i] - most);
		for (size_t i = 0; i < n; i++)
			to[i] /= sum;
	}
}

int build_softmax(struct build *build, struct build_node *node)
{
	struct nn_tensor *in = node->in[0];
	int64_t axis = build_int(node, "axis", build->graph.version < 13 ? 1 : -1);
	int error;

	if (nn_is_constant(in) || (in->rank != 2 && !(in->rank == 3 && in->dim[0] == 1)) ||
	    (axis != -1 && axis != in->rank - 1))
		return build_refuse(build, node, "is not along the last dimension");
	error = build_usual(build, in, &in);
	if (!error)
		error = build_tensor(build, in->rank, in->dim, &node->out);
	return error ? error : build_step(build, softmax_run, in, NULL, node->out, NULL);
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
