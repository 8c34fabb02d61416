/* Tier: full */
/*
 * A key rotation keeps the rows of a gallery in order, whichever of them are deleted. A gallery
 * that an earlier version left out of order can be read, and is repaired when the store is opened.
 *
 * The linker wraps five functions, so that the test can play the upkeep of version 1.0.0 and
 * interrupt a repair. e2e/released_rotation_test.py has a store that the release wrote
 * itself.
 */
#include "store.h"

#include <limits.h>

#include "planes.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/segments/blocks.h"
#include "store/gallery/segments/order.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/segments/seal.h"
#include "store/gallery/templates/reencode.h"

#define MAP (64 << 20)
/* A segment must be larger than one step of a rotation, or it is never half moved. */
#define SEGMENT 320
#define FIRST   (3 * SEGMENT + 200)
#define PEOPLE  3000

struct people {
	struct test_store s;
	struct pack second;
	bool there[PEOPLE];
	unsigned n, generations;
	uint64_t random;
};

static const uint8_t second_digest[PACK_SHA256_LEN] = {4};

static bool is_released;      /* the store behaves like version 1.0.0 */
static uint64_t released_end; /* the last row of the segment that it moves, or 0 */
static int commits_left = -1; /* until commits fail; negative for never */

#define WRAP(name) __typeof__(name) __real_##name, __wrap_##name
WRAP(order_rows_due);
WRAP(order_admit);
WRAP(catalog_is_ordered);
WRAP(db_commit);
WRAP(blocks_write);

int __wrap_blocks_write(struct db_txn *txn, const struct gallery_record *gallery,
			struct segment *segment, const struct row_facts *facts, const float *floats)
{
	return (is_released ? former_write_planes : __real_blocks_write)(txn, gallery, segment,
									 facts, floats);
}

uint32_t __wrap_order_rows_due(struct db_txn *txn, const struct gallery_record *gallery,
			       uint32_t max)
{
	struct db_each tail;
	uint32_t n = 0;

	if (!is_released)
		return __real_order_rows_due(txn, gallery, max);
	if (!released_end)
		return gallery->tail_rows >= max ? max : 0;
	tail_from(txn, gallery->set, 0, &tail);
	while (db_each_next(&tail) && key_row(tail.key) <= released_end)
		n++;
	db_each_close(&tail);
	return n;
}

int __wrap_order_admit(struct db_txn *txn, const struct gallery_record *gallery,
		       const struct row_facts *facts, uint32_t n)
{
	return is_released ? 0 : __real_order_admit(txn, gallery, facts, n);
}

bool __wrap_catalog_is_ordered(struct db_txn *txn, const struct gallery_record *gallery)
{
	return is_released || __real_catalog_is_ordered(txn, gallery);
}

int __wrap_db_commit(struct db_txn *txn)
{
	if (!commits_left) {
		db_abort(txn);
		return BM_EIO;
	}
	commits_left -= commits_left > 0;
	return __real_db_commit(txn);
}

/* The fault of 1.0.0: a half-moved segment whose first row is deleted counts as finished. */
static bool released_moves_rows(struct db_txn *txn, const struct gallery_record *gallery)
{
	const uint64_t first =
		row_under(rows_first(txn, gallery), row_generation(gallery->next_row));
	struct db_each tail;
	bool seals;

	tail_from(txn, gallery->set, 0, &tail);
	seals = db_each_next(&tail) && key_row(tail.key) > first && gallery->tail_rows >= SEGMENT;
	db_each_close(&tail);
	return reencode_wanted(txn, gallery) && !seals;
}

static int released_move(struct test_store *s, struct db_txn *txn, struct gallery_record *gallery)
{
	struct segment oldest;
	int error;

	if (segment_at_or_after(txn, gallery, 0, &oldest))
		released_end = row_under(oldest.head.last_row, row_generation(gallery->next_row));
	error = reencode_step(s->store, txn, gallery);
	released_end = 0;
	catalog_write(txn, gallery);
	return error;
}

/* One step of upkeep. Returns whether it changed anything. */
static bool step(struct test_store *s)
{
	struct gallery_record gallery;
	struct db_txn txn;
	bool more = true;
	int error;

	assert_int_equal(db_begin_write(s->db, &txn), 0);
	assert_int_equal(catalog_find(&txn, "g", &gallery), 0);
	if (is_released && released_moves_rows(&txn, &gallery))
		error = released_move(s, &txn, &gallery);
	else
		error = gallery_maintain(s->store, &txn, &more);
	if (is_released && error == BM_ECORRUPT) {
		db_abort(&txn);
		return false;
	}
	assert_int_equal(error, 0);
	assert_int_equal(db_commit(&txn), 0);
	return more;
}

static void steps(struct test_store *s, unsigned n)
{
	while (n-- && step(s))
		;
}

static void face_of(unsigned i, char name[16], float face[STORE_DIM])
{
	uint64_t seed = i;

	snprintf(name, 16, "p%u", i);
	test_vector(&seed, face, STORE_DIM);
}

/* Changes the people from first to before end in one transaction; those who fail are left. */
static void change_people(struct people *p, enum gallery_change_kind kind, unsigned first,
			  unsigned end)
{
	float face[STORE_DIM];
	char name[16];
	const struct gallery_change change = {.kind = kind,
					      .gallery = "g",
					      .subject = name,
					      .encounter = {.id = "e", .expires_ms = GALLERY_NEVER},
					      .embedding = face,
					      .dim = STORE_DIM,
					      .digest = kind == GALLERY_STAGE ? second_digest
									      : store_digest};
	struct gallery_outcome outcome;
	struct db_txn txn;

	assert_int_equal(db_begin_write(p->s.db, &txn), 0);
	for (unsigned i = first; i < end && i < p->n; i++) {
		int error;

		if (kind != GALLERY_PUT && !p->there[i])
			continue;
		face_of(i, name, face);
		error = gallery_apply(p->s.store, &txn, &change, &outcome);
		if (is_released && kind == GALLERY_DELETE_SUBJECT && error == BM_ECORRUPT)
			continue; /* it fails before it has changed a record */
		assert_int_equal(error, 0);
		p->there[i] = kind != GALLERY_DELETE_SUBJECT;
	}
	assert_int_equal(db_commit(&txn), 0);
}

static void come(struct people *p, unsigned n)
{
	const unsigned first = p->n;

	p->n = first + n < PEOPLE ? first + n : PEOPLE;
	change_people(p, GALLERY_PUT, first, p->n);
}

static void leave(struct people *p, unsigned first, unsigned n)
{
	change_people(p, GALLERY_DELETE_SUBJECT, first, first + n);
}

static int change_all(struct people *p, enum gallery_change_kind kind)
{
	const struct gallery_change change = {.kind = kind, .gallery = "g", .digest = store_digest};
	struct gallery_outcome outcome;

	return test_apply(&p->s, &change, &outcome);
}

static int rotate(struct people *p)
{
	test_store_generations(&p->s, ++p->generations);
	return change_all(p, GALLERY_ROTATE);
}

static void open_store(struct test_store *s)
{
	test_store_open(s, MAP);
	gallery_store_set_segment_rows(s->store, SEGMENT);
}

static void restart(struct test_store *s)
{
	test_store_close(s);
	open_store(s);
}

static struct people *people_new(uint64_t seed)
{
	struct people *p = calloc(1, sizeof(*p));

	assert_non_null(p);
	p->generations = 1;
	p->random = seed;
	test_store_init(&p->s, MAP);
	gallery_store_set_segment_rows(p->s.store, SEGMENT);
	p->second = p->s.pack;
	memcpy(p->second.digest, second_digest, sizeof(second_digest));
	test_create_gallery(&p->s, "g");
	come(p, FIRST);
	test_maintain(&p->s);
	return p;
}

static void people_free(struct people *p)
{
	test_store_deinit(&p->s);
	free(p);
}

static unsigned draw(struct people *p, unsigned below)
{
	assert_true(below);
	return (unsigned)(test_random(&p->random) % below);
}

static void count_report(void *ctx, const char *text)
{
	(void)text;
	++*(unsigned *)ctx;
}

/* Everybody has their own template, and no erased one is back. Returns the check's reports. */
static unsigned assert_readable(const struct people *p, struct test_store *s)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	uint64_t faults, there = 0;
	unsigned reports = 0;

	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	for (unsigned i = 0; i < p->n; i++) {
		struct gallery_candidate best;
		float face[STORE_DIM];
		uint64_t compared;
		char name[16];

		face_of(i, name, face);
		assert_int_equal(gallery_verify(snapshot, &info, name, &any_reference, face, 0,
						&best, &compared),
				 p->there[i] ? 0 : BM_ENOREFERENCE);
		assert_true(!p->there[i] || best.score > 0.9999f);
		there += p->there[i];
	}
	assert_int_equal(info.encounters, there);
	assert_int_equal(gallery_check(snapshot, count_report, &reports, &faults), 0);
	assert_int_equal(faults, 0);
	gallery_snapshot_close(snapshot);
	return reports;
}

static void assert_whole(const struct people *p, struct test_store *s)
{
	assert_int_equal(assert_readable(p, s), 0);
}

/* Runs the upkeep to its end: the rotation is over, and the tail is short and behind all segments.
 */
static void assert_settles(const struct people *p, struct test_store *s)
{
	struct gallery_record gallery;
	struct segment segment;
	struct db_each tail;
	struct db_txn txn;

	test_maintain(s);
	assert_whole(p, s);
	assert_int_equal(db_begin_read(s->db, &txn), 0);
	assert_int_equal(catalog_find(&txn, "g", &gallery), 0);
	assert_false(reencode_wanted(&txn, &gallery));
	assert_true(gallery.tail_rows < SEGMENT);
	tail_from(&txn, gallery.set, 0, &tail);
	if (db_each_next(&tail))
		assert_false(segment_at_or_after(&txn, &gallery, key_row(tail.key), &segment));
	db_each_close(&tail);
	db_abort(&txn);
}

/* Each pattern is deleted before the rotation, and after each number of its steps. */
static void test_deletions(void **state)
{
	static const struct {
		unsigned first, n;
	} patterns[] = {
		{0, 1},           {SEGMENT - 1, 1},   {SEGMENT, 1},
		{0, SEGMENT},     {SEGMENT, SEGMENT}, {256, SEGMENT - 256},
		{3 * SEGMENT, 1}, {FIRST - 1, 1},     {0, FIRST},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(patterns) / sizeof(*patterns); i++) {
		for (unsigned before = 0; before < 3; before++) {
			struct people *p = people_new(0);

			assert_int_equal(rotate(p), 0);
			steps(&p->s, 2 * before);
			leave(p, patterns[i].first, patterns[i].n);
			for (unsigned n = 0; step(&p->s); n++) {
				if (n < 3)
					come(p, 100);
			}
			assert_settles(p, &p->s);
			people_free(p);
		}
	}
}

/* Enrols, deletes, rotates or does upkeep. Deletions prefer the first rows of segments. */
static void play(struct people *p)
{
	const unsigned what = draw(p, 10);

	if (what < 2) {
		come(p, draw(p, SEGMENT));
	} else if (what < 4) {
		leave(p, draw(p, p->n / SEGMENT) * SEGMENT, 1 + draw(p, 20));
	} else if (what < 5) {
		leave(p, draw(p, p->n), draw(p, SEGMENT + 100));
	} else if (what < 6 && p->generations < 8) {
		int error = rotate(p);

		assert_true(!error || error == BM_EREENCODING);
	} else {
		steps(&p->s, 1 + draw(p, 6));
	}
}

/* A follower is away for several rotations, and does its own upkeep at other times. */
static void test_rotations_in_use(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < 4; seed++) {
		struct people *p = people_new(seed);
		struct test_store follower;

		test_store_copy(&p->s, &follower, MAP);
		gallery_store_set_segment_rows(follower.store, SEGMENT);
		leave(p, 0, 1);
		assert_int_equal(rotate(p), 0);
		for (unsigned round = 0; round < 5; round++) {
			for (unsigned i = 0; i < 8; i++)
				play(p);
			assert_whole(p, &p->s);
			restart(&p->s);
			test_store_generations(&follower, p->generations);
			test_catch_up(&p->s, &follower);
			steps(&follower, draw(p, 8));
			assert_whole(p, &follower);
		}
		assert_settles(p, &p->s);
		assert_settles(p, &follower);
		test_store_deinit(&follower);
		people_free(p);
	}
}

/* A second model is staged during a rotation. Its set becomes the gallery's own and is rotated. */
static void test_second_model(void **state)
{
	struct people *p = people_new(0);

	(void)state;
	leave(p, 0, 1);
	assert_int_equal(rotate(p), 0);
	steps(&p->s, 2);
	gallery_store_set_staged(p->s.store, &p->second);
	assert_int_equal(change_all(p, GALLERY_STAGE_MODEL), 0);
	change_people(p, GALLERY_STAGE, 0, p->n);
	assert_settles(p, &p->s);
	assert_int_equal(change_all(p, GALLERY_CUT_OVER), 0);
	assert_int_equal(change_all(p, GALLERY_DROP_MODEL), 0);
	leave(p, 1, 1);
	assert_int_equal(rotate(p), 0);
	assert_settles(p, &p->s);
	people_free(p);
}

/* Returns what seal_write says to a segment of these rows. */
static int seal_rows(struct people *p, uint64_t first, uint64_t last)
{
	struct gallery_record gallery;
	struct db_txn txn;
	struct seal seal;
	char name[16];
	int error;

	assert_int_equal(seal_init(&seal, 2, STORE_DIM), 0);
	for (; seal.n < 2; seal.n++) {
		seal.facts[seal.n].row = seal.n ? last : first;
		face_of(seal.n, name, seal.floats + seal.n * STORE_DIM);
	}
	assert_int_equal(db_begin_write(p->s.db, &txn), 0);
	assert_int_equal(catalog_find(&txn, "g", &gallery), 0);
	error = seal_write(&txn, &gallery, &seal);
	db_abort(&txn);
	seal_deinit(&seal, STORE_DIM);
	return error;
}

static void test_overlap_is_refused(void **state)
{
	struct people *p = people_new(0);

	(void)state;
	/* The second segment goes, and leaves a gap. */
	leave(p, SEGMENT, SEGMENT);
	test_maintain(&p->s);
	assert_int_equal(seal_rows(p, SEGMENT + 1, 2 * SEGMENT), 0);
	assert_int_equal(seal_rows(p, SEGMENT, 2 * SEGMENT), BM_ECORRUPT);
	assert_int_equal(seal_rows(p, SEGMENT + 1, 2 * SEGMENT + 1), BM_ECORRUPT);
	assert_int_equal(seal_rows(p, 2 * SEGMENT, SEGMENT + 1), BM_ECORRUPT);
	assert_int_equal(seal_rows(p, 5, 6), BM_ECORRUPT);
	assert_int_equal(seal_rows(p, FIRST, FIRST + 1), BM_ECORRUPT);
	assert_int_equal(seal_rows(p, FIRST + 1, FIRST + 2), 0);
	/* Rows that have not moved yet keep their place. */
	assert_int_equal(rotate(p), 0);
	assert_int_equal(seal_rows(p, row_under(SEGMENT + 1, 1), row_under(2 * SEGMENT, 1)), 0);
	assert_int_equal(seal_rows(p, row_under(SEGMENT, 1), row_under(2 * SEGMENT, 1)),
			 BM_ECORRUPT);
	assert_int_equal(seal_rows(p, row_under(FIRST, 1), row_under(FIRST + 1, 1)), BM_ECORRUPT);
	people_free(p);
}

/* Looks at a closed store as --fsck, --backup and --dump do. Returns the check's reports. */
static unsigned assert_readable_closed(struct people *p)
{
	char path[128], message[256];
	unsigned reports;

	test_store_path(&p->s, "store", path);
	assert_int_equal(db_open_reader(path, MAP, &p->s.db, message), 0);
	assert_int_equal(gallery_store_open(p->s.db, p->s.keys, &p->s.pack, &p->s.store), 0);
	reports = assert_readable(p, &p->s);
	test_store_close(&p->s);
	return reports;
}

/* Upgrades a store, with a kill after each commit of the repair. Returns whether it was damaged. */
static bool upgrade(struct people *p)
{
	const struct db_options options = {MAP, DB_SCRUB};
	bool was_damaged, is_done = false;
	char path[128], message[256];

	test_store_path(&p->s, "store", path);
	test_store_close(&p->s);
	is_released = false;
	was_damaged = assert_readable_closed(p);
	for (unsigned kills = 0; !is_done && kills < 3; kills++) {
		assert_int_equal(db_open(path, &options, &p->s.db, message), 0);
		commits_left = 1;
		assert_int_equal(gallery_store_open(p->s.db, p->s.keys, &p->s.pack, &p->s.store),
				 0);
		commits_left = -1;
		test_store_close(&p->s);
		is_done = !assert_readable_closed(p);
	}
	open_store(&p->s);
	assert_whole(p, &p->s);
	return was_damaged;
}

static struct people *released_rotation(uint64_t seed)
{
	struct people *p;

	is_released = true;
	p = people_new(seed);
	leave(p, 0, 1);
	assert_int_equal(rotate(p), 0);
	return p;
}

/* The upgrade comes after each step of the rotation. The third step does the damage. */
static void test_repair_at_every_step(void **state)
{
	(void)state;
	for (unsigned n = 0; n < 10; n++) {
		struct people *p = released_rotation(0);

		steps(&p->s, n);
		assert_int_equal(upgrade(p), n >= 3);
		assert_settles(p, &p->s);
		leave(p, 0, p->n);
		assert_settles(p, &p->s);
		people_free(p);
	}
}

static bool has_unsorted_segment(struct people *p)
{
	struct gallery_record gallery;
	struct segment segment;
	struct db_txn txn;
	bool found = false;

	assert_int_equal(db_begin_read(p->s.db, &txn), 0);
	assert_int_equal(catalog_find(&txn, "g", &gallery), 0);
	for (uint64_t from = 0; segment_at_or_after(&txn, &gallery, from, &segment);
	     from = segment.head.last_row + 1) {
		struct segment_reader reader = segment_reader(&txn, &gallery, &segment);
		struct row_facts facts;
		uint64_t before = 0;

		for (uint32_t i = 0; i < segment.head.rows; i++, before = facts.row) {
			assert_true(segment_facts(&reader, i, &facts));
			found |= facts.row < before;
		}
	}
	db_abort(&txn);
	return found;
}

/* Version 1.0.0 joins the segment that spans the others with its sparse neighbour. */
static void test_repair_after_join(void **state)
{
	struct people *p = released_rotation(0);

	(void)state;
	steps(&p->s, UINT_MAX);
	leave(p, 3 * SEGMENT, 64);
	leave(p, 257, 3 * SEGMENT - 257 - 10);
	steps(&p->s, UINT_MAX);
	assert_true(has_unsorted_segment(p));
	assert_true(upgrade(p));
	assert_false(has_unsorted_segment(p));
	assert_settles(p, &p->s);
	people_free(p);
}

/* The damaged store is used and rotated further. After the repair, 1.0.0 damages it once more. */
static void test_repair_after_use(void **state)
{
	const char *more = getenv("REPAIR_STORES");
	unsigned damaged = 0, stores = more ? (unsigned)atoi(more) : 8;

	(void)state;
	for (uint64_t seed = 0; seed < stores; seed++) {
		struct people *p = released_rotation(seed);

		for (unsigned round = 0; round < 2; round++) {
			is_released = true;
			for (unsigned i = draw(p, 50); i; i--)
				play(p);
			damaged += upgrade(p);
			for (unsigned i = draw(p, 6); i; i--)
				play(p);
			assert_settles(p, &p->s);
			restart(&p->s);
		}
		people_free(p);
	}
	assert_true(damaged >= stores / 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_deletions),
		cmocka_unit_test(test_rotations_in_use),
		cmocka_unit_test(test_second_model),
		cmocka_unit_test(test_overlap_is_refused),
		cmocka_unit_test(test_repair_at_every_step),
		cmocka_unit_test(test_repair_after_join),
		cmocka_unit_test(test_repair_after_use),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("order", tests, NULL, NULL);
}
