/*
 * The attempts of a call, where its purpose limits them: one on each subject that it
 * names, and one on each reference that it brings. docs/accuracy.md#attempts.
 *
 * They are taken before any work, so that calls under way at once cannot take more than
 * there are, and settled once the entry of the decision is on disk: who leaves before
 * that cannot read the decision from the count.
 */
#ifndef SERVICE_DECIDE_ATTEMPTS_H
#define SERVICE_DECIDE_ATTEMPTS_H

#include "biomatch/v1/common.pb-c.h"
#include "match.h"

/* The most subjects that one call may name where attempts are limited. */
#define ATTEMPTS_MAX 64

/* Takes one on a subject. Where there is none left, call->attempts.wait_ms is set. */
int attempts_take_subject(struct service_call *call, const char *gallery, const char *subject);
/* The same on a picture or template. */
int attempts_take_input(struct service_call *call, struct bytes data);
/*
 * A call that has taken some also takes one on its capture's face, if the purpose has
 * fresh_captures. If there is none left, the capture gets the finding BM_EATTEMPTS.
 */
int attempts_take_face(struct service_call *call, struct probe *capture) BM_MUST_CHECK;
/* Whether that would find one left. The capture has a template. */
bool attempts_remain_for_face(const struct service_call *call, const struct probe *capture);

/*
 * Sets what becomes of them: a match deletes the count, a call that compared nothing returns them.
 */
void attempts_decide(struct service_call *call, const struct judgement *judged);
/* This subject alone was matched. */
void attempts_match(struct service_call *call, const char *gallery, const char *subject);
/* Makes the counts say so; after the commit. */
void attempts_settle(struct service_call *call);
/* Returns them all, of a call from which nobody has learnt anything. */
void attempts_return(struct service_call *call);

/* What all daemons have counted together; ctx is a struct attempt_counts. */
void attempts_count_shared(void *attempts, const uint8_t name[KEYS_PSEUDONYM_LEN], uint64_t n,
			   int64_t ends_ms);

#endif
