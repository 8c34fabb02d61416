/*
 * Enrol from an application: the reference is a photograph that the applicant has brought, and the
 * request has a live capture beside it. The photograph is stored only if it passes as in Compare.
 */
#ifndef SERVICE_REGISTER_APPLICATION_H
#define SERVICE_REGISTER_APPLICATION_H

#include "biomatch/v1/enrolment_service.pb-c.h"
#include "service/decide/morph.h"

/* For a request without a capture it stays zeroed, and these functions do nothing. */
struct application {
	const struct probe *photograph;
	struct probe capture;
	struct morph_check morph;
	struct strictness how;
	struct judgement judged; /* its finding is why nothing is stored */
};

/* The stages of Enrol, each after the photograph's. */
int application_prepare(struct service_call *call, const Biomatch__V1__Probe *capture,
			const struct probe *photograph, struct application *out) BM_MUST_CHECK;
int application_face(struct service_call *call, struct faceworker *worker,
		     struct application *application) BM_MUST_CHECK;
int application_decide(struct service_call *call, struct application *application) BM_MUST_CHECK;

/* Adds the comparison to the outcome and the response, which is REFER if there is a finding. */
int application_answer(struct service_call *call, const struct application *application,
		       struct outcome *outcome, Biomatch__V1__EnrolResponse *out) BM_MUST_CHECK;

#endif
