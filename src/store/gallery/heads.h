/*
 * Heads of a gallery's templates (biomatch/code.h), for many searches of all of it. They are made
 * as searches come by, a segment at a time, and stay in memory until nobody has searched so for a
 * minute. One gallery has them at a time: the last one that was asked for.
 *
 * Thread: any.
 */
#ifndef STORE_GALLERY_HEADS_H
#define STORE_GALLERY_HEADS_H

#include "handle.h"
#include "segment.h"

struct heads;

/*
 * The heads of a gallery, until heads_close. NULL where it has none: without segments, while it
 * moves to another generation of the key, where they would save nothing, or without memory.
 */
struct heads *heads_open(struct gallery_store *store, struct db_txn *txn,
			 const struct gallery_record *gallery);
void heads_close(struct heads *heads);
const struct code_axes *heads_axes(const struct heads *heads);
/* The plane of a segment's heads; NULL without memory, or with the transaction's error set. */
const void *heads_of_segment(struct heads *heads, struct db_txn *txn,
			     const struct gallery_record *gallery, const struct segment *segment);

/* Rows of the tail as if they were a segment. */
struct heads_tail {
	struct code_segment codes;
	const struct bytes *values; /* of the live ones, in the map */
	uint64_t next_row;          /* rows from here on are not among them */
};

/*
 * The tail from a row on, for one thread at a time: others wait until heads_unlock_tail. Also
 * where this fails.
 */
int heads_lock_tail(struct heads *heads, struct db_txn *txn, const struct gallery_record *gallery,
		    uint64_t from, struct heads_tail *out) BM_MUST_CHECK;
void heads_unlock_tail(struct heads *heads);

/* Forgets heads that nobody has used for a minute, or all. */
void heads_forget(struct gallery_store *store, bool all);

#endif
