/* Tier: full */
/*
 * A gallery against a list in memory that is searched by brute force: the same
 * subjects, encounters, order and bits of the score after any history of puts,
 * deletes, sealing, moving, closing and opening. As with the writer, each change
 * has a transaction inside that of its group, and some are undone.
 *
 *   SEARCH_GALLERIES=N  makes so many galleries [40]
 */
#include <stdlib.h>

/* Enough for bulk searches to have heads. */
#define STORE_DIM 256

#include "base/parse.h"
#include "match/product/product.h"
#include "store.h"

#include "store/gallery/labels.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/templates/rotation.h"

#define MAX_ENTRIES 2000
#define GALLERIES   40
#define STEPS       160

/* One encounter that should be there. */
struct entry {
	char subject[16], encounter[16], type[8], site[8];
	int64_t captured_ms, expires_ms;
	float recognisability;
	float given[STORE_DIM];
	float vector[STORE_DIM]; /* rotated */
	uint64_t row;            /* from note_rows, as this */
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
};

struct oracle {
	struct entry entries[MAX_ENTRIES];
	size_t n;
	uint64_t next_name;
	struct db_txn group; /* open while it has a handle */
};

static void end_group(struct oracle *o)
{
	if (o->group.handle)
		assert_int_equal(db_commit(&o->group), 0);
}

/* True when the change is kept. */
static bool change_or_undo(struct test_store *s, struct oracle *o, uint64_t *state,
			   const struct gallery_change *change)
{
	bool keep = test_random(state) % 8;
	struct gallery_outcome outcome;
	struct db_txn txn;

	if (!o->group.handle)
		assert_int_equal(db_begin_write(s->db, &o->group), 0);
	assert_int_equal(db_begin_nested(&o->group, &txn), 0);
	assert_int_equal(gallery_apply(s->store, &txn, change, &outcome), 0);
	if (keep)
		assert_int_equal(db_commit(&txn), 0);
	else
		db_abort(&txn);
	return keep;
}

static void rotate(struct test_store *s, const float *in, float *out)
{
	assert_int_equal(rotation_apply(s->store, 1, 0, in, STORE_DIM, out), 0);
}

/* Spread as those of faces are, over half of the dimensions. */
static void random_vector(uint64_t *state, float *v)
{
	test_vector(state, v, STORE_DIM);
	for (int i = 0; i < STORE_DIM; i++)
		v[i] *= i < STORE_DIM / 2 ? 1 : 0.02f;
	assert_int_equal(score_normalise(v, STORE_DIM), 0);
}

static void random_put(struct test_store *s, struct oracle *o, uint64_t *state)
{
	struct entry *e = &o->entries[o->n];
	struct gallery_change change = {
		.kind = GALLERY_PUT, .gallery = "g", .dim = STORE_DIM, .digest = store_digest};

	random_vector(state, e->given);
	if (o->n && test_random(state) % 4 == 0) /* a tie, to the bit */
		memcpy(e->given, o->entries[test_random(state) % o->n].given, sizeof(e->given));
	snprintf(e->subject, sizeof(e->subject), "s%u", (unsigned)(test_random(state) % 60));
	snprintf(e->encounter, sizeof(e->encounter), "e%u", (unsigned)o->next_name++);
	snprintf(e->type, sizeof(e->type), "t%u", (unsigned)(test_random(state) % 3));
	snprintf(e->site, sizeof(e->site), "x%u", (unsigned)(test_random(state) % 3));
	e->captured_ms = (int64_t)(test_random(state) % 1000);
	e->expires_ms =
		test_random(state) % 4 ? GALLERY_NEVER : (int64_t)(test_random(state) % 2000);
	/* As it is stored, or not known. */
	e->recognisability =
		capture_recognisability(capture_make(0, (float)(test_random(state) % 6) / 5.0f));
	change.encounter.recognisability = e->recognisability;
	strcpy(change.encounter.id, e->encounter);
	strcpy(change.encounter.type, e->type);
	strcpy(change.encounter.site, e->site);
	change.encounter.captured_ms = e->captured_ms;
	change.encounter.expires_ms = e->expires_ms;
	change.subject = e->subject;
	change.embedding = e->given;
	rotate(s, e->given, e->vector);
	e->row = 0;
	o->n += change_or_undo(s, o, state, &change);
}

static void remove_entries(struct oracle *o, const char *subject, const char *encounter)
{
	size_t kept = 0;

	for (size_t i = 0; i < o->n; i++) {
		if (!strcmp(o->entries[i].subject, subject) &&
		    (!encounter || !strcmp(o->entries[i].encounter, encounter)))
			continue;
		if (kept != i)
			o->entries[kept] = o->entries[i];
		kept++;
	}
	o->n = kept;
}

static void random_delete(struct test_store *s, struct oracle *o, uint64_t *state)
{
	struct gallery_change change = {.gallery = "g"};
	char subject[16], encounter[16];
	size_t i;

	if (!o->n)
		return;
	i = test_random(state) % o->n;
	strcpy(subject, o->entries[i].subject);
	strcpy(encounter, o->entries[i].encounter);
	change.subject = subject;
	change.kind = test_random(state) % 2 ? GALLERY_DELETE_SUBJECT : GALLERY_DELETE_ENCOUNTER;
	strcpy(change.encounter.id, encounter);
	if (change_or_undo(s, o, state, &change))
		remove_entries(o, subject,
			       change.kind == GALLERY_DELETE_SUBJECT ? NULL : encounter);
}

/* Upkeep leaves every row its number. */
static void note_rows(struct test_store *s, struct oracle *o, struct db_txn *txn)
{
	struct subject subject;

	for (size_t i = 0; i < o->n; i++) {
		uint8_t *pseudonym = o->entries[i].pseudonym;

		assert_int_equal(subject_pseudonym(s->store, 1, o->entries[i].subject, pseudonym),
				 0);
		assert_int_equal(subject_read(txn, 1, pseudonym, &subject), 0);
		for (uint16_t e = 0; e < subject.n; e++) {
			if (strcmp(subject.encounters[e].id, o->entries[i].encounter) != 0)
				continue;
			assert_true(!o->entries[i].row ||
				    o->entries[i].row == subject.encounters[e].row);
			o->entries[i].row = subject.encounters[e].row;
		}
	}
}

static bool listed(const char *const *list, size_t n, const char *text)
{
	for (size_t i = 0; i < n; i++) {
		if (!strcmp(list[i], text))
			return true;
	}
	return !n;
}

static bool matches(const struct entry *e, const struct gallery_search *search)
{
	const struct gallery_filter *f = search->filter;

	if (e->expires_ms <= search->now_ms || e->row < search->from_row ||
	    (search->other_than && !strcmp(search->other_than, e->subject)))
		return false;
	return !f ||
	       (listed(f->types, f->n_types, e->type) && listed(f->sites, f->n_sites, e->site) &&
		listed(f->subjects, f->n_subjects, e->subject) &&
		e->captured_ms >= f->captured_from_ms && e->captured_ms < f->captured_before_ms);
}

/* Of equal scores; rows decide only between pictures of one person and one moment. */
static bool comes_before(const struct entry *a, const struct entry *b)
{
	int order = memcmp(a->pseudonym, b->pseudonym, sizeof(a->pseudonym));

	if (order)
		return order < 0;
	return a->captured_ms != b->captured_ms ? a->captured_ms < b->captured_ms : a->row < b->row;
}

/* The best remaining entry of a subject that was not taken; NULL when none is left. */
static const struct entry *best_left(const struct pack *pack, const struct oracle *o,
				     const struct gallery_search *search,
				     const struct turned *probe, const struct entry **taken,
				     size_t n, float *score)
{
	const struct entry *best = NULL;

	for (size_t i = 0; i < o->n; i++) {
		const struct entry *e = &o->entries[i];
		float margin = pack_margin(pack, search->recognisability, e->recognisability);
		float x = turned_score(probe, e->vector,
				       score_dot(e->vector, probe->probe, STORE_DIM), margin);
		float least = search->threshold + margin;
		bool used = false;

		for (size_t t = 0; t < n; t++)
			used |= !strcmp(taken[t]->subject, e->subject);
		if (used || x < least || !matches(e, search))
			continue;
		if (!best || x > *score || (x == *score && comes_before(e, best))) {
			best = e;
			*score = x;
		}
	}
	return best;
}

static void compare(struct test_store *s, const struct oracle *o,
		    const struct gallery_search *search, const struct gallery_result *result)
{
	const struct entry *taken[16];
	float probe[STORE_DIM];
	struct turned turned;
	size_t n = 0;

	if (search->from_reference)
		memcpy(probe, search->probe, sizeof(probe));
	else
		rotate(s, search->probe, probe);
	assert_int_equal(turned_init(s->store, 1, 0, &s->pack, probe, &turned), 0);
	for (; n < search->max_candidates; n++) {
		float score = 0;

		taken[n] = best_left(&s->pack, o, search, &turned, taken, n, &score);
		if (!taken[n])
			break;
		assert_true(n < result->n);
		assert_memory_equal(&result->candidates[n].score, &score, sizeof(score));
		assert_memory_equal(&result->candidates[n].recognisability,
				    &taken[n]->recognisability, sizeof(float));
		assert_string_equal(result->candidates[n].subject, taken[n]->subject);
		assert_string_equal(result->candidates[n].encounter, taken[n]->encounter);
	}
	assert_int_equal(result->n, n);
}

struct part {
	void (*run)(void *arg);
	void *arg;
};

static void *run_part(void *arg)
{
	const struct part *part = arg;

	part->run(part->arg);
	return NULL;
}

/* Three threads share a pass. */
static void share(void *ctx, void (*part)(void *arg), void *arg)
{
	struct part own = {part, arg};
	pthread_t others[2];

	(void)ctx;
	for (int i = 0; i < 2; i++)
		assert_int_equal(pthread_create(&others[i], NULL, run_part, &own), 0);
	part(arg);
	for (int i = 0; i < 2; i++)
		assert_int_equal(pthread_join(others[i], NULL), 0);
}

static bool given_up(void *ctx)
{
	(void)ctx;
	return true;
}

/* A pass of the search and of others like it, some of which nobody waits for. */
static void search_together(struct test_store *s, const struct oracle *o, uint64_t *state,
			    struct gallery_snapshot *snapshot, struct gallery_search *search)
{
	static const struct gallery_crew crew = {.share = share};
	struct gallery_search all[GALLERY_MAX_SEARCHES], *list[GALLERY_MAX_SEARCHES];
	size_t m = 1 + test_random(state) % (GALLERY_MAX_SEARCHES + 4);
	const bool is_full = m > GALLERY_MAX_SEARCHES;
	bool bulk = test_random(state) % 2;
	struct arena arenas[GALLERY_MAX_SEARCHES];
	struct gallery_info info;

	product_choose(m % 2 ? PRODUCT_ALWAYS : PRODUCT_NEVER);
	m = is_full ? GALLERY_MAX_SEARCHES : m;
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	for (size_t i = 0; i < m; i++) {
		arena_init(&arenas[i], 1 << 20);
		all[i] = *search;
		all[i].arena = &arenas[i];
		all[i].bulk = bulk;
		list[i] = &all[i];
		if (i == 0)
			continue;
		all[i].threshold = (float)(test_random(state) % 100) / 200.0f - 0.1f;
		all[i].max_candidates = 1 + test_random(state) % 12;
		all[i].fast = test_random(state) % 2;
		all[i].stop = !is_full && i % 5 == 1 ? given_up : NULL;
		all[i].recognisability = (float)(test_random(state) % 6) / 5.0f;
		if (o->n) {
			const struct entry *e = &o->entries[test_random(state) % o->n];

			all[i].from_reference = test_random(state) % 2 ? e->row : 0;
			all[i].probe = all[i].from_reference ? e->vector : e->given;
		}
	}
	gallery_identify(snapshot, &info, list, m, test_random(state) % 2 ? &crew : NULL);
	for (size_t i = 0; i < m; i++) {
		assert_int_equal(all[i].error, all[i].stop ? BM_ECANCELLED : 0);
		if (!all[i].stop)
			compare(s, o, &all[i], &all[i].result);
		arena_deinit(&arenas[i]);
	}
}

/* In the open group as the duplicate check does, or in a snapshot after it. */
static void search_and_compare(struct test_store *s, struct oracle *o, uint64_t *state,
			       struct gallery_search *search)
{
	bool inside = o->group.handle && test_random(state) % 2;
	struct gallery_snapshot *snapshot = NULL;
	struct gallery_info gallery;
	struct arena arena;

	if (!inside) {
		end_group(o);
		assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	}
	note_rows(s, o, inside ? &o->group : &snapshot->txn);
	if (o->n && test_random(state) % 4 == 0)
		search->from_row = o->entries[test_random(state) % o->n].row;
	if (!inside) {
		search_together(s, o, state, snapshot, search);
		gallery_snapshot_close(snapshot);
		return;
	}
	arena_init(&arena, 1 << 20);
	search->arena = &arena;
	assert_int_equal(gallery_find_in(&o->group, "g", &gallery), 0);
	gallery_identify(gallery_snapshot_of(s->store, &o->group, &arena), &gallery, &search, 1,
			 NULL);
	assert_int_equal(search->error, 0);
	compare(s, o, search, &search->result);
	arena_deinit(&arena);
}

static void random_search(struct test_store *s, struct oracle *o, uint64_t *state)
{
	static const char *const types[] = {"t0", "t2"}, *const sites[] = {"x1"};
	static const char *const subjects[] = {"s1", "s2", "s3", "s4", "s5", "s6", "s7", "s8"};
	struct gallery_filter filter = {.captured_from_ms = INT64_MIN,
					.captured_before_ms = INT64_MAX};
	struct gallery_search search = {.dim = STORE_DIM};
	float v[STORE_DIM];

	random_vector(state, v);
	if (o->n && test_random(state) % 4 == 0) /* somebody who is there */
		memcpy(v, o->entries[test_random(state) % o->n].given, sizeof(v));
	search.probe = v;
	search.threshold = (float)(test_random(state) % 100) / 200.0f - 0.1f;
	search.max_candidates = 1 + test_random(state) % 12;
	search.now_ms = (int64_t)(test_random(state) % 2000);
	search.fast = test_random(state) % 2;
	if (test_random(state) % 4 == 0)
		search.other_than = "s3";
	if (test_random(state) % 2)
		search.filter = &filter;
	if (test_random(state) % 3 == 0) {
		filter.types = types;
		filter.n_types = 2;
	}
	if (test_random(state) % 3 == 0) {
		filter.sites = sites;
		filter.n_sites = 1;
	}
	if (test_random(state) % 3 == 0) {
		filter.subjects = subjects;
		filter.n_subjects = 8;
	}
	if (test_random(state) % 3 == 0) {
		filter.captured_from_ms = 200;
		filter.captured_before_ms = 700;
	}
	search_and_compare(s, o, state, &search);
}

static const struct entry *entry_of(const struct oracle *o, const struct gallery_reference *found)
{
	for (size_t i = 0; i < o->n; i++) {
		const struct entry *e = &o->entries[i];

		if (!strcmp(e->subject, found->subject) && !strcmp(e->encounter, found->encounter))
			return e;
	}
	fail_msg("%s/%s is not there", found->subject, found->encounter);
	return NULL;
}

/* The next references, as a search with them needs them; the row to go on from. */
static uint64_t walk_on(struct test_store *s, struct oracle *o, uint64_t row, int64_t now_ms,
			size_t max, bool *seen)
{
	struct gallery_reference found[GALLERY_MAX_SEARCHES];
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	struct arena arena;
	size_t n;

	arena_init(&arena, 1 << 20);
	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	note_rows(s, o, &snapshot->txn);
	assert_int_equal(
		gallery_references_from(snapshot, &info, row, now_ms, &arena, found, max, &n), 0);
	for (size_t i = 0; i < n; i++) {
		const struct entry *e = entry_of(o, &found[i]);

		assert_true(found[i].row >= row && found[i].row == e->row);
		assert_true(e->expires_ms > now_ms);
		assert_memory_equal(found[i].embedding, e->vector, sizeof(e->vector));
		assert_memory_equal(&found[i].recognisability, &e->recognisability, sizeof(float));
		seen[e - o->entries] = true;
		row = found[i].row + 1;
	}
	gallery_snapshot_close(snapshot);
	arena_deinit(&arena);
	return n == max ? row : UINT64_MAX;
}

/* Whether its rows are in the tail or in segments, every site is known once. */
static void check_labels(struct test_store *s, const struct oracle *o)
{
	const char *sites[GALLERY_MAX_LABELS];
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	size_t n;

	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	assert_int_equal(gallery_labels(snapshot, &info, GALLERY_LABEL_SITE, sites, &n), 0);
	for (size_t i = 0; i < o->n; i++) {
		size_t found = 0;

		for (size_t j = 0; j < n; j++)
			found += !strcmp(sites[j], o->entries[i].site);
		assert_int_equal(found, 1);
	}
	gallery_snapshot_close(snapshot);
}

/* In steps, between which upkeep moves rows: nobody is left out. */
static void random_walk(struct test_store *s, struct oracle *o, uint64_t *state)
{
	int64_t now_ms = (int64_t)(test_random(state) % 2000);
	bool seen[MAX_ENTRIES] = {false};
	uint64_t row = 0;

	while (row != UINT64_MAX) {
		row = walk_on(s, o, row, now_ms, 1 + test_random(state) % GALLERY_MAX_SEARCHES,
			      seen);
		if (test_random(state) % 4 == 0)
			test_maintain(s);
	}
	for (size_t i = 0; i < o->n; i++)
		assert_true(seen[i] == (o->entries[i].expires_ms > now_ms));
}

static void random_step(struct test_store *s, struct oracle *o, uint64_t *state)
{
	switch (test_random(state) % 10) {
	case 0:
	case 1:
		random_delete(s, o, state);
		break;
	case 2:
		random_search(s, o, state);
		break;
	case 3:
		end_group(o);
		if (test_random(state) % 8 == 0) {
			test_store_close(s);
			test_store_open(s, 64 << 20);
		}
		test_maintain(s);
		check_labels(s, o);
		break;
	default:
		random_put(s, o, state);
	}
}

static uint64_t galleries(void)
{
	const char *text = getenv("SEARCH_GALLERIES");
	uint64_t n = GALLERIES;

	if (text)
		assert_int_equal(parse_uint(text, 1, 1000000, &n), 0);
	return n;
}

/* Strangers are alike along a few axes, and others far from them: much comes off their scores. */
static const float *set_crowds(struct pack *pack, uint64_t *state)
{
	static const float weights[2][7] = {{0.1f, 0, 30, 0, 30, 0, 30}, {0.3f, 4, 0, -4, 0, 0, 9}};
	float *axes = calloc(6 * STORE_DIM, sizeof(*axes));

	assert_non_null(axes);
	for (size_t i = 0; i < 6; i++)
		random_vector(state, axes + i * STORE_DIM);
	for (size_t i = 0; i < 2; i++)
		pack->crowds[i] =
			(struct pack_crowd){.weights = weights[i], .n_axes = 3, .margin = 0.2f};
	pack->n_crowds = 2;
	pack->axes = axes;
	pack->n_axes = 6;
	return axes;
}

/* Many histories end in a gallery with several segments, some of them sparse. */
static void test_equals_brute_force(void **state)
{
	static const float weight = 1;
	static const struct pack_recognisability gate = {.weights = &weight,
							 .probe = 0.3f,
							 .reference = 0.5f,
							 .certain = 0.9f,
							 .margin = 0.2f};
	struct oracle *oracle = calloc(1, sizeof(*oracle));
	uint64_t n = galleries(), random_axes = 1;

	(void)state;
	assert_non_null(oracle);
	for (uint64_t seed = 0; seed < n; seed++) {
		const float *axes = NULL;
		struct test_store s;
		uint64_t random = seed;

		memset(oracle, 0, sizeof(*oracle));
		test_store_init(&s, 64 << 20);
		s.pack.recognisability = gate;
		if (seed % 2)
			axes = set_crowds(&s.pack, &random_axes);
		test_create_gallery(&s, "g");
		for (int step = 0; step < STEPS + (int)(seed % 4) * 100; step++)
			random_step(&s, oracle, &random);
		end_group(oracle);
		test_check(&s, 0);
		for (int i = 0; i < 20; i++)
			random_search(&s, oracle, &random);
		end_group(oracle);
		random_walk(&s, oracle, &random);
		test_store_deinit(&s);
		free((void *)(uintptr_t)axes);
	}
	free(oracle);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_equals_brute_force),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("gallery search", tests, NULL, NULL);
}
