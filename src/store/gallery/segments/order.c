#include "order.h"

#include "row.h"

#define NO_ROW UINT64_MAX

/* Returns whether rows of an older generation are left that will keep their numbers. */
static bool order_expects_rows(struct db_txn *txn, const struct gallery_record *gallery,
			       unsigned *generation)
{
	*generation = row_generation(rows_first(txn, gallery));
	return *generation != row_generation(gallery->next_row) &&
	       gallery->version >= ROWS_KEEP_NUMBERS;
}

/* Returns the first row of the tail at or above a row, or NO_ROW. */
static uint64_t order_next_in_tail(struct db_txn *txn, const struct gallery_record *gallery,
				   uint64_t row)
{
	struct db_each tail;

	tail_from(txn, gallery->set, row, &tail);
	row = db_each_next(&tail) ? key_row(tail.key) : NO_ROW;
	db_each_close(&tail);
	return row;
}

/*
 * A new segment that begins with this row has to end below the returned number, where another
 * segment begins now or after its move. Returns NO_ROW if no segment follows.
 */
static uint64_t order_limit(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row)
{
	uint64_t limit = NO_ROW, moved;
	struct segment next;
	unsigned old;

	if (segment_at_or_after(txn, gallery, row, &next))
		limit = next.head.first_row;
	if (!order_expects_rows(txn, gallery, &old) ||
	    !segment_at_or_after(txn, gallery, row_under(row, old), &next) ||
	    row_generation(next.head.last_row) != old)
		return limit;
	moved = row_under(next.head.first_row, row_generation(row));
	return moved < limit ? moved : limit;
}

uint32_t order_rows_due(struct db_txn *txn, const struct gallery_record *gallery, uint32_t max)
{
	uint64_t first = order_next_in_tail(txn, gallery, 0), limit;
	struct db_each tail;
	uint32_t n = 0;

	if (first < generation_first_row(row_generation(gallery->next_row)))
		return 0;
	limit = first == NO_ROW ? NO_ROW : order_limit(txn, gallery, first);
	if (limit == NO_ROW)
		return gallery->tail_rows >= max && !txn->error ? max : 0;
	tail_from(txn, gallery->set, first, &tail);
	while (n < max && db_each_next(&tail) && key_row(tail.key) < limit)
		n++;
	db_each_close(&tail);
	return n;
}

static bool order_ascends(const struct row_facts *facts, uint32_t n)
{
	for (uint32_t i = 1; i < n; i++) {
		if (facts[i].row <= facts[i - 1].row)
			return false;
	}
	return true;
}

/* Returns whether the tail has a row from first to last, now or after its move. */
static bool order_tail_intrudes(struct db_txn *txn, const struct gallery_record *gallery,
				uint64_t first, uint64_t last)
{
	unsigned old;

	return order_next_in_tail(txn, gallery, first) <= last ||
	       (order_expects_rows(txn, gallery, &old) &&
		order_next_in_tail(txn, gallery, row_under(first, old)) <= row_under(last, old));
}

int order_admit(struct db_txn *txn, const struct gallery_record *gallery,
		const struct row_facts *facts, uint32_t n)
{
	const uint64_t first = facts[0].row, last = facts[n - 1].row;
	const bool fits = order_ascends(facts, n) && last < order_limit(txn, gallery, first) &&
			  !order_tail_intrudes(txn, gallery, first, last);

	return txn->error ? txn->error : fits ? 0 : BM_ECORRUPT;
}

/* Returns whether a segment that has not moved yet has a live row from first to last. */
static bool order_segment_intrudes(struct db_txn *txn, const struct gallery_record *gallery,
				   uint64_t first, uint64_t last)
{
	struct row_facts facts;
	struct segment other;
	unsigned old;

	if (!order_expects_rows(txn, gallery, &old))
		return false;
	first = row_under(first, old);
	last = row_under(last, old);
	for (uint64_t from = first;
	     segment_at_or_after(txn, gallery, from, &other) && other.head.first_row <= last;
	     from = other.head.last_row + 1) {
		struct segment_reader reader = segment_reader(txn, gallery, &other);

		for (uint32_t i = 0; i < other.head.rows; i++) {
			if (segment_is_live(&other, i) && segment_facts(&reader, i, &facts) &&
			    facts.row >= first && facts.row <= last)
				return true;
		}
	}
	return false;
}

/* Every segment with blocks was checked when it was written, so its rows are not read. */
bool order_segment_ascends(struct db_txn *txn, const struct gallery_record *gallery,
			   const struct segment *segment)
{
	struct segment_reader reader = segment_reader(txn, gallery, segment);
	struct row_facts facts;
	uint64_t before = 0;

	if (segment_has_blocks(segment))
		return true;
	segment_prefetch(txn, gallery, segment, PLANE_FACTS);
	for (uint32_t i = 0; i < segment->head.rows && segment_facts(&reader, i, &facts); i++) {
		if (facts.row <= before)
			return false;
		before = facts.row;
	}
	return true;
}

static bool order_is_misplaced(struct db_txn *txn, const struct gallery_record *gallery,
			       const struct segment *segment, uint64_t from)
{
	const uint64_t first = segment->head.first_row, last = segment->head.last_row;

	if (first < from || !order_segment_ascends(txn, gallery, segment))
		return true;
	/* A segment that still has to move is sealed anew, together with the rows in its range. */
	return row_generation(last) == row_generation(gallery->next_row) &&
	       (order_tail_intrudes(txn, gallery, first, last) ||
		order_segment_intrudes(txn, gallery, first, last));
}

bool order_find_misplaced(struct db_txn *txn, const struct gallery_record *gallery, uint64_t *from,
			  struct segment *out)
{
	while (segment_at_or_after(txn, gallery, *from, out)) {
		if (order_is_misplaced(txn, gallery, out, *from))
			return !txn->error;
		*from = out->head.last_row + 1;
	}
	return false;
}
