/*
 * A network while it is imported. All of it is in one arena. The first failure is kept in error,
 * and the functions that allocate then return placeholders, so a pass checks it once for a node.
 */
#ifndef TOOLS_CALIBRATE_IMPORT_GRAPH_H
#define TOOLS_CALIBRATE_IMPORT_GRAPH_H

#include <assert.h>

#include "biomatch/arena.h"
#include "face/nn/onnx/messages.h"
#include "import.h"

#define GRAPH_MAX_NODES    32768
#define GRAPH_MAX_ENDS     64 /* inputs or outputs of a node */
#define GRAPH_MAX_ELEMENTS ((size_t)1 << 28)

/* A size that is not known is 0. */
struct graph_shape {
	unsigned rank;
	size_t dim[ONNX_MAX_RANK];
};

/* A constant. Integers of 32 and 64 bits are in ints; all else, quantised weights too, in floats.
 */
struct graph_tensor {
	int64_t type; /* the data type in the published file */
	struct graph_shape shape;
	size_t count;
	float *floats;
	int64_t *ints;
};

struct graph_value {
	const char *name;
	struct graph_tensor *constant;
	struct graph_node *producer;
	struct graph_value *same;    /* replaces this value; see graph_resolve */
	const char *unreadable;      /* why the constant could not be read, or NULL */
	int64_t type;                /* as declared, for an input of the graph */
	struct graph_shape declared; /* the declared shape of a graph input or output */
	struct graph_shape shape;    /* inferred, of a feature map; rank 0 if unknown */
	bool is_defined;             /* the file defines this value */
	bool is_input, is_integer;   /* integers are shapes and indices */
	bool is_quantised; /* integers in the published file; `same` holds the real numbers */
	bool is_picture;   /* the input's samples, in any order */
	bool is_dynamic;   /* the zero point of a DynamicQuantizeLinear */
	bool is_reshaped;  /* an operator that may change its shape reads it */
	struct graph_value **last_read; /* the input of a node that names it last */
	struct graph_value *unpadded;   /* the map that this one surrounds with zeros, or NULL */
	int64_t pads[4];                /* that padding, in a convolution's order */
	unsigned readers;
};

struct graph_attribute {
	struct graph_attribute *next;
	const char *name, *s;
	int64_t kind, i;
	float f;
	struct graph_tensor *t; /* also a list of floats or integers */
};

struct graph_node {
	struct graph_node *next;
	const char *name, *op, *domain;
	struct graph_value **in, **out; /* an omitted input or output is NULL */
	unsigned n_in, n_out;
	struct graph_attribute *attributes;
	const char *refusal; /* why no worker can run it, or NULL */
	bool saturates;      /* a Clip that remains of a quantisation */
	enum { GRAPH_UNSEEN, GRAPH_OPEN, GRAPH_DONE } visit;
};

struct graph {
	/* Points to lower_node, so that replacements can lower the nodes that they create. */
	void (*lower)(struct graph *g, struct graph_node *node);
	struct arena arena;
	const struct import_source *source;
	struct import_result *result;
	int error;
	bool is_damaged; /* parse_model has met malformed bytes */
	int64_t opset;
	void *values; /* a tree, by name */
	struct graph_node *nodes, **end;
	struct graph_value *inputs[GRAPH_MAX_ENDS], *outputs[GRAPH_MAX_ENDS];
	unsigned n_nodes, n_inputs, n_outputs, n_names;
	struct graph_value *picture; /* the input of the plain file */
	struct graph_shape declared; /* the template's declared shape */
	struct graph_file *files;
	struct {
		struct graph_value value, *ends[GRAPH_MAX_ENDS];
		struct graph_node node;
		struct graph_attribute attribute;
	} placeholder;
};

/* tensor.c */
/* Returns the constant, or NULL with the reason in *why or in the graph. */
struct graph_tensor *tensor_parse(struct graph *g, const struct onnx_tensor_message *message,
				  const char **why);
struct graph_tensor *tensor_parse_list(struct graph *g, struct onnx_list list, enum onnx_type type);
/* Frees the files of external data. */
void tensor_close_files(struct graph *g);

/* graph.c */
/* Does nothing: for tdestroy of a tree whose keys are in the arena. */
void graph_keep(void *memory);
/* Frees all but the result, and returns the first failure. */
int graph_close(struct graph *g);
void graph_fail(struct graph *g, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Returns NULL after a failure, as graph_tensor_new does. */
void *graph_alloc(struct graph *g, size_t size);
const char *graph_text(struct graph *g, struct bytes text);
const char *graph_format(struct graph *g, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Returns the value of this name, which is made at its first mention. */
struct graph_value *graph_value_named(struct graph *g, const char *name);
struct graph_value *graph_value_new(struct graph *g);
struct graph_value *graph_resolve(struct graph_value *value);
struct graph_tensor *graph_tensor_new(struct graph *g, int64_t type, struct graph_shape shape);
/* These three return a new value that holds a constant. */
struct graph_value *graph_constant(struct graph *g, struct graph_tensor *tensor);
struct graph_value *graph_scalar(struct graph *g, float number);
struct graph_value *graph_list(struct graph *g, size_t n, const int64_t *ints);
struct graph_node *graph_node_new(struct graph *g, const char *op, unsigned n_in, unsigned n_out);
void graph_append(struct graph *g, struct graph_node *node);
/* Empties the list of nodes, and returns it. */
struct graph_node *graph_take_nodes(struct graph *g);
/* Keeps the nodes that the outputs depend on, each after its inputs, and counts readers. */
void graph_prune(struct graph *g);

struct graph_attribute *graph_attribute(const struct graph_node *node, const char *name);
int64_t graph_int(const struct graph_node *node, const char *name, int64_t missing);
void graph_remove_attribute(struct graph_node *node, const char *name);
struct graph_attribute *graph_set(struct graph *g, struct graph_node *node, const char *name,
				  enum onnx_kind kind);
void graph_set_ints(struct graph *g, struct graph_node *node, const char *name, size_t n,
		    const int64_t *ints);
/* Returns the integers that older files have as an attribute and newer ones as an input, or NULL.
 */
const struct graph_tensor *graph_numbers(const struct graph_node *node, const char *name,
					 unsigned input);
/*
 * Returns whether the node is a standard ONNX operator in the space-separated list ops. node may be
 * NULL.
 */
bool graph_is(const struct graph_node *node, const char *ops);
/* Returns whether the value is a constant of one number. */
bool graph_is_scalar(const struct graph_value *value, float *out);

static inline struct graph_value *graph_operand(const struct graph_node *node, unsigned i)
{
	return node && i < node->n_in ? node->in[i] : NULL;
}

static inline struct graph_tensor *graph_constant_input(const struct graph_node *node, unsigned i)
{
	return graph_operand(node, i) ? node->in[i]->constant : NULL;
}

static inline float graph_element(const struct graph_tensor *tensor, size_t i)
{
	assert(tensor->ints || tensor->floats);
	return tensor->ints ? (float)tensor->ints[i] : tensor->floats[i];
}

static inline bool graph_is_integer_type(int64_t type)
{
	return type == ONNX_INT32 || type == ONNX_INT64 || type == ONNX_BOOL;
}

static inline bool graph_is_float_type(int64_t type)
{
	return type == ONNX_FLOAT || type == ONNX_FLOAT16 || type == ONNX_DOUBLE ||
	       type == ONNX_BFLOAT16;
}

static inline void graph_note(struct graph *g, enum import_change change)
{
	g->result->changes |= 1u << change;
}

/* parse.c: fills the graph from the source. */
void parse_model(struct graph *g);
/* ends.c: gives the graph its one input before the nodes are lowered, and its one output after. */
void ends_adapt_input(struct graph *g);
void ends_choose_output(struct graph *g);
/* lower.c: appends what replaces the node: nothing, the node itself, or simpler ones. */
void lower_node(struct graph *g, struct graph_node *node);
/* Lowers a new node of one or two inputs, and returns its result. */
struct graph_value *graph_emit(struct graph *g, const char *op, struct graph_value *a,
			       struct graph_value *b);
/* Returns a new Clip that is not yet lowered. */
struct graph_node *graph_new_clip(struct graph *g, struct graph_value *in, float low, float high);
/* fold.c: returns the result of a node whose inputs are constant, or NULL. */
struct graph_tensor *fold_node(struct graph *g, const struct graph_node *node);
/* quantised.c: replaces a quantised operator; returns false for any other. */
bool quantised_lower(struct graph *g, struct graph_node *node);
/* windows.c: states a window's padding as numbers. */
void windows_settle(struct graph *g, struct graph_node *node);
/* Returns the padded input, or NULL if the Pad stays. */
struct graph_value *windows_replace_pad(struct graph *g, const struct graph_node *pad);
/* Finds the shape of the node's result, if that is a feature map. */
void windows_infer_shape(const struct graph_node *node);
/* unit.c: returns the vector of which the value is a positive multiple, or the value itself. */
struct graph_value *unit_strip(struct graph_value *value);
/* serialise.c: writes the result's file. */
void serialise_model(struct graph *g);

/* Operators whose result has the shape of their largest input. */
#define GRAPH_ELEMENTWISE                                                                          \
	"Abs Add BatchNormalization Cast Clip Div Elu Erf Exp Gelu HardSigmoid HardSwish "         \
	"InstanceNormalization LeakyRelu LRN Max Min Mul Pow PRelu Relu Sigmoid Sqrt Sub Tanh"

#endif
