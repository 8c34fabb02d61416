/*
 * How much of a store's file holds data. This reads the tables' page counts, so it takes as long in
 * a large store as in a small one.
 *
 * Thread: any.  Errors: those of db.h.  Owns: nothing.
 */
#ifndef STORE_DB_USAGE_H
#define STORE_DB_USAGE_H

#include "db.h"

struct db_usage {
	uint64_t map_bytes, data_bytes;
	uint64_t free_bytes; /* the rest of the file, which is filled before the file grows */
};

int db_usage(struct db *db, struct db_usage *out) BM_MUST_CHECK;

#endif
