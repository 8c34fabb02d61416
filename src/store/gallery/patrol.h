/*
 * The patrol reads a store in small steps, and notes damage that no call has met (db/damage.h).
 * Codes have no checksum, so this is how searches learn to do without those of a segment. It reads
 * neither kept pictures nor the audit log.
 *
 * Thread: any, outside a transaction.  Errors: BM_ENOMEM, and those of db.  Owns: nothing.
 */
#ifndef STORE_GALLERY_PATROL_H
#define STORE_GALLERY_PATROL_H

#include "gallery.h"
#include "store/db/job.h"

/* The place of a patrol: all zeros at the start of a round. */
struct gallery_patrol {
	char after[GALLERY_NAME_MAX + 1]; /* the last gallery that is done */
	bool is_staged, is_in_tables;
	uint64_t row;
	size_t table, key_len;
	uint8_t key[DB_KEY_MAX];
};

/* Checks about 4,096 rows or records. *more is false at the end of a round. */
int gallery_patrol(struct gallery_store *store, struct gallery_patrol *place,
		   bool *more) BM_MUST_CHECK;
/* Takes a step at each tick, and rests for a day after a round. Its context is the store. */
extern const struct job gallery_patrol_job;

#endif
