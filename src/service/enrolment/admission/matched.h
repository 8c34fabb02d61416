/*
 * At an unattended kiosk, a program may still compare and enrol in two calls. The face that has
 * matched is an item in between, because the second call may reach another node.
 */
#ifndef SERVICE_ADMISSION_MATCHED_H
#define SERVICE_ADMISSION_MATCHED_H

#include "service/matching/decide/remembered.h"

#define MATCHED_PREFIX "matched/"

/* The hook document_compared. A face that fails loses its earlier match. */
int matched_note(struct service_call *call, const struct probe *capture,
		 bool has_matched) BM_MUST_CHECK;
/* The writer's thread: lets an endpoint enrol a face. */
int matched_put(struct service_call *call, struct db_txn *txn, const char *endpoint,
		const char *purpose, const Biomatch__Node__V1__RememberedFace *face) BM_MUST_CHECK;
/* The writer's thread: uses up the match of a face. Returns BM_ENODOCUMENT if it has none. */
int matched_take(struct service_call *call, struct db_txn *txn,
		 const struct probe *capture) BM_MUST_CHECK;

#endif
