#include "convert.h"

#include "base/log.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/segments/recut.h"
#include "store/gallery/templates/staged.h"

/* The log reports the progress after this many segments. */
#define CONVERT_LOG_EVERY 64
/* While decisions wait, a step takes about as long as one of their commits. */
#define CONVERT_GENTLE_BYTES ((size_t)128 << 10)

struct convert_record {
	uint64_t sum;
	uint64_t next_row; /* segments that end below it are done */
	uint64_t segments; /* that are done */
};

/* A damaged record starts the walk again. That skips the segments that are done. */
static bool convert_read(struct db_txn *txn, uint32_t set, struct convert_record *out)
{
	const struct record_key key = convert_key(set);
	struct bytes value;

	*out = (struct convert_record){0};
	if (!db_get(txn, DB_META, key_bytes(&key), &value))
		return false;
	if (!db_record_check(value, sizeof(*out)))
		memcpy(out, value.data, sizeof(*out));
	return true;
}

static void convert_write(struct db_txn *txn, uint32_t set, struct convert_record *record)
{
	const struct record_key key = convert_key(set);

	db_put_record(txn, DB_META, key_bytes(&key), record, sizeof(*record));
}

void convert_begin(struct db_txn *txn, const struct gallery_record *gallery)
{
	if (gallery->segments)
		convert_write(txn, gallery->set, &(struct convert_record){0});
}

/* Finds the next segment with planes, and advances *row past it. */
static bool convert_next(struct db_txn *txn, const struct gallery_record *gallery, uint64_t *row,
			 struct segment *out)
{
	while (segment_at_or_after(txn, gallery, *row, out)) {
		*row = out->head.last_row + 1;
		if (!segment_has_blocks(out))
			return true;
	}
	return false;
}

static uint64_t convert_count(struct db_txn *txn, const struct gallery_record *gallery)
{
	struct convert_record record;
	struct segment segment;
	uint64_t rows = 0;

	if (!convert_read(txn, gallery->set, &record))
		return 0;
	while (convert_next(txn, gallery, &record.next_row, &segment))
		rows += segment.head.live;
	return rows;
}

bool convert_is_wanted(struct db_txn *txn)
{
	const struct record_key key = convert_key(0);
	struct db_each notes;
	bool is_wanted;

	db_each_open(txn, DB_META, key_bytes(&key), key.len - sizeof(uint32_t), &notes);
	is_wanted = db_each_next_key(&notes);
	db_each_close(&notes);
	return is_wanted;
}

int gallery_rows_to_convert(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			    uint64_t *rows)
{
	struct gallery_record record;
	int error;

	*rows = 0;
	if (!convert_is_wanted(&snapshot->txn))
		return snapshot->txn.error;
	error = catalog_find(&snapshot->txn, gallery->name, &record);
	if (error)
		return error;
	*rows = convert_count(&snapshot->txn, &record);
	record = staged_view(&record);
	*rows += convert_count(&snapshot->txn, &record);
	return snapshot->txn.error;
}

/* The tiny segments of tests take several steps, too. */
static size_t convert_step_bytes(const struct gallery_store *store)
{
	if (store->segment_rows <= 64)
		return STORE_PAGE;
	return store->is_gentle ? CONVERT_GENTLE_BYTES : SIZE_MAX;
}

/* A damaged segment stays as it is, so that it does not hold up the others. */
static int convert_segment(const struct gallery_store *store, struct db_txn *txn,
			   const struct gallery_record *gallery, const struct segment *segment,
			   bool *is_over)
{
	struct db_txn nested;
	int error = db_begin_nested(txn, &nested);

	if (!error && !store->is_gentle)
		segment_prefetch_rows(&nested, gallery, segment);
	if (!error)
		error = recut_step(&nested, gallery, segment, convert_step_bytes(store), is_over);
	if (!error)
		error = db_commit(&nested);
	db_abort(&nested);
	if (error != BM_ECORRUPT)
		return error;
	*is_over = true;
	log_error("segment_not_converted", "gallery=%.*s reason=%s", GALLERY_NAME_MAX,
		  gallery->name, bm_error_reason(error));
	return txn->error;
}

int convert_step(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
		 bool *did)
{
	struct convert_record record;
	struct segment segment;
	bool is_over = false;
	int error;

	*did = convert_read(txn, gallery->set, &record);
	if (!*did)
		return txn->error;
	if (!convert_next(txn, gallery, &record.next_row, &segment)) {
		convert_forget(txn, gallery->set);
		if (!txn->error)
			log_notice("gallery_converted", "gallery=%.*s", GALLERY_NAME_MAX,
				   gallery->name);
		return txn->error;
	}
	error = convert_segment(store, txn, gallery, &segment, &is_over);
	if (error || !is_over)
		return error;
	if (record.segments++ % CONVERT_LOG_EVERY == 0)
		log_notice("gallery_converting", "gallery=%.*s templates_left=%llu templates=%llu",
			   GALLERY_NAME_MAX, gallery->name,
			   (unsigned long long)convert_count(txn, gallery),
			   (unsigned long long)gallery->encounters);
	convert_write(txn, gallery->set, &record);
	return txn->error;
}
