/* The document of a request, which is the reference of its comparison: a picture, or a chip. */
#ifndef SERVICE_DECIDE_DOCUMENT_H
#define SERVICE_DECIDE_DOCUMENT_H

#include "biomatch/v1/enrolment_service.pb-c.h"
#include "compare.h"
#include "passport/passive.h"

struct document {
	struct compare compare;
	Biomatch__V1__Document files;
	const char *const *fields;    /* of the request, for each passive_file */
	const Biomatch__V1__Age *age; /* as the request states it; may be NULL */
	struct passive_verdict verdict;
};

/* The prepare stage for the files of a chip, which the request has under these constant names. */
int document_prepare_chip(struct service_call *call, struct document *document,
			  const char *const fields[PASSIVE_FILES]) BM_MUST_CHECK;
/* The face stage: authenticates the chip, if there is one, and runs both probes. */
int document_run(struct service_call *call, struct faceworker *worker,
		 struct document *document) BM_MUST_CHECK;
/* Reports what was found of a chip, in the response, the outcome and the metrics. */
int document_report(struct service_call *call, struct document *document,
		    Biomatch__V1__DocumentVerdict **out) BM_MUST_CHECK;
/* trust.c */
void trust_write_metrics(struct service *service, struct scrape *out);

#endif
