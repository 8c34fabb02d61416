/*
 * Finds the newest state in a file that LMDB cannot open.
 *
 * Thread: any; nobody writes the file.  Errors: an errno, or MDB_CORRUPTED for a file without
 * pages.
 */
#ifndef STORE_DB_WRECK_H
#define STORE_DB_WRECK_H

#include "env.h"

/* Maps the file in db->dir_fd as db->committed. db_close ends the map. */
int wreck_open(struct db *db) BM_MUST_CHECK;

#endif
