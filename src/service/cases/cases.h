/*
 * Cases: decisions that officers make, kept as items of the store.
 */
#ifndef SERVICE_CASES_CASES_H
#define SERVICE_CASES_CASES_H

#include "biomatch/v1/case_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "reasons.h"
#include "service/core/feature.h"
#include "service/core/items.h"
#include "service/matching/decide/remembered.h"

/* "TIME-RANDOM", both in hex. */
#define CASE_ID_LEN   (ITEM_TIME_LEN + ITEM_RANDOM_LEN)
#define CASE_TIME_LEN ITEM_TIME_LEN
/* The id follows, and from the second capture on a hyphen and the capture's number. */
#define CASE_IMAGE_PREFIX "case-image/"
/* The most subjects that a case names beside its own. */
#define CASE_CANDIDATES 16
/* A capture that comes later than this after the first belongs to another attempt. */
#define CASE_ATTEMPT_MS (INT64_C(30) * 60 * 1000)

/* Returns whether an item is a case, and then writes its id. */
bool case_id_of_item(struct bytes name, char id[CASE_ID_LEN + 1]);

/* Reads a case, with what is noted about it (sequel.h). BM_ECASE if there is none of this id. */
int case_read(const struct service *service, struct db_txn *txn, struct arena *arena,
	      const char *id, Biomatch__V1__Case **out) BM_MUST_CHECK;
/*
 * Reads a case into the call's memory if `wants` accepts it. Its state is set for that. *out is
 * NULL otherwise, and also for a case that is gone or damaged.
 */
int case_read_if(struct service_call *call, struct db_txn *txn, const char *id,
		 bool (*wants)(const void *ctx, const Biomatch__V1__Case *message), const void *ctx,
		 Biomatch__V1__Case **out) BM_MUST_CHECK;
/* Reads a capture's picture, or with 0 the only one. It has no length if none is kept. */
int case_read_image(const struct service *service, struct db_txn *txn, struct arena *arena,
		    const char *id, uint32_t capture, struct bytes *out) BM_MUST_CHECK;
/* The same for the photograph that an applicant brought. */
int case_read_photograph(const struct service *service, struct db_txn *txn, struct arena *arena,
			 const char *id, struct bytes *out) BM_MUST_CHECK;
/* The writer's thread: stores it again; needs some memory. */
int case_write(const struct service *service, struct db_txn *txn, struct arena *arena,
	       const Biomatch__V1__Case *message) BM_MUST_CHECK;
/* The same for a new case that lists no captures. A picture of no length means none. */
int case_write_with(const struct service *service, struct db_txn *txn, struct arena *arena,
		    Biomatch__V1__Case *message, struct bytes image,
		    struct bytes photograph) BM_MUST_CHECK;
/* Stores a capture's picture. A picture of no length erases. */
int case_write_image(const struct service *service, struct db_txn *txn, struct arena *arena,
		     const Biomatch__V1__Case *message, uint32_t capture,
		     struct bytes image) BM_MUST_CHECK;
/* Stores the case's face and the picture of its write. NULL and a picture of no length erase. */
int case_write_face(const struct service *service, struct db_txn *txn, struct arena *arena,
		    const Biomatch__V1__Case *message,
		    const Biomatch__Node__V1__RememberedFace *face,
		    struct bytes picture) BM_MUST_CHECK;
/* An entry in the audit log about a case that no call changed. */
int case_leave_entry(const struct service *service, struct db_txn *txn,
		     const Biomatch__V1__Case *message, const char *operation) BM_MUST_CHECK;
/* Counts a further call in a case. `now` is the case that the call would have opened otherwise. */
void case_join(struct service_call *call, Biomatch__V1__Case *message,
	       const Biomatch__V1__Case *now);
/* Where it stands. */
Biomatch__V1__CaseState case_state(const Biomatch__V1__Case *message, int64_t now_ms);
/* The same for its officer, who may still decide an expired case if the finding has an effect. */
Biomatch__V1__CaseState case_state_for_officer(const Biomatch__V1__Case *message);
/* Returns whether the case belongs in the officers' queue. */
bool case_is_queued(const Biomatch__V1__Case *message, int64_t now_ms);
/* Sets `nobody_on_file`. */
int case_find_file(const struct service *service, struct db_txn *txn,
		   Biomatch__V1__Case *message) BM_MUST_CHECK;

/* Those that wait for an officer, or did in vain; those that one has decided. */
enum case_set { CASES_WAITING = 1, CASES_DECIDED = 2, CASES_ALL = 3 };
/*
 * The next one of the sets behind an id ("" for the first), in the order of their erasure; false
 * for none.
 */
bool case_next(struct db_txn *txn, unsigned sets, char id[CASE_ID_LEN + 1], bool *is_held);
/* The same among the cases that name one person. */
bool case_next_naming(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN], unsigned sets,
		      char id[CASE_ID_LEN + 1]);
/* The hook subject_cases. */
int cases_of_subject(struct service_call *call, struct db_txn *txn,
		     const struct gallery_target *subject,
		     bool (*wants)(const void *ctx, const Biomatch__V1__Case *message),
		     const void *ctx, struct history **list) BM_MUST_CHECK;
/* The same in some of the sets. */
int cases_among(struct service_call *call, struct db_txn *txn, unsigned sets,
		const struct gallery_target *subject,
		bool (*wants)(const void *ctx, const Biomatch__V1__Case *message), const void *ctx,
		struct history **list) BM_MUST_CHECK;
/* Finds the pseudonym of a case's subject, and decrypts nothing. Returns false without the case. */
bool case_subject_owner(struct db_txn *txn, const char *id, uint8_t out[REQUESTS_OWNER_LEN]);
/* Returns whether a case is among CASES_WAITING. */
bool case_is_undecided(struct db_txn *txn, const char *id);
/* Returns whether a legal hold keeps such a case. */
bool case_is_held(struct db_txn *txn, const char *id);

/* Erases a case with its pictures and templates, and leaves an entry in the audit log. */
int case_erase(const struct service *service, struct db_txn *txn,
	       const Biomatch__V1__Case *message) BM_MUST_CHECK;
int case_erase_images(const struct service *service, struct db_txn *txn,
		      const char *id) BM_MUST_CHECK;

/* Returns a finding's name in the audit log; NULL for a number that is no finding. */
const char *case_finding_name(Biomatch__V1__CaseFinding finding);

/* Returns whether the two ids of a pair have become one. The store has merged them in the case. */
static inline bool case_is_merged_pair(const Biomatch__V1__Case *message)
{
	return message->is_pair &&
	       (!message->n_candidates || !strcmp(message->subject_id, message->candidates[0]));
}

/* Returns whether Verify has opened the case. */
static inline bool case_is_of_gate(const Biomatch__V1__Case *message)
{
	return case_matter(message) == CASE_OF_GATE;
}
/* casecount.c */
void cases_write_metrics(struct service *service, struct scrape *out);

#endif
