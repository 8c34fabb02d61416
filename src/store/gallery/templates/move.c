#include "move.h"

#include <stdlib.h>

#include "rotation.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/record.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/segments/narrow.h"
#include "store/gallery/segments/order.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/segments/salvage.h"
#include "store/gallery/segments/seal.h"
#include "store/gallery/segments/segment.h"

/* Tells the subject that its row has another number now. A ruined subject is left as it is. */
static int move_renumber(struct gallery_store *store, struct db_txn *txn,
			 const struct gallery_record *gallery, const uint8_t *pseudonym,
			 uint64_t from, uint64_t to)
{
	struct subject subject;
	int error = subject_recover(txn, gallery->id, pseudonym, &subject);

	if (error)
		return error == BM_ENOREFERENCE || error == BM_ECORRUPT ? txn->error : error;
	for (uint16_t i = 0; i < subject.n; i++) {
		struct stored_encounter *encounter = &subject.encounters[i];

		if (encounter_row(gallery, encounter) == from) {
			encounter_set_row(gallery, encounter, to);
			return subject_write(store, txn, gallery->id, &subject, NULL);
		}
	}
	return 0;
}

/* Rows on their way. */
struct moving {
	const uint64_t *rows; /* their old numbers */
	size_t n;
	struct row_facts *facts;
	bool is_damaged[STEP_ROWS];
	float *floats, *turned; /* as they are stored, and as they will be */
};

static int move_read(struct db_txn *txn, const struct gallery_record *gallery,
		     struct moving *moving)
{
	const size_t dim = gallery->dim;
	struct row row;
	int error = 0;

	for (size_t i = 0; !error && i < moving->n; i++) {
		error = row_find(txn, gallery, moving->rows[i], &row);
		if (error)
			break;
		if (!row_is_intact(&row, moving->rows[i], dim)) {
			moving->is_damaged[i] = !salvage_row(txn, gallery, moving->rows[i], &row);
			error = row_put_back(txn, gallery, &row);
		}
		moving->facts[i] = row.facts;
		memcpy(moving->floats + i * dim, row.floats, dim * sizeof(float));
	}
	return error;
}

/* Rows of one generation of the key stand together. */
static int move_turn(struct gallery_store *store, const struct gallery_record *gallery,
		     struct moving *moving)
{
	const unsigned new = row_generation(gallery->next_row);
	const size_t dim = gallery->dim;
	size_t end;
	int error = 0;

	for (size_t i = 0; !error && i < moving->n; i = end) {
		unsigned old = row_generation(moving->rows[i]);
		const float *from = moving->floats + i * dim;

		for (end = i + 1; end < moving->n && row_generation(moving->rows[end]) == old;)
			end++;
		if (old == new) {
			memcpy(moving->turned + i * dim, from, (end - i) * dim * sizeof(float));
			continue;
		}
		error = rotation_turn(store, gallery->set, old, new, from, end - i, dim,
				      moving->turned + i * dim);
		if (!error)
			narrow_round(moving->turned + i * dim, end - i, dim);
	}
	return error;
}

static int move_write(struct gallery_store *store, struct db_txn *txn,
		      struct gallery_record *gallery, struct moving *moving)
{
	const unsigned generation = row_generation(gallery->next_row);
	int error = 0;

	for (size_t i = 0; !error && i < moving->n; i++) {
		struct row_facts *facts = &moving->facts[i];
		const float *floats = moving->turned + i * gallery->dim;
		/* Older software began a generation with 1, so the numbers may be taken. */
		const uint64_t number = gallery->version < ROWS_KEEP_NUMBERS
						? gallery->next_row++
						: row_under(moving->rows[i], generation);

		if (moving->is_damaged[i])
			salvage_add(txn, gallery, number, facts, floats);
		else
			row_add(txn, gallery, number, facts, floats);
		error = txn->error ? txn->error
				   : move_renumber(store, txn, gallery, facts->subject,
						   moving->rows[i], facts->row);
		if (!error)
			error = row_remove(txn, gallery, moving->rows[i]);
	}
	return error;
}

int rows_move(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
	      const uint64_t *rows, size_t n)
{
	size_t len = (n * gallery->dim + 1) * sizeof(float);
	struct moving moving = {.rows = rows,
				.n = n,
				.facts = calloc(n + 1, sizeof(*moving.facts)),
				.floats = malloc(len),
				.turned = malloc(len)};
	int error = moving.facts && moving.floats && moving.turned ? 0 : BM_ENOMEM;

	if (!error)
		error = move_read(txn, gallery, &moving);
	if (!error)
		error = move_turn(store, gallery, &moving);
	if (!error)
		error = move_write(store, txn, gallery, &moving);
	if (moving.floats)
		bytes_wipe(moving.floats, len);
	bytes_discard(moving.turned, len);
	free(moving.floats);
	free(moving.facts);
	return error;
}

static size_t move_list_live(struct segment_reader reader, uint64_t rows[STEP_ROWS], size_t max)
{
	size_t n = 0;

	for (uint32_t i = 0; i < reader.segment->head.rows && n < max; i++) {
		if (segment_is_live(reader.segment, i))
			rows[n++] = segment_number(&reader, i);
	}
	return n;
}

/* The segment's place is taken by one of its rows as they are now. */
static int move_end_segment(const struct gallery_store *store, struct db_txn *txn,
			    struct gallery_record *gallery, const struct segment *segment)
{
	uint32_t rows;
	int error = 0;

	segment_drop(txn, gallery, segment);
	while (!error && (rows = order_rows_due(txn, gallery, store->segment_rows)))
		error = segment_seal(txn, gallery, rows);
	return error ? error : txn->error;
}

int segment_empty(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
		  const struct segment *segment)
{
	uint64_t rows[STEP_ROWS];
	struct segment left;
	size_t n;
	int error;

	segment_prefetch_rows(txn, gallery, segment);
	n = move_list_live(segment_reader(txn, gallery, segment), rows, move_step_rows(store));
	error = rows_move(store, txn, gallery, rows, n);
	if (error)
		return error;
	/* Its values may have moved with the first write. */
	if (!segment_at_or_after(txn, gallery, segment->head.last_row, &left))
		return txn->error ? txn->error : BM_ECORRUPT;
	return left.head.live ? txn->error : move_end_segment(store, txn, gallery, &left);
}
