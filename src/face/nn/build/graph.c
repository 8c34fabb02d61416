/* Walks the graph of a file, and calls the builder of each node from the table of operators. */
#include <stdio.h>

#include "build.h"

/* Slots for names: a power of two, and at least twice the most names of a file. */
#define BUILD_SLOTS 32768
static_assert(BUILD_SLOTS >= 2 * (ONNX_MAX_TENSORS + ONNX_MAX_NODES + 1), "room for every name");

/* An aligned copy of a part of the file. */
static void *graph_align(struct build *build, const uint8_t *stored, size_t len)
{
	void *copy = nn_alloc(&build->space, len);

	return copy && len ? memcpy(copy, stored, len) : copy;
}

/* A constant of the file. Floats stay there until graph_load. */
static int graph_read_constant(struct build *build, const struct onnx_tensor *from,
			       struct nn_tensor **out)
{
	struct nn_tensor *tensor = nn_alloc(&build->space, sizeof(*tensor));

	if (!tensor)
		return BM_ENOMEM;
	if (from->rank > NN_MAX_RANK)
		return onnx_fail(&build->reader, BM_EINVAL,
				 "a constant has more than %d dimensions", NN_MAX_RANK);
	tensor->rank = from->rank;
	for (unsigned i = 0; i < from->rank; i++)
		tensor->dim[i] = from->dim[i];
	build_lay_densely(tensor);
	*out = tensor;
	if (from->type == ONNX_FLOAT) {
		tensor->stored = from->data.data;
		return 0;
	}
	tensor->ints = graph_align(build, from->data.data, from->data.len);
	return tensor->ints ? 0 : BM_ENOMEM;
}

/* Reads a node's constants, except the weights of a layer: those are packed from the file. */
static int graph_load(struct build *build, const struct build_node *node, build_operator *kind)
{
	const bool is_layer = kind == build_conv || kind == build_gemm || kind == build_matmul;

	for (unsigned i = 0; i < node->n; i++) {
		struct nn_tensor *in = node->in[i];

		if (!in || !nn_is_constant(in) || in->ints || in->data || (is_layer && i == 1))
			continue;
		in->data = graph_align(build, in->stored, nn_count(in) * sizeof(float));
		if (!in->data)
			return BM_ENOMEM;
	}
	return 0;
}

static int graph_constant(struct build *build, struct build_node *node)
{
	const struct onnx_attribute *value = onnx_find_attribute(node->onnx, "value");

	if (!value || !value->t)
		return build_refuse(build, node, "has no tensor");
	return graph_read_constant(build, value->t, &node->out);
}

/* Returns the slot of a name, or the free slot for it. */
static struct build_name *graph_find(struct build *build, struct bytes name)
{
	size_t slot = bytes_checksum(name.data, name.len) % BUILD_SLOTS;

	while (build->names[slot].name.len && !onnx_same(build->names[slot].name, name))
		slot = (slot + 1) % BUILD_SLOTS;
	return &build->names[slot];
}

static int graph_name(struct build *build, struct bytes name, struct nn_tensor *tensor)
{
	struct build_name *place = graph_find(build, name);

	if (!name.len || place->name.len)
		return onnx_fail(&build->reader, BM_EPACK,
				 "two tensors have one name, or one none");
	if (++build->n_names > BUILD_SLOTS / 2)
		return onnx_fail(&build->reader, BM_EINVAL, "it has too many tensors");
	place->name = name;
	place->tensor = tensor;
	return 0;
}

static int graph_use(struct build *build, struct bytes name)
{
	struct build_name *place = graph_find(build, name);

	if (name.len && !place->name.len)
		return onnx_fail(&build->reader, BM_EPACK, "a tensor is read that none computes");
	place->uses++;
	return 0;
}

/* Enters every name that the file defines. */
static int graph_names(struct build *build)
{
	const struct onnx_graph *graph = &build->graph;
	int error = 0;

	for (unsigned i = 0; !error && i < graph->n_tensors; i++) {
		struct nn_tensor *constant = NULL;

		error = graph_read_constant(build, &graph->tensors[i], &constant);
		if (!error)
			error = graph_name(build, graph->tensors[i].name, constant);
	}
	for (unsigned i = 0; !error && i < graph->n_nodes; i++) {
		const struct onnx_node *node = &graph->nodes[i];

		if (node->n_outputs != 1 && !onnx_is(node->op, "Split"))
			return onnx_fail(&build->reader, BM_EINVAL, "a node has several outputs");
		for (unsigned j = 0; !error && j < node->n_outputs; j++)
			error = graph_name(build, node->outputs[j], NULL);
	}
	return error;
}

static int graph_count_uses(struct build *build)
{
	const struct onnx_graph *graph = &build->graph;
	int error = 0;

	for (unsigned i = 0; !error && i < graph->n_nodes; i++)
		for (unsigned j = 0; !error && j < graph->nodes[i].n_inputs; j++)
			error = graph_use(build, graph->nodes[i].inputs[j]);
	for (unsigned i = 0; !error && i < graph->n_outputs; i++)
		error = graph_use(build, graph->outputs[i].name);
	return error;
}

/* A size that the file leaves open is the one asked for. */
static bool graph_fits(uint32_t dim, unsigned wanted)
{
	return !dim || dim == wanted;
}

static int graph_input(struct build *build)
{
	const struct nn_options *options = build->options;
	const struct onnx_end *input = NULL;
	int error;

	for (unsigned i = 0; i < build->graph.n_inputs; i++) {
		/* Older files list their constants, too. */
		if (graph_find(build, build->graph.inputs[i].name)->name.len)
			continue;
		if (input)
			return onnx_fail(&build->reader, BM_EINVAL, "it has several inputs");
		input = &build->graph.inputs[i];
	}
	if (!input || input->rank != 4 || !input->dim[1] || input->dim[1] > 4 ||
	    !graph_fits(input->dim[0], 1) || !graph_fits(input->dim[2], options->height) ||
	    !graph_fits(input->dim[3], options->width))
		return onnx_fail(&build->reader, BM_EINVAL,
				 "its input is not one picture of %u by %u pixels", options->width,
				 options->height);
	error = build_tensor(build, 4,
			     (size_t[]){1, input->dim[1], options->height, options->width},
			     &build->net->input);
	if (error)
		return error;
	/* As pictures come: without lanes to fill. */
	build->net->input->stride[3] = input->dim[1];
	build->net->input->stride[2] = (size_t)input->dim[1] * options->width;
	build->net->input->buffer->len = build->net->input->stride[2] * options->height;
	build->net->input->buffer->first = 0;
	build->net->input_factor = 1;
	return graph_name(build, input->name, build->net->input);
}

static int graph_inputs(struct build *build, struct build_node *node, unsigned min)
{
	const struct onnx_node *onnx = node->onnx;

	node->n = onnx->n_inputs;
	node->in = nn_alloc(&build->space, node->n * sizeof(*node->in));
	node->sole_reader = nn_alloc(&build->space, node->n * sizeof(*node->sole_reader));
	if (!node->in || !node->sole_reader)
		return BM_ENOMEM;
	for (unsigned i = 0; i < node->n; i++) {
		const struct build_name *name = graph_find(build, onnx->inputs[i]);

		node->in[i] = name->tensor;
		node->sole_reader[i] = name->uses == 1;
		if (!name->tensor && (onnx->inputs[i].len || i < min))
			return onnx_fail(&build->reader, BM_EPACK,
					 "a node reads what no earlier one computes");
	}
	return 0;
}

/* Whether a list with spaces has the name. */
static bool graph_lists(const char *list, struct bytes name)
{
	size_t len;

	for (; *list; list += len + strspn(list + len, " ")) {
		len = strcspn(list, " ");
		if (onnx_same((struct bytes){(const uint8_t *)list, len}, name))
			return true;
	}
	return false;
}

/* Any attribute may change the result, so an unknown one is refused. */
static int graph_check_attributes(struct build *build, const struct build_node *node,
				  const char *known)
{
	char why[96];

	for (unsigned i = 0; i < node->onnx->n_attributes; i++) {
		struct bytes name = node->onnx->attributes[i].name;

		if (graph_lists(known, name))
			continue;
		snprintf(why, sizeof(why), "has the attribute %.*s, which is not built in",
			 name.len > 48 ? 48 : (int)name.len, (const char *)name.data);
		return build_refuse(build, node, why);
	}
	return 0;
}

static const struct {
	const char *name;
	build_operator *build;
	unsigned min, max;      /* inputs */
	const char *attributes; /* that it reads, or that change no result; any other is refused */
} operators[] = {
	{"Add", build_add, 2, 2, ""},
	{"AveragePool", build_average_pool, 1, 1,
	 "auto_pad ceil_mode count_include_pad dilations kernel_shape pads strides"},
	{"BatchNormalization", build_batch_normalization, 5, 5,
	 "epsilon is_test momentum spatial training_mode"},
	{"Cast", build_cast, 1, 1, "saturate to"},
	{"Clip", build_clip, 1, 3, "max min"},
	{"Concat", build_concat, 1, ONNX_MAX_ENDS, "axis"},
	{"Constant", graph_constant, 0, 0, "value"},
	{"ConstantOfShape", build_constant_of_shape, 1, 1, "value"},
	{"Conv", build_conv, 2, 3, "auto_pad dilations group kernel_shape pads strides"},
	{"Div", build_div, 2, 2, ""},
	{"Dropout", build_identity, 1, 3, "is_test ratio seed"},
	{"Equal", build_equal, 2, 2, ""},
	{"Erf", build_erf, 1, 1, ""},
	{"Exp", build_exp, 1, 1, ""},
	{"Expand", build_expand, 2, 2, ""},
	{"Flatten", build_flatten, 1, 1, "axis"},
	{"Gather", build_gather, 2, 2, "axis"},
	{"Gelu", build_gelu, 1, 1, "approximate"},
	{"Gemm", build_gemm, 2, 3, "alpha beta transA transB"},
	{"GlobalAveragePool", build_global_average_pool, 1, 1, ""},
	{"HardSigmoid", build_hard_sigmoid, 1, 1, "alpha beta"},
	{"HardSwish", build_hard_swish, 1, 1, ""},
	{"Identity", build_identity, 1, 1, ""},
	{"LayerNormalization", build_layer_normalization, 2, 3, "axis epsilon stash_type"},
	{"LeakyRelu", build_leaky_relu, 1, 1, "alpha"},
	{"MatMul", build_matmul, 2, 2, ""},
	{"MaxPool", build_max_pool, 1, 1,
	 "auto_pad ceil_mode dilations kernel_shape pads storage_order strides"},
	{"Mul", build_mul, 2, 2, ""},
	{"PRelu", build_prelu, 2, 2, ""},
	{"Pow", build_pow, 2, 2, ""},
	{"ReduceL2", build_reduce_l2, 1, 2, "axes keepdims noop_with_empty_axes"},
	{"ReduceMean", build_reduce_mean, 1, 2, "axes keepdims noop_with_empty_axes"},
	{"Relu", build_relu, 1, 1, ""},
	{"Reshape", build_reshape, 2, 2, "allowzero"},
	{"Resize", build_resize, 1, 4,
	 "antialias coordinate_transformation_mode cubic_coeff_a exclude_outside "
	 "extrapolation_value keep_aspect_ratio_policy mode nearest_mode"},
	{"Shape", build_shape, 1, 1, "end start"},
	{"Sigmoid", build_sigmoid, 1, 1, ""},
	{"Slice", build_slice, 1, 5, "axes ends starts"},
	{"Softmax", build_softmax, 1, 1, "axis"},
	{"Split", build_split, 1, 2, "axis num_outputs split"},
	{"Sqrt", build_sqrt, 1, 1, ""},
	{"Squeeze", build_squeeze, 1, 2, "axes"},
	{"Sub", build_sub, 2, 2, ""},
	{"Tanh", build_tanh, 1, 1, ""},
	{"Transpose", build_transpose, 1, 1, "perm"},
	{"Unsqueeze", build_unsqueeze, 1, 2, "axes"},
	{"Where", build_where, 3, 3, ""},
};

static int graph_one(struct build *build, const struct onnx_node *onnx, unsigned output)
{
	struct build_node node = {.onnx = onnx, .output = output};
	int error;

	for (size_t i = 0; i < sizeof(operators) / sizeof(operators[0]); i++) {
		if (!onnx_is(onnx->op, operators[i].name))
			continue;
		if (onnx->n_inputs < operators[i].min || onnx->n_inputs > operators[i].max)
			return build_refuse(build, &node, "has too few or too many inputs");
		error = graph_check_attributes(build, &node, operators[i].attributes);
		if (!error)
			error = graph_inputs(build, &node, operators[i].min);
		if (!error)
			error = graph_load(build, &node, operators[i].build);
		if (!error)
			error = operators[i].build(build, &node);
		graph_find(build, onnx->outputs[output])->tensor = node.out;
		return error;
	}
	return build_refuse(build, &node, "is not built in");
}

/* Makes an inner node's output one of the network's, the last. */
static int graph_inner(struct build *build, const char *name)
{
	struct onnx_graph *graph = &build->graph;
	struct onnx_end *outputs;

	if (!name)
		return 0;
	outputs = nn_alloc(&build->space, (graph->n_outputs + 1) * sizeof(*outputs));
	if (!outputs)
		return BM_ENOMEM;
	memcpy(outputs, graph->outputs, graph->n_outputs * sizeof(*outputs));
	for (unsigned i = 0; i < graph->n_nodes; i++) {
		if (!onnx_is(graph->nodes[i].name, name) || !graph->nodes[i].n_outputs)
			continue;
		outputs[graph->n_outputs++].name = graph->nodes[i].outputs[0];
		graph->outputs = outputs;
		return 0;
	}
	return onnx_fail(&build->reader, BM_EINVAL, "it has no node \"%.64s\"", name);
}

/* Returns the inner node whose output is this far from the last output, or NULL. */
static const char *graph_inner_name(const struct nn_options *options, unsigned from_last)
{
	if (options->inner && !from_last)
		return options->inner;
	return from_last == (options->inner ? 1 : 0) ? options->early : NULL;
}

/* Returns whether a tensor is one NHWC picture without padding. */
static bool graph_is_nhwc(const struct nn_tensor *tensor)
{
	return tensor->rank == 4 && tensor->dim[0] == 1 && tensor->stride[1] == 1 &&
	       tensor->stride[3] == tensor->dim[1] &&
	       tensor->stride[2] == tensor->dim[1] * tensor->dim[3];
}

static int graph_results(struct build *build)
{
	struct nn *net = build->net;

	net->n_results = build->graph.n_outputs;
	net->results = nn_alloc(&net->space, net->n_results * sizeof(*net->results));
	if (!net->results)
		return BM_ENOMEM;
	for (unsigned i = 0; i < net->n_results; i++) {
		const char *node = graph_inner_name(build->options, net->n_results - 1 - i);
		struct bytes name = build->graph.outputs[i].name;
		struct nn_tensor *tensor = graph_find(build, name)->tensor;
		const bool is_nhwc = node && tensor && graph_is_nhwc(tensor);
		char *copy;
		int error;

		/* One without a name has none either. */
		if (!tensor || nn_is_constant(tensor))
			return onnx_fail(&build->reader, BM_EINVAL,
					 "an output is not computed from the picture");
		if (node)
			name = (struct bytes){(const uint8_t *)node, strlen(node)};
		copy = nn_alloc(&net->space, name.len);
		if (!copy)
			return BM_ENOMEM;
		memcpy(copy, name.data, name.len);
		error = is_nhwc ? 0 : build_dense(build, tensor, &tensor);
		if (error)
			return error;
		tensor->buffer->last = UINT32_MAX;
		net->results[i] = (struct nn_result){
			{(uint8_t *)copy, name.len}, tensor, nn_count(tensor), is_nhwc};
	}
	return 0;
}

static void graph_need(const struct nn_tensor *tensor)
{
	if (tensor && tensor->buffer)
		tensor->buffer->needed = true;
}

/* Keeps only the steps that an output depends on. */
static void graph_prune(struct build *build)
{
	struct nn *net = build->net;

	graph_need(net->input);
	for (unsigned i = 0; i < net->n_results; i++)
		graph_need(net->results[i].tensor);
	net->steps = NULL;
	for (struct nn_step *step = build->last; step; step = step->previous) {
		if (!step->out->buffer->needed)
			continue;
		graph_need(step->in);
		graph_need(step->in2);
		step->next = net->steps;
		net->steps = step;
	}
}

int build_net(struct nn *net, struct bytes file, const struct nn_options *options, char *message)
{
	struct build build = {.net = net, .options = options};
	int error = nn_space_open(&build.space, NN_MAX_MEMORY);

	if (error)
		return error;
	build.reader = (struct onnx_reader){&build.space, message};
	build.names = nn_alloc(&build.space, BUILD_SLOTS * sizeof(*build.names));
	error = build.names ? onnx_read(&build.reader, file, &build.graph) : BM_ENOMEM;
	if (!error)
		error = graph_inner(&build, options->early) ?: graph_inner(&build, options->inner);
	if (!error)
		error = graph_names(&build);
	if (!error)
		error = graph_input(&build);
	if (!error)
		error = graph_count_uses(&build);
	for (unsigned i = 0; !error && i < build.graph.n_nodes; i++)
		for (unsigned j = 0; !error && j < build.graph.nodes[i].n_outputs; j++)
			error = graph_one(&build, &build.graph.nodes[i], j);
	if (!error)
		error = graph_results(&build);
	if (!error) {
		graph_prune(&build);
		error = build_drop_dead_channels(&build) ?: build_plan_layers(net);
	}
	if (!error)
		error = build_pack_weights(&build);
	nn_space_close(&build.space);
	return error;
}
