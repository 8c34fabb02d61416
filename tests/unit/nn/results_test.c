/* Whole networks on every kernel: Winograd's method beside plain sums, transformers beside PyTorch.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>

#include "base/file.h"
#include "face/nn/kernels/kernel.h"
#include "onnx_writer.h"

#define MAX_SIDE 64

static struct nn_room *room;
/* tests/unit/nn/export.py has the same. */
static uint8_t samples[MAX_SIDE * MAX_SIDE * 3];

struct expected {
	struct bytes file;
	unsigned width, height;
	const float *output;
	size_t len;
};

/* No element may be further off than this share of the largest. */
static void check_kernel(const struct expected *want, const struct nn_kernel *kernel,
			 enum nn_precision precision, float share)
{
	const struct nn_options options = {.room = room,
					   .width = want->width,
					   .height = want->height,
					   .max_work = UINT32_MAX,
					   .kernel = kernel,
					   .precision = precision};
	char message[NN_MESSAGE_LEN];
	size_t len, channels;
	const float *got;
	float most = 0;
	struct nn *net;

	if (nn_open(want->file.data, want->file.len, &options, &net, message))
		fail_msg("%s", message);
	nn_run(net, &(struct nn_picture){samples, want->width * 3, 128, 128});
	got = nn_output(net, NULL, &len, &channels);
	assert_int_equal(len, want->len);
	for (size_t i = 0; i < len; i++)
		most = fmaxf(most, fabsf(want->output[i]));
	for (size_t i = 0; i < len; i++)
		if (!(fabsf(got[i] - want->output[i]) <= share * most))
			fail_msg("%s: element %zu is %g, not %g", nn_kernel_name(net), i,
				 (double)got[i], (double)want->output[i]);
	nn_close(net);
}

/* Narrow layers never run in bfloat16. */
static void check_kernels(const struct expected *want, bool narrow)
{
	const struct nn_kernel *kernel;

	for (size_t i = 0; (kernel = nn_kernel_at(i)); i++) {
		check_kernel(want, kernel, NN_F32, 3e-5f);
		if (kernel->int16 && kernel->int16->usable())
			check_kernel(want, kernel, NN_INT16, 3e-3f);
		if (kernel->bf16 && kernel->bf16->usable())
			check_kernel(want, kernel, NN_BF16, narrow ? 3e-3f : 2e-2f);
		if (kernel->int8 && kernel->int8->usable())
			check_kernel(want, kernel, NN_INT8, 4e-2f);
	}
}

/* A 1x1 convolution to so many inputs, then a 3x3 one with a bias and a rectifier. */
struct block {
	int width, height, inputs, channels;
	int pads[4]; /* top, left, bottom, right */
	bool residual;
	int stride, dilation;
	bool depthwise; /* of as many channels as inputs */
};

struct block_weights {
	float *first, *taps, *bias, *slope;
};

static void block_write(const struct block *b, struct block_weights *w, struct message *file)
{
	struct message graph;
	FILE *out = message_begin(&graph);
	char pads[128];

	snprintf(pads, sizeof(pads), "pads=%d,%d,%d,%d strides=%d,%d dilations=%d,%d group=%d",
		 b->pads[0], b->pads[1], b->pads[2], b->pads[3], b->stride, b->stride, b->dilation,
		 b->dilation, b->depthwise ? b->inputs : 1);
	w->first = put_drawn(out, "first", 4, (int64_t[]){b->inputs, 3, 1, 1});
	w->taps = put_drawn(out, "stored", 4,
			    (int64_t[]){b->channels, 3, 3, b->depthwise ? 1 : b->inputs});
	w->bias = put_drawn(out, "bias", 1, (int64_t[]){b->channels});
	w->slope = put_drawn(out, "slope", 3, (int64_t[]){b->channels, 1, 1});
	put_node(out, "Transpose", INPUTS("stored"), "taps", "perm=0,3,1,2");
	put_node(out, "Conv", INPUTS("x", "first"), "wide", "");
	put_node(out, "Conv", INPUTS("wide", "taps", "bias"), "filtered", pads);
	if (b->residual)
		put_node(out, "Add", INPUTS("filtered", "wide"), "sum", "");
	put_node(out, "PRelu", INPUTS(b->residual ? "sum" : "filtered", "slope"), "y", "");
	model_end(&graph, (int64_t[]){1, 3, b->height, b->width}, file);
}

static double block_sample(const struct block *b, int y, int x, int colour)
{
	if (y < 0 || x < 0 || y >= b->height || x >= b->width)
		return 0;
	return samples[(y * b->width + x) * 3 + colour] / 128.0 - 1;
}

/* One channel of the result. Both convolutions together are one filter over three colours. */
static void block_compute(const struct block *b, const struct block_weights *w, int channel,
			  int width, int height, float *out)
{
	double filter[27] = {0};

	for (int t = 0; t < 27; t++) {
		if (b->depthwise)
			filter[t] = (double)w->taps[channel * 9 + t / 3] *
				    w->first[channel * 3 + t % 3];
		for (int i = 0; !b->depthwise && i < b->inputs; i++)
			filter[t] += (double)w->taps[(channel * 9 + t / 3) * b->inputs + i] *
				     w->first[i * 3 + t % 3];
		if (b->residual && t / 3 == 4)
			filter[t] += w->first[channel * 3 + t % 3];
	}
	for (int i = 0; i < width * height; i++) {
		double sum = w->bias[channel];

		for (int t = 0; t < 27; t++)
			sum += filter[t] *
			       block_sample(
				       b, i / width * b->stride + t / 9 * b->dilation - b->pads[0],
				       i % width * b->stride + t / 3 % 3 * b->dilation - b->pads[1],
				       t % 3);
		out[i] = (float)(sum < 0 ? sum * w->slope[channel] : sum);
	}
}

static void check_block(const struct block *b)
{
	const int width =
		(b->width + b->pads[1] + b->pads[3] - 2 * b->dilation - 1) / b->stride + 1;
	const int height =
		(b->height + b->pads[0] + b->pads[2] - 2 * b->dilation - 1) / b->stride + 1;
	static float output[MAX_SIDE * MAX_SIDE * 128];
	struct block_weights w;
	struct message file;

	block_write(b, &w, &file);
	for (int c = 0; c < b->channels; c++)
		block_compute(b, &w, c, width, height, output + c * width * height);
	check_kernels(&(struct expected){{(uint8_t *)file.data, file.len},
					 b->width,
					 b->height,
					 output,
					 width * height * b->channels},
		      b->inputs <= 64);
	free(file.data);
	free(w.first);
	free(w.taps);
	free(w.bias);
	free(w.slope);
}

/* Both sizes of tiles, one block of them and several, tiles and registers that are not full. */
static void convolves_by_winograd(void **state)
{
	static const struct block blocks[] = {
		{7, 7, 64, 64, {1, 1, 1, 1}, true, 1, 1, false},
		{9, 8, 97, 65, {0, 0, 0, 0}, false, 1, 1, false},
		{17, 14, 65, 100, {2, 0, 1, 2}, false, 1, 1, false},
		{25, 22, 70, 70, {1, 1, 1, 1}, true, 1, 1, false},
		{19, 24, 64, 81, {0, 2, 1, 1}, false, 1, 1, false},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(blocks) / sizeof(blocks[0]); i++)
		check_block(&blocks[i]);
}

/* Few channels: one band of rows and several, inputs that fill a register and such that do not. */
static void convolves_in_a_frame(void **state)
{
	static const struct block blocks[] = {
		{12, 9, 16, 16, {1, 1, 1, 1}, true, 1, 1, false},
		{25, 24, 60, 16, {1, 1, 1, 1}, false, 1, 1, false},
		{24, 25, 61, 9, {1, 0, 0, 1}, false, 2, 1, false},
		{25, 20, 3, 40, {0, 0, 0, 0}, false, 2, 1, false},
		{20, 7, 8, 12, {5, 5, 5, 5}, false, 1, 5, false},
		{24, 25, 32, 32, {3, 4, 0, 2}, false, 2, 2, false},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(blocks) / sizeof(blocks[0]); i++)
		check_block(&blocks[i]);
}

/* Maps too large for the cache, of which the second layer holds some rows, or as few as it can. */
static void convolves_in_a_chain(void **state)
{
	static const struct block blocks[] = {
		{64, 41, 103, 103, {1, 1, 1, 1}, false, 1, 1, true},
		{64, 41, 103, 103, {1, 1, 1, 1}, true, 1, 1, true},
		{33, 40, 231, 231, {1, 1, 1, 1}, false, 2, 1, true},
		{64, 20, 400, 400, {0, 0, 1, 1}, false, 2, 1, true},
		{30, 64, 200, 200, {4, 0, 3, 2}, false, 5, 2, true},
		{64, 39, 100, 7, {1, 1, 1, 1}, false, 1, 1, false},
		{64, 40, 112, 16, {2, 0, 3, 1}, false, 2, 2, false},
		{40, 64, 112, 16, {1, 1, 0, 0}, false, 5, 1, false},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(blocks) / sizeof(blocks[0]); i++)
		check_block(&blocks[i]);
}

/* The file normalises its picture, as SFace does. With shared, the result also adds that picture.
 */
static void check_normalised(bool shared)
{
	static const float numbers[] = {0.25f, 3, -0.5f, 8};
	static const char *const operators[] = {"Sub", "Mul", "Add", "Div"};
	static const char *const names[] = {"x", "a", "b", "c", "normal"};
	float output[3 * 5 * 4];
	struct message graph, file;
	FILE *out = message_begin(&graph);

	for (size_t i = 0; i < 4; i++) {
		put_constant(out, operators[i], 1, (int64_t[]){1}, &numbers[i], 1);
		put_node(out, operators[i], INPUTS(names[i], operators[i]), names[i + 1], "");
	}
	put_node(out, "Add", INPUTS("normal", shared ? "a" : "normal"), "y", "");
	model_end(&graph, (int64_t[]){1, 3, 4, 5}, &file);
	for (size_t i = 0; i < 3 * 5 * 4; i++) {
		const float a = samples[i % 20 * 3 + i / 20] / 128.0f - 1 - 0.25f;
		const float normal = (a * 3 - 0.5f) / 8;

		output[i] = normal + (shared ? a : normal);
	}
	check_kernels(&(struct expected){{(uint8_t *)file.data, file.len}, 5, 4, output, 3 * 5 * 4},
		      true);
	free(file.data);
}

static void normalises_its_picture(void **state)
{
	(void)state;
	check_normalised(false);
	check_normalised(true);
}

/* Two pointwise layers. The second is deep enough for eight bits. */
static void check_pointwise(int width, int height, int inputs, int channels)
{
	static float output[MAX_SIDE * MAX_SIDE * 128];
	struct message graph, file;
	FILE *out = message_begin(&graph);
	float *first = put_drawn(out, "first", 4, (int64_t[]){inputs, 3, 1, 1});
	float *second = put_drawn(out, "second", 4, (int64_t[]){channels, inputs, 1, 1});

	put_node(out, "Conv", INPUTS("x", "first"), "wide", "");
	put_node(out, "Conv", INPUTS("wide", "second"), "y", "");
	model_end(&graph, (int64_t[]){1, 3, height, width}, &file);
	for (int c = 0; c < channels; c++) {
		double by[3] = {0};

		for (int i = 0; i < 3 * inputs; i++)
			by[i % 3] += (double)second[c * inputs + i / 3] * first[i];
		for (int i = 0; i < width * height; i++)
			output[c * width * height + i] =
				(float)(by[0] * (samples[3 * i] / 128.0 - 1) +
					by[1] * (samples[3 * i + 1] / 128.0 - 1) +
					by[2] * (samples[3 * i + 2] / 128.0 - 1));
	}
	check_kernels(&(struct expected){{(uint8_t *)file.data, file.len},
					 width,
					 height,
					 output,
					 width * height * channels},
		      false);
	free(file.data);
	free(first);
	free(second);
}

/* A single pixel, a small map, and a map that is computed in a chain. */
static void convolves_pointwise(void **state)
{
	(void)state;
	check_pointwise(1, 1, 1000, 128);
	check_pointwise(7, 7, 515, 112);
	check_pointwise(64, 41, 103, 50);
}

static void check_exported(const char *name)
{
	size_t len, output_len;
	uint8_t *file, *output;
	char path[128];

	snprintf(path, sizeof(path), "tests/fuzz/corpus/nn/%s.onnx", name);
	assert_int_equal(file_read(path, 1 << 20, &file, &len), 0);
	snprintf(path, sizeof(path), "tests/unit/nn/%s.f32", name);
	assert_int_equal(file_read(path, 1 << 20, &output, &output_len), 0);
	check_kernels(
		&(struct expected){{file, len}, 16, 12, (void *)output, output_len / sizeof(float)},
		false);
	free(file);
	free(output);
}

static void runs_transformers(void **state)
{
	(void)state;
	check_exported("transformer-11");
	check_exported("transformer-17");
	check_exported("transformer-20");
}

static int setup(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof(samples); i++)
		samples[i] = (uint8_t)(i * i % 251);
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
		cmocka_unit_test(convolves_by_winograd),  cmocka_unit_test(convolves_in_a_frame),
		cmocka_unit_test(convolves_in_a_chain),   cmocka_unit_test(convolves_pointwise),
		cmocka_unit_test(normalises_its_picture), cmocka_unit_test(runs_transformers),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
