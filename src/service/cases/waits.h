/*
 * AwaitCase: endpoints that wait for a verdict. A waiting call holds no thread. One timer reads
 * their cases from the store, so it does not matter which node or version has decided.
 */
#ifndef SERVICE_CASES_WAITS_H
#define SERVICE_CASES_WAITS_H

#include "policy/step/step.h"
#include "service/core/state.h"

/* Returns NULL if memory is out. */
struct case_waits *waits_new(struct service *service);
/* From now on every call is answered with the state that it has reached. */
void waits_drain(struct service *service);
/* No call may be left. */
void waits_free(struct case_waits *waits);
/* For an answered AwaitCase without a write: returns the result of prospect_weigh. */
struct step_facts waits_verdict(const struct service_call *call);

#endif
