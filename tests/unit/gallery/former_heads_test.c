/*
 * Longer templates can have stored heads of 128 elements, which keep their format. The release
 * ecd608f wrote the store beside this file: this program, built there, does so if it gets a path.
 */
#define STORE_DIM 160

#include "store.h"

#include <zlib.h>

#include "store/gallery/records/catalog.h"
#include "store/gallery/segments/heads_store.h"

#define FORMER  "tests/unit/gallery/former_heads.mdb.gz"
#define SEGMENT 66 /* rows, so that a segment has a second block */
#define PEOPLE  (8 * SEGMENT)
#define USED    142 /* of the dimensions; this gives 127 axes */
#define AXES    127

static const atomic_bool never;
static struct test_store s;
static float templates[PEOPLE][STORE_DIM];

static void draw_templates(void)
{
	uint64_t random = 1;

	for (size_t i = 0; i < PEOPLE; i++)
		test_vector(&random, templates[i], USED);
}

static void change(struct db_txn *txn, enum gallery_change_kind kind, size_t person)
{
	struct gallery_outcome outcome;
	char subject[24];
	const struct gallery_change made = {.kind = kind,
					    .gallery = "g",
					    .subject = subject,
					    .dim = STORE_DIM,
					    .digest = store_digest,
					    .embedding = templates[person],
					    .encounter = {.id = "e", .expires_ms = GALLERY_NEVER}};

	snprintf(subject, sizeof(subject), "%zu", person);
	assert_int_equal(txn ? gallery_apply(s.store, txn, &made, &outcome)
			     : test_apply(&s, &made, &outcome),
			 0);
}

/* Returns the number of people whom a person's own face finds. */
static size_t count_found(size_t person, bool bulk)
{
	struct arena arena;
	struct gallery_search search = {.probe = templates[person],
					.dim = STORE_DIM,
					.threshold = 0.99f,
					.max_candidates = 5,
					.bulk = bulk,
					.arena = &arena};
	struct gallery_snapshot *snapshot;
	struct gallery_info info;

	arena_init(&arena, 1 << 20);
	assert_int_equal(gallery_snapshot_open(s.store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	gallery_identify(snapshot, &info, (struct gallery_search *[]){&search}, 1, NULL);
	assert_int_equal(search.error, 0);
	gallery_snapshot_close(snapshot);
	arena_deinit(&arena);
	return search.result.n;
}

/* zlib reads either kind of file, and the mode "wT" writes a plain one. */
static void copy_file(const char *from, const char *to, const char *mode)
{
	gzFile in = gzopen(from, "r"), out = gzopen(to, mode);
	char buffer[4096];
	int len;

	assert_true(in && out);
	while ((len = gzread(in, buffer, sizeof(buffer))) > 0)
		assert_int_equal(gzwrite(out, buffer, (unsigned)len), len);
	assert_int_equal(len, 0);
	assert_int_equal(gzclose(in), Z_OK);
	assert_int_equal(gzclose(out), Z_OK);
}

static void write_store(const char *to)
{
	const struct changes_limits none = {0};
	struct db_txn txn;
	bool more = true;
	char path[128];

	test_store_init(&s, 64 << 20);
	gallery_store_set_segment_rows(s.store, SEGMENT);
	test_create_gallery(&s, "g");
	assert_int_equal(db_begin_write(s.db, &txn), 0);
	for (size_t i = 0; i < PEOPLE; i++) {
		change(&txn, GALLERY_PUT, i);
		assert_int_equal(gallery_maintain(s.store, &txn, &more), 0);
		assert_int_equal(changes_prune(&txn, &none, 2000, UINT32_MAX), 0);
	}
	assert_int_equal(db_commit(&txn), 0);
	assert_int_equal(count_found(0, true), 1);
	assert_int_equal(s.store->heads->axes.n, AXES);
	test_maintain(&s);
	test_store_close(&s);
	test_store_path(&s, "store/data.mdb", path);
	copy_file(path, to, "w9");
	test_store_remove(&s);
}

static void open_store(void)
{
	test_store_open(&s, 64 << 20);
	gallery_store_set_segment_rows(s.store, SEGMENT);
}

/* Returns whether the stored head of a person has anything, by the layout of that release. */
static bool has_stored_head(size_t person)
{
	_Alignas(CODE_ALIGN) uint8_t plane[2][64 * 66];
	const size_t at = person % SEGMENT;
	struct gallery_record gallery;
	struct segment segment;
	struct db_txn txn;
	unsigned any = 0;

	assert_int_equal(db_begin_read(s.db, &txn), 0);
	assert_int_equal(catalog_find(&txn, "g", &gallery), 0);
	assert_true(segment_at_or_after(&txn, &gallery, person + 1, &segment));
	assert_true(heads_store_read(&txn, s.store->heads, &gallery, &segment, *plane));
	db_abort(&txn);
	for (size_t i = 2 * (at % 64); i < sizeof(*plane); i += 128)
		any |= plane[at / 64][i] | plane[at / 64][i + 1];
	return any;
}

/* The first search loads the heads. Nothing computes any, so they are those of the file. */
static void assert_found(size_t erased_every)
{
	for (size_t i = 0; i < PEOPLE; i++) {
		const bool is_there = !erased_every || i % erased_every;

		assert_int_equal(count_found(i, false), is_there);
		assert_int_equal(has_stored_head(i), is_there);
	}
	assert_int_equal(s.store->heads->axes.n, AXES);
	assert_int_equal(s.store->heads->bytes, 8 * 2 * 64 * 66);
	assert_false(s.store->heads->has_unsaved);
}

static void are_searched_and_erased(void **state)
{
	char path[128];

	(void)state;
	test_store_init(&s, 64 << 20);
	test_store_close(&s);
	test_store_path(&s, "store/data.mdb", path);
	copy_file(FORMER, path, "wT");
	open_store();
	assert_found(0);
	for (size_t i = 0; i < PEOPLE; i += 5)
		change(NULL, GALLERY_DELETE_SUBJECT, i);
	assert_found(5);
	gallery_keep_heads(s.store, &never);
	assert_found(5);
	test_store_close(&s);
	open_store();
	assert_found(5);
	test_check(&s, 0);
	test_store_deinit(&s);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(are_searched_and_erased)};

	if (score_init(NULL))
		return 1;
	draw_templates();
	if (argc < 2)
		return cmocka_run_group_tests_name("heads of a former release", tests, NULL, NULL);
	write_store(argv[1]);
	return 0;
}
