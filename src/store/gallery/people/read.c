#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/image.h"
#include "store/gallery/records/record.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/segments/segment.h"

int gallery_subject(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		    const char *subject, struct arena *arena, struct gallery_subject *out)
{
	const struct gallery_record record = catalog_record(gallery);
	struct subject found;
	int error = subject_read_named(snapshot, gallery->id, subject, &found);

	if (!error && !found.n)
		error = BM_ENOREFERENCE;
	if (error)
		return error;
	out->encounters = arena_alloc(arena, found.n * sizeof(*out->encounters));
	if (!out->encounters)
		return BM_ENOMEM;
	out->is_held = found.is_held;
	for (out->n = 0; out->n < found.n; out->n++) {
		encounter_load(&record, &found.encounters[out->n], &out->encounters[out->n]);
		out->encounters[out->n].has_image = image_exists(
			&snapshot->txn, gallery->id, found.pseudonym, &found.encounters[out->n]);
	}
	return snapshot->txn.error;
}

static int read_listed(struct gallery_snapshot *snapshot, uint32_t gallery,
		       const struct subject *subject, struct arena *arena,
		       struct gallery_listed *out)
{
	char id[GALLERY_SUBJECT_MAX + 1];
	int error = subject_name(snapshot->store, &snapshot->txn, gallery, subject->pseudonym, id);

	if (error)
		return error;
	out->id = arena_strndup(arena, id, strlen(id));
	bytes_wipe(id, sizeof(id));
	out->encounters = arena_alloc(arena, subject->n * sizeof(*out->encounters));
	if (!out->id || !out->encounters)
		return BM_ENOMEM;
	out->newest_ms = INT64_MIN;
	for (out->n = 0; out->n < subject->n; out->n++) {
		const char *from = subject->encounters[out->n].id;
		const int64_t captured_ms = capture_ms(subject->encounters[out->n].capture);

		if (captured_ms > out->newest_ms)
			out->newest_ms = captured_ms;
		out->encounters[out->n] =
			arena_strndup(arena, from, strnlen(from, GALLERY_ENCOUNTER_MAX));
		if (!out->encounters[out->n])
			return BM_ENOMEM;
	}
	return 0;
}

int gallery_list_subjects(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			  const char *after, struct arena *arena, struct gallery_listed *out,
			  size_t max, size_t *n)
{
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN] = {0};
	struct record_key from;
	struct subject subject;
	struct db_each each;
	int error = *after ? subject_pseudonym(snapshot->store, gallery->id, after, pseudonym) : 0;

	*n = 0;
	if (error)
		return error;
	from = subject_key(gallery->id, pseudonym);
	db_each_open(&snapshot->txn, DB_SUBJECTS, key_bytes(&from), sizeof(gallery->id), &each);
	while (!error && *n < max && db_each_next(&each)) {
		const uint8_t *at = each.key.data + sizeof(gallery->id);

		if (*after && !memcmp(at, pseudonym, sizeof(pseudonym)))
			continue;
		error = subject_read(&snapshot->txn, gallery->id, at, &subject);
		/* A mark of somebody who has expired has no name. */
		if (!error && subject.n) {
			error = read_listed(snapshot, gallery->id, &subject, arena, &out[*n]);
			*n += !error;
		}
		if (error == BM_ECORRUPT)
			error = snapshot->txn.error;
	}
	db_each_close(&each);
	return error ? error : snapshot->txn.error;
}

int gallery_rows_to_reencode(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			     uint64_t *rows)
{
	const struct gallery_record record = catalog_record(gallery);
	const uint64_t first = rows_first(&snapshot->txn, &record);
	const uint64_t end = generation_first_row(gallery->key_generation);
	uint64_t from = first;
	struct segment segment;
	struct db_each tail;

	*rows = 0;
	while (from < end && segment_at_or_after(&snapshot->txn, &record, from, &segment) &&
	       segment.head.last_row < end) {
		*rows += segment.head.live;
		from = segment.head.last_row + 1;
	}
	tail_from(&snapshot->txn, record.set, first, &tail);
	while (db_each_next(&tail) && key_row(tail.key) < end)
		++*rows;
	db_each_close(&tail);
	return snapshot->txn.error;
}

struct db_txn *gallery_snapshot_txn(struct gallery_snapshot *snapshot)
{
	return &snapshot->txn;
}

int gallery_owner(const struct gallery_store *store, struct db_txn *txn, const char *gallery,
		  const char *subject, uint8_t out[REQUESTS_OWNER_LEN])
{
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN] = {0};
	struct gallery_record record;
	int error = catalog_find(txn, gallery, &record);

	if (!error && subject)
		error = subject_pseudonym(store, record.id, subject, pseudonym);
	if (!error)
		memcpy(out, subject_key(record.id, pseudonym).data, REQUESTS_OWNER_LEN);
	return error;
}
