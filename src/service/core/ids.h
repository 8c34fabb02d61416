/*
 * Subject ids under their gallery's rule (base/id_rule.h). Every request passes here before its RPC
 * sees it, and its ids are found by the names of their fields. So no RPC knows of the rule.
 * tests/loopback/ids_test.c fails for a text field of a request until it is classified there.
 *
 * An id that is enrolled exactly as it is written stays: it is older than the rule. Any other
 * spelling of it means that subject, too, unless its normal form or a third spelling is enrolled.
 */
#ifndef SERVICE_CORE_IDS_H
#define SERVICE_CORE_IDS_H

#include "call.h"

/* Before the prepare stage: replaces each id of the request by its normal form. */
int ids_normalise(struct service_call *call) BM_MUST_CHECK;
/* After it: refuses an id that breaks the rule, now that policy has allowed the call. */
int ids_conclude(struct service_call *call) BM_MUST_CHECK;

/*
 * For an id that the two above do not find, because it is in a list of messages or its request
 * names no gallery: replaces it by the id that it means there. An id that breaks the rule stays.
 */
int ids_respell(struct service_call *call, struct db_txn *txn, const char *gallery,
		char **id) BM_MUST_CHECK;

/* The writer: refuses an id that breaks a gallery's rule, or stands for another id there. */
int ids_check_stored(struct service_call *call, struct db_txn *txn, const char *gallery,
		     const char *field, const char *subject) BM_MUST_CHECK;
/* The same for a subject that may be new. No older subject may have the same normal form. */
int ids_check_subject(struct service_call *call, struct db_txn *txn, const char *gallery,
		      const char *field, const char *subject) BM_MUST_CHECK;
/*
 * Steps through a gallery and the others that share its ids, with the id as each of them writes it.
 * *at begins at 0, or at 1 for the others alone. Returns false at the end, and if *error is set.
 */
bool ids_next_sharing(struct service_call *call, struct db_txn *txn, const char *gallery,
		      const char *subject, size_t *at, struct gallery_target *out, int *error);
/* The normal form of an id, to be wiped; "" if it has none. */
int ids_normal_form(const struct id_rule *rule, const char *id,
		    char out[GALLERY_SUBJECT_MAX + 1]) BM_MUST_CHECK;

#endif
