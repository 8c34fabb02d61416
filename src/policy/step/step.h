/*
 * The next step of a gate, kiosk or counter, from plain facts. The service puts it into each
 * answer, and `biomatch evaluate` plays travellers by it. common.proto says what each step means.
 *
 * Thread: any.  Errors: none.
 */
#ifndef POLICY_STEP_STEP_H
#define POLICY_STEP_STEP_H

#include <limits.h>
#include <stdbool.h>

#include "biomatch/v1/common.pb-c.h"

#define NEXT_STEP(name) BIOMATCH__V1__STEP__STEP_##name

/* A traveller gets this many captures before an officer takes over. */
#define STEP_TRIES 3
/* A client repeats a request whose answer was lost. A frozen camera would do so for ever. */
#define STEP_FREE_REPEATS 3
/* The attempts that are left under a purpose without a limit. */
#define STEP_NO_LIMIT UINT_MAX

/* Facts that are all zeros call an officer. */
struct step_facts {
	bool has_passed;             /* a match, a stored face, or a verdict that allows */
	bool is_document_untrusted;  /* no face and no verdict makes up for that */
	bool is_cleared;             /* a verdict lets the person begin again */
	bool has_case;               /* the endpoint can wait for its verdict */
	Biomatch__V1__Reason reason; /* NOT_MATCHED for a NO_MATCH */
	/* The answer's hint, if it has one. SEE_OFFICER rules out another capture. */
	Biomatch__V1__HintKind hint;
	unsigned tries;         /* the traveller's answered captures, with this one */
	unsigned attempts_left; /* of the purpose's `attempts`, after this capture */
};

struct step_choice {
	Biomatch__V1__Step step;
	Biomatch__V1__HintKind hint; /* with CAPTURE_AGAIN and CALL_OFFICER */
	unsigned attempts_left;      /* further captures; 0 unless the step is CAPTURE_AGAIN */
};

struct step_choice step_decide(const struct step_facts *facts);

/* Returns a reason's `retake` in src/service/cases/reasons.yaml; false for an unknown reason. */
bool step_may_retake(Biomatch__V1__Reason reason);

#endif
