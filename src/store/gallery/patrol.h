/*
 * The patrol reads a store in small steps, and notes damage that no call has met (db/damage.h).
 * Codes have no checksum, so this is how searches learn to do without those of a segment.
 *
 * Each step has three parts: records, kept pictures, and the pages of all tables. The last two read
 * 4 MiB each, so at a step a second they need two days for 600 GB. The records are read daily all
 * the same.
 *
 * Thread: any, outside a transaction.  Errors: BM_ENOMEM, and those of db.  Owns: nothing.
 */
#ifndef STORE_GALLERY_PATROL_H
#define STORE_GALLERY_PATROL_H

#include "gallery.h"
#include "store/db/job.h"
#include "store/db/pages.h"

struct patrol_key {
	size_t len;
	uint8_t data[DB_KEY_MAX];
};

struct patrol_records {
	char after[GALLERY_NAME_MAX + 1]; /* the last gallery that is done */
	bool is_staged, is_in_tables;
	uint64_t row;
	size_t table;
	struct patrol_key key;
	int64_t ended_ns; /* 0 while records are left */
};

/* The place of a patrol: all zeros at the start of a round. */
struct gallery_patrol {
	struct patrol_records records;
	struct patrol_key picture;
	struct pages_place page;
	bool has_all_pictures, has_all_pages;
};

/* Checks about 4,096 rows or records, and some pictures and pages. *more is false after a round. */
int gallery_patrol(struct gallery_store *store, struct gallery_patrol *place,
		   bool *more) BM_MUST_CHECK;
/* Takes a step at each tick, and rests for a day after a round. Its context is the store. */
extern const struct job gallery_patrol_job;

#endif
