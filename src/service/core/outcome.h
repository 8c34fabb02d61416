/*
 * What came of a call: the response, and what the audit log keeps of it. The handler that makes
 * the response fills it in; of a handler that fails only a case is used, if it has that reason.
 */
#ifndef SERVICE_CORE_OUTCOME_H
#define SERVICE_CORE_OUTCOME_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A score that the decision rests on. */
struct outcome_score {
	const char *gallery, *subject; /* both NULL for a comparison without a gallery */
	float score, deduction;
};

struct db_txn;
struct service_call;

/* What a decision changes in the store, in the same transaction as its entry. */
struct outcome_change {
	int (*apply)(struct service_call *call, struct db_txn *txn,
		     const struct outcome_change *change);
	/*
	 * A decision such as Verify is answered even if its change cannot be stored. This function
	 * then removes the change from the response. It is NULL if the response does not mention
	 * the change. Only cases/opening.c has one.
	 */
	void (*forgo)(const struct outcome_change *change);
};

struct outcome {
	ProtobufCMessage *response;
	const char *verdict;  /* static: "MATCH", "CREATED"; NULL for "DONE" */
	int reason;           /* why, BM_E*; 0 for none */
	const char *document; /* static: what was found of a document; NULL for none */
	/* How strictly templates were compared, and how many references there were. */
	const char *calibration_id, *sample_id;
	double target_rate;
	float threshold;
	uint64_t compared;
	struct outcome_score *scores; /* in the call's arena */
	size_t n_scores;
	const char **score_models;    /* of each score; NULL unless a second model searched */
	const char *encounter;        /* that was made; NULL for the one that the request names */
	uint32_t erased;              /* encounters, or entries of the audit log */
	const char *encounter_status; /* static: as an update has left it; NULL for other calls */
	bool subject_stays;           /* after one of its encounters was deleted */
	char **left_galleries;        /* that an encounter has left */
	size_t n_left_galleries;
	/* The extent of a list: how much, after which subject or NULL, from which entry on. */
	uint64_t listed, listed_from;
	const char *listed_after;
	/* A page of several logs ends at these places. */
	char **listed_until;
	size_t n_listed_until;
	char **listed_ends; /* the places after the last entries that a query has listed */
	size_t n_listed_ends;
	uint64_t *next_page, page_tag; /* *next_page gets the tag plus the entry's number */
	const char *about_node;        /* another node of the cluster, or NULL */
	bool is_shared; /* this write goes through the shared log, unlike others of its RPC */
	const struct outcome_change *change; /* NULL for none */
	const char *case_id;
	unsigned case_tries;    /* the captures of a gate's case, with this one; else 0 */
	const char *signed_out; /* the officer whose sessions were ended; NULL for none */
	bool is_unlogged;       /* the response reveals nothing, and leaves no entry */
	bool is_rehearsed;      /* the response, or the error, is what the caller asked for */
	bool case_cannot_help;  /* no verdict in case_id would let this endpoint go on */
};

#endif
