/* A search without a threshold equals brute force, also if the order of rows misleads its guesses.
 */
#define STORE_DIM 128

#include "store.h"

#include <math.h>

#include "crew.h"

#define ROWS   1500
#define PEOPLE 1000
/* Rotation and rounding move a score by less than this. */
#define ROUNDING 1e-5f

static float faces[ROWS][STORE_DIM], cohort[STORE_DIM];

/* The earlier a row is, the more it has of the cohort's face. Only the last 300 have nothing. */
static void enrol_all(struct test_store *s)
{
	struct gallery_outcome outcome;
	uint64_t random = 1;
	struct db_txn txn;

	test_vector(&random, cohort, STORE_DIM);
	assert_int_equal(db_begin_write(s->db, &txn), 0);
	for (int row = 0; row < ROWS; row++) {
		char subject[16];
		struct gallery_change change = {
			.kind = GALLERY_PUT,
			.gallery = "g",
			.subject = subject,
			.embedding = faces[row],
			.dim = STORE_DIM,
			.digest = store_digest,
			.encounter = {.captured_ms = row % 3, .expires_ms = GALLERY_NEVER}};

		test_vector(&random, faces[row], STORE_DIM);
		for (int i = 0; row < ROWS - 300 && i < STORE_DIM; i++)
			faces[row][i] += cohort[i] * 100 / (float)(row + 50);
		assert_int_equal(score_normalise(faces[row], STORE_DIM), 0);
		snprintf(subject, sizeof(subject), "%d", row % PEOPLE);
		snprintf(change.encounter.id, sizeof(change.encounter.id), "%d", row);
		assert_int_equal(gallery_apply(s->store, &txn, &change, &outcome), 0);
	}
	assert_int_equal(db_commit(&txn), 0);
	test_maintain(s);
}

static void assert_exact(const struct gallery_search *search)
{
	float best[PEOPLE], last = INFINITY;

	assert_int_equal(search->error, 0);
	assert_int_equal(search->result.n, search->max_candidates);
	assert_int_equal(search->result.compared, ROWS);
	for (int i = 0; i < PEOPLE; i++)
		best[i] = -2;
	for (int row = 0; row < ROWS; row += search->filter ? 3 : 1)
		best[row % PEOPLE] =
			fmaxf(best[row % PEOPLE], score_dot(search->probe, faces[row], STORE_DIM));
	for (size_t i = 0; i < search->result.n; i++) {
		const struct gallery_candidate *one = &search->result.candidates[i];
		float *own = &best[strtol(one->subject, NULL, 10)];

		assert_true(fabsf(one->score - *own) < ROUNDING && one->score <= last);
		last = one->score;
		*own = -2;
	}
	for (int i = 0; i < PEOPLE; i++)
		assert_true(best[i] < last + ROUNDING);
}

/* Each bit of `way` switches on one thing: a filter, short codes, a second thread, three parts. */
static void search_one_way(struct gallery_snapshot *snapshot, const float *probe, size_t n,
			   unsigned way)
{
	static const struct gallery_filter every_third = {.captured_before_ms = 1};
	static const struct gallery_crew crew = {.share = share_with_one};
	const size_t parts = way & 8 ? 3 : 1;
	struct arena arena;
	struct gallery_search search = {.probe = probe,
					.dim = STORE_DIM,
					.threshold = GALLERY_NO_THRESHOLD,
					.max_candidates = n,
					.filter = way & 1 ? &every_third : NULL,
					.bulk = way & 2 && parts == 1,
					.arena = &arena};
	struct gallery_search *const searches[] = {&search};
	struct gallery_rows rows[3];
	struct gallery_info gallery;
	struct gallery_pass *pass;

	arena_init(&arena, 1 << 20);
	assert_int_equal(gallery_find(snapshot, "g", &gallery), 0);
	gallery_split(snapshot, &gallery, parts, rows);
	pass = gallery_pass_open(snapshot, &gallery, searches, 1, way & 4 ? &crew : NULL);
	assert_non_null(pass);
	for (size_t i = 0; i < parts; i++)
		gallery_pass_scan(pass, &rows[i]);
	gallery_pass_close(pass);
	assert_exact(&search);
	arena_deinit(&arena);
}

static void test_equals_brute_force(void **state)
{
	struct test_store *s = *state;
	struct gallery_snapshot *snapshot;

	enrol_all(s);
	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	for (unsigned way = 0; way < 16; way++) {
		for (size_t n = 1; n <= GALLERY_MAX_CANDIDATES; n *= 16) {
			search_one_way(snapshot, cohort, n, way);
			search_one_way(snapshot, faces[ROWS - 1 - 90 * way], n, way);
		}
	}
	gallery_snapshot_close(snapshot);
}

int main(void)
{
	const struct CMUnitTest tests[] = {STORE_TEST(test_equals_brute_force, test_gallery_setup)};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("nearest subjects", tests, NULL, NULL);
}
