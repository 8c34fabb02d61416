/*
 * The counts for error rates as the store has them: a record for each kind of verification in a
 * month, some 4 KB. It says nothing about single people.
 */
#ifndef SERVICE_RATES_RATE_STORE_H
#define SERVICE_RATES_RATE_STORE_H

#include "biomatch/v1/admin_service.pb-c.h"
#include "ledger.h"
#include "rate_sample.h"

/* For how long months are kept. */
#define RATE_STORE_YEARS 5

/* A kind of verification: when, by which model and calibration, and at which endpoints. */
struct rate_store_kind {
	char month[RATE_SAMPLE_MONTH_LEN + 1];
	char model[128], calibration[128];
	char staged[128]; /* the second model, of what both have scored on trial; "" for decisions
			   */
	char class[64], site[64], supplier[64];
	char attribute[16], group[16]; /* or of which people, at all endpoints: "sex", "female" */
	char node[65];                 /* that counts; "" for one alone */
	uint32_t targets;              /* that the calibration supports */
};

/* What was counted of one. */
struct rate_store_cell {
	struct rate_store_cell *next;
	struct rate_store_kind kind;
	struct rates_cell counts;
};

/* The kind of a call in a month. BM_EPEER. */
int rate_store_find_kind(const struct service_call *call, const char *month,
			 struct rate_store_kind *out) BM_MUST_CHECK;
/* Makes it that of another model. */
void rate_store_name_model(struct rate_store_kind *kind, const struct pack *pack);
/* Makes it one of this daemon's. */
void rate_store_adopt_kind(const struct service *service, struct rate_store_kind *kind);
/* Makes it that of a group of people at all endpoints. */
void rate_store_narrow_kind(struct rate_store_kind *kind, const struct rate_sample_group *group);
bool rate_store_same_kind(const struct rate_store_kind *a, const struct rate_store_kind *b);
/* As a message, which borrows it; and back. */
void rate_store_write_kind(const struct rate_store_kind *kind, Biomatch__V1__ErrorCounts *out);
void rate_store_read_kind(const Biomatch__V1__ErrorCounts *from, struct rate_store_kind *out);

int rate_store_unpack(const Biomatch__V1__ErrorCounts *from, struct rates_cell *out) BM_MUST_CHECK;
/* Adds counts to those that a message has; the sum is in the arena. */
int rate_store_sum(struct arena *arena, const struct rates_cell *more,
		   Biomatch__V1__ErrorCounts *message) BM_MUST_CHECK;
/* Lets the ledger copy the records that this job of the service writes. */
void rate_store_share(struct service *service, const struct job *job);

/* The writer's thread: adds what was counted to what is stored. */
int rate_store_add(struct ledger *ledger, struct db_txn *txn,
		   const struct rate_store_cell *cell) BM_MUST_CHECK;
/*
 * This daemon's records of a month, in the call's memory, with room for so many more. A store that
 * was restored from another node's backup has those of that node, too, which counts them itself.
 */
int rate_store_list(struct service_call *call, struct db_txn *txn, const char *month, size_t room,
		    Biomatch__V1__GetErrorRatesResponse *out) BM_MUST_CHECK;
/* Adds to the list what is not stored yet. */
int rate_store_list_more(struct service_call *call, const struct rate_store_cell *cell,
			 Biomatch__V1__GetErrorRatesResponse *out) BM_MUST_CHECK;

#endif
