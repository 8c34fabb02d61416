#include "seal.h"

#include <assert.h>
#include <stdlib.h>

#include "blocks.h"
#include "order.h"
#include "row.h"
#include "salvage.h"
#include "store/gallery/records/record.h"

int seal_init(struct seal *seal, uint32_t rows, size_t dim)
{
	*seal = (struct seal){
		.facts = calloc(rows, sizeof(*seal->facts)),
		.floats = malloc(rows * dim * sizeof(float)),
		.room = rows,
	};
	return seal->facts && seal->floats ? 0 : BM_ENOMEM;
}

void seal_deinit(struct seal *seal, size_t dim)
{
	bytes_discard(seal->floats, seal->room * dim * sizeof(float));
	free(seal->facts);
}

/* Adds a row; its checksums go on with it, so a row beyond correction stays damaged. */
static int seal_add(struct db_txn *txn, const struct gallery_record *gallery, uint64_t number,
		    struct row *row, struct seal *seal)
{
	const size_t dim = gallery->dim;

	/* A damaged segment may have more live rows than it says. */
	if (seal->n >= seal->room)
		return BM_ECORRUPT;
	(void)salvage_row(txn, gallery, number, row);
	memcpy(seal->floats + seal->n * dim, row->floats, dim * sizeof(float));
	seal->facts[seal->n++] = row->facts;
	return 0;
}

static struct segment seal_segment(const struct seal *seal)
{
	struct segment segment = {
		.head =
			{
				.rows = seal->n,
				.live = seal->n,
				.first_row = seal->facts[0].row,
				.last_row = seal->facts[seal->n - 1].row,
				.first_expiry_ms = INT64_MAX,
			},
	};

	for (uint32_t i = 0; i < seal->n; i++) {
		segment.live[i / 64] |= UINT64_C(1) << (i % 64);
		if (seal->facts[i].expires_ms < segment.head.first_expiry_ms)
			segment.head.first_expiry_ms = seal->facts[i].expires_ms;
	}
	return segment;
}

int seal_write(struct db_txn *txn, struct gallery_record *gallery, const struct seal *seal)
{
	struct segment segment;
	int error;

	assert(seal->n > 0);
	error = order_admit(txn, gallery, seal->facts, seal->n);
	if (error)
		return error;
	segment = seal_segment(seal);
	gallery->segments++;
	return blocks_write(txn, gallery, &segment, seal->facts, seal->floats);
}

int seal_take_tail(struct db_txn *txn, const struct gallery_record *gallery, struct seal *seal,
		   uint32_t rows)
{
	const uint32_t first = seal->n, end = first + rows;
	struct db_each tail;
	int error = 0;

	tail_from(txn, gallery->set, 0, &tail);
	while (!error && seal->n < end && db_each_next(&tail)) {
		struct row row;

		error = tail_row_parse(tail.value, gallery->dim, &row);
		if (!error)
			error = seal_add(txn, gallery, key_row(tail.key), &row, seal);
	}
	db_each_close(&tail);
	if (!error && seal->n != end)
		error = txn->error ? txn->error : BM_ECORRUPT;
	/* LMDB looks for a page of this transaction from the last one on. */
	for (uint32_t i = end; !error && i-- > first;) {
		struct record_key key = row_key(gallery->set, seal->facts[i].row);

		db_delete(txn, DB_TAIL, key_bytes(&key));
	}
	return error ? error : txn->error;
}

int segment_seal(struct db_txn *txn, struct gallery_record *gallery, uint32_t rows)
{
	struct seal seal;
	int error = seal_init(&seal, rows, gallery->dim);

	if (!error)
		error = seal_take_tail(txn, gallery, &seal, rows);
	if (!error)
		error = seal_write(txn, gallery, &seal);
	if (!error)
		gallery->tail_rows -= rows;
	seal_deinit(&seal, gallery->dim);
	return error;
}

static int seal_take_segment(struct db_txn *txn, struct gallery_record *gallery,
			     const struct segment *segment, struct seal *seal)
{
	struct segment_reader reader = segment_reader(txn, gallery, segment);
	struct row row;
	int error = 0;

	segment_prefetch_rows(txn, gallery, segment);
	for (uint32_t i = 0; !error && i < segment->head.rows; i++) {
		if (segment_is_live(segment, i))
			error = segment_row(&reader, i, &row)
					? seal_add(txn, gallery, segment_number(&reader, i), &row,
						   seal)
					: txn->error;
	}
	bytes_wipe(&row, sizeof(row));
	return error;
}

int segment_unseal(struct db_txn *txn, struct gallery_record *gallery,
		   const struct segment *segment)
{
	struct seal seal;
	int error = seal_init(&seal, segment->head.rows, gallery->dim);

	if (!error)
		error = seal_take_segment(txn, gallery, segment, &seal);
	if (!error && seal.n != segment->head.live)
		error = BM_ECORRUPT;
	if (!error) {
		segment_drop(txn, gallery, segment);
		for (uint32_t i = 0; i < seal.n; i++)
			row_write(txn, gallery->set, gallery->dim, &seal.facts[i],
				  seal.floats + (size_t)i * gallery->dim);
		gallery->tail_rows += seal.n;
	}
	seal_deinit(&seal, gallery->dim);
	return error ? error : txn->error;
}

int segments_join(struct db_txn *txn, struct gallery_record *gallery,
		  const struct segment *segments, size_t n)
{
	struct seal seal = {0};
	uint32_t live = 0;
	int error = 0;

	for (size_t i = 0; i < n; i++)
		live += segments[i].head.live;
	if (live)
		error = seal_init(&seal, live, gallery->dim);
	for (size_t i = 0; live && !error && i < n; i++)
		error = seal_take_segment(txn, gallery, &segments[i], &seal);
	if (!error && seal.n != live)
		error = txn->error ? txn->error : BM_ECORRUPT;
	for (size_t i = 0; !error && i < n; i++)
		segment_drop(txn, gallery, &segments[i]);
	if (!error && live)
		error = seal_write(txn, gallery, &seal);
	seal_deinit(&seal, gallery->dim);
	return error ? error : txn->error;
}
