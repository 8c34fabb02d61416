/*
 * A store of version 11 is converted to blocks while it is used. Its answers keep their bits, it is
 * whole after each step, and its file hardly grows. Packed records lose nothing.
 */
#define STORE_DIM 144 /* too long to be rounded, like the templates of released stores */
#include "store.h"

#include "planes.h"
#include "store/gallery/records/packed.h"
#include "store/gallery/segments/blocks.h"

#define MAP     (256 << 20)
#define SEGMENT 256
#define PEOPLE  (40 * SEGMENT)

static void face_of(unsigned i, char name[16], float face[STORE_DIM])
{
	uint64_t seed = i;

	snprintf(name, 16, "p%u", i);
	test_vector(&seed, face, STORE_DIM);
}

static void change(struct test_store *s, enum gallery_change_kind kind, unsigned first, unsigned n)
{
	char name[16];
	float face[STORE_DIM];
	const struct gallery_change made = {.kind = kind,
					    .gallery = "g",
					    .subject = name,
					    .embedding = face,
					    .dim = STORE_DIM,
					    .digest = store_digest,
					    .encounter = {.id = "e", .expires_ms = 1000 + kind}};
	struct gallery_outcome outcome;
	struct db_txn txn;

	assert_int_equal(db_begin_write(s->db, &txn), 0);
	for (unsigned i = first; i < first + n; i++) {
		face_of(i, name, face);
		assert_int_equal(gallery_apply(s->store, &txn, &made, &outcome), 0);
	}
	assert_int_equal(db_commit(&txn), 0);
}

static void restart(struct test_store *s)
{
	test_store_close(s);
	test_store_open(s, MAP);
	gallery_store_set_segment_rows(s->store, SEGMENT);
}

/* Each segment becomes planes at once, so the file has few free pages. */
static int init(void **state)
{
	struct test_store *s = *state = malloc(sizeof(*s));
	struct gallery_record gallery;
	struct db_txn txn;

	test_store_init(s, MAP);
	restart(s);
	gallery_store_keep_changes(s->store, false);
	test_create_gallery(s, "g");
	for (unsigned i = 0; i < PEOPLE; i += SEGMENT) {
		change(s, GALLERY_PUT, i, SEGMENT);
		test_maintain(s);
		assert_int_equal(db_begin_write(s->db, &txn), 0);
		assert_int_equal(catalog_find(&txn, "g", &gallery), 0);
		former_segments(&txn, &gallery);
		assert_int_equal(db_commit(&txn), 0);
	}
	assert_int_equal(db_begin_write(s->db, &txn), 0);
	former_store(&txn);
	assert_int_equal(db_commit(&txn), 0);
	restart(s);
	return 0;
}

static bool step(struct test_store *s)
{
	struct db_txn txn;
	bool more;

	assert_int_equal(db_begin_write(s->db, &txn), 0);
	assert_int_equal(gallery_maintain(s->store, &txn, &more), 0);
	assert_int_equal(db_commit(&txn), 0);
	return more;
}

struct state {
	uint64_t left, rows_sum, answer;
};

/* The answer is a checksum of the candidates of two searches, one in each mode. */
static struct state look(struct test_store *s)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	struct state state = {0};
	struct arena arena;
	float face[STORE_DIM];
	char name[16];

	arena_init(&arena, 1 << 20);
	face_of(PEOPLE / 2, name, face);
	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	assert_int_equal(gallery_rows_to_convert(snapshot, &info, &state.left), 0);
	for (int fast = 0; fast < 2; fast++) {
		struct gallery_search search = {.probe = face,
						.dim = STORE_DIM,
						.threshold = fast ? 0.6f : 0.2f,
						.max_candidates = 256,
						.fast = fast,
						.arena = &arena};

		gallery_identify(snapshot, &info, (struct gallery_search *[]){&search}, 1, NULL);
		assert_int_equal(search.error, 0);
		assert_true(search.result.n >= (fast ? 1 : 30));
		for (size_t i = 0; i < search.result.n; i++)
			state.answer =
				3 * state.answer + search.result.candidates[i].row +
				bytes_checksum(&search.result.candidates[i].score, sizeof(float));
	}
	state.rows_sum = info.rows_sum;
	gallery_snapshot_close(snapshot);
	arena_deinit(&arena);
	return state;
}

static uint64_t file_bytes(struct test_store *s)
{
	struct db_stat stat;

	assert_int_equal(db_stat(s->db, &stat), 0);
	return stat.used_bytes;
}

static void test_answers_stay(void **state)
{
	struct test_store *s = *state;
	const uint64_t bytes = file_bytes(s);
	const struct state before = look(s);

	assert_int_equal(before.left, PEOPLE);
	for (uint64_t left = PEOPLE; left; left -= SEGMENT) {
		struct state now;

		assert_true(step(s));
		restart(s);
		now = look(s);
		assert_int_equal(now.left, left - SEGMENT);
		assert_int_equal(now.answer, before.answer);
		assert_int_equal(now.rows_sum, before.rows_sum);
	}
	test_maintain(s);
	test_check(s, 0);
	assert_true(file_bytes(s) < bytes + bytes / 10);
}

static void test_changes_in_both_layouts(void **state)
{
	struct test_store *s = *state;

	for (unsigned i = 0; step(s); i++) {
		change(s, GALLERY_DELETE_SUBJECT, i, 1);
		change(s, GALLERY_DELETE_SUBJECT, PEOPLE - 1 - i, 1);
		change(s, GALLERY_REVISE, PEOPLE - 2 * SEGMENT + i, 1);
		change(s, GALLERY_PUT, PEOPLE + 10 * i, 10);
		if (i % 16 == 0)
			test_check(s, 0);
	}
	assert_int_equal(look(s).left, 0);
	test_check(s, 0);
}

/* The check finds an erased row that a block still has. */
static void test_erasure_in_a_segment_that_is_half_copied(void **state)
{
	struct test_store *s = *state;
	struct state before;

	gallery_store_set_gentle(s->store, true);
	assert_true(step(s));
	change(s, GALLERY_DELETE_SUBJECT, 0, 1);
	change(s, GALLERY_DELETE_SUBJECT, SEGMENT - 1, 1);
	before = look(s);
	assert_int_equal(before.left, PEOPLE - 2);
	test_check(s, 0);
	restart(s);
	test_maintain(s);
	assert_int_equal(look(s).left, 0);
	assert_int_equal(look(s).answer, before.answer);
	test_check(s, 0);
}

static void test_waits_for_a_long_reader(void **state)
{
	struct test_store *s = *state;
	struct db_txn reader;

	assert_int_equal(db_begin_read(s->db, &reader), 0);
	test_maintain(s);
	assert_in_range(look(s).left, PEOPLE / 2, PEOPLE - 1);
	db_abort(&reader);
	test_maintain(s);
	assert_int_equal(look(s).left, 0);
}

static void test_damaged_segment_stays(void **state)
{
	struct test_store *s = *state;
	struct gallery_record gallery;
	struct segment segment;
	struct db_txn txn;
	uint8_t *facts, *signs;

	assert_int_equal(db_begin_write(s->db, &txn), 0);
	facts = segment_rewrite(&txn, plane_key(1, SEGMENT, PLANE_FACTS, 0),
				SEGMENT * sizeof(struct row_facts));
	assert_non_null(facts);
	facts[0] ^= 1;
	assert_int_equal(db_commit(&txn), 0);
	test_maintain(s);
	assert_int_equal(db_begin_read(s->db, &txn), 0);
	assert_int_equal(catalog_find(&txn, "g", &gallery), 0);
	for (uint64_t row = 1; row <= PEOPLE; row += SEGMENT) {
		assert_true(segment_at_or_after(&txn, &gallery, row, &segment));
		assert_int_equal(segment_has_blocks(&segment), row > 1);
	}
	db_abort(&txn);
	test_check(s, 1);
	/* The check reads the sign bits of a converted segment, too. */
	assert_int_equal(db_begin_write(s->db, &txn), 0);
	signs = segment_rewrite(&txn, plane_key(1, PEOPLE, PLANE_SIGNS, 1),
				blocks_codes_len(&segment, STORE_DIM, PLANE_SIGNS));
	assert_non_null(signs);
	signs[VECTOR_OFFSET] ^= 1;
	assert_int_equal(db_commit(&txn), 0);
	test_check(s, 2);
}

static void assert_packs(const struct stored_encounter *encounter)
{
	uint8_t packed[PACKED_MAX];
	const size_t len = (size_t)(packed_write(encounter, packed) - packed);
	struct stored_encounter back;
	struct bytes in = {packed, len};

	assert_true(len <= PACKED_MAX);
	assert_true(packed_read(&in, &back));
	assert_int_equal(in.len, 0);
	assert_memory_equal(&back, encounter, sizeof(back));
	for (size_t cut = 0; cut < len; cut++) {
		in = (struct bytes){packed, cut};
		assert_false(packed_read(&in, &back));
	}
}

static void test_packed_encounters(void **state)
{
	static const char *const ids[] = {
		"e",
		"0123abcd-ef01-4567-89ab-cdef01234567",
		"0123ABCD-ef01-4567-89ab-cdef01234567",
		"0123abcd-ef01-4567-89ab-cdef0123456",
		"0123abcd-ef01-4567-89ab-cdef012345678",
		"0123abcd0ef01-4567-89ab-cdef01234567",
		"0123456789012345678901234567890123456789012345678901234567890123",
	};
	static const int64_t times[] = {0,         -1,        INT64_C(1798000000000),
					INT64_MIN, INT64_MAX, ENROLMENT_INACTIVE};

	(void)state;
	for (size_t i = 0; i < 7 * 6 * 6 * 2; i++) {
		struct stored_encounter encounter = {.row = i % 5 ? i : UINT64_MAX,
						     .capture = times[i % 6],
						     .expires_ms = times[i / 6 % 6],
						     .enrolment = times[i / 36 % 6]};

		text_store(encounter.id, ids[i % 7], sizeof(encounter.id));
		text_store(encounter.site, i % 3 ? ids[6] : "", sizeof(encounter.site));
		text_store(encounter.type, i % 4 ? ids[6] : "", sizeof(encounter.type));
		if (i >= 7 * 6 * 6) {
			encounter.other_row = UINT64_MAX;
			encounter.other_set = UINT32_MAX;
			encounter.other_recognisability = 0.3f;
		}
		assert_packs(&encounter);
	}
}

#define TEST(name) STORE_TEST(name, init)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_answers_stay),
		TEST(test_changes_in_both_layouts),
		TEST(test_erasure_in_a_segment_that_is_half_copied),
		TEST(test_waits_for_a_long_reader),
		TEST(test_damaged_segment_stays),
		cmocka_unit_test(test_packed_encounters),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("convert", tests, NULL, NULL);
}
