/* Applies a function to each row of a tensor. */
#include <math.h>

#include "steps.h"

void rowwise_run(const struct nn *net, const struct nn_step *step)
{
	const struct rowwise *rows = step->params;
	const struct nn_tensor *in = step->in, *out = step->out;
	const unsigned down = in->rank - 2;
	const size_t m = in->dim[down], n = in->dim[down + 1], matrices = nn_count(in) / m / n;

	(void)net;
	for (size_t i = 0; i < matrices; i++) {
		const float *from = nn_part(in, down, i);
		float *to = nn_part(out, down, i);

		for (size_t row = 0; row < m; row++)
			rows->function(from + row * in->stride[down], n, rows->constant,
				       to + row * out->stride[down]);
	}
}

void rowwise_mean(const float *in, size_t n, float unused, float *out)
{
	double sum = 0;

	(void)unused;
	for (size_t i = 0; i < n; i++)
		sum += (double)in[i];
	*out = (float)(sum / (double)n);
}

void rowwise_length(const float *in, size_t n, float unused, float *out)
{
	double sum = 0;

	(void)unused;
	for (size_t i = 0; i < n; i++)
		sum += (double)in[i] * (double)in[i];
	*out = (float)sqrt(sum);
}
