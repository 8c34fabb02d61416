/* What fresh captures keep in memory: it is bounded, and keeps what matters under a flood. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include <stdio.h>

#include "base/clock.h"
#include "match/score/score.h"
#include "service/matching/decide/camera_faults.h"
#include "service/matching/decide/copies.h"
#include "service/matching/decide/recent.h"
#include "service/matching/standing/face_counts.h"

#define DIM    64
#define MINUTE (60 * CLOCK_NS_PER_SEC)

static const struct pack pack = {.dim = DIM,
				 .calibration = {{1e-3, 0.3f}, {1e-5, 0.5f}},
				 .calibration_len = 2,
				 .band_mate = 0.73f};

static uint64_t key_of(uint64_t number)
{
	return bytes_checksum(&number, sizeof(number));
}

/* A camera that keeps sending one picture stays known, however many others pass. */
static void test_recent_keeps_what_returns(void **state)
{
	const uint64_t frozen = key_of(0), last = 3 * (uint64_t)RECENT_KEYS;
	struct recent *recent;
	size_t lost = 0;

	(void)state;
	assert_int_equal(recent_open(&recent), 0);
	assert_int_equal(recent_find(recent, frozen).times, 0);
	assert_int_equal(recent_add(recent, frozen, 7, 100).times, 1);
	for (uint64_t i = 1; i <= last; i++) {
		recent_add(recent, key_of(i), 1, 200);
		if (i % 10000 == 0)
			assert_int_equal(recent_add(recent, frozen, 8, 200).tag, 7);
	}
	assert_int_equal(recent_find(recent, frozen).first_ns, 100);
	assert_int_equal(recent_find(recent, key_of(1)).times, 0);
	for (uint64_t i = last - 50000; i <= last; i++)
		lost += !recent_find(recent, key_of(i)).times;
	assert_int_equal(lost, 0);
	recent_close(recent);
}

/* Returns the wait; people are at right angles to each other. */
static uint32_t take(struct face_counts *counts, uint64_t owner, size_t person, int64_t now_ns,
		     uint64_t *ticket)
{
	_Alignas(64) float embedding[DIM] = {0};
	const struct face_attempt attempt = {
		.owner = owner, .face = {&pack, embedding, 1}, .limit = 2, .window_ms = 60000};
	uint32_t wait_ms;

	embedding[person] = 1;
	assert_int_equal(face_counts_take(counts, &attempt, now_ns, ticket, &wait_ms), 0);
	assert_true(!wait_ms != !*ticket);
	return wait_ms;
}

static void test_faces_are_counted(void **state)
{
	struct face_counts *counts;
	uint64_t ticket, second;

	(void)state;
	assert_int_equal(face_counts_open(&counts), 0);
	assert_int_equal(take(counts, 1, 0, 0, &ticket), 0);
	assert_int_equal(take(counts, 1, 0, 0, &second), 0);
	/* Others who fail once do not push out a face that has used up its attempts. */
	for (size_t person = 1; person < DIM; person++)
		assert_int_equal(take(counts, 1, person, 0, &ticket), 0);
	assert_int_equal(take(counts, 1, 0, MINUTE / 2, &ticket), 30000);
	assert_int_equal(take(counts, 1 + 1024, 0, MINUTE / 2, &ticket), 0);
	face_counts_return(counts, second);
	assert_int_equal(take(counts, 1, 0, MINUTE / 2, &ticket), 0);
	assert_int_equal(take(counts, 1, 0, MINUTE - 1, &ticket), 1);
	/* A ticket of a window that is over returns nothing to the next one. */
	face_counts_expire(counts, MINUTE);
	assert_int_equal(take(counts, 1, 0, MINUTE, &ticket), 0);
	assert_int_equal(take(counts, 1, 0, MINUTE, &ticket), 0);
	face_counts_return(counts, second);
	assert_int_equal(take(counts, 1, 0, MINUTE, &ticket), 60000);
	face_counts_close(counts);
}

static struct listed {
	size_t n;
	char name[CAMERA_NAME_LEN];
	double captures;
} listed;

static void note_listed(struct scrape *out, const char *name, const char *cause, double captures)
{
	(void)out;
	assert_string_equal(cause, "frozen");
	listed.n++;
	strcpy(listed.name, name);
	listed.captures = captures;
}

static size_t count_listed(struct camera_faults *all, int64_t now_ns)
{
	listed.n = 0;
	camera_faults_write(all, now_ns, note_listed, NULL);
	return listed.n;
}

static void test_endpoints_are_listed_for_a_time(void **state)
{
	struct camera_faults *all;
	char name[32];

	(void)state;
	assert_int_equal(camera_faults_open(&all), 0);
	for (int i = 1; i <= CAMERA_FAULTS_MAX + 10; i++) {
		snprintf(name, sizeof(name), "%d/lane/1", i);
		assert_true(camera_faults_add(all, name, "frozen", i));
		if (i == 1395)
			assert_int_equal(count_listed(all, MINUTE), 1395);
	}
	assert_int_equal(count_listed(all, MINUTE), CAMERA_FAULTS_MAX);
	assert_false(camera_faults_add(all, name, "frozen", 10 * MINUTE));
	assert_int_equal(count_listed(all, 16 * MINUTE), 1);
	assert_string_equal(listed.name, name);
	assert_int_equal((int)listed.captures, 2);
	assert_int_equal(count_listed(all, 25 * MINUTE), 0);
	camera_faults_close(all);
}

/* Honest photographs can be as alike as a and b, whenever they were taken. */
static void test_copies_by_template(void **state)
{
	_Alignas(64) const float a[DIM] = {1}, b[DIM] = {0.98f, 0.199f}, c[DIM] = {0.995f, 0.0999f};

	(void)state;
	assert_true(copies_are_templates(&pack, a, a));
	assert_true(copies_are_templates(&pack, a, c));
	assert_false(copies_are_templates(&pack, a, b));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_recent_keeps_what_returns),
		cmocka_unit_test(test_faces_are_counted),
		cmocka_unit_test(test_endpoints_are_listed_for_a_time),
		cmocka_unit_test(test_copies_by_template),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
