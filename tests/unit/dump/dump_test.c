/*
 * A dump holds what the store holds, and no other stream is accepted: not one that ends early
 * anywhere, nor one with a changed byte anywhere.
 */
#include "store.h"

#include <sys/mman.h>

#include "store/dump/dump.h"

#define SUBJECTS 3
#define NOW_MS   5000
/* Before 1970, where seconds are rounded down and not towards zero. */
#define CAPTURED_MS (-1500)

static void name_of(unsigned n, char out[32])
{
	snprintf(out, 32, "subject-%u", n);
}

static void vector_of(unsigned n, float out[STORE_DIM])
{
	uint64_t seed = n + 1;

	test_vector(&seed, out, STORE_DIM);
}

static void put(struct test_store *s, unsigned n)
{
	struct gallery_change change = {.kind = GALLERY_PUT,
					.gallery = "g",
					.dim = STORE_DIM,
					.digest = store_digest,
					.encounter = {.id = "e",
						      .type = "passport",
						      .site = "lok-ma-chau",
						      .captured_ms = CAPTURED_MS,
						      .enrolled_ms = 2000,
						      .expires_ms = n ? 9000 : GALLERY_NEVER}};
	struct gallery_outcome outcome;
	float vector[STORE_DIM];
	char name[32];

	name_of(n, name);
	vector_of(n, vector);
	change.subject = name;
	change.embedding = vector;
	assert_int_equal(test_apply(s, &change, &outcome), 0);
}

/* The first subject never expires, has a picture, and is under legal hold. */
static void fill(struct test_store *s)
{
	struct gallery_change change = {.kind = GALLERY_KEEP_IMAGE,
					.gallery = "g",
					.subject = "subject-0",
					.encounter = {.id = "e"},
					.image = bytes_of_text("a picture")};
	struct gallery_outcome outcome;

	test_create_gallery(s, "g");
	for (unsigned i = 0; i < SUBJECTS; i++)
		put(s, i);
	assert_int_equal(test_apply(s, &change, &outcome), 0);
	change.kind = GALLERY_HOLD;
	change.matter = "HCAL 12/2026";
	change.now_ms = 3000;
	assert_int_equal(test_apply(s, &change, &outcome), 0);
}

/* The dump of a filled store, in memory alone. */
static uint8_t *make_dump(size_t *len)
{
	struct dump_counts counts;
	struct test_store s;
	uint8_t *dump;
	int fd = memfd_create("dump", MFD_CLOEXEC);

	assert_true(fd >= 0);
	test_store_init(&s, 16 << 20);
	fill(&s);
	assert_int_equal(dump_write(s.store, NOW_MS, fd, &counts), 0);
	assert_int_equal(counts.subjects, SUBJECTS);
	assert_int_equal(counts.images, 1);
	test_store_deinit(&s);
	*len = (size_t)lseek(fd, 0, SEEK_END);
	dump = malloc(*len);
	assert_non_null(dump);
	assert_int_equal(pread(fd, dump, *len, 0), *len);
	close(fd);
	return dump;
}

static int load(struct test_store *s, const uint8_t *dump, size_t len)
{
	int error, fd = memfd_create("dump", MFD_CLOEXEC);
	struct dump_counts counts;

	assert_int_equal(write(fd, dump, len), len);
	assert_int_equal(lseek(fd, 0, SEEK_SET), 0);
	error = dump_load(s->store, s->db, NOW_MS, 1000, fd, &counts);
	close(fd);
	return error;
}

static void check_subject(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			  unsigned n, struct arena *arena)
{
	struct gallery_candidate best;
	struct gallery_subject found;
	float vector[STORE_DIM];
	uint64_t compared;
	char name[32];

	name_of(n, name);
	vector_of(n, vector);
	assert_int_equal(gallery_subject(snapshot, gallery, name, arena, &found), 0);
	assert_int_equal(found.n, 1);
	assert_string_equal(found.encounters->type, "passport");
	assert_string_equal(found.encounters->site, "lok-ma-chau");
	assert_true(found.encounters->captured_ms == CAPTURED_MS);
	assert_true(found.encounters->enrolled_ms == 2000);
	assert_true(found.encounters->expires_ms == (n ? 9000 : GALLERY_NEVER));
	assert_int_equal(found.is_held, !n);
	assert_int_equal(gallery_verify(snapshot, gallery, name, &any_reference, vector, NOW_MS,
					&best, &compared),
			 0);
	assert_true(best.score > 0.99999f);
}

static void test_loaded_whole(void **state)
{
	struct gallery_hold holds[GALLERY_MAX_HOLDS];
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	struct test_store s;
	struct arena arena;
	struct bytes image;
	size_t len, n;
	uint8_t *dump = make_dump(&len);

	(void)state;
	test_store_init(&s, 16 << 20);
	assert_int_equal(load(&s, dump, len), 0);
	test_check(&s, 0);
	arena_init(&arena, 1 << 20);
	assert_int_equal(gallery_snapshot_open(s.store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &gallery), 0);
	for (unsigned i = 0; i < SUBJECTS; i++)
		check_subject(snapshot, &gallery, i, &arena);
	assert_int_equal(gallery_holds(snapshot, &gallery, "subject-0", holds, &n), 0);
	assert_int_equal(n, 1);
	assert_string_equal(holds[0].matter, "HCAL 12/2026");
	assert_int_equal(holds[0].placed_ms, 3000);
	assert_int_equal(gallery_image(snapshot, &gallery, "subject-0", "e", &arena, &image), 0);
	assert_int_equal(image.len, strlen("a picture"));
	assert_memory_equal(image.data, "a picture", image.len);
	gallery_snapshot_close(snapshot);
	arena_deinit(&arena);
	/* The names are taken now. */
	assert_int_equal(load(&s, dump, len), BM_EEXISTS);
	test_store_deinit(&s);
	free(dump);
}

static void change_models(struct test_store *s, enum gallery_change_kind kind)
{
	const struct gallery_change change = {.kind = kind, .digest = store_digest, .now_ms = 1};
	struct gallery_outcome outcome;

	assert_int_equal(test_apply(s, &change, &outcome), 0);
}

/* After another model has taken over, the same two packs can read the dump. */
static void test_loaded_with_either_pack(void **state)
{
	struct dump_counts counts;
	struct test_store s, loaded;
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	struct pack next;
	int fd = memfd_create("dump", MFD_CLOEXEC);

	(void)state;
	test_store_init(&s, 16 << 20);
	test_store_init(&loaded, 16 << 20);
	next = s.pack;
	next.dim = 2 * STORE_DIM;
	next.digest[0]++;
	gallery_store_set_staged(s.store, &next);
	change_models(&s, GALLERY_STAGE_MODEL);
	change_models(&s, GALLERY_CUT_OVER);
	change_models(&s, GALLERY_DROP_MODEL);
	test_create_gallery(&s, "g");
	test_create_gallery(&s, "h");
	assert_int_equal(dump_write(s.store, NOW_MS, fd, &counts), 0);
	assert_int_equal(lseek(fd, 0, SEEK_SET), 0);
	assert_int_equal(dump_load(loaded.store, loaded.db, NOW_MS, 1000, fd, &counts), BM_EMODEL);
	gallery_store_set_staged(loaded.store, &next);
	assert_int_equal(lseek(fd, 0, SEEK_SET), 0);
	assert_int_equal(dump_load(loaded.store, loaded.db, NOW_MS, 1000, fd, &counts), 0);
	assert_int_equal(counts.galleries, 2);
	assert_int_equal(gallery_snapshot_open(loaded.store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "h", &gallery), 0);
	assert_memory_equal(gallery.digest, next.digest, sizeof(next.digest));
	gallery_snapshot_close(snapshot);
	test_store_deinit(&loaded);
	test_store_deinit(&s);
	close(fd);
}

static void assert_refused(const uint8_t *dump, size_t len)
{
	struct test_store s;

	test_store_init(&s, 16 << 20);
	assert_int_not_equal(load(&s, dump, len), 0);
	test_store_deinit(&s);
}

static void test_cut_or_changed_anywhere(void **state)
{
	size_t len, step;
	uint8_t *dump = make_dump(&len);

	(void)state;
	step = len / 40;
	for (size_t at = 0; at < len; at += step) {
		assert_refused(dump, at);
		dump[at] ^= 0x10;
		assert_refused(dump, len);
		dump[at] ^= 0x10;
	}
	assert_refused(dump, len - 1);
	dump[len - 1] ^= 1;
	assert_refused(dump, len);
	free(dump);
}

/* Of what is held, and not of how it lies in the file: segments, and rows that went. */
static void test_digest(void **state)
{
	uint8_t first[DUMP_SHA256_LEN], second[DUMP_SHA256_LEN];
	struct changes_place place;
	struct test_store a, b;

	(void)state;
	test_store_init(&a, 64 << 20);
	test_store_init(&b, 64 << 20);
	fill(&a);
	fill(&b);
	for (unsigned i = SUBJECTS; i < 200; i++) {
		put(&a, i);
		put(&b, i);
	}
	test_maintain(&a);
	assert_int_equal(dump_digest(a.store, first, &place), 0);
	assert_int_equal(place.sequence, 200 + 3);
	assert_int_equal(dump_digest(b.store, second, &place), 0);
	assert_memory_equal(first, second, sizeof(first));
	put(&b, 200);
	assert_int_equal(dump_digest(b.store, second, &place), 0);
	assert_memory_not_equal(first, second, sizeof(first));
	test_store_deinit(&a);
	test_store_deinit(&b);
}

static void put_with_portrait(struct test_store *s, unsigned n)
{
	static uint8_t portrait[24000];
	char name[32];
	const struct gallery_change change = {.kind = GALLERY_KEEP_IMAGE,
					      .gallery = "g",
					      .subject = name,
					      .encounter = {.id = "e"},
					      .image = {portrait, sizeof(portrait)}};
	struct gallery_outcome outcome;

	name_of(n, name);
	memset(portrait, (int)n, sizeof(portrait));
	put(s, n);
	assert_int_equal(test_apply(s, &change, &outcome), 0);
}

static void check_portraits(struct test_store *s, unsigned people)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	struct arena arena = {0};
	struct bytes portrait;
	char name[32];

	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &gallery), 0);
	for (unsigned n = 0; n < people; n++) {
		name_of(n, name);
		assert_int_equal(gallery_image(snapshot, &gallery, name, "e", &arena, &portrait),
				 0);
		assert_int_equal(portrait.data[portrait.len - 1], n);
		arena_reset(&arena);
	}
	gallery_snapshot_close(snapshot);
}

/* The portraits fill several runs of the sorter. An open reader counts the commits. */
static void test_portraits_share_commits(void **state)
{
	const unsigned people = 250;
	const int fd = memfd_create("dump", MFD_CLOEXEC);
	struct test_store *s = *state, loaded;
	struct dump_counts counts;
	struct db_txn reader;
	struct db_stat stat;

	for (unsigned n = 0; n < people; n++)
		put_with_portrait(s, n);
	assert_int_equal(dump_write(s->store, NOW_MS, fd, &counts), 0);
	assert_int_equal(lseek(fd, 0, SEEK_SET), 0);
	test_store_init(&loaded, 64 << 20);
	assert_int_equal(db_begin_read(loaded.db, &reader), 0);
	assert_int_equal(dump_load(loaded.store, loaded.db, NOW_MS, 10, fd, &counts), 0);
	assert_int_equal(db_stat(loaded.db, &stat), 0);
	db_abort(&reader);
	assert_in_range(stat.oldest_reader, 2, 10);
	check_portraits(&loaded, people);
	test_check(&loaded, 0);
	test_store_deinit(&loaded);
	close(fd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_loaded_whole),
		cmocka_unit_test(test_loaded_with_either_pack),
		cmocka_unit_test(test_digest),
		STORE_TEST(test_portraits_share_commits, test_gallery_setup),
		cmocka_unit_test(test_cut_or_changed_anywhere),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("dump", tests, NULL, NULL);
}
