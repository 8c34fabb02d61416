#include "store/gallery/patrol.h"

#include "store/db/damage.h"
#include "store/gallery/people/expiry.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/segments/inspect.h"
#include "store/gallery/templates/staged.h"

#define PATROL_REST_MS (INT64_C(24) * 3600 * 1000)
#define PATROL_STEP    SEGMENT_ROWS
/* So many bytes of a record count as one more record. */
#define PATROL_BYTES 512
#define NO_GALLERY   (-1)

static const struct patrol_table {
	const char *kind;
	enum db_table table;
	int gallery_at; /* the offset of the gallery's number in a key */
} patrol_tables[] = {
	{"subject", DB_SUBJECTS, 0},
	{"holds", DB_HOLDS, 0},
	{"expiry", DB_EXPIRY, sizeof(int64_t)},
	{"item", DB_ITEMS, NO_GALLERY},
	{"request", DB_REQUESTS, NO_GALLERY},
	{"change", DB_CHANGES, NO_GALLERY},
	{"counts", DB_RATES, NO_GALLERY},
};

#define PATROL_TABLES (sizeof(patrol_tables) / sizeof(*patrol_tables))

/* Returns whether a segment has damage that is not noted as that of a row or a head. */
static bool patrol_distrusts(struct db_txn *txn, const struct gallery_record *gallery,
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

static bool patrol_damage_lasts(struct db_txn *txn, struct bytes key)
{
	struct gallery_record gallery;
	struct segment segment;

	return catalog_find_set(txn, bytes_get_be32(key.data), &gallery) &&
	       segment_at_or_after(txn, &gallery, key_row(key), &segment) &&
	       segment.head.last_row == key_row(key) && patrol_distrusts(txn, &gallery, &segment);
}

/* Checks a set's next segment, or else its tail. Returns whether more of the set is left. */
static bool patrol_set(struct db_txn *txn, const struct gallery_record *gallery, uint64_t *row,
		       uint64_t *work)
{
	struct segment segment;
	struct record_key key;

	if (!segment_at_or_after(txn, gallery, *row, &segment) ||
	    segment.head.last_row + 1 <= *row) {
		if (segment_skip_unreadable(txn, gallery, row))
			return true;
		*work += inspect_tail(txn, gallery, &(struct inspection){0});
		return false;
	}
	key = row_key(gallery->set, segment.head.last_row);
	if (patrol_distrusts(txn, gallery, &segment))
		catalog_note_damage(txn, gallery->set,
				    &(struct damage){.kind = "codes",
						     .table = DB_SEGMENTS,
						     .key = key_bytes(&key),
						     .lasts = patrol_damage_lasts});
	*row = segment.head.last_row + 1;
	*work += segment.head.rows;
	return true;
}

static void patrol_gallery(struct db_txn *txn, struct gallery_patrol *place, uint64_t *work)
{
	struct gallery_record gallery;

	place->is_in_tables = catalog_next(txn, place->after, &gallery) != 0;
	if (place->is_in_tables)
		return;
	if (place->is_staged)
		gallery = staged_view(&gallery);
	if (gallery.set && patrol_set(txn, &gallery, &place->row, work))
		return;
	if (place->is_staged)
		text_load(place->after, gallery.name, GALLERY_NAME_MAX);
	place->is_staged = !place->is_staged;
	place->row = 0;
}

static void patrol_record(struct db_txn *txn, const struct patrol_table *table, struct bytes key,
			  struct bytes value)
{
	const bool has_gallery = table->gallery_at != NO_GALLERY &&
				 key.len >= (size_t)table->gallery_at + sizeof(uint32_t);

	if (table->table == DB_EXPIRY ? expiry_is_stray(txn, key) : db_record_check(value, 0) != 0)
		catalog_note_damage(
			txn, has_gallery ? bytes_get_be32(key.data + table->gallery_at) : 0,
			&(struct damage){.kind = table->kind, .table = table->table, .key = key});
}

static void patrol_table(struct db_txn *txn, struct gallery_patrol *place, uint64_t *work)
{
	const struct patrol_table *table = &patrol_tables[place->table];
	struct db_each each;
	bool more;

	if (place->key_len)
		db_each_open(txn, table->table, (struct bytes){place->key, place->key_len}, 0,
			     &each);
	else
		db_each_open_all(txn, table->table, &each);
	while ((more = db_each_next(&each)) && *work < PATROL_STEP) {
		patrol_record(txn, table, each.key, each.value);
		*work += 1 + each.value.len / PATROL_BYTES;
	}
	place->key_len = more ? each.key.len : 0;
	if (more)
		memcpy(place->key, each.key.data, each.key.len);
	else
		place->table++;
	db_each_close(&each);
}

int gallery_patrol(struct gallery_store *store, struct gallery_patrol *place, bool *more)
{
	struct db_txn txn;
	const int error = db_begin_read(store->db, &txn);

	if (error)
		return error;
	for (uint64_t work = 0; !txn.error && work < PATROL_STEP && place->table < PATROL_TABLES;
	     work++) {
		if (place->is_in_tables)
			patrol_table(&txn, place, &work);
		else
			patrol_gallery(&txn, place, &work);
	}
	db_abort(&txn);
	*more = place->table < PATROL_TABLES;
	if (!*more)
		*place = (struct gallery_patrol){0};
	return txn.error;
}

static int patrol_step(struct job_step *step)
{
	struct gallery_store *store = step->ctx;
	bool more = true;
	const int error = gallery_patrol(store, &store->patrol, &more);

	step->rest_ms = more ? 0 : PATROL_REST_MS;
	return error;
}

const struct job gallery_patrol_job = {.name = "patrol", .place = JOB_THREAD, .step = patrol_step};
