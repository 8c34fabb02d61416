/*
 * The captures of a gate's case: a bounded list, the latest first. Each picture is an item of its
 * own, which never changes.
 */
#ifndef SERVICE_CASES_CAPTURES_H
#define SERVICE_CASES_CAPTURES_H

#include "cases.h"

#define CAPTURES_MAX 8

/* Describes a Verify that has its response. Returns NULL if memory is out. */
Biomatch__V1__CaseCapture *captures_describe(struct service_call *call);
/* Returns NULL if the case does not list this number. */
const Biomatch__V1__CaseCapture *captures_find(const Biomatch__V1__Case *message, uint32_t number);
/* Returns whether the case's attempt has been at an endpoint. */
bool captures_come_from(const Biomatch__V1__Case *message, const char *endpoint);

/* Gives a case of an earlier version, which has one picture and no list, its first capture. */
int captures_adopt(struct service_call *call, Biomatch__V1__Case *message) BM_MUST_CHECK;
/*
 * The writer's thread: adds a capture and stores its picture. `joined` must count it already. If
 * the list is full, another capture is erased. The caller stores the case.
 */
int captures_add(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message,
		 Biomatch__V1__CaseCapture *capture, struct bytes picture) BM_MUST_CHECK;
/*
 * The writer's thread: stores the pictures again after the case has got a further candidate, so
 * that erasing this person erases them, too.
 */
int captures_share(const struct service *service, struct db_txn *txn,
		   const Biomatch__V1__Case *message) BM_MUST_CHECK;

#endif
