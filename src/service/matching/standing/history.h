/* The earlier cases of an id, and what their verdicts mean. */
#ifndef SERVICE_STANDING_HISTORY_H
#define SERVICE_STANDING_HISTORY_H

#include "biomatch/v1/case_service.pb-c.h"
#include "service/core/call.h"

#define FINDING(name)     BIOMATCH__V1__CASE_FINDING__CASE_FINDING_##name
#define CASE_STATE(name)  BIOMATCH__V1__CASE_STATE__CASE_STATE_##name
#define WRITE_KIND(name)  BIOMATCH__V1__WRITE_KIND__WRITE_KIND_##name
#define WRITE_STATE(name) BIOMATCH__V1__WRITE_STATE__WRITE_STATE_##name

enum case_matter { CASE_OF_GATE, CASE_OF_FACE, CASE_OF_DUPLICATE, CASE_OF_APPLICATION };
enum case_matter case_matter(const Biomatch__V1__Case *message);
/* Whether the verdict is for or against the person. Both are false for UNDECIDED, and before it. */
bool case_allows(const Biomatch__V1__Case *message);
bool case_refuses(const Biomatch__V1__Case *message);
/* Returns whether an officer has given an opinion against the person at a gate. */
bool case_is_contested(const Biomatch__V1__Case *message);
uint32_t case_highest_rank(const Biomatch__V1__Case *message);
/* Returns 0 for a time that is not set. */
int64_t case_ms(const Google__Protobuf__Timestamp *time);
/* Returns the time with which an id begins. That is the end of its purpose's `keep`. */
int64_t case_id_ms(const char *id);
/* Returns the time of the case's latest capture. A verdict says nothing about what came later. */
int64_t case_latest_ms(const Biomatch__V1__Case *message);
/* Returns the time at which the case entered the officers' queue. */
int64_t case_queued_ms(const Biomatch__V1__Case *message);
bool case_lists(char *const *list, size_t n, const char *text);

/* Returns the gallery in which the officer finds the case's subject. */
static inline const char *case_gallery_on_file(const Biomatch__V1__Case *message)
{
	return *message->gallery_on_file ? message->gallery_on_file : message->gallery;
}

/* Returns NULL if the case has no opinion. */
static inline const Biomatch__V1__CaseOpinion *case_last_opinion(const Biomatch__V1__Case *message)
{
	return message->n_opinions ? message->opinions[message->n_opinions - 1] : NULL;
}

/* Returns whether a finding about a duplicate's candidate lets the write pass. */
static inline bool case_clears_candidate(Biomatch__V1__CaseFinding finding)
{
	return finding == FINDING(DIFFERENT) || finding == FINDING(NEW_DOCUMENT);
}

static inline bool case_waits(Biomatch__V1__CaseState state)
{
	return state == CASE_STATE(OPEN) || state == CASE_STATE(CLAIMED);
}

/* Returns false if the first digest is not set. */
static inline bool case_same_digest(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
	return a.len && a.len == b.len && !memcmp(a.data, b.data, a.len);
}

/* A list in the call's memory. The state of each case is set. */
struct history {
	struct history *next;
	Biomatch__V1__Case *message;
};

/*
 * Reads an id's cases in all galleries that share it. A gate's case is included only with the
 * finding SAME or DIFFERENT.
 */
int history_read(struct service_call *call, struct db_txn *txn, const char *gallery,
		 const char *subject, struct history **out) BM_MUST_CHECK;
/* Returns when a case was decided, or else when it was opened. */
int64_t history_time_ms(const Biomatch__V1__Case *message);

#endif
