/* Dead channels are removed, channels that only look dead are kept, and results stay the same. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>

#include "face/nn/run/layer.h"
#include "onnx_writer.h"

#define SIDE    12
#define WIDE    40
#define RESULTS 5
#define TINY    1e-12f
#define LEN     ((size_t)SIDE * SIDE * RESULTS)

/* The factors of every second channel, and the number of channels that must remain. */
struct fading {
	float expand, bias, filter, project;
	size_t remain;
};

/* Draws a constant. In every second run of its values, they are multiplied by the factor. */
static void put_faded(FILE *out, const char *name, size_t rank, const int64_t *dim, size_t run,
		      float factor)
{
	float values[WIDE * 9];
	size_t n = 1;

	for (size_t i = 0; i < rank; i++)
		n *= (size_t)dim[i];
	for (size_t i = 0; i < n; i++)
		values[i] = (float)(2 * drand48() - 1) * (i / run % 2 ? factor : 1);
	put_constant(out, name, rank, dim, values, n);
}

/* If the block is guarded, a step that changes nothing keeps it from being recognised. */
static void write_block(const struct fading *fading, bool guarded, struct message *file)
{
	struct message graph;
	FILE *out = message_begin(&graph);

	srand48(1);
	put_faded(out, "expand", 4, (int64_t[]){WIDE, 3, 1, 1}, 3, fading->expand);
	put_faded(out, "bias", 1, (int64_t[]){WIDE}, 1, fading->bias);
	put_faded(out, "filter", 4, (int64_t[]){WIDE, 1, 3, 3}, 9, fading->filter);
	put_faded(out, "constant", 1, (int64_t[]){WIDE}, 1, fminf(1, 1 / fading->project));
	put_faded(out, "slope", 3, (int64_t[]){WIDE, 1, 1}, 1, 1);
	put_faded(out, "project", 4, (int64_t[]){RESULTS, WIDE, 1, 1}, 1, fading->project);
	put_faded(out, "scale", 3, (int64_t[]){RESULTS, 1, 1}, 1, 1);
	put_node(out, "Conv", INPUTS("x", "expand", "bias"), "a", "");
	put_node(out, "PRelu", INPUTS("a", "slope"), "b", "");
	put_node(out, "Conv", INPUTS("b", "filter", "constant"), "c", "pads=1,1,1,1 group=40");
	put_node(out, "PRelu", INPUTS("c", "slope"), "d", "");
	if (guarded)
		put_node(out, "MaxPool", INPUTS("d"), "same", "kernel_shape=1,1");
	put_node(out, "Conv", INPUTS(guarded ? "same" : "d", "project"), "e", "");
	put_node(out, "Mul", INPUTS("e", "scale"), "y", "");
	model_end(&graph, (int64_t[]){1, 3, SIDE, SIDE}, file);
}

/* Returns the number of channels that remain. */
static size_t run_block(const struct fading *fading, bool guarded, float *output)
{
	struct nn_options options = {.width = SIDE, .height = SIDE, .max_work = UINT32_MAX};
	char message[NN_MESSAGE_LEN];
	uint8_t samples[SIDE * SIDE * 3];
	size_t len, channels;
	struct message file;
	struct nn *net;

	for (size_t i = 0; i < sizeof(samples); i++)
		samples[i] = (uint8_t)(i * i % 251);
	write_block(fading, guarded, &file);
	assert_int_equal(nn_room_open(&options.room), 0);
	assert_int_equal(nn_open((uint8_t *)file.data, file.len, &options, &net, message), 0);
	nn_run(net, &(struct nn_picture){samples, sizeof(samples) / SIDE, 128, 128});
	memcpy(output, nn_output(net, NULL, &len, &channels), LEN * sizeof(float));
	channels = ((const struct layer *)net->steps->params)->channels;
	nn_close(net);
	nn_room_close(options.room);
	free(file.data);
	return channels;
}

static void check_fading(struct fading fading)
{
	float whole[LEN], narrowed[LEN];

	assert_int_equal(run_block(&fading, true, whole), WIDE);
	assert_int_equal(run_block(&fading, false, narrowed), fading.remain);
	for (size_t i = 0; i < LEN; i++)
		assert_true(fabsf(whole[i] - narrowed[i]) < 2e-5f);
}

static void removes_dead_channels(void **state)
{
	(void)state;
	check_fading((struct fading){TINY, TINY, 1, 1, WIDE / 2});
	check_fading((struct fading){1, 1, 0, 1, WIDE / 2});
	check_fading((struct fading){1, 1, 1, TINY, WIDE / 2});
	check_fading((struct fading){1e-3f, 1e-3f, 1e-3f, 1e-3f, WIDE / 2});
}

static void keeps_channels_that_matter(void **state)
{
	(void)state;
	check_fading((struct fading){1, 1, 1e-4f, 1, WIDE});
	/* A constant map still varies at its edge once it is filtered. */
	check_fading((struct fading){0, 1, 1, 1, WIDE});
	/* A later layer makes up for small weights. */
	check_fading((struct fading){TINY, TINY, 1 / TINY, 1, WIDE});
	check_fading((struct fading){1, 1, TINY, 1 / TINY, WIDE});
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(removes_dead_channels),
					   cmocka_unit_test(keeps_channels_that_matter)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
