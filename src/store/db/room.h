/* How much can still be written, for db.c. */
#ifndef STORE_DB_ROOM_H
#define STORE_DB_ROOM_H

#include "db.h"

/* Measures the map of a store and the disk of its directory; errno's value on failure. */
int room_measure(struct db *db, struct db_room *out);

#endif
