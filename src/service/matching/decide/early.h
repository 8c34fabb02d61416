/*
 * Verify stops at the first clear frame, if the purpose has `frames: until_clear`:
 * docs/decisions.md#frames. Only a match ends early; every other answer rests on all frames.
 */
#ifndef SERVICE_DECIDE_EARLY_H
#define SERVICE_DECIDE_EARLY_H

#include "claim.h"

/* Like probe_run. The claim has its subject and its limit of age, and is not decided here. */
int early_run(struct service_call *call, struct faceworker *worker, struct probe *probe,
	      const struct claim *claim) BM_MUST_CHECK;

#endif
