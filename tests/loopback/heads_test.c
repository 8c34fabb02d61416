/* Tier: full */
/* The service makes the heads of a gallery in the background, once a search has asked for them. */
#include "forged.h"

#define ROWS   64 /* of a segment */
#define PEOPLE (12 * ROWS)
/* Of the dimensions, as of faces. */
#define USED    150
#define WAIT_NS (120 * CLOCK_NS_PER_SEC)

static void expect_found(struct loopback *l, const float *face, const char *subject)
{
	char gallery[] = "people", *galleries[] = {gallery};
	struct exchange x;
	const Biomatch__V1__IdentifyResponse *reply =
		identify_for(l, &x, "gate", galleries, 1, face);

	if (!reply)
		fail_msg("%s", x.text);
	assert_true(reply->n_candidates > 0);
	assert_string_equal(reply->candidates[0]->subject_id, subject);
	exchange_close(&x);
}

static void test_are_made_after_a_search(void **state)
{
	struct loopback *l = *state;
	float face[PACK_MAX_DIM] = {0};
	uint64_t seed = 1;
	char subject[16];
	int64_t until_ns;
	size_t least;

	gallery_store_set_segment_rows(l->store, ROWS);
	for (int i = 0; i < PEOPLE; i++) {
		draw(face, USED, &seed);
		snprintf(subject, sizeof(subject), "s%d", i);
		enrol_as(l, subject, face);
	}
	assert_int_equal(gallery_heads_bytes(l->store), 0);
	seed = 1;
	draw(face, USED, &seed);
	expect_found(l, face, "s0");
	/* A head has four bits for each axis, and axes for more than half of the dimensions. */
	least = gallery_heads_bytes(l->store) + PEOPLE * USED / 4;
	until_ns = clock_monotonic_ns() + WAIT_NS;
	while (gallery_heads_bytes(l->store) < least) {
		assert_true(clock_monotonic_ns() < until_ns);
		loopback_tick(l);
	}
	expect_found(l, face, "s0");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		LOOPBACK_TEST(test_are_made_after_a_search),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("heads", tests, NULL, NULL);
}
