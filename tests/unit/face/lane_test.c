/* Which faces of a lane stay unread. Each case begins with a near face and a settled, distant one.
 */
#include "face/lane.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static const struct face_box near = {1000, 0, 200, 200}, far = {110, 5, 104, 104};
static const struct face_lane settled = {
	.n_places = 2, .places = {{{1000, 0, 200, 200}, true}, {{100, 0, 100, 100}, true}}};

static uint32_t place_beside(const struct face_lane *lane, struct face_box face,
			     struct face_box other)
{
	return face_lane_find_place(lane, (struct face_box[]){face, other}, 2, 0);
}

static void the_nearest_face_and_its_rivals_are_read(void **state)
{
	struct face_lane narrow = settled;

	(void)state;
	assert_int_equal(place_beside(&settled, far, near), 2);
	assert_int_equal(place_beside(&settled, near, far), 0);
	assert_int_equal(face_lane_find_place(&settled, &far, 1, 0), 0);
	assert_int_equal(place_beside(&settled, far, (struct face_box){1000, 0, 117, 117}), 2);
	assert_int_equal(place_beside(&settled, far, (struct face_box){1000, 0, 114, 114}), 0);
	assert_int_equal(place_beside(&settled, far, (struct face_box){1000, 0, 140, 100}), 0);
	narrow.zone = (struct face_box){0, 0, 500, 500};
	assert_int_equal(place_beside(&narrow, far, near), 0);
}

static void a_face_that_jumps_is_read(void **state)
{
	static const struct face_box jumps[] = {
		{150, 0, 100, 100}, {500, 0, 100, 100}, {100, 0, 130, 130}, {100, 0, 75, 75}};

	(void)state;
	for (size_t i = 0; i < sizeof(jumps) / sizeof(*jumps); i++)
		assert_int_equal(place_beside(&settled, jumps[i], near), 0);
}

static void faces_that_touch_or_cross_are_read(void **state)
{
	struct face_lane crossed = settled;

	(void)state;
	assert_int_equal(place_beside(&settled, far, (struct face_box){210, 0, 200, 200}), 0);
	assert_int_equal(place_beside(&settled, far, (struct face_box){-95, 0, 200, 200}), 0);
	crossed.places[0].box.x = 210;
	assert_int_equal(place_beside(&crossed, far, near), 0);
}

static void a_face_with_an_open_question_is_read(void **state)
{
	struct face_lane open = settled;

	(void)state;
	open.places[1].is_settled = false;
	assert_int_equal(place_beside(&open, far, near), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_nearest_face_and_its_rivals_are_read),
		cmocka_unit_test(a_face_that_jumps_is_read),
		cmocka_unit_test(faces_that_touch_or_cross_are_read),
		cmocka_unit_test(a_face_with_an_open_question_is_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
