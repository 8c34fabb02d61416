/* Which traffic counts as a stoppage, on a clock that the test moves. */
#include "service/endpoints/travellers/traffic.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "biomatch/node/v1/node_service.pb-c.h"

#define SECOND_MS INT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)
#define NODES     3

struct hall {
	struct traffic *nodes[NODES];
	unsigned n_nodes, gates;
	int64_t now_ms;
	uint32_t people;
	uint64_t random, calls;
	unsigned site; /* the number in its name */
	struct arena arena;
};

static struct hall hall_open(unsigned gates, unsigned n_nodes, uint64_t seed)
{
	struct hall h = {
		.gates = gates, .n_nodes = n_nodes, .now_ms = 1800000000000, .random = seed};

	for (unsigned i = 0; i < n_nodes; i++) {
		h.nodes[i] = traffic_new(i + 1);
		assert_non_null(h.nodes[i]);
	}
	return h;
}

static void hall_close(struct hall *h)
{
	for (unsigned i = 0; i < h->n_nodes; i++)
		traffic_free(h->nodes[i]);
	arena_deinit(&h->arena);
}

static unsigned draw(struct hall *h, unsigned below)
{
	h->random = h->random * 6364136223846793005u + 1442695040888963407u;
	return (unsigned)(h->random >> 33) % below;
}

static void call(struct hall *h, unsigned gate, struct traffic_try try)
{
	struct traveller now = {{.class = "gate", .steady_ms = ++h->now_ms},
				try.visit.reason ?: TRAVELLER_FIRST_TRY};

	snprintf(now.place.site, sizeof(now.place.site), "hall-%04u", h->site);
	try.visit.at_ms = h->now_ms;
	try.visit.endpoint = gate;
	try.traveller = try.traveller ?: ~++h->calls;
	traffic_note(h->nodes[gate % h->n_nodes], NULL, &now);
	traffic_watch(h->nodes[gate % h->n_nodes], &now.place, h->gates, &try);
}

static void person_tries(struct hall *h, unsigned gate, uint32_t person, const char *reason)
{
	call(h, gate,
	     (struct traffic_try){.visit = {.person = person, .reason = reason},
				  .traveller = (uint64_t)person << 16 | gate});
}

static void come(struct hall *h, unsigned n, const char *reason)
{
	for (unsigned i = 0; i < n; i++, h->people++)
		person_tries(h, h->people % h->gates, h->people + 1, reason);
}

/* Lets time pass, and returns the site as the first node sees it, or NULL. */
static const struct traffic_site *look(struct hall *h, int64_t ms)
{
	struct traffic_site *sites;
	struct bytes packed;

	arena_reset(&h->arena);
	for (unsigned i = 1; i < h->n_nodes; i++) {
		assert_int_equal(traffic_pack(h->nodes[i], h->now_ms, &h->arena, &packed), 0);
		assert_int_equal(traffic_take(h->nodes[0], packed, h->now_ms), 0);
	}
	traffic_judge(h->nodes[0], h->now_ms);
	traffic_judge(h->nodes[0], h->now_ms += ms);
	assert_int_equal(traffic_list(h->nodes[0], h->now_ms, &h->arena, &sites), 0);
	return sites;
}

static const struct traffic_stop *stop_after(struct hall *h, int64_t ms)
{
	const struct traffic_site *site = look(h, ms);

	return site ? site->stops : NULL;
}

static void test_ten_travellers_are_enough(void **state)
{
	static const unsigned sizes[] = {1, 2, 3, 4, 82};

	(void)state;
	for (size_t i = 0; i < 2 * sizeof(sizes) / sizeof(*sizes); i++) {
		struct hall h = hall_open(sizes[i / 2], i % 2 ? NODES : 1, 1);
		const struct traffic_stop *stop;
		int64_t began_ms;

		come(&h, 1000, NULL);
		traffic_note_reload(h.nodes[h.n_nodes - 1], "two", h.now_ms);
		come(&h, 3, "NO_FACE");
		began_ms = h.now_ms + 1;
		come(&h, 6, "NO_REFERENCE");
		assert_null(stop_after(&h, MINUTE_MS));
		come(&h, 1, "NO_MATCH");
		assert_null(stop_after(&h, TRAFFIC_HOLD_MS - 1));
		stop = stop_after(&h, 1);
		assert_non_null(stop);
		assert_string_equal(stop->reason, "NO_REFERENCE");
		assert_int_equal(stop->since_ms, began_ms);
		assert_string_equal(stop->reload.policy, h.gates < h.n_nodes ? "" : "two");
		assert_int_equal(look(&h, 0)->recent.passed, 1000);
		assert_int_equal(look(&h, 0)->recent.stopped, 10);

		come(&h, 500, "NO_MATCH");
		assert_int_equal(stop_after(&h, 0)->since_ms, began_ms);
		come(&h, 8, NULL);
		come(&h, 1, "NO_MATCH");
		assert_null(stop_after(&h, MINUTE_MS));
		hall_close(&h);
	}
}

static void test_three_gates_of_four(void **state)
{
	struct hall h = hall_open(4, 1, 1);

	(void)state;
	for (unsigned round = 0; round < 12; round++) {
		come(&h, 3, "PURPOSE_UNKNOWN");
		come(&h, 1, NULL);
	}
	assert_non_null(stop_after(&h, MINUTE_MS));
	assert_int_equal(stop_after(&h, 0)->reload.at_ms, 0);
	assert_null(stop_after(&h, 15 * MINUTE_MS));
	assert_int_equal(look(&h, 0)->recent.stopped, 0);
	assert_null(look(&h, 45 * MINUTE_MS));
	hall_close(&h);
}

static void test_one_gate_is_no_stoppage(void **state)
{
	struct hall h = hall_open(4, 1, 1);

	(void)state;
	for (uint32_t person = 1000; person < 1015; person++)
		person_tries(&h, 3, person, "NO_FACE");
	assert_true(look(&h, 0)->is_mostly_stopped);
	assert_string_equal(look(&h, 0)->causes->reason, "NO_FACE");
	for (uint32_t person = 1; person <= 10; person++) {
		assert_null(stop_after(&h, MINUTE_MS));
		person_tries(&h, person % 3, person, "NO_MATCH");
	}
	assert_non_null(stop_after(&h, MINUTE_MS));
	hall_close(&h);
}

static void give_unknown_id(struct hall *h, unsigned gate, uint64_t face)
{
	call(h, gate,
	     (struct traffic_try){.visit = {.person = UINT32_MAX - 1, .reason = "NO_REFERENCE"},
				  .face = face});
}

static void test_one_unknown_id_for_many_faces(void **state)
{
	struct hall h = hall_open(4, 2, 1);

	(void)state;
	for (unsigned i = 0; i < 60; i++)
		give_unknown_id(&h, i % 4, 1);
	assert_null(stop_after(&h, MINUTE_MS));
	for (unsigned i = 0; i < 12; i++)
		give_unknown_id(&h, i % 4, 2 + i % 9);
	assert_non_null(stop_after(&h, MINUTE_MS));
	hall_close(&h);
}

static int64_t reload(struct hall *h, const char *policy)
{
	traffic_note_reload(h->nodes[h->n_nodes - 1], policy, h->now_ms += MINUTE_MS);
	return h->now_ms;
}

static void test_the_beginning_and_its_reload(void **state)
{
	static const char *const reasons[] = {"PURPOSE_DENIED", "NO_MATCH"};

	(void)state;
	for (size_t i = 0; i < 4; i++) {
		struct hall h = hall_open(2, 1 + i / 2, 1);
		const struct traffic_stop *stop;
		int64_t reload_ms;

		reload(&h, "good");
		come(&h, 4, NULL);
		come(&h, 2, "NO_MATCH");
		reload_ms = reload(&h, "bad");
		come(&h, 5, reasons[i % 2]);
		reload(&h, "later");
		come(&h, 5, reasons[i % 2]);
		stop = stop_after(&h, MINUTE_MS);
		assert_int_equal(stop->since_ms, reload_ms + 1);
		assert_string_equal(stop->reload.policy, "bad");
		assert_int_equal(stop->earlier.at_ms, 0);

		come(&h, 10, NULL);
		assert_null(stop_after(&h, MINUTE_MS));
		reload(&h, "bad");
		reload(&h, "later");
		come(&h, 10, reasons[i % 2]);
		stop = stop_after(&h, MINUTE_MS);
		assert_string_equal(stop->reload.policy, "later");
		assert_string_equal(stop->earlier.policy, "bad");
		hall_close(&h);
	}
}

static void test_every_site_is_watched(void **state)
{
	struct hall h = hall_open(2, 2, 1);
	unsigned n = 0;

	(void)state;
	for (unsigned i = 0; i < 3000; i++) {
		h.site = i * 7 % 3000;
		come(&h, 2, NULL);
		come(&h, h.site % 1000 == 999 ? 10 : 0, "NO_MATCH");
	}
	for (const struct traffic_site *site = look(&h, MINUTE_MS); site; site = site->next, n++) {
		assert_int_equal(strtoul(site->name + strlen("hall-"), NULL, 10), n);
		assert_int_equal(site->classes->first_try, 2);
		assert_int_equal(site->stops != NULL, n % 1000 == 999);
	}
	assert_int_equal(n, 3000);
	hall_close(&h);
}

/* One daemon has started with a clock that was nine days ahead, and has since been corrected. */
static void test_a_leap_changes_only_the_dates(void **state)
{
	const int64_t ahead_ms = 9 * 24 * 60 * MINUTE_MS;
	struct hall wrong = hall_open(1, 1, 1), right = hall_open(2, 2, 1);
	const int64_t began_ms = wrong.now_ms + 1;
	struct bytes packed;

	(void)state;
	wrong.now_ms += ahead_ms;
	come(&wrong, 10, "NO_MATCH");
	traffic_set_leap(wrong.nodes[0], -ahead_ms);
	assert_int_equal(stop_after(&wrong, MINUTE_MS)->since_ms, began_ms);
	assert_int_equal(traffic_pack(wrong.nodes[0], wrong.now_ms, &wrong.arena, &packed), 0);
	assert_int_equal(traffic_take(right.nodes[1], packed, right.now_ms), 0);
	traffic_free(right.nodes[0]);
	right.nodes[0] = right.nodes[--right.n_nodes];
	assert_int_equal(stop_after(&right, MINUTE_MS)->since_ms, began_ms);
	come(&right, 3, NULL);
	assert_int_equal(traffic_pack(right.nodes[0], right.now_ms, &right.arena, &packed), 0);
	assert_int_equal(traffic_take(wrong.nodes[0], packed, wrong.now_ms), 0);
	assert_int_equal(look(&wrong, 0)->recent.passed, 3);
	assert_int_equal(look(&right, 0)->recent.stopped, 10);
	hall_close(&wrong);
	hall_close(&right);
}

static void test_a_damaged_message_is_refused(void **state)
{
	struct hall h = hall_open(1, 1, 1);

	(void)state;
	assert_int_equal(traffic_take(h.nodes[0], bytes_of_text("\x0a\x7f"), h.now_ms), BM_EPROTO);
	hall_close(&h);
}

/* A quarter of the first pictures is poor, and one traveller in ten is referred in the end. */
static void play_traveller(struct hall *h, bool is_camera_broken)
{
	const unsigned gate = draw(h, h->gates), luck = draw(h, 100);
	const bool is_broken = is_camera_broken && !gate;

	h->people++;
	if (is_broken || luck < 25) {
		person_tries(h, gate, h->people, "LOW_QUALITY");
		traffic_judge(h->nodes[0], h->now_ms);
	}
	person_tries(h, gate, h->people, is_broken ? "NO_FACE" : luck < 10 ? "UNCERTAIN" : NULL);
}

/* Returns the number of minutes with an alarm. The first six hours are the night. */
static unsigned play_day(struct hall *h)
{
	const struct traffic_try frozen = {
		.visit = {.reason = "IMAGE_CORRUPT", .is_refused = true}};
	const struct traffic_try stranger = {.visit = {.reason = "NO_MATCH", .is_passer_by = true}};
	unsigned alarms = 0;

	for (unsigned minute = 0; minute < 24 * 60; minute++) {
		const unsigned hour = minute / 60;

		for (unsigned n = hour < 6 ? !draw(h, 20) : draw(h, 5); n; n--)
			play_traveller(h, hour >= 2 && hour < 14);
		for (unsigned i = 0; (hour == 3 || hour == 10) && i < 10; i++)
			call(h, 0, frozen);
		/* The impostor tries one document at all gates, and later many at one gate. */
		if (hour == 1 || hour == 12)
			person_tries(h, draw(h, h->gates), UINT32_MAX, "NO_MATCH");
		if (hour == 0 || hour == 16)
			person_tries(h, 1, ++h->people, "NO_MATCH");
		/* One person gives a mistyped id again and again, at any gate. */
		for (unsigned i = 0; (hour == 4 || hour == 15) && minute % 60 < 15 && i < 4; i++)
			give_unknown_id(h, draw(h, h->gates), 1 + hour);
		if (hour == 5)
			call(h, draw(h, h->gates), stranger);
		alarms += stop_after(h, MINUTE_MS) != NULL;
	}
	return alarms;
}

/* DAYS=1000 measures the figure in tests/accuracy/README.md. */
static void test_a_played_day_has_no_alarm(void **state)
{
	const unsigned long days = strtoul(getenv("DAYS") ?: "6", NULL, 10);
	unsigned alarming = 0, people = 0;

	(void)state;
	for (unsigned day = 0; day < days; day++) {
		struct hall h = hall_open(day % 3 ? 4 : 12, day % 2 + 1, day);

		alarming += play_day(&h) > 0;
		people += h.people;
		come(&h, 20, NULL);
		come(&h, 10, "FIELD_MISSING");
		assert_non_null(stop_after(&h, MINUTE_MS));
		hall_close(&h);
	}
	print_message("%u of %lu days with %u travellers had a false alarm\n", alarming, days,
		      people);
	assert_int_equal(alarming, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_ten_travellers_are_enough),
		cmocka_unit_test(test_three_gates_of_four),
		cmocka_unit_test(test_one_gate_is_no_stoppage),
		cmocka_unit_test(test_one_unknown_id_for_many_faces),
		cmocka_unit_test(test_the_beginning_and_its_reload),
		cmocka_unit_test(test_every_site_is_watched),
		cmocka_unit_test(test_a_leap_changes_only_the_dates),
		cmocka_unit_test(test_a_damaged_message_is_refused),
		cmocka_unit_test(test_a_played_day_has_no_alarm),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
