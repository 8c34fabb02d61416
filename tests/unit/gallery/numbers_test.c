/*
 * Stores that follow one log hold the same rows under the same numbers, whatever was erased before
 * they came, and whatever each has sealed, joined or moved to another key by then. So each can
 * search some of them, and together they find what one finds alone.
 */
#include "store.h"

#include <string.h>

#include "store/gallery/records/record.h"
#include "tempdir.h"

#define MAP    (64 << 20)
#define PEOPLE 300
/* So many faces: most are somebody else's, too, and their scores are the same. */
#define FACES 40

/* One that was there all along, one made of its backup, and one that began with nothing. */
struct nodes {
	struct test_store first, restored, late;
	bool there[PEOPLE];
	unsigned n, generations;
};

static bool is_inactive(unsigned n)
{
	return n % 17 == 5;
}

/* Of the model in use, and of the second. */
static uint8_t digests[2][PACK_SHA256_LEN] = {{1, 2, 3}, {4}};

static int apply_to(struct test_store *s, enum gallery_change_kind kind, unsigned n,
		    const char *encounter)
{
	struct gallery_change change = {
		.kind = kind,
		.gallery = "g",
		.dim = STORE_DIM,
		.digest = digests[kind == GALLERY_STAGE],
		.now_ms = 1000 + n,
		.encounter = {.captured_ms = n, .expires_ms = GALLERY_NEVER, .site = "s"}};
	struct gallery_outcome outcome;
	uint64_t seed = n % FACES;
	float v[STORE_DIM];
	char subject[32];

	snprintf(subject, sizeof(subject), "subject-%u", n);
	test_vector(&seed, v, STORE_DIM);
	change.subject = subject;
	change.embedding = v;
	strcpy(change.encounter.id, encounter);
	strcpy(change.encounter.type, n % 3 ? "a" : "b");
	change.encounter.inactive = is_inactive(n);
	return test_apply(s, &change, &outcome);
}

static void come(struct nodes *nodes, struct test_store *at, unsigned n)
{
	for (; n; n--, nodes->n++) {
		assert_int_equal(apply_to(at, GALLERY_PUT, nodes->n, "a"), 0);
		nodes->there[nodes->n] = true;
	}
}

static void leave(struct nodes *nodes, struct test_store *at, unsigned from, unsigned step)
{
	for (unsigned i = from; i < nodes->n; i += step) {
		if (nodes->there[i])
			assert_int_equal(apply_to(at, GALLERY_DELETE_SUBJECT, i, ""), 0);
		nodes->there[i] = false;
	}
}

/* New facts and new templates are new rows. */
static void renew(struct nodes *nodes, struct test_store *at, unsigned from, unsigned step)
{
	for (unsigned i = from; i < nodes->n; i += step) {
		if (nodes->there[i])
			assert_int_equal(
				apply_to(at, i % 2 ? GALLERY_REVISE : GALLERY_REPLACE, i, "a"), 0);
	}
}

static void change_models(struct test_store *at, enum gallery_change_kind kind)
{
	const struct gallery_change change = {.kind = kind, .digest = digests[0], .now_ms = 1};
	struct gallery_outcome outcome;

	assert_int_equal(test_apply(at, &change, &outcome), 0);
}

/* Those that came last are staged first, so that rows have other numbers than before. */
static void stage(struct nodes *nodes, struct test_store *at, unsigned from)
{
	for (unsigned i = nodes->n; i-- > from;) {
		if (nodes->there[i])
			assert_int_equal(apply_to(at, GALLERY_STAGE, i, "a"), 0);
	}
}

static void end_first(struct test_store *at)
{
	uint8_t first[PACK_SHA256_LEN];

	change_models(at, GALLERY_CUT_OVER);
	change_models(at, GALLERY_DROP_MODEL);
	memcpy(first, digests[0], sizeof(first));
	memcpy(digests[0], digests[1], sizeof(first));
	memcpy(digests[1], first, sizeof(first));
}

static struct changes_place head(struct test_store *s)
{
	struct changes_place place;
	struct db_txn txn;

	assert_int_equal(db_begin_read(s->db, &txn), 0);
	assert_int_equal(changes_head(&txn, &place), 0);
	db_abort(&txn);
	return place;
}

static uint64_t place(struct test_store *s)
{
	return head(s).sequence;
}

/* An empty store that follows the log from its beginning. */
static void begin_late(struct test_store *s, const struct changes_place *base)
{
	struct db_txn txn;

	test_store_init(s, MAP);
	assert_int_equal(db_begin_write(s->db, &txn), 0);
	assert_int_equal(changes_adopt(&txn, base), 0);
	assert_int_equal(db_commit(&txn), 0);
}

/* One change after the other, or all in one transaction as a node does that is far behind. */
static void follow(struct test_store *leader, struct test_store *s, bool at_once)
{
	uint64_t first = place(s) + 1, last = place(leader);
	struct changes_entry entry;
	struct db_txn from, to;

	assert_int_equal(db_begin_read(leader->db, &from), 0);
	for (uint64_t i = first; i <= last; i++) {
		bool begins = !at_once || i == first, ends = !at_once || i == last;

		assert_int_equal(changes_get(&from, i, &entry), 0);
		if (begins)
			assert_int_equal(db_begin_write(s->db, &to), 0);
		if (begins && at_once)
			assert_int_equal(gallery_gather(s->store), 0);
		assert_int_equal(gallery_follow(s->store, &to, &entry), 0);
		if (ends && at_once)
			assert_int_equal(gallery_gathered(s->store, &to), 0);
		if (ends)
			assert_int_equal(db_commit(&to), 0);
	}
	db_abort(&from);
}

/* One step of upkeep, so that the stores are at different places of a long one. */
static void maintain_once(struct test_store *s)
{
	struct db_txn txn;
	bool more;

	assert_int_equal(db_begin_write(s->db, &txn), 0);
	assert_int_equal(gallery_maintain(s->store, &txn, &more), 0);
	assert_int_equal(db_commit(&txn), 0);
}

struct numbered {
	uint64_t row;
	char subject[16];
};

static int numbered_by_row(const void *a, const void *b)
{
	const struct numbered *x = a, *y = b;

	return (x->row > y->row) - (x->row < y->row);
}

/* Every row in use, by its number without the generation; the gallery's sum of all. */
static size_t list(struct test_store *s, struct numbered out[PEOPLE], uint64_t *sum)
{
	struct gallery_reference found[GALLERY_MAX_SEARCHES];
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	struct arena arena;
	uint64_t from = 0;
	size_t all = 0, n;

	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	memset(out, 0, PEOPLE * sizeof(*out));
	do {
		arena_init(&arena, 1 << 20);
		assert_int_equal(gallery_references_from(snapshot, &info, from, 0, &arena, found,
							 GALLERY_MAX_SEARCHES, &n),
				 0);
		for (size_t i = 0; i < n; i++) {
			assert_true(all < PEOPLE && found[i].row >= from);
			out[all].row = row_under(found[i].row, 0);
			strcpy(out[all++].subject, found[i].subject);
			from = found[i].row + 1;
		}
		arena_deinit(&arena);
	} while (n);
	*sum = info.rows_sum;
	gallery_snapshot_close(snapshot);
	qsort(out, all, sizeof(*out), numbered_by_row);
	return all;
}

/* One of the stores while it is searched. */
struct searched {
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	struct gallery_search search, *list;
	struct arena arena;
};

static void open_searched(struct test_store *s, const struct gallery_search *how,
			  struct searched *out)
{
	*out = (struct searched){.search = *how};
	out->list = &out->search;
	arena_init(&out->arena, 1 << 20);
	out->search.arena = &out->arena;
	assert_int_equal(gallery_snapshot_open(s->store, &out->snapshot), 0);
	assert_int_equal(gallery_find(out->snapshot, "g", &out->info), 0);
}

static void close_searched(struct searched *s)
{
	gallery_snapshot_close(s->snapshot);
	arena_deinit(&s->arena);
}

/* The second node searches the middle, the third the end; the first puts all together. */
static void search_together(struct searched nodes[3])
{
	const struct gallery_hit *hits;
	struct gallery_pass *first, *pass;
	struct gallery_rows rows[3];
	uint64_t compared;
	size_t n;

	gallery_split(nodes[0].snapshot, &nodes[0].info, 3, rows);
	first = gallery_pass_open(nodes[0].snapshot, &nodes[0].info, &nodes[0].list, 1, NULL);
	assert_non_null(first);
	gallery_pass_scan(first, &rows[0]);
	for (size_t i = 1; i < 3; i++) {
		pass = gallery_pass_open(nodes[i].snapshot, &nodes[i].info, &nodes[i].list, 1,
					 NULL);
		assert_non_null(pass);
		gallery_pass_scan(pass, &rows[i]);
		n = gallery_pass_hits(pass, 0, &hits, &compared);
		gallery_pass_add(first, 0, hits, n, compared);
		gallery_pass_close(pass);
		assert_int_equal(nodes[i].search.error, 0);
	}
	gallery_pass_close(first);
	assert_int_equal(nodes[0].search.error, 0);
}

static bool has_found(const struct gallery_result *result, const char *subject)
{
	for (size_t i = 0; i < result->n; i++) {
		if (!strcmp(result->candidates[i].subject, subject))
			return true;
	}
	return false;
}

/*
 * While a gallery moves to another key, a score's last bits are of the key that the row is under,
 * and equal ones may not be equal then.
 */
static void assert_same_result(const struct gallery_result *a, const struct gallery_result *b,
			       bool moves)
{
	assert_int_equal(a->compared, b->compared);
	assert_int_equal(a->n, b->n);
	for (size_t i = 0; i < a->n; i++) {
		const struct gallery_candidate *x = &a->candidates[i], *y = &b->candidates[i];

		if (moves && a->n < GALLERY_MAX_CANDIDATES) {
			assert_true(has_found(b, x->subject));
			continue;
		}
		assert_string_equal(x->subject, y->subject);
		assert_string_equal(x->encounter, y->encounter);
		assert_memory_equal(&x->score, &y->score, sizeof(x->score));
	}
}

static void assert_found_alike(struct nodes *nodes, const struct gallery_search *how, bool moves)
{
	struct test_store *all[] = {&nodes->first, &nodes->restored, &nodes->late};
	struct searched alone, together[3];

	for (size_t i = 0; i < 3; i++) {
		open_searched(all[i], how, &alone);
		gallery_identify(alone.snapshot, &alone.info, &alone.list, 1, NULL);
		assert_int_equal(alone.search.error, 0);
		assert_int_equal(alone.search.result.compared, alone.info.encounters);
		for (size_t k = 0; k < 3; k++)
			open_searched(all[(i + k) % 3], how, &together[k]);
		search_together(together);
		assert_same_result(&together[0].search.result, &alone.search.result, moves);
		for (size_t k = 0; k < 3; k++)
			close_searched(&together[k]);
		close_searched(&alone);
	}
}

/* Of each kind of search some, with every face that there is. */
static void assert_searches_alike(struct nodes *nodes, bool moves)
{
	static const char *const types[] = {"a"}, *const sites[] = {"s"};
	static const char *const subjects[] = {"subject-7", "subject-47", "subject-87",
					       "subject-9"};
	const struct gallery_filter filters[] = {
		{types, 1, sites, 1, NULL, 0, INT64_MIN, INT64_MAX},
		{NULL, 0, NULL, 0, subjects, 4, INT64_MIN, INT64_MAX},
		{NULL, 0, NULL, 0, NULL, 0, 30, 150},
	};
	const size_t limits[] = {GALLERY_MAX_CANDIDATES, 1, 2, 5};

	for (unsigned face = 0; face < FACES; face++) {
		uint64_t seed = face;
		float v[STORE_DIM];
		struct gallery_search how = {
			.probe = v,
			.dim = STORE_DIM,
			.threshold = face % 2 ? 0.1f : 0.9f,
			.max_candidates = limits[moves ? 0 : face % 4],
			.filter = face % 5 < 3 ? &filters[face % 5] : NULL,
			.other_than = face % 3 ? NULL : "subject-47",
			.fast = face % 7 == 0,
		};

		test_vector(&seed, v, STORE_DIM);
		assert_found_alike(nodes, &how, moves);
	}
}

static void assert_alike(struct nodes *nodes, bool moves)
{
	struct test_store *others[] = {&nodes->restored, &nodes->late};
	static struct numbered mine[PEOPLE], theirs[PEOPLE];
	uint64_t sum, other_sum;
	size_t n = list(&nodes->first, mine, &sum), there = 0;

	for (unsigned i = 0; i < nodes->n; i++)
		there += nodes->there[i] && !is_inactive(i);
	assert_int_equal(n, there);
	test_check(&nodes->first, 0);
	for (size_t i = 0; i < 2; i++) {
		assert_int_equal(place(others[i]), place(&nodes->first));
		assert_int_equal(list(others[i], theirs, &other_sum), n);
		assert_memory_equal(mine, theirs, sizeof(mine));
		assert_int_equal(sum, other_sum);
		test_check(others[i], 0);
	}
	assert_searches_alike(nodes, moves);
}

static void follow_all(struct nodes *nodes, struct test_store *leader, bool moves)
{
	struct test_store *all[] = {&nodes->first, &nodes->restored, &nodes->late};

	for (size_t i = 0; i < 3; i++)
		follow(leader, all[i], all[i] == &nodes->late);
	assert_alike(nodes, moves);
}

static void add_key(struct nodes *nodes)
{
	nodes->generations++;
	test_store_generations(&nodes->first, nodes->generations);
	test_store_generations(&nodes->restored, nodes->generations);
	test_store_generations(&nodes->late, nodes->generations);
}

static void restore(struct nodes *nodes)
{
	char command[256];

	test_store_close(&nodes->first);
	nodes->restored = (struct test_store){.pack = nodes->first.pack};
	assert_int_equal(tempdir_make(TEMPDIR_MEMORY, nodes->restored.dir), 0);
	snprintf(command, sizeof(command), "cp -r %s/. %s", nodes->first.dir, nodes->restored.dir);
	assert_int_equal(system(command), 0);
	test_store_path(&nodes->restored, "key", command);
	assert_int_equal(keys_open(command, &nodes->restored.keys), 0);
	test_store_open(&nodes->first, MAP);
	test_store_open(&nodes->restored, MAP);
}

static void test_same_numbers_everywhere(void **state)
{
	struct nodes nodes = {.generations = 1};
	struct changes_place base;

	(void)state;
	test_store_init(&nodes.first, MAP);
	base = head(&nodes.first);
	test_create_gallery(&nodes.first, "g");
	come(&nodes, &nodes.first, 100);
	test_maintain(&nodes.first);
	leave(&nodes, &nodes.first, 0, 3);
	renew(&nodes, &nodes.first, 1, 5);
	test_maintain(&nodes.first);
	restore(&nodes);
	come(&nodes, &nodes.first, 40);
	/* The last rows go before anybody has seen them, and another node writes the next. */
	leave(&nodes, &nodes.first, nodes.n - 2, 1);
	begin_late(&nodes.late, &base);
	follow_all(&nodes, &nodes.first, false);
	come(&nodes, &nodes.late, 5);
	follow_all(&nodes, &nodes.late, false);

	/* Each is at another place of its move to the next key while all write. */
	add_key(&nodes);
	assert_int_equal(apply_to(&nodes.first, GALLERY_ROTATE, 0, ""), 0);
	follow_all(&nodes, &nodes.first, true);
	for (unsigned i = 0; i < 3; i++) {
		maintain_once(&nodes.first);
		come(&nodes, &nodes.first, 30);
		leave(&nodes, &nodes.first, i, 11);
		renew(&nodes, &nodes.first, i, 13);
		follow_all(&nodes, &nodes.first, true);
		maintain_once(&nodes.late);
		maintain_once(&nodes.late);
	}
	test_maintain(&nodes.first);
	test_maintain(&nodes.restored);
	test_maintain(&nodes.late);
	assert_alike(&nodes, false);
	/* Those that are behind catch up with the move before they begin the next. */
	add_key(&nodes);
	assert_int_equal(apply_to(&nodes.first, GALLERY_ROTATE, 0, ""), 0);
	come(&nodes, &nodes.first, 10);
	follow_all(&nodes, &nodes.first, true);
	test_maintain(&nodes.restored);
	test_maintain(&nodes.late);
	test_maintain(&nodes.first);
	assert_alike(&nodes, false);
	test_store_deinit(&nodes.late);
	test_store_deinit(&nodes.restored);
	test_store_deinit(&nodes.first);
}

/* The templates of another model, too, while nodes come, write, and move to another key. */
static void test_same_numbers_of_another_model(void **state)
{
	struct nodes nodes = {.generations = 1};
	struct test_store *all[] = {&nodes.first, &nodes.restored, &nodes.late};
	struct changes_place base;
	struct pack second;

	(void)state;
	test_store_init(&nodes.first, MAP);
	second = nodes.first.pack;
	memcpy(second.digest, digests[1], sizeof(second.digest));
	gallery_store_set_staged(nodes.first.store, &second);
	base = head(&nodes.first);
	test_create_gallery(&nodes.first, "g");
	come(&nodes, &nodes.first, 100);
	renew(&nodes, &nodes.first, 1, 5);
	change_models(&nodes.first, GALLERY_STAGE_MODEL);
	stage(&nodes, &nodes.first, 0);
	/* The last staged rows go before anybody has seen them, and another node writes the next.
	 */
	leave(&nodes, &nodes.first, 0, 50);
	restore(&nodes);
	begin_late(&nodes.late, &base);
	for (size_t i = 0; i < 3; i++)
		gallery_store_set_staged(all[i]->store, &second);
	follow_all(&nodes, &nodes.first, false);
	come(&nodes, &nodes.late, 5);
	stage(&nodes, &nodes.late, nodes.n - 5);
	leave(&nodes, &nodes.late, nodes.n - 5, 5);
	end_first(&nodes.late);
	follow_all(&nodes, &nodes.late, false);
	come(&nodes, &nodes.first, 5);
	renew(&nodes, &nodes.first, 1, 7);

	/* Back to the first one, before all have moved to the next key. */
	add_key(&nodes);
	assert_int_equal(apply_to(&nodes.first, GALLERY_ROTATE, 0, ""), 0);
	maintain_once(&nodes.first);
	come(&nodes, &nodes.first, 30);
	follow_all(&nodes, &nodes.first, true);
	change_models(&nodes.first, GALLERY_STAGE_MODEL);
	stage(&nodes, &nodes.first, 0);
	end_first(&nodes.first);
	follow_all(&nodes, &nodes.first, false);
	come(&nodes, &nodes.late, 5);
	follow_all(&nodes, &nodes.late, false);
	for (size_t i = 0; i < 3; i++)
		test_maintain(all[i]);
	assert_alike(&nodes, false);
	for (size_t i = 0; i < 3; i++)
		test_store_deinit(all[i]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_same_numbers_everywhere),
		cmocka_unit_test(test_same_numbers_of_another_model),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("numbers", tests, NULL, NULL);
}
