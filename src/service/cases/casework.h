/* Shared parts of the RPCs about cases. */
#ifndef SERVICE_CASES_CASEWORK_H
#define SERVICE_CASES_CASEWORK_H

#include "cases.h"

/* The prepare stage: asks policy, and checks the ids of case and request. */
int case_prepare(struct service_call *call);
/* The same for a list, whose request has gallery, subject_id and page_token. */
int case_prepare_list(struct service_call *call, size_t token_len);
/* Reads the call's case. The purpose must allow the case's gallery, which only the store knows. */
int case_find(struct service_call *call, struct db_txn *txn,
	      Biomatch__V1__Case **out) BM_MUST_CHECK;
/* Replaces an id of the request that the case does not name by the id that it means (ids.h). */
int case_respell(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *message,
		 char **id) BM_MUST_CHECK;
/* The read stage of a write: case_find, for its refusals. */
int case_find_first(struct service_call *call, struct outcome *outcome);
/* Reads the case again in the writer's transaction, which shows who was first. */
int case_find_in(struct service_call *call, struct db_txn *txn,
		 Biomatch__V1__Case **out) BM_MUST_CHECK;
/* Finds `min_rank`, or a senior's if a bar refers the id. Never store that: a bar may end. */
int case_find_rank(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *message,
		   uint32_t *out) BM_MUST_CHECK;
/* Makes a case fit for a response. It hides a first opinion, so never store the case afterwards. */
int case_present(struct service_call *call, struct db_txn *txn,
		 Biomatch__V1__Case *message) BM_MUST_CHECK;
/* Stores a case, and then presents it. */
int case_store(struct service_call *call, struct db_txn *txn,
	       Biomatch__V1__Case *message) BM_MUST_CHECK;

/* Returns an opinion of the call's officer, without a finding; NULL if memory is out. */
Biomatch__V1__CaseOpinion *case_new_opinion(struct service_call *call);
void case_set_officer(Biomatch__V1__Case *message, const Biomatch__V1__CaseOpinion *of);
void case_end_claim(Biomatch__V1__Case *message);
/* Returns whether the last claim was this officer's, at this endpoint. */
bool case_is_mine(const struct service_call *call, const Biomatch__V1__Case *message);
/* Returns an opinion that may be this officer's, or NULL. In an office of one, none counts. */
const Biomatch__V1__CaseOpinion *case_own_opinion(const struct service_call *call,
						  const Biomatch__V1__Case *message);

/* Returns why a case does not offer a finding of its question; NULL if it does. */
const char *case_withholds(const struct service_call *call, const Biomatch__V1__Case *message,
			   Biomatch__V1__CaseFinding finding);

/* Returns the least rank of a senior, given the highest rank of the officers concerned. */
uint32_t case_senior_rank(const struct service_call *call, uint32_t concerned);
int case_check_senior(struct service_call *call, uint32_t concerned) BM_MUST_CHECK;
int case_check_waiting(struct service_call *call, const Biomatch__V1__Case *message) BM_MUST_CHECK;
/* Checks that the officer may claim or decide. BM_ECASECLAIMED means that nothing else is wrong. */
int case_check_work(struct service_call *call, struct db_txn *txn,
		    const Biomatch__V1__Case *message) BM_MUST_CHECK;
int case_check_review(struct service_call *call, struct db_txn *txn,
		      const Biomatch__V1__Case *message) BM_MUST_CHECK;
/*
 * Returns whether the caller may see the pictures of the call: they have claimed or decided the
 * case.
 */
bool case_shows_image(const struct service_call *call, const Biomatch__V1__Case *message);

#endif
