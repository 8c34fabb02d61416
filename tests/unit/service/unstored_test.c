/* The memory of answers that had not_stored. */
#include "service/enrolment/register/unstored.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* The arrivals among 200 calls a second (docs/accuracy.md#cores). */
#define PEAK_HOUR UINT64_C(148000)

static int setup(void **state)
{
	return unstored_open((struct unstored **)state);
}

static int teardown(void **state)
{
	unstored_close(*state);
	return 0;
}

static struct unstored_key key_of(uint64_t number)
{
	const uint64_t first = bytes_checksum(&number, sizeof(number));

	return (struct unstored_key){{first, bytes_checksum(&first, sizeof(first))}};
}

/* Sends n requests in order, and returns how many had to be compared. */
static uint64_t send_all(void **state, uint64_t n, int64_t now_ns)
{
	uint64_t compared = 0;

	for (uint64_t i = 0; i < n; i++) {
		struct unstored_answer answer = {.receipt.sequence = i};

		if (!unstored_find(*state, key_of(i), now_ns, &answer))
			compared += unstored_add(*state, key_of(i), &answer, now_ns);
		assert_int_equal(answer.receipt.sequence, i);
	}
	return compared;
}

static void test_the_first_answer_stays_until_it_ends(void **state)
{
	struct unstored_answer other = {.receipt.sequence = 7};
	struct unstored_key similar = key_of(0);

	similar.words[1]++;
	assert_int_equal(send_all(state, 3, 0), 3);
	assert_false(unstored_find(*state, similar, 0, &other));
	assert_false(unstored_add(*state, key_of(0), &other, 0));
	unstored_forget(*state, key_of(1), 0);
	assert_int_equal(send_all(state, 3, UNSTORED_LIFE_NS - 1), 1);
	assert_int_equal(send_all(state, 3, UNSTORED_LIFE_NS), 2);
}

static void test_two_hours_fit_and_four_lose_only_a_part(void **state)
{
	assert_int_equal(send_all(state, 2 * PEAK_HOUR, 0), 2 * PEAK_HOUR);
	assert_int_equal(send_all(state, 4 * PEAK_HOUR, 0), 2 * PEAK_HOUR);
	assert_in_range(send_all(state, 4 * PEAK_HOUR, 0), 4 * PEAK_HOUR - UNSTORED_ANSWERS,
			PEAK_HOUR);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_the_first_answer_stays_until_it_ends, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_two_hours_fit_and_four_lose_only_a_part, setup,
						teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
