/*
 * Sessions that were ended early. They are items of the store, so restarts, standbys and the nodes
 * of a shared log all have them.
 *
 *   "sign-out/", the session's end, a pseudonym -> one byte; erased a day after that end
 *   "sign-in-ended/", a pseudonym               -> a count that grows with each EndSignIn
 *
 * A session carries that count from its beginning, so no two clocks are compared.
 *
 * Thread: the writer for the functions with a transaction, else any other.
 * Errors: those of the store.  Owns: nothing.
 */
#ifndef SERVICE_CORE_SIGNED_OUT_H
#define SERVICE_CORE_SIGNED_OUT_H

#include "call.h"

struct signed_out {
	uint64_t endings; /* of the officer's sessions, so far */
	bool by_officer;  /* this session was signed out */
};
int signed_out_read(struct service_call *call, const Biomatch__V1__OfficerSession *session,
		    struct signed_out *out) BM_MUST_CHECK;
int signed_out_add_session(struct service_call *call, struct db_txn *txn,
			   const Biomatch__V1__OfficerSession *session) BM_MUST_CHECK;
/* Ends the sessions with this staff id, id or name. */
int signed_out_add_officer(struct service_call *call, struct db_txn *txn,
			   const char *officer) BM_MUST_CHECK;

#endif
