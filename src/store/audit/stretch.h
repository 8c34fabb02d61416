/*
 * The records of the index, shared by the code that builds, searches and checks it.
 *
 * A term is a hash of 56 bits. A posting is a term with the number of a part of the stretch in its
 * lowest 8 bits. A part is a few entries on the lowest level, and a stretch of the level below on
 * the others. The postings of a stretch are stored in order, in records of one page, so that the
 * index never needs a run of free pages. The summary is written last and makes the stretch usable.
 */
#ifndef STORE_AUDIT_STRETCH_H
#define STORE_AUDIT_STRETCH_H

#include "index.h"

#define STRETCH_PARTS 256
#define POSTING_PART  ((uint64_t)STRETCH_PARTS - 1)

enum term_kind { TERM_PSEUDONYM, TERM_OPERATION, TERM_OUTCOME, TERM_ENDPOINT, TERM_KINDS };
/* Returns the term of a value, as a posting of part 0. */
uint64_t stretch_term(enum term_kind kind, struct bytes value);

struct stretch {
	unsigned level;
	uint64_t number; /* from 0 */
};

/* The one record that says how far the index is. */
struct stretch_progress {
	uint64_t checksum;
	struct audit_index_shape shape;
	struct stretch_level {
		uint64_t next;     /* the stretch that is built next */
		uint64_t steps;    /* the steps taken for that stretch so far */
		uint64_t postings; /* the postings that those steps have written */
	} levels[AUDIT_INDEX_LEVELS];
};
/*
 * A store without the record has the usual shape and no progress. Returns BM_ECORRUPT if the record
 * is damaged.
 */
int stretch_read_progress(struct db_txn *txn, struct stretch_progress *out) BM_MUST_CHECK;
/* The same, but a damaged record counts as none, so that the index is built again. */
int stretch_use_progress(struct db_txn *txn, struct stretch_progress *out) BM_MUST_CHECK;
void stretch_write_progress(struct db_txn *txn, struct stretch_progress *progress);

/* These return the number of entries in a stretch of a level, and in one of its parts. */
uint64_t stretch_span(const struct audit_index_shape *shape, unsigned level);
uint64_t stretch_part_span(const struct audit_index_shape *shape, unsigned level);
/* Returns a level's first stretch that has lost no entry, if the log begins with entry `first`. */
uint64_t stretch_first_whole(const struct audit_index_shape *shape, unsigned level, uint64_t first);

struct stretch_summary {
	uint64_t checksum;
	uint64_t postings;
	int64_t min_ms, max_ms; /* the entries' time range; a clock may have been set back */
};
/* Returns false if the stretch has no summary, or a damaged one. */
bool stretch_read_summary(struct db_txn *txn, struct stretch stretch, struct stretch_summary *out);
void stretch_write_summary(struct db_txn *txn, struct stretch stretch,
			   struct stretch_summary *summary);

/* Postings in memory. Begin with all zeros, and free `at`. */
struct postings {
	uint64_t *at;
	size_t n, room;
};
int postings_add(struct postings *postings, uint64_t posting) BM_MUST_CHECK;
/* Sorts the postings, and removes duplicates. */
void postings_sort(struct postings *postings);

/*
 * Computes the sorted postings and the summary of a stretch of the lowest level, from its entries.
 * A missing or damaged entry adds the terms that can be read: the check of the chain reports it.
 */
int stretch_from_entries(struct db_txn *txn, const struct audit_index_shape *shape, uint64_t number,
			 struct postings *postings, struct stretch_summary *summary) BM_MUST_CHECK;
/* Adds sorted postings after those that the stretch has. */
void stretch_write_postings(struct db_txn *txn, struct stretch stretch,
			    const struct postings *postings);
/*
 * Calls take for the postings from `low` to `high`, in order. Returns BM_ECORRUPT for a damaged
 * record.
 */
int stretch_each_posting(struct db_txn *txn, struct stretch stretch, uint64_t low, uint64_t high,
			 int (*take)(void *ctx, uint64_t posting), void *ctx) BM_MUST_CHECK;
/* Deletes records of the stretches before this one, at most max; returns how many. */
unsigned stretch_delete_before(struct db_txn *txn, struct stretch stretch, unsigned max);

#endif
