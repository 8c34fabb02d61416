/*
 * Random histories of every change to subjects, beside a model in memory: the store answers as the
 * model does, a store that follows is equal after each change, and so are one that follows now and
 * then and one that follows only when all is over, with what was erased by then missing from the
 * log. Meanwhile one face model takes the place of another again and again, and the stores are
 * closed and opened.
 */
#include "store.h"

#include <math.h>
#include <string.h>

#define GALLERIES  2
#define SUBJECTS   4
#define ENCOUNTERS 5
#define MATTERS    3
#define HISTORIES  20
#define CHANGES    250
#define STEP_MS    1000
#define BEHIND     20 /* changes at once, on average */

static const char *const gallery_names[GALLERIES] = {"a", "b"};
static const char *const matters[MATTERS] = {"m0", "m1", "m2"};
static const char *const types[] = {"", "arrival", "registration"};
static const char *const sites[] = {"", "hall"};

struct model_encounter {
	bool is_there;
	struct gallery_encounter facts;
	uint64_t seed;         /* of its template */
	uint64_t image;        /* its picture; 0 for none */
	uint64_t staged;       /* of its template of the second face model; 0 for none */
	float recognisability; /* of the latter */
};

struct model_subject {
	struct model_encounter encounters[ENCOUNTERS];
	int64_t holds[MATTERS]; /* since when; 0 for none */
};

struct model {
	struct model_subject subjects[GALLERIES][SUBJECTS];
};

struct history {
	struct test_store leader, follower, behind, late;
	struct pack packs[2];
	unsigned in_use; /* of them */
	enum gallery_models_state state;
	unsigned ended;    /* first models */
	unsigned unstaged; /* encounters, when they were last counted */
	struct model model;
	uint64_t random;
	int64_t now_ms;
};

/* What a change is about. */
struct spot {
	unsigned gallery, subject, encounter;
};

static unsigned pick(struct history *h, unsigned n)
{
	return (unsigned)(test_random(&h->random) >> 33) % n;
}

static struct spot pick_spot(struct history *h)
{
	return (struct spot){pick(h, GALLERIES), pick(h, SUBJECTS), pick(h, ENCOUNTERS)};
}

static unsigned dim_in_use(const struct history *h)
{
	return h->packs[h->in_use].dim;
}

static const struct pack *second_pack(const struct history *h)
{
	return &h->packs[!h->in_use];
}

static void subject_name_of(unsigned subject, char out[16])
{
	snprintf(out, 16, "subject-%u", subject);
}

static void encounter_name_of(unsigned encounter, char out[GALLERY_ENCOUNTER_MAX + 1])
{
	snprintf(out, GALLERY_ENCOUNTER_MAX + 1, "e%u", encounter);
}

static struct model_subject *at_subject(struct model *model, struct spot spot)
{
	return &model->subjects[spot.gallery][spot.subject];
}

static struct model_encounter *at_encounter(struct model *model, struct spot spot)
{
	return &at_subject(model, spot)->encounters[spot.encounter];
}

static unsigned count(const struct model_subject *subject)
{
	unsigned n = 0;

	for (unsigned i = 0; i < ENCOUNTERS; i++)
		n += subject->encounters[i].is_there;
	return n;
}

static bool is_held(const struct model_subject *subject)
{
	bool held = false;

	for (unsigned i = 0; i < MATTERS; i++)
		held = held || subject->holds[i];
	return held;
}

/* Why an encounter cannot be found; 0 where it is there. */
static int missing(struct model *model, struct spot spot)
{
	if (!count(at_subject(model, spot)))
		return BM_ENOREFERENCE;
	return at_encounter(model, spot)->is_there ? 0 : BM_ENOENCOUNTER;
}

static void follow_all(struct test_store *from, struct test_store *to)
{
	struct changes_place head, end;
	struct changes_entry entry;
	struct db_txn read, write;

	assert_int_equal(db_begin_read(from->db, &read), 0);
	assert_int_equal(db_begin_write(to->db, &write), 0);
	assert_int_equal(changes_head(&read, &end), 0);
	assert_int_equal(changes_head(&write, &head), 0);
	for (uint64_t i = head.sequence + 1; i <= end.sequence; i++) {
		assert_int_equal(changes_get(&read, i, &entry), 0);
		assert_int_equal(gallery_follow(to->store, &write, &entry), 0);
	}
	assert_int_equal(db_commit(&write), 0);
	db_abort(&read);
}

/* Either pack may be the one that is named first. */
static void open_store(struct history *h, struct test_store *s)
{
	unsigned first = pick(h, 2);

	s->pack = h->packs[first];
	test_store_open(s, 32 << 20);
	gallery_store_set_staged(s->store, &h->packs[!first]);
}

static void history_open(struct history *h, uint64_t seed)
{
	struct test_store *const copies[] = {&h->follower, &h->behind, &h->late};

	memset(h, 0, sizeof(*h));
	h->random = seed;
	h->now_ms = 1000000;
	test_store_init(&h->leader, 32 << 20);
	h->packs[0] = h->packs[1] = h->leader.pack;
	h->packs[1].model = "test/2";
	h->packs[1].digest[0]++;
	if (seed % 2)
		h->packs[1].dim = STORE_DIM / 2;
	for (unsigned i = 0; i < GALLERIES; i++)
		test_create_gallery(&h->leader, gallery_names[i]);
	for (size_t i = 0; i < sizeof(copies) / sizeof(copies[0]); i++) {
		test_store_copy(&h->leader, copies[i], 32 << 20);
		test_store_close(copies[i]);
		open_store(h, copies[i]);
	}
	test_store_close(&h->leader);
	open_store(h, &h->leader);
}

static void history_close(struct history *h)
{
	test_store_deinit(&h->leader);
	test_store_deinit(&h->follower);
	test_store_deinit(&h->behind);
	test_store_deinit(&h->late);
}

/* A change about a spot, in the words of the store. */
struct request {
	struct gallery_change change;
	char subject[16], to_subject[16];
	float template[STORE_DIM];
};

static int request_run(struct history *h, struct request *r, enum gallery_change_kind kind,
		       struct spot spot, struct gallery_outcome *outcome)
{
	subject_name_of(spot.subject, r->subject);
	r->change.kind = kind;
	r->change.gallery = gallery_names[spot.gallery];
	r->change.subject = r->subject;
	if (kind != GALLERY_STAGE) {
		r->change.dim = dim_in_use(h);
		r->change.digest = h->packs[h->in_use].digest;
	}
	r->change.now_ms = h->now_ms;
	encounter_name_of(spot.encounter, r->change.encounter.id);
	return test_apply(&h->leader, &r->change, outcome);
}

static void pick_facts(struct history *h, struct gallery_encounter *facts)
{
	strcpy(facts->type, types[pick(h, 3)]);
	strcpy(facts->site, sites[pick(h, 2)]);
	facts->captured_ms = h->now_ms - pick(h, 1000);
	facts->expires_ms =
		pick(h, 2) ? GALLERY_NEVER : h->now_ms + STEP_MS * (1 + (int64_t)pick(h, 60));
	facts->inactive = !pick(h, 3);
}

static void pick_template(struct history *h, struct request *r, uint64_t *seed)
{
	uint64_t state;

	*seed = state = test_random(&h->random);
	test_vector(&state, r->template, dim_in_use(h));
	r->change.embedding = r->template;
	r->change.encounter.recognisability = (float)pick(h, 101) / 100;
}

static void do_put(struct history *h)
{
	struct spot spot = pick_spot(h);
	struct model_encounter *at = at_encounter(&h->model, spot);
	struct gallery_outcome outcome;
	struct request r = {0};
	uint64_t seed;
	int error;

	pick_facts(h, &r.change.encounter);
	r.change.encounter.enrolled_ms = h->now_ms;
	pick_template(h, &r, &seed);
	error = request_run(h, &r, GALLERY_PUT, spot, &outcome);
	assert_int_equal(error, at->is_there ? BM_EEXISTS : 0);
	if (!error)
		*at = (struct model_encounter){true, r.change.encounter, seed, 0, 0, 0};
}

static void do_delete_encounter(struct history *h)
{
	struct spot spot = pick_spot(h);
	int expected = missing(&h->model, spot);
	struct gallery_outcome outcome;
	struct request r = {0};

	/* A hold is met before the encounter is looked for. */
	if (expected != BM_ENOREFERENCE && is_held(at_subject(&h->model, spot)))
		expected = BM_EHELD;
	assert_int_equal(request_run(h, &r, GALLERY_DELETE_ENCOUNTER, spot, &outcome), expected);
	if (expected)
		return;
	at_encounter(&h->model, spot)->is_there = false;
	assert_int_equal(outcome.encounters, count(at_subject(&h->model, spot)));
}

static void do_delete_subject(struct history *h)
{
	struct spot spot = pick_spot(h);
	struct model_subject *subject = at_subject(&h->model, spot);
	struct gallery_outcome outcome;
	struct request r = {0};
	int expected = !count(subject) ? BM_ENOREFERENCE : is_held(subject) ? BM_EHELD : 0;

	assert_int_equal(request_run(h, &r, GALLERY_DELETE_SUBJECT, spot, &outcome), expected);
	if (!expected)
		memset(subject, 0, sizeof(*subject));
}

static void do_hold(struct history *h)
{
	struct spot spot = pick_spot(h);
	struct model_subject *subject = at_subject(&h->model, spot);
	unsigned matter = pick(h, MATTERS);
	struct request r = {.change = {.matter = matters[matter]}};
	struct gallery_outcome outcome;
	int expected = !count(subject) ? BM_ENOREFERENCE : subject->holds[matter] ? BM_EEXISTS : 0;

	assert_int_equal(request_run(h, &r, GALLERY_HOLD, spot, &outcome), expected);
	if (!expected)
		subject->holds[matter] = h->now_ms;
}

static void do_release(struct history *h)
{
	struct spot spot = pick_spot(h);
	struct model_subject *subject = at_subject(&h->model, spot);
	unsigned matter = pick(h, MATTERS);
	struct request r = {.change = {.matter = matters[matter]}};
	struct gallery_outcome outcome;
	int expected = !count(subject) ? BM_ENOREFERENCE : subject->holds[matter] ? 0 : BM_ENOHOLD;

	assert_int_equal(request_run(h, &r, GALLERY_RELEASE, spot, &outcome), expected);
	if (!expected)
		subject->holds[matter] = 0;
}

static void do_keep_image(struct history *h)
{
	struct spot spot = pick_spot(h);
	struct model_encounter *at = at_encounter(&h->model, spot);
	uint64_t image = test_random(&h->random) | 1;
	struct request r = {.change = {.image = {(const uint8_t *)&image, sizeof(image)}}};
	struct gallery_outcome outcome;
	int expected = missing(&h->model, spot);

	if (!expected && at->image)
		expected = BM_EEXISTS;
	assert_int_equal(request_run(h, &r, GALLERY_KEEP_IMAGE, spot, &outcome), expected);
	if (!expected)
		at->image = image;
}

/* New facts, or only another state. */
static void do_revise(struct history *h)
{
	struct spot spot = pick_spot(h);
	struct model_encounter *at = at_encounter(&h->model, spot);
	struct request r = {.change = {.encounter = at->facts}};
	struct gallery_outcome outcome;
	bool facts = pick(h, 2);
	int expected = missing(&h->model, spot);

	if (facts) {
		pick_facts(h, &r.change.encounter);
		r.change.encounter.captured_ms = at->facts.captured_ms + 1;
	} else {
		r.change.encounter.inactive = !at->facts.inactive;
	}
	if (!expected && facts && is_held(at_subject(&h->model, spot)))
		expected = BM_EHELD;
	assert_int_equal(request_run(h, &r, GALLERY_REVISE, spot, &outcome), expected);
	if (!expected)
		at->facts = r.change.encounter;
}

/* How many changes the log tells of an encounter. */
static unsigned count_told(struct history *h, struct spot spot)
{
	uint8_t key[REQUESTS_OWNER_LEN], owner[CHANGES_OWNER_LEN];
	char subject[16], name[GALLERY_ENCOUNTER_MAX + 1];
	struct changes_place head;
	struct bytes tag;
	struct db_txn txn;
	unsigned n = 0;

	subject_name_of(spot.subject, subject);
	encounter_name_of(spot.encounter, name);
	assert_int_equal(db_begin_read(h->leader.db, &txn), 0);
	assert_int_equal(
		gallery_owner(h->leader.store, &txn, gallery_names[spot.gallery], subject, key), 0);
	assert_int_equal(changes_head(&txn, &head), 0);
	for (uint64_t i = 1; i <= head.sequence; i++)
		n += changes_owner(&txn, i, owner, &tag) && !memcmp(owner, key, sizeof(key)) &&
		     tag.len == strlen(name) && !memcmp(tag.data, name, tag.len);
	db_abort(&txn);
	return n;
}

static void do_replace(struct history *h)
{
	struct spot spot = pick_spot(h);
	struct model_encounter *at = at_encounter(&h->model, spot);
	struct gallery_outcome outcome;
	struct request r = {0};
	int expected = missing(&h->model, spot);
	uint64_t seed;

	pick_facts(h, &r.change.encounter);
	r.change.encounter.enrolled_ms = at->facts.enrolled_ms;
	pick_template(h, &r, &seed);
	if (!expected && is_held(at_subject(&h->model, spot)))
		expected = BM_EHELD;
	assert_int_equal(request_run(h, &r, GALLERY_REPLACE, spot, &outcome), expected);
	if (expected)
		return;
	*at = (struct model_encounter){true, r.change.encounter, seed, 0, 0, 0};
	/* Nothing of the former reference is left there. */
	assert_int_equal(count_told(h, spot), 1);
}

/* The holds go along; where none is left, they are gone from there. */
static void model_give(struct model_subject *from, struct model_subject *to)
{
	for (unsigned i = 0; i < MATTERS; i++) {
		if (!to->holds[i])
			to->holds[i] = from->holds[i];
	}
	if (!count(from))
		memset(from->holds, 0, sizeof(from->holds));
}

static void do_transfer(struct history *h)
{
	enum gallery_change_kind kind = pick(h, 2) ? GALLERY_MOVE : GALLERY_COPY;
	struct spot spot = pick_spot(h), to = pick_spot(h);
	struct model_encounter *from = at_encounter(&h->model, spot), *at;
	int expected = missing(&h->model, spot);
	struct gallery_outcome outcome;
	struct request r = {0};

	to.encounter = spot.encounter;
	at = at_encounter(&h->model, to);
	subject_name_of(to.subject, r.to_subject);
	r.change.to = (struct gallery_target){gallery_names[to.gallery], r.to_subject};
	if (!expected && at->is_there)
		expected = BM_EEXISTS;
	assert_int_equal(request_run(h, &r, kind, spot, &outcome), expected);
	if (expected)
		return;
	*at = *from;
	if (kind == GALLERY_MOVE)
		from->is_there = false;
	assert_int_equal(outcome.encounters, count(at_subject(&h->model, spot)));
	model_give(at_subject(&h->model, spot), at_subject(&h->model, to));
}

static void do_merge(struct history *h)
{
	struct spot spot = pick_spot(h), to = pick_spot(h);
	struct model_subject *from = at_subject(&h->model, spot), *at = at_subject(&h->model, to);
	int expected = count(from) ? 0 : BM_ENOREFERENCE;
	unsigned n = count(from);
	struct gallery_outcome outcome;
	struct request r = {0};

	subject_name_of(to.subject, r.to_subject);
	r.change.to = (struct gallery_target){gallery_names[to.gallery], r.to_subject};
	for (unsigned i = 0; i < ENCOUNTERS; i++) {
		if (from->encounters[i].is_there && at->encounters[i].is_there)
			expected = BM_EEXISTS;
	}
	assert_int_equal(request_run(h, &r, GALLERY_MERGE, spot, &outcome), expected);
	if (expected)
		return;
	assert_int_equal(outcome.encounters, n);
	for (unsigned i = 0; i < ENCOUNTERS; i++) {
		if (from->encounters[i].is_there)
			at->encounters[i] = from->encounters[i];
		from->encounters[i].is_there = false;
	}
	model_give(from, at);
}

static bool is_due(const struct history *h, struct spot spot)
{
	const struct model_subject *subject = &h->model.subjects[spot.gallery][spot.subject];
	const struct model_encounter *at = &subject->encounters[spot.encounter];

	return at->is_there && !is_held(subject) && at->facts.expires_ms <= h->now_ms;
}

static unsigned count_due(const struct history *h)
{
	struct spot s;
	unsigned n = 0;

	for (s.gallery = 0; s.gallery < GALLERIES; s.gallery++) {
		for (s.subject = 0; s.subject < SUBJECTS; s.subject++) {
			for (s.encounter = 0; s.encounter < ENCOUNTERS; s.encounter++)
				n += is_due(h, s);
		}
	}
	return n;
}

static void do_expire(struct history *h)
{
	struct gallery_expired next;
	struct gallery_outcome outcome;
	struct request r = {0};
	struct spot spot;
	struct db_txn txn;
	int error;

	assert_int_equal(db_begin_write(h->leader.db, &txn), 0);
	error = gallery_next_expired(h->leader.store, &txn, h->now_ms, &next);
	assert_int_equal(db_commit(&txn), 0);
	assert_int_equal(error, count_due(h) ? 0 : BM_ENOREFERENCE);
	if (error)
		return;
	spot = (struct spot){strcmp(next.gallery, gallery_names[0]) != 0,
			     (unsigned)atoi(next.subject + strlen("subject-")),
			     (unsigned)atoi(next.encounter + 1)};
	assert_true(is_due(h, spot));
	assert_int_equal(request_run(h, &r, GALLERY_EXPIRE, spot, &outcome), 0);
	at_encounter(&h->model, spot)->is_there = false;
}

static int change_models(struct history *h, enum gallery_change_kind kind, const uint8_t *digest)
{
	const struct gallery_change change = {.kind = kind, .digest = digest, .now_ms = h->now_ms};
	struct gallery_outcome outcome;

	return test_apply(&h->leader, &change, &outcome);
}

/* A template of the second face model for one encounter. */
static void stage(struct history *h, struct spot spot)
{
	const struct pack *pack = second_pack(h);
	struct model_encounter *at = at_encounter(&h->model, spot);
	uint64_t seed = test_random(&h->random) | 1, state = seed;
	struct request r = {.change = {.dim = pack->dim, .digest = pack->digest}};
	int expected = h->state == GALLERY_ONE_MODEL ? BM_ENOTSTAGED : missing(&h->model, spot);
	struct gallery_outcome outcome;

	if (!expected && at->staged)
		expected = BM_EEXISTS;
	test_vector(&state, r.template, pack->dim);
	r.change.embedding = r.template;
	r.change.encounter.recognisability = (float)pick(h, 101) / 100;
	assert_int_equal(request_run(h, &r, GALLERY_STAGE, spot, &outcome), expected);
	if (expected)
		return;
	at->staged = seed;
	at->recognisability = r.change.encounter.recognisability;
}

static void do_stage(struct history *h)
{
	stage(h, pick_spot(h));
}

/* Runs a function for every encounter that is there. */
static void for_each_encounter(struct history *h, void (*run)(struct history *h, struct spot spot))
{
	struct spot s;

	for (s.gallery = 0; s.gallery < GALLERIES; s.gallery++) {
		for (s.subject = 0; s.subject < SUBJECTS; s.subject++) {
			for (s.encounter = 0; s.encounter < ENCOUNTERS; s.encounter++) {
				if (at_encounter(&h->model, s)->is_there)
					run(h, s);
			}
		}
	}
}

static void stage_if_missing(struct history *h, struct spot spot)
{
	if (!at_encounter(&h->model, spot)->staged)
		stage(h, spot);
}

static void forget_staged(struct history *h, struct spot spot)
{
	at_encounter(&h->model, spot)->staged = 0;
}

static void use_staged(struct history *h, struct spot spot)
{
	struct model_encounter *at = at_encounter(&h->model, spot);

	at->seed = at->staged;
	at->facts.recognisability = at->recognisability;
	at->staged = 0;
}

static void count_unstaged(struct history *h, struct spot spot)
{
	h->unstaged += !at_encounter(&h->model, spot)->staged;
}

static void do_stage_model(struct history *h)
{
	int expected = h->state == GALLERY_ONE_MODEL ? 0 : BM_ESTAGED;

	assert_int_equal(change_models(h, GALLERY_STAGE_MODEL, NULL), expected);
	if (!expected)
		h->state = GALLERY_MODEL_STAGED;
}

static void do_cut_over(struct history *h)
{
	static const int expected[] = {BM_ENOTSTAGED, 0, BM_ESERVES};

	assert_int_equal(change_models(h, GALLERY_CUT_OVER, NULL), expected[h->state]);
	if (!expected[h->state])
		h->state = GALLERY_MODEL_SERVES;
}

static void do_roll_back(struct history *h)
{
	static const int expected[] = {BM_ENOTSERVES, BM_ENOTSERVES, 0};

	assert_int_equal(change_models(h, GALLERY_ROLL_BACK, NULL), expected[h->state]);
	if (!expected[h->state])
		h->state = GALLERY_MODEL_STAGED;
}

static void do_drop_second(struct history *h)
{
	static const int expected[] = {BM_ENOTSTAGED, 0, BM_ESERVES};

	assert_int_equal(change_models(h, GALLERY_DROP_MODEL, second_pack(h)->digest),
			 expected[h->state]);
	if (expected[h->state])
		return;
	for_each_encounter(h, forget_staged);
	h->state = GALLERY_ONE_MODEL;
}

static void do_drop_first(struct history *h)
{
	static const int by_state[] = {BM_ENOTSTAGED, BM_ENOTSERVES, 0};
	int expected = by_state[h->state];

	h->unstaged = 0;
	for_each_encounter(h, count_unstaged);
	if (!expected && h->unstaged)
		expected = BM_ECOVERAGE;
	assert_int_equal(change_models(h, GALLERY_DROP_MODEL, h->packs[h->in_use].digest),
			 expected);
	if (expected)
		return;
	for_each_encounter(h, use_staged);
	h->in_use = !h->in_use;
	h->state = GALLERY_ONE_MODEL;
	h->ended++;
}

/* The second face model sees all that it has not, and the first one ends. */
static void do_complete(struct history *h)
{
	if (h->state != GALLERY_MODEL_SERVES)
		return;
	for_each_encounter(h, stage_if_missing);
	do_drop_first(h);
}

static void do_reopen(struct history *h)
{
	struct test_store *s = pick(h, 2) ? &h->leader : &h->follower;

	test_store_close(s);
	open_store(h, s);
}

static void assert_encounter(const struct gallery_encounter *got, const float *template,
			     unsigned dim, const struct model_encounter *expected)
{
	uint64_t seed = expected->seed;
	float v[STORE_DIM];

	assert_string_equal(got->type, expected->facts.type);
	assert_string_equal(got->site, expected->facts.site);
	assert_true(got->captured_ms == expected->facts.captured_ms);
	assert_true(got->expires_ms == expected->facts.expires_ms);
	assert_true(got->enrolled_ms == expected->facts.enrolled_ms);
	assert_int_equal(got->inactive, expected->facts.inactive);
	assert_int_equal(got->has_image, expected->image != 0);
	assert_float_equal(got->recognisability, expected->facts.recognisability, 1e-4);
	test_vector(&seed, v, dim);
	assert_float_equal(score_dot(v, template, dim), 1, 1e-5);
}

/* What is seen of a gallery, to be compared with the model. */
struct look {
	struct model *model;
	unsigned gallery, subjects;
	struct gallery_snapshot *snapshot;
	const struct gallery_info *info;
};

static void assert_image(const struct look *look, const char *subject, const char *encounter,
			 uint64_t expected)
{
	struct bytes image;
	struct arena arena;

	arena_init(&arena, 4096);
	assert_int_equal(
		gallery_image(look->snapshot, look->info, subject, encounter, &arena, &image), 0);
	assert_int_equal(image.len, sizeof(expected));
	assert_memory_equal(image.data, &expected, sizeof(expected));
	arena_deinit(&arena);
}

static int look_at(void *ctx, const struct gallery_dumped *got)
{
	struct look *look = ctx;
	unsigned subject = (unsigned)atoi(got->id + strlen("subject-"));
	const struct model_subject *expected = &look->model->subjects[look->gallery][subject];
	unsigned holds = 0;

	look->subjects++;
	assert_int_equal(got->n, count(expected));
	for (size_t i = 0; i < got->n; i++) {
		const struct gallery_encounter *e = &got->encounters[i];
		const struct model_encounter *at = &expected->encounters[atoi(e->id + 1)];

		assert_true(at->is_there);
		assert_true(!i || e[-1].enrolled_ms <= e->enrolled_ms);
		assert_encounter(e, got->templates + i * look->info->dim, look->info->dim, at);
		if (at->image)
			assert_image(look, got->id, e->id, at->image);
	}
	for (unsigned i = 0; i < MATTERS; i++)
		holds += expected->holds[i] != 0;
	assert_int_equal(got->n_holds, holds);
	for (size_t i = 0; i < got->n_holds; i++)
		assert_true(expected->holds[atoi(got->holds[i].matter + 1)] ==
			    got->holds[i].placed_ms);
	return 0;
}

/* Whether a search may find the encounter. */
static bool is_found(const struct history *h, const struct model_encounter *at, uint64_t seed)
{
	return at->is_there && at->seed == seed && !at->facts.inactive &&
	       at->facts.expires_ms > h->now_ms;
}

/* The template of one encounter finds whoever has it, unless it is inactive or expired. */
static void assert_search(struct history *h, const struct look *look, struct spot spot)
{
	const struct model_encounter *probe = at_encounter(&h->model, spot);
	uint64_t seed = probe->seed, state = seed;
	struct gallery_search search = {.dim = look->info->dim,
					.threshold = 0.999f,
					.max_candidates = SUBJECTS,
					.now_ms = h->now_ms};
	struct gallery_search *list = &search;
	struct arena arena;
	float v[STORE_DIM];
	unsigned expected = 0;

	if (!seed)
		return;
	for (unsigned s = 0; s < SUBJECTS; s++) {
		bool found = false;

		for (unsigned e = 0; e < ENCOUNTERS; e++)
			found = found ||
				is_found(h, &h->model.subjects[look->gallery][s].encounters[e],
					 seed);
		expected += found;
	}
	test_vector(&state, v, look->info->dim);
	arena_init(&arena, 1 << 20);
	search.probe = v;
	search.arena = &arena;
	gallery_identify(look->snapshot, look->info, &list, 1, NULL);
	assert_int_equal(search.error, 0);
	assert_int_equal(search.result.n, expected);
	arena_deinit(&arena);
}

static void assert_verify(struct history *h, const struct look *look, struct spot spot)
{
	const struct model_encounter *at = at_encounter(&h->model, spot);
	uint64_t compared, seed = at->seed;
	struct gallery_candidate best;
	float v[STORE_DIM];
	char subject[16];
	int error;

	if (!at->is_there || spot.gallery != look->gallery)
		return;
	subject_name_of(spot.subject, subject);
	test_vector(&seed, v, look->info->dim);
	error = gallery_verify(look->snapshot, look->info, subject, &any_reference, v, h->now_ms,
			       &best, &compared);
	if (is_found(h, at, at->seed)) {
		assert_int_equal(error, 0);
		assert_float_equal(best.score, 1, 1e-5);
	} else if (!error) {
		assert_true(best.score < 0.99f);
	}
}

/* Whether the second face model has a template of all that a verification compares with. */
static bool is_all_staged(struct history *h, struct spot spot)
{
	const struct model_encounter *at = at_subject(&h->model, spot)->encounters;
	unsigned i = 0;

	while (i < ENCOUNTERS && (at[i].staged || !is_found(h, &at[i], at[i].seed)))
		i++;
	return i == ENCOUNTERS;
}

/* By the second face model, those are known that it has all templates of. */
static void assert_staged(struct history *h, const struct look *look, struct spot spot)
{
	const struct model_encounter *at = at_encounter(&h->model, spot);
	uint64_t compared, seed = at->staged;
	struct gallery_candidate best;
	struct gallery_info staged;
	float v[STORE_DIM];
	char subject[16];
	int error;

	assert_int_equal(gallery_staged(look->snapshot, look->info, &staged),
			 h->state != GALLERY_ONE_MODEL);
	if (h->state == GALLERY_ONE_MODEL || !is_found(h, at, at->seed) || !at->staged ||
	    spot.gallery != look->gallery)
		return;
	subject_name_of(spot.subject, subject);
	test_vector(&seed, v, staged.dim);
	error = gallery_verify(look->snapshot, &staged, subject, &any_reference, v, h->now_ms,
			       &best, &compared);
	assert_int_equal(error, is_all_staged(h, spot) ? 0 : BM_ENOREFERENCE);
	if (error)
		return;
	assert_float_equal(best.score, 1, 1e-5);
	assert_float_equal(best.recognisability, at->recognisability, 1e-4);
}

/* Rows have the same numbers and facts everywhere. */
static uint64_t rows_sum_of(struct test_store *s, const char *gallery)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info info, staged = {0};

	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, gallery, &info), 0);
	(void)gallery_staged(snapshot, &info, &staged);
	gallery_snapshot_close(snapshot);
	return info.rows_sum ^ staged.rows_sum;
}

static void assert_equal(struct history *h, struct test_store *s)
{
	struct spot spot = pick_spot(h);

	for (unsigned i = 0; i < GALLERIES; i++) {
		struct look look = {.model = &h->model, .gallery = i};
		struct gallery_info info;
		unsigned subjects = 0;

		for (unsigned j = 0; j < SUBJECTS; j++)
			subjects += count(&h->model.subjects[i][j]) > 0;
		assert_int_equal(gallery_snapshot_open(s->store, &look.snapshot), 0);
		assert_int_equal(gallery_find(look.snapshot, gallery_names[i], &info), 0);
		look.info = &info;
		assert_int_equal(gallery_dump(look.snapshot, &info, look_at, &look), 0);
		assert_int_equal(look.subjects, subjects);
		assert_int_equal(info.subjects, subjects);
		assert_search(h, &look, spot);
		assert_verify(h, &look, spot);
		assert_staged(h, &look, spot);
		assert_memory_equal(info.digest, h->packs[h->in_use].digest, sizeof(info.digest));
		gallery_snapshot_close(look.snapshot);
		assert_true(rows_sum_of(s, gallery_names[i]) ==
			    rows_sum_of(&h->leader, gallery_names[i]));
	}
	test_check(s, 0);
}

static void do_maintain(struct history *h)
{
	test_maintain(pick(h, 2) ? &h->leader : &h->follower);
}

static void change_once(struct history *h)
{
	static void (*const changes[])(struct history * h) = {
		do_put,
		do_put,
		do_put,
		do_put,
		do_put,
		do_delete_encounter,
		do_hold,
		do_release,
		do_release,
		do_transfer,
		do_merge,
		do_keep_image,
		do_revise,
		do_revise,
		do_replace,
		do_expire,
		do_expire,
		do_transfer,
		do_delete_subject,
		do_maintain,
		do_stage_model,
		do_stage,
		do_stage,
		do_cut_over,
		do_cut_over,
		do_roll_back,
		do_drop_second,
		do_drop_first,
		do_complete,
		do_reopen,
	};

	changes[pick(h, sizeof(changes) / sizeof(changes[0]))](h);
	h->now_ms += STEP_MS;
}

/* Whether an encounter of this name is there under a subject's key. */
static bool is_owned(struct history *h, struct test_store *s, struct db_txn *txn,
		     const uint8_t *owner, struct bytes tag)
{
	uint8_t key[REQUESTS_OWNER_LEN];
	char subject[16], name[GALLERY_ENCOUNTER_MAX + 1];
	struct spot at;

	for (at.gallery = 0; at.gallery < GALLERIES; at.gallery++) {
		for (at.subject = 0; at.subject < SUBJECTS; at.subject++) {
			subject_name_of(at.subject, subject);
			assert_int_equal(gallery_owner(s->store, txn, gallery_names[at.gallery],
						       subject, key),
					 0);
			if (memcmp(key, owner, sizeof(key)) != 0)
				continue;
			memcpy(name, tag.data, tag.len);
			name[tag.len] = '\0';
			at.encounter = (unsigned)atoi(name + 1);
			return tag.len ? at_encounter(&h->model, at)->is_there
				       : count(at_subject(&h->model, at)) > 0;
		}
	}
	return false;
}

/* The log is whole, and tells nothing of who or what is gone or has moved away. */
static void assert_log(struct history *h, struct test_store *s)
{
	uint64_t entries = 0, faults = 0;
	uint8_t owner[CHANGES_OWNER_LEN];
	struct changes_place head;
	struct bytes tag;
	struct db_txn txn;

	assert_int_equal(db_begin_read(s->db, &txn), 0);
	assert_int_equal(changes_check(&txn, s->keys, &entries, &faults), 0);
	assert_int_equal(faults, 0);
	assert_int_equal(changes_head(&txn, &head), 0);
	for (uint64_t i = 1; i <= head.sequence; i++) {
		if (changes_owner(&txn, i, owner, &tag))
			assert_true(is_owned(h, s, &txn, owner, tag));
	}
	db_abort(&txn);
}

static void test_histories(void **state)
{
	struct history *h = malloc(sizeof(*h));
	unsigned ended = 0;
	const char *seed = getenv("HISTORY_SEED");
	uint64_t first = seed ? strtoull(seed, NULL, 0) : 1;

	(void)state;
	assert_non_null(h);
	for (uint64_t i = first; i < first + (seed ? 1 : HISTORIES); i++) {
		print_message("history %llu\n", (unsigned long long)i);
		history_open(h, i);
		for (unsigned j = 0; j < CHANGES; j++) {
			change_once(h);
			follow_all(&h->leader, &h->follower);
			assert_equal(h, &h->leader);
			assert_equal(h, &h->follower);
			if (pick(h, BEHIND))
				continue;
			follow_all(&h->leader, &h->behind);
			assert_equal(h, &h->behind);
		}
		follow_all(&h->leader, &h->late);
		assert_equal(h, &h->late);
		assert_log(h, &h->leader);
		assert_log(h, &h->late);
		ended += h->ended;
		history_close(h);
	}
	print_message("%u models ended\n", ended);
	assert_true(seed || ended >= HISTORIES);
	free(h);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_histories),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("history", tests, NULL, NULL);
}
