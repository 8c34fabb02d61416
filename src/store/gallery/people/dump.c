/*
 * Galleries as they can be read without the store's key.
 *
 * Subjects are shown in the order of their pseudonyms, and their rows are anywhere. A look-up of
 * each would read a large store many times over. So the rows are read in their own order, and
 * sorted by pseudonym.
 */
#include <stdlib.h>

#include "base/sorter.h"
#include "expiry.h"
#include "match/score/score.h"
#include "store/gallery/carry.h"
#include "store/gallery/mend.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/hold.h"
#include "store/gallery/records/image.h"
#include "store/gallery/records/record.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/segments/blocks.h"
#include "store/gallery/segments/narrow.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/segments/segment.h"
#include "store/gallery/templates/rotation.h"

/* Templates whose rotation is undone together. */
#define DUMP_BATCH 32

_Static_assert(2 * DUMP_BATCH <= GALLERY_MAX_ENCOUNTERS, "a batch fits in show.templates twice");

/* A subject as it is shown. */
struct show {
	struct gallery_snapshot *snapshot;
	const struct gallery_info *gallery;
	struct gallery_record record;
	bool lacks_holds; /* some of the gallery's were on a lost page */
	struct subject subject;
	struct gallery_dumped dumped;
	struct gallery_encounter encounters[GALLERY_MAX_ENCOUNTERS];

	/* The rows, by pseudonym: each value is a row's number and its template. */
	struct sorter *rows;
	const uint8_t *next_key;
	struct bytes next_row;
	struct row_facts batch[DUMP_BATCH]; /* the rows that wait for the sorter */
	size_t in_batch;
	bool has_template[GALLERY_MAX_ENCOUNTERS];

	_Alignas(64) float templates[];
};

void gallery_salvage(struct gallery_store *store)
{
	store->salvages = true;
}

int gallery_pass_damage(struct gallery_snapshot *snapshot, int error)
{
	if (error != BM_ECORRUPT || !snapshot->store->salvages)
		return error;
	if (snapshot->txn.error == BM_ECORRUPT)
		snapshot->txn.error = 0;
	return snapshot->txn.error;
}

static int dump_sort_batch(struct show *show)
{
	const size_t dim = show->record.dim, n = show->in_batch;
	float *plain = show->templates + DUMP_BATCH * dim;
	int error = n ? rotation_undo_many(show->snapshot->store, show->record.set,
					   row_generation(show->batch[0].row), show->templates, n,
					   dim, plain)
		      : 0;

	for (size_t i = 0; !error && i < n; i++) {
		const struct bytes parts[] = {
			{(const uint8_t *)&show->batch[i].row, sizeof(uint64_t)},
			{(const uint8_t *)(plain + i * dim), dim * sizeof(float)},
		};

		error = sorter_add(show->rows, show->batch[i].subject, parts, 2);
	}
	show->in_batch = 0;
	return error;
}

static int dump_sort_row(struct show *show, const struct row *row)
{
	const size_t dim = show->record.dim;
	int error = row_verify(&row->facts, row->floats, dim);

	if (!error && (show->in_batch == DUMP_BATCH ||
		       row_generation(row->facts.row) != row_generation(show->batch[0].row)))
		error = dump_sort_batch(show);
	if (error)
		return error;
	memcpy(show->templates + show->in_batch * dim, row->floats, dim * sizeof(float));
	show->batch[show->in_batch++] = row->facts;
	return 0;
}

static int dump_sort_segment(struct show *show, const struct segment *segment)
{
	struct db_txn *txn = &show->snapshot->txn;
	struct segment_reader reader = segment_reader(txn, &show->record, segment);
	struct row row;
	int error = 0;

	for (uint32_t at = 0; !error && at < segment->head.rows; at++) {
		if (segment_is_live(segment, at))
			error = segment_row(&reader, at, &row) ? dump_sort_row(show, &row)
							       : txn->error;
		error = gallery_pass_damage(show->snapshot, error);
	}
	return error;
}

/*
 * If a segment's head is lost, every row is read in both layouts. Only a live row has valid
 * checksums.
 */
static int dump_sort_headless(struct show *show, uint64_t last_row)
{
	struct segment segment = {.head = {.last_row = last_row, .rows = SEGMENT_ROWS},
				  .shape = blocks_shape(show->record.dim, NARROW_BITS)};
	int error;

	memset(segment.live, 0xff, sizeof(segment.live));
	error = dump_sort_segment(show, &segment);
	segment.shape = blocks_shape(show->record.dim, 32);
	return error ? error : dump_sort_segment(show, &segment);
}

static int dump_sort_segments(struct show *show)
{
	struct db_txn *txn = &show->snapshot->txn;
	struct segment segment;
	int error = 0;

	for (uint64_t from = 0; !error;) {
		if (segment_at_or_after(txn, &show->record, from, &segment) &&
		    segment.head.last_row + 1 > from) {
			error = dump_sort_segment(show, &segment);
			from = segment.head.last_row + 1;
		} else if (show->snapshot->store->salvages &&
			   segment_skip_unreadable(txn, &show->record, &from)) {
			error = dump_sort_headless(show, from - 1);
		} else {
			break;
		}
	}
	return error;
}

static int dump_sort_rows(struct show *show)
{
	struct db_txn *txn = &show->snapshot->txn;
	struct db_each tail;
	struct row row;
	int error = dump_sort_segments(show);

	for (tail_from(txn, show->record.set, 0, &tail); !error && db_each_next(&tail);) {
		error = tail_row_parse(tail.value, show->record.dim, &row);
		if (!error)
			error = dump_sort_row(show, &row);
		error = gallery_pass_damage(show->snapshot, error);
	}
	db_each_close(&tail);
	if (!error)
		error = txn->error ? txn->error : dump_sort_batch(show);
	return error ? error : sorter_next(show->rows, &show->next_key, &show->next_row);
}

/*
 * Copies the sorter's next template to its encounter. Returns whether the subject has that
 * encounter.
 */
static bool dump_place_template(struct show *show)
{
	const size_t dim = show->record.dim;
	uint64_t row;

	memcpy(&row, show->next_row.data, sizeof(row));
	for (uint16_t i = 0; i < show->subject.n; i++) {
		if (encounter_row(&show->record, &show->subject.encounters[i]) != row)
			continue;
		memcpy(show->templates + i * dim, show->next_row.data + sizeof(row),
		       dim * sizeof(float));
		show->has_template[i] = true;
		return true;
	}
	return false;
}

/* Leaves out the encounters whose templates are damaged. */
static int dump_keep_intact(struct show *show)
{
	const size_t dim = show->record.dim;
	struct subject *subject = &show->subject;
	uint16_t n = 0;

	for (uint16_t i = 0; i < subject->n; i++) {
		if (!show->has_template[i])
			continue;
		memmove(show->templates + n * dim, show->templates + i * dim, dim * sizeof(float));
		subject->encounters[n++] = subject->encounters[i];
	}
	show->dumped.n = subject->n = n;
	return gallery_pass_damage(show->snapshot, BM_ECORRUPT);
}

bool gallery_has_own_holds(const struct gallery_info *gallery, const struct gallery_dumped *subject)
{
	return subject->n_holds && (subject->holds[0].placed_ms != gallery->created_ms ||
				    strcmp(subject->holds[0].matter, HOLD_UNKNOWN_MATTER) != 0);
}

static bool dump_lacks_holds(struct show *show)
{
	const struct record_key key = row_key(show->record.id, 0);
	struct db_each each;
	uint64_t n = 0;

	db_each_open(&show->snapshot->txn, DB_HOLDS, key_bytes(&key), sizeof(uint32_t), &each);
	while (db_each_next_key(&each))
		n++;
	db_each_close(&each);
	return n < show->gallery->held;
}

/* If an encounter has an expiry date but no entry in the table of expiry, its subject was held. */
static bool dump_has_lost_hold(struct show *show)
{
	const struct subject *subject = &show->subject;

	for (uint16_t i = 0; show->lacks_holds && i < subject->n; i++) {
		if (subject->encounters[i].expires_ms != GALLERY_NEVER)
			return !expiry_has(&show->snapshot->txn, show->record.id, subject,
					   &subject->encounters[i]);
	}
	return false;
}

/* A person whose holds are damaged or lost stays held. */
static int dump_take_holds(struct show *show)
{
	struct gallery_dumped *out = &show->dumped;
	const int error =
		gallery_holds(show->snapshot, show->gallery, out->id, out->holds, &out->n_holds);

	if (error == BM_ECORRUPT || !show->subject.is_held) {
		out->holds[0] = (struct gallery_hold){.matter = HOLD_UNKNOWN_MATTER,
						      .placed_ms = show->gallery->created_ms};
		out->n_holds = 1;
	}
	return gallery_pass_damage(show->snapshot, error);
}

static int dump_take_templates(struct show *show)
{
	unsigned found = 0;
	int order, error = 0;

	memset(show->has_template, 0, sizeof(show->has_template));
	while (!error && show->next_key &&
	       (order = memcmp(show->next_key, show->subject.pseudonym, KEYS_PSEUDONYM_LEN)) <= 0) {
		found += !order && dump_place_template(show);
		error = sorter_next(show->rows, &show->next_key, &show->next_row);
	}
	return error || found == show->subject.n ? error : dump_keep_intact(show);
}

static int dump_take_encounter(struct show *show, uint16_t i)
{
	const struct stored_encounter *encounter = &show->subject.encounters[i];
	const size_t dim = show->record.dim;
	/* What turning there and back has taken or added. */
	const int error = score_normalise(show->templates + i * dim, dim);

	encounter_load(&show->record, encounter, &show->encounters[i]);
	show->encounters[i].has_image = image_exists(&show->snapshot->txn, show->record.id,
						     show->subject.pseudonym, encounter);
	return error ? error : show->snapshot->txn.error;
}

static int dump_take_subject(struct show *show, const uint8_t *pseudonym)
{
	struct gallery_dumped *out = &show->dumped;
	int error = subject_read(&show->snapshot->txn, show->record.id, pseudonym, &show->subject);

	out->n = error ? 0 : show->subject.n;
	if (error || !out->n)
		return error;
	error = subject_name(show->snapshot->store, &show->snapshot->txn, show->record.id,
			     pseudonym, out->id);
	if (!error)
		error = dump_take_templates(show);
	out->n_holds = 0;
	if (!error && (show->subject.is_held || dump_has_lost_hold(show)))
		error = dump_take_holds(show);
	for (uint16_t i = 0; !error && i < show->subject.n; i++)
		error = dump_take_encounter(show, i);
	return error;
}

static int dump_show_all(struct show *show, int (*visit)(void *ctx, const struct gallery_dumped *),
			 void *ctx)
{
	struct db_each subjects;
	int error = 0;

	subject_each(&show->snapshot->txn, show->record.id, &subjects);
	while (!error && db_each_next(&subjects)) {
		error = subjects.key.len == REQUESTS_OWNER_LEN
				? dump_take_subject(show, subjects.key.data + 4)
				: BM_ECORRUPT;
		/* No search finds a damaged key. */
		if (error == BM_ENOREFERENCE)
			error = BM_ECORRUPT;
		if (error)
			error = gallery_pass_damage(show->snapshot, error);
		else if (show->dumped.n)
			error = visit(ctx, &show->dumped);
	}
	db_each_close(&subjects);
	return error ? error : show->snapshot->txn.error;
}

int gallery_dump(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		 int (*visit)(void *ctx, const struct gallery_dumped *subject), void *ctx)
{
	size_t len =
		(sizeof(struct show) + GALLERY_MAX_ENCOUNTERS * gallery->dim * sizeof(float) + 63) &
		~(size_t)63;
	struct show *show = aligned_alloc(64, len);
	int error;

	if (!show)
		return BM_ENOMEM;
	memset(show, 0, len);
	show->snapshot = snapshot;
	show->gallery = gallery;
	show->record = catalog_record(gallery);
	show->lacks_holds = snapshot->store->salvages && dump_lacks_holds(show);
	show->dumped.encounters = show->encounters;
	show->dumped.templates = show->templates;
	error = sorter_open(db_path(snapshot->store->db), &show->rows);
	if (!error)
		error = dump_sort_rows(show);
	if (!error)
		error = dump_show_all(show, visit, ctx);
	sorter_close(show->rows);
	bytes_discard(show, len);
	return error;
}

int gallery_rotate_templates(struct gallery_store *store, struct db_txn *txn, const char *gallery,
			     const float *in, size_t n, float *out)
{
	struct gallery_record record;
	int error = catalog_find(txn, gallery, &record);

	return error ? error
		     : rotation_apply_many(store, record.set, row_generation(record.next_row), in,
					   n, record.dim, out);
}
