/*
 * Items: kept under a name, sealed, replaced and removed, followed by another store, gone with the
 * subjects that they are about, and missed by the check where one is damaged.
 */
#include "store.h"

#include <string.h>

#define MAP (64 << 20)

static const char content[] = "what the service keeps beside the galleries";

static int put(struct test_store *s, const char *name, const char *text)
{
	const struct gallery_change change = {
		.kind = GALLERY_ITEM, .matter = name, .image = bytes_of_text(text), .now_ms = 1};
	struct gallery_outcome outcome;

	return test_apply(s, &change, &outcome);
}

static void assert_item(struct test_store *s, const char *name, const char *expected)
{
	struct arena arena;
	struct bytes found;
	struct db_txn txn;

	arena_init(&arena, 1 << 20);
	assert_int_equal(db_begin_read(s->db, &txn), 0);
	assert_int_equal(gallery_item(s->store, &txn, name, &arena, &found), 0);
	assert_int_equal(found.len, strlen(expected));
	assert_memory_equal(found.data ? (const char *)found.data : "", expected, found.len);
	db_abort(&txn);
	arena_deinit(&arena);
}

static void test_kept(void **state)
{
	struct test_store *s = *state;
	char long_name[GALLERY_ITEM_MAX + 2], path[128];
	uint8_t *data;
	size_t len;

	assert_item(s, "policy/a", "");
	assert_int_equal(put(s, "policy/a", content), 0);
	assert_int_equal(put(s, "policy/b", "first"), 0);
	assert_int_equal(put(s, "policy/b", "second"), 0);
	assert_item(s, "policy/a", content);
	assert_item(s, "policy/b", "second");
	memset(long_name, 'n', sizeof(long_name) - 1);
	long_name[sizeof(long_name) - 1] = '\0';
	assert_int_equal(put(s, long_name, "x"), BM_EINVAL);
	assert_int_equal(put(s, "", "x"), BM_EINVAL);
	assert_int_equal(put(s, "of-no-kind/1", "x"), BM_EINVAL);
	test_store_path(s, "store/data.mdb", path);
	assert_int_equal(file_read(path, MAP, &data, &len), 0);
	assert_null(memmem(data, len, content, strlen(content)));
	free(data);
	test_store_close(s);
	test_store_open(s, MAP);
	assert_item(s, "policy/a", content);
	assert_int_equal(put(s, "policy/a", ""), 0);
	assert_item(s, "policy/a", "");
	test_check(s, 0);
}

static void test_followed(void **state)
{
	struct test_store *s = *state, follower;

	test_store_copy(s, &follower, MAP);
	assert_int_equal(put(s, "policy/a", content), 0);
	assert_int_equal(put(s, "policy/b", "first"), 0);
	test_catch_up(s, &follower);
	assert_item(&follower, "policy/a", content);
	assert_int_equal(put(s, "policy/a", ""), 0);
	assert_int_equal(put(s, "policy/b", "second"), 0);
	test_catch_up(s, &follower);
	assert_item(&follower, "policy/a", "");
	assert_item(&follower, "policy/b", "second");
	test_check(&follower, 0);
	test_store_deinit(&follower);
}

static void test_damage_is_found(void **state)
{
	struct test_store *s = *state;
	struct bytes value;
	struct db_txn txn;
	uint8_t copy[256];

	assert_int_equal(put(s, "policy/a", content), 0);
	assert_int_equal(put(s, "policy/b", content), 0);
	assert_int_equal(db_begin_write(s->db, &txn), 0);
	assert_true(db_get(&txn, DB_ITEMS, bytes_of_text("policy/a"), &value));
	assert_true(value.len <= sizeof(copy));
	memcpy(copy, value.data, value.len);
	/* Whole, but another's. */
	db_put(&txn, DB_ITEMS, bytes_of_text("policy/b"), (struct bytes){copy, value.len});
	assert_int_equal(db_commit(&txn), 0);
	test_check(s, 1);
}

static void enrol(struct test_store *s, const char *subject)
{
	uint64_t seed = 5;
	float v[STORE_DIM];
	const struct gallery_change change = {.kind = GALLERY_PUT,
					      .gallery = "g",
					      .subject = subject,
					      .encounter = {.id = "1", .expires_ms = GALLERY_NEVER},
					      .embedding = v,
					      .dim = STORE_DIM,
					      .digest = store_digest,
					      .now_ms = 1};
	struct gallery_outcome outcome;

	test_vector(&seed, v, STORE_DIM);
	assert_int_equal(test_apply(s, &change, &outcome), 0);
}

static int change_subject(struct test_store *s, enum gallery_change_kind kind, const char *subject)
{
	const struct gallery_change change = {.kind = kind,
					      .gallery = "g",
					      .subject = subject,
					      .matter = kind == GALLERY_HOLD ? "m" : NULL,
					      .now_ms = 1};
	struct gallery_outcome outcome;

	return test_apply(s, &change, &outcome);
}

/* An item about two subjects. */
static void put_about(struct test_store *s, const char *name, const char *text, const char *one,
		      const char *other)
{
	uint8_t owners[2][REQUESTS_OWNER_LEN];
	const struct gallery_change change = {.kind = GALLERY_ITEM,
					      .matter = name,
					      .image = bytes_of_text(text),
					      .owners = owners[0],
					      .n_owners = 2,
					      .now_ms = 1};
	struct gallery_outcome outcome;
	struct db_txn txn;

	assert_int_equal(db_begin_read(s->db, &txn), 0);
	assert_int_equal(gallery_owner(s->store, &txn, "g", one, owners[0]), 0);
	assert_int_equal(gallery_owner(s->store, &txn, "g", other, owners[1]), 0);
	db_abort(&txn);
	assert_int_equal(test_apply(s, &change, &outcome), 0);
}

/* How many changes of the log still have a body. */
static unsigned bodies(struct test_store *s)
{
	struct changes_entry entry;
	struct changes_place head;
	struct db_txn txn;
	unsigned n = 0;

	assert_int_equal(db_begin_read(s->db, &txn), 0);
	assert_int_equal(changes_head(&txn, &head), 0);
	for (uint64_t i = 1; i <= head.sequence; i++) {
		assert_int_equal(changes_get(&txn, i, &entry), 0);
		n += entry.sealed.len != 0;
	}
	db_abort(&txn);
	return n;
}

/* With whichever of its subjects goes first, here and where the log is followed, early or late. */
static void test_gone_with_a_subject(void **state)
{
	struct test_store *s = *state, early, late;

	test_create_gallery(s, "g");
	test_store_copy(s, &early, MAP);
	test_store_copy(s, &late, MAP);
	enrol(s, "ada");
	enrol(s, "bob");
	enrol(s, "eve");
	put_about(s, "case/1", "open", "ada", "bob");
	put_about(s, "case/1", "claimed", "ada", "bob");
	put_about(s, "case/2", "open", "bob", "ada");
	put_about(s, "case/3", "open", "ada", "eve");
	assert_int_equal(put(s, "policies", "stays"), 0);
	test_catch_up(s, &early);
	assert_item(&early, "case/1", "claimed");
	test_check(&early, 0);
	assert_int_equal(change_subject(s, GALLERY_DELETE_SUBJECT, "bob"), 0);
	test_catch_up(s, &early);
	test_catch_up(s, &late);
	for (int i = 0; i < 3; i++) {
		struct test_store *const stores[] = {s, &early, &late};

		assert_item(stores[i], "case/1", "");
		assert_item(stores[i], "case/2", "");
		assert_item(stores[i], "case/3", "open");
		assert_item(stores[i], "policies", "stays");
		test_check(stores[i], 0);
	}
	/* The gallery, two subjects, one item about them, the policy, and three removals. */
	assert_int_equal(bodies(s), 8);
	test_store_deinit(&early);
	test_store_deinit(&late);
}

static int change_gallery(struct test_store *s, enum gallery_change_kind kind, const char *name)
{
	const struct gallery_change change = {.kind = kind, .gallery = name, .now_ms = 1};
	struct gallery_outcome outcome;

	return test_apply(s, &change, &outcome);
}

/* What is about a gallery itself. */
static void put_about_gallery(struct test_store *s, const char *name, const char *gallery)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	const struct gallery_change change = {.kind = GALLERY_ITEM,
					      .matter = name,
					      .image = bytes_of_text("x"),
					      .owners = owner,
					      .n_owners = 1,
					      .now_ms = 1};
	struct gallery_outcome outcome;
	struct db_txn txn;

	assert_int_equal(db_begin_read(s->db, &txn), 0);
	assert_int_equal(gallery_owner(s->store, &txn, gallery, NULL, owner), 0);
	db_abort(&txn);
	assert_int_equal(test_apply(s, &change, &outcome), 0);
}

/* Also what is about people whom it never had, as they cannot be deleted before. */
static void test_gone_with_its_gallery(void **state)
{
	struct test_store *s = *state, early, late;

	test_create_gallery(s, "f");
	test_create_gallery(s, "g");
	test_create_gallery(s, "h");
	test_store_copy(s, &early, MAP);
	test_store_copy(s, &late, MAP);
	put_about(s, "case/1", "open", "nobody", "no one");
	put_about_gallery(s, "calibration/f", "f");
	put_about_gallery(s, "calibration/g", "g");
	put_about_gallery(s, "calibration/h", "h");
	test_catch_up(s, &early);
	assert_item(&early, "case/1", "open");
	assert_int_equal(change_gallery(s, GALLERY_DROP, "g"), 0);
	assert_int_equal(change_gallery(s, GALLERY_CREATE, "g"), 0);
	test_catch_up(s, &early);
	test_catch_up(s, &late);
	for (int i = 0; i < 3; i++) {
		struct test_store *const stores[] = {s, &early, &late};

		assert_item(stores[i], "case/1", "");
		assert_item(stores[i], "calibration/g", "");
		assert_item(stores[i], "calibration/f", "x");
		assert_item(stores[i], "calibration/h", "x");
		test_check(stores[i], 0);
	}
	/* Four galleries, a deletion, and what is about two of them. */
	assert_int_equal(bodies(s), 7);
	test_store_deinit(&early);
	test_store_deinit(&late);
}

static void test_next(void **state)
{
	struct test_store *s = *state;
	char name[GALLERY_ITEM_MAX + 1] = "case/";
	struct db_txn txn;
	bool is_held;

	test_create_gallery(s, "g");
	enrol(s, "ada");
	enrol(s, "bob");
	put_about(s, "case/2", "x", "bob", "eve");
	put_about(s, "case/1", "x", "bob", "ada");
	assert_int_equal(put(s, "case-image/1", "x"), 0);
	assert_int_equal(put(s, "policy/d", "x"), 0);
	assert_int_equal(change_subject(s, GALLERY_HOLD, "ada"), 0);
	assert_int_equal(db_begin_read(s->db, &txn), 0);
	assert_true(gallery_next_item(&txn, "case/", name, &is_held));
	assert_string_equal(name, "case/1");
	assert_true(is_held);
	assert_true(gallery_next_item(&txn, "case/", name, &is_held));
	assert_string_equal(name, "case/2");
	assert_false(is_held);
	assert_false(gallery_next_item(&txn, "case/", name, &is_held));
	db_abort(&txn);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		STORE_TEST(test_kept, test_store_setup),
		STORE_TEST(test_followed, test_store_setup),
		STORE_TEST(test_gone_with_a_subject, test_store_setup),
		STORE_TEST(test_gone_with_its_gallery, test_store_setup),
		STORE_TEST(test_next, test_store_setup),
		STORE_TEST(test_damage_is_found, test_store_setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
