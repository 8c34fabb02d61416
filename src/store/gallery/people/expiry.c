/*
 * The order of expiry: a place for every encounter that expires, and for the mark
 * that is left of a subject whose last one was erased for that.
 *
 *   expiry  time, gallery, 8 bytes of the pseudonym, checksum of the encounter's id -> nothing
 *           time, gallery, pseudonym -> nothing: a mark
 *           time, gallery, pseudonym, encounter id -> nothing: an encounter, before version 12
 */
#include "expiry.h"

#include "base/sorter.h"
#include "store/db/damage.h"
#include "store/db/pages.h"
#include "store/db/reorder.h"
#include "store/gallery/carry.h"
#include "store/gallery/mend.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/names.h"
#include "store/gallery/records/record.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/segments/salvage.h"
#include "store/gallery/templates/drop_note.h"

/* Marks removed on one look for what has expired, so that none takes long. */
#define MARKS_AT_ONCE 64
/* The order of so many places is checked before the first ones are read: more than a page has. */
#define ORDERED_PLACES 1024
#define TIME_LEN       8
#define PLACE_MIN      (TIME_LEN + 4 + KEYS_PSEUDONYM_LEN)
/* A short place has this many bytes of the subject's key, and this total length. */
#define SHORT_SUBJECT (4 + 8)
#define SHORT_LEN     (TIME_LEN + SHORT_SUBJECT + 8)

struct place {
	uint8_t data[PLACE_MIN + GALLERY_ENCOUNTER_MAX];
	size_t len;
};

static struct bytes place_bytes(const struct place *place)
{
	return (struct bytes){place->data, place->len};
}

/* Times before 1970 come first, too. */
static struct place expiry_place(uint32_t gallery, const uint8_t pseudonym[KEYS_PSEUDONYM_LEN],
				 int64_t expires_ms, const char *id)
{
	struct record_key subject = subject_key(gallery, pseudonym);
	struct place place = {.len = PLACE_MIN + strlen(id)};

	bytes_put_be64(place.data, (uint64_t)expires_ms ^ UINT64_C(1) << 63);
	memcpy(place.data + TIME_LEN, subject.data, subject.len);
	memcpy(place.data + PLACE_MIN, id, strlen(id));
	return place;
}

static struct place expiry_long_place(uint32_t gallery, const struct subject *subject,
				      const struct stored_encounter *encounter)
{
	char id[GALLERY_ENCOUNTER_MAX + 1];

	text_load(id, encounter->id, GALLERY_ENCOUNTER_MAX);
	return expiry_place(gallery, subject->pseudonym, encounter->expires_ms, id);
}

static struct place expiry_place_of(uint32_t gallery, const struct subject *subject,
				    const struct stored_encounter *encounter)
{
	struct place place = expiry_place(gallery, subject->pseudonym, encounter->expires_ms, "");

	bytes_put_be64(
		place.data + TIME_LEN + SHORT_SUBJECT,
		bytes_checksum(encounter->id, strnlen(encounter->id, sizeof(encounter->id))));
	place.len = SHORT_LEN;
	return place;
}

/* A place taken apart. */
struct due {
	int64_t expires_ms;
	uint32_t gallery;
	struct place place;
	bool is_mark;
	/* For a short place, expiry_resolve fills these fields. */
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	char encounter[GALLERY_ENCOUNTER_MAX + 1];
	struct stored_encounter stored; /* from expiry_resolve */
};

static int expiry_parse(struct bytes key, struct due *out)
{
	if (key.len != SHORT_LEN && (key.len < PLACE_MIN || key.len > sizeof(out->place.data)))
		return BM_ECORRUPT;
	out->expires_ms = (int64_t)(bytes_get_be64(key.data) ^ UINT64_C(1) << 63);
	out->gallery = bytes_get_be32(key.data + TIME_LEN);
	out->is_mark = key.len == PLACE_MIN;
	out->place.len = key.len;
	memcpy(out->place.data, key.data, key.len);
	if (key.len == SHORT_LEN)
		return 0;
	memcpy(out->pseudonym, key.data + TIME_LEN + 4, KEYS_PSEUDONYM_LEN);
	memcpy(out->encounter, key.data + PLACE_MIN, key.len - PLACE_MIN);
	out->encounter[key.len - PLACE_MIN] = '\0';
	return 0;
}

static bool expiry_resolve_in(const struct subject *subject, struct due *due)
{
	for (uint16_t i = 0; !subject->is_held && i < subject->n; i++) {
		const struct stored_encounter *encounter = &subject->encounters[i];
		const struct place place =
			due->place.len == SHORT_LEN
				? expiry_place_of(due->gallery, subject, encounter)
				: expiry_long_place(due->gallery, subject, encounter);

		if (place.len != due->place.len ||
		    memcmp(place.data, due->place.data, place.len) != 0)
			continue;
		memcpy(due->pseudonym, subject->pseudonym, sizeof(due->pseudonym));
		text_load(due->encounter, encounter->id, GALLERY_ENCOUNTER_MAX);
		due->stored = *encounter;
		return true;
	}
	return false;
}

/*
 * Finds the encounter of a place, among the subjects whose pseudonyms begin alike. Returns
 * BM_ECORRUPT if its subject is damaged, and BM_ENOREFERENCE if the place is nobody's.
 */
static int expiry_resolve(struct db_txn *txn, struct due *due)
{
	struct subject subject;
	struct db_each each;
	int error = BM_ENOREFERENCE;

	db_each_open(txn, DB_SUBJECTS, (struct bytes){due->place.data + TIME_LEN, SHORT_SUBJECT},
		     SHORT_SUBJECT, &each);
	while (error && db_each_next(&each)) {
		if (each.key.len != 4 + KEYS_PSEUDONYM_LEN ||
		    subject_read(txn, due->gallery, each.key.data + 4, &subject))
			error = BM_ECORRUPT;
		else if (expiry_resolve_in(&subject, due))
			error = 0;
	}
	db_each_close(&each);
	return txn->error ? txn->error : error;
}

static bool expiry_is_leftover(struct db_txn *txn, const struct due *due)
{
	return due->is_mark || drop_is_pending(txn, due->gallery);
}

bool expiry_is_stray(struct db_txn *txn, struct bytes key)
{
	struct due due;

	return expiry_parse(key, &due) ||
	       (!expiry_is_leftover(txn, &due) && expiry_resolve(txn, &due) == BM_ENOREFERENCE);
}

static void expiry_put_place(struct db_txn *txn, const struct place *place)
{
	db_put(txn, DB_EXPIRY, place_bytes(place), (struct bytes){0});
}

static bool expiry_drop_place(struct db_txn *txn, const struct place *place)
{
	db_want_scrub(txn->db);
	return db_delete(txn, DB_EXPIRY, place_bytes(place));
}

void expiry_add(struct db_txn *txn, uint32_t gallery, const struct subject *subject,
		const struct stored_encounter *encounter)
{
	struct place place = expiry_place_of(gallery, subject, encounter);

	if (encounter->expires_ms != GALLERY_NEVER)
		expiry_put_place(txn, &place);
}

void expiry_remove(struct db_txn *txn, uint32_t gallery, const struct subject *subject,
		   const struct stored_encounter *encounter)
{
	struct place place = expiry_place_of(gallery, subject, encounter);

	if (encounter->expires_ms == GALLERY_NEVER || expiry_drop_place(txn, &place))
		return;
	place = expiry_long_place(gallery, subject, encounter);
	expiry_drop_place(txn, &place);
}

void expiry_remove_all(struct db_txn *txn, const struct record_key *person)
{
	struct db_each each;

	(void)db_reorder(txn, DB_EXPIRY, UINT64_MAX);
	for (db_each_open_all(txn, DB_EXPIRY, &each); db_each_next(&each);) {
		if (each.key.len >= SHORT_LEN &&
		    !memcmp(each.key.data + TIME_LEN, person->data, SHORT_SUBJECT))
			db_cursor_delete(&each.cursor);
	}
	db_each_close(&each);
}

bool expiry_has(struct db_txn *txn, uint32_t gallery, const struct subject *subject,
		const struct stored_encounter *encounter)
{
	struct place place = expiry_place_of(gallery, subject, encounter);
	struct bytes nothing;

	if (db_get(txn, DB_EXPIRY, place_bytes(&place), &nothing))
		return true;
	place = expiry_long_place(gallery, subject, encounter);
	return db_get(txn, DB_EXPIRY, place_bytes(&place), &nothing);
}

void expiry_mark(struct db_txn *txn, uint32_t gallery, const struct subject *subject)
{
	struct place place = expiry_place(gallery, subject->pseudonym, subject->forget_ms, "");

	expiry_put_place(txn, &place);
	subject_write_mark(txn, gallery, subject);
}

void expiry_unmark(struct db_txn *txn, uint32_t gallery, const struct subject *subject)
{
	struct record_key key = subject_key(gallery, subject->pseudonym);
	struct place place = expiry_place(gallery, subject->pseudonym, subject->forget_ms, "");

	expiry_drop_place(txn, &place);
	/* The place of a former mark may be left, if it was damaged. */
	(void)subject_drop_mark(txn, &key);
}

_Static_assert(SHORT_LEN <= SORTER_KEY_LEN, "a place is a key of the sorter");

static int expiry_sort_subject(struct db_txn *txn, struct bytes key, struct sorter *sorter)
{
	const uint32_t gallery = bytes_get_be32(key.data);
	struct subject subject;
	int error = subject_read(txn, gallery, key.data + 4, &subject);

	for (uint16_t i = 0; !error && !subject.is_held && i < subject.n; i++) {
		const struct place place =
			expiry_place_of(gallery, &subject, &subject.encounters[i]);

		if (subject.encounters[i].expires_ms != GALLERY_NEVER)
			error = sorter_add(sorter, place.data, NULL, 0);
	}
	return error;
}

static int expiry_sort_places(struct db *db, struct sorter *sorter)
{
	struct db_each each;
	struct db_txn txn;
	int error = db_begin_read(db, &txn);

	if (error)
		return error;
	for (db_each_open_all(&txn, DB_SUBJECTS, &each); !error && db_each_next(&each);)
		error = each.key.len == 4 + KEYS_PSEUDONYM_LEN
				? expiry_sort_subject(&txn, each.key, sorter)
				: BM_ECORRUPT;
	db_each_close(&each);
	db_abort(&txn);
	return error ? error : txn.error;
}

/* Writes the sorter's next places in one transaction; *key is NULL after the last one. */
static int expiry_put_sorted(struct db *db, struct sorter *sorter, const uint8_t **key)
{
	const unsigned at_once = 32768;
	struct bytes nothing;
	struct db_txn txn;
	int error = db_begin_write(db, &txn);

	for (unsigned i = 0; !error && *key && i < at_once; i++) {
		db_put_ascending(&txn, DB_EXPIRY, (struct bytes){*key, SHORT_LEN},
				 (struct bytes){0});
		error = sorter_next(sorter, key, &nothing);
	}
	if (!error)
		return db_commit(&txn);
	db_abort(&txn);
	return error;
}

void gallery_defer_expiry(struct gallery_store *store)
{
	store->defers_expiry = true;
}

int gallery_make_up_expiry(struct gallery_store *store)
{
	const uint8_t *key = NULL;
	struct sorter *sorter;
	struct bytes nothing;
	int error = sorter_open(db_path(store->db), &sorter);

	store->defers_expiry = false;
	if (!error)
		error = expiry_sort_places(store->db, sorter);
	if (!error)
		error = sorter_next(sorter, &key, &nothing);
	while (!error && key)
		error = expiry_put_sorted(store->db, sorter, &key);
	sorter_close(sorter);
	return error;
}

static bool expiry_finds_row(struct db_txn *txn, const char *name, const struct due *due)
{
	struct gallery_record gallery;
	uint64_t number;
	struct row row;
	int error = catalog_find(txn, name, &gallery);

	if (error)
		return false;
	number = encounter_row(&gallery, &due->stored);
	error = salvage_find(txn, &gallery, &number, &row);
	if (txn->error == BM_ECORRUPT)
		txn->error = 0;
	return !error;
}

static void expiry_note(struct db_txn *txn, const struct due *due)
{
	catalog_note_damage(txn, due->gallery,
			    &(struct damage){.kind = "expiry",
					     .table = DB_EXPIRY,
					     .key = place_bytes(&due->place)});
}

static bool expiry_is_skipped(struct db_txn *txn, const struct due *due)
{
	const struct bytes key = place_bytes(&due->place);

	return damage_is_noted(txn->db, DB_EXPIRY, key, key) && pages_damaged(txn->db);
}

/* Names the encounter of a place. Returns BM_ECORRUPT, and notes why, if it cannot be erased. */
static int expiry_name(const struct gallery_store *store, struct db_txn *txn, struct due *due,
		       struct gallery_expired *out)
{
	int error = expiry_is_skipped(txn, due) ? BM_ECORRUPT : expiry_resolve(txn, due);

	/* A damaged page has been noted, and holds up only the people on it. */
	if (txn->error == BM_ECORRUPT)
		txn->error = 0;
	if (!error)
		error = gallery_names_find(store, txn, due->gallery, out->gallery);
	if (error && error != BM_ENOREFERENCE)
		return error;
	if (!error)
		error = expiry_finds_row(txn, out->gallery, due)
				? subject_name(store, txn, due->gallery, due->pseudonym,
					       out->subject)
				: BM_ECORRUPT;
	if (!error)
		strcpy(out->encounter, due->encounter);
	if (error != BM_ENOREFERENCE && error != BM_ECORRUPT)
		return error;
	expiry_note(txn, due);
	return BM_ECORRUPT;
}

/*
 * Finds the first place that is due and not held up by damage; BM_ENOREFERENCE for none. It looks
 * past one place that is not due, since that place's time may be damaged.
 */
static int expiry_first_due(const struct gallery_store *store, struct db_txn *txn, int64_t now_ms,
			    struct due *due, struct gallery_expired *out)
{
	int error = BM_ECORRUPT;
	struct db_each each;
	unsigned later = 0;

	db_each_open_all(txn, DB_EXPIRY, &each);
	while (error == BM_ECORRUPT && later < 2 && db_each_next(&each)) {
		if (expiry_parse(each.key, due))
			continue;
		if (due->expires_ms > now_ms)
			later++;
		else
			error = expiry_is_leftover(txn, due) ? 0
							     : expiry_name(store, txn, due, out);
	}
	db_each_close(&each);
	return txn->error ? txn->error : error == BM_ECORRUPT ? BM_ENOREFERENCE : error;
}

int gallery_skip_expired(struct gallery_store *store, struct db_txn *txn, int64_t now_ms)
{
	struct gallery_expired expired;
	struct due due = {0};
	const int error = expiry_first_due(store, txn, now_ms, &due, &expired);

	bytes_wipe(&expired, sizeof(expired));
	if (error)
		return error;
	expiry_note(txn, &due);
	return expiry_is_skipped(txn, &due) ? 0 : BM_ECORRUPT;
}

bool gallery_has_expired(struct gallery_store *store, struct db_txn *txn, int64_t now_ms)
{
	struct gallery_expired expired;
	struct due due;
	const int error = expiry_first_due(store, txn, now_ms, &due, &expired);

	bytes_wipe(&expired, sizeof(expired));
	return error != BM_ENOREFERENCE;
}

bool gallery_has_old_mark(struct gallery_store *store, struct db_txn *txn, int64_t now_ms)
{
	struct gallery_expired expired;
	struct due due = {0};
	const int error = expiry_first_due(store, txn, now_ms, &due, &expired);

	bytes_wipe(&expired, sizeof(expired));
	return !error && expiry_is_leftover(txn, &due);
}

uint64_t gallery_count_expired_encounters(struct db_txn *txn, int64_t now_ms)
{
	struct db_each each;
	struct due due;
	uint64_t n = 0;

	db_each_open_all(txn, DB_EXPIRY, &each);
	while (db_each_next(&each)) {
		if (expiry_parse(each.key, &due))
			continue;
		if (due.expires_ms > now_ms)
			break;
		n += !expiry_is_leftover(txn, &due);
	}
	db_each_close(&each);
	return n;
}

uint64_t gallery_count_expired(struct db_txn *txn, int64_t now_ms, uint64_t max)
{
	struct db_each each;
	struct due due;
	uint64_t n = 0;

	db_each_open_all(txn, DB_EXPIRY, &each);
	while (n < max && db_each_next(&each) &&
	       (expiry_parse(each.key, &due) || due.expires_ms <= now_ms))
		n++;
	db_each_close(&each);
	return n;
}

static void expiry_drop_leftover(struct db_txn *txn, const struct due *due)
{
	struct subject marked;

	if (!due->is_mark || drop_is_pending(txn, due->gallery)) {
		expiry_drop_place(txn, &due->place);
		return;
	}
	memcpy(marked.pseudonym, due->pseudonym, sizeof(marked.pseudonym));
	marked.forget_ms = due->expires_ms;
	expiry_unmark(txn, due->gallery, &marked);
}

int gallery_next_expired(struct gallery_store *store, struct db_txn *txn, int64_t now_ms,
			 struct gallery_expired *out)
{
	struct due due = {0};

	(void)db_reorder(txn, DB_EXPIRY, ORDERED_PLACES);
	for (int i = 0;; i++) {
		const int error = expiry_first_due(store, txn, now_ms, &due, out);

		if (error || !expiry_is_leftover(txn, &due))
			return error;
		if (i == MARKS_AT_ONCE)
			return BM_EBUSY;
		expiry_drop_leftover(txn, &due);
	}
}

/* The sweep follows the table's order, so each page is written once. */
bool expiry_sweep(struct db_txn *txn, uint32_t gallery, size_t max, struct expiry_sweep *sweep)
{
	struct bytes key, nothing;
	struct db_cursor cursor;
	struct due due;
	bool more;

	if (sweep->is_done)
		return false;
	db_cursor_open(txn, DB_EXPIRY, &cursor);
	more = db_cursor_seek(&cursor, (struct bytes){sweep->next, sizeof(sweep->next)}, &key,
			      &nothing);
	for (size_t i = 0; more && i < max; i++) {
		if (expiry_parse(key, &due) || due.gallery != gallery) {
			more = db_cursor_next(&cursor, &key, &nothing);
			continue;
		}
		db_want_scrub(txn->db);
		db_cursor_delete(&cursor);
		more = db_cursor_seek(&cursor, place_bytes(&due.place), &key, &nothing);
	}
	if (more)
		memcpy(sweep->next, key.data,
		       key.len < sizeof(sweep->next) ? key.len : sizeof(sweep->next));
	sweep->is_done = !more;
	db_cursor_close(&cursor);
	return true;
}

uint64_t expiry_sum_of(uint32_t gallery, const struct subject *subject,
		       const struct stored_encounter *encounter)
{
	const struct place place = expiry_place_of(gallery, subject, encounter);

	return bytes_checksum(place.data, place.len);
}

/* A place from before version 12 counts like the short one of its encounter. */
static uint64_t expiry_sum_of_due(struct due *due)
{
	if (due->place.len != SHORT_LEN)
		bytes_put_be64(due->place.data + TIME_LEN + SHORT_SUBJECT,
			       bytes_checksum(due->encounter, strlen(due->encounter)));
	return bytes_checksum(due->place.data, SHORT_LEN);
}

int expiry_check(struct db_txn *txn, uint64_t *sum, uint64_t *faults)
{
	struct db_each each;
	struct due due;

	db_each_open_all(txn, DB_EXPIRY, &each);
	while (db_each_next(&each)) {
		if (expiry_parse(each.key, &due))
			++*faults;
		else if (!due.is_mark && !drop_is_pending(txn, due.gallery))
			*sum += expiry_sum_of_due(&due);
	}
	db_each_close(&each);
	return txn->error;
}
