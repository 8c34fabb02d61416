/* Builds the index step by step, and deletes the index of pruned entries. */
#include "index.h"

#include <stdlib.h>

#include "base/log.h"
#include "stretch.h"

/* Records of a level that one step deletes. Each may cost a read from the disk. */
#define DELETED_AT_ONCE 16

struct index_step {
	struct db_txn *txn;
	struct stretch_progress progress;
	uint64_t first, last; /* the log's oldest and newest entry */
	struct postings postings;
};

int audit_index_begin(struct db_txn *txn, const struct audit_index_shape *shape)
{
	struct stretch_progress progress = {.shape = *shape};

	if (!db_count(txn, DB_AUDIT_INDEX))
		stretch_write_progress(txn, &progress);
	return txn->error;
}

uint64_t audit_index_drop(struct db_txn *txn, uint64_t max)
{
	struct bytes key, value;
	struct db_cursor cursor;
	uint64_t n = 0;

	db_cursor_open(txn, DB_AUDIT_INDEX, &cursor);
	for (; n < max && db_cursor_last(&cursor, &key, &value); n++)
		db_cursor_delete(&cursor);
	db_cursor_close(&cursor);
	return n;
}

/* Stretches that have lost entries are not built any more. */
static int index_open(struct db_txn *txn, struct index_step *step)
{
	int error;

	*step = (struct index_step){.txn = txn};
	error = audit_range(txn, &step->first, &step->last);
	if (!error)
		error = stretch_use_progress(txn, &step->progress);
	for (unsigned level = 0; !error && level < AUDIT_INDEX_LEVELS; level++) {
		const uint64_t whole =
			stretch_first_whole(&step->progress.shape, level, step->first);

		if (step->progress.levels[level].next < whole)
			step->progress.levels[level] = (struct stretch_level){.next = whole};
	}
	return error;
}

int audit_index_backlog(struct db_txn *txn, uint64_t *out)
{
	struct index_step step;
	const int error = index_open(txn, &step);
	const uint64_t indexed = step.progress.levels[0].next * step.progress.shape.stretch;

	*out = step.last > indexed ? step.last - indexed : 0;
	return error;
}

static bool index_is_due(const struct index_step *step, unsigned level)
{
	const struct stretch_progress *progress = &step->progress;
	const uint64_t end = progress->levels[level].next + 1;

	return level ? end * progress->shape.parts <= progress->levels[level - 1].next
		     : end * progress->shape.stretch <= step->last;
}

static int index_build_lowest(struct index_step *step)
{
	const struct audit_index_shape *shape = &step->progress.shape;
	const struct stretch stretch = {0, step->progress.levels[0].next++};
	struct stretch_summary summary;
	struct bytes ahead;
	int error =
		stretch_from_entries(step->txn, shape, stretch.number, &step->postings, &summary);

	if (error)
		return error;
	stretch_write_postings(step->txn, stretch, &step->postings);
	stretch_write_summary(step->txn, stretch, &summary);
	/* In a backlog the next step should not wait for the disk page by page. */
	if (index_is_due(step, 0) &&
	    audit_get(step->txn, (stretch.number + 1) * shape->stretch + 1, &ahead))
		audit_read_ahead(ahead);
	return 0;
}

struct index_part {
	struct postings *postings;
	uint64_t number;
};

static int index_take_posting(void *ctx, uint64_t posting)
{
	const struct index_part *part = ctx;
	struct postings *postings = part->postings;
	const uint64_t merged = (posting & ~POSTING_PART) | part->number;

	if (postings->n && postings->at[postings->n - 1] == merged)
		return 0;
	return postings_add(postings, merged);
}

/* Computes the time range of all parts of a stretch, and the sum of their postings. */
static int index_sum_parts(struct index_step *step, struct stretch stretch,
			   struct stretch_summary *out)
{
	const uint64_t parts = step->progress.shape.parts;
	struct stretch_summary part;

	*out = (struct stretch_summary){.min_ms = INT64_MAX, .max_ms = INT64_MIN};
	for (uint64_t i = 0; i < parts; i++) {
		const struct stretch below = {stretch.level - 1, stretch.number * parts + i};

		if (!stretch_read_summary(step->txn, below, &part))
			return step->txn->error ? step->txn->error : BM_ECORRUPT;
		out->postings += part.postings;
		out->min_ms = part.min_ms < out->min_ms ? part.min_ms : out->min_ms;
		out->max_ms = part.max_ms > out->max_ms ? part.max_ms : out->max_ms;
	}
	return 0;
}

/* Terms are spread evenly, so each step merges an equal share of their range. */
static int index_merge_share(struct index_step *step, struct stretch stretch, uint64_t share,
			     uint64_t shares)
{
	const uint64_t parts = step->progress.shape.parts;
	const uint64_t width = UINT64_MAX / shares & ~POSTING_PART, low = share * width;
	const uint64_t high = share + 1 < shares ? low + width - 1 : UINT64_MAX;
	struct index_part part = {&step->postings, 0};
	int error = 0;

	for (; !error && part.number < parts; part.number++) {
		const struct stretch below = {stretch.level - 1,
					      stretch.number * parts + part.number};

		error = stretch_each_posting(step->txn, below, low, high, index_take_posting,
					     &part);
	}
	if (error)
		return error;
	postings_sort(&step->postings);
	stretch_write_postings(step->txn, stretch, &step->postings);
	return 0;
}

static int index_merge(struct index_step *step, unsigned level)
{
	struct stretch_level *at = &step->progress.levels[level];
	const struct stretch stretch = {level, at->next};
	struct stretch_summary summary;
	int error = index_sum_parts(step, stretch, &summary);
	const uint64_t shares = summary.postings / step->progress.shape.step + 1;

	if (!error)
		error = index_merge_share(step, stretch, at->steps, shares);
	if (error == BM_ECORRUPT) {
		/* The stretch stays without a summary, and searches go through its parts. */
		log_error("audit_index_damaged", "level=%u stretch=%llu", level,
			  (unsigned long long)stretch.number);
		*at = (struct stretch_level){.next = stretch.number + 1};
		return 0;
	}
	if (error)
		return error;
	at->postings += step->postings.n;
	if (++at->steps < shares)
		return 0;
	summary.postings = at->postings;
	stretch_write_summary(step->txn, stretch, &summary);
	*at = (struct stretch_level){.next = stretch.number + 1};
	return 0;
}

static bool index_delete_pruned(struct index_step *step)
{
	unsigned deleted = 0;

	for (unsigned level = 0; level < AUDIT_INDEX_LEVELS; level++) {
		const struct stretch whole = {
			level, stretch_first_whole(&step->progress.shape, level, step->first)};

		deleted += stretch_delete_before(step->txn, whole, DELETED_AT_ONCE);
	}
	if (deleted)
		db_want_full_scrub(step->txn->db);
	return deleted;
}

/* Every level that is due takes a step, so that none falls behind the others. */
static int index_build(struct index_step *step, bool *built)
{
	int error = 0;

	for (unsigned level = 0; !error && level < AUDIT_INDEX_LEVELS; level++) {
		if (!index_is_due(step, level))
			continue;
		step->postings.n = 0;
		error = level ? index_merge(step, level) : index_build_lowest(step);
		*built = true;
	}
	if (!error && *built)
		stretch_write_progress(step->txn, &step->progress);
	free(step->postings.at);
	return error;
}

int audit_index_step(struct db_txn *txn, bool *changed)
{
	struct index_step step;
	struct db_room room;
	bool built = false;
	int error = index_open(txn, &step);

	*changed = false;
	if (error)
		return error;
	/* The reserve of a store that is nearly full is for decisions. */
	db_room(txn->db, &room);
	if (db_room_grows(&room))
		error = index_build(&step, &built);
	*changed = index_delete_pruned(&step) || built;
	return error ? error : txn->error;
}
