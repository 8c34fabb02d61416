#include "inspect.h"

#include <stdlib.h>

#include "segment_codes.h"
#include "store/db/damage.h"
#include "store/gallery/records/catalog.h"

static bool inspect_is_zero(const void *p, size_t len)
{
	const uint8_t *bytes = p;

	return !len || (!bytes[0] && !memcmp(bytes, bytes + 1, len - 1));
}

/* Nothing is left of a deleted row but its number. */
static bool inspect_is_erased(const struct row_facts *facts, const float *floats, size_t dim)
{
	struct row_facts left = {.row = facts->row};

	return !memcmp(facts, &left, sizeof(left)) &&
	       inspect_is_zero(floats, dim * sizeof(*floats));
}

/* The row is NULL if it cannot be taken apart. Returns whether it is intact. */
static bool inspect_row(struct db_txn *txn, const struct gallery_record *gallery, uint64_t number,
			const struct row *row, bool is_in_place, struct inspection *inspection)
{
	const bool is_intact = row && row_is_intact(row, number, gallery->dim);

	if (!is_intact) {
		inspection->has_damaged_rows = true;
		row_note_damage(txn, gallery, number);
	}
	if (inspection->visit)
		inspection->visit(inspection->ctx, number, is_intact ? &row->facts : NULL,
				  is_in_place);
	return is_intact;
}

uint64_t inspect_tail(struct db_txn *txn, const struct gallery_record *gallery,
		      struct inspection *inspection)
{
	struct db_each tail;
	struct row row;
	uint64_t n = 0;

	for (tail_from(txn, gallery->set, 0, &tail); db_each_next(&tail); n++) {
		if (key_in_gallery(tail.key, gallery->set))
			(void)inspect_row(txn, gallery, key_row(tail.key),
					  tail_row_parse(tail.value, gallery->dim, &row) ? NULL
											 : &row,
					  true, inspection);
	}
	db_each_close(&tail);
	return n;
}

/* Writes the codes that the rows should have, and looks at the deleted ones. */
static void inspect_rows(struct segment_reader reader, uint8_t *signs, uint8_t *nibbles,
			 struct inspection *inspection)
{
	const struct segment *segment = reader.segment;
	const size_t dim = reader.gallery->dim;
	uint64_t least = segment->head.first_row;
	struct row row;

	for (uint32_t at = 0; at < segment->head.rows && segment_row(&reader, at, &row); at++) {
		const uint64_t number = segment_number(&reader, at);
		const bool is_in_place = number >= least && number <= segment->head.last_row;

		least = number + 1;
		/* The number of a deleted row has no checksum, and guides the search for others. */
		inspection->has_remains |= !is_in_place && segment_has_blocks(segment);
		if (!segment_is_live(segment, at))
			inspection->has_remains |= !inspect_is_erased(&row.facts, row.floats, dim);
		else if (inspect_row(reader.txn, reader.gallery, number, &row, is_in_place,
				     inspection))
			code_encode(row.floats, at, 1, dim, signs, nibbles);
	}
}

/* Codes have no checksum, so they are made again from the rows. */
void inspect_segment(struct db_txn *txn, const struct gallery_record *gallery,
		     const struct segment *segment, struct inspection *inspection)
{
	const struct record_key key =
		plane_key(gallery->set, segment->head.last_row, PLANE_HEAD, 0);
	const size_t n_signs = code_sign_bytes(segment->head.rows, gallery->dim);
	const size_t len = n_signs + code_nibble_bytes(segment->head.rows, gallery->dim);
	uint8_t *planes = calloc(1, len);
	struct bytes head;

	*inspection = (struct inspection){.visit = inspection->visit, .ctx = inspection->ctx};
	if (!planes) {
		txn->error = BM_ENOMEM;
		return;
	}
	inspection->has_damaged_head =
		!db_get(txn, DB_SEGMENTS, key_bytes(&key), &head) || db_record_check(head, 0);
	inspect_rows(segment_reader(txn, gallery, segment), planes, planes + n_signs, inspection);
	inspection->has_wrong_codes =
		!inspection->has_damaged_rows &&
		!segment_codes_agree(txn, gallery, segment, planes, planes + n_signs);
	bytes_discard(planes, len);
}

bool inspect_distrusts(struct db_txn *txn, const struct gallery_record *gallery,
		       const struct segment *segment)
{
	struct inspection found = {0};

	segment_prefetch_rows(txn, gallery, segment);
	inspect_segment(txn, gallery, segment, &found);
	if (txn->error != BM_ECORRUPT)
		return found.has_remains || found.has_wrong_codes;
	txn->error = 0;
	return true;
}

static bool inspect_damage_lasts(struct db_txn *txn, struct bytes key)
{
	struct gallery_record gallery;
	struct segment segment;

	return catalog_find_set(txn, bytes_get_be32(key.data), &gallery) &&
	       segment_at_or_after(txn, &gallery, key_row(key), &segment) &&
	       segment.head.last_row == key_row(key) && inspect_distrusts(txn, &gallery, &segment);
}

void inspect_note_codes(struct db_txn *txn, const struct gallery_record *gallery,
			const struct segment *segment)
{
	const struct record_key key = row_key(gallery->set, segment->head.last_row);

	catalog_note_damage(txn, gallery->set,
			    &(struct damage){.kind = "codes",
					     .table = DB_SEGMENTS,
					     .key = key_bytes(&key),
					     .lasts = inspect_damage_lasts});
}
