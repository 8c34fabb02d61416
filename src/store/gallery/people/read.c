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

/* A walk through the subjects that follow an id, whether that is enrolled or not. */
struct read_walk {
	struct db_each each;
	uint8_t after[KEYS_PSEUDONYM_LEN];
	bool is_resumed;
	const uint8_t *pseudonym; /* of the subject at hand */
};

static int read_open_walk(struct gallery_snapshot *snapshot, uint32_t gallery, const char *after,
			  struct read_walk *walk)
{
	struct record_key from;
	int error;

	*walk = (struct read_walk){.is_resumed = *after != '\0'};
	error = *after ? subject_pseudonym(snapshot->store, gallery, after, walk->after) : 0;
	if (error)
		return error;
	from = subject_key(gallery, walk->after);
	db_each_open(&snapshot->txn, DB_SUBJECTS, key_bytes(&from), sizeof(gallery), &walk->each);
	return 0;
}

static bool read_next_subject(struct read_walk *walk)
{
	while (db_each_next(&walk->each)) {
		walk->pseudonym = walk->each.key.data + sizeof(uint32_t);
		if (!walk->is_resumed ||
		    memcmp(walk->pseudonym, walk->after, sizeof(walk->after)) != 0)
			return true;
	}
	return false;
}

int gallery_list_subjects(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			  const char *after, struct arena *arena, struct gallery_listed *out,
			  size_t max, size_t *n)
{
	struct subject subject;
	struct read_walk walk;
	int error = read_open_walk(snapshot, gallery->id, after, &walk);

	*n = 0;
	if (error)
		return error;
	while (!error && *n < max && read_next_subject(&walk)) {
		error = subject_read(&snapshot->txn, gallery->id, walk.pseudonym, &subject);
		/* A mark of somebody who has expired has no name. */
		if (!error && subject.n) {
			error = read_listed(snapshot, gallery->id, &subject, arena, &out[*n]);
			*n += !error;
		}
		if (error == BM_ECORRUPT)
			error = snapshot->txn.error;
	}
	db_each_close(&walk.each);
	return error ? error : snapshot->txn.error;
}

int gallery_each_id(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		    const char *after, int (*visit)(void *ctx, const char *id), void *ctx)
{
	char id[GALLERY_SUBJECT_MAX + 1];
	struct read_walk walk;
	int error = read_open_walk(snapshot, gallery->id, after, &walk);

	if (error)
		return error;
	while (!error && read_next_subject(&walk)) {
		error = subject_name(snapshot->store, &snapshot->txn, gallery->id, walk.pseudonym,
				     id);
		/* A mark has no name, and a damaged record was noted. */
		error = error == BM_ECORRUPT ? snapshot->txn.error : error ?: visit(ctx, id);
	}
	db_each_close(&walk.each);
	bytes_wipe(id, sizeof(id));
	return error ? error : snapshot->txn.error;
}

int gallery_rows_to_reencode(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			     uint64_t *rows)
{
	const struct gallery_record record = catalog_record(gallery);
	const uint64_t end = generation_first_row(gallery->key_generation);
	uint64_t first, from;
	struct segment segment;
	struct db_each tail;

	*rows = 0;
	if (!gallery->key_generation)
		return 0;
	from = first = rows_first(&snapshot->txn, &record);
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
