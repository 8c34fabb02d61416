/*
 * Identifiers and names that cannot mean what they say. Subject ids are compared byte by byte, so
 * one in an odd spelling (base/text/spelling.h) would be another person. It is refused unless it is
 * stored.
 */
#ifndef SERVICE_CORE_NAMES_H
#define SERVICE_CORE_NAMES_H

#include "call.h"

/* Refuses an odd spelling. */
int names_check_spelling(struct service_call *call, const char *field,
			 const char *text) BM_MUST_CHECK;
/* The same for a subject that gets an encounter, unless the call's gallery has it. See ids.h. */
int names_check_subject(struct service_call *call, struct db_txn *txn, const char *field,
			const char *subject) BM_MUST_CHECK;
/* Refuses a word with the nearest of names, which end with NULL: "no encounter has the site ...".
 */
int names_refuse(struct service_call *call, const char *field, const char *sentence,
		 const char *word, const char *const *names) BM_MUST_CHECK;

#endif
