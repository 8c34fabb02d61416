/* The parts that all builders use: attributes, tensors, layouts and steps. */
#include "build.h"

int build_refuse(struct build *build, const struct build_node *node, const char *why)
{
	return onnx_fail(&build->reader, BM_EINVAL, "%.*s \"%.*s\": %s", (int)node->onnx->op.len,
			 (const char *)node->onnx->op.data,
			 node->onnx->outputs[0].len > 64 ? 64 : (int)node->onnx->outputs[0].len,
			 (const char *)node->onnx->outputs[0].data, why);
}

int64_t build_int(const struct build_node *node, const char *name, int64_t missing)
{
	const struct onnx_attribute *attribute = onnx_find_attribute(node->onnx, name);

	return attribute ? attribute->i : missing;
}

float build_float(const struct build_node *node, const char *name, float missing)
{
	const struct onnx_attribute *attribute = onnx_find_attribute(node->onnx, name);

	return attribute ? attribute->f : missing;
}

int build_sizes(struct build *build, const struct build_node *node, const char *name, unsigned n,
		unsigned max, unsigned missing, unsigned *out)
{
	const struct onnx_attribute *attribute = onnx_find_attribute(node->onnx, name);

	for (unsigned i = 0; i < n; i++) {
		int64_t size = missing;

		if (attribute)
			size = i < attribute->n_ints ? attribute->ints[i] : -1;
		if (size < 0 || size > max)
			return build_refuse(build, node, "has sizes that are not built in");
		out[i] = (unsigned)size;
	}
	return 0;
}

int build_add_work(struct build *build, uint64_t work)
{
	build->net->work += work;
	if (build->net->work > build->options->max_work)
		return onnx_fail(&build->reader, BM_EINVAL, "it needs too many multiplications");
	return 0;
}

size_t build_lay_densely(struct nn_tensor *tensor)
{
	size_t stride = 1;

	for (unsigned i = tensor->rank; i-- > 0; stride *= tensor->dim[i])
		tensor->stride[i] = stride;
	return stride;
}

size_t build_lay_out(struct nn_tensor *tensor)
{
	static const unsigned order[] = {1, 3, 2, 0};
	size_t stride = 1;

	if (tensor->rank != 4 && tensor->rank != 2)
		return build_lay_densely(tensor);
	for (unsigned i = 0; i < sizeof(order) / sizeof(order[0]); i++) {
		if (order[i] >= tensor->rank)
			continue;
		tensor->stride[order[i]] = stride;
		stride *= tensor->dim[order[i]];
		stride = i ? stride : nn_pad_to_lanes(stride);
	}
	return stride;
}

int build_tensor(struct build *build, unsigned rank, const size_t *dim, struct nn_tensor **out)
{
	struct nn_tensor *tensor = nn_alloc(&build->net->space, sizeof(*tensor));
	struct nn_buffer *buffer = nn_alloc(&build->net->space, sizeof(*buffer));
	size_t count = 1;

	if (!tensor || !buffer)
		return BM_ENOMEM;
	tensor->rank = rank;
	for (unsigned i = 0; i < rank; i++) {
		if (!dim[i] || dim[i] > BUILD_MAX_ELEMENTS || count > BUILD_MAX_ELEMENTS / dim[i])
			return onnx_fail(&build->reader, BM_EINVAL,
					 "a tensor is empty or too large");
		tensor->dim[i] = dim[i];
		count *= dim[i];
	}
	buffer->len = build_lay_out(tensor);
	buffer->first = UINT32_MAX;
	buffer->next = build->net->buffers;
	build->net->buffers = buffer;
	tensor->buffer = buffer;
	*out = tensor;
	return 0;
}

int build_rows(struct build *build, unsigned rank, const size_t *dim, struct nn_tensor **out)
{
	int error = build_tensor(build, rank, dim, out);

	if (!error)
		(*out)->buffer->len = nn_set_rows(*out, rank, dim);
	return error;
}

int build_view(struct build *build, const struct nn_tensor *tensor, struct nn_tensor **out)
{
	struct nn_tensor *view = nn_alloc(&build->net->space, sizeof(*view));

	if (!view)
		return BM_ENOMEM;
	*view = *tensor;
	view->fusable_layer = NULL;
	view->origin.operation = NN_OTHER;
	*out = view;
	return 0;
}

int build_ints(struct build *build, unsigned rank, size_t n, const int64_t *ints,
	       struct nn_tensor **out)
{
	struct nn_tensor *tensor = nn_alloc(&build->space, sizeof(*tensor));
	int64_t *copy = nn_alloc(&build->space, n * sizeof(*ints));

	if (!tensor || !copy)
		return BM_ENOMEM;
	memcpy(copy, ints, n * sizeof(*ints));
	tensor->rank = rank;
	tensor->dim[0] = n;
	tensor->stride[0] = 1;
	tensor->ints = copy;
	*out = tensor;
	return 0;
}

/* Returns whether two tensors of one shape have the same layout. */
static bool build_same_layout(const struct nn_tensor *a, const struct nn_tensor *b)
{
	for (unsigned i = 0; i < a->rank; i++) {
		if (a->dim[i] > 1 && a->stride[i] != b->stride[i])
			return false;
	}
	return true;
}

/* A constant is kept with the network only if a step reads it. */
static int build_keep(struct build *build, struct nn_tensor *tensor, struct nn_tensor **out)
{
	struct nn_tensor *kept;
	size_t len = nn_count(tensor) * sizeof(float);
	int error = build_view(build, tensor, &kept);

	if (error)
		return error;
	kept->data = nn_alloc(&build->net->space, len);
	if (!kept->data)
		return BM_ENOMEM;
	memcpy(kept->data, tensor->data, len);
	*out = kept;
	return 0;
}

static int build_read(struct build *build, struct nn_tensor *tensor, struct nn_tensor **out)
{
	*out = tensor;
	if (!tensor)
		return 0;
	if (nn_is_constant(tensor))
		return build_keep(build, tensor, out);
	if (tensor->buffer->last < build->n_steps)
		tensor->buffer->last = build->n_steps;
	return 0;
}

int build_step(struct build *build, void (*run)(const struct nn *, const struct nn_step *),
	       struct nn_tensor *in, struct nn_tensor *in2, struct nn_tensor *out, void *params)
{
	struct nn_step *step = nn_alloc(&build->net->space, sizeof(*step));
	int error = step ? build_read(build, in, &step->in) : BM_ENOMEM;

	if (!error)
		error = build_read(build, in2, &step->in2);
	if (error)
		return error;
	step->run = run;
	step->out = out;
	step->params = params;
	step->number = build->n_steps;
	if (out->buffer->first > step->number)
		out->buffer->first = step->number;
	out->buffer->written = out->buffer->last = step->number;
	step->previous = build->last;
	build->last = step;
	build->n_steps++;
	return 0;
}

int build_elementwise(struct build *build, enum elementwise_op op, float a, float b,
		      struct nn_tensor *in, struct nn_tensor *in2, struct nn_tensor *out)
{
	void *loops = elementwise_plan(build->net, op, a, b, in, in2, out);

	return loops ? build_step(build, elementwise_run, in, in2, out, loops) : BM_ENOMEM;
}

int build_copy(struct build *build, struct nn_tensor *from, struct nn_tensor *to)
{
	return build_elementwise(build, ELEMENTWISE_COPY, 0, 0, from, from, to);
}

int build_as_nhwc(struct build *build, struct nn_tensor *tensor, struct nn_tensor **out)
{
	struct nn_tensor nhwc = *tensor;
	int error;

	build_lay_out(&nhwc);
	*out = tensor;
	if (!nn_is_constant(tensor) && build_same_layout(tensor, &nhwc))
		return 0;
	error = build_tensor(build, tensor->rank, tensor->dim, out);
	return error ? error : build_copy(build, tensor, *out);
}

int build_as_rows(struct build *build, struct nn_tensor *tensor, struct nn_tensor **out)
{
	struct nn_tensor rows = *tensor;
	int error;

	nn_set_rows(&rows, tensor->rank, tensor->dim);
	*out = tensor;
	if (!nn_is_constant(tensor) && build_same_layout(tensor, &rows))
		return 0;
	error = build_rows(build, tensor->rank, tensor->dim, out);
	return error ? error : build_copy(build, tensor, *out);
}

int build_dense(struct build *build, struct nn_tensor *tensor, struct nn_tensor **out)
{
	struct nn_tensor dense = *tensor;
	int error;

	build_lay_densely(&dense);
	*out = tensor;
	if (build_same_layout(tensor, &dense))
		return 0;
	error = build_tensor(build, tensor->rank, tensor->dim, out);
	if (error)
		return error;
	build_lay_densely(*out);
	return build_copy(build, tensor, *out);
}

int build_rowwise(struct build *build, struct build_node *node, struct nn_tensor *in,
		  struct rowwise params, size_t len)
{
	struct rowwise *rows = nn_alloc(&build->net->space, sizeof(*rows));
	size_t dim[NN_MAX_RANK];
	int error = 0;

	if (!rows)
		return BM_ENOMEM;
	*rows = params;
	memcpy(dim, in->dim, sizeof(dim));
	dim[in->rank - 1] = len;
	if (in->stride[in->rank - 1] != 1)
		error = build_as_rows(build, in, &in);
	/* All other tensors already have their last dimension contiguous. */
	if (!error)
		error = (in->rank == 4 ? build_rows : build_tensor)(build, in->rank, dim,
								    &node->out);
	return error ? error : build_step(build, rowwise_run, in, NULL, node->out, rows);
}

int build_by_rows(struct build *build, struct build_node *node, struct nn_tensor *in,
		  nn_row_function *function, float constant)
{
	if (nn_is_constant(in) || in->rank < 2)
		return build_refuse(build, node, "is not of computed rows");
	return build_rowwise(build, node, in, (struct rowwise){function, constant},
			     in->dim[in->rank - 1]);
}

bool build_is_list(const struct nn_tensor *tensor)
{
	return !nn_is_constant(tensor) && tensor->rank == 3;
}

int build_by_list(struct build *build, struct build_node *node, struct nn_tensor *in,
		  nn_row_function *function, float constant)
{
	struct nn_tensor *row;
	int error = build_dense(build, in, &row);

	if (!error)
		error = build_view(build, row, &row);
	if (error)
		return error;
	nn_set_rows(row, 3, (size_t[]){1, 1, nn_count(in)});
	error = build_by_rows(build, node, row, function, constant);
	if (!error)
		error = build_view(build, node->out, &node->out);
	if (error)
		return error;
	memcpy(node->out->dim, in->dim, sizeof(in->dim));
	build_lay_densely(node->out);
	return 0;
}
