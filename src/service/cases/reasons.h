/* What an officer is asked for each reason. The table is reasons.yaml. */
#ifndef SERVICE_CASES_REASONS_H
#define SERVICE_CASES_REASONS_H

#include "service/matching/standing/history.h"

#define QUESTION(name)    BIOMATCH__V1__CASE_QUESTION__CASE_QUESTION_##name
#define CASE_REASON(name) BIOMATCH__V1__REASON__REASON_##name

enum case_gravity { CASE_EMPTY, CASE_POOR, CASE_MISSED, CASE_UNSEEN, CASE_DOUBT, CASE_ATTACK };

struct case_reason {
	Biomatch__V1__CaseQuestion question;
	enum case_gravity gravity;
};
/* A reason of a later version gets the row of UNCERTAIN. */
struct case_reason case_reason_row(Biomatch__V1__Reason value);

#define CASE_FINDINGS_MAX 4
struct case_question {
	const char *text;
	Biomatch__V1__CaseFinding findings[CASE_FINDINGS_MAX]; /* unused places are 0 */
};
struct case_question case_question_row(Biomatch__V1__CaseQuestion value);

#endif
