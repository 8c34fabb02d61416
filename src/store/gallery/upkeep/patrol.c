#include "store/gallery/patrol.h"

#include "base/clock.h"
#include "store/db/damage.h"
#include "store/gallery/people/expiry.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/segments/inspect.h"
#include "store/gallery/templates/staged.h"

#define PATROL_REST_MS (INT64_C(24) * 3600 * 1000)
#define PATROL_STEP    SEGMENT_ROWS
/* So many bytes of a record count as one more record. */
#define PATROL_BYTES 512
/* The bytes of pictures, and the pages, of one step. */
#define PATROL_PICTURES ((uint64_t)4 << 20)
#define PATROL_PAGES    1024
#define NO_GALLERY      (-1)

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

static const struct patrol_table patrol_pictures = {"picture", DB_IMAGES, 0};

#define PATROL_TABLES (sizeof(patrol_tables) / sizeof(*patrol_tables))

/* Checks a set's next segment, or else its tail. Returns whether more of the set is left. */
static bool patrol_set(struct db_txn *txn, const struct gallery_record *gallery, uint64_t *row,
		       uint64_t *work)
{
	struct segment segment;

	if (!segment_at_or_after(txn, gallery, *row, &segment) ||
	    segment.head.last_row + 1 <= *row) {
		if (segment_skip_unreadable(txn, gallery, row))
			return true;
		*work += inspect_tail(txn, gallery, &(struct inspection){0});
		return false;
	}
	if (inspect_distrusts(txn, gallery, &segment))
		inspect_note_codes(txn, gallery, &segment);
	*row = segment.head.last_row + 1;
	*work += segment.head.rows;
	return true;
}

static void patrol_gallery(struct db_txn *txn, struct patrol_records *place, uint64_t *work)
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

/* A damaged page has been noted. The patrol leaves the rest of its table, and checks the others. */
static void patrol_pass_damage(struct db_txn *txn)
{
	if (txn->error == BM_ECORRUPT)
		txn->error = 0;
}

/* Checks records until *work reaches the limit. Returns whether more of the table is left. */
static bool patrol_table(struct db_txn *txn, const struct patrol_table *table,
			 struct patrol_key *key, uint64_t limit, uint64_t *work)
{
	struct db_each each;
	bool more;

	db_each_open(txn, table->table, (struct bytes){key->data, key->len}, 0, &each);
	while ((more = db_each_next(&each)) && *work < limit) {
		patrol_record(txn, table, each.key, each.value);
		*work += 1 + each.value.len / PATROL_BYTES;
	}
	key->len = more ? each.key.len : 0;
	if (more)
		memcpy(key->data, each.key.data, each.key.len);
	db_each_close(&each);
	patrol_pass_damage(txn);
	return more;
}

static int64_t patrol_rest_left_ms(const struct patrol_records *place)
{
	const int64_t rested_ms =
		place->ended_ns ? (clock_monotonic_ns() - place->ended_ns) / CLOCK_NS_PER_MS : 0;

	return rested_ms < PATROL_REST_MS ? PATROL_REST_MS - rested_ms : 0;
}

static void patrol_records(struct db_txn *txn, struct patrol_records *place)
{
	if (!patrol_rest_left_ms(place))
		*place = (struct patrol_records){0};
	for (uint64_t work = 0; !txn->error && work < PATROL_STEP && !place->ended_ns; work++) {
		if (!place->is_in_tables)
			patrol_gallery(txn, place, &work);
		else if (!patrol_table(txn, &patrol_tables[place->table], &place->key, PATROL_STEP,
				       &work))
			place->table++;
		patrol_pass_damage(txn);
		if (place->table == PATROL_TABLES)
			place->ended_ns = clock_monotonic_ns();
	}
}

int gallery_patrol(struct gallery_store *store, struct gallery_patrol *place, bool *more)
{
	struct db_txn txn;
	const int error = db_begin_read(store->db, &txn);

	if (error)
		return error;
	patrol_records(&txn, &place->records);
	if (!txn.error && !place->has_all_pictures)
		place->has_all_pictures =
			!patrol_table(&txn, &patrol_pictures, &place->picture,
				      PATROL_PICTURES / PATROL_BYTES, &(uint64_t){0});
	if (!txn.error && !place->has_all_pages)
		place->has_all_pages = !pages_patrol(&txn, &place->page, PATROL_PAGES);
	db_abort(&txn);
	*more = !place->records.ended_ns || !place->has_all_pictures || !place->has_all_pages;
	if (!*more)
		*place = (struct gallery_patrol){0};
	return txn.error;
}

static int patrol_step(struct job_step *step)
{
	struct gallery_store *store = step->ctx;
	const int64_t rest_ms = patrol_rest_left_ms(&store->patrol.records);
	bool more = true;
	const int error = gallery_patrol(store, &store->patrol, &more);

	step->rest_ms = more ? 0 : rest_ms;
	return error;
}

const struct job gallery_patrol_job = {.name = "patrol", .place = JOB_THREAD, .step = patrol_step};
