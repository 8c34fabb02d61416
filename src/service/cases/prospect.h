/*
 * What an endpoint can expect of a case. The step WAIT_FOR_CASE and the answer of AwaitCase both
 * come from here, so an endpoint waits only if a verdict can help.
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
/* Returns what a verdict in time allows. */
struct step_facts prospect_of_verdict(const Biomatch__V1__Case *message);
/* Returns whether the finding opens the endpoint of a case without a write, now or when given. */
bool prospect_passes(const Biomatch__V1__Case *message);
/* Sets *can_help to false if a bar rules out the case's write. It must be true before. */
int prospect_of_write(struct service_call *call, struct db_txn *txn,
		      const Biomatch__V1__Case *message, bool *can_help) BM_MUST_CHECK;
/* Finds what the verdict allows this endpoint. Before it, has_case says whether one can help. */
int prospect_weigh(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message,
		   struct step_facts *out) BM_MUST_CHECK;
/* The hook call_enters: sets `case_cannot_help` in the outcome. */
int prospect_note(struct service_call *call, struct db_txn *txn, int refusal);

#endif
