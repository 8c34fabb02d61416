/* After a key rotation, the first key opens no picture: kept, of a case, or in the change log. */
#include "store.h"

#include "store/changes/record.h"
#include "store/gallery/maintain.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/sealing.h"

#define PEOPLE      40
#define PICTURE_LEN 20000
#define MAP_SIZE    (64 << 20)
#define CASE        "case-image/1"

struct person {
	char id[16];
	uint8_t picture[PICTURE_LEN];
};

static struct person person_of(int number)
{
	struct person person;

	snprintf(person.id, sizeof(person.id), "p%d", number);
	memset(person.picture, number, sizeof(person.picture));
	return person;
}

static void apply(struct test_store *s, struct gallery_change change)
{
	struct gallery_outcome outcome;

	change.gallery = change.gallery ? change.gallery : "g";
	assert_int_equal(test_apply(s, &change, &outcome), 0);
}

static void enrol(struct test_store *s, int number)
{
	const struct person person = person_of(number);
	uint64_t seed = (uint64_t)number;
	float face[STORE_DIM];
	struct gallery_change change = {.kind = GALLERY_PUT,
					.subject = person.id,
					.encounter.expires_ms = GALLERY_NEVER,
					.embedding = face,
					.dim = STORE_DIM,
					.digest = store_digest};

	test_vector(&seed, face, STORE_DIM);
	strcpy(change.encounter.id, person.id);
	apply(s, change);
	change.kind = GALLERY_KEEP_IMAGE;
	change.image = (struct bytes){person.picture, PICTURE_LEN};
	apply(s, change);
}

static int setup(void **state)
{
	const struct person unknown = person_of(99);

	test_gallery_setup(state);
	test_create_gallery(*state, "other");
	test_store_generations(*state, 2);
	for (int i = 0; i < PEOPLE; i++)
		enrol(*state, i);
	apply(*state, (struct gallery_change){.kind = GALLERY_ITEM,
					      .matter = CASE,
					      .image = {unknown.picture, PICTURE_LEN}});
	return 0;
}

static void rotate(struct test_store *s)
{
	apply(s, (struct gallery_change){.kind = GALLERY_ROTATE});
}

/* Tries the key on a stored value, whatever generation the record names. */
static bool opens(const struct keys *keys, unsigned generation, const struct db_each *each)
{
	static uint8_t plain[2 * PICTURE_LEN];
	const enum db_table table = each->cursor.table;
	const size_t len = PICTURE_LEN + KEYS_SEAL_OVERHEAD;
	struct change_record record;
	struct changes_entry entry;

	if (table != DB_CHANGES)
		return !keys_unseal_in(
			keys, generation, table == DB_ITEMS ? KEYS_ITEM : KEYS_IMAGE, each->key,
			(struct bytes){each->value.data + each->value.len - len, len}, plain);
	assert_int_equal(change_parse(bytes_get_be64(each->key.data), each->value, &record, &entry),
			 0);
	entry.generation = generation;
	return !changes_unseal(keys, &entry, plain);
}

static unsigned count_opened(struct test_store *s, unsigned generation)
{
	static const enum db_table tables[] = {DB_IMAGES, DB_ITEMS, DB_CHANGES};
	struct db_each each;
	struct db_txn txn;
	unsigned n = 0;

	assert_int_equal(db_begin_read(s->db, &txn), 0);
	for (size_t i = 0; i < 3; i++) {
		for (db_each_open_all(&txn, tables[i], &each); db_each_next(&each);)
			n += opens(s->keys, generation, &each);
		db_each_close(&each);
	}
	db_abort(&txn);
	return n;
}

static uint64_t count_left(struct test_store *s)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	uint64_t n;

	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	assert_int_equal(gallery_references_to_reencode(snapshot, &info, &n), 0);
	gallery_snapshot_close(snapshot);
	return n;
}

static void assert_picture(struct test_store *s, const char *gallery, const char *subject,
			   int number)
{
	const struct person person = person_of(number);
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	struct arena arena = {0};
	struct bytes picture;

	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, gallery, &info), 0);
	assert_int_equal(gallery_image(snapshot, &info, subject, person.id, &arena, &picture), 0);
	assert_int_equal(picture.len, PICTURE_LEN);
	assert_memory_equal(picture.data, person.picture, PICTURE_LEN);
	gallery_snapshot_close(snapshot);
	arena_deinit(&arena);
}

static void step_gently(struct test_store *s)
{
	struct db_txn txn;
	bool more;

	gallery_store_set_gentle(s->store, true);
	assert_int_equal(db_begin_write(s->db, &txn), 0);
	assert_int_equal(gallery_maintain(s->store, &txn, &more), 0);
	assert_int_equal(db_commit(&txn), 0);
	assert_true(more);
}

static void rotate_half_of_the_pictures(struct test_store *s)
{
	rotate(s);
	while (count_left(s) > PEOPLE / 4)
		step_gently(s);
}

static void assert_finishes(struct test_store *s)
{
	uint64_t entries = 0, faults = 0;
	struct db_txn txn;

	test_maintain(s);
	assert_int_equal(count_left(s), 0);
	assert_int_equal(count_opened(s, 0), 0);
	test_check(s, 0);
	assert_int_equal(db_begin_read(s->db, &txn), 0);
	assert_int_equal(changes_check(&txn, s->keys, &entries, &faults), 0);
	db_abort(&txn);
	assert_int_equal(faults, 0);
}

static void test_small_steps_through_restarts(void **state)
{
	struct test_store *s = *state;
	unsigned old = count_opened(s, 0);

	assert_true(old > 3 * PEOPLE);
	rotate(s);
	assert_int_equal(count_left(s), PEOPLE);
	for (uint64_t left; (left = count_left(s));) {
		const unsigned before = old;

		step_gently(s);
		test_store_close(s);
		test_store_open(s, MAP_SIZE);
		old = count_opened(s, 0);
		assert_in_range(before - old, 0, PEOPLE / 2);
		assert_true(count_left(s) <= left);
		assert_picture(s, "g", "p7", 7);
	}
	assert_int_equal(old, 0);
	assert_finishes(s);
}

static void test_writes_meanwhile_and_a_follower(void **state)
{
	struct test_store *s = *state, follower;

	test_store_copy(s, &follower, MAP_SIZE);
	rotate_half_of_the_pictures(s);
	enrol(s, PEOPLE);
	apply(s, (struct gallery_change){.kind = GALLERY_DELETE_SUBJECT, .subject = "p1"});
	apply(s,
	      (struct gallery_change){.kind = GALLERY_HOLD, .subject = "p2", .matter = "inquiry"});
	apply(s, (struct gallery_change){.kind = GALLERY_MERGE,
					 .subject = "p3",
					 .to = {.gallery = "g", .subject = "p4"}});
	apply(s, (struct gallery_change){.kind = GALLERY_MOVE,
					 .subject = "p5",
					 .encounter.id = "p5",
					 .to = {.gallery = "other", .subject = "moved"}});
	assert_finishes(s);
	test_catch_up(s, &follower);
	assert_finishes(&follower);
	assert_picture(&follower, "g", "p4", 3);
	assert_picture(&follower, "other", "moved", 5);
	test_store_deinit(&follower);
}

static void test_a_second_rotation_meanwhile(void **state)
{
	rotate_half_of_the_pictures(*state);
	test_store_generations(*state, 3);
	rotate(*state);
	assert_finishes(*state);
	assert_int_equal(count_opened(*state, 1), 0);
}

/* Copies the last record of a table. */
static size_t read_last(struct db_txn *txn, enum db_table table, struct record_key *key,
			uint8_t out[2 * PICTURE_LEN])
{
	struct bytes found, value;
	struct db_cursor cursor;

	db_cursor_open(txn, table, &cursor);
	assert_true(db_cursor_last(&cursor, &found, &value));
	key->len = found.len;
	memcpy(key->data, found.data, found.len);
	memcpy(out, value.data, value.len);
	db_cursor_close(&cursor);
	return value.len;
}

static void test_old_seals_leave_the_file(void **state)
{
	static const enum db_table tables[] = {DB_IMAGES, DB_ITEMS, DB_CHANGES};
	static uint8_t old[3][2 * PICTURE_LEN];
	struct test_store *s = *state;
	struct record_key key;
	struct db_txn txn;

	assert_int_equal(db_begin_read(s->db, &txn), 0);
	for (size_t i = 0; i < 3; i++) {
		read_last(&txn, tables[i], &key, old[i]);
		assert_true(test_file_has(s->db, (struct bytes){old[i] + 1000, 32}));
	}
	db_abort(&txn);
	rotate(s);
	test_maintain(s);
	for (bool more; db_wants_scrub(s->db);)
		assert_int_equal(db_scrub(s->db, &more), 0);
	for (size_t i = 0; i < 3; i++)
		assert_false(test_file_has(s->db, (struct bytes){old[i] + 1000, 32}));
}

static void test_a_damaged_picture_and_note(void **state)
{
	static uint8_t value[2 * PICTURE_LEN];
	struct test_store *s = *state;
	struct record_key key;
	struct db_txn txn;
	size_t len;

	rotate_half_of_the_pictures(s);
	assert_int_equal(db_begin_write(s->db, &txn), 0);
	len = read_last(&txn, DB_IMAGES, &key, value);
	value[1000] ^= 0xff;
	db_put(&txn, DB_IMAGES, key_bytes(&key), (struct bytes){value, len});
	key = meta_key(SEALING_GALLERY, 1);
	db_put(&txn, DB_META, key_bytes(&key), (struct bytes){value, sizeof(struct sealing_note)});
	assert_int_equal(db_commit(&txn), 0);
	test_maintain(s);
	assert_int_equal(count_left(s), 0);
	assert_int_equal(count_opened(s, 0), 0);
	test_check(s, 1);
}

static void test_a_rotation_of_an_earlier_version(void **state)
{
	const struct record_key note = meta_key(SEALING_STORE, 1);
	struct test_store *s = *state;
	struct store_record record;
	struct db_txn txn;

	rotate(s);
	assert_int_equal(db_begin_write(s->db, &txn), 0);
	sealing_end(&txn, 1);
	db_delete(&txn, DB_META, key_bytes(&note));
	assert_int_equal(catalog_read_store(&txn, &record), 0);
	record.version = 13;
	catalog_write_store(&txn, &record);
	assert_int_equal(db_commit(&txn), 0);
	test_maintain(s);
	assert_true(count_opened(s, 0) > 3 * PEOPLE);
	test_store_close(s);
	test_store_open(s, MAP_SIZE);
	assert_int_equal(count_left(s), PEOPLE / 2);
	assert_finishes(s);
}

static void test_a_deleted_gallery_leaves_its_key_needed(void **state)
{
	struct test_store *s = *state;
	struct gallery_store *store;
	struct keys *first;
	char path[128];

	apply(s, (struct gallery_change){.kind = GALLERY_ROTATE, .gallery = "other"});
	apply(s, (struct gallery_change){.kind = GALLERY_DROP, .gallery = "other"});
	enrol(s, PEOPLE);
	test_store_key(s, "first", 7);
	test_store_path(s, "first", path);
	assert_int_equal(keys_open(path, &first), 0);
	assert_int_equal(gallery_store_open(s->db, first, &s->pack, &store), BM_EKEY);
	keys_close(first);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		STORE_TEST(test_small_steps_through_restarts, setup),
		STORE_TEST(test_writes_meanwhile_and_a_follower, setup),
		STORE_TEST(test_a_second_rotation_meanwhile, setup),
		STORE_TEST(test_old_seals_leave_the_file, setup),
		STORE_TEST(test_a_damaged_picture_and_note, setup),
		STORE_TEST(test_a_rotation_of_an_earlier_version, setup),
		STORE_TEST(test_a_deleted_gallery_leaves_its_key_needed, setup),
	};

	return score_init(NULL) || cmocka_run_group_tests(tests, NULL, NULL);
}
