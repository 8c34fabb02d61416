/* An officer's opinion: the findings of a request, checked against their case. */
#ifndef SERVICE_CASES_OPINION_H
#define SERVICE_CASES_OPINION_H

#include "cases.h"

/* What DecideCase and ReviewCase both state. */
struct opinion_request {
	Biomatch__V1__CaseFinding finding;
	Biomatch__V1__CandidateFinding *const *candidates;
	size_t n_candidates;
	char *note;
	bool is_review;
};

/* The prepare stage. */
int opinion_prepare(struct service_call *call, const struct opinion_request *request) BM_MUST_CHECK;
/* Appends the officer's opinion to those of the case, and notes it for the call's audit entry. */
int opinion_give(struct service_call *call, const struct opinion_request *request,
		 Biomatch__V1__Case *message) BM_MUST_CHECK;
/* Appends the decision of a case as an opinion, if an earlier version has made it. */
int opinion_recall(struct service_call *call, Biomatch__V1__Case *decided) BM_MUST_CHECK;
/* Returns the finding about a candidate of a duplicate. */
Biomatch__V1__CaseFinding opinion_about(const Biomatch__V1__CaseOpinion *opinion, size_t candidate);
bool opinion_agrees(const Biomatch__V1__CaseOpinion *one, const Biomatch__V1__CaseOpinion *other);

/* The case must have an opinion. */
static inline const Biomatch__V1__CaseOpinion *opinion_last(const Biomatch__V1__Case *message)
{
	return message->opinions[message->n_opinions - 1];
}

#endif
