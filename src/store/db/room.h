/* How much can still be written, for db.c. */
#ifndef STORE_DB_ROOM_H
#define STORE_DB_ROOM_H

#include <lmdb.h>

#include "db.h"

/* Measures the map of an environment and the disk of its directory; errno's value on failure. */
int room_measure(MDB_env *env, int dir_fd, struct db_room *out);

#endif
