/*
 * Recognises a last normalisation. Workers scale every template to unit length, so it can go,
 * however an exporter spells it: the result only has to be the vector times one positive number.
 */
#include "graph.h"

#define UNIT_VIEWS "Reshape Flatten Squeeze Unsqueeze"

/* Skips the Clip nodes that remain from quantisation. */
static struct graph_value *unit_unclip(struct graph_value *value)
{
	while (value && value->producer && value->producer->saturates)
		value = value->producer->in[0];
	return value;
}

static struct graph_value *unit_operand(const struct graph_node *node, unsigned i)
{
	return unit_unclip(graph_operand(node, i));
}

/* Returns whether the value holds the squares or the magnitudes of x. */
static bool unit_is_magnitude(const struct graph_value *value, const struct graph_value *x)
{
	const struct graph_node *node = value ? value->producer : NULL;
	const struct graph_value *base = unit_operand(node, 0);
	float power;

	if (graph_is(node, "Abs"))
		return base == x;
	if (graph_is(node, "Mul"))
		return base == x && unit_operand(node, 1) == x;
	return graph_is(node, "Pow") && graph_is_scalar(graph_operand(node, 1), &power) &&
	       power == 2 &&
	       (base == x ||
		(base && graph_is(base->producer, "Abs") && unit_operand(base->producer, 0) == x));
}

/* Returns whether a reduction is along the values of the vector, and not along the batch. */
static bool unit_is_along_values(const struct graph_node *node)
{
	const struct graph_tensor *axes = graph_numbers(node, "axes", 1);

	for (size_t i = 0; axes && i < axes->count; i++) {
		if (axes->ints[i] == 1 || axes->ints[i] == -1)
			return true;
	}
	return !axes && !graph_operand(node, 1);
}

/* Returns the operand that the node multiplies, divides or shifts by a number above least. */
static struct graph_value *unit_beside_number(const struct graph_node *node, float least)
{
	float number;

	for (unsigned i = 0; i < 2; i++) {
		if (graph_is_scalar(graph_operand(node, i), &number) && number > least)
			return unit_operand(node, !i);
	}
	return NULL;
}

/* Returns whether the value is one positive number that follows from a norm of x. */
static bool unit_is_factor(const struct graph_value *value, const struct graph_value *x)
{
	while (value) {
		const struct graph_node *node = value->producer;

		if (graph_is(node, "ReduceL1 ReduceL2 ReduceSumSquare"))
			return unit_is_along_values(node) && unit_operand(node, 0) == x;
		if (graph_is(node, "ReduceSum ReduceMean"))
			return unit_is_along_values(node) &&
			       unit_is_magnitude(unit_operand(node, 0), x);
		if (graph_is(node, UNIT_VIEWS " Clip Expand Sqrt Tile") ||
		    (graph_is(node, "Pow") && graph_constant_input(node, 1)))
			value = unit_operand(node, 0);
		else if (graph_is(node, "Add Div Mul"))
			value = unit_beside_number(node, graph_is(node, "Add") ? -1e-30f : 0);
		else
			return false;
	}
	return false;
}

/* Returns the vector that the node normalises, or NULL. */
static struct graph_value *unit_find_vector(const struct graph_node *node)
{
	struct graph_value *a = unit_operand(node, 0), *b = unit_operand(node, 1);

	if (graph_is(node, "LpNormalization"))
		return graph_int(node, "axis", -1) ? a : NULL;
	if (!a || !b || !graph_is(node, "Div Mul"))
		return NULL;
	if (unit_is_factor(b, a))
		return node->in[0];
	return graph_is(node, "Mul") && unit_is_factor(a, b) ? node->in[1] : NULL;
}

struct graph_value *unit_strip(struct graph_value *value)
{
	/* Views and a constant length may follow the normalisation. */
	for (const struct graph_value *at = unit_unclip(value); at;) {
		const struct graph_node *node = at->producer;
		struct graph_value *vector = unit_find_vector(node);

		/* Each pixel of a map would have a norm of its own. */
		if (vector)
			return vector->shape.dim[2] * vector->shape.dim[3] > 1 ? value : vector;
		if (graph_is(node, UNIT_VIEWS))
			at = unit_operand(node, 0);
		else
			at = graph_is(node, "Mul") ? unit_beside_number(node, 0) : NULL;
	}
	return value;
}
