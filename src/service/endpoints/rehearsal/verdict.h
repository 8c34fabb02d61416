/*
 * Rehearsed cases. The id of such a case says how and when it ends. So nothing is stored, and any
 * daemon answers AwaitCase, also after a restart.
 */
#ifndef SERVICE_REHEARSAL_VERDICT_H
#define SERVICE_REHEARSAL_VERDICT_H

#include "biomatch/v1/case_service.pb-c.h"
#include "script.h"

/* What a case is about. That says which finding lets its write through. */
enum staged_matter { STAGED_NO_WRITE, STAGED_FACE, STAGED_DUPLICATE };

struct staged_end {
	Biomatch__V1__CaseState state;
	Biomatch__V1__CaseFinding finding;
};

struct staged_case {
	enum staged_matter matter;
	struct staged_end end;
	/* The end of a further case, or zeros. DECIDED without a finding drops the write instead.
	 */
	struct staged_end then;
	int64_t end_ms;                 /* on the wall clock */
	Biomatch__V1__CaseWrite *write; /* set by verdict_await; belongs to the call */
};

/* Makes the id of the case that a script asks for. It belongs to the call. */
int verdict_make_id(struct service_call *call, const Biomatch__V1__Rehearsal *script,
		    enum staged_matter matter, char **out) BM_MUST_CHECK;
/* Reads the case of a call of AwaitCase, and works out when that call is answered. */
int verdict_await(struct service_call *call, struct staged_case *out,
		  int64_t *due_ns) BM_MUST_CHECK;
/* Writes the present state of a case into a response. */
void verdict_report(const struct staged_case *staged, Biomatch__V1__AwaitCaseResponse *response);

#endif
