/* Tier: full */
/*
 * Heads and outlines in memory never change an answer, whether a snapshot is older or newer than
 * they are. Rows, score bits and the number of compared rows are those of brute force.
 */
#define STORE_DIM 128

#include "store.h"

#include <math.h>
#include <pthread.h>

#include "crew.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/search/heads.h"
#include "store/gallery/search/outline.h"

#define SEGMENT  150
#define PEOPLE   1700
#define MAX_ROWS 8000
#define KINDS    40 /* of faces; those of one kind score about 0.55 with each other */
#define PARTS    3

static const atomic_bool never;
static float faces[MAX_ROWS][STORE_DIM], kinds[KINDS][STORE_DIM];

/* Who has each row, by its number; 0 for nobody. */
struct owners {
	int of[MAX_ROWS];
	uint64_t next_row;
};

static struct test_store s;
static struct owners now;
static uint64_t random_state;

static uint64_t draw(uint64_t below)
{
	return test_random(&random_state) % below;
}

static void draw_face(size_t kind, float *out)
{
	test_vector(&random_state, out, STORE_DIM);
	for (size_t i = 0; i < STORE_DIM; i++)
		out[i] += 1.1f * kinds[kind][i];
	assert_int_equal(score_normalise(out, STORE_DIM), 0);
}

static void apply(struct gallery_change change, int person)
{
	struct gallery_outcome outcome;
	char subject[16];

	snprintf(subject, sizeof(subject), "%d", person);
	change.gallery = "g";
	change.subject = person ? subject : NULL;
	assert_int_equal(test_apply(&s, &change, &outcome), 0);
}

static void enrol(int person, const float *face)
{
	struct gallery_change change = {.kind = GALLERY_PUT,
					.embedding = face,
					.dim = STORE_DIM,
					.digest = store_digest,
					.encounter = {.expires_ms = GALLERY_NEVER}};

	assert_true(now.next_row < MAX_ROWS);
	snprintf(change.encounter.id, sizeof(change.encounter.id), "%d", (int)now.next_row);
	apply(change, person);
	memmove(faces[now.next_row], face, sizeof(*faces));
	now.of[now.next_row++] = person;
}

static void enrol_new(void)
{
	float face[STORE_DIM];

	draw_face(draw(KINDS), face);
	enrol((int)now.next_row, face);
}

static void erase(int person)
{
	apply((struct gallery_change){.kind = GALLERY_DELETE_SUBJECT}, person);
	for (uint64_t row = 1; row < now.next_row; row++)
		now.of[row] = now.of[row] == person ? 0 : now.of[row];
}

/* Every second one is among the newest. */
static uint64_t draw_row(const struct owners *owners)
{
	const uint64_t among = draw(2) ? 100 : owners->next_row - 1;
	uint64_t row;

	do
		row = owners->next_row - 1 - draw(draw(20) ? among : owners->next_row - 1);
	while (!owners->of[row]);
	return row;
}

static void replace(uint64_t row)
{
	const int person = now.of[row];

	erase(person);
	enrol(person, faces[row]);
}

/* Merges two people who have one row each. The moved encounter gets a new row. */
static void merge(int person, int into)
{
	char target[16];
	size_t rows = 0;

	for (uint64_t row = 1; row < now.next_row; row++)
		rows += now.of[row] == person || now.of[row] == into;
	if (person == into || rows != 2)
		return;
	snprintf(target, sizeof(target), "%d", into);
	apply((struct gallery_change){.kind = GALLERY_MERGE, .to = {"g", target}}, person);
	for (uint64_t row = 1, end = now.next_row; row < end; row++) {
		if (now.of[row] != person)
			continue;
		now.of[row] = 0;
		memcpy(faces[now.next_row], faces[row], sizeof(*faces));
		now.of[now.next_row++] = into;
	}
}

static void maintain_once(void)
{
	struct db_txn txn;
	bool more;

	assert_int_equal(db_begin_write(s.db, &txn), 0);
	assert_int_equal(gallery_maintain(s.store, &txn, &more), 0);
	assert_int_equal(db_commit(&txn), 0);
}

static int setup(void **state)
{
	(void)state;
	random_state = 1;
	now = (struct owners){.next_row = 1};
	test_store_init(&s, 1 << 30);
	gallery_store_set_segment_rows(s.store, SEGMENT);
	test_create_gallery(&s, "g");
	for (size_t kind = 0; kind < KINDS; kind++)
		test_vector(&random_state, kinds[kind], STORE_DIM);
	while (now.next_row <= PEOPLE)
		enrol_new();
	test_maintain(&s);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	test_store_deinit(&s);
	return score_init(NULL);
}

/* A snapshot, and who was enrolled in it. */
struct view {
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	struct owners owners;
};

static void view_open(struct view *view)
{
	assert_int_equal(gallery_snapshot_open(s.store, &view->snapshot), 0);
	assert_int_equal(gallery_find(view->snapshot, "g", &view->gallery), 0);
	assert_int_equal(row_under(view->gallery.next_row, 0), now.next_row);
	view->owners = now;
}

static uint64_t count_rows(const struct view *view, const struct gallery_rows *part)
{
	uint64_t n = 0;

	for (uint64_t row = part->from; row < view->owners.next_row && row < part->before; row++)
		n += view->owners.of[row] != 0;
	return n;
}

/* Each person who comes near the threshold is scored by a verification, which uses no codes. */
static void assert_exact(const struct view *view, const struct gallery_search *search)
{
	static bool is_counted[MAX_ROWS];
	const struct gallery_result *result = &search->result;
	size_t found = 0;

	assert_int_equal(search->error, 0);
	memset(is_counted, 0, sizeof(is_counted));
	for (uint64_t row = 1; row < view->owners.next_row; row++) {
		const int person = view->owners.of[row];
		struct gallery_candidate best;
		uint64_t compared;
		char subject[16];
		size_t at = 0;

		if (!person || is_counted[person] ||
		    score_dot(search->probe, faces[row], STORE_DIM) < search->threshold - 0.001f)
			continue;
		is_counted[person] = true;
		snprintf(subject, sizeof(subject), "%d", person);
		assert_int_equal(gallery_verify(view->snapshot, &view->gallery, subject,
						&any_reference, search->probe, 0, &best, &compared),
				 0);
		if (best.score < search->threshold)
			continue;
		while (at < result->n && strcmp(result->candidates[at].subject, subject) != 0)
			at++;
		assert_true(at < result->n);
		assert_memory_equal(&result->candidates[at].score, &best.score, sizeof(best.score));
		assert_int_equal(result->candidates[at].row, best.row);
		found++;
	}
	assert_int_equal(result->n, found);
}

/* Searches in one of many ways. The first probe is the face of a row, which has to be found. */
static void check(const struct view *view, uint64_t row)
{
	static const struct gallery_crew crew = {.share = share_with_one};
	static const float thresholds[] = {0.36f, 0.5f, 0.55f, 0.6f};
	const size_t m = draw(3) ? 1 : 1 + draw(GALLERY_MAX_SEARCHES), parts = draw(2) ? 1 : PARTS;
	struct gallery_search searches[GALLERY_MAX_SEARCHES], *each[GALLERY_MAX_SEARCHES];
	float probes[GALLERY_MAX_SEARCHES][STORE_DIM];
	struct gallery_rows rows[PARTS];
	uint64_t expected = 0, compared;
	const struct gallery_hit *hits;
	struct gallery_pass *pass;
	struct arena arena;

	arena_init(&arena, 16 << 20);
	for (size_t i = 0; i < m; i++) {
		draw_face(draw(KINDS), probes[i]);
		searches[i] = (struct gallery_search){.probe = i ? probes[i] : faces[row],
						      .dim = STORE_DIM,
						      .threshold = thresholds[draw(4)],
						      .max_candidates = GALLERY_MAX_CANDIDATES,
						      .arena = &arena};
		each[i] = &searches[i];
	}
	gallery_split(view->snapshot, &view->gallery, parts, rows);
	pass = gallery_pass_open(view->snapshot, &view->gallery, each, m, draw(2) ? &crew : NULL);
	assert_non_null(pass);
	for (size_t i = 0; i < parts; i++) {
		gallery_pass_scan(pass, &rows[i]);
		(void)gallery_pass_hits(pass, m - 1, &hits, &compared);
		expected += count_rows(view, &rows[i]);
		assert_int_equal(compared, expected);
	}
	gallery_pass_close(pass);
	for (size_t i = 0; i < m; i++) {
		assert_exact(view, &searches[i]);
		assert_true(i || searches[i].result.n || !view->owners.of[row]);
	}
	arena_deinit(&arena);
}

static void check_now(uint64_t row)
{
	static struct view view;

	view_open(&view);
	check(&view, row);
	gallery_snapshot_close(view.snapshot);
}

/* Heads are made under the best kernel. Any kernel may then scan them. */
static void keep_heads(void)
{
	const struct score_kernel *kernel;

	assert_int_equal(score_init(NULL), 0);
	gallery_keep_heads(s.store, &never);
	do
		kernel = score_kernel_at(draw(4));
	while (!kernel || score_init(kernel->name));
}

/* Returns a row that the step was about. */
static uint64_t change_something(void)
{
	const uint64_t row = draw_row(&now), what = draw(20);

	if (what < 3)
		erase(now.of[row]);
	else if (what < 6)
		replace(row);
	else if (what < 8)
		merge(now.of[row], now.of[draw_row(&now)]);
	for (uint64_t at = row; what == 8 && at < row + 100 && at < now.next_row; at++) {
		if (now.of[at] && draw(4))
			erase(now.of[at]);
	}
	for (uint64_t n = what < 9 ? 0 : 1 + draw(16); n; n--)
		enrol_new();
	if (!draw(3))
		maintain_once();
	return what < 9 ? row : now.next_row - 1;
}

static void equals_brute_force(void **state)
{
	static struct view old;

	(void)state;
	test_store_generations(&s, 2);
	view_open(&old);
	for (size_t step = 0; step < 400; step++) {
		const uint64_t row = change_something();

		if (step == 200)
			apply((struct gallery_change){.kind = GALLERY_ROTATE}, 0);
		if (!draw(3))
			check_now(row);
		if (draw(2))
			keep_heads();
		check_now(row);
		check(&old, row < old.owners.next_row ? row : draw_row(&old.owners));
		if (!draw(4)) {
			gallery_snapshot_close(old.snapshot);
			view_open(&old);
		}
	}
	assert_int_equal(old.gallery.key_generation, 1);
	gallery_snapshot_close(old.snapshot);
	assert_int_equal(score_init(NULL), 0);
	assert_true(!code_has_full_heads(STORE_DIM) || s.store->heads->axes.is_split);
	test_check(&s, 0);
}

/* Returns the number of the tail's rows that a search would find by their codes. */
static size_t count_coded(void)
{
	static const struct gallery_rows all = {0, UINT64_MAX};
	static struct view view;
	struct gallery_record record;
	struct outline_tail tail;
	struct outline *outline;
	uint64_t next = 0;
	size_t n = 0;

	view_open(&view);
	record = catalog_record(&view.gallery);
	outline = outline_open(s.store, &record);
	assert_int_equal(
		outline_find_tail(outline, &view.snapshot->txn, &record, &all, &next, &tail), 0);
	for (size_t at = 0; at < tail.n; at++)
		n += tail.live[at / 64] >> at % 64 & 1;
	outline_close(outline);
	gallery_snapshot_close(view.snapshot);
	return n;
}

static void the_tail_keeps_its_codes(void **state)
{
	const size_t tail = PEOPLE % SEGMENT;

	(void)state;
	check_now(1);
	assert_int_equal(count_coded(), 0);
	keep_heads();
	assert_int_equal(count_coded(), tail);
	enrol_new();
	erase(PEOPLE - 3);
	assert_int_equal(count_coded(), tail - 1);
	keep_heads();
	assert_int_equal(count_coded(), tail);
}

static void *search_on(void *stop)
{
	while (!atomic_load((atomic_bool *)stop)) {
		struct arena arena;
		struct gallery_search search = {.probe = kinds[0],
						.dim = STORE_DIM,
						.threshold = 0.55f,
						.max_candidates = 10,
						.arena = &arena};
		struct gallery_snapshot *snapshot;
		struct gallery_info gallery;

		arena_init(&arena, 1 << 20);
		assert_int_equal(gallery_snapshot_open(s.store, &snapshot), 0);
		assert_int_equal(gallery_find(snapshot, "g", &gallery), 0);
		gallery_identify(snapshot, &gallery, (struct gallery_search *[]){&search}, 1, NULL);
		assert_int_equal(search.error, 0);
		assert_int_equal(search.result.compared, gallery.encounters);
		gallery_snapshot_close(snapshot);
		arena_deinit(&arena);
	}
	return NULL;
}

static void *keep_on(void *stop)
{
	while (!atomic_load((atomic_bool *)stop))
		gallery_keep_heads(s.store, stop);
	return NULL;
}

static void holds_beside_other_threads(void **state)
{
	atomic_bool stop = false;
	pthread_t threads[3];

	(void)state;
	for (size_t i = 0; i < 3; i++)
		assert_int_equal(pthread_create(&threads[i], NULL, i ? search_on : keep_on, &stop),
				 0);
	for (size_t step = 0; step < 100; step++)
		check_now(change_something());
	stop = true;
	for (size_t i = 0; i < 3; i++)
		assert_int_equal(pthread_join(threads[i], NULL), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(equals_brute_force, setup, teardown),
		cmocka_unit_test_setup_teardown(the_tail_keeps_its_codes, setup, teardown),
		cmocka_unit_test_setup_teardown(holds_beside_other_threads, setup, teardown),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("exact searches", tests, NULL, NULL);
}
