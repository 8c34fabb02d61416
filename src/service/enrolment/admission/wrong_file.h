/*
 * How a verdict sets pictures aside: FILE_WRONG, or SAME about a pair. All this runs on the
 * writer's thread.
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
/*
 * Puts those pictures back after a review. After FILE_WRONG, the pictures that were stored since
 * are set aside instead, unless the new finding allows the write.
 */
int wrong_file_undo(struct service_call *call, struct db_txn *txn,
		    Biomatch__V1__Case *reviewed) BM_MUST_CHECK;

#endif
