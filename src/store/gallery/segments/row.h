/*
 * Single rows, in the tail or in a segment.
 */
#ifndef STORE_GALLERY_ROW_H
#define STORE_GALLERY_ROW_H

#include "store/gallery/records/record.h"

/* A row found: borrowed from the map. */
struct row {
	struct row_facts facts;
	const float *floats;
	/* `floats` points here if the stored values are packed or misaligned. */
	float copy[PACK_MAX_DIM];
};

/* Finds a row in the tail or its segment, its checksums verified. BM_ECORRUPT when missing. */
int row_read(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row,
	     struct row *out) BM_MUST_CHECK;
/* The same without the checksums. */
int row_find(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row,
	     struct row *out) BM_MUST_CHECK;
bool row_is_intact(const struct row *row, uint64_t number, size_t dim);
void row_note_damage(struct db_txn *txn, const struct gallery_record *gallery, uint64_t row);
/* Overwrites a damaged row with its correction, which must not point into the map. */
int row_put_back(struct db_txn *txn, const struct gallery_record *gallery,
		 const struct row *row) BM_MUST_CHECK;
/* Corrects one wrong bit. Returns whether the facts are intact then. */
bool facts_correct(struct row_facts *facts);
/* Points a row to stored floats, or to a copy of them. */
static inline void row_point_to(struct row *row, const uint8_t *floats, size_t dim)
{
	if ((uintptr_t)floats % _Alignof(float))
		row->floats = memcpy(row->copy, floats, dim * sizeof(float));
	else
		row->floats = (const float *)(const void *)floats;
}

/* Zeroes stored facts, except for the row's number. */
static inline void row_erase_facts(uint8_t *facts)
{
	struct row_facts left = {0};

	memcpy(&left.row, facts + offsetof(struct row_facts, row), sizeof(left.row));
	memcpy(facts, &left, sizeof(left));
}
/* Takes a tail value apart; the checksums are for row_verify. */
int tail_row_parse(struct bytes value, size_t dim, struct row *out) BM_MUST_CHECK;
/* The checksum of a row's facts. */
int facts_verify(const struct row_facts *facts) BM_MUST_CHECK;
/* Whether it can be a template: of unit length, and so finite. */
bool row_is_unit(const float *floats, size_t dim);
/* The two checksums of a row, and that its template is one. */
int row_verify(const struct row_facts *facts, const float *floats, size_t dim) BM_MUST_CHECK;
void row_seal(struct row_facts *facts, const float *floats, size_t dim);
/* The gallery's tail from a row on. */
void tail_from(struct db_txn *txn, uint32_t gallery, uint64_t row, struct db_each *out);
/* The number of the oldest row; the next one's where there is none. */
uint64_t rows_first(struct db_txn *txn, const struct gallery_record *gallery);
/* Gives a new row its number and checksums, and counts it among the gallery's tail rows. */
void row_number(struct gallery_record *gallery, uint64_t row, struct row_facts *facts,
		const float *floats);
/* Writes one that has a number to the tail. */
void row_write(struct db_txn *txn, uint32_t set, size_t dim, const struct row_facts *facts,
	       const float *floats);
/* Adds a tail row under a number; facts->row is set, and the gallery's counters are kept. */
void row_add(struct db_txn *txn, struct gallery_record *gallery, uint64_t row,
	     struct row_facts *facts, const float *floats);
/* The same under the gallery's next number. */
void row_append(struct db_txn *txn, struct gallery_record *gallery, struct row_facts *facts,
		const float *floats);
/* Returns a checksum of a row's number and facts, the same under every generation of the key. */
uint64_t row_mark(const struct row_facts *facts);
/* What gallery_record.rows_sum has to be. */
int rows_sum(struct db_txn *txn, const struct gallery_record *gallery, uint64_t *out) BM_MUST_CHECK;
/* Removes a row and its bytes from the tail or its segment. */
int row_remove(struct db_txn *txn, struct gallery_record *gallery, uint64_t row) BM_MUST_CHECK;

#endif
