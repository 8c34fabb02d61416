/* Work follows the galleries that have changed. It does not grow with the others, and forgets none.
 */
#include "store.h"

#include "store/db/journal.h"
#include "store/gallery/changed.h"
#include "store/gallery/lookalikes.h"
#include "store/gallery/models.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/search/outline.h"

#define GALLERIES 60
#define LAST      "g59"
#define MAP       (64 << 20)

static unsigned finds, seeks;

__typeof__(catalog_find) __real_catalog_find, __wrap_catalog_find;
__typeof__(db_cursor_seek) __real_db_cursor_seek, __wrap_db_cursor_seek;

int __wrap_catalog_find(struct db_txn *txn, const char *name, struct gallery_record *out)
{
	finds++;
	return __real_catalog_find(txn, name, out);
}

bool __wrap_db_cursor_seek(struct db_cursor *cursor, struct bytes key, struct bytes *found,
			   struct bytes *value)
{
	seeks++;
	return __real_db_cursor_seek(cursor, key, found, value);
}

static int many_galleries(void **state)
{
	char name[16];

	test_store_setup(state);
	for (int i = 0; i < GALLERIES; i++) {
		snprintf(name, sizeof(name), "g%02d", i);
		test_create_gallery(*state, name);
	}
	test_maintain(*state);
	return 0;
}

static void put_in(struct test_store *s, struct db_txn *txn, const char *gallery, unsigned person)
{
	char name[16];
	float face[STORE_DIM];
	const struct gallery_change change = {
		.kind = GALLERY_PUT,
		.gallery = gallery,
		.subject = name,
		.embedding = face,
		.dim = STORE_DIM,
		.digest = store_digest,
		.encounter = {.id = "e", .expires_ms = GALLERY_NEVER}};
	struct gallery_outcome outcome;
	uint64_t seed = person;

	snprintf(name, sizeof(name), "p%u", person);
	test_vector(&seed, face, STORE_DIM);
	assert_int_equal(gallery_apply(s->store, txn, &change, &outcome), 0);
}

static void put_people(struct test_store *s, const char *gallery, unsigned first, unsigned n)
{
	struct db_txn txn;

	assert_int_equal(db_begin_write(s->db, &txn), 0);
	for (unsigned i = 0; i < n; i++)
		put_in(s, &txn, gallery, first + i);
	assert_int_equal(db_commit(&txn), 0);
}

static void change_last(struct test_store *s, enum gallery_change_kind kind)
{
	const struct gallery_change change = {.kind = kind, .gallery = LAST, .subject = "p0"};
	struct gallery_outcome outcome;

	assert_int_equal(test_apply(s, &change, &outcome), 0);
}

static struct gallery_record last_record(struct test_store *s)
{
	struct gallery_record record;
	struct db_txn txn;

	assert_int_equal(db_begin_read(s->db, &txn), 0);
	assert_int_equal(catalog_find(&txn, LAST, &record), 0);
	db_abort(&txn);
	return record;
}

struct visits {
	unsigned all, changed;
	uint64_t which; /* a bit for each gallery */
	int result;
};

static int count_visit(void *ctx, const char *gallery, bool has_changed)
{
	struct visits *visits = ctx;

	visits->all++;
	visits->changed += has_changed;
	visits->which |= UINT64_C(1) << strtoul(gallery + 1, NULL, 10);
	return visits->result;
}

static struct visits walk_once(struct test_store *s, struct changed_walk *walk, unsigned in_turn,
			       int result)
{
	struct visits visits = {.result = result};
	struct db_txn txn;

	assert_int_equal(db_begin_read(s->db, &txn), 0);
	assert_int_equal(changed_visit(walk, &txn, in_turn, count_visit, &visits), result);
	db_abort(&txn);
	return visits;
}

static void test_a_walk_visits_what_has_changed(void **state)
{
	struct test_store *s = *state;
	struct changed_walk walk = {0};
	uint64_t had_turn = 0;
	struct db_txn txn;

	assert_int_equal(walk_once(s, &walk, 0, 0).all, GALLERIES);
	assert_int_equal(walk_once(s, &walk, 0, 0).all, 0);
	for (unsigned i = 0; i < 6; i++)
		put_people(s, i % 2 ? "g01" : "g02", i, 1);
	assert_int_equal(walk_once(s, &walk, 0, BM_EIO).all, 1);
	assert_int_equal(walk_once(s, &walk, 0, 0).changed, 2);
	assert_int_equal(walk_once(s, &walk, 0, 0).all, 0);

	/* A walk before the commit does not see the change, so the next one comes again. */
	assert_int_equal(db_begin_write(s->db, &txn), 0);
	put_in(s, &txn, "g03", 0);
	(void)walk_once(s, &walk, 0, 0);
	assert_int_equal(db_commit(&txn), 0);
	assert_int_equal(walk_once(s, &walk, 0, 0).which, 1 << 3);

	change_last(s, GALLERY_DROP);
	assert_int_equal(walk_once(s, &walk, 0, 0).which, UINT64_C(1) << (GALLERIES - 1));
	for (unsigned i = 0; i < GALLERIES / 10; i++) {
		const struct visits visits = walk_once(s, &walk, 10, 0);

		assert_in_range(visits.all, 1, 10);
		had_turn |= visits.which;
	}
	assert_int_equal(had_turn, (UINT64_C(1) << (GALLERIES - 1)) - 1);
}

/* The journal overflows within one transaction, during which a walk begins anew. */
static void test_a_walk_that_falls_behind_visits_all(void **state)
{
	struct test_store *s = *state;
	struct changed_walk walk = {0};
	struct db_txn txn;
	char name[16];

	(void)walk_once(s, &walk, 0, 0);
	assert_int_equal(db_begin_write(s->db, &txn), 0);
	put_in(s, &txn, "g07", 0);
	for (unsigned i = 0; i < DB_JOURNAL_ENTRIES; i++) {
		snprintf(name, sizeof(name), "g0-%u", i);
		db_journal_add(&txn, bytes_of_text(name));
	}
	(void)walk_once(s, &walk, 0, 0);
	assert_int_equal(db_commit(&txn), 0);
	walk.has_gap = false;
	assert_true(walk_once(s, &walk, 0, 0).which & 1 << 7);
	assert_true(walk.has_gap);
	assert_int_equal(walk_once(s, &walk, 0, 0).all, 0);
}

static void test_upkeep_reads_few_galleries(void **state)
{
	struct test_store *s = *state;

	put_people(s, LAST, 0, 1);
	finds = seeks = 0;
	test_maintain(s);
	assert_in_range(finds + seeks, 1, GALLERIES - 1);
}

static void test_upkeep_is_not_forgotten(void **state)
{
	struct test_store *s = *state, follower;
	struct db_txn txn;
	bool more = true;

	test_store_copy(s, &follower, MAP);
	test_maintain(&follower);

	/* It is done to the end, and then undone. */
	put_people(s, LAST, 0, 64);
	assert_int_equal(db_begin_write(s->db, &txn), 0);
	while (more)
		assert_int_equal(gallery_maintain(s->store, &txn, &more), 0);
	db_abort(&txn);
	assert_int_equal(last_record(s).segments, 0);
	test_maintain(s);
	assert_int_equal(last_record(s).segments, 1);

	/* The daemon ends before it. */
	put_people(s, LAST, 64, 64);
	test_store_close(s);
	test_store_open(s, MAP);
	test_maintain(s);
	assert_int_equal(last_record(s).segments, 2);

	test_catch_up(s, &follower);
	test_maintain(&follower);
	assert_int_equal(last_record(&follower).segments, 2);
	test_store_deinit(&follower);
}

static void test_a_gallery_of_another_model_is_found_at_once(void **state)
{
	struct test_store *s = *state;
	struct gallery_record record = last_record(s);
	struct gallery_info unfit;
	struct db_txn txn;

	assert_int_equal(models_find_unfit(s->store, &unfit), BM_ENOGALLERY);
	for (int change = 0; change < 2; change++) {
		record.digest[0] ^= 1;
		assert_int_equal(db_begin_write(s->db, &txn), 0);
		catalog_write(&txn, &record);
		assert_int_equal(db_commit(&txn), 0);
		for (int again = 0; again < 2; again++)
			assert_int_equal(models_find_unfit(s->store, &unfit),
					 change ? BM_ENOGALLERY : 0);
	}
}

static size_t count_coded(struct test_store *s, const struct gallery_record *record)
{
	static const struct gallery_rows all = {0, UINT64_MAX};
	struct outline *outline = outline_open(s->store, record);
	struct outline_tail tail;
	struct db_txn txn;
	uint64_t next = 0;

	assert_int_equal(db_begin_read(s->db, &txn), 0);
	assert_int_equal(outline_find_tail(outline, &txn, record, &all, &next, &tail), 0);
	db_abort(&txn);
	outline_close(outline);
	return tail.n;
}

/* No search asks for the outline between the change and the round that has to wipe it. */
static void test_outlines_follow_erasures(void **state)
{
	struct test_store *s = *state;
	const atomic_bool stop = false;
	struct gallery_record record;

	put_people(s, LAST, 0, 3);
	record = last_record(s);
	assert_int_equal(count_coded(s, &record), 0);
	outlines_keep(s->store, &stop);
	assert_int_equal(count_coded(s, &record), 3);
	outlines_keep(s->store, &stop);
	change_last(s, GALLERY_DELETE_SUBJECT);
	outlines_keep(s->store, &stop);
	assert_int_equal(count_coded(s, &record), 2);
}

/* Stores or removes an item that belongs to the people p0 and p1, or to the first of them. */
static void put_item(struct test_store *s, struct db_txn *txn, const char *name, const char *text,
		     size_t n_owners)
{
	uint8_t owners[2][REQUESTS_OWNER_LEN];
	const struct gallery_change change = {.kind = GALLERY_ITEM,
					      .matter = name,
					      .image = bytes_of_text(text),
					      .owners = owners[0],
					      .n_owners = n_owners};
	struct gallery_outcome outcome;

	assert_int_equal(gallery_owner(s->store, txn, LAST, "p0", owners[0]), 0);
	assert_int_equal(gallery_owner(s->store, txn, LAST, "p1", owners[1]), 0);
	assert_int_equal(gallery_apply(s->store, txn, &change, &outcome), 0);
}

static void test_look_alikes_change_their_gallery(void **state)
{
	struct test_store *s = *state;
	struct changed_walk walk = {0};
	struct db_txn txn;

	put_people(s, LAST, 0, 2);
	(void)walk_once(s, &walk, 0, 0);
	for (size_t owners = 2, i = 0; i < 2; i++, owners = 0) {
		assert_int_equal(db_begin_write(s->db, &txn), 0);
		put_item(s, &txn,
			 LOOKALIKES_PREFIX "0123456789abcdef0123456789abcdef0123456789abcdef0123",
			 owners ? "found" : "", owners);
		assert_int_equal(db_commit(&txn), 0);
		assert_int_equal(walk_once(s, &walk, 0, 0).changed, 1);
	}
}

static void put_entries(struct test_store *s, struct db_txn *txn, unsigned n, const char *text)
{
	char name[GALLERY_ITEM_MAX + 1];

	for (unsigned i = 0; i < n; i++) {
		snprintf(name, sizeof(name), "policy/%u", i);
		put_item(s, txn, name, text, *text ? 1 : 0);
	}
}

/* This is what a follower does when a person is erased from many lists. */
static void test_many_items_of_one_person_end_in_linear_time(void **state)
{
	enum { ITEMS = 300 };
	struct test_store *s = *state;
	struct db_txn txn, nested;

	put_people(s, LAST, 0, 2);
	assert_int_equal(db_begin_write(s->db, &txn), 0);
	put_entries(s, &txn, ITEMS, "first");
	/* Changes that an undone write has erased, and later ones, are found all the same. */
	assert_int_equal(db_begin_nested(&txn, &nested), 0);
	put_entries(s, &nested, ITEMS, "");
	db_abort(&nested);
	put_entries(s, &txn, 10, "second");
	seeks = 0;
	put_entries(s, &txn, ITEMS, "");
	assert_in_range(seeks, ITEMS, 30 * ITEMS);
	assert_int_equal(db_count(&txn, DB_CHANGE_OWNERS), 2);
	assert_int_equal(db_commit(&txn), 0);
	test_check(s, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		STORE_TEST(test_a_walk_visits_what_has_changed, many_galleries),
		STORE_TEST(test_a_walk_that_falls_behind_visits_all, many_galleries),
		STORE_TEST(test_upkeep_reads_few_galleries, many_galleries),
		STORE_TEST(test_upkeep_is_not_forgotten, many_galleries),
		STORE_TEST(test_a_gallery_of_another_model_is_found_at_once, many_galleries),
		STORE_TEST(test_outlines_follow_erasures, many_galleries),
		STORE_TEST(test_look_alikes_change_their_gallery, many_galleries),
		STORE_TEST(test_many_items_of_one_person_end_in_linear_time, many_galleries),
	};

	return score_init(NULL) ? 1 : cmocka_run_group_tests_name("changed", tests, NULL, NULL);
}
