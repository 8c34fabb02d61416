/* The spellings of ids from before a gallery's rule are found in steps, by each store itself. */
#include "store.h"

#include "store/gallery/records/record.h"

#define MAP    (256 << 20)
#define PEOPLE 1000

/* Enrols the subjects for which name writes an id. */
static void fill(struct test_store *s, void (*name)(unsigned i, char out[32]))
{
	char subject[32];
	float face[STORE_DIM];
	const struct gallery_change put = {.kind = GALLERY_PUT,
					   .gallery = "g",
					   .subject = subject,
					   .embedding = face,
					   .dim = STORE_DIM,
					   .digest = store_digest,
					   .encounter = {.id = "e", .expires_ms = GALLERY_NEVER}};
	struct gallery_outcome outcome;
	struct db_txn txn;
	uint64_t seed = 1;

	test_store_init(s, MAP);
	test_create_gallery(s, "g");
	assert_int_equal(db_begin_write(s->db, &txn), 0);
	for (unsigned i = 0; i < PEOPLE; i++) {
		name(i, subject);
		test_vector(&seed, face, STORE_DIM);
		assert_int_equal(gallery_apply(s->store, &txn, &put, &outcome), 0);
	}
	assert_int_equal(db_commit(&txn), 0);
}

static void set_rule(struct test_store *s, const char *ignored)
{
	struct id_rule rule = {.letter_case = ID_RULE_UPPER};
	const struct gallery_change change = {.kind = GALLERY_SET_ID_RULE,
					      .gallery = "g",
					      .image = {(const uint8_t *)&rule, sizeof(rule)}};
	struct gallery_outcome outcome;

	snprintf(rule.ignored, sizeof(rule.ignored), "%s", ignored);
	assert_int_equal(test_apply(s, &change, &outcome), 0);
}

/* Only the length of the spellings stays valid. */
static struct gallery_ids ids_of(struct test_store *s)
{
	struct gallery_ids ids;
	struct db_txn txn;

	assert_int_equal(db_begin_read(s->db, &txn), 0);
	assert_int_equal(gallery_ids(&txn, "g", &ids), 0);
	db_abort(&txn);
	return ids;
}

static void name_with_one_odd(unsigned i, char out[32])
{
	snprintf(out, 32, i == 500 ? "a%03u" : i % 2 ? "A-%03u" : "A%03u", i);
}

static void expect_both(struct test_store *s)
{
	const struct gallery_ids ids = ids_of(s);

	assert_false(ids.is_being_read || ids.has_too_many);
	assert_int_equal(ids.spellings.len, sizeof("~###") + sizeof("#-###"));
}

static void test_every_id_is_read(void **state)
{
	const struct record_key key = meta_key("spellings-", 1);
	struct test_store s, follower;
	struct db_txn txn;

	(void)state;
	fill(&s, name_with_one_odd);
	test_store_copy(&s, &follower, MAP);
	gallery_store_set_gentle(s.store, true);
	set_rule(&s, "-");
	assert_true(ids_of(&s).is_being_read);
	test_maintain(&s);
	expect_both(&s);
	test_catch_up(&s, &follower);
	expect_both(&follower);

	/* The store of an earlier version has the rule alone. */
	assert_int_equal(db_begin_write(s.db, &txn), 0);
	assert_true(db_delete(&txn, DB_META, key_bytes(&key)));
	assert_int_equal(db_commit(&txn), 0);
	assert_true(ids_of(&s).is_being_read);
	test_maintain(&s);
	expect_both(&s);

	set_rule(&s, "");
	test_maintain(&s);
	assert_int_equal(ids_of(&s).spellings.len, sizeof("~###"));
	test_store_deinit(&follower);
	test_store_deinit(&s);
}

static void name_in_own_spelling(unsigned i, char out[32])
{
	for (unsigned bit = 0; bit < 16; bit++)
		out[bit] = i >> bit & 1 ? 'a' : 'A';
	out[16] = '\0';
}

static void test_too_many(void **state)
{
	struct test_store s;

	(void)state;
	fill(&s, name_in_own_spelling);
	set_rule(&s, "");
	assert_true(ids_of(&s).has_too_many);
	test_store_deinit(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_id_is_read),
		cmocka_unit_test(test_too_many),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
