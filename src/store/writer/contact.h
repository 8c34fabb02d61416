/*
 * The last contact: when this daemon last had all changes of its shared log or its leader. It
 * answers reads for a limited time after that (docs/machines.md#an-outage). The store keeps the
 * time, so a restart neither ends that time nor renews it.
 */
#ifndef STORE_WRITER_CONTACT_H
#define STORE_WRITER_CONTACT_H

#include <pthread.h>

#include "writer.h"

#define CONTACT_NEVER (INT64_MIN / 2)

struct contact {
	pthread_mutex_t lock; /* of all below; no other lock is taken under it */
	int64_t at_ns;        /* monotonic */
	enum {
		CONTACT_NONE, /* there was none, or the store has changed in a way that voids it */
		CONTACT_RECALLED, /* before the start; it counts only if no new one can be made */
		CONTACT_MADE,
	} state;
	bool is_lost; /* an attempt to connect has failed since */
	uint32_t max_age_ms, extended_ms;
	int64_t due_ns; /* when the store needs the next record */
};

/* Reads the stored contact, before the writer's first job. Returns its `shipped`. */
uint64_t contact_recall(struct writer *writer, uint32_t max_age_ms);
bool contact_is_recalled(const struct writer *writer);
bool contact_allows_reads(const struct writer *writer);
void contact_make(struct writer *writer, int64_t at_ns);
/* No read is answered until the next contact, even after an extension or a restart. */
void contact_void(struct writer *writer);

/* The rest is for the writer's thread. */
int64_t contact_due_ns(const struct writer *writer);
/* Stores the contact. If no transaction could be begun, txn is NULL, and it is due again later. */
void contact_save(struct writer *writer, struct db_txn *txn);

#endif
