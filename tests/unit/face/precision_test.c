/*
 * Templates do not depend on how they were computed: by OpenCV, in float32, or in 16 bits
 * where the processor can.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/file.h"
#include "face/face.h"
#include "match/score/score.h"

#define PEOPLE 10

static const char *const people[PEOPLE] = {"ada",  "bea",  "elsa", "fay",  "gwen",
					   "hana", "iris", "june", "lena", "ada"};

static void embed_all(const struct pack *pack, enum face_precision precision,
		      struct face_report *reports)
{
	struct face_engine *engine;

	assert_int_equal(face_engine_open(pack, precision, &engine), 0);
	for (unsigned i = 0; i < PEOPLE; i++) {
		char path[64];
		uint8_t *data;
		size_t len;

		snprintf(path, sizeof(path), "build/samples/people/%s/%s.jpg", people[i],
			 i == PEOPLE - 1 ? "02" : "01");
		assert_int_equal(file_read(path, FACE_MAX_IMAGE_BYTES, &data, &len), 0);
		assert_int_equal(face_engine_run(engine, data, len, 0, &reports[i]), 0);
		assert_int_equal(reports[i].finding, 0);
		free(data);
	}
	face_engine_close(engine);
}

/* Scores of each picture with itself, and of all pairs, whichever way either was computed. */
static void compare(const struct face_report *a, const struct face_report *b, double itself,
		    double others)
{
	for (unsigned i = 0; i < PEOPLE; i++) {
		for (unsigned j = 0; j < PEOPLE; j++) {
			double one = (double)score_dot(a[i].embedding, a[j].embedding, a->dim);
			double two = (double)score_dot(a[i].embedding, b[j].embedding, a->dim);

			if (!(fabs(one - two) <= (i == j ? itself : others)))
				fail_msg("%s and %s score %g one way, %g the other", people[i],
					 people[j], one, two);
		}
	}
}

static void compares_alike(void **state)
{
	static struct face_report opencv[PEOPLE], f32[PEOPLE], any[PEOPLE];
	char message[PACK_MESSAGE_LEN];
	struct pack *pack;

	(void)state;
	assert_int_equal(score_init(NULL), 0);
	assert_int_equal(pack_open("build/packs/faceplugin-0.0.1", false, &pack, message), 0);
	embed_all(pack, FACE_OPENCV, opencv);
	embed_all(pack, FACE_F32, f32);
	embed_all(pack, FACE_AUTO, any);
	/* The last bits of a box move what is cut out by up to 1/32 of a pixel. */
	compare(opencv, f32, 1e-3, 8e-3);
	compare(f32, any, 1e-3, 8e-3);
	pack_close(pack);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(compares_alike)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
