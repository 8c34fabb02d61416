/*
 * Every network of the pack: what each of its nodes computes is what OpenCV says. The test
 * makes every node an output of the file, all at once, so that nn can merge nothing; then one
 * node at a time, up to which everything is merged.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "face/network.h"

#define PACK      "build/packs/faceplugin-0.0.1"
#define MAX_NODES 256
#define NAME_LEN  32

static struct nn_room *room;

/* A protobuf message from the front. */
struct wire {
	const uint8_t *p, *end;
};

static uint64_t read_number(struct wire *in)
{
	uint64_t value = 0;

	for (unsigned shift = 0;; shift += 7) {
		assert_true(in->p < in->end);
		value |= (uint64_t)(*in->p & 0x7f) << shift;
		if (!(*in->p++ & 0x80))
			return value;
	}
}

/* The next field of this number that is a message or a string. */
static bool read_message(struct wire *in, unsigned number, struct wire *out)
{
	while (in->p < in->end) {
		uint64_t key = read_number(in), len = 0;

		if ((key & 7) == 2)
			len = read_number(in);
		else if ((key & 7) == 5)
			len = 4;
		else
			read_number(in);
		*out = (struct wire){in->p, in->p + len};
		in->p += len;
		if (key == (number << 3 | 2))
			return true;
	}
	return false;
}

static void read_text(struct wire in, char out[NAME_LEN])
{
	assert_in_range(in.end - in.p, 1, NAME_LEN - 1);
	snprintf(out, NAME_LEN, "%.*s", (int)(in.end - in.p), (const char *)in.p);
}

static size_t write_number(uint8_t *out, uint64_t value)
{
	size_t n = 0;

	for (; value > 0x7f; value >>= 7)
		out[n++] = (uint8_t)(value | 0x80);
	out[n++] = (uint8_t)value;
	return n;
}

struct model {
	struct pack_model as; /* but that its file is the one written last */
	char path[64];
	uint8_t *file;
	size_t len;
	struct wire graph;
	unsigned n, n_shapes;
	char names[MAX_NODES][NAME_LEN];  /* of what the nodes compute */
	char shapes[MAX_NODES][NAME_LEN]; /* of shapes, which are no pictures */
	bool given[MAX_NODES];            /* an output as the file is */
};

/* Whether a node computes a shape: by what it does, or because it joins what others computed. */
static bool is_of_shapes(const struct model *model, const char *op, struct wire node)
{
	char first[NAME_LEN];
	struct wire input;

	if (strcmp(op, "Concat"))
		return !strcmp(op, "Constant") || !strcmp(op, "Shape") || !strcmp(op, "Gather") ||
		       !strcmp(op, "Unsqueeze");
	assert_true(read_message(&node, 1, &input));
	read_text(input, first);
	for (unsigned i = 0; i < model->n_shapes; i++) {
		if (!strcmp(first, model->shapes[i]))
			return true;
	}
	return false;
}

static bool is_output(const struct model *model, const char *name)
{
	struct wire graph = model->graph, output, field;
	char text[NAME_LEN];

	while (read_message(&graph, 12, &output)) {
		assert_true(read_message(&output, 1, &field));
		read_text(field, text);
		if (!strcmp(text, name))
			return true;
	}
	return false;
}

static void read_model(const struct pack_model *as, struct model *out)
{
	struct wire file, graph, node, field;

	memset(out, 0, sizeof(*out));
	out->as = *as;
	out->as.file = out->path;
	assert_int_equal(file_read(as->file, 1 << 24, &out->file, &out->len), 0);
	file = (struct wire){out->file, out->file + out->len};
	assert_true(read_message(&file, 7, &out->graph));
	graph = out->graph;
	while (read_message(&graph, 1, &node)) {
		struct wire again = node;
		char op[NAME_LEN];

		assert_true(out->n < MAX_NODES && out->n_shapes < MAX_NODES);
		assert_true(read_message(&again, 2, &field));
		again = node;
		read_text(field, out->names[out->n]);
		out->given[out->n] = is_output(out, out->names[out->n]);
		assert_true(read_message(&again, 4, &field));
		read_text(field, op);
		if (is_of_shapes(out, op, node))
			memcpy(out->shapes[out->n_shapes++], out->names[out->n], NAME_LEN);
		else
			out->n++;
	}
}

/* The file with so many more outputs, from this one on; the caller removes it. */
static void write_model(struct model *model, unsigned first, unsigned n)
{
	/* A tensor of floats that says nothing of its shape. */
	static const uint8_t type[] = {0x12, 6, 0x0a, 4, 0x08, 1, 0x12, 0};
	uint8_t *more = malloc(n * (NAME_LEN + 4 + sizeof(type))), header[16] = {7 << 3 | 2};
	size_t len = 0, graph = (size_t)(model->graph.end - model->graph.p), header_len;
	/* The graph's length is written before it. */
	const uint8_t *start = model->graph.p - write_number(header + 1, graph) - 1;
	const uint8_t *end = model->file + model->len;
	FILE *f;

	assert_non_null(more);
	for (unsigned i = first; i < first + n; i++) {
		size_t name = strlen(model->names[i]);

		if (model->given[i])
			continue;
		more[len++] = 12 << 3 | 2;
		more[len++] = (uint8_t)(name + 2 + sizeof(type));
		more[len++] = 1 << 3 | 2;
		more[len++] = (uint8_t)name;
		memcpy(more + len, model->names[i], name);
		memcpy(more + len + name, type, sizeof(type));
		len += name + sizeof(type);
	}
	strcpy(model->path, "/tmp/biomatch-network-XXXXXX");
	f = fdopen(mkstemp(model->path), "wb");
	assert_non_null(f);
	header_len = 1 + write_number(header + 1, graph + len);
	fwrite(model->file, 1, (size_t)(start - model->file), f);
	fwrite(header, 1, header_len, f);
	fwrite(model->graph.p, 1, graph, f);
	fwrite(more, 1, len, f);
	fwrite(model->graph.end, 1, (size_t)(end - model->graph.end), f);
	assert_int_equal(fclose(f), 0);
	free(more);
}

static struct network *open_with(struct model *model, unsigned first, unsigned n,
				 enum network_engine engine)
{
	struct network *network = NULL;

	write_model(model, first, n);
	assert_int_equal(network_open(&model->as,
				      &(struct network_how){.engine = engine, .room = room},
				      &network),
			 0);
	unlink(model->path);
	return network;
}

/* Something with edges and areas; no network finds a face, every one computes. */
static uint8_t *draw_picture(const struct pack_model *as, size_t *pitch)
{
	size_t channels = as->colour == PACK_GREY ? 1 : 3;
	uint8_t *samples = malloc(as->height * as->width * channels);

	assert_non_null(samples);
	*pitch = as->width * channels;
	for (size_t i = 0; i < as->height * *pitch; i++) {
		size_t x = i % *pitch / channels, y = i / *pitch;

		samples[i] = (uint8_t)(x * y / 40 + 90 * (x / 16 % 2) + 60 * (i % channels));
	}
	return samples;
}

static void compare(const char *name, const struct network_output *got,
		    const struct network_output *want)
{
	double most = 1e-3, worst = 0;

	assert_int_equal(got->len, want->len);
	for (size_t i = 0; i < want->len; i++)
		most = fmax(most, fabs((double)want->data[i]));
	for (size_t i = 0; i < want->len; i++)
		worst = fmax(worst, fabs((double)got->data[i] - (double)want->data[i]));
	if (!(worst < 2e-5 * most))
		fail_msg("%s differs by %g where the largest is %g", name, worst, most);
}

/* Two runs: memory that is shared between tensors must not show. */
static void run(struct network *network, const uint8_t *samples, size_t pitch,
		const char *const *names, unsigned n, struct network_output *out)
{
	for (unsigned i = 0; i < 2; i++)
		assert_int_equal(network_run(network, samples, pitch, names, n, out), 0);
}

static void compare_model(const struct pack_model *as)
{
	static struct model model;
	static struct network_output want[MAX_NODES], got[MAX_NODES];
	const char *names[MAX_NODES];
	struct network *opencv, *nn;
	uint8_t *samples;
	size_t pitch;

	if (!as->file)
		return;
	read_model(as, &model);
	for (unsigned i = 0; i < model.n; i++)
		names[i] = model.names[i];
	samples = draw_picture(as, &pitch);
	opencv = open_with(&model, 0, model.n, NETWORK_OPENCV);
	run(opencv, samples, pitch, names, model.n, want);
	nn = open_with(&model, 0, model.n, NETWORK_NN);
	run(nn, samples, pitch, names, model.n, got);
	for (unsigned i = 0; i < model.n; i++)
		compare(names[i], &got[i], &want[i]);
	network_close(nn);
	for (unsigned i = 0; i < model.n; i += 3) {
		nn = open_with(&model, i, 1, NETWORK_NN);
		run(nn, samples, pitch, &names[i], 1, got);
		compare(names[i], got, &want[i]);
		network_close(nn);
	}
	network_close(opencv);
	free(samples);
	free(model.file);
}

static struct pack *open_pack(const char *dir)
{
	char message[PACK_MESSAGE_LEN];
	struct pack *pack;

	if (pack_open(dir, false, &pack, message))
		fail_msg("%s", message);
	return pack;
}

static void equals_opencv(void **state)
{
	struct pack *pack = open_pack(PACK);

	(void)state;
	compare_model(&pack->detector);
	compare_model(&pack->landmarks);
	compare_model(&pack->embedding);
	compare_model(&pack->liveness[0].model);
	pack_close(pack);
}

/* A detector of another pack, whose file leaves the picture's size open. */
static void equals_opencv_at_any_size(void **state)
{
	const char *data = getenv("BIOMATCH_DATA");
	char path[512];
	struct pack_model as = {.file = path, .width = 96, .height = 64, .scale = 1};

	(void)state;
	snprintf(path, sizeof(path), "%s/models/face_detection_yunet.onnx",
		 data ? data : "../shared/data");
	if (access(path, R_OK)) {
		print_message("needs data; there is no %s\n", path);
		skip();
	}
	compare_model(&as);
}

/* Operators and shapes that the pack has not, in files that fuzzing starts from. */
static void equals_opencv_elsewhere(void **state)
{
	static const char *const files[] = {"mobile", "pyramid", "loose"};

	(void)state;
	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		char path[64];
		struct pack_model as = {.file = path, .width = 16, .height = 12, .scale = 64};

		snprintf(path, sizeof(path), "tests/fuzz/corpus/nn/%s.onnx", files[i]);
		compare_model(&as);
	}
}

/* An operator that nn has not: OpenCV runs the file, unless nn alone is asked for. */
static void leaves_the_rest_to_opencv(void **state)
{
	static const char *const outputs[] = {"scores", "boxes"};
	struct pack *pack = open_pack(PACK);
	static struct model model;
	struct network_output out[2];
	struct network *network;
	uint8_t *samples, *op;
	size_t pitch;

	(void)state;
	read_model(&pack->detector, &model);
	op = memmem(model.file, model.len, "\"\003Exp", 5);
	assert_non_null(op);
	memcpy(op + 2, "Abs", 3);
	write_model(&model, 0, 0);
	assert_int_equal(network_open(&model.as,
				      &(struct network_how){.engine = NETWORK_NN, .room = room},
				      &network),
			 BM_EINVAL);
	assert_int_equal(network_open(&model.as, &(struct network_how){.room = room}, &network), 0);
	samples = draw_picture(&model.as, &pitch);
	run(network, samples, pitch, outputs, 2, out);
	assert_int_equal(out[0].len, 2 * 4420);
	assert_int_equal(out[1].len, 4 * 4420);
	network_close(network);
	unlink(model.path);
	free(samples);
	free(model.file);
	pack_close(pack);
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
		cmocka_unit_test(equals_opencv),
		cmocka_unit_test(equals_opencv_at_any_size),
		cmocka_unit_test(equals_opencv_elsewhere),
		cmocka_unit_test(leaves_the_rest_to_opencv),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
