/*
 * Writes what versions before 12 wrote: segments in whole planes, encounters of a fixed length, and
 * long places in the order of expiry. tests/released has stores that the releases wrote themselves.
 */
#ifndef TESTS_PLANES_H
#define TESTS_PLANES_H

#include <stdlib.h>

#include "match/score/code.h"
#include "store/gallery/people/expiry.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/segments/planes.h"
#include "store/gallery/templates/staged.h"

static inline void *former_alloc(size_t len)
{
	void *memory = calloc(1, len);

	if (!memory)
		abort();
	return memory;
}

static inline void former_put(struct db_txn *txn, struct record_key key, size_t offset,
			      const void *data, size_t len)
{
	uint8_t *value = former_alloc(planes_len(offset + len));

	memcpy(value + offset, data, len);
	db_put(txn, DB_SEGMENTS, key_bytes(&key), (struct bytes){value, planes_len(offset + len)});
	free(value);
}

/* Takes the place of blocks_write. */
static inline int former_write_planes(struct db_txn *txn, const struct gallery_record *gallery,
				      struct segment *segment, const struct row_facts *facts,
				      const float *floats)
{
	const size_t rows = segment->head.rows, dim = gallery->dim;
	const size_t signs = code_sign_bytes(rows, dim), len = signs + code_nibble_bytes(rows, dim);
	const uint64_t last = segment->head.last_row;
	uint8_t *codes = former_alloc(len);

	segment->shape = (struct segment_shape){0};
	segment_write_head(txn, gallery->set, segment);
	former_put(txn, plane_key(gallery->set, last, PLANE_FACTS, 0), 0, facts,
		   rows * sizeof(*facts));
	for (uint32_t at = 0; at < rows; at++) {
		const size_t n = rows - at < PLANES_PART_ROWS ? rows - at : PLANES_PART_ROWS;

		if (at % PLANES_PART_ROWS == 0)
			former_put(txn,
				   plane_key(gallery->set, last, PLANE_F32, at / PLANES_PART_ROWS),
				   VECTOR_OFFSET, floats + at * dim, n * dim * sizeof(float));
		if (segment_is_live(segment, at))
			code_encode(floats + at * dim, at, 1, dim, codes, codes + signs);
	}
	former_put(txn, plane_key(gallery->set, last, PLANE_CODES, 0), VECTOR_OFFSET, codes, len);
	free(codes);
	return txn->error;
}

static inline void former_segments(struct db_txn *txn, const struct gallery_record *gallery)
{
	struct segment segment;

	for (uint64_t from = 0; segment_at_or_after(txn, gallery, from, &segment);
	     from = segment.head.last_row + 1) {
		if (!segment_has_blocks(&segment))
			continue;

		struct segment_reader reader = segment_reader(txn, gallery, &segment);
		struct row_facts *facts = former_alloc(segment.head.rows * sizeof(*facts));
		float *floats = former_alloc(segment.head.rows * gallery->dim * sizeof(float));
		struct gallery_record counters = *gallery;
		struct row row;

		for (size_t at = 0;
		     at < segment.head.rows && segment_row(&reader, (uint32_t)at, &row); at++) {
			facts[at] = row.facts;
			memcpy(floats + at * gallery->dim, row.floats,
			       gallery->dim * sizeof(float));
		}
		segment_drop(txn, &counters, &segment);
		txn->error = former_write_planes(txn, gallery, &segment, facts, floats);
		free(floats);
		free(facts);
	}
}

static inline void former_place(struct db_txn *txn, uint32_t gallery, const struct subject *subject,
				const struct stored_encounter *encounter)
{
	const struct record_key key = subject_key(gallery, subject->pseudonym);
	const size_t len = strnlen(encounter->id, sizeof(encounter->id));
	uint8_t place[8 + sizeof(key.data)];

	if (!expiry_has(txn, gallery, subject, encounter))
		return;
	expiry_remove(txn, gallery, subject, encounter);
	bytes_put_be64(place, (uint64_t)encounter->expires_ms ^ UINT64_C(1) << 63);
	memcpy(place + 8, key.data, key.len);
	memcpy(place + 8 + key.len, encounter->id, len);
	db_put(txn, DB_EXPIRY, (struct bytes){place, 8 + key.len + len}, (struct bytes){0});
}

static inline void former_subject(struct db_txn *txn, uint32_t gallery, const uint8_t *pseudonym)
{
	const struct record_key key = subject_key(gallery, pseudonym);
	struct subject_record head;
	struct subject subject;
	struct bytes value;
	uint8_t record[sizeof(subject) + 256];
	size_t len;

	if (subject_read(txn, gallery, pseudonym, &subject) ||
	    !db_get(txn, DB_SUBJECTS, key_bytes(&key), &value))
		abort();
	if (!subject.n)
		return;
	memcpy(&head, value.data, sizeof(head));
	len = sizeof(head) + head.sealed_len;
	memcpy(record, value.data, len);
	head.version = 11;
	head.is_packed = 0;
	memcpy(record, &head, sizeof(head));
	memcpy(record + len, subject.encounters, subject.n * sizeof(*subject.encounters));
	db_put_record(txn, DB_SUBJECTS, key_bytes(&key), record,
		      len + subject.n * sizeof(*subject.encounters));
	for (uint16_t i = 0; i < subject.n; i++)
		former_place(txn, gallery, &subject, &subject.encounters[i]);
}

static inline void former_subjects(struct db_txn *txn)
{
	uint8_t key[4 + KEYS_PSEUDONYM_LEN + 1] = {0};
	struct db_each each;

	for (;;) {
		bool found;

		db_each_open(txn, DB_SUBJECTS, (struct bytes){key, sizeof(key)}, 0, &each);
		found = db_each_next(&each);
		if (found)
			memcpy(key, each.key.data, sizeof(key) - 1);
		db_each_close(&each);
		if (!found)
			return;
		former_subject(txn, bytes_get_be32(key), key + 4);
	}
}

/* Makes the store one of version 11. Errors stick to the transaction. */
static inline void former_store(struct db_txn *txn)
{
	char name[GALLERY_NAME_MAX + 1] = "";
	struct gallery_record gallery;
	struct store_record store;

	while (!catalog_next(txn, name, &gallery)) {
		const struct gallery_record view = staged_view(&gallery);

		former_segments(txn, &gallery);
		former_segments(txn, &view);
		text_load(name, gallery.name, GALLERY_NAME_MAX);
	}
	former_subjects(txn);
	if (catalog_read_store(txn, &store))
		abort();
	store.version = 11;
	catalog_write_store(txn, &store);
}

#endif
