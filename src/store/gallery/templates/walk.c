/*
 * A gallery's references one after the other, in the order of their rows.
 */
#include <assert.h>

#include "match/score/score.h"
#include "rotation.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/record.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/segments/segment.h"

/* The numbers of rows that are next. */
struct walk {
	uint64_t rows[GALLERY_MAX_SEARCHES];
	size_t n, max;
	uint64_t from;
};

static void walk_take(struct walk *walk, uint64_t row, const struct row_facts *facts,
		      int64_t now_ms)
{
	walk->from = row + 1;
	if (facts->expires_ms > now_ms)
		walk->rows[walk->n++] = row;
}

static void walk_segment(struct walk *walk, struct segment_reader reader, int64_t now_ms)
{
	const struct segment *segment = reader.segment;
	/* The planes of a store that awaits its repair may be out of order. */
	uint32_t i = segment_has_blocks(segment) ? segment_position(&reader, walk->from) : 0;
	struct row_facts facts;

	for (; i < segment->head.rows && walk->n < walk->max; i++) {
		if (segment_is_live(segment, i) && segment_facts(&reader, i, &facts) &&
		    segment_number(&reader, i) >= walk->from)
			walk_take(walk, segment_number(&reader, i), &facts, now_ms);
	}
	if (walk->n < walk->max)
		walk->from = segment->head.last_row + 1;
}

static int walk_tail(struct db_txn *txn, const struct gallery_record *gallery, struct walk *walk,
		     uint64_t end, int64_t now_ms)
{
	struct db_each tail;
	struct row row;
	int error = 0;

	tail_from(txn, gallery->set, walk->from, &tail);
	while (!error && walk->n < walk->max && db_each_next(&tail) && key_row(tail.key) < end) {
		error = tail_row_parse(tail.value, gallery->dim, &row);
		if (!error)
			walk_take(walk, key_row(tail.key), &row.facts, now_ms);
	}
	db_each_close(&tail);
	return error;
}

/*
 * The tail's rows come after those of all segments; of a gallery that moves to another generation
 * some also come between two.
 */
static int walk_rows(struct db_txn *txn, const struct gallery_record *gallery, struct walk *walk,
		     int64_t now_ms)
{
	struct segment segment;
	int error = 0;

	while (!error && walk->n < walk->max &&
	       segment_at_or_after(txn, gallery, walk->from, &segment)) {
		error = walk_tail(txn, gallery, walk, segment.head.first_row, now_ms);
		if (!error && walk->n < walk->max)
			walk_segment(walk, segment_reader(txn, gallery, &segment), now_ms);
	}
	if (!error)
		error = walk_tail(txn, gallery, walk, UINT64_MAX, now_ms);
	return error ? error : txn->error;
}

static int walk_load(struct gallery_snapshot *snapshot, const struct gallery_record *gallery,
		     uint64_t at, struct gallery_reference *out)
{
	struct stored_encounter encounter;
	struct row row;
	int error = row_read(&snapshot->txn, gallery, at, &row);

	if (!error)
		error = subject_of_row(snapshot->store, &snapshot->txn, gallery, row.facts.subject,
				       at, out->subject, &encounter);
	if (error)
		return error;
	memcpy(out->embedding, row.floats, gallery->dim * sizeof(float));
	out->row = at;
	out->recognisability = capture_recognisability(encounter_capture(gallery, &encounter));
	text_load(out->encounter, encounter.id, GALLERY_ENCOUNTER_MAX);
	return 0;
}

/* Appends the references of the walk's rows. Damaged ones are noted and left out. */
static int walk_load_all(struct gallery_snapshot *snapshot, const struct gallery_record *gallery,
			 const struct walk *walk, struct arena *arena,
			 struct gallery_reference *out, size_t *n)
{
	int error = 0;

	for (size_t i = 0; !error && i < walk->n; i++) {
		out[*n].embedding = arena_alloc(arena, gallery->dim * sizeof(float));
		error = out[*n].embedding ? walk_load(snapshot, gallery, walk->rows[i], &out[*n])
					  : BM_ENOMEM;
		*n += !error;
		if (error == BM_ECORRUPT)
			error = snapshot->txn.error;
	}
	return error;
}

int gallery_references_from(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			    uint64_t row, int64_t now_ms, struct arena *arena,
			    struct gallery_reference *out, size_t max, size_t *n)
{
	const struct gallery_record record = catalog_record(gallery);
	struct walk walk = {.from = row};
	int error;

	assert(max <= GALLERY_MAX_SEARCHES);
	*n = 0;
	do {
		row = walk.from;
		walk = (struct walk){.max = max - *n, .from = row};
		error = walk_rows(&snapshot->txn, &record, &walk, now_ms);
		if (!error)
			error = walk_load_all(snapshot, &record, &walk, arena, out, n);
	} while (!error && *n < max && walk.n == walk.max && walk.from > row);
	return error;
}
