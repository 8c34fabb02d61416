/*
 * The store's file in the hands of whoever can write it but has no key: the input says which
 * records change and how, with checksums made anew, and who then reads them, in a transaction that
 * is never committed.
 */
#define STORE_DIM 16
#include "filled.h"

#include "store/changes/requests.h"
#include "store/gallery/records/handle.h"

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	filled_open();
	return 0;
}

/* The n-th record of a table, or the last before it. */
static bool find_record(struct db_txn *txn, enum db_table table, unsigned n, struct bytes *key,
			struct bytes *value)
{
	struct db_cursor cursor;
	bool found;

	db_cursor_open(txn, table, &cursor);
	found = db_cursor_seek(&cursor, (struct bytes){(const uint8_t *)"", 1}, key, value);
	while (found && n-- && db_cursor_next(&cursor, key, value))
		;
	db_cursor_close(&cursor);
	return found;
}

/* Table, record, length, place, and the bytes that go there; an odd table has its sum made anew. */
static void damage(struct db_txn *txn, struct fuzz_input *in)
{
	uint8_t what = fuzz_byte(in), which = fuzz_byte(in), at = fuzz_byte(in);
	size_t n = fuzz_byte(in), len, place;
	const uint8_t *bytes = fuzz_take(in, &n);
	struct bytes found, value;
	uint8_t key[512], *copy;
	uint64_t sum;

	if (!find_record(txn, (enum db_table)(what / 2 % DB_TABLES), which, &found, &value))
		return;
	len = value.len + (at > 250 ? n : 0);
	place = at > 250 ? value.len
			 : (value.len < 256 ? at % (value.len + 1) : at * value.len / 256);
	copy = calloc(1, len + n + 8);
	REQUIRE(copy);
	memcpy(copy, value.data, value.len);
	memcpy(copy + place, bytes, n);
	if (what & 1 && len >= 8) {
		sum = bytes_checksum(copy + 8, len - 8);
		memcpy(copy, &sum, 8);
	}
	memcpy(key, found.data, found.len);
	db_put(txn, (enum db_table)(what / 2 % DB_TABLES), (struct bytes){key, found.len},
	       (struct bytes){copy, len});
	free(copy);
}

static void report(void *ctx, const char *text)
{
	(void)ctx;
	REQUIRE(strlen(text) < 4096);
}

static int see(void *ctx, const struct gallery_dumped *subject)
{
	(void)ctx;
	REQUIRE(strlen(subject->id) <= GALLERY_SUBJECT_MAX);
	return 0;
}

static void read_subject(struct gallery_snapshot *view, const struct gallery_info *info, unsigned n,
			 struct arena *arena)
{
	struct gallery_hold holds[GALLERY_MAX_HOLDS];
	struct gallery_candidate best;
	struct gallery_subject subject;
	struct bytes picture;
	uint64_t compared;
	float v[STORE_DIM];
	char name[16];
	size_t count;

	snprintf(name, sizeof(name), "subject-%u", n);
	filled_vector(n, v);
	if (!gallery_subject(view, info, name, arena, &subject))
		REQUIRE(subject.n <= GALLERY_MAX_ENCOUNTERS);
	if (!gallery_verify(view, info, name, &any_reference, v, 0, &best, &compared))
		REQUIRE(best.score == best.score &&
			strlen(best.encounter) < sizeof(best.encounter));
	(void)!gallery_holds(view, info, name, holds, &count);
	(void)!gallery_image(view, info, name, "a", arena, &picture);
}

static void read_subjects(struct gallery_snapshot *view, struct arena *arena)
{
	struct gallery_info info;

	if (gallery_find(view, "g", &info))
		return;
	for (unsigned i = 0; i < 5; i++)
		read_subject(view, &info, i, arena);
}

static void read_strangers(struct gallery_snapshot *view, struct arena *arena)
{
	struct gallery_stranger strangers[8];
	struct gallery_info info;
	float v[STORE_DIM];
	size_t n;

	(void)arena;
	if (gallery_find(view, "g", &info))
		return;
	filled_vector(0, v);
	(void)!gallery_sample(view, &info, "", v, 0, 1, strangers, 8, &n);
}

static void read_dump(struct gallery_snapshot *view, struct arena *arena)
{
	struct gallery_info info;
	size_t n;

	(void)arena;
	(void)!gallery_list(view, "", &info, 1, &n);
	if (!gallery_find(view, "g", &info))
		(void)!gallery_dump(view, &info, see, NULL);
}

static void check_galleries(struct gallery_snapshot *view, struct arena *arena)
{
	uint64_t faults = 0;

	(void)arena;
	(void)!gallery_check(view, report, NULL, &faults);
}

static void check_logs(struct gallery_snapshot *view, struct arena *arena)
{
	uint64_t faults = 0, entries = 0;

	(void)arena;
	(void)!changes_check(&view->txn, filled.keys, &entries, &faults);
	(void)!requests_check(&view->txn, &faults);
}

static void search(struct gallery_snapshot *view, struct arena *arena)
{
	float v[STORE_DIM];
	struct gallery_info gallery;
	struct gallery_search how = {.probe = v,
				     .dim = STORE_DIM,
				     .threshold = 0.5f,
				     .max_candidates = 8,
				     .arena = arena};

	filled_vector(5, v);
	if (!gallery_find(view, "g", &gallery))
		gallery_identify(view, &gallery, (struct gallery_search *[]){&how}, 1, NULL);
	for (size_t i = 0; !how.error && i < how.result.n; i++)
		REQUIRE(how.result.candidates[i].score >= 0.5f);
}

static void maintain(struct gallery_snapshot *view, struct arena *arena)
{
	struct gallery_expired expired;
	bool more;

	(void)arena;
	(void)!gallery_next_expired(filled.store, &view->txn, 3000, &expired);
	(void)!gallery_maintain(filled.store, &view->txn, &more);
}

/* What changes records reads them first. */
static void change(struct gallery_snapshot *view, enum gallery_change_kind kind, bool other)
{
	float v[STORE_DIM];
	struct gallery_change change = {.kind = kind,
					.gallery = "g",
					.subject = other ? "subject-4" : "subject-1",
					.matter = "case 1",
					.encounter = {.id = "b", .expires_ms = 9},
					.embedding = v,
					.dim = STORE_DIM,
					.digest = store_digest,
					.now_ms = 3000};
	struct gallery_outcome outcome;

	filled_vector(1, v);
	(void)!gallery_apply(filled.store, &view->txn, &change, &outcome);
}

/* One of them each time: all together would take a hundred times as long as what is read. */
static void read_on(struct gallery_snapshot *view, uint8_t who, struct arena *arena)
{
	static void (*const readers[])(struct gallery_snapshot *, struct arena *) = {
		read_subjects, read_strangers, read_dump, check_galleries,
		check_logs,    search,         maintain,
	};
	static const enum gallery_change_kind kinds[] = {GALLERY_PUT, GALLERY_DELETE_ENCOUNTER,
							 GALLERY_HOLD, GALLERY_RELEASE,
							 GALLERY_DELETE_SUBJECT};
	const size_t n = sizeof(readers) / sizeof(readers[0]);

	who %= n + 2 * sizeof(kinds) / sizeof(kinds[0]);
	if (who < n)
		readers[who](view, arena);
	else
		change(view, kinds[(who - n) / 2], (who - n) & 1);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct gallery_snapshot view = {.store = filled.store};
	struct fuzz_input in = {data, data + size};
	uint8_t who = fuzz_byte(&in);
	struct arena arena;

	REQUIRE(!db_begin_write(filled.db, &view.txn));
	arena_init(&arena, 64 << 20);
	while (in.p < in.end && !view.txn.error)
		damage(&view.txn, &in);
	read_on(&view, who, &arena);
	arena_deinit(&arena);
	db_abort(&view.txn);
	return 0;
}
