/*
 * Heads of a gallery's templates (match/score/code.h): short PCA codes with which a search misses
 * no match. They are scanned in memory, a plane for each segment. A search loads those that the
 * store has (heads_store.h). Bulk searches compute the rest. Other searches run without heads until
 * gallery_keep_heads has computed them.
 *
 * Thread: any.
 */
#ifndef STORE_GALLERY_HEADS_H
#define STORE_GALLERY_HEADS_H

#include <stdatomic.h>

#include "handle.h"
#include "match/score/code.h"
#include "segment.h"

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
	pthread_mutex_t tail_lock;
	struct tail_codes *tail; /* of bulk searches; NULL for none */
	struct code_axes axes;
};

/*
 * The heads of a gallery, until heads_close. NULL where it has none: without segments, while it
 * moves to another generation of the key, where they would save nothing, or without memory.
 */
struct heads *heads_open(struct gallery_store *store, struct db_txn *txn,
			 const struct gallery_record *gallery, bool make);
void heads_close(struct heads *heads);
/* The plane with all live rows of a segment, until heads_release; NULL for none. */
struct heads_plane *heads_find(struct heads *heads, const struct segment *segment);
/*
 * Like heads_find, but loads a missing plane from the store or, with `compute`, computes it. Also
 * returns NULL if memory runs out or the transaction has an error.
 */
struct heads_plane *heads_provide(struct gallery_store *store, struct heads *heads,
				  struct db_txn *txn, const struct gallery_record *gallery,
				  const struct segment *segment, bool compute);
/* A step of the writer's upkeep: stores some planes of a set that were computed. */
int heads_save(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
	       bool *did) BM_MUST_CHECK;
void heads_release(struct heads_plane *plane);
void heads_forget_all(struct gallery_store *store);

#endif
