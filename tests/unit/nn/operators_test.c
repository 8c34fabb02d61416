/* What an operator's attributes say is done as the standard has it, or refused: never passed over.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "face/nn/nn.h"
#include "onnx_writer.h"

#define WIDTH    6
#define HEIGHT   4
#define CHANNELS 3

/* One operator that makes "y" of the picture "x", of what others make of it, and of constants. */
struct network {
	const char *op, *attributes, *inputs[6];
	const char *why; /* it is refused; NULL where it is not */
};
#define REFUSES(reason, name, with, ...)                                                           \
	{                                                                                          \
		.op = (name), .attributes = (with), .inputs = {__VA_ARGS__}, .why = (reason)       \
	}
#define TAKES(name, with, ...) REFUSES(NULL, name, with, __VA_ARGS__)

static struct message network_write(const struct network *network)
{
	static const int64_t picture[] = {1, CHANNELS, HEIGHT, WIDTH};
	static const char *const x[] = {"x", NULL};
	static const float by_2[] = {1, 1, 2, 2}, by_4[] = {1, 1, 4, 4}, three[] = {1, 2, 3};
	static const float weights[HEIGHT * WIDTH * CHANNELS] = {1, 2, 3};
	struct message file, graph;

	message_begin(&graph);
	put_node(graph.file, "Flatten", x, "rows", "axis=2");
	put_node(graph.file, "Shape", x, "last three", "start=1");
	put_node(graph.file, "Shape", x, "third", "start=2 end=3");
	put_node(graph.file, network->op, network->inputs, "y", network->attributes);
	put_constant(graph.file, "by 2", 1, (const int64_t[]){4}, by_2, 4);
	put_constant(graph.file, "by 4", 1, (const int64_t[]){4}, by_4, 4);
	put_constant(graph.file, "row", 1, (const int64_t[]){3}, three, 3);
	put_constant(graph.file, "column", 2, (const int64_t[]){3, 1}, three, 3);
	put_constant(graph.file, "weights", 2, (const int64_t[]){HEIGHT * WIDTH, CHANNELS}, weights,
		     HEIGHT * WIDTH * CHANNELS);
	model_end(&graph, picture, &file);
	return file;
}

static struct nn_room *room;

/* NULL where it is refused. */
static struct nn *network_open(const struct network *network)
{
	const struct nn_options options = {
		.room = room, .width = WIDTH, .height = HEIGHT, .max_work = 1000000};
	struct message file = network_write(network);
	char message[NN_MESSAGE_LEN] = "";
	struct nn *net = NULL;
	int error = nn_open((const uint8_t *)file.data, file.len, &options, &net, message);

	free(file.data);
	if (!error != !network->why || (error && !strstr(message, network->why)))
		fail_msg("%s %s: \"%s\" in place of \"%s\"", network->op, network->attributes,
			 message, network->why ? network->why : "");
	return error ? NULL : net;
}

#define FLOOR "coordinate_transformation_mode=asymmetric nearest_mode=floor"

static void test_attributes(void **state)
{
	static const struct network networks[] = {
		TAKES("Resize", FLOOR, "x", "", "by 2"),
		TAKES("Resize", FLOOR, "x", "", "by 4"),
		TAKES("Resize", "", "x", "", "by 4"),
		TAKES("Resize", "coordinate_transformation_mode=asymmetric", "x", "", "by 2"),
		REFUSES("more than repeat", "Resize", "coordinate_transformation_mode=asymmetric",
			"x", "", "by 4"),
		REFUSES("more than repeat", "Resize", "nearest_mode=ceil", "x", "", "by 2"),
		REFUSES("more than repeat", "Resize",
			"coordinate_transformation_mode=align_corners", "x", "", "by 4"),
		REFUSES("attribute axes, which is not built in", "Resize", "axes=2", "x", "",
			"by 2"),
		TAKES("BatchNormalization", "momentum=1", "x", "row", "row", "row", "row"),
		REFUSES("for training", "BatchNormalization", "training_mode=1", "x", "row", "row",
			"row", "row"),
		REFUSES("attribute surprise, which is not built in", "Relu", "surprise=1", "x"),
		TAKES("Gemm", "", "rows", "weights", "row"),
		REFUSES("bias that is not", "Gemm", "", "rows", "weights", "column"),
		TAKES("Reshape", "allowzero=1", "x", "last three"),
		REFUSES("does not fit", "Reshape", "", "x", "third"),
		TAKES("Gelu", "approximate=none", "x"),
		REFUSES("approximation", "Gelu", "approximate=tanh", "x"),
		REFUSES("last dimension", "Softmax", "axis=1", "x"),
		REFUSES("last dimension", "LayerNormalization", "axis=0", "rows", "column"),
		REFUSES("in float", "LayerNormalization", "stash_type=16", "rows", "column"),
		REFUSES("named axes", "ReduceMean", "noop_with_empty_axes=1", "x"),
		REFUSES("conversion", "Cast", "to=10", "x"),
		REFUSES("do not fit", "MatMul", "", "rows", "rows"),
		REFUSES("do not add up", "Split", "axis=3", "x", "third"),
		REFUSES("index that is not there", "Gather", "axis=1", "x", "third"),
		REFUSES("without a name", "Concat", "axis=1", "x", ""),
	};

	(void)state;
	for (size_t i = 0; i < sizeof(networks) / sizeof(networks[0]); i++) {
		struct nn *net = network_open(&networks[i]);

		if (net)
			nn_close(net);
	}
}

/* Every pixel is there twice, down and across. */
static void test_resize(void **state)
{
	const struct network network = TAKES("Resize", FLOOR, "x", "", "by 2");
	uint8_t samples[HEIGHT * WIDTH * CHANNELS];
	const struct nn_picture picture = {
		.samples = samples, .pitch = WIDTH * CHANNELS, .scale = 1};
	struct nn *net = network_open(&network);
	size_t n, channels;
	const float *out;

	(void)state;
	for (size_t i = 0; i < sizeof(samples); i++)
		samples[i] = (uint8_t)i;
	nn_run(net, &picture);
	out = nn_output(net, NULL, &n, &channels);
	assert_int_equal(n, 4 * sizeof(samples));
	for (size_t i = 0; i < n; i++) {
		size_t x = i % (2 * WIDTH), y = i / (2 * WIDTH) % (2 * HEIGHT);
		size_t c = i / (4 * WIDTH * HEIGHT);

		assert_int_equal((int)out[i], samples[(y / 2 * WIDTH + x / 2) * CHANNELS + c]);
	}
	nn_close(net);
}

static int setup(void **state)
{
	(void)state;
	return nn_room_open(&room);
}

static int teardown(void **state)
{
	(void)state;
	nn_room_close(room);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_attributes),
		cmocka_unit_test(test_resize),
	};

	return cmocka_run_group_tests_name("operators", tests, setup, teardown);
}
