/*
 * The copy of a node's monthly counts in PostgreSQL: one notice for each of its records in
 * DB_RATES.
 *
 * A record only grows, so of two versions the larger one is the later one. After its start, a node
 * first adds to its store what the copy has beyond it, and only then posts. So a rebuilt or
 * restored store neither loses counts nor doubles them. The counts from before a store joined the
 * cluster belong to the node "", and every node treats them in the same way.
 *
 * Without a shared log, service->ledger is NULL, and these functions do nothing.
 */
#ifndef SERVICE_RATES_LEDGER_H
#define SERVICE_RATES_LEDGER_H

#include "biomatch/v1/admin_service.pb-c.h"
#include "service/core/call.h"

/* The name of a notice continues with the month. */
#define LEDGER_PREFIX "counts/"
/* An empty notice whose name ends like this says that counts of its month may be lost. */
#define LEDGER_LOST "lost"

enum ledger_kind { LEDGER_RATES, LEDGER_TRAVELLERS, LEDGER_KINDS };

struct ledger_record {
	const char *month, *node;
	int64_t size;                     /* grows with every count */
	Biomatch__V1__ErrorCounts *rates; /* one of these two is set */
	Biomatch__V1__TravellerCount *travellers;
};

struct ledger_source {
	const char *prefix;    /* of the travellers' keys; all others are those of rates */
	const struct job *job; /* that writes the records; its backlog needs no transaction */
	void *ctx;             /* of the job */
	int (*read)(struct arena *arena, struct bytes key, struct bytes value,
		    struct ledger_record *out);
	/* Adds the difference of two versions to the stored record. `earlier` may be NULL. */
	int (*add)(struct db_txn *txn, struct bytes key, const struct ledger_record *later,
		   const struct ledger_record *earlier);
};

int ledger_open(struct service *service) BM_MUST_CHECK;
void ledger_add_source(struct service *service, enum ledger_kind kind,
		       const struct ledger_source *source);
/* After notices_stop and the jobs' last steps: posts what is left. */
void ledger_close(struct service *service);

/* A source's job calls these before it takes its counts, before each write, and when done. */
void ledger_begin(struct ledger *ledger, enum ledger_kind kind);
int ledger_touch(struct ledger *ledger, struct db_txn *txn, struct bytes key) BM_MUST_CHECK;
void ledger_end(struct ledger *ledger, enum ledger_kind kind, int error);

/* Any thread, with a ledger. Every error but BM_ENOMEM means that the notice has no record. */
int ledger_read(const struct ledger *ledger, struct arena *arena, struct bytes notice,
		struct ledger_record *out) BM_MUST_CHECK;
/* Returns whether the store has all that this node has posted before its start. */
bool ledger_is_restored(const struct ledger *ledger);
/* Returns the beginning of the month that is so many after this one, in milliseconds since 1970. */
int64_t ledger_month_ms(const char *month, int later);

#endif
