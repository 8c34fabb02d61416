/*
 * What is found in a picture does not depend on how it was computed: by OpenCV or by any kernel, in
 * float32 or in the 16 bits that "auto" chooses on any kind of processor.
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

#include "base/file.h"
#include "face/face.h"
#include "face/nn/kernels/kernel.h"
#include "match/score/score.h"

/* How many kernels are tried, from the fastest on. */
#ifndef KERNELS
#define KERNELS SIZE_MAX
#endif

/* Sanitizers take five times as long for a picture, and see the same code with fewer. */
#if defined(NDEBUG)
#define PEOPLE 10
#else
#define PEOPLE 3
#endif

static const char *const people[] = {"ada/01",  "bea/01",  "elsa/01", "fay/01",  "gwen/01",
				     "hana/01", "iris/01", "june/01", "lena/01", "ada/02"};

struct run {
	const char *name;
	struct face_report reports[PEOPLE];
};

static struct pack *pack;
/* The kernel that the engine gets, and the name of the one that the recogniser then has. */
static const struct nn_kernel *processor;
static const char *recogniser_kernel;

/* The linker sends the engine's calls of nn_open here. */
__typeof__(nn_open) __real_nn_open, __wrap_nn_open;

int __wrap_nn_open(const uint8_t *file, size_t len, const struct nn_options *options,
		   struct nn **out, char message[NN_MESSAGE_LEN])
{
	struct nn_options chosen = *options;

	chosen.kernel = processor;
	assert_int_equal(__real_nn_open(file, len, &chosen, out, message), 0);
	if (options->width == pack->embedding.width)
		recogniser_kernel = nn_kernel_name(*out);
	return 0;
}

static void look_at_all(const struct nn_kernel *kernel, enum face_precision precision,
			struct run *run)
{
	struct face_engine *engine;

	processor = kernel;
	recogniser_kernel = "OpenCV";
	assert_int_equal(face_engine_open(pack, precision, &engine), 0);
	run->name = recogniser_kernel;
	for (unsigned i = 0; i < PEOPLE; i++) {
		struct face_report *report = &run->reports[i];
		char path[64];
		uint8_t *data;
		size_t len;

		snprintf(path, sizeof(path), "build/samples/people/%s.jpg", people[i]);
		assert_int_equal(file_read(path, FACE_MAX_IMAGE_BYTES, &data, &len), 0);
		assert_int_equal(
			face_engine_run(engine, data, len, FACE_QUALITY | FACE_LIVENESS, report),
			0);
		assert_int_equal(report->finding, 0);
		free(data);
	}
	face_engine_close(engine);
}

/* Scores of each picture with itself, and of all pairs, whichever way either was computed. */
static void compare_scores(const struct run *a, const struct run *b)
{
	double most = 0;

	for (unsigned i = 0; i < PEOPLE; i++) {
		for (unsigned j = 0; j < PEOPLE; j++) {
			const float *first = a->reports[i].embedding;
			double one = (double)score_dot(first, a->reports[j].embedding, pack->dim);
			double two = (double)score_dot(first, b->reports[j].embedding, pack->dim);

			if (!(fabs(one - two) <= (i == j ? 1e-3 : 8e-3)))
				fail_msg("%s and %s score %g by %s, %g by %s", people[i], people[j],
					 one, a->name, two, b->name);
			most = fmax(most, fabs(one - two));
		}
	}
	print_message("scores by %s and by %s differ by at most %.4f\n", a->name, b->name, most);
}

/* Boxes and points must be equal to the bit, or other pixels are cut out. */
static void compare_findings(const struct face_report *a, const struct face_report *b)
{
	assert_int_equal(a->n_faces, b->n_faces);
	assert_memory_equal(a->faces, b->faces, a->n_faces * sizeof(*a->faces));
	assert_memory_equal(&a->pose, &b->pose, sizeof(a->pose));
	assert_true(fabsf(a->liveness - b->liveness) <= 2e-3f);
	assert_true(fabsf(a->recognisability - b->recognisability) <= 5e-3f);
	for (unsigned i = 0; i < sizeof(a->quality.value); i++)
		assert_true(abs(a->quality.value[i] - b->quality.value[i]) <=
			    (i == QUALITY_RECOGNISABILITY));
}

static void check_auto(const struct nn_kernel *kernel, const struct run *f32)
{
	static struct run any;

	look_at_all(kernel, FACE_AUTO, &any);
	assert_string_equal(any.name, nn_kernel_for(kernel, NN_BF16)->name);
	compare_scores(f32, &any);
	for (unsigned i = 0; i < PEOPLE; i++)
		compare_findings(&f32->reports[i], &any.reports[i]);
}

/* The recogniser's kernel under a setting, for a pack that lists this many of these precisions. */
static const char *kernel_under(enum face_precision precision, size_t listed)
{
	const struct pack_precisions before = pack->precisions;
	struct face_engine *engine;

	memcpy(pack->precisions.allowed, (const char *[]){"f32", "int16", "int8"},
	       3 * sizeof(char *));
	pack->precisions.n_allowed = listed;
	assert_int_equal(face_engine_open(pack, precision, &engine), 0);
	face_engine_close(engine);
	pack->precisions = before;
	return recogniser_kernel;
}

/* int8 runs only if the pack lists it, or if the pack lists nothing and the operator asks. */
static void check_settings(void)
{
	const struct nn_kernel *kernel = nn_kernel_at(0);
	const char *int16 = nn_kernel_for(kernel, NN_INT16)->name;

	processor = NULL;
	assert_string_equal(kernel_under(FACE_AUTO, 0), nn_kernel_for(kernel, NN_BF16)->name);
	assert_string_equal(kernel_under(FACE_INT8, 0), nn_kernel_for(kernel, NN_INT8)->name);
	assert_string_equal(kernel_under(FACE_INT8, 2), int16);
	assert_string_equal(kernel_under(FACE_AUTO, 3), nn_kernel_for(kernel, NN_INT8)->name);
	assert_string_equal(kernel_under(FACE_INT16, 3), int16);
}

/* A processor without any kernel of 16 bits runs "auto" in float32. */
static void check_kernel(const struct nn_kernel *kernel, const struct run *opencv)
{
	struct nn_kernel without_bf16 = *kernel;
	static struct run f32;

	look_at_all(kernel, FACE_F32, &f32);
	assert_string_equal(f32.name, kernel->name);
	compare_scores(opencv, &f32);
	if (kernel->bf16 && kernel->bf16->usable())
		check_auto(kernel, &f32);
	without_bf16.bf16 = NULL;
	if (kernel->int16 && kernel->int16->usable())
		check_auto(&without_bf16, &f32);
}

static void compares_alike(void **state)
{
	char message[PACK_MESSAGE_LEN];
	static struct run opencv;

	(void)state;
	assert_int_equal(score_init(NULL), 0);
	assert_int_equal(pack_open("build/packs/faceplugin-0.0.1", false, &pack, message), 0);
	look_at_all(NULL, FACE_OPENCV, &opencv);
	for (size_t i = 0; i < KERNELS && nn_kernel_at(i); i++)
		check_kernel(nn_kernel_at(i), &opencv);
	check_settings();
	pack_close(pack);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(compares_alike)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
