/*
 * The case of an attempt at a gate. Every Verify that does not match joins it, whoever is in the
 * picture, so the officer sees all that has happened.
 */
#ifndef SERVICE_CASES_GATE_CASE_H
#define SERVICE_CASES_GATE_CASE_H

#include "case_line.h"

/* Returns whether the call's gate has an undecided case of this subject and purpose. */
bool gate_case_is_open(struct service_call *call);
/*
 * The writer's thread: adds the call's capture to its attempt's case. `now` is the case that the
 * capture would have by itself. *out is NULL if there is no case to join, and none may be opened.
 */
int gate_case_add(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *now,
		  bool may_open, Biomatch__V1__Case **out) BM_MUST_CHECK;
/*
 * Lists the subject's cases at the call's gate that do not show the call's face. Their verdicts
 * must no longer open the gate. `except` is the id of the case that has this capture, or "".
 */
int gate_case_overtaken(struct service_call *call, struct db_txn *txn, const char *subject,
			const char *except, struct history **out) BM_MUST_CHECK;
/*
 * Moves a place, all zeros at first, to the next case that another traveller has left at the call's
 * gate. The transaction is from queue_begin. traveller.subject is NULL if the call names nobody.
 */
int gate_case_next_left(struct service_call *call, struct db_txn *txn,
			struct gallery_target traveller, struct case_place *place,
			bool *found) BM_MUST_CHECK;

#endif
