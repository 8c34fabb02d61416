/* Shared parts of the program `nation`. They work in the directory that bench/nation made. */
#ifndef BENCH_NATION_H
#define BENCH_NATION_H

#include <inttypes.h>

#include "remote.h"

#define NATION_SUBJECT    "P%09" PRIu64
#define NATION_IN_ONE_TXN 32768

struct db_txn;

struct nation_store {
	struct pack *pack;
	struct keys *keys;
	struct db *db;
	struct gallery_store *store;
};

struct nation_store nation_store_open(void);
void nation_store_close(struct nation_store *o);

/* Returns the template of a person of a gallery. */
void nation_face(const char *gallery, uint64_t person, size_t dim, float *out);
/*
 * Enrols n people, numbered from 0. With an expires_ms of 0 they never expire. Each keeps the
 * portrait, unless that is empty.
 */
void nation_fill(const char *gallery, uint64_t n, int64_t expires_ms, struct bytes portrait);
/* Logs the departure of one person, drawn at random from `travellers`. */
void nation_log_crossing(const struct nation_store *o, struct db_txn *txn, uint64_t travellers);
/* Appends n crossings to the audit log, by people drawn from `travellers`. */
void nation_log(uint64_t n, uint64_t travellers);

enum nation_call {
	NATION_VERIFY,
	NATION_COMPARE,
	NATION_IDENTIFY,
	NATION_RETURN, /* Enrol of a visitor who was here before */
	NATION_ENROL,  /* Enrol of a new person */
	NATION_EXTEND, /* a new time of expiry */
	NATION_ERASE,
	NATION_CALLS
};

/* Makes one call about a person. Returns its gRPC status, or -1 without an answer. */
int nation_call(const struct remote *remote, struct biomatch_client *client, enum nation_call call,
		const char *purpose, const char *gallery, uint64_t person);

#endif
