/*
 * How a verdict sets pictures aside: FILE_WRONG, SAME about a pair, or a review that withdraws a
 * verdict for a face. All this runs on the writer's thread.
 */
#ifndef SERVICE_ADMISSION_WRONG_FILE_H
#define SERVICE_ADMISSION_WRONG_FILE_H

#include "admission.h"

/* Sets these faces of the case's subject aside, and lists them in the case. */
int wrong_file_set_aside(struct service_call *call, struct db_txn *txn,
			 const struct gallery_faces *faces,
			 Biomatch__V1__Case *decided) BM_MUST_CHECK;
/*
 * Sets the wrong pictures of the case's subject aside, and lists them in the case. call->admission
 * is the case's enrolment, which the caller applies next.
 */
int wrong_file_correct(struct service_call *call, struct db_txn *txn,
		       Biomatch__V1__Case *decided) BM_MUST_CHECK;
/* Puts the pictures back that the case lists. */
int wrong_file_undo(struct service_call *call, struct db_txn *txn,
		    Biomatch__V1__Case *reviewed) BM_MUST_CHECK;

/* Returns whether a picture is in use, and has come by the case's verdict or after it. */
bool wrong_file_is_since(const Biomatch__V1__Case *decided, const char *gallery,
			 const struct gallery_encounter *one);
/* Sets all such pictures aside and lists them in the case, and puts the former ones into use. */
int wrong_file_withdraw(struct service_call *call, struct db_txn *txn,
			Biomatch__V1__Case *reviewed) BM_MUST_CHECK;

#endif
