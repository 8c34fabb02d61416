/*
 * A person's items in their export, as the table of kinds says.
 */
#ifndef SERVICE_REGISTER_EXPORT_ITEMS_H
#define SERVICE_REGISTER_EXPORT_ITEMS_H

#include "biomatch/v1/admin_service.pb-c.h"
#include "service/core/call.h"

/* 0 for a person who has items, else BM_ENOREFERENCE. */
int export_items_exist(struct service_call *call, const char *gallery,
		       const char *subject) BM_MUST_CHECK;
/* Adds them without the ids of other people; 1,000 of a kind at most. */
int export_items(struct service_call *call, struct db_txn *txn, const char *gallery,
		 const char *subject, Biomatch__V1__SubjectExport *out) BM_MUST_CHECK;

#endif
