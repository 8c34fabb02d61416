/* A worker that a picture has taken over may claim any place for a face that it left unread. */
#include "face/worker/report.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "biomatch/error.h"

/* Place 2 has an open question. Place 4 is left over from an earlier frame. */
static const struct face_lane lane = {.n_places = 3,
				      .places = {{.is_settled = true},
						 {.is_settled = false},
						 {.is_settled = true},
						 {.is_settled = true}}};

/* The frame has a face that was read, an unread one at place 1, and the claimed one. */
static bool is_believed(uint32_t place, int finding, bool is_outside)
{
	const struct face_report reports[] = {
		{.n_faces = 1},
		{.n_faces = 1, .place = 1, .finding = BM_EFACESMALL},
		{.n_faces = 1, .place = place, .finding = finding, .is_outside = is_outside},
		{.n_faces = 0}};

	return report_places_valid(reports, &lane);
}

static void an_unread_face_needs_a_settled_place_of_its_own(void **state)
{
	(void)state;
	assert_true(is_believed(3, BM_EFACESMALL, false));
	assert_false(is_believed(1, BM_EFACESMALL, false));
	assert_false(is_believed(2, BM_EFACESMALL, false));
	assert_false(is_believed(4, BM_EFACESMALL, false));
	assert_false(is_believed(UINT32_MAX, BM_EFACESMALL, false));
}

static void an_unread_face_is_neither_usable_nor_outside(void **state)
{
	(void)state;
	assert_false(is_believed(3, 0, false));
	assert_false(is_believed(3, BM_EFACESMALL, true));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_unread_face_needs_a_settled_place_of_its_own),
		cmocka_unit_test(an_unread_face_is_neither_usable_nor_outside),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
