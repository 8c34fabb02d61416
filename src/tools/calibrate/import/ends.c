/* The plain file's input and output: one square picture, channels first, and one template. */
#include <string.h>

#include "face/pack/pack.h"
#include "graph.h"

/* The input size if the file states none. ArcFace and its successors use it. */
#define ENDS_SIDE     112
#define ENDS_MIN_SIDE 16
#define ENDS_MAX_SIDE 2048

static bool ends_has_colours(size_t size)
{
	return size == 1 || size == 3;
}

/* Returns the input that is a picture. Others are refused later, if the template depends on them.
 */
static struct graph_value *ends_find_picture(struct graph *g)
{
	char sizes[ONNX_MAX_RANK * 16] = "", *to = sizes;
	const struct graph_value *first = NULL;

	for (unsigned i = 0; i < g->n_inputs; i++) {
		const struct graph_shape *shape = &g->inputs[i]->declared;

		/* Quantisers leave the weights that they replace among the inputs. */
		if (!g->inputs[i]->readers)
			continue;
		if (shape->rank == 4 &&
		    (ends_has_colours(shape->dim[1]) || ends_has_colours(shape->dim[3])))
			return g->inputs[i];
		first = first ?: g->inputs[i];
	}
	if (!first) {
		graph_fail(g, "it has no input");
		return NULL;
	}
	for (unsigned i = 0; i < first->declared.rank; i++) {
		to = stpcpy(to, i ? ", " : "");
		to += first->declared.dim[i] ? snprintf(to, 12, "%zu", first->declared.dim[i])
					     : snprintf(to, 2, "?");
	}
	graph_fail(g,
		   "its input \"%.64s\" has the shape [%s]; a recogniser reads [N, C, H, W] or "
		   "[N, H, W, C], with 1 or 3 channels",
		   first->name, sizes);
	return NULL;
}

/* A network for 96 by 112 pixels has ArcFace's alignment without the outer columns. */
static struct graph_value *ends_narrow(struct graph *g, struct graph_value *in, size_t width)
{
	static const char *const names[] = {"starts", "ends", "axes"};
	const int64_t start = (int64_t)(in->shape.dim[3] - width) / 2;
	const int64_t numbers[] = {start, start + (int64_t)width, 3};
	struct graph_node *slice = graph_node_new(g, "Slice", g->opset >= 10 ? 4 : 1, 1);

	slice->in[0] = in;
	for (unsigned i = 0; i < 3; i++) {
		if (g->opset >= 10)
			slice->in[1 + i] = graph_list(g, 1, &numbers[i]);
		else
			graph_set_ints(g, slice, names[i], 1, &numbers[i]);
	}
	slice->out[0] = graph_value_new(g);
	lower_node(g, slice);
	slice->out[0]->shape = in->shape;
	slice->out[0]->shape.dim[3] = width;
	graph_note(g, IMPORT_NARROWED);
	return slice->out[0];
}

static struct graph_value *ends_turn(struct graph *g, struct graph_value *in)
{
	struct graph_node *transpose = graph_node_new(g, "Transpose", 1, 1);

	transpose->in[0] = in;
	transpose->out[0] = graph_value_new(g);
	graph_set_ints(g, transpose, "perm", 4, (int64_t[]){0, 2, 3, 1});
	lower_node(g, transpose);
	graph_note(g, IMPORT_TURNED);
	return transpose->out[0];
}

static void ends_read_size(struct graph *g, const struct graph_value *in, bool turned)
{
	const size_t *dim = in->declared.dim;
	const size_t height = dim[turned ? 1 : 2], width = dim[turned ? 2 : 3];
	struct import_result *r = g->result;

	r->channels = (unsigned)dim[turned ? 3 : 1];
	r->side = (unsigned)(height ?: width ?: ENDS_SIDE);
	r->width = (unsigned)width ?: r->side;
	if (r->width < ENDS_MIN_SIDE || r->side > ENDS_MAX_SIDE || r->width > r->side)
		graph_fail(g,
			   "its input has %u by %u pixels; an aligned face has %d to %d each way, "
			   "and is no wider than high",
			   r->width, r->side, ENDS_MIN_SIDE, ENDS_MAX_SIDE);
	if (!graph_is_float_type(in->type) && in->type != ONNX_UINT8 && in->type != ONNX_INT8)
		graph_fail(g, "its input has ONNX's element type %u, neither floats nor bytes",
			   (unsigned)in->type);
}

void ends_adapt_input(struct graph *g)
{
	struct graph_value *published = ends_find_picture(g), *in;
	const struct import_result *r = g->result;
	bool turned;

	if (!published)
		return;
	turned = !ends_has_colours(published->declared.dim[1]);
	ends_read_size(g, published, turned);
	if (g->error)
		return;
	g->picture = in = turned || r->width != r->side ? graph_value_new(g) : published;
	in->shape = (struct graph_shape){4, {1, r->channels, r->side, r->side}};
	in->is_picture = true;
	if (r->width != r->side)
		in = ends_narrow(g, in, r->width);
	if (turned)
		in = ends_turn(g, in);
	published->same = in == published ? NULL : in;
}

static bool ends_mentions(const char *name, const char *const *words)
{
	while (*words && !strcasestr(name, *words))
		words++;
	return *words;
}

/* Returns how likely an output is the template. */
static int ends_judge(struct graph_value *output)
{
	static const char *const likely[] = {"emb", "feat", "templ", NULL};
	static const char *const unlikely[] = {"logit", "prob", "class", "score", NULL};
	struct graph_value *value = graph_resolve(output);
	const struct graph_shape *shape = &output->declared;
	size_t count = shape->rank == 1 ? shape->dim[0] : shape->rank > 1;

	for (unsigned i = 1; i < shape->rank; i++)
		count *= shape->dim[i];
	return 4 * (unit_strip(value) != value) + 2 * ends_mentions(output->name, likely) -
	       4 * (ends_mentions(output->name, unlikely) || graph_is(value->producer, "Softmax")) -
	       8 * (shape->dim[1] > 1 && shape->dim[2] > 1) -
	       16 * (count % 16 || count > PACK_MAX_DIM);
}

/* Returns the index of the output that the source asks for, or n_outputs. */
static unsigned ends_find_output(const struct graph *g)
{
	int judged[GRAPH_MAX_ENDS];

	for (unsigned i = 0; i < g->n_outputs; i++)
		judged[i] = ends_judge(g->outputs[i]);
	for (unsigned i = 0; i < g->n_outputs; i++) {
		unsigned rank = 0;

		for (unsigned j = 0; j < g->n_outputs; j++)
			rank += j < i ? judged[j] >= judged[i] : judged[j] > judged[i];
		if (g->source->output ? !strcmp(g->outputs[i]->name, g->source->output)
				      : rank == g->source->rank)
			return i;
	}
	return g->n_outputs;
}

void ends_choose_output(struct graph *g)
{
	const unsigned at = ends_find_output(g);
	struct import_result *r = g->result;
	const char *names = "";
	struct graph_value *value;

	r->n_outputs = g->n_outputs;
	if (at == g->n_outputs) {
		for (unsigned i = 0; i < g->n_outputs; i++)
			names = graph_format(g, "%s%s%s", names, i ? ", " : "",
					     g->outputs[i]->name);
		graph_fail(g, "it has no such output; --embedding may name one of: %s", names);
		return;
	}
	r->is_first = !at;
	snprintf(r->output, sizeof(r->output), "%s", g->outputs[at]->name);
	for (char *letter = r->output; *letter; letter++)
		*letter = *letter < ' ' || *letter > '~' ? '?' : *letter;
	value = graph_resolve(g->outputs[at]);
	g->declared = g->outputs[at]->declared;
	r->dim = g->declared.rank > 1 ? (unsigned)g->declared.dim[1] : 0;
	g->outputs[0] = unit_strip(value);
	g->n_outputs = 1;
	if (g->outputs[0] != value)
		graph_note(g, IMPORT_CUT);
}
