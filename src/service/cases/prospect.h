/*
 * What an endpoint can expect of a case. The step WAIT_FOR_CASE and the answer of AwaitCase both
 * come from here, so nobody is told to wait in vain.
 */
#ifndef SERVICE_CASES_PROSPECT_H
#define SERVICE_CASES_PROSPECT_H

#include "cases.h"
#include "policy/step/step.h"

/* Returns whether a SAME, given already or still to come, could open the case's gate. */
bool prospect_may_open_gate(const Biomatch__V1__Case *message);
/* Returns the state of the case for the call's endpoint. */
Biomatch__V1__CaseState prospect_state(const struct service_call *call,
				       const Biomatch__V1__Case *message);
/* Finds what the verdict allows this endpoint. Before it, has_case says whether one can help. */
int prospect_weigh(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message,
		   struct step_facts *out) BM_MUST_CHECK;
/* The hook call_enters: sets `case_cannot_help` in the outcome. */
int prospect_note(struct service_call *call, struct db_txn *txn, int refusal);

#endif
