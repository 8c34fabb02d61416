/*
 * The store and a snapshot of it, as the files of this module see them.
 */
#ifndef STORE_GALLERY_HANDLE_H
#define STORE_GALLERY_HANDLE_H

#include <pthread.h>

#include "record.h"
#include "store/gallery/changed.h"
#include "store/gallery/misdated.h"
#include "store/gallery/patrol.h"

struct changes_tags;
struct heads;
struct labels;
struct outline;
struct rotation;
struct gather;
struct gallery_names;

/* The jobs of the writer's upkeep that look for their work in galleries. */
enum maintain_walk {
	MAINTAIN_SEAL,
	MAINTAIN_SPELL,
	MAINTAIN_ROTATE,
	MAINTAIN_JOIN,
	MAINTAIN_CONVERT,
	MAINTAIN_RESEAL,
	MAINTAIN_WALKS
};

struct gallery_store {
	struct db *db;
	const struct keys *keys;
	const struct pack *pack;
	const struct pack *staged; /* of a second model; NULL for none */
	uint32_t segment_rows;
	uint32_t version; /* of the file; an older one that is only read keeps its own */
	bool was_upgraded;
	int (*erased)(void *ctx, const uint8_t owner[REQUESTS_OWNER_LEN], struct bytes tag);
	void *erased_ctx;
	bool shares_log;
	bool is_gentle;        /* upkeep takes small steps */
	bool defers_expiry;    /* see gallery_defer_expiry */
	bool salvages;         /* a dump leaves out damaged records */
	bool passes_changes;   /* the change log keeps none */
	struct gather *gather; /* new rows that are not in the tail yet; NULL for none */
	pthread_mutex_t lock;  /* rotations, and the lists of labels, heads and outlines */
	struct labels *labels[CHANGED_BUCKETS];      /* by the gallery's number */
	struct rotation *rotations[CHANGED_BUCKETS]; /* by the set's number */
	struct heads *heads;                         /* in the order of their sets */
	struct outline *outlines[CHANGED_BUCKETS];   /* by changed_bucket, and then in that order */
	atomic_bool outlines_due[CHANGED_BUCKETS];   /* the lists that outlines_keep will check */
	struct changed_walk outlines_walk;
	struct changed_walk upkeep_walks[MAINTAIN_WALKS];
	pthread_mutex_t models_lock; /* the next one */
	struct changed_walk models_walk;
	struct gallery_names *names;
	struct changes_tags *tags;    /* the writer's */
	struct gallery_patrol patrol; /* its job's thread alone */
	struct {
		uint8_t owner[REQUESTS_OWNER_LEN];
		uint64_t move; /* stands for the encounter and the change's time */
	} last_put;
	struct gallery_misdated misdated;
};

struct gallery_snapshot {
	struct gallery_store *store;
	struct db_txn txn;
};

#endif
