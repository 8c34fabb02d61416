/* A referred write, as its case keeps it, and as the verdict resumes it. */
#ifndef SERVICE_ADMISSION_PENDING_H
#define SERVICE_ADMISSION_PENDING_H

#include "admission.h"
#include "service/matching/decide/remembered.h"

/* The picture that is to be stored is an item beside the case's face. Its name ends with this. */
#define PENDING_PICTURE "-picture"

/* Describes the call's write in a new case, and in what is stored beside it. */
int pending_keep(struct service_call *call, Biomatch__V1__Case *message,
		 Biomatch__Node__V1__PendingWrite **out) BM_MUST_CHECK;
/* Returns the subject who has the encounter of a case's write; NULL for an enrolment. */
char *pending_source(const Biomatch__V1__Case *message);

struct pending {
	struct admission write;
	struct probe probe;
	uint64_t source_sum;
	int obstacle; /* why no verdict can apply it any more; 0 for none */
};

/* The read stage of a verdict. Unless there is an obstacle, it sets call->admission. */
int pending_load(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *message,
		 struct pending *out) BM_MUST_CHECK;
/* The face stage. If the template's model has ended, it makes another from the kept picture. */
int pending_face(struct service_call *call, struct faceworker *worker,
		 struct pending *pending) BM_MUST_CHECK;
/*
 * The apply stage, after the verdict was stored: admits the write, with an audit entry of its own,
 * and notes in decided->write what became of it. It fails only if a later try may succeed.
 */
int pending_apply(struct service_call *call, struct db_txn *txn, struct pending *pending,
		  Biomatch__V1__Case *decided) BM_MUST_CHECK;

#endif
