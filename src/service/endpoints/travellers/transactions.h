/*
 * The only rule for who is one traveller, and what came of them
 * (docs/decisions.md#counting-travellers). It joins the tries at an endpoint into transactions,
 * which also number the captures for the next step. It knows no calls, no clock and no lock.
 *
 * A traveller is counted at the first try, and each further try corrects the result. The result is
 * final when the transaction ends.
 *
 * An endpoint's latest transaction is kept under its spot. When another traveller comes, it is set
 * aside under its traveller's name, where a retake or a repeated request still finds it.
 *
 * The room is fixed. A set without room forgets a transaction that has ended, or else ends its
 * oldest one early. So every transaction is counted exactly once.
 *
 * Thread: one at a time.
 */
#ifndef SERVICE_TRAVELLERS_TRANSACTIONS_H
#define SERVICE_TRAVELLERS_TRANSACTIONS_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/clock.h"

/* A transaction ends after this time without a try. */
#define TRANSACTION_PAUSE_NS (300 * CLOCK_NS_PER_SEC)
/* A new picture that names nobody is the same traveller's within this time, unless shares_spot. */
#define TRANSACTION_RETAKE_NS (60 * CLOCK_NS_PER_SEC)
/* Further pairs of purpose and method in one transaction replace the last pair. */
#define TRANSACTION_QUESTIONS 4

#define TRANSACTIONS_SETS 2048
#define TRANSACTIONS_WAYS 8

/* The results of travellers who got through. Any other result is the reason that stopped one. */
#define TRAVELLER_FIRST_TRY "FIRST_TRY"
#define TRAVELLER_LATER_TRY "LATER_TRY"

/* The steps of a transaction, in their order. Each may be left out. */
enum traveller_step { TRAVELLER_COMPARE, TRAVELLER_SEARCH, TRAVELLER_ENROL, TRAVELLER_STEPS };

/* Where and when a traveller is counted. */
struct traveller_place {
	char site[64], class[64];
	int64_t wall_ms;   /* for the month */
	int64_t steady_ms; /* for the last hour (traffic.h) */
};

/* A traveller as they are counted. The result is static. */
struct traveller {
	struct traveller_place place;
	const char *result;
};

static inline bool traveller_is_through(const char *result)
{
	return !strcmp(result, TRAVELLER_FIRST_TRY) || !strcmp(result, TRAVELLER_LATER_TRY);
}

/* One call. People and pictures are known by checksums, which are 0 for none. */
struct traveller_try {
	uint64_t spot;        /* the endpoint, or the passage of a walk-through lane; never 0 */
	uint64_t former_spot; /* the passage that this one replaces */
	uint64_t purpose, subject, document;
	uint64_t question;  /* the purpose and the method; never 0 */
	uint64_t request;   /* the same in a repeated request */
	uint64_t duplicate; /* the only subject that a search for duplicates has found */
	uint64_t body; /* of the request's bytes, which are known even if the call fails early */
	uint64_t face; /* tells people apart who are stopped, and have no known id or document */
	enum traveller_step step;
	const char *stop;      /* static: why the try did not pass; NULL if it passed */
	bool wants_picture;    /* the next step is CAPTURE_AGAIN */
	bool wants_photograph; /* that picture is the document: an applicant's photograph */
	bool is_last_step;     /* no enrolment can follow */
	bool is_unreported;    /* the same for all tries of a spot */
	bool shares_spot;      /* with other visitors, so the next call may be anybody's */
	bool is_poor;          /* its picture was too poor to be compared */
	bool is_misspelt;      /* its id breaks the gallery's rule, so nobody looked at the face */
	bool is_failure;       /* it was denied or met a fault, so it uses up no capture */
	bool may_repeat;       /* after this failure, the client sends the same bytes again */
	bool is_resent;        /* this failure says that its request id was used before */
	int64_t now_ns;
	struct traveller_place place;
};

/* Each question has its own count, so that a call which passes gives no new tries to another. */
struct transaction_question {
	uint64_t id, name, request; /* of its last try */
	uint8_t step, tries, repeats;
	uint8_t photographs; /* that were refused before its last try */
	bool wants_picture, wants_photograph;
};

struct transaction {
	uint64_t key;    /* 0 in an unused slot */
	uint64_t name;   /* the key for the time when it is set aside */
	uint64_t serial; /* of its traveller, counted from 1 */
	struct traveller_try
		last;       /* with the subject, document, face and duplicate of earlier tries */
	const char *result; /* as it is counted; NULL if it is not */
	const char *stops[TRAVELLER_STEPS]; /* of the last try of each step */
	struct transaction_question questions[TRANSACTION_QUESTIONS];
	struct {
		const char *stop;
		enum traveller_step step;
		uint64_t body; /* if the client may repeat the call */
	} failure;             /* of the latest call; all zeros if that was answered */
	unsigned misspellings;
	bool was_retaken, has_ended;
};

/* Zeroed, it has no transactions. */
struct transactions {
	/* Called for each change of the count. before or now is NULL if the traveller comes or
	 * goes. */
	void (*note)(void *ctx, const struct traveller *before, const struct traveller *now);
	/* Called once for each traveller, when the result that was noted last is final. */
	void (*count)(void *ctx, const struct traveller_place *place, const char *result);
	void *ctx;
	uint64_t begun;
	struct transaction open[TRANSACTIONS_SETS][TRANSACTIONS_WAYS];
	/* Where subjects have lately had a poor picture. The newest of a set comes first. */
	struct transaction_whereabouts {
		uint64_t person, spot;
	} asked[TRANSACTIONS_SETS][TRANSACTIONS_WAYS];
};

/* Returns the number that a try would have, from 1. Of its answer, only wants_photograph counts. */
unsigned transactions_number(struct transactions *all, const struct traveller_try *try);
/* A transaction as it is after a try. */
struct transaction_state {
	uint64_t serial;  /* 0 if the try says nothing about a traveller */
	const char *stop; /* the reason of the first step that is not passed, or NULL */
};
/* Adds a try to its traveller's transaction, or begins one. */
struct transaction_state transactions_add(struct transactions *all,
					  const struct traveller_try *try);
/* The latest traveller of a spot was none after all. Returns their serial, or 0 if it is too late.
 */
uint64_t transactions_withdraw(struct transactions *all, uint64_t spot);
/* Ends the transactions whose pause is over; with CLOCK_FOREVER, all of them. */
void transactions_expire(struct transactions *all, int64_t now_ns);

#endif
