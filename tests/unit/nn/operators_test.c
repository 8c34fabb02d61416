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

#define WIDTH    6
#define HEIGHT   4
#define CHANNELS 3

/* ONNX's messages, as far as the networks here need them. */

static void put_varint(FILE *out, uint64_t n)
{
	for (; n > 127; n >>= 7)
		fputc((int)(n & 127) | 128, out);
	fputc((int)n, out);
}

static void put_int(FILE *out, unsigned field, int64_t n)
{
	put_varint(out, field << 3);
	put_varint(out, (uint64_t)n);
}

static void put_bytes(FILE *out, unsigned field, struct bytes value)
{
	put_varint(out, field << 3 | 2);
	put_varint(out, value.len);
	fwrite(value.data, 1, value.len, out);
}

static void put_text(FILE *out, unsigned field, const char *text)
{
	put_bytes(out, field, bytes_of_text(text));
}

struct message {
	FILE *file;
	char *data;
	size_t len;
};

static FILE *message_begin(struct message *message)
{
	message->file = open_memstream(&message->data, &message->len);
	assert_non_null(message->file);
	return message->file;
}

static void message_end(struct message *message, FILE *out, unsigned field)
{
	assert_int_equal(fclose(message->file), 0);
	put_bytes(out, field, (struct bytes){(uint8_t *)message->data, message->len});
	free(message->data);
}

static void put_end(FILE *graph, unsigned field, const char *name, size_t rank, const int64_t *dim)
{
	struct message end, type, tensor, shape, size;

	put_text(message_begin(&end), 1, name);
	message_begin(&type);
	put_int(message_begin(&tensor), 1, 1);
	message_begin(&shape);
	for (size_t i = 0; i < rank; i++) {
		put_int(message_begin(&size), 1, dim[i]);
		message_end(&size, shape.file, 1);
	}
	message_end(&shape, tensor.file, 2);
	message_end(&tensor, type.file, 1);
	message_end(&type, end.file, 2);
	message_end(&end, graph, field);
}

static void put_constant(FILE *graph, const char *name, size_t rank, const int64_t *dim,
			 const float *values, size_t n)
{
	struct message tensor;

	message_begin(&tensor);
	for (size_t i = 0; i < rank; i++)
		put_int(tensor.file, 1, dim[i]);
	put_int(tensor.file, 2, 1);
	put_text(tensor.file, 8, name);
	put_bytes(tensor.file, 9, (struct bytes){(const uint8_t *)values, n * sizeof(float)});
	message_end(&tensor, graph, 5);
}

/* "name=word" or "name=number", one behind the other. */
static void put_attributes(FILE *node, const char *list)
{
	char name[64], value[64];
	struct message attribute;

	for (int len; sscanf(list, " %63[^=]=%63s%n", name, value, &len) == 2; list += len) {
		put_text(message_begin(&attribute), 1, name);
		if (strspn(value, "0123456789"))
			put_int(attribute.file, 3, atoi(value));
		else
			put_text(attribute.file, 4, value);
		message_end(&attribute, node, 5);
	}
}

static void put_node(FILE *graph, const char *op, const char *const *inputs, const char *output,
		     const char *attributes)
{
	struct message node;

	message_begin(&node);
	for (; *inputs; inputs++)
		put_text(node.file, 1, *inputs);
	put_text(node.file, 2, output);
	put_text(node.file, 4, op);
	put_attributes(node.file, attributes);
	message_end(&node, graph, 1);
}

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
	struct message file, graph, version;

	put_int(message_begin(&file), 1, 7);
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
	put_end(graph.file, 11, "x", 4, picture);
	put_end(graph.file, 12, "y", 0, NULL);
	message_end(&graph, file.file, 7);
	put_int(message_begin(&version), 2, 17);
	message_end(&version, file.file, 8);
	assert_int_equal(fclose(file.file), 0);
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
