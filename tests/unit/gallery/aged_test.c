/* A store with many scattered free pages, and templates whose blocks are longer than a page. */
#define STORE_DIM 512
#include "store.h"

#include "scatter.h"
#include "store/db/dirty.h"
#include "store/db/env.h"

#define PEOPLE     200
#define FREE_PAGES 20000
#define PICTURE    60000

static void change(struct test_store *s, enum gallery_change_kind kind, uint64_t person)
{
	static const uint8_t picture[PICTURE];
	struct gallery_outcome outcome;
	float face[STORE_DIM];
	char subject[32];
	struct gallery_change write = {.kind = kind, .gallery = "g", .subject = subject};

	snprintf(subject, sizeof(subject), "%u", (unsigned)person);
	test_vector(&person, face, STORE_DIM);
	if (kind != GALLERY_DELETE_SUBJECT)
		write.encounter =
			(struct gallery_encounter){.id = "e", .expires_ms = GALLERY_NEVER};
	if (kind == GALLERY_KEEP_IMAGE)
		write.image = (struct bytes){picture, sizeof(picture)};
	if (kind == GALLERY_PUT) {
		write.embedding = face;
		write.dim = STORE_DIM;
		write.digest = store_digest;
	}
	assert_int_equal(test_apply(s, &write, &outcome), 0);
}

static bool is_found(struct test_store *s, uint64_t person)
{
	float face[STORE_DIM];
	struct arena arena;
	struct db_txn txn;
	struct gallery_info gallery;
	struct gallery_search search = {.probe = face,
					.dim = STORE_DIM,
					.threshold = 0.99f,
					.max_candidates = 2,
					.fast = person % 2,
					.arena = &arena};

	test_vector(&(uint64_t){person}, face, STORE_DIM);
	arena_init(&arena, 16 << 20);
	assert_int_equal(db_begin_write(s->db, &txn), 0);
	assert_int_equal(gallery_find_in(&txn, "g", &gallery), 0);
	gallery_identify(gallery_snapshot_of(s->store, &txn, &arena), &gallery,
			 (struct gallery_search *[]){&search}, 1, NULL);
	assert_int_equal(search.error, 0);
	assert_null(txn.joined);
	db_abort(&txn);
	for (size_t i = 0; i < search.result.n; i++)
		assert_int_equal(strtoul(search.result.candidates[i].subject, NULL, 10), person);
	arena_deinit(&arena);
	return search.result.n;
}

static uint64_t file_size(struct test_store *s)
{
	struct db_stat stat;

	assert_int_equal(db_stat(s->db, &stat), 0);
	return stat.used_bytes;
}

/* The free pages have no long run, so a write that needed one would make the file longer. */
static void test_no_write_needs_a_run(void **state)
{
	struct test_store *s = *state;
	const uint64_t size = file_size(s);

	for (uint64_t i = 0; i < PEOPLE; i++)
		change(s, GALLERY_PUT, i);
	for (uint64_t i = 0; i < PEOPLE; i += 20)
		change(s, GALLERY_KEEP_IMAGE, i);
	test_maintain(s);
	for (uint64_t i = 0; i < PEOPLE; i++) {
		assert_true(is_found(s, i));
		if (i % 3)
			change(s, GALLERY_DELETE_SUBJECT, i);
	}
	test_maintain(s);
	for (uint64_t i = 0; i < PEOPLE; i++)
		assert_int_equal(is_found(s, i), i % 3 == 0);
	test_check(s, 0);
	assert_int_equal(file_size(s), size);
}

static void test_long_work_ends_before_its_freed_pages_need_a_run(void **state)
{
	struct test_store *s = *state;
	const uint64_t size = file_size(s);
	struct db_each each;
	struct db_txn txn;
	size_t n = 0;

	assert_int_equal(db_begin_write(s->db, &txn), 0);
	db_each_open_all(&txn, DB_RATES, &each);
	for (; !db_has_freed_enough(&txn) && db_each_next_key(&each); n++)
		db_cursor_delete(&each.cursor);
	db_each_close(&each);
	assert_int_equal(db_commit(&txn), 0);
	assert_in_range(n, 300, 500);
	assert_int_equal(file_size(s), size);
}

static void test_galleries_grow_in_a_file_that_fills_its_map(void **state)
{
	struct test_store *s = *state;
	const uint64_t size = file_size(s);
	struct db_room room;

	test_store_close(s);
	test_store_open(s, size);
	db_room(s->db, &room);
	assert_true(room.map.left >= room.map.reserve);
	change(s, GALLERY_PUT, PEOPLE);
	change(s, GALLERY_KEEP_IMAGE, PEOPLE);
}

static int setup(void **state)
{
	struct test_store *s = *state = malloc(sizeof(*s));

	assert_non_null(s);
	assert_int_equal(score_init(NULL), 0);
	test_store_init(s, 256 << 20);
	test_create_gallery(s, "g");
	return scatter_free_pages(s->db, FREE_PAGES);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_no_write_needs_a_run),
		cmocka_unit_test(test_long_work_ends_before_its_freed_pages_need_a_run),
		cmocka_unit_test(test_galleries_grow_in_a_file_that_fills_its_map),
	};

	return cmocka_run_group_tests_name("aged", tests, setup, test_store_teardown);
}
