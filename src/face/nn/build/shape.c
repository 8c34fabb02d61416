/*
 * Other views of a tensor, and arithmetic on shapes: exported networks compute the shapes that
 * they reshape to, from sizes that are all known once the picture's is.
 */
#include "build.h"

#include <math.h>

/* Returns an axis, counted from the end if it is negative. Returns rank for an invalid one. */
static unsigned read_axis(int64_t axis, unsigned rank)
{
	axis += axis < 0 ? rank : 0;
	return axis >= 0 && axis < rank ? (unsigned)axis : rank;
}

/* Numbers that older files have as an attribute and newer ones as an input. */
static int read_numbers(struct build *build, const struct build_node *node, const char *name,
			unsigned input, const int64_t **out, size_t *n)
{
	const struct onnx_attribute *attribute = onnx_find_attribute(node->onnx, name);
	const struct nn_tensor *tensor = input < node->n ? node->in[input] : NULL;

	*out = NULL;
	*n = 0;
	if (attribute) {
		*out = attribute->ints;
		*n = attribute->n_ints;
	} else if (tensor && !tensor->ints) {
		return build_refuse(build, node, "has numbers that are not constant");
	} else if (tensor) {
		*out = tensor->ints;
		*n = nn_count(tensor);
	}
	return 0;
}

/* A place from 0 to size, negative ones counted from the end. */
static size_t shape_clamp(int64_t at, size_t size)
{
	at += at < 0 ? (int64_t)size : 0;
	return at < 0 ? 0 : at > (int64_t)size ? size : (size_t)at;
}

int build_identity(struct build *build, struct build_node *node)
{
	return build_view(build, node->in[0], &node->out);
}

int build_shape(struct build *build, struct build_node *node)
{
	const struct nn_tensor *in = node->in[0];
	size_t start = shape_clamp(build_int(node, "start", 0), in->rank);
	size_t end = shape_clamp(build_int(node, "end", in->rank), in->rank);
	int64_t dim[NN_MAX_RANK];

	if (start >= end)
		return build_refuse(build, node, "is of no dimension");
	for (size_t i = start; i < end; i++)
		dim[i - start] = (int64_t)in->dim[i];
	return build_ints(build, 1, end - start, dim, &node->out);
}

/* Whether a view can show a part of the tensor. */
static bool shape_has_parts(const struct nn_tensor *tensor)
{
	return tensor->ints ? tensor->rank == 1 : !nn_is_constant(tensor);
}

static void shape_narrow(struct nn_tensor *view, unsigned axis, size_t start, size_t len)
{
	view->dim[axis] = len;
	if (view->ints)
		view->ints += start;
	else
		view->offset += start * view->stride[axis];
}

int build_gather(struct build *build, struct build_node *node)
{
	const struct nn_tensor *in = node->in[0], *which = node->in[1];
	unsigned axis = read_axis(build_int(node, "axis", 0), in->rank), i;
	int error = build_view(build, in, &node->out);

	if (error)
		return error;
	if (!shape_has_parts(in) || axis == in->rank || !which->ints || which->rank > 1 ||
	    nn_count(which) != 1)
		return build_refuse(build, node, "is not of one index of a tensor or a shape");
	i = read_axis(which->ints[0], (unsigned)in->dim[axis]);
	if (i == in->dim[axis])
		return build_refuse(build, node, "is of an index that is not there");
	shape_narrow(node->out, axis, i, 1);
	if (!which->rank)
		nn_drop_axis(node->out, axis);
	return 0;
}

int build_split(struct build *build, struct build_node *node)
{
	const struct nn_tensor *in = node->in[0];
	const unsigned axis = read_axis(build_int(node, "axis", 0), in->rank);
	const unsigned parts = node->onnx->n_outputs;
	const int64_t *sizes;
	size_t n, at = 0;
	int error = read_numbers(build, node, "split", 1, &sizes, &n);

	if (!error)
		error = build_view(build, in, &node->out);
	if (error)
		return error;
	if (!shape_has_parts(in) || axis == in->rank || (sizes && n != parts) ||
	    build_int(node, "num_outputs", parts) != parts)
		return build_refuse(build, node, "is not of a tensor into its outputs");
	for (unsigned i = 0; i < parts; i++) {
		size_t len = sizes ? (size_t)sizes[i] : in->dim[axis] / parts,
		       left = in->dim[axis] - at;

		if (!len || len > left || (i + 1 == parts && len != left))
			return build_refuse(build, node, "has parts that do not add up");
		if (i == node->output)
			shape_narrow(node->out, axis, at, len);
		at += len;
	}
	return 0;
}

/* The same elements in their order, under other dimensions. */
static int change_shape(struct build *build, struct build_node *node, unsigned rank,
			const size_t *dim)
{
	struct nn_tensor *dense;
	size_t stride = 1;
	int error;

	error = build_dense(build, node->in[0], &dense);
	if (!error)
		error = build_view(build, dense, &node->out);
	if (error)
		return error;
	node->out->rank = rank;
	for (unsigned i = rank; i-- > 0; stride *= dim[i]) {
		node->out->dim[i] = dim[i];
		node->out->stride[i] = stride;
	}
	return 0;
}

int build_reshape(struct build *build, struct build_node *node)
{
	const struct nn_tensor *in = node->in[0], *shape = node->in[1];
	size_t dim[NN_MAX_RANK], count = nn_count(in), known = 1, rank;
	int open = -1;

	rank = shape->ints ? nn_count(shape) : 0;
	if (!rank || rank > NN_MAX_RANK)
		return build_refuse(build, node, "has no constant shape of up to 5 dimensions");
	for (unsigned i = 0; i < rank; i++) {
		int64_t size = shape->ints[i];

		if (size == 0 && i < in->rank && !build_int(node, "allowzero", 0))
			size = (int64_t)in->dim[i];
		if (size == -1 && open < 0) {
			open = (int)i;
			size = 1;
		}
		if (size <= 0 || (size_t)size > count)
			return build_refuse(build, node, "has a shape that does not fit");
		dim[i] = (size_t)size;
		known *= dim[i];
		if (known > count)
			return build_refuse(build, node, "has a shape that does not fit");
	}
	if (open >= 0) {
		dim[open] = count / known;
		known *= dim[open];
	}
	if (known != count)
		return build_refuse(build, node, "has a shape that does not fit");
	return change_shape(build, node, (unsigned)rank, dim);
}

int build_flatten(struct build *build, struct build_node *node)
{
	const struct nn_tensor *in = node->in[0];
	int64_t axis = build_int(node, "axis", 1);
	size_t dim[2] = {1, 1};

	if (axis < 0 || axis > in->rank)
		return build_refuse(build, node, "has an axis that is not there");
	for (unsigned i = 0; i < in->rank; i++)
		dim[i >= axis] *= in->dim[i];
	return change_shape(build, node, 2, dim);
}

int build_axes(struct build *build, const struct build_node *node, unsigned rank,
	       bool named[NN_MAX_RANK + 1], size_t *n)
{
	const int64_t *axes;
	int error = read_numbers(build, node, "axes", 1, &axes, n);

	for (size_t i = 0; !error && i < *n; i++) {
		unsigned axis = read_axis(axes[i], rank);

		if (axis == rank || named[axis])
			return build_refuse(build, node, "has axes that are not there");
		named[axis] = true;
	}
	return error;
}

int build_unsqueeze(struct build *build, struct build_node *node)
{
	const struct nn_tensor *in = node->in[0];
	bool added[NN_MAX_RANK + 1] = {false};
	size_t dim[NN_MAX_RANK], n;
	const int64_t *axes;
	unsigned next = 0;
	int error = read_numbers(build, node, "axes", 1, &axes, &n);

	if (error)
		return error;
	if (n + in->rank > NN_MAX_RANK)
		return build_refuse(build, node, "has more than 5 dimensions");
	error = build_axes(build, node, in->rank + (unsigned)n, added, &n);
	if (error)
		return error;
	for (unsigned i = 0; i < in->rank + n; i++)
		dim[i] = added[i] ? 1 : in->dim[next++];
	return change_shape(build, node, in->rank + (unsigned)n, dim);
}

int build_squeeze(struct build *build, struct build_node *node)
{
	const struct nn_tensor *in = node->in[0];
	bool dropped[NN_MAX_RANK + 1] = {false};
	size_t dim[NN_MAX_RANK], n;
	unsigned rank = 0;
	int error;

	error = build_axes(build, node, in->rank, dropped, &n);
	if (error)
		return error;
	for (unsigned i = 0; i < in->rank; i++) {
		if (dropped[i] && in->dim[i] != 1)
			return build_refuse(build, node, "drops more than dimensions of 1");
		if (!(n ? dropped[i] : in->dim[i] == 1))
			dim[rank++] = in->dim[i];
	}
	return change_shape(build, node, rank, dim);
}

int build_transpose(struct build *build, struct build_node *node)
{
	const struct nn_tensor *in = node->in[0];
	unsigned order[NN_MAX_RANK], seen = 0;
	int error = build_sizes(build, node, "perm", in->rank, NN_MAX_RANK - 1, 0, order);

	if (!error)
		error = build_view(build, in, &node->out);
	if (error)
		return error;
	if (in->ints)
		return build_refuse(build, node, "is of integers");
	for (unsigned i = 0; i < in->rank; i++) {
		if (order[i] >= in->rank || seen & 1u << order[i])
			return build_refuse(build, node, "has no order of the dimensions");
		seen |= 1u << order[i];
		node->out->dim[i] = in->dim[order[i]];
		node->out->stride[i] = in->stride[order[i]];
	}
	return 0;
}

int build_slice(struct build *build, struct build_node *node)
{
	const struct nn_tensor *in = node->in[0];
	const int64_t *starts, *ends, *axes, *steps;
	size_t n, n_ends, n_axes, n_steps;
	unsigned seen = 0;
	int error = read_numbers(build, node, "starts", 1, &starts, &n);

	if (!error)
		error = read_numbers(build, node, "ends", 2, &ends, &n_ends);
	if (!error)
		error = read_numbers(build, node, "axes", 3, &axes, &n_axes);
	if (!error)
		error = read_numbers(build, node, "steps", 4, &steps, &n_steps);
	if (!error)
		error = build_view(build, in, &node->out);
	if (error)
		return error;
	if (!shape_has_parts(in) || n > in->rank || n_ends != n || (axes && n_axes != n))
		return build_refuse(build, node, "is not of a tensor from start to end");
	for (size_t i = 0; i < n; i++) {
		unsigned axis = read_axis(axes ? axes[i] : (int64_t)i, in->rank);
		size_t start, end;

		if (axis == in->rank || (steps && (i >= n_steps || steps[i] != 1)) ||
		    seen & 1u << axis)
			return build_refuse(build, node, "takes steps, or is of no dimension");
		seen |= 1u << axis;
		start = shape_clamp(starts[i], in->dim[axis]);
		end = shape_clamp(ends[i], in->dim[axis]);
		if (start >= end)
			return build_refuse(build, node, "is empty");
		shape_narrow(node->out, axis, start, end - start);
	}
	return 0;
}

/* Shapes, one after another. */
static int join_ints(struct build *build, struct build_node *node)
{
	int64_t all[ONNX_MAX_INTS];
	size_t n = 0;

	for (unsigned i = 0; i < node->n; i++) {
		size_t len = nn_count(node->in[i]);

		if (!node->in[i]->ints || node->in[i]->rank > 1 || len > ONNX_MAX_INTS - n)
			return build_refuse(build, node, "is of too many numbers");
		memcpy(all + n, node->in[i]->ints, len * sizeof(*all));
		n += len;
	}
	return build_ints(build, 1, n, all, &node->out);
}

int build_concat(struct build *build, struct build_node *node)
{
	const struct nn_tensor *first = node->in[0];
	unsigned axis = read_axis(build_int(node, "axis", 0), first->rank);
	size_t dim[NN_MAX_RANK], at = 0;
	int error;

	for (unsigned i = 1; i < node->n; i++)
		if (!node->in[i])
			return build_refuse(build, node, "has an input without a name");
	if (first->ints)
		return join_ints(build, node);
	if (axis == first->rank)
		return build_refuse(build, node, "has an axis that is not there");
	memcpy(dim, first->dim, sizeof(dim));
	for (unsigned i = 1; i < node->n; i++) {
		const struct nn_tensor *in = node->in[i];

		for (unsigned j = 0; j < first->rank; j++) {
			if (in->ints || in->rank != first->rank ||
			    (j != axis && in->dim[j] != dim[j]))
				return build_refuse(build, node, "is of shapes that do not fit");
		}
		dim[axis] += in->dim[axis];
	}
	error = build_tensor(build, first->rank, dim, &node->out);
	for (unsigned i = 0; !error && i < node->n; at += node->in[i++]->dim[axis]) {
		struct nn_tensor *part;

		error = build_view(build, node->out, &part);
		if (error)
			break;
		part->dim[axis] = node->in[i]->dim[axis];
		part->offset += at * part->stride[axis];
		error = build_copy(build, node->in[i], part);
	}
	return error;
}

static bool resize_is(const struct build_node *node, const char *name, const char *value,
		      const char *missing)
{
	const struct onnx_attribute *attribute = onnx_find_attribute(node->onnx, name);

	return attribute ? onnx_is(attribute->s, value) : !strcmp(value, missing);
}

/* Returns the position in the input of an enlarged pixel, or NAN for an unsupported mode. */
static double resize_place(const struct build_node *node, size_t size, unsigned by, size_t at,
			   const char *missing)
{
	const char *name = "coordinate_transformation_mode";

	if (resize_is(node, name, "asymmetric", missing))
		return (double)at / by;
	if (resize_is(node, name, "half_pixel", missing) ||
	    resize_is(node, name, "half_pixel_symmetric", missing) ||
	    (resize_is(node, name, "pytorch_half_pixel", missing) && size * by > 1))
		return ((double)at + 0.5) / by - 0.5;
	if (resize_is(node, name, "align_corners", missing) && size * by > 1)
		return (double)(at * (size - 1)) / (double)(size * by - 1);
	return NAN;
}

static double resize_round(const struct build_node *node, double place, const char *missing)
{
	const char *name = "nearest_mode";

	if (resize_is(node, name, "floor", missing))
		return floor(place);
	if (resize_is(node, name, "ceil", missing))
		return ceil(place);
	if (resize_is(node, name, "round_prefer_floor", missing))
		return ceil(place - 0.5);
	if (resize_is(node, name, "round_prefer_ceil", missing))
		return floor(place + 0.5);
	return NAN;
}

/* Whether each pixel is repeated: of the many ways to place and round pixels, only some do that. */
static bool resize_repeats(const struct build *build, const struct build_node *node, size_t size,
			   unsigned by)
{
	/* Before version 11 there was one way. */
	const bool old = build->graph.version < 11;

	for (size_t i = 0; i < size * by; i++) {
		double place = resize_place(node, size, by, i, old ? "asymmetric" : "half_pixel");

		place = resize_round(node, place, old ? "floor" : "round_prefer_floor");
		/* Those beyond the edge are the last one there. */
		if (!(fmin(fmax(place, 0), (double)size - 1) == (double)(i / by)) || isnan(place))
			return false;
	}
	return true;
}

/* A whole number of times as high and wide. */
static int read_scales(struct build *build, const struct build_node *node, unsigned by[2])
{
	const struct onnx_attribute *mode = onnx_find_attribute(node->onnx, "mode");
	const struct nn_tensor *scales = node->n > 1 ? node->in[node->n == 2 ? 1 : 2] : NULL;

	if ((mode && !onnx_is(mode->s, "nearest")) || node->n > 3 || !scales || !scales->data ||
	    nn_count(scales) != 4 || scales->data[0] != 1 || scales->data[1] != 1)
		return build_refuse(build, node, "does more than repeat pixels");
	for (unsigned i = 0; i < 2; i++) {
		float scale = scales->data[2 + i];

		if (!(scale >= 1 && scale <= 8) || scale != (float)(unsigned)scale)
			return build_refuse(build, node, "is not by a whole number up to 8");
		by[i] = (unsigned)scale;
	}
	return 0;
}

int build_resize(struct build *build, struct build_node *node)
{
	struct nn_tensor *in = node->in[0];
	unsigned by[2] = {1, 1};
	int error = read_scales(build, node, by);

	if (error)
		return error;
	if (nn_is_constant(in) || in->rank != 4)
		return build_refuse(build, node, "is not of a picture");
	if (!resize_repeats(build, node, in->dim[2], by[0]) ||
	    !resize_repeats(build, node, in->dim[3], by[1]))
		return build_refuse(build, node, "does more than repeat pixels");
	error = build_tensor(
		build, 4,
		(size_t[]){in->dim[0], in->dim[1], in->dim[2] * by[0], in->dim[3] * by[1]},
		&node->out);
	/* Every by-th row and column at a time. */
	for (unsigned i = 0; !error && i < by[0] * by[1]; i++) {
		struct nn_tensor *part;

		error = build_view(build, node->out, &part);
		if (error)
			break;
		memcpy(part->dim, in->dim, sizeof(in->dim));
		part->offset += i / by[1] * part->stride[2] + i % by[1] * part->stride[3];
		part->stride[2] *= by[0];
		part->stride[3] *= by[1];
		error = build_copy(build, in, part);
	}
	return error;
}
