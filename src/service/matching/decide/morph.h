/*
 * The morph check: does a photograph that an applicant brings show somebody else, too? Its
 * remainder (pack_remainder) is searched in the purpose's gallery. docs/decisions.md#morphs.
 *
 * The endpoint must not learn of a hit, or it could try morphs until one passes. So a hit and an
 * uncertain score take the same way here, and differ only in the case and the audit log.
 */
#ifndef SERVICE_DECIDE_MORPH_H
#define SERVICE_DECIDE_MORPH_H

#include "search.h"

/* Zeroed, it checks nothing. */
struct morph_check {
	const struct probe *capture, *photograph;
	struct search search; /* of a call that has no other */
	bool has_gallery;
	const char *applicant;                   /* in that gallery; NULL if not known */
	const struct gallery_candidate *partner; /* NULL for none */
	bool refers;
};

/* The face stage: has the scan stage search, if the purpose wants it and both have a template. */
void morph_plan(struct service_call *call, struct morph_check *check, const struct probe *capture,
		const struct probe *photograph);
/*
 * After the scan stage, once: makes the comparison's judgement UNCERTAIN if there is a partner, and
 * sets refers if an officer has to decide. The endpoint then gets no score, and SEE_OFFICER.
 */
void morph_judge(struct service_call *call, struct morph_check *check, struct judgement *judged);
/* Refers the comparison in the same way. */
void morph_doubt(struct morph_check *check, struct judgement *judged);
/* Where refers is set: adds the partner to the outcome, and opens a case if it has none yet. */
int morph_refer(struct service_call *call, const struct morph_check *check, struct outcome *outcome,
		char **case_id) BM_MUST_CHECK;

#endif
