/* The parts of an admission, for this folder alone. All of them work on call->admission. */
#ifndef SERVICE_ADMISSION_CHECKS_H
#define SERVICE_ADMISSION_CHECKS_H

#include "admission.h"
#include "further.h"
#include "service/matching/decide/claim.h"

/* further.c */
int further_load(struct service_call *call, struct db_txn *txn, const char *gallery,
		 const char *subject, struct gallery_faces *out) BM_MUST_CHECK;
/* Returns whether an encounter of the source is part of the write. */
bool further_is_written(const struct admission *write, const struct gallery_encounter *encounter);
/*
 * Compares each face of the write with a subject, as Verify does, and returns the worst result.
 * out->compared is 0 if the subject has no face. `except` names an encounter to skip, or is NULL.
 */
int further_compare(struct service_call *call, struct db_txn *txn,
		    const struct policy_purpose *rules, const struct gallery_faces *with,
		    const char *except, struct claim *out) BM_MUST_CHECK;
/*
 * The same for the target's subject. If the target has no active face of it, the other galleries
 * with the same standing are tried.
 */
int further_judge(struct service_call *call, struct db_txn *txn,
		  const struct admission_target *target, struct claim *out) BM_MUST_CHECK;
/* Finds whether the face matches any one subject in a gallery of the target's standing. */
int further_matches(struct service_call *call, struct db_txn *txn,
		    const struct admission_target *target, const struct gallery_target *place,
		    bool *out) BM_MUST_CHECK;
/*
 * Finds another gallery of the standing with an active face of the id. Else out->gallery is NULL.
 */
int further_find_elsewhere(struct service_call *call, struct db_txn *txn,
			   const struct admission_target *target,
			   struct gallery_target *out) BM_MUST_CHECK;

/* linking.c: runs just before the write is made. */
int linking_apply(struct service_call *call, struct db_txn *txn,
		  const struct admission_target *target) BM_MUST_CHECK;

/* doubles.c */
int doubles_plan(struct service_call *call, struct db_txn *txn,
		 struct admission_target *target) BM_MUST_CHECK;
/*
 * Returns BM_EDUPLICATE for a duplicate, and sets result.candidates. If the id is barred,
 * result.case_id names the case that has barred it, as long as that is stored.
 */
int doubles_check(struct service_call *call, struct db_txn *txn,
		  struct admission_target *target) BM_MUST_CHECK;
/* After the write: stores the pairs that only the rule for small galleries has let pass. */
int doubles_note_near_misses(struct service_call *call, struct db_txn *txn) BM_MUST_CHECK;

/* earlier.c */
int earlier_make_digests(struct service_call *call) BM_MUST_CHECK;
/* Returns whether a case is in the target's gallery, and about this very face. */
bool earlier_is_about(const struct admission *write, const struct admission_target *target,
		      const Biomatch__V1__Case *message);
/* Returns the case whose verdict has made this write or this encounter already, or NULL. */
Biomatch__V1__Case *earlier_applied(const struct admission *write,
				    const struct admission_target *target);
/*
 * Returns an undecided or adverse case about this face, or NULL. `matters` has a bit for each
 * wanted enum case_matter. With is_resent, the case counts even if its endpoint's wait is over.
 */
Biomatch__V1__Case *earlier_unsettled(const struct admission *write,
				      const struct admission_target *target, unsigned matters,
				      bool is_resent);
/* Finds the latest case in which an officer has allowed this face for the subject. */
int earlier_allowing(struct service_call *call, struct db_txn *txn,
		     const struct admission_target *target, Biomatch__V1__Case **out) BM_MUST_CHECK;
/*
 * Finds the case of a referral that stops this picture. With any_picture, another picture of
 * the same face counts, too.
 */
int earlier_refusing(struct service_call *call, struct db_txn *txn,
		     const struct admission_target *target, bool any_picture,
		     Biomatch__V1__Case **out) BM_MUST_CHECK;
/* Returns BM_EEARLIER if the subject or the source has a referral from after a time. */
int earlier_check_standing(struct service_call *call, struct db_txn *txn,
			   const struct admission_target *target, int64_t after_ms) BM_MUST_CHECK;

/*
 * reserved.c: returns BM_EEARLIER if the id is reserved for another face. has_matched says that the
 * face matches one on file under this id. allowed_ms is the time of a case that allows it, or 0.
 */
int reserved_check(struct service_call *call, struct db_txn *txn, struct admission_target *target,
		   bool has_matched, int64_t allowed_ms) BM_MUST_CHECK;
/* Returns BM_ENOREFERENCE for the merge of a reserved id, which would take the reservation away. */
int reserved_check_source(struct service_call *call, struct db_txn *txn) BM_MUST_CHECK;
/* Ends the reservations of an id that gets its face. */
int reserved_end(struct service_call *call, struct db_txn *txn,
		 const struct admission_target *target) BM_MUST_CHECK;
/* Reserves the id of the source, after its last encounter has left. */
int reserved_begin(struct service_call *call, struct db_txn *txn) BM_MUST_CHECK;

/* write.c: makes a write that has passed. */
int write_make(struct service_call *call, struct db_txn *txn) BM_MUST_CHECK;
/* Keeps the write's picture with an encounter, if the purpose keeps pictures. */
int write_picture(struct service_call *call, struct db_txn *txn,
		  const char *encounter) BM_MUST_CHECK;

#endif
