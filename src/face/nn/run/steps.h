/* The kinds of steps other than layers (layer.h), and their parameters. */
#ifndef FACE_NN_STEPS_H
#define FACE_NN_STEPS_H

#include "net.h"

enum elementwise_op {
	ELEMENTWISE_COPY,
	ELEMENTWISE_ADD,
	ELEMENTWISE_SUB,
	ELEMENTWISE_MUL,
	ELEMENTWISE_DIV,
	ELEMENTWISE_POW,
	ELEMENTWISE_SQRT,
	ELEMENTWISE_ERF,
	ELEMENTWISE_TANH,
	ELEMENTWISE_EXP,
	ELEMENTWISE_SIGMOID,
	ELEMENTWISE_CLIP,
	ELEMENTWISE_HARD_SIGMOID,
	ELEMENTWISE_HARD_SWISH,
};

/*
 * Returns the parameters of an elementwise step, or NULL if memory runs out. a and b are the
 * limits of a clip, or the slope and the offset of a hard sigmoid.
 */
void *elementwise_plan(struct nn *net, enum elementwise_op op, float a, float b,
		       const struct nn_tensor *in, const struct nn_tensor *in2,
		       const struct nn_tensor *out);
void elementwise_run(const struct nn *net, const struct nn_step *step);

/* The parameters of rowwise_run. */
struct rowwise {
	nn_row_function *function;
	float constant;
};

void rowwise_run(const struct nn *net, const struct nn_step *step);
/* These two reduce a row to one number. */
nn_row_function rowwise_mean, rowwise_length;

/* Max pooling. Its parameters are a struct nn_window. */
void pool_run(const struct nn *net, const struct nn_step *step);

/* The product of two computed tensors. Its parameters are a row of zeros, which is the bias. */
void product_run(const struct nn *net, const struct nn_step *step);

#endif
