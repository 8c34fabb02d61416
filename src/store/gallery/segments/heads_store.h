/*
 * Heads in the store, so that a start or an idle hour does not cost a read of all templates. The
 * writer stores the heads that were computed in memory. They are a cache: heads that are missing,
 * damaged or of other axes are computed again. Errors stick to the transaction.
 *
 *   meta      "axes-", a set -> struct stored_axes, floats
 *   segments  set, last row, PLANE_HEADS, the block's last position -> struct stored_heads, heads
 */
#ifndef STORE_GALLERY_HEADS_STORE_H
#define STORE_GALLERY_HEADS_STORE_H

#include <stdatomic.h>

#include "match/score/code.h"
#include "segment.h"
#include "store/gallery/records/handle.h"

#define HEADS_PLACES 1024

/* Of one segment. It never changes: another takes its place. */
struct heads_plane {
	struct heads_plane *next;
	atomic_uint users; /* one of them the heads */
	uint64_t first_row, last_row, live[SEGMENT_ROWS / 64];
	uint32_t rows;
	unsigned round; /* of the keeper, in which its segment was last seen */
	bool is_saved;  /* it needs no heads_save; under the lock */
	size_t len;
	_Alignas(CODE_ALIGN) uint8_t data[];
};

struct heads {
	struct heads *next; /* under the store's lock */
	char name[GALLERY_NAME_MAX + 1];
	uint32_t set; /* of the gallery's templates */
	unsigned generation;
	uint64_t encounters;     /* when the axes were found; 0 while they are only asked for */
	uint64_t axes_sum;       /* heads_store_axes_sum */
	atomic_bool has_unsaved; /* a plane may need heads_save */
	atomic_uint users;       /* one of them the store */
	atomic_int_fast64_t at;  /* when they were last opened */
	atomic_size_t bytes;     /* of all planes */
	pthread_mutex_t lock;    /* planes and round */
	struct heads_plane *planes[HEADS_PLACES];
	unsigned round;
	struct code_axes axes;
};

/* Fills in the axes of new heads. Returns false if none are stored for their generation. */
bool heads_store_read_axes(struct db_txn *txn, const struct gallery_record *gallery,
			   struct heads *heads);
/* Returns a checksum that identifies the axes of these heads. */
uint64_t heads_store_axes_sum(const struct heads *heads);
/* Stores the axes, unless they are there. */
int heads_store_write_axes(struct db_txn *txn, const struct heads *heads) BM_MUST_CHECK;
/* Deletes the axes of a set. */
void heads_store_forget(struct db_txn *txn, uint32_t set);

bool heads_store_has(struct db_txn *txn, const struct gallery_record *gallery,
		     const struct segment *segment);
/* Copies the heads of a segment to a plane. Returns false unless all are there. */
bool heads_store_read(struct db_txn *txn, const struct heads *heads,
		      const struct gallery_record *gallery, const struct segment *segment,
		      uint8_t *plane);
/* Stores the heads of the segment's live rows, in place of any others. */
void heads_store_write(struct db_txn *txn, const struct heads *heads,
		       const struct gallery_record *gallery, const struct segment *segment,
		       const uint8_t *plane);
/* Erases the head of the row at a position, if it is stored. */
void heads_store_erase(struct db_txn *txn, const struct gallery_record *gallery,
		       const struct segment *segment, uint32_t at);

#endif
