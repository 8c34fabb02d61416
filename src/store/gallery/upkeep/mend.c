/* Mends subjects first, then the rows and pictures that nobody has, then segments and counters. */
#include "store/gallery/mend.h"

#include <stdio.h>

#include "store/db/damage.h"
#include "store/gallery/people/expiry.h"
#include "store/gallery/people/item_copy.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/hold.h"
#include "store/gallery/records/image.h"
#include "store/gallery/records/tally.h"
#include "store/gallery/segments/inspect.h"
#include "store/gallery/segments/salvage.h"
#include "store/gallery/segments/seal.h"
#include "store/gallery/templates/staged.h"
#include "store/gallery/write/primitive.h"

struct mending {
	struct gallery_store *store;
	struct db_txn *txn;
	struct mend *mend;
	char name[GALLERY_NAME_MAX + 1]; /* of the gallery at hand; empty for items */
	struct gallery_record gallery;
	struct gallery_record set; /* whose rows are at hand */
	bool has_ruins;            /* a subject of the gallery is left whose rows are unknown */
};

/* A record that a line is about. */
struct mend_record {
	const char *what;
	enum db_table table;
	struct record_key key;
	const uint8_t *pseudonym; /* NULL for nobody's */
};

static void mend_report(const struct mending *m, const struct mend_record *record,
			const char *result)
{
	char line[600], key[DAMAGE_NAME_LEN], id[GALLERY_SUBJECT_MAX + 1];
	const bool has_id = record->pseudonym &&
			    !subject_name(m->store, m->txn, m->gallery.id, record->pseudonym, id);

	snprintf(line, sizeof(line), "%s%s%s%s%s%s (key %s) %s", *m->name ? "gallery " : "",
		 m->name, *m->name ? ": " : "", record->what, has_id ? " of " : "",
		 has_id ? id : "", damage_name(record->table, key_bytes(&record->key), key),
		 result);
	m->mend->report(m->mend->ctx, line);
}

static void mend_done(const struct mending *m, const struct mend_record *record, const char *result)
{
	m->mend->mended++;
	mend_report(m, record, result);
}

/* Decides on a record that is beyond correction, and reports the decision. */
static bool mend_may_erase(const struct mending *m, const struct mend_record *record, bool is_held,
			   bool is_logged)
{
	const char *refusal = NULL;

	if (is_held)
		refusal = "cannot be corrected, and a legal hold keeps it";
	else if (is_logged && !m->mend->leads)
		refusal = "cannot be corrected; delete it through the leader, or copy that store";
	else if (!m->mend->erases)
		refusal = "cannot be corrected; --erase-damaged erases it";
	++*(refusal ? &m->mend->left : &m->mend->erased);
	mend_report(m, record, refusal ? refusal : "is erased");
	return !refusal;
}

static struct mend_record mend_person(const struct mending *m, const char *what,
				      const uint8_t *pseudonym)
{
	return (struct mend_record){what, DB_SUBJECTS, subject_key(m->gallery.id, pseudonym),
				    pseudonym};
}

static bool mend_has(const struct mending *m, enum db_table table, const uint8_t *pseudonym)
{
	const struct record_key key = subject_key(m->gallery.id, pseudonym);
	struct bytes value;

	return db_get(m->txn, table, key_bytes(&key), &value);
}

/* Makes and logs a change, unless the record has to stay. Only a try shows every hold. */
static int mend_change(struct mending *m, const struct mend_record *record,
		       struct gallery_change change)
{
	struct gallery_outcome outcome;
	struct db_txn trial;
	int error = db_begin_nested(m->txn, &trial);

	change.gallery = m->name;
	change.now_ms = m->mend->now_ms;
	if (!error)
		error = primitive_apply_to(m->store, &trial, &change, record->pseudonym, &outcome);
	db_abort(&trial);
	if (error && error != BM_EHELD)
		return error;
	if (!mend_may_erase(m, record, error == BM_EHELD, true))
		return 0;
	error = primitive_apply_to(m->store, m->txn, &change, record->pseudonym, &outcome);
	return error ? error : catalog_find(m->txn, m->name, &m->gallery);
}

static int mend_ruin(struct mending *m, const uint8_t *pseudonym)
{
	const struct mend_record record = mend_person(m, "the subject record", pseudonym);
	int error;

	if (subject_drop_mark(m->txn, &record.key)) {
		mend_done(m, &record, "had expired, and is removed");
		return m->txn->error;
	}
	error = mend_change(m, &record, (struct gallery_change){.kind = GALLERY_DELETE_SUBJECT});
	m->has_ruins |= mend_has(m, DB_SUBJECTS, pseudonym);
	return error;
}

/* A revision that changes nothing drops a damaged staged template, which is then made again. */
static int mend_template(struct mending *m, const struct gallery_record *set,
			 const struct subject *subject, const struct stored_encounter *encounter)
{
	const uint64_t number = encounter_row(set, encounter);
	const struct mend_record record = {set->is_staged ? "a staged template" : "a template",
					   DB_TAIL, row_key(set->set, number), subject->pseudonym};
	char id[GALLERY_SUBJECT_MAX + 1];
	struct gallery_change change = {
		.kind = set->is_staged ? GALLERY_REVISE : GALLERY_DELETE_ENCOUNTER, .subject = id};
	const int error = subject_name(m->store, m->txn, set->id, subject->pseudonym, id);

	encounter_load(&m->gallery, encounter, &change.encounter);
	return error ? error : mend_change(m, &record, change);
}

static bool mend_lacks_row(const struct mending *m, const struct gallery_record *set,
			   const struct stored_encounter *encounter)
{
	const uint64_t number = set->set ? encounter_row(set, encounter) : 0;
	struct row row;

	return number && row_read(m->txn, set, number, &row);
}

static int mend_encounter(struct mending *m, const struct subject *subject,
			  const struct stored_encounter *encounter)
{
	const struct mend_record place = mend_person(m, "an expiry", subject->pseudonym);
	const struct gallery_record view = staged_view(&m->gallery);

	if (!subject->is_held && encounter->expires_ms != GALLERY_NEVER &&
	    !expiry_has(m->txn, m->gallery.id, subject, encounter)) {
		expiry_add(m->txn, m->gallery.id, subject, encounter);
		mend_done(m, &place, "is indexed again");
	}
	if (mend_lacks_row(m, &m->gallery, encounter))
		return mend_template(m, &m->gallery, subject, encounter);
	return mend_lacks_row(m, &view, encounter) ? mend_template(m, &view, subject, encounter)
						   : 0;
}

static unsigned mend_count_lacking(const struct mending *m, const struct subject *subject)
{
	const struct gallery_record view = staged_view(&m->gallery);
	unsigned n = 0;

	for (uint16_t i = 0; i < subject->n; i++)
		n += (unsigned)(mend_lacks_row(m, &m->gallery, &subject->encounters[i]) +
				mend_lacks_row(m, &view, &subject->encounters[i]));
	return n;
}

static int mend_correct_rows(const struct mending *m, struct subject *subject)
{
	const struct mend_record record = mend_person(m, "a template", subject->pseudonym);
	const unsigned before = mend_count_lacking(m, subject);
	const int error =
		before ? salvage_subject(m->store, m->txn, &m->gallery, subject, NULL) : 0;

	if (before && mend_count_lacking(m, subject) < before)
		mend_done(m, &record, "is corrected");
	return error;
}

static int mend_subject(struct mending *m, struct db_each *each)
{
	const uint8_t *pseudonym = each->cursor.key + sizeof(uint32_t);
	struct subject subject;
	int error = subject_read(m->txn, m->gallery.id, pseudonym, &subject);

	if (!error)
		error = mend_correct_rows(m, &subject);
	if (error == BM_ECORRUPT && !m->txn->error)
		return mend_ruin(m, pseudonym);
	for (uint16_t i = 0; !error && i < subject.n; i++)
		error = mend_encounter(m, &subject, &subject.encounters[i]);
	return error;
}

/* Moves the cursor's record to a subject's key. */
static int mend_move(const struct mending *m, struct db_each *each, const uint8_t *pseudonym)
{
	const struct mend_record record = mend_person(m, "a key", pseudonym);
	struct arena arena = {0};
	uint8_t *copy = arena_alloc(&arena, each->value.len + 1);

	if (!copy)
		return BM_ENOMEM;
	memcpy(copy, each->value.data, each->value.len);
	db_cursor_delete(&each->cursor);
	db_put(m->txn, each->cursor.table, key_bytes(&record.key),
	       (struct bytes){copy, each->value.len});
	arena_deinit(&arena);
	mend_done(m, &record, "is corrected");
	return m->txn->error;
}

/* A subject's row has the right key. */
static int mend_subject_key(struct mending *m, struct db_each *each)
{
	char id[GALLERY_SUBJECT_MAX + 1];
	struct subject subject;
	struct row row;

	if (subject_read(m->txn, m->gallery.id, each->key.data + sizeof(uint32_t), &subject) ||
	    !subject.n ||
	    subject_name(m->store, m->txn, m->gallery.id, subject.pseudonym, id) != BM_ECORRUPT ||
	    row_read(m->txn, &m->gallery, encounter_row(&m->gallery, subject.encounters), &row) ||
	    mend_has(m, DB_SUBJECTS, row.facts.subject))
		return m->txn->error;
	return mend_move(m, each, row.facts.subject);
}

/* Somebody would lose a hold that is nobody's, so the mending fails unless that person is found. */
static int mend_holds_key(struct mending *m, struct db_each *each)
{
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];

	for (size_t bit = 0; bit < 8 * sizeof(pseudonym); bit++) {
		memcpy(pseudonym, each->cursor.key + sizeof(uint32_t), sizeof(pseudonym));
		pseudonym[bit / 8] ^= (uint8_t)(1u << bit % 8);
		if (mend_has(m, DB_SUBJECTS, pseudonym) && !mend_has(m, DB_HOLDS, pseudonym))
			return mend_move(m, each, pseudonym);
	}
	return BM_ECORRUPT;
}

static int mend_holds(struct mending *m, struct db_each *each)
{
	const struct mend_record record =
		mend_person(m, "the legal holds", each->cursor.key + sizeof(uint32_t));
	struct holds holds;

	if (!mend_has(m, DB_SUBJECTS, record.pseudonym))
		return mend_holds_key(m, each);
	if (!holds_read(m->txn, m->gallery.id, record.pseudonym, &holds))
		return 0;
	mend_done(m, &record, "are replaced by one for the matter " HOLD_UNKNOWN_MATTER);
	return holds_recover(m->store, m->txn, m->gallery.id, record.pseudonym, m->mend->now_ms,
			     &holds);
}

static int mend_picture(struct mending *m, struct db_each *each)
{
	const struct mend_record record =
		mend_person(m, "a kept picture", each->cursor.key + sizeof(uint32_t));
	char id[GALLERY_ENCOUNTER_MAX + 1] = "";
	struct subject subject;
	const int error = subject_read(m->txn, m->gallery.id, record.pseudonym, &subject);

	if (each->key.len - record.key.len <= GALLERY_ENCOUNTER_MAX)
		text_load(id, (const char *)each->key.data + record.key.len,
			  each->key.len - record.key.len);
	if (!db_record_check(each->value, 0) &&
	    (error ? error != BM_ENOREFERENCE : encounter_find(&subject, id) != NULL))
		return 0;
	if (mend_may_erase(m, &record, mend_has(m, DB_HOLDS, record.pseudonym), false))
		db_cursor_delete(&each->cursor);
	return 0;
}

/* Visits the gallery's records in a table whose keys begin with a subject. */
static int mend_each(struct mending *m, enum db_table table,
		     int (*visit)(struct mending *m, struct db_each *each))
{
	const struct record_key key = row_key(m->gallery.id, 0);
	struct db_each each;
	int error = 0;

	db_each_open(m->txn, table, key_bytes(&key), sizeof(uint32_t), &each);
	while (!error && db_each_next(&each))
		error = each.key.len < REQUESTS_OWNER_LEN ? BM_ECORRUPT : visit(m, &each);
	db_each_close(&each);
	return error ? error : m->txn->error;
}

/* By now, every row of a readable subject has intact facts. */
static bool mend_is_nobodys(void *ctx, uint64_t number, const struct row *row)
{
	const struct mending *m = ctx;
	struct subject subject;
	int error;

	if (facts_verify(&row->facts))
		return !m->has_ruins;
	error = subject_read(m->txn, m->gallery.id, row->facts.subject, &subject);
	for (uint16_t i = 0; !error && i < subject.n; i++) {
		if (encounter_row(&m->set, &subject.encounters[i]) == number)
			return false;
	}
	return !error || error == BM_ENOREFERENCE;
}

static int mend_stray_rows(struct mending *m)
{
	struct salvage_walk walk = {.wants = mend_is_nobodys, .ctx = m};
	int error = 0;

	while (!error && salvage_next(m->txn, &m->set, &walk)) {
		const struct mend_record record = {"a template without a subject", DB_TAIL,
						   row_key(m->set.set, walk.number), NULL};

		if (mend_may_erase(m, &record, false, false))
			error = salvage_remove(m->txn, &m->set, walk.number, &walk.row);
	}
	return error ? error : m->txn->error;
}

static int mend_segment(struct mending *m, const struct segment *segment)
{
	const struct mend_record record = {"a segment", DB_SEGMENTS,
					   row_key(m->set.set, segment->head.last_row), NULL};
	struct inspection found = {0};

	inspect_segment(m->txn, &m->set, segment, &found);
	if (!found.has_damaged_head && !found.has_remains && !found.has_wrong_codes)
		return m->txn->error;
	mend_done(m, &record, "is made anew from its rows");
	return segments_join(m->txn, &m->set, segment, 1);
}

static int mend_segments(struct mending *m)
{
	struct segment segment;
	int error = 0;

	m->set.encounters = m->set.tail_rows =
		inspect_tail(m->txn, &m->set, &(struct inspection){0});
	for (uint64_t row = 0; !error && segment_at_or_after(m->txn, &m->set, row, &segment);
	     row = segment.head.last_row + 1) {
		error = segment.head.last_row < row ? BM_ECORRUPT : mend_segment(m, &segment);
		m->set.encounters += segment.head.live;
	}
	return error ? error : rows_sum(m->txn, &m->set, &m->set.rows_sum);
}

/* Runs a step on the gallery's templates, and on its staged ones. */
static int mend_sets(struct mending *m, int (*step)(struct mending *m))
{
	int error;

	m->set = m->gallery;
	error = step(m);
	m->gallery = m->set;
	m->set = staged_view(&m->gallery);
	if (!error && m->set.set)
		error = step(m);
	staged_save(&m->gallery, &m->set);
	catalog_write(m->txn, &m->gallery);
	return error ? error : m->txn->error;
}

/* Segments come first, too: in a faulty one, intact rows may seem to be missing. */
static int mend_gallery(struct mending *m)
{
	const uint64_t before = m->mend->mended + m->mend->erased;
	int error = mend_sets(m, mend_segments);

	m->has_ruins = false;
	if (!error)
		error = mend_each(m, DB_SUBJECTS, mend_subject_key);
	if (!error)
		error = mend_each(m, DB_HOLDS, mend_holds);
	if (!error)
		error = mend_each(m, DB_SUBJECTS, mend_subject);
	if (!error)
		error = mend_each(m, DB_IMAGES, mend_picture);
	if (!error)
		error = mend_sets(m, mend_stray_rows);
	return error || (before == m->mend->mended + m->mend->erased && !m->mend->left)
		       ? error
		       : mend_sets(m, mend_segments);
}

static int mend_item(const struct mending *m, const char *name, bool is_held)
{
	struct mend_record record = {.what = "an item", .table = DB_ITEMS, .key.len = strlen(name)};
	struct arena arena = {0};
	struct bytes content;
	const int error = gallery_item(m->store, m->txn, name, &arena, &content);

	arena_deinit(&arena);
	if (error != BM_ECORRUPT)
		return error;
	memcpy(record.key.data, name, record.key.len);
	return mend_may_erase(m, &record, is_held, true)
		       ? item_end(m->store, m->txn, name, m->mend->now_ms)
		       : 0;
}

static void mend_tally(const struct mending *m)
{
	const struct mend_record record = {"the tally", DB_META, {"items", strlen("items")}, NULL};
	struct bytes value;

	if (tally_is_right(m->txn) &&
	    !(db_get(m->txn, DB_META, key_bytes(&record.key), &value) && db_record_check(value, 0)))
		return;
	tally_build(m->txn);
	mend_done(m, &record, "is made anew");
}

static int mend_items(const struct mending *m)
{
	/* No name sorts before this one, and LMDB has no empty key. */
	char name[GALLERY_ITEM_MAX + 1] = "\1";
	bool is_held;
	int error = 0;

	m->mend->mended += item_mend_index(m->txn) > 0;
	mend_tally(m);
	while (!error && gallery_next_item(m->txn, "", name, &is_held))
		error = mend_item(m, name, is_held);
	return error ? error : m->txn->error;
}

int gallery_mend(struct gallery_store *store, struct db_txn *txn, struct mend *mend)
{
	struct mending m = {.store = store, .txn = txn, .mend = mend};
	int error = mend_items(&m);

	while (!error && !(error = catalog_next(txn, m.name, &m.gallery))) {
		text_load(m.name, m.gallery.name, GALLERY_NAME_MAX);
		error = mend_gallery(&m);
	}
	if (error != BM_ENOGALLERY)
		return error;
	mend->mended += damage_sweep(txn, DB_EXPIRY, expiry_is_stray);
	return txn->error;
}
