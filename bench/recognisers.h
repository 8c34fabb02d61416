/* The networks of src/face/nn with plain arguments. */
#ifndef BENCH_RECOGNISERS_H
#define BENCH_RECOGNISERS_H

#include "face/nn/nn.h"

const char *recognisers_kernel(size_t index, enum nn_precision precision);
struct nn *recognisers_open(const uint8_t *file, size_t len, unsigned width, unsigned height,
			    size_t kernel, enum nn_precision precision,
			    char message[NN_MESSAGE_LEN]);
const float *recognisers_run(struct nn *net, const uint8_t *samples, size_t pitch, float mean,
			     float scale, size_t *len);

#endif
