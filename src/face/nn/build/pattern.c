/*
 * Exporters write GELU and layer normalisation as several simple operators. These functions
 * recognise them by the origins of tensors, so that one step can do their work. The simple steps
 * are dropped later, unless something else reads them. NULL stands for no match, also as an input.
 */
#include <math.h>

#include "build.h"

static struct nn_tensor *pattern_operand(const struct nn_tensor *tensor,
					 enum nn_operation operation, unsigned i)
{
	return tensor && tensor->origin.operation == operation ? tensor->origin.of[i] : NULL;
}

/* Not a number unless it is one constant float that adds no dimension to rows. */
static float pattern_number(const struct nn_tensor *tensor)
{
	return tensor && tensor->data && tensor->rank <= 1 && nn_count(tensor) == 1
		       ? tensor->data[0]
		       : NAN;
}

static bool pattern_has_rows(const struct nn_tensor *tensor)
{
	return tensor && !nn_is_constant(tensor) && tensor->rank >= 2;
}

/* x of "x + number" or "x * number", in either order. */
static struct nn_tensor *pattern_with_number(const struct nn_tensor *tensor,
					     enum nn_operation operation, float *number)
{
	for (unsigned i = 0; i < 2; i++) {
		*number = pattern_number(pattern_operand(tensor, operation, !i));
		if (!isnan(*number))
			return pattern_operand(tensor, operation, i);
	}
	return NULL;
}

struct nn_tensor *pattern_scaled(struct nn_tensor *tensor, float *factor)
{
	struct nn_tensor *x = pattern_with_number(tensor, NN_MUL, factor);

	if (!x) {
		x = pattern_operand(tensor, NN_DIV, 0);
		*factor = 1 / pattern_number(pattern_operand(tensor, NN_DIV, 1));
	}
	if (pattern_has_rows(x) && isnormal(*factor) && *factor > 0)
		return x;
	*factor = 1;
	return tensor;
}

/* Whether the factors are x, 1 + erf(x / sqrt(2)) and 0.5. */
static bool pattern_is_gelu(const struct nn_tensor *x, const struct nn_tensor *sum,
			    const struct nn_tensor *half)
{
	float one, factor;
	struct nn_tensor *argument =
		pattern_operand(pattern_with_number(sum, NN_ADD, &one), NN_ERF, 0);

	return pattern_has_rows(x) && pattern_scaled(argument, &factor) == x && one == 1 &&
	       fabsf(factor - (float)M_SQRT1_2) < 2e-7f && pattern_number(half) == 0.5f;
}

struct nn_tensor *pattern_gelu(struct nn_tensor *const factors[2])
{
	for (unsigned i = 0; i < 2; i++) {
		struct nn_tensor *three[] = {factors[!i], pattern_operand(factors[i], NN_MUL, 0),
					     pattern_operand(factors[i], NN_MUL, 1)};

		for (unsigned x = 0; x < 3; x++) {
			const struct nn_tensor *a = three[(x + 1) % 3], *b = three[(x + 2) % 3];

			if (pattern_is_gelu(three[x], a, b) || pattern_is_gelu(three[x], b, a))
				return three[x];
		}
	}
	return NULL;
}

struct nn_tensor *pattern_standardised(const struct nn_tensor *centred,
				       const struct nn_tensor *deviation, float *epsilon)
{
	struct nn_tensor *x = pattern_operand(centred, NN_SUB, 0);
	const struct nn_tensor *mean = pattern_operand(centred, NN_SUB, 1);
	const struct nn_tensor *variance =
		pattern_with_number(pattern_operand(deviation, NN_SQRT, 0), NN_ADD, epsilon);
	const struct nn_tensor *square = pattern_operand(variance, NN_ROW_MEAN, 0);

	if (pattern_operand(square, NN_MUL, 0) != centred ||
	    pattern_operand(square, NN_MUL, 1) != centred)
		return NULL;
	return pattern_operand(mean, NN_ROW_MEAN, 0) == x ? x : NULL;
}
