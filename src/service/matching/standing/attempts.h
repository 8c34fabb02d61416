/*
 * The attempts of a call, where its purpose limits them: one on each subject that it
 * names, and one on each reference that it brings. Unless the purpose says otherwise, all
 * endpoints count together. docs/decisions.md#attempts.
 *
 * They are taken before any work, so that calls under way at once cannot take more than
 * there are, and settled once the entry of the decision is on disk: who leaves before
 * that cannot read the decision from the count.
 */
#ifndef SERVICE_STANDING_ATTEMPTS_H
#define SERVICE_STANDING_ATTEMPTS_H

#include "service/core/call.h"

/* The most subjects that one call may name where attempts are limited. */
#define ATTEMPTS_MAX 64

/* Takes an attempt on a subject. If none is left, call->attempts.wait_ms is set. */
int attempts_take_subject(struct service_call *call, const char *gallery, const char *subject);
/* The same on a picture or template. */
int attempts_take_input(struct service_call *call, struct bytes data);
/*
 * Takes an attempt on the capture's face. That happens if the call has other attempts and the
 * purpose needs fresh captures, or if the face looks presented and attempts_guard_liveness holds.
 */
int attempts_take_face(struct service_call *call, const struct probe *capture) BM_MUST_CHECK;
/* Returns whether the face has an attempt left. The capture must have a template. */
bool attempts_remain_for_face(const struct service_call *call, const struct probe *capture);
/*
 * Takes one of the searches that the purpose allows a face, and sets *number to how many the face
 * has had with it; 0 without a limit. If none is left, call->attempts.wait_ms is set. The capture
 * must have a template.
 */
int attempts_take_search(struct service_call *call, const struct probe *capture,
			 unsigned *number) BM_MUST_CHECK;
/* Gives that search back, unless the call is settled. */
void attempts_return_search(struct service_call *call);

/* Returns whether each answer that reveals a failed liveness check must use up an attempt. */
static inline bool attempts_guard_liveness(const struct service_call *call)
{
	const struct policy_purpose *purpose = call->purpose;

	return purpose->attempts.limit &&
	       (purpose->pad == POLICY_PAD_REFER || purpose->pad == POLICY_PAD_REJECT);
}

/* Returns the one subject whom a call names, or NULL. */
const char *attempts_sole_subject(const struct service_call *call);

/* What becomes of an attempt. */
enum attempt_end {
	ATTEMPT_STAYS,
	ATTEMPT_RETURNED, /* it told nothing about the subject */
	ATTEMPT_FORGOTTEN /* a match, which resets the count */
};
void attempts_end(struct service_call *call, enum attempt_end end);
/* After attempts_end: returns whether the call uses an attempt. */
bool attempts_stay(const struct service_call *call);
/* The same if its subject or reference has now failed this often, or has no attempt left. */
bool attempts_have_failed(const struct service_call *call, unsigned times);
/*
 * After attempts_end: returns whether the call uses up the subject's last attempt at all endpoints.
 */
bool attempts_use_last(const struct service_call *call);
/* Between attempts_end and attempts_settle: returns the most that are left after this call. */
unsigned attempts_left(const struct service_call *call);
/*
 * After an officer has cleared a person, these reset the counts of the subject, and of the faces at
 * their gate.
 */
void attempts_forget_subject(const struct service_call *call, const char *gallery,
			     const char *subject);
void attempts_forget_faces(const struct service_call *call, const char *endpoint,
			   const char *purpose);
/* Resets the count that an endpoint has for itself, as under `at: each_endpoint`. */
void attempts_forget_at(const struct service_call *call, const char *endpoint, const char *purpose,
			const char *gallery, const char *subject);
/* Lists the names of the counts on the call's reference, if it brings one. */
int attempts_name_inputs(struct service_call *call, ProtobufCBinaryData *out) BM_MUST_CHECK;
void attempts_forget_inputs(const struct service_call *call, ProtobufCBinaryData names);
/* Notes a match of one among several subjects. Only that subject's count is reset. */
void attempts_match(struct service_call *call, const char *gallery, const char *subject);
/* Applies these results to the counts, after the commit. */
void attempts_settle(struct service_call *call);
/* Returns whether a failed call has revealed only that a capture or a reference is unreadable. */
bool attempts_read_nothing(const struct service_call *call);
/* Gives all attempts back. Use it only if the caller has learnt nothing from the call. */
void attempts_return(struct service_call *call);

/* Sets the count that all daemons have reached together. */
void attempts_count_shared(struct service *service, const uint8_t name[KEYS_PSEUDONYM_LEN],
			   uint64_t n, int64_t ends_ms);

#endif
