/* The rule that joins tries into the transactions of travellers, on a clock that the test moves. */
#include "service/endpoints/travellers/transactions.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "policy/step/step.h"

enum { ADA = 1, BEA, PASSPORT, PHOTOGRAPH, OTHER_PHOTOGRAPH };

struct hall {
	struct transactions transactions;
	int64_t now_ns;
	size_t counted;
	int passed, stopped; /* as the live page shows them */
	char results[256];   /* since the last look */
};

static void hall_count(void *ctx, const struct traveller_place *place, const char *result)
{
	struct hall *hall = ctx;
	const size_t len = strlen(hall->results);

	(void)place;
	hall->counted++;
	snprintf(hall->results + len, sizeof(hall->results) - len, "%s%s", len ? " " : "", result);
}

static void hall_note(void *ctx, const struct traveller *before, const struct traveller *now)
{
	struct hall *hall = ctx;

	if (before)
		--*(traveller_is_through(before->result) ? &hall->passed : &hall->stopped);
	if (now)
		++*(traveller_is_through(now->result) ? &hall->passed : &hall->stopped);
}

static int hall_open(void **state)
{
	struct hall *hall = *state = calloc(1, sizeof(*hall));

	if (!hall)
		return -1;
	hall->transactions.count = hall_count;
	hall->transactions.note = hall_note;
	hall->transactions.ctx = hall;
	return 0;
}

/* In every case, the final count has the travellers who were shown at once. */
static int hall_close(void **state)
{
	struct hall *hall = *state;
	bool agrees;

	transactions_expire(&hall->transactions, CLOCK_FOREVER);
	agrees = hall->passed + hall->stopped == (int)hall->counted;
	free(hall);
	return agrees ? 0 : -1;
}

/* A try, a second after the one before. Returns its number. The last one asks for no picture. */
static unsigned hall_try(struct hall *hall, struct traveller_try try)
{
	unsigned number;

	try.spot = try.spot ? try.spot : 1;
	try.question = 1 + try.purpose * TRAVELLER_STEPS + try.step;
	try.now_ns = hall->now_ns += CLOCK_NS_PER_SEC;
	try.is_last_step |= try.step == TRAVELLER_ENROL;
	number = transactions_number(&hall->transactions, &try);
	if (number >= STEP_TRIES)
		try.wants_picture = try.wants_photograph = false;
	transactions_add(&hall->transactions, &try);
	return number;
}

#define TRY(...)    hall_try(*state, (struct traveller_try){__VA_ARGS__})
#define GATE(...)   TRY(.is_last_step = true, __VA_ARGS__)
#define SEARCH(...) TRY(.step = TRAVELLER_SEARCH, __VA_ARGS__)
#define ENROL(...)  TRY(.step = TRAVELLER_ENROL, __VA_ARGS__)
#define PASSES      .stop = NULL
#define NO_FACE     .stop = "NO_FACE", .wants_picture = true

/* Lets time pass, and checks what was counted since the last look. */
static void expect_after(void **state, int64_t ns, const char *results)
{
	struct hall *hall = *state;

	hall->now_ns += ns;
	transactions_expire(&hall->transactions, hall->now_ns);
	assert_string_equal(hall->results, results);
	*hall->results = '\0';
}

static void test_a_gate_counts_a_match_at_once(void **state)
{
	GATE(.subject = ADA, NO_FACE);
	GATE(.subject = ADA, .stop = "NO_MATCH", .purpose = 2);
	expect_after(state, 0, "");
	GATE(.subject = ADA);
	GATE(.subject = ADA);
	expect_after(state, 0, "LATER_TRY FIRST_TRY");
}

static void test_the_last_try_names_the_reason(void **state)
{
	for (int i = 0; i < 4; i++)
		GATE(.subject = ADA, NO_FACE);
	GATE(.subject = ADA, .stop = "NO_MATCH");
	GATE(.subject = BEA, NO_FACE);
	expect_after(state, TRANSACTION_PAUSE_NS - 1, "NO_MATCH");
	expect_after(state, 1, "NO_FACE");
}

static void test_a_pause_ends_a_transaction_without_a_tick(void **state)
{
	GATE(.subject = ADA, NO_FACE);
	((struct hall *)*state)->now_ns += TRANSACTION_PAUSE_NS;
	assert_int_equal(GATE(.subject = ADA), 1);
	expect_after(state, 0, "FIRST_TRY NO_FACE");
}

static void test_steps_are_not_further_tries(void **state)
{
	TRY(.document = PASSPORT);
	SEARCH(PASSES);
	ENROL(.subject = ADA);
	expect_after(state, 0, "FIRST_TRY");
}

static void test_a_kiosk_begins_again_with_a_new_picture(void **state)
{
	TRY(.document = PASSPORT);
	SEARCH(PASSES);
	ENROL(.subject = ADA, NO_FACE);
	TRY(.document = PASSPORT);
	SEARCH(PASSES);
	ENROL(.subject = ADA);
	expect_after(state, 0, "LATER_TRY");
}

static void test_an_enrolment_does_not_undo_an_earlier_stop(void **state)
{
	TRY(.document = PASSPORT, .stop = "UNCERTAIN");
	ENROL(.subject = ADA);
	SEARCH(.stop = "DUPLICATE", .duplicate = ADA);
	ENROL(.subject = BEA);
	expect_after(state, 0, "UNCERTAIN DUPLICATE");
}

static void test_the_own_record_is_no_duplicate(void **state)
{
	SEARCH(.stop = "DUPLICATE", .duplicate = ADA);
	ENROL(.subject = ADA);
	expect_after(state, 0, "FIRST_TRY");
}

static void test_a_counter_without_an_enrolment(void **state)
{
	TRY(.subject = ADA);
	TRY(.subject = ADA);
	SEARCH(.purpose = 2, .stop = "DUPLICATE");
	expect_after(state, TRANSACTION_PAUSE_NS, "FIRST_TRY FIRST_TRY DUPLICATE");
}

static void test_tries_that_name_nobody(void **state)
{
	for (int i = 0; i < STEP_TRIES + 1; i++)
		GATE(NO_FACE);
	GATE(PASSES);
	expect_after(state, 0, "NO_FACE LATER_TRY");
	GATE(.stop = "NO_MATCH");
	GATE(NO_FACE);
	expect_after(state, TRANSACTION_RETAKE_NS, "NO_MATCH");
	assert_int_equal(GATE(PASSES), 1);
	expect_after(state, TRANSACTION_PAUSE_NS, "FIRST_TRY NO_FACE");
}

static void test_another_document_is_another_traveller_unless_it_was_asked_for(void **state)
{
	GATE(.document = PASSPORT, NO_FACE);
	GATE(.document = PHOTOGRAPH, NO_FACE, .wants_photograph = true);
	GATE(.document = OTHER_PHOTOGRAPH);
	expect_after(state, TRANSACTION_PAUSE_NS, "LATER_TRY NO_FACE");
}

static void test_each_of_three_photographs_gets_its_own_captures(void **state)
{
	for (unsigned i = 1; i <= STEP_TRIES; i++) {
		assert_int_equal(GATE(.document = i, NO_FACE), 1);
		for (int sent = 0; sent < 2; sent++)
			assert_int_equal(GATE(.document = i, .request = i, NO_FACE,
					      .wants_photograph = true),
					 i < STEP_TRIES ? 2 : STEP_TRIES);
	}
	expect_after(state, TRANSACTION_PAUSE_NS, "NO_FACE");
}

static void test_a_repeat_keeps_its_number_and_its_traveller(void **state)
{
	static const unsigned requests[] = {1, 1, 2, 3, 3, 4}, numbers[] = {1, 1, 2, 3, 3, 1};

	for (size_t i = 0; i < sizeof(requests) / sizeof(*requests); i++)
		assert_int_equal(GATE(.request = requests[i], NO_FACE), numbers[i]);
	expect_after(state, TRANSACTION_PAUSE_NS, "NO_FACE NO_FACE");
	GATE(.subject = ADA, .request = 5);
	TRY(.document = PASSPORT, .request = 6);
	TRY(.document = PASSPORT, .request = 6);
	GATE(.subject = ADA, .request = 5);
	ENROL(.subject = BEA);
	expect_after(state, TRANSACTION_PAUSE_NS, "FIRST_TRY FIRST_TRY");
}

static void test_travellers_take_turns_at_a_gateway(void **state)
{
	struct hall *hall = *state;

	for (unsigned number = 1; number <= STEP_TRIES; number++) {
		for (uint64_t who = 1; who <= 100; who++) {
			assert_int_equal(GATE(.subject = who, NO_FACE), number);
			assert_int_equal(GATE(.document = 100 + who, .purpose = 2, NO_FACE),
					 number);
		}
	}
	transactions_expire(&hall->transactions, CLOCK_FOREVER);
	assert_int_equal(hall->counted, 200);
}

static void test_a_pass_gives_no_new_tries_to_another_question(void **state)
{
	for (unsigned number = 1; number <= STEP_TRIES; number++) {
		assert_int_equal(ENROL(.subject = ADA, NO_FACE), number);
		GATE(.subject = ADA, .purpose = 2);
	}
	expect_after(state, 0, "NO_FACE");
	for (unsigned number = 1; number <= STEP_TRIES; number++) {
		assert_int_equal(GATE(.subject = BEA, NO_FACE), number);
		GATE(.step = TRAVELLER_SEARCH);
	}
	expect_after(state, 0, "NO_FACE");
}

static void test_a_passage_continues_the_count_of_the_one_that_it_replaces(void **state)
{
	assert_int_equal(GATE(.spot = 1, NO_FACE), 1);
	assert_int_equal(GATE(.spot = 2, NO_FACE), 1);
	assert_int_equal(GATE(.spot = 3, .former_spot = 1, NO_FACE), 2);
	assert_int_equal(GATE(.spot = 4, .former_spot = 3, NO_FACE), 3);
}

static void test_a_full_table_keeps_those_who_wait_and_counts_all_once(void **state)
{
	struct hall *hall = *state;

	for (uint64_t who = ADA; who < 50000; who++) {
		hall->now_ns = (int64_t)who;
		GATE(.subject = who, .wants_picture = who == ADA);
	}
	assert_int_equal(GATE(.subject = ADA), 2);
	for (uint64_t who = 50000; who <= 100000; who++) {
		hall->now_ns = (int64_t)who;
		assert_int_equal(GATE(.subject = who, NO_FACE), 1);
	}
	transactions_expire(&hall->transactions, CLOCK_FOREVER);
	assert_int_equal(hall->counted, 100000);
}

static void test_passages_replace_each_other(void **state)
{
	GATE(.spot = 11, .stop = "NO_MATCH");
	GATE(.spot = 12, .stop = "UNCERTAIN");
	GATE(.spot = 13, .former_spot = 11, .stop = "NO_MATCH");
	GATE(.spot = 14, .former_spot = 13);
	expect_after(state, TRANSACTION_PAUSE_NS, "LATER_TRY UNCERTAIN");
}

static void test_a_full_set_ends_its_oldest_transaction(void **state)
{
	struct hall *hall = *state;

	for (uint64_t i = 0; i <= TRANSACTIONS_WAYS; i++)
		GATE(.spot = 1 + i * TRANSACTIONS_SETS, .stop = i ? "NO_MATCH" : "UNCERTAIN");
	expect_after(state, 0, "UNCERTAIN");
	transactions_expire(&hall->transactions, CLOCK_FOREVER);
	assert_int_equal(hall->counted, TRANSACTIONS_WAYS + 1);
}

static void test_a_whole_estate_tries_at_once(void **state)
{
	struct hall *hall = *state;
	unsigned short seed[3] = {1, 2, 3};
	uint64_t spots[1395];

	for (size_t i = 0; i < 1395; i++) {
		spots[i] = 1 + (uint64_t)nrand48(seed);
		hall->now_ns = 0;
		GATE(.spot = spots[i], .subject = i + 1, NO_FACE);
	}
	expect_after(state, 0, "");
	for (size_t i = 0; i < 1395; i++) {
		hall->now_ns = 0;
		GATE(.spot = spots[i], .subject = i + 1);
		expect_after(state, 0, "LATER_TRY");
	}
}

#define SHARED .shares_spot = true, .is_last_step = true

static void test_visitors_of_a_shared_endpoint_have_their_own_tries(void **state)
{
	for (unsigned n = 1; n <= STEP_TRIES; n++) {
		assert_int_equal(SEARCH(SHARED, NO_FACE, .request = n), 1);
		assert_int_equal(TRY(SHARED, NO_FACE, .subject = ADA), n);
		assert_int_equal(SEARCH(SHARED, NO_FACE), 1);
		assert_int_equal(TRY(SHARED, NO_FACE, .document = PASSPORT), n);
		assert_int_equal(ENROL(SHARED, PASSES, .subject = 100 + n), 1);
	}
	for (unsigned n = 1; n <= STEP_TRIES; n++)
		assert_int_equal(SEARCH(SHARED, NO_FACE, .request = n), 1);
	for (unsigned n = 1; n <= STEP_TRIES; n++)
		assert_int_equal(
			TRY(SHARED, NO_FACE, .document = 100 + n, .wants_photograph = true), 1);
}

static void test_one_picture_at_a_shared_endpoint_comes_to_an_end(void **state)
{
	for (unsigned n = 0; n < STEP_FREE_REPEATS; n++)
		assert_int_equal(SEARCH(SHARED, NO_FACE, .request = 1), 1);
	for (unsigned n = 1; n <= STEP_TRIES; n++)
		assert_int_equal(SEARCH(SHARED, NO_FACE, .request = 1), n);
}

#define DENIED .stop = "PURPOSE_DENIED", .is_failure = true
#define BUSY   .stop = "OVERLOADED", .is_failure = true, .may_repeat = true

static void expect_now(void **state, int passed, int stopped)
{
	const struct hall *hall = *state;

	assert_int_equal(hall->passed, passed);
	assert_int_equal(hall->stopped, stopped);
}

static void test_a_retake_corrects_the_count_however_many_came_between(void **state)
{
	for (uint64_t who = 1; who <= 10; who++)
		GATE(.spot = who, .subject = who, NO_FACE, .is_poor = true);
	for (uint64_t who = 11; who <= 1000; who++) {
		((struct hall *)*state)->now_ns = 10 * CLOCK_NS_PER_SEC;
		GATE(.spot = 1 + who % 82, .subject = who);
	}
	expect_now(state, 990, 10);
	/* Half of them have changed to the next gate. */
	for (uint64_t who = 1; who <= 10; who++)
		GATE(.spot = who + who % 2, .subject = who);
	expect_now(state, 1000, 0);
	GATE(.spot = 1, .subject = ADA, .stop = "NO_MATCH", .wants_picture = true);
	GATE(.spot = 2, .subject = ADA);
	expect_now(state, 1001, 1);
}

static void test_denied_calls(void **state)
{
	for (uint64_t body = 1; body <= 3; body++)
		GATE(.subject = ADA, .body = body, DENIED);
	expect_now(state, 0, 1);
	for (uint64_t body = 4; body <= 6; body++)
		SEARCH(.body = body, DENIED);
	expect_now(state, 0, 4);
	TRY(.subject = BEA);
	expect_now(state, 1, 4);
	ENROL(.purpose = 2, .body = 7, DENIED);
	expect_now(state, 0, 5);
}

static void test_a_repeated_fault_is_no_try(void **state)
{
	GATE(.body = 1, BUSY);
	GATE(.body = 1, BUSY);
	GATE(.body = 2, BUSY);
	expect_now(state, 0, 2);
	assert_int_equal(GATE(.body = 1), 1);
	assert_int_equal(GATE(.body = 2, NO_FACE), 1);
	GATE(.body = 3, BUSY);
	expect_now(state, 1, 1);
	assert_int_equal(GATE(.body = 3), 2);
	expect_after(state, TRANSACTION_PAUSE_NS, "FIRST_TRY LATER_TRY");
}

static void test_another_face_is_another_traveller(void **state)
{
	for (unsigned face = 1; face <= 2 * STEP_TRIES; face++)
		assert_int_equal(GATE(.face = face, .stop = "NO_MATCH", .wants_picture = true),
				 1 + (face - 1) % STEP_TRIES);
	expect_now(state, 0, 6);
	for (unsigned i = 0; i < 12; i++) {
		GATE(.subject = ADA, .face = 1 + i / 4, .stop = "NO_REFERENCE");
		GATE(.subject = ADA, NO_FACE);
	}
	expect_now(state, 0, 9);
	for (unsigned i = 0; i < 2 * STEP_TRIES; i++)
		GATE(.subject = BEA, .is_misspelt = true, .stop = "ID_PATTERN");
	expect_now(state, 0, 11);
}

static void test_a_lane_that_works_again_has_stopped_nobody(void **state)
{
	struct hall *hall = *state;

	GATE(.document = 1, .stop = "IMAGE_CORRUPT", .is_failure = true);
	GATE(.document = 2, .stop = "IMAGE_CORRUPT", .is_failure = true);
	assert_int_equal(transactions_withdraw(&hall->transactions, 1), 2);
	assert_int_equal(transactions_withdraw(&hall->transactions, 1), 0);
	expect_now(state, 0, 1);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, hall_open, hall_close)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CASE(test_a_gate_counts_a_match_at_once),
		CASE(test_the_last_try_names_the_reason),
		CASE(test_a_pause_ends_a_transaction_without_a_tick),
		CASE(test_steps_are_not_further_tries),
		CASE(test_a_kiosk_begins_again_with_a_new_picture),
		CASE(test_an_enrolment_does_not_undo_an_earlier_stop),
		CASE(test_the_own_record_is_no_duplicate),
		CASE(test_a_counter_without_an_enrolment),
		CASE(test_tries_that_name_nobody),
		CASE(test_another_document_is_another_traveller_unless_it_was_asked_for),
		CASE(test_each_of_three_photographs_gets_its_own_captures),
		CASE(test_a_repeat_keeps_its_number_and_its_traveller),
		CASE(test_travellers_take_turns_at_a_gateway),
		CASE(test_visitors_of_a_shared_endpoint_have_their_own_tries),
		CASE(test_one_picture_at_a_shared_endpoint_comes_to_an_end),
		CASE(test_a_pass_gives_no_new_tries_to_another_question),
		CASE(test_a_passage_continues_the_count_of_the_one_that_it_replaces),
		CASE(test_a_full_table_keeps_those_who_wait_and_counts_all_once),
		CASE(test_passages_replace_each_other),
		CASE(test_a_full_set_ends_its_oldest_transaction),
		CASE(test_a_whole_estate_tries_at_once),
		CASE(test_a_retake_corrects_the_count_however_many_came_between),
		CASE(test_denied_calls),
		CASE(test_a_repeated_fault_is_no_try),
		CASE(test_another_face_is_another_traveller),
		CASE(test_a_lane_that_works_again_has_stopped_nobody),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
