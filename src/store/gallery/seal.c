#include "seal.h"

#include <assert.h>
#include <stdlib.h>

#include "order.h"
#include "record.h"
#include "row.h"

/* Zeroed, with the planes behind VECTOR_OFFSET on a boundary, as they are in the map. */
static uint8_t *seal_codes_new(uint32_t rows, size_t dim)
{
	size_t len = CODE_ALIGN + segment_codes_len(rows, dim), lead = CODE_ALIGN - VECTOR_OFFSET;
	uint8_t *memory =
		aligned_alloc(CODE_ALIGN, (len + CODE_ALIGN - 1) / CODE_ALIGN * CODE_ALIGN);

	if (!memory)
		return NULL;
	memset(memory, 0, len);
	return memory + lead;
}

int seal_init(struct seal *seal, uint32_t rows, size_t dim)
{
	*seal = (struct seal){
		.facts = calloc(1, plane_len(rows * sizeof(*seal->facts))),
		.floats = malloc(rows * dim * sizeof(float)),
		.codes = seal_codes_new(rows, dim),
		.room = rows,
	};
	return seal->facts && seal->floats && seal->codes ? 0 : BM_ENOMEM;
}

void seal_deinit(struct seal *seal, size_t dim)
{
	if (seal->floats)
		bytes_wipe(seal->floats, seal->room * dim * sizeof(float));
	if (seal->codes) {
		bytes_wipe(seal->codes, segment_codes_len(seal->room, dim));
		free(seal->codes - (CODE_ALIGN - VECTOR_OFFSET));
	}
	free(seal->floats);
	free(seal->facts);
}

/* Adds a row; its checksums go on with it. */
static int seal_add(struct seal *seal, const struct row_facts *facts, const float *floats,
		    size_t dim)
{
	/* A damaged segment may have more live rows than it says. */
	int error = seal->n < seal->room ? row_verify(facts, floats, dim) : BM_ECORRUPT;

	if (error)
		return error;
	memcpy(seal->floats + seal->n * dim, floats, dim * sizeof(float));
	seal->facts[seal->n++] = *facts;
	return 0;
}

/* Encodes and writes the rows of one part. */
static void seal_write_part(struct db_txn *txn, const struct gallery_record *gallery,
			    const struct seal *seal, uint32_t part)
{
	uint32_t first = part * PART_ROWS, left = seal->n - first;
	uint32_t rows = left < PART_ROWS ? left : PART_ROWS;
	struct record_key key =
		plane_key(gallery->set, seal->facts[seal->n - 1].row, PLANE_F32, part);
	const float *floats = seal->floats + (size_t)first * gallery->dim;
	size_t used = (size_t)rows * gallery->dim * sizeof(float);
	size_t len = plane_len(VECTOR_OFFSET + used);
	uint8_t *signs = seal->codes + VECTOR_OFFSET;
	uint8_t *value = db_reserve(txn, DB_SEGMENTS, key_bytes(&key), len);

	code_encode(floats, first, rows, gallery->dim, signs,
		    signs + code_sign_bytes(seal->n, gallery->dim));
	if (!value)
		return;
	memset(value, 0, VECTOR_OFFSET);
	memcpy(value + VECTOR_OFFSET, floats, used);
	memset(value + VECTOR_OFFSET + used, 0, len - VECTOR_OFFSET - used);
}

static void seal_write_head(struct db_txn *txn, const struct gallery_record *gallery,
			    const struct seal *seal)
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
	segment_write_head(txn, gallery->set, &segment);
}

int seal_write(struct db_txn *txn, struct gallery_record *gallery, const struct seal *seal)
{
	struct record_key facts, codes;
	uint64_t last_row;
	int error;

	assert(seal->n > 0);
	error = order_admit(txn, gallery, seal->facts, seal->n);
	if (error)
		return error;
	last_row = seal->facts[seal->n - 1].row;
	facts = plane_key(gallery->set, last_row, PLANE_FACTS, 0);
	codes = plane_key(gallery->set, last_row, PLANE_CODES, 0);
	for (uint32_t part = 0; part * PART_ROWS < seal->n; part++)
		seal_write_part(txn, gallery, seal, part);
	db_put(txn, DB_SEGMENTS, key_bytes(&facts),
	       (struct bytes){(const uint8_t *)seal->facts,
			      plane_len(seal->n * sizeof(*seal->facts))});
	db_put(txn, DB_SEGMENTS, key_bytes(&codes),
	       (struct bytes){seal->codes, segment_codes_len(seal->n, gallery->dim)});
	seal_write_head(txn, gallery, seal);
	gallery->segments++;
	return txn->error;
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
			error = seal_add(seal, &row.facts, row.floats, gallery->dim);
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
	const float *part = NULL;
	int error = 0;

	for (uint32_t i = 0; !error && i < segment->head.rows; i++) {
		if (i % PART_ROWS == 0)
			part = segment_part(txn, gallery, segment, i / PART_ROWS);
		if (!part)
			return txn->error;
		if (segment->live[i / 64] >> (i % 64) & 1)
			error = seal_add(seal, &segment->facts[i],
					 part + (size_t)(i % PART_ROWS) * gallery->dim,
					 gallery->dim);
	}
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
