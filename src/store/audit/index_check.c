/*
 * Checks the index: a stretch of the lowest level against its entries, and every other stretch
 * against its parts. Both sides are compared by a sum over their postings, so each record is read
 * once.
 */
#include <stdlib.h>

#include "stretch.h"

/* The sums over the stored postings of a stretch. */
struct check_sums {
	uint64_t n, last;
	uint64_t own;
	uint64_t part,
		as_part; /* the stretch's number in the one above, and its share of that sum */
};

static uint64_t check_mix(uint64_t posting)
{
	return bytes_checksum(&posting, sizeof(posting));
}

static int check_take_posting(void *ctx, uint64_t posting)
{
	struct check_sums *sums = ctx;

	if (sums->n && posting <= sums->last)
		return BM_ECORRUPT;
	if (!sums->n || (posting ^ sums->last) & ~POSTING_PART)
		sums->as_part += check_mix((posting & ~POSTING_PART) | sums->part);
	sums->own += check_mix(posting);
	sums->last = posting;
	sums->n++;
	return 0;
}

static int check_expect_entries(struct db_txn *txn, const struct audit_index_shape *shape,
				uint64_t number, struct audit_index_sum *out)
{
	struct postings postings = {0};
	struct stretch_summary summary;
	int error = stretch_from_entries(txn, shape, number, &postings, &summary);

	*out = (struct audit_index_sum){number, shape->parts, 0, summary.min_ms, summary.max_ms};
	for (size_t i = 0; i < postings.n; i++)
		out->sum += check_mix(postings.at[i]);
	free(postings.at);
	return error;
}

static void check_expect_part(struct audit_index_sum *above, uint64_t number, uint64_t sum,
			      const struct stretch_summary *part)
{
	if (above->stretch != number || !above->parts)
		*above = (struct audit_index_sum){number, 0, 0, INT64_MAX, INT64_MIN};
	above->parts++;
	above->sum += sum;
	above->min_ms = part->min_ms < above->min_ms ? part->min_ms : above->min_ms;
	above->max_ms = part->max_ms > above->max_ms ? part->max_ms : above->max_ms;
}

/* Returns BM_ECORRUPT if the stretch is wrong. */
static int check_stretch(struct db_txn *txn, const struct audit_index_shape *shape,
			 struct stretch stretch, struct audit_index_check *check)
{
	struct audit_index_sum *expected = &check->expected[stretch.level];
	struct check_sums sums = {.part = stretch.number % shape->parts};
	struct stretch_summary summary;
	int error = stretch.level ? 0 : check_expect_entries(txn, shape, stretch.number, expected);

	if (!error && !stretch_read_summary(txn, stretch, &summary))
		error = txn->error ? txn->error : BM_ECORRUPT;
	if (!error)
		error = stretch_each_posting(txn, stretch, 0, UINT64_MAX, check_take_posting,
					     &sums);
	if (error || sums.n != summary.postings)
		return error ? error : BM_ECORRUPT;
	/* Parts that were built after the check had passed them cannot be compared. */
	if (expected->stretch == stretch.number && expected->parts == shape->parts &&
	    (expected->sum != sums.own || expected->min_ms != summary.min_ms ||
	     expected->max_ms != summary.max_ms))
		return BM_ECORRUPT;
	if (stretch.level + 1 < AUDIT_INDEX_LEVELS)
		check_expect_part(expected + 1, stretch.number / shape->parts, sums.as_part,
				  &summary);
	return 0;
}

/* Checks the stretches of all levels that end with this entry, if they are built and complete. */
static int check_ending_at(struct db_txn *txn, const struct stretch_progress *progress,
			   uint64_t first, uint64_t end, struct audit_index_check *check)
{
	int error = 0;

	for (unsigned level = 0; !error && level < AUDIT_INDEX_LEVELS; level++) {
		const uint64_t span = stretch_span(&progress->shape, level);
		const struct stretch stretch = {level, end / span - 1};

		if (end % span || end - span + 1 < first ||
		    stretch.number >= progress->levels[level].next)
			break;
		check->first = end - span + 1;
		check->last = end;
		error = check_stretch(txn, &progress->shape, stretch, check);
	}
	return error;
}

int audit_index_check(struct db_txn *txn, struct audit_index_check *check, uint64_t last)
{
	struct stretch_progress progress;
	uint64_t first = 0, whole;
	int error;

	if (check->next == UINT64_MAX)
		return 0;
	error = stretch_read_progress(txn, &progress);
	if (error == BM_ECORRUPT && !txn->error) {
		*check = (struct audit_index_check){.next = UINT64_MAX, .first = 1, .last = last};
		return BM_EAUDIT;
	}
	if (error || check->next >= last / progress.shape.stretch)
		return error;
	error = audit_first(txn, &first);
	whole = stretch_first_whole(&progress.shape, 0, first);
	if (check->next < whole)
		check->next = whole;
	while (!error && check->next < last / progress.shape.stretch)
		error = check_ending_at(txn, &progress, first,
					++check->next * progress.shape.stretch, check);
	return error == BM_ECORRUPT && !txn->error ? BM_EAUDIT : error;
}
