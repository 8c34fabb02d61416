/* Damage in each kind of record is named and counted, concerns nobody else, and can be mended. */
#include "store.h"

#include <fcntl.h>

#include "store/db/damage.h"
#include "store/fsck/fsck.h"
#include "store/gallery/mend.h"
#include "store/gallery/patrol.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/segments/blocks.h"

#define MAP (64 << 20)
/* Two segments of 16 rows, and a tail. Person i has row i + 1, and expires at EXPIRY + i. */
#define SEGMENT 16
#define PEOPLE  40
#define SEALED  5
#define LOOSE   35
#define HELD    7
#define EXPIRY  5000
#define NOBODY  (-1)
#define ITEM    "case-image/1"
#define SMEAR   6

enum part {
	SUBJECT,
	TAIL_VALUES,
	TAIL_FACTS,
	ROW_VALUES,
	ROW_FACTS,
	CODES,
	HEAD,
	PICTURE,
	HOLDS,
	AN_ITEM,
	CHANGE,
	LAST_CHANGE,
	REQUEST,
	TALLY,
	/* These can lose one bit only. */
	GALLERY,
	STORE,
	LOG_STATE,
	PARTS
};

struct world {
	struct test_store s, peer;
	char lines[8192];
	int victim; /* who cannot be served */
};

struct spot {
	enum db_table table;
	struct record_key key;
	size_t from, len; /* in the value; a length of 0 is all of it */
	const char *fault;
};

static const struct pack second = {
	.name = "test", .version = "2", .model = "test/2", .dim = STORE_DIM, .digest = {4}};
static const struct requests_id request = {.request = {0x51, 2, 3, 4, 5, 6, 7, 8}};

static const char *person(int i, float v[STORE_DIM])
{
	static char name[16];
	uint64_t seed = (uint64_t)i + 1;

	test_vector(&seed, v, STORE_DIM);
	snprintf(name, sizeof(name), "person-%d", i);
	return name;
}

static int change_encounter(struct test_store *s, enum gallery_change_kind kind, int i,
			    const char *encounter)
{
	float v[STORE_DIM];
	struct gallery_change change = {.kind = kind,
					.gallery = "g",
					.subject = person(i, v),
					.embedding = v,
					.dim = STORE_DIM,
					.digest = store_digest,
					.encounter.expires_ms = EXPIRY + i,
					.image = bytes_of_text("a picture")};
	struct gallery_outcome outcome;

	strcpy(change.encounter.id, encounter);
	if (kind == GALLERY_STAGE || kind == GALLERY_STAGE_MODEL)
		change.digest = second.digest;
	if (kind == GALLERY_HOLD || kind == GALLERY_RELEASE)
		change.matter = encounter;
	return test_apply(s, &change, &outcome);
}

static void does(struct test_store *s, enum gallery_change_kind kind, int i)
{
	assert_int_equal(change_encounter(s, kind, i, "e"), 0);
}

static struct record_key key_of(struct test_store *s, int i)
{
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	float v[STORE_DIM];

	assert_int_equal(subject_pseudonym(s->store, 1, person(i, v), pseudonym), 0);
	return subject_key(1, pseudonym);
}

static void add_records(struct test_store *s)
{
	struct requests_owner owner = {.tag = "e"};
	const struct gallery_change item = {.kind = GALLERY_ITEM,
					    .matter = ITEM,
					    .image = bytes_of_text("content"),
					    .owners = owner.key,
					    .n_owners = 1};
	struct gallery_outcome outcome;
	struct db_txn txn;

	memcpy(owner.key, key_of(s, SEALED).data, sizeof(owner.key));
	does(s, GALLERY_KEEP_IMAGE, SEALED);
	does(s, GALLERY_HOLD, HELD);
	assert_int_equal(db_begin_write(s->db, &txn), 0);
	assert_int_equal(gallery_apply(s->store, &txn, &item, &outcome), 0);
	assert_int_equal(requests_remember(&txn, s->keys, &request, 1000, item.image, &owner, 1),
			 0);
	assert_int_equal(db_commit(&txn), 0);
}

static void add_key(struct test_store *s)
{
	const uint8_t next[KEYS_MASTER_LEN] = {9};
	char path[128];
	int fd;

	test_store_close(s);
	keys_close(s->keys);
	test_store_path(s, "key", path);
	fd = open(path, O_WRONLY | O_APPEND);
	assert_int_equal(write(fd, next, sizeof(next)), sizeof(next));
	close(fd);
	assert_int_equal(keys_open(path, &s->keys), 0);
	test_store_open(s, MAP);
}

/* Every world begins as a copy of this store. */
static struct test_store origin;

static int setup(void **state)
{
	(void)state;
	test_store_init(&origin, MAP);
	add_key(&origin);
	gallery_store_set_segment_rows(origin.store, SEGMENT);
	test_create_gallery(&origin, "g");
	for (int i = 0; i < PEOPLE; i++)
		does(&origin, GALLERY_PUT, i);
	add_records(&origin);
	test_maintain(&origin);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	test_store_deinit(&origin);
	return 0;
}

static void begin(struct world *w)
{
	test_store_copy(&origin, &w->s, MAP);
	test_store_copy(&origin, &w->peer, MAP);
	gallery_store_set_segment_rows(w->s.store, SEGMENT);
	w->victim = NOBODY;
}

static void end(struct world *w)
{
	test_store_deinit(&w->s);
	test_store_deinit(&w->peer);
}

static struct record_key raw_key(const void *data, size_t len)
{
	struct record_key key = {.len = len};

	memcpy(key.data, data, len);
	return key;
}

static struct spot spot_of(struct world *w, struct db_txn *txn, enum part part)
{
	const size_t facts = sizeof(struct row_facts), floats = STORE_DIM * sizeof(float);
	const struct record_key rows = plane_key(1, SEGMENT, PLANE_ROWS, 0);
	struct record_key picture = key_of(&w->s, SEALED);
	struct segment segment;
	size_t row;

	assert_true(segment_at_or_after(txn, &(struct gallery_record){.set = 1}, 0, &segment));
	row = blocks_row_len(&segment.shape, STORE_DIM);
	picture.data[picture.len++] = 'e';
	return (struct spot[]){
		{DB_SUBJECTS, key_of(&w->s, SEALED), 0, 0, "g: a subject record is damaged (key"},
		{DB_TAIL, row_key(1, LOOSE + 1), VECTOR_OFFSET, floats, "damaged (key 36)"},
		{DB_TAIL, row_key(1, LOOSE + 1), VECTOR_OFFSET + floats, facts, "damaged (key 36)"},
		{DB_SEGMENTS, rows, SEALED * row + facts, row - facts, "damaged (key 6)"},
		{DB_SEGMENTS, rows, SEALED * row, facts, "damaged (key 6)"},
		{DB_SEGMENTS, plane_key(1, SEGMENT, PLANE_NIBBLES, 0), VECTOR_OFFSET,
		 SEGMENT * (STORE_DIM / 2 + 4), "do not agree (key 16)"},
		{DB_SEGMENTS, plane_key(1, SEGMENT, PLANE_HEAD, 0), 0, 0,
		 "head is damaged (key 16)"},
		{DB_IMAGES, picture, 0, 0, "a kept picture is damaged (key"},
		{DB_HOLDS, key_of(&w->s, HELD), 0, 0, "legal holds is damaged (key"},
		{DB_ITEMS, raw_key(ITEM, strlen(ITEM)), 0, 0, "(key " ITEM ")"},
		{DB_CHANGES, {{[7] = SEALED + 2}, 8}, 0, 0, "log is damaged (key 7)"},
		{DB_CHANGES, {{[7] = PEOPLE + 4}, 8}, 0, 0, "log is damaged (key 44)"},
		{DB_REQUESTS, raw_key(request.request, sizeof(request.request)), 0, 0,
		 "request is damaged (key 5102"},
		{DB_META, {"items", 5}, 0, 0, "(key items)"},
		{DB_GALLERIES, {"g", 1}, 0, 0, "gallery record is damaged (key g)"},
		{DB_META, {"store", 5}, 0, 0, "(key store)"},
		{DB_META, {"changes", 7}, 0, 0, "change log"},
	}[part];
}

static void keep_line(void *ctx, const char *line)
{
	struct world *w = ctx;
	const size_t len = strlen(w->lines);

	snprintf(w->lines + len, sizeof(w->lines) - len, "%s\n", line);
}

static uint64_t check(struct world *w, struct test_store *s)
{
	struct fsck fsck = {.report = keep_line, .ctx = w};

	*w->lines = '\0';
	assert_int_equal(fsck_store(s->store, s->keys, &fsck), 0);
	assert_null(strstr(w->lines, "person-"));
	return fsck.faults;
}

static uint64_t patrol(struct test_store *s)
{
	struct gallery_patrol place = {0};
	bool more = true;
	uint64_t n;

	while (more)
		assert_int_equal(gallery_patrol(s->store, &place, &more), 0);
	assert_int_equal(damage_count(s->db, &n), 0);
	return n;
}

static void is_good(struct world *w)
{
	if (check(w, &w->s) || check(w, &w->peer))
		fail_msg("%s", w->lines);
	assert_int_equal(patrol(&w->s), 0);
}

/* Combines each of n bytes of a spot with a mask; a mask of 0 zeroes them. Returns the spot. */
static struct spot spoil(struct world *w, enum part part, uint64_t at, size_t n, uint8_t mask)
{
	static uint8_t copy[1 << 16];
	struct bytes value;
	struct db_txn txn;
	struct spot spot;

	assert_int_equal(db_begin_write(w->s.db, &txn), 0);
	spot = spot_of(w, &txn, part);
	assert_true(db_get(&txn, spot.table, key_bytes(&spot.key), &value));
	memcpy(copy, value.data, value.len);
	at = spot.from + at % ((spot.len ? spot.len : value.len) - n + 1);
	for (size_t i = at; i < at + n; i++)
		copy[i] = mask ? copy[i] ^ mask : 0;
	db_put(&txn, spot.table, key_bytes(&spot.key), (struct bytes){copy, value.len});
	assert_int_equal(db_commit(&txn), 0);
	w->victim = part > ROW_FACTS ? NOBODY : spot.table == DB_TAIL ? LOOSE : SEALED;
	return spot;
}

/* Searches for two people in one pass. The second must be found; returns the first one's result. */
static int find(struct test_store *s, int i, int beside)
{
	struct gallery_search searches[2], *list[] = {searches, searches + 1};
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	struct arena arena = {0};
	float v[2][STORE_DIM];

	person(i, v[0]);
	person(beside, v[1]);
	for (int k = 0; k < 2; k++)
		searches[k] = (struct gallery_search){.dim = STORE_DIM,
						      .threshold = 0.7f,
						      .max_candidates = 4,
						      .probe = v[k],
						      .arena = &arena};
	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	gallery_identify(snapshot, &info, list, 2, NULL);
	gallery_snapshot_close(snapshot);
	assert_int_equal(searches[1].error, 0);
	assert_int_equal(searches[1].result.n, 1);
	arena_deinit(&arena);
	return searches[0].error ? searches[0].error : (int)searches[0].result.n;
}

static void finds_the_others(struct world *w)
{
	for (int i = 0; i < PEOPLE; i++)
		assert_int_equal(find(&w->s, i, HELD), i == w->victim ? BM_ECORRUPT : 1);
}

static struct mend mend(struct world *w, bool erases, bool leads)
{
	struct mend result = {
		.erases = erases, .leads = leads, .now_ms = 2000, .report = keep_line, .ctx = w};

	*w->lines = '\0';
	assert_int_equal(fsck_mend(w->s.store, w->s.db, w->s.keys, &result), 0);
	return result;
}

static struct gallery_record gallery(struct test_store *s)
{
	struct gallery_record record;
	struct db_txn txn;

	assert_int_equal(db_begin_read(s->db, &txn), 0);
	assert_int_equal(catalog_find(&txn, "g", &record), 0);
	db_abort(&txn);
	return record;
}

/* Returns the number of people who are left. */
static uint64_t expire_all(struct test_store *s)
{
	struct gallery_expired due;
	struct gallery_change change = {.kind = GALLERY_EXPIRE,
					.gallery = due.gallery,
					.subject = due.subject,
					.now_ms = 2 * EXPIRY};
	struct gallery_outcome outcome;
	struct db_txn txn;
	int error;

	assert_int_equal(db_begin_write(s->db, &txn), 0);
	while (!(error = gallery_next_expired(s->store, &txn, change.now_ms, &due))) {
		strcpy(change.encounter.id, due.encounter);
		assert_int_equal(gallery_apply(s->store, &txn, &change, &outcome), 0);
	}
	assert_int_equal(error, BM_ENOREFERENCE);
	assert_int_equal(db_commit(&txn), 0);
	return gallery(s).subjects;
}

static void peer_agrees(struct world *w)
{
	test_catch_up(&w->s, &w->peer);
	assert_int_equal(gallery(&w->s).rows_sum, gallery(&w->peer).rows_sum);
}

/* Plays a scene for each part, with one wrong bit and with several wrong bytes, at some places. */
static void play(enum part before, void (*scene)(struct world *w, enum part part, bool is_bit))
{
	const char *more = getenv("ROUNDS");
	uint64_t seed = 1;
	struct world w;

	for (long round = 0; round < (more ? strtol(more, NULL, 10) : 6); round++) {
		const bool is_bit = round % 2;

		for (enum part part = 0; part < before && (is_bit || part < GALLERY); part++) {
			const uint64_t at = test_random(&seed);
			struct spot spot;

			begin(&w);
			spot = spoil(&w, part, at / 8, is_bit ? 1 : SMEAR,
				     (uint8_t)(is_bit ? 1 << at % 8 : 0x5a));
			if (!check(&w, &w.s) || !strstr(w.lines, spot.fault))
				fail_msg("no \"%s\" in: %s", spot.fault, w.lines);
			assert_int_equal(patrol(&w.s), part != STORE);
			scene(&w, part, is_bit);
			is_good(&w);
			end(&w);
		}
	}
}

static int count_dumped(void *ctx, const struct gallery_dumped *subject)
{
	assert_int_equal(subject->n_holds, !strcmp(subject->id, "person-7"));
	++*(int *)ctx;
	return 0;
}

static int salvage(struct test_store *s)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	int n = 0;

	gallery_salvage(s->store);
	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	assert_int_equal(gallery_dump(snapshot, &info, count_dumped, &n), 0);
	gallery_snapshot_close(snapshot);
	return n;
}

static void scene_mend(struct world *w, enum part part, bool is_bit)
{
	struct mend first;

	finds_the_others(w);
	assert_int_equal(salvage(&w->s), PEOPLE - (w->victim != NOBODY));
	first = mend(w, false, true);
	assert_int_equal(first.erased, 0);
	assert_in_range(first.left, 0, !is_bit);
	assert_int_equal(gallery(&w->s).subjects, PEOPLE);
	assert_int_equal(mend(w, true, true).erased, first.left);
	for (int i = 0; i < PEOPLE; i++)
		assert_int_equal(find(&w->s, i, HELD), !(first.left && i == w->victim));
	assert_int_equal(change_encounter(&w->s, GALLERY_DELETE_SUBJECT, HELD, ""), BM_EHELD);
	if (is_bit || part != LAST_CHANGE)
		peer_agrees(w);
}

static void test_mend(void **state)
{
	(void)state;
	play(PARTS, scene_mend);
}

/* The tail is sealed, the first segment is joined, and all rows move to another key. */
static void churn(struct test_store *leader)
{
	for (int i = PEOPLE; i < PEOPLE + SEGMENT; i++)
		does(leader, GALLERY_PUT, i);
	for (int i = 0; i < SEGMENT; i++) {
		if (i != SEALED && i != HELD && i % 4 != 2)
			does(leader, GALLERY_DELETE_SUBJECT, i);
	}
	test_maintain(leader);
	does(leader, GALLERY_ROTATE, 0);
	test_maintain(leader);
}

static void scene_upkeep(struct world *w, enum part part, bool is_bit)
{
	struct gallery_record record;
	struct db_txn txn;

	churn(&w->s);
	record = gallery(&w->s);
	assert_int_equal(db_begin_write(w->s.db, &txn), 0);
	assert_int_equal(row_generation(rows_first(&txn, &record)), 1);
	assert_int_equal(changes_prune(&txn, &(struct changes_limits){0}, 0, 1000), 0);
	db_abort(&txn);
	/* Only a lost row number can be restored without the checksum or the subject. */
	if (w->victim != NOBODY)
		assert_int_equal(find(&w->s, w->victim, HELD),
				 is_bit || !check(w, &w->s) ? 1 : BM_ECORRUPT);
	assert_int_equal(expire_all(&w->s), 1 + (part == SUBJECT && !is_bit));
	if (part == SUBJECT || part > PICTURE)
		mend(w, true, true);
}

static void test_upkeep_continues(void **state)
{
	(void)state;
	play(PARTS, scene_upkeep);
}

static void scene_erase(struct world *w, enum part part, bool is_bit)
{
	does(&w->s, GALLERY_HOLD, SEALED);
	assert_int_equal(change_encounter(&w->s, GALLERY_DELETE_SUBJECT, SEALED, ""), BM_EHELD);
	if (part == SUBJECT || part == ROW_VALUES || part == PICTURE || part == AN_ITEM)
		assert_int_equal(is_bit ? 0 : mend(w, true, true).erased, 0);
	does(&w->s, GALLERY_RELEASE, SEALED);
	for (int i = SEALED; i <= LOOSE; i += LOOSE - SEALED) {
		does(&w->s, GALLERY_DELETE_SUBJECT, i);
		does(&w->s, GALLERY_PUT, i);
		assert_int_equal(find(&w->s, i, HELD), 1);
	}
	if (is_bit || part != LAST_CHANGE)
		peer_agrees(w);
	/* These are not the erased people's; nor is the hash of a change. */
	if (part == CODES || part == HOLDS || (!is_bit && (part == CHANGE || part == LAST_CHANGE)))
		mend(w, false, true);
}

static void test_erase_and_enrol_again(void **state)
{
	(void)state;
	play(STORE, scene_erase);
}

/* Here the peer leads, and only the follower's copy is damaged. */
static void scene_follow(struct world *w, enum part part, bool is_bit)
{
	static const enum gallery_change_kind kinds[] = {
		GALLERY_REVISE,  GALLERY_HOLD,       GALLERY_RELEASE,
		GALLERY_REPLACE, GALLERY_KEEP_IMAGE, GALLERY_DELETE_ENCOUNTER};
	const int i = w->victim == NOBODY ? SEALED : w->victim;

	if (!is_bit && part != PICTURE)
		assert_int_equal(mend(w, true, false).erased, 0);
	assert_int_equal(change_encounter(&w->peer, GALLERY_PUT, i, "other"), 0);
	for (size_t k = 0; k < sizeof(kinds) / sizeof(*kinds); k++) {
		does(&w->peer, kinds[k], i);
		test_catch_up(&w->peer, &w->s);
		assert_int_not_equal(find(&w->s, i, HELD), 0);
	}
	churn(&w->peer);
	does(&w->peer, GALLERY_RELEASE, HELD);
	assert_int_equal(expire_all(&w->peer), 0);
	test_catch_up(&w->peer, &w->s);
	test_maintain(&w->s);
	assert_int_equal(gallery(&w->s).encounters, 0);
}

static void test_follower_continues(void **state)
{
	(void)state;
	play(AN_ITEM, scene_follow);
}

static void stage_all(struct world *w)
{
	const struct gallery_change change = {.kind = GALLERY_STAGE_MODEL, .digest = second.digest};
	struct gallery_outcome outcome;

	gallery_store_set_staged(w->s.store, &second);
	gallery_store_set_staged(w->peer.store, &second);
	assert_int_equal(test_apply(&w->peer, &change, &outcome), 0);
	for (int i = 0; i < PEOPLE; i++)
		does(&w->peer, GALLERY_STAGE, i);
	test_catch_up(&w->peer, &w->s);
}

static void test_second_model(void **state)
{
	const float lost[STORE_DIM] = {0};
	struct db_txn txn;
	struct world w;

	(void)state;
	for (int is_early = 0; is_early < 2; is_early++) {
		begin(&w);
		if (!is_early)
			stage_all(&w);
		spoil(&w, SUBJECT, 20, SMEAR, 0x5a);
		if (is_early)
			stage_all(&w);
		does(&w.s, GALLERY_DELETE_SUBJECT, SEALED);
		is_good(&w);
		assert_int_equal(db_begin_write(w.s.db, &txn), 0);
		row_write(&txn, 2, STORE_DIM, &(struct row_facts){.row = LOOSE + 1}, lost);
		assert_int_equal(db_commit(&txn), 0);
		assert_int_equal(patrol(&w.s), 1);
		assert_int_equal(mend(&w, true, true).erased, 1);
		assert_non_null(strstr(w.lines, "a staged template of person-35"));
		assert_int_equal(find(&w.s, LOOSE, HELD), 1);
		does(&w.s, GALLERY_STAGE, LOOSE);
		peer_agrees(&w);
		assert_int_equal(gallery(&w.s).staged.rows_sum, gallery(&w.peer).staged.rows_sum);
		is_good(&w);
		end(&w);
	}
}

static void scene_half_rotated(struct world *w, enum part part, bool is_bit)
{
	struct db_txn txn;
	bool more;

	does(&w->s, GALLERY_ROTATE, 0);
	assert_int_equal(db_begin_write(w->s.db, &txn), 0);
	assert_int_equal(gallery_maintain(w->s.store, &txn, &more), 0);
	assert_int_equal(db_commit(&txn), 0);
	assert_in_range(mend(w, true, true).erased, 0, !is_bit && part < CODES);
	test_maintain(&w->s);
	peer_agrees(w);
}

static void test_mend_during_a_rotation(void **state)
{
	(void)state;
	play(PICTURE, scene_half_rotated);
}

/* The search itself has to notice, before any check or patrol. */
static void test_no_value_hides_a_face(void **state)
{
	struct world w;

	(void)state;
	begin(&w);
	for (size_t i = 0; i < STORE_DIM; i++) {
		spoil(&w, TAIL_VALUES, i * sizeof(float) + 3, 1, 0xc0);
		assert_int_equal(find(&w.s, LOOSE, HELD), BM_ECORRUPT);
		assert_int_equal(find(&w.s, PEOPLE, HELD), 0);
		spoil(&w, TAIL_VALUES, i * sizeof(float) + 3, 1, 0xc0);
	}
	spoil(&w, TAIL_VALUES, 0, STORE_DIM * sizeof(float), 0);
	finds_the_others(&w);
	churn(&w.s);
	assert_int_equal(find(&w.s, LOOSE, HELD), BM_ECORRUPT);
	end(&w);
}

static void test_patrol_finds_codes(void **state)
{
	struct world w;

	(void)state;
	begin(&w);
	spoil(&w, CODES, 0, SEGMENT * STORE_DIM / 2, 0x88);
	assert_int_equal(find(&w.s, SEALED, LOOSE), 0);
	assert_int_equal(patrol(&w.s), 1);
	finds_the_others(&w);
	end(&w);
}

/* Flips a bit of a table's nth key in the file, so the key stays where it is in its page. */
static void spoil_key(struct test_store *s, enum db_table table, unsigned nth, size_t at)
{
	const uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
	uint8_t *file, *found, byte;
	struct db_each each;
	struct db_txn txn;
	char path[128];
	size_t len, offset;
	int fd;

	test_store_path(s, "store/data.mdb", path);
	assert_int_equal(file_read(path, MAP, &file, &len), 0);
	assert_int_equal(db_begin_read(s->db, &txn), 0);
	db_each_open_all(&txn, table, &each);
	for (unsigned i = 0; i <= nth; i++)
		assert_true(db_each_next(&each));
	offset = (uintptr_t)each.key.data % page;
	found = memmem(file, len, each.key.data - offset, page);
	assert_non_null(found);
	byte = each.key.data[at] ^ 0x10;
	db_each_close(&each);
	db_abort(&txn);
	fd = open(path, O_WRONLY);
	assert_int_equal(pwrite(fd, &byte, 1, found + offset + at - file), 1);
	close(fd);
	free(file);
}

static void test_damaged_keys(void **state)
{
	static const struct {
		enum db_table table;
		unsigned nth, at;
	} keys[] = {{DB_EXPIRY, 0, 3},         {DB_EXPIRY, 19, 3},      {DB_EXPIRY, 19, 6},
		    {DB_EXPIRY, 0, 11},        {DB_EXPIRY, 9, 14},      {DB_EXPIRY, 38, 25},
		    {DB_SUBJECTS, 9, 4},       {DB_SUBJECTS, 20, 30},   {DB_HOLDS, 0, 9},
		    {DB_ITEM_OWNERS, 0, 9},    {DB_ITEM_OWNERS, 0, 40}, {DB_CHANGE_OWNERS, 9, 4},
		    {DB_CHANGE_OWNERS, 9, 43}, {DB_REQUESTS, 0, 3},     {DB_REQUEST_AGE, 0, 3},
		    {DB_REQUEST_OWNERS, 0, 40}};
	struct world w;

	(void)state;
	for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++) {
		begin(&w);
		spoil_key(&w.s, keys[i].table, keys[i].nth, keys[i].at);
		assert_true(check(&w, &w.s) > 0);
		if (keys[i].table == DB_EXPIRY) {
			assert_int_equal(expire_all(&w.s), 2);
			assert_int_equal(patrol(&w.s), 1);
		}
		assert_int_equal(mend(&w, false, true).left, 0);
		is_good(&w);
		assert_int_equal(expire_all(&w.s), 1);
		end(&w);
	}
}

static void test_ruined_gallery_concerns_no_other(void **state)
{
	struct gallery_record record;
	struct db_txn txn;
	struct world w;

	(void)state;
	begin(&w);
	test_create_gallery(&w.s, "h");
	spoil(&w, GALLERY, 40, SMEAR, 0x5a);
	assert_int_equal(check(&w, &w.s), 1);
	assert_int_equal(db_begin_read(w.s.db, &txn), 0);
	assert_int_equal(catalog_find(&txn, "g", &record), BM_ECORRUPT);
	assert_int_equal(catalog_next(&txn, "", &record), 0);
	assert_string_equal(record.name, "h");
	db_abort(&txn);
	end(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_mend),
		cmocka_unit_test(test_upkeep_continues),
		cmocka_unit_test(test_erase_and_enrol_again),
		cmocka_unit_test(test_follower_continues),
		cmocka_unit_test(test_second_model),
		cmocka_unit_test(test_mend_during_a_rotation),
		cmocka_unit_test(test_no_value_hides_a_face),
		cmocka_unit_test(test_patrol_finds_codes),
		cmocka_unit_test(test_damaged_keys),
		cmocka_unit_test(test_ruined_gallery_concerns_no_other),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("mend", tests, setup, teardown);
}
