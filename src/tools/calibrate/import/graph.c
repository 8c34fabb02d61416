#include "graph.h"

#include <search.h>
#include <stdarg.h>
#include <string.h>

void graph_fail(struct graph *g, const char *format, ...)
{
	va_list args;

	if (g->error)
		return;
	g->error = BM_EINVAL;
	va_start(args, format);
	vsnprintf(g->result->message, IMPORT_MESSAGE_LEN, format, args);
	va_end(args);
	/* Names come from the file, and the message goes to a terminal. */
	for (char *at = g->result->message; *at; at++) {
		if (*at < ' ' || *at > '~')
			*at = '?';
	}
}

void graph_keep(void *memory)
{
	(void)memory;
}

int graph_close(struct graph *g)
{
	tdestroy(g->values, graph_keep);
	arena_deinit(&g->arena);
	return g->error;
}

void *graph_alloc(struct graph *g, size_t size)
{
	void *memory = g->error ? NULL : arena_alloc(&g->arena, size ?: 1);

	if (!memory)
		graph_fail(g, "its weights need more memory than there is, or more than %zu MiB",
			   g->source->max_memory >> 20);
	return memory;
}

const char *graph_text(struct graph *g, struct bytes text)
{
	char *copy = graph_alloc(g, text.len + 1);

	return copy && text.len ? memcpy(copy, text.data, text.len) : "";
}

const char *graph_format(struct graph *g, const char *format, ...)
{
	char text[IMPORT_MESSAGE_LEN];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	return graph_text(g, bytes_of_text(text));
}

static int graph_by_name(const void *a, const void *b)
{
	return strcmp(((const struct graph_value *)a)->name, ((const struct graph_value *)b)->name);
}

struct graph_value *graph_value_named(struct graph *g, const char *name)
{
	struct graph_value key = {.name = name}, *value;
	struct graph_value **found = tfind(&key, &g->values, graph_by_name);

	if (found)
		return *found;
	value = graph_alloc(g, sizeof(*value));
	if (value) {
		*value = key;
		if (tsearch(value, &g->values, graph_by_name))
			return value;
		g->error = BM_ENOMEM;
	}
	g->placeholder.value = (struct graph_value){.name = ""};
	return &g->placeholder.value;
}

struct graph_value *graph_value_new(struct graph *g)
{
	struct graph_value key = {0};

	do {
		key.name = graph_format(g, "imported_%u", g->n_names++);
	} while (!g->error && tfind(&key, &g->values, graph_by_name));
	return graph_value_named(g, key.name);
}

struct graph_value *graph_resolve(struct graph_value *value)
{
	while (value && value->same)
		value = value->same;
	return value;
}

struct graph_tensor *graph_tensor_new(struct graph *g, int64_t type, struct graph_shape shape)
{
	struct graph_tensor *tensor = graph_alloc(g, sizeof(*tensor));
	size_t count = 1;

	for (unsigned i = 0; i < shape.rank; i++) {
		if (__builtin_mul_overflow(count, shape.dim[i], &count) ||
		    count > GRAPH_MAX_ELEMENTS || shape.dim[i] > GRAPH_MAX_ELEMENTS)
			graph_fail(g, "a tensor has more than 1 GiB in float32");
	}
	if (!tensor || g->error)
		return NULL;
	*tensor = (struct graph_tensor){.type = type, .shape = shape, .count = count};
	if (graph_is_integer_type(type))
		tensor->ints = graph_alloc(g, count * sizeof(*tensor->ints));
	else
		tensor->floats = graph_alloc(g, count * sizeof(*tensor->floats));
	return g->error ? NULL : tensor;
}

struct graph_value *graph_constant(struct graph *g, struct graph_tensor *tensor)
{
	struct graph_value *value = graph_value_new(g);

	value->constant = tensor;
	return value;
}

struct graph_value *graph_scalar(struct graph *g, float number)
{
	struct graph_tensor *tensor = graph_tensor_new(g, ONNX_FLOAT, (struct graph_shape){0});

	if (tensor)
		tensor->floats[0] = number;
	return graph_constant(g, tensor);
}

static struct graph_tensor *graph_tensor_of(struct graph *g, size_t n, const int64_t *ints)
{
	struct graph_tensor *tensor = graph_tensor_new(g, ONNX_INT64, (struct graph_shape){1, {n}});

	if (tensor)
		memcpy(tensor->ints, ints, n * sizeof(*ints));
	return tensor;
}

struct graph_value *graph_list(struct graph *g, size_t n, const int64_t *ints)
{
	return graph_constant(g, graph_tensor_of(g, n, ints));
}

struct graph_node *graph_node_new(struct graph *g, const char *op, unsigned n_in, unsigned n_out)
{
	struct graph_node *node = graph_alloc(g, sizeof(*node));
	struct graph_value **ends = graph_alloc(g, (n_in + n_out) * sizeof(*ends));

	if (!node || !ends) {
		node = &g->placeholder.node;
		ends = g->placeholder.ends;
	}
	*node = (struct graph_node){
		.name = "", .op = op, .domain = "", .n_in = n_in, .n_out = n_out};
	node->in = ends;
	node->out = g->error ? ends : ends + n_in;
	return node;
}

void graph_append(struct graph *g, struct graph_node *node)
{
	if (g->n_nodes++ == GRAPH_MAX_NODES)
		graph_fail(g, "it has more than %d nodes", GRAPH_MAX_NODES);
	if (g->error)
		return;
	node->next = NULL;
	node->visit = GRAPH_UNSEEN;
	*g->end = node;
	g->end = &node->next;
	for (unsigned i = 0; i < node->n_out; i++) {
		if (node->out[i])
			node->out[i]->producer = node;
	}
}

struct graph_node *graph_take_nodes(struct graph *g)
{
	struct graph_node *nodes = g->nodes;

	g->nodes = NULL;
	g->end = &g->nodes;
	g->n_nodes = 0;
	return nodes;
}

/* Puts the node into order, after the nodes that it reads. */
static void graph_visit(struct graph *g, struct graph_node *node, struct graph_node ***order)
{
	if (node && node->visit == GRAPH_OPEN)
		graph_fail(g, "its nodes form a loop");
	if (!node || node->visit != GRAPH_UNSEEN)
		return;
	node->visit = GRAPH_OPEN;
	for (unsigned i = 0; i < node->n_in; i++) {
		if (node->in[i])
			graph_visit(g, node->in[i]->producer, order);
	}
	node->visit = GRAPH_DONE;
	*(*order)++ = node;
}

void graph_prune(struct graph *g)
{
	struct graph_node **order = graph_alloc(g, g->n_nodes * sizeof(*order)), **end = order;
	struct graph_node *nodes = graph_take_nodes(g);

	for (struct graph_node *node = nodes; order && node; node = node->next) {
		for (unsigned i = 0; i < node->n_in; i++) {
			if (node->in[i])
				node->in[i]->readers = 0;
		}
		for (unsigned i = 0; i < node->n_out; i++) {
			if (node->out[i])
				node->out[i]->readers = 0;
		}
		graph_visit(g, node, &end);
	}
	if (!order || g->error)
		return;
	for (unsigned i = 0; i < g->n_outputs; i++)
		g->outputs[i]->readers = 1;
	/* From the end, so that all readers of a node's results are counted before the node. */
	for (struct graph_node **at = end; at-- > order;) {
		bool needed = false;

		for (unsigned i = 0; i < (*at)->n_out; i++)
			needed |= (*at)->out[i] && (*at)->out[i]->readers;
		for (unsigned i = 0; needed && i < (*at)->n_in; i++) {
			if ((*at)->in[i])
				(*at)->in[i]->readers++;
		}
		*at = needed ? *at : NULL;
	}
	for (; order < end; order++) {
		if (*order)
			graph_append(g, *order);
	}
}

struct graph_attribute *graph_attribute(const struct graph_node *node, const char *name)
{
	struct graph_attribute *attribute = node->attributes;

	while (attribute && strcmp(attribute->name, name) != 0)
		attribute = attribute->next;
	return attribute;
}

int64_t graph_int(const struct graph_node *node, const char *name, int64_t missing)
{
	const struct graph_attribute *attribute = graph_attribute(node, name);

	return attribute ? attribute->i : missing;
}

void graph_remove_attribute(struct graph_node *node, const char *name)
{
	for (struct graph_attribute **link = &node->attributes; *link;) {
		if (strcmp((*link)->name, name) != 0)
			link = &(*link)->next;
		else
			*link = (*link)->next;
	}
}

struct graph_attribute *graph_set(struct graph *g, struct graph_node *node, const char *name,
				  enum onnx_kind kind)
{
	struct graph_attribute *attribute = graph_alloc(g, sizeof(*attribute));

	if (!attribute)
		return &g->placeholder.attribute;
	graph_remove_attribute(node, name);
	*attribute = (struct graph_attribute){node->attributes, name, "", kind, 0, 0, NULL};
	node->attributes = attribute;
	return attribute;
}

void graph_set_ints(struct graph *g, struct graph_node *node, const char *name, size_t n,
		    const int64_t *ints)
{
	struct graph_tensor *list = graph_tensor_of(g, n, ints);

	graph_set(g, node, name, ONNX_A_INTS)->t = list;
}

const struct graph_tensor *graph_numbers(const struct graph_node *node, const char *name,
					 unsigned input)
{
	const struct graph_attribute *attribute = graph_attribute(node, name);
	const struct graph_tensor *list =
		attribute ? attribute->t : graph_constant_input(node, input);

	return list && list->ints ? list : NULL;
}

bool graph_is(const struct graph_node *node, const char *ops)
{
	size_t len;

	for (; node && !*node->domain && *ops; ops += len + (ops[len] == ' ')) {
		len = strcspn(ops, " ");
		if (!strncmp(node->op, ops, len) && !node->op[len])
			return true;
	}
	return false;
}

bool graph_is_scalar(const struct graph_value *value, float *out)
{
	if (!value || !value->constant || value->constant->count != 1)
		return false;
	*out = graph_element(value->constant, 0);
	return true;
}

struct graph_value *graph_emit(struct graph *g, const char *op, struct graph_value *a,
			       struct graph_value *b)
{
	struct graph_node *node = graph_node_new(g, op, b ? 2 : 1, 1);

	node->in[0] = a;
	if (b)
		node->in[1] = b;
	node->out[0] = graph_value_new(g);
	g->lower(g, node);
	return graph_resolve(node->out[0]);
}

struct graph_node *graph_new_clip(struct graph *g, struct graph_value *in, float low, float high)
{
	const bool has_inputs = g->opset >= 11;
	struct graph_node *node = graph_node_new(g, "Clip", has_inputs ? 3 : 1, 1);

	node->in[0] = in;
	node->out[0] = graph_value_new(g);
	if (has_inputs) {
		node->in[1] = graph_scalar(g, low);
		node->in[2] = graph_scalar(g, high);
	} else {
		graph_set(g, node, "min", ONNX_A_FLOAT)->f = low;
		graph_set(g, node, "max", ONNX_A_FLOAT)->f = high;
	}
	return node;
}
