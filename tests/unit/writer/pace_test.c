/* Bulk jobs make way for urgent ones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "store/writer/group.h"

static void test_rests_only_beside_urgent_jobs(void **state)
{
	const int64_t ms = CLOCK_NS_PER_MS;
	struct pace pace = {0};

	(void)state;
	pace_note_step(&pace, 10 * ms, 20 * ms);
	assert_false(pace_rests(&pace, 20 * ms));
	pace_note_urgent(&pace, 20 * ms);
	pace_note_step(&pace, 20 * ms, 30 * ms);
	assert_true(pace_rests(&pace, 59 * ms));
	assert_false(pace_rests(&pace, 60 * ms));
	pace_note_step(&pace, 60 * ms, 1000 * ms);
	assert_false(pace_rests(&pace, 1000 * ms + PACE_REST_MAX_NS));
	assert_false(pace_is_gentle(&pace, 20 * ms + PACE_GENTLE_NS));
}

static void test_urgent_jobs_overtake_and_have_room(void **state)
{
	struct writer_job bulk[7], urgent[3];
	struct job_queue queue = {0};
	struct member group[8];

	(void)state;
	for (int i = 0; i < 7; i++) {
		bulk[i] = (struct writer_job){.kind = WRITER_BULK};
		assert_int_equal(job_queue_add(&queue, &bulk[i], 8), i < 6 ? 0 : BM_EBUSY);
	}
	for (int i = 0; i < 3; i++) {
		urgent[i] = (struct writer_job){.kind = WRITER_URGENT};
		assert_int_equal(job_queue_add(&queue, &urgent[i], 8), i < 2 ? 0 : BM_EBUSY);
	}
	assert_int_equal(job_queue_take(&queue, group, 8, 1), 3);
	assert_ptr_equal(group[0].job, &bulk[0]);
	assert_ptr_equal(group[2].job, &urgent[1]);
	assert_int_equal(job_queue_take(&queue, group, 8, 0), 0);
	assert_int_equal(job_queue_add(&queue, &urgent[2], 8), 0);
	assert_int_equal(job_queue_take(&queue, group, 2, 8), 2);
	assert_int_equal(job_queue_take(&queue, group, 8, 8), 4);
	assert_ptr_equal(group[0].job, &bulk[3]);
	assert_ptr_equal(group[3].job, &urgent[2]);
	assert_int_equal(queue.n + queue.bulk, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_rests_only_beside_urgent_jobs),
		cmocka_unit_test(test_urgent_jobs_overtake_and_have_room)};

	return cmocka_run_group_tests_name("pace", tests, NULL, NULL);
}
