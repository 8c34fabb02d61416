#include "store/gallery/maintain.h"

#include "reseal.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/record.h"
#include "store/gallery/records/spellings.h"
#include "store/gallery/search/heads.h"
#include "store/gallery/segments/order.h"
#include "store/gallery/segments/seal.h"
#include "store/gallery/segments/segment.h"
#include "store/gallery/templates/reencode.h"
#include "store/gallery/templates/staged.h"
#include "store/gallery/unowned.h"
#include "store/gallery/upgrade/convert.h"
#include "store/gallery/write/drop.h"

/* A reader that is this many commits behind pins freed pages, so rewriting grows the file. */
#define MAINTAIN_MAX_LAG 16
/* A rotation that waits for room looks again after this time, even if nothing is written. */
#define MAINTAIN_WAIT_MS 100

/* Whether two neighbours fit into one segment; rows of a generation stay among themselves. */
static bool maintain_fits(const struct gallery_store *store, const struct segment *a,
			  const struct segment *b)
{
	return a->head.live + b->head.live <= store->segment_rows &&
	       row_generation(a->head.last_row) == row_generation(b->head.last_row);
}

/*
 * The first sparse segment, with the neighbour that fits into one with it, if there is one: so two
 * neighbours are never both small. Their number, in order; 0 where none is sparse.
 */
static size_t maintain_find_sparse(const struct gallery_store *store, struct db_txn *txn,
				   const struct gallery_record *gallery, struct segment found[2])
{
	struct segment before, at;
	bool has_before = false;
	uint64_t row = 0;

	while (segment_at_or_after(txn, gallery, row, &at)) {
		row = at.head.last_row + 1;
		if (!segment_is_sparse(&at)) {
			before = at;
			has_before = true;
			continue;
		}
		if (has_before && maintain_fits(store, &before, &at)) {
			found[0] = before;
			found[1] = at;
			return 2;
		}
		found[0] = at;
		return 1 + (segment_at_or_after(txn, gallery, row, &found[1]) &&
			    maintain_fits(store, &at, &found[1]));
	}
	return 0;
}

static int maintain_seal(struct gallery_store *store, struct db_txn *txn,
			 struct gallery_record *gallery, bool *did)
{
	const uint32_t due = order_rows_due(txn, gallery, store->segment_rows);

	*did = due > 0;
	return due ? segment_seal(txn, gallery, due) : txn->error;
}

static int maintain_spell(struct gallery_store *store, struct db_txn *txn,
			  struct gallery_record *gallery, bool *did)
{
	*did = spellings_wanted(txn, gallery);
	return *did ? spellings_step(store, txn, gallery) : txn->error;
}

/* The rows that have moved become segments before further ones move. */
static int maintain_rotate(struct gallery_store *store, struct db_txn *txn,
			   struct gallery_record *gallery, bool *did)
{
	bool has_sealed = false;
	int error;

	*did = reencode_wanted(txn, gallery);
	if (!*did)
		return txn->error;
	error = maintain_seal(store, txn, gallery, &has_sealed);
	return error || has_sealed ? error : reencode_step(store, txn, gallery);
}

/* A rotation rewrites every segment anyway. */
static int maintain_join(struct gallery_store *store, struct db_txn *txn,
			 struct gallery_record *gallery, bool *did)
{
	struct segment sparse[2];
	const size_t n = gallery->dead_rows && !reencode_wanted(txn, gallery)
				 ? maintain_find_sparse(store, txn, gallery, sparse)
				 : 0;

	*did = n > 0;
	return n ? segments_join(txn, gallery, sparse, n) : txn->error;
}

/* One step for one set of templates. */
typedef int maintain_step(struct gallery_store *store, struct db_txn *txn,
			  struct gallery_record *gallery, bool *did);

/* Runs the step on a gallery's templates or, if those need nothing, on its staged templates. */
static int maintain_sets(struct gallery_store *store, struct db_txn *txn, maintain_step *step,
			 struct gallery_record *gallery, bool *did)
{
	struct gallery_record view;
	int error = step(store, txn, gallery, did);

	if (!error && !*did && gallery->staged.set) {
		view = staged_view(gallery);
		error = step(store, txn, &view, did);
		staged_save(gallery, &view);
	}
	if (!error && *did)
		catalog_write(txn, gallery);
	return error ? error : txn->error;
}

struct maintain_search {
	struct job_step *step;
	maintain_step *work;
};

/* Returns 1 if it has worked. A gallery that cannot be read has no upkeep until it is mended. */
static int maintain_visit(void *ctx, const char *name, bool has_changed)
{
	const struct maintain_search *search = ctx;
	struct job_step *step = search->step;
	struct gallery_record gallery;

	(void)has_changed;
	if (catalog_find(step->txn, name, &gallery) || !job_enter(step, name))
		return step->txn->error;
	return maintain_sets(step->ctx, step->txn, search->work, &gallery, &step->more)
		       ?: step->more;
}

/* Works in the first gallery that needs it. A step writes its gallery, so the walk comes back. */
static int maintain_first(struct job_step *step, enum maintain_walk job, maintain_step *work)
{
	struct changed_walk *walk = &((struct gallery_store *)step->ctx)->upkeep_walks[job];
	int result;

	/* The walk has passed the galleries in which the job was resting. */
	if (step->is_retry)
		changed_revisit(walk);
	result = changed_visit(walk, step->txn, 1, maintain_visit,
			       &(struct maintain_search){step, work});
	return result > 0 ? 0 : result;
}

static int maintain_sealing(struct job_step *step)
{
	return maintain_first(step, MAINTAIN_SEAL, maintain_seal);
}

static int maintain_spellings(struct job_step *step)
{
	return maintain_first(step, MAINTAIN_SPELL, maintain_spell);
}

static int maintain_erasure(struct job_step *step)
{
	struct gallery_store *store = step->ctx;
	const int error = drop_erase_templates(store, step->txn, &step->more);

	if (error || step->more || store->shares_log)
		return error;
	return gallery_erase_deleted(store, step->txn, &step->more);
}

static int maintain_rotation(struct job_step *step)
{
	return maintain_first(step, MAINTAIN_ROTATE, maintain_rotate);
}

static bool maintain_has_sparse(void *ctx, struct db_txn *txn)
{
	struct bytes nothing;

	(void)ctx;
	return db_get(txn, DB_META, segment_sparse_key(), &nothing);
}

/* Upkeep follows every commit, so it reads the segments only after one has become sparse. */
static int maintain_compaction(struct job_step *step)
{
	const bool is_noted = maintain_has_sparse(NULL, step->txn);
	const int error =
		is_noted || step->is_retry ? maintain_first(step, MAINTAIN_JOIN, maintain_join) : 0;

	if (error)
		return error;
	if (step->more && !is_noted)
		db_put(step->txn, DB_META, segment_sparse_key(), (struct bytes){0});
	else if (!step->more && is_noted)
		step->more = db_delete(step->txn, DB_META, segment_sparse_key());
	return step->txn->error;
}

/* Returns whether work that can wait should run now. */
static bool maintain_has_room(struct db_txn *txn)
{
	struct db_room room;

	db_room(txn->db, &room);
	return db_room_grows(&room) && db_reader_lag(txn) < MAINTAIN_MAX_LAG;
}

/* A step that waits for room ends the job's faults, so the next one has to retry their galleries.
 */
static void maintain_put_off(struct job_step *step, enum maintain_walk job)
{
	if (step->is_retry)
		changed_revisit(&((struct gallery_store *)step->ctx)->upkeep_walks[job]);
}

static int maintain_conversion(struct job_step *step)
{
	if (!convert_is_wanted(step->txn))
		return step->txn->error;
	if (maintain_has_room(step->txn))
		return maintain_first(step, MAINTAIN_CONVERT, convert_step);
	maintain_put_off(step, MAINTAIN_CONVERT);
	return 0;
}

/* Searches bring this work, and change no gallery. */
static int maintain_heads(struct job_step *step)
{
	struct maintain_search search = {step, heads_save};
	char name[GALLERY_NAME_MAX + 1];
	int result = 0;

	for (uint32_t set = 0;
	     !result && heads_next_unsaved(step->ctx, &set, name) && maintain_has_room(step->txn);)
		result = maintain_visit(&search, name, false);
	return result > 0 ? 0 : result;
}

static int maintain_resealing(struct job_step *step)
{
	if (!reseal_is_wanted(step->txn))
		return step->txn->error;
	if (maintain_has_room(step->txn))
		return maintain_first(step, MAINTAIN_RESEAL, reseal_step);
	maintain_put_off(step, MAINTAIN_RESEAL);
	step->rest_ms = MAINTAIN_WAIT_MS;
	return 0;
}

/* Adds up a count over all galleries that can be read. */
static uint64_t maintain_count(struct gallery_store *store, struct db_txn *txn,
			       int (*count)(struct gallery_snapshot *snapshot,
					    const struct gallery_info *gallery, uint64_t *n))
{
	struct gallery_info gallery;
	struct gallery_record record;
	struct db_each each;
	uint64_t sum = 0, n;

	for (db_each_open_all(txn, DB_GALLERIES, &each); db_each_next(&each);) {
		struct gallery_snapshot view = {store, *txn};

		if (catalog_load(txn, each.key, each.value, &record))
			continue;
		catalog_to_info(&record, &gallery);
		if (!count(&view, &gallery, &n))
			sum += n;
	}
	db_each_close(&each);
	return sum;
}

static int maintain_rows_to_seal(struct gallery_snapshot *snapshot,
				 const struct gallery_info *gallery, uint64_t *n)
{
	*n = gallery->tail_rows - gallery->tail_rows % snapshot->store->segment_rows;
	return 0;
}

static int maintain_ids_to_read(struct gallery_snapshot *snapshot,
				const struct gallery_info *gallery, uint64_t *n)
{
	struct gallery_record record;
	const int error = id_rule_is_set(&gallery->id_rule)
				  ? catalog_find(&snapshot->txn, gallery->name, &record)
				  : BM_ENOREFERENCE;

	*n = !error && spellings_wanted(&snapshot->txn, &record) ? gallery->subjects : 0;
	return error;
}

static uint64_t maintain_count_unsealed(void *ctx, struct db_txn *txn)
{
	return maintain_count(ctx, txn, maintain_rows_to_seal);
}

static uint64_t maintain_count_unread(void *ctx, struct db_txn *txn)
{
	return maintain_count(ctx, txn, maintain_ids_to_read);
}

static uint64_t maintain_count_deleted(void *ctx, struct db_txn *txn)
{
	return gallery_count_deleted(&(struct gallery_snapshot){ctx, *txn});
}

static uint64_t maintain_count_unrotated(void *ctx, struct db_txn *txn)
{
	return maintain_count(ctx, txn, gallery_rows_to_reencode);
}

static uint64_t maintain_count_unconverted(void *ctx, struct db_txn *txn)
{
	return convert_is_wanted(txn) ? maintain_count(ctx, txn, gallery_rows_to_convert) : 0;
}

static uint64_t maintain_count_old_seals(void *ctx, struct db_txn *txn)
{
	return reseal_is_wanted(txn) ? maintain_count(ctx, txn, reseal_count) : 0;
}

const struct job gallery_jobs[] = {
	{.name = "segments", .backlog = maintain_count_unsealed, .step = maintain_sealing},
	{.name = "spellings",
	 .yields = true,
	 .backlog = maintain_count_unread,
	 .step = maintain_spellings},
	{.name = "erasure",
	 .yields = true,
	 .backlog = maintain_count_deleted,
	 .step = maintain_erasure},
	{.name = "rotation",
	 .yields = true,
	 .backlog = maintain_count_unrotated,
	 .step = maintain_rotation},
	{.name = "compaction",
	 .yields = true,
	 .is_due = maintain_has_sparse,
	 .step = maintain_compaction},
	{.name = "conversion",
	 .yields = true,
	 .backlog = maintain_count_unconverted,
	 .step = maintain_conversion},
	{.name = "saved_heads", .yields = true, .step = maintain_heads},
	{.name = "unowned_changes",
	 .yields = true,
	 .backlog = unowned_backlog,
	 .step = unowned_step},
	/* This job may take a day. It comes last, so that no other job waits for it. */
	{.name = "resealing",
	 .yields = true,
	 .backlog = maintain_count_old_seals,
	 .step = maintain_resealing},
	{0},
};

static uint64_t maintain_count_shared(void *ctx, struct db_txn *txn)
{
	return gallery_store_is_shared(ctx) ? maintain_count_deleted(ctx, txn) : 0;
}

static int maintain_shared_erasure(struct job_step *step)
{
	return gallery_erase_deleted(step->ctx, step->txn, &step->more);
}

const struct job gallery_shared_erasure_job = {
	.name = "shared_erasure",
	.place = JOB_SHARED,
	.backlog = maintain_count_shared,
	.step = maintain_shared_erasure,
};

void gallery_store_set_gentle(struct gallery_store *store, bool gentle)
{
	store->is_gentle = gentle;
}

int gallery_maintain(struct gallery_store *store, struct db_txn *txn, bool *more)
{
	struct job_step step = {.ctx = store, .txn = txn};
	int error = 0;

	for (const struct job *job = gallery_jobs; !error && !step.more && job->name; job++)
		error = job->step(&step);
	*more = step.more;
	return error;
}
