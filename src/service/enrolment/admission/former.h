/*
 * The pictures that were in use before a verdict let a face in. While that verdict can be reviewed,
 * no write erases them. A write that would do so makes them inactive, and they expire with the
 * case. All this runs on the writer's thread.
 */
#ifndef SERVICE_ADMISSION_FORMER_H
#define SERVICE_ADMISSION_FORMER_H

#include "admission.h"

/* Lists them in the case, from all galleries that share its subject's id. */
int former_note(struct service_call *call, struct db_txn *txn,
		Biomatch__V1__Case *decided) BM_MUST_CHECK;
/* Returns NULL unless the case lists this picture. */
const Biomatch__V1__FormerPicture *former_find(const Biomatch__V1__Case *decided,
					       const char *gallery,
					       const struct gallery_encounter *one);
/* Returns until when these cases keep a picture; 0 if none does. */
int64_t former_end_ms(const struct history *cases, const char *gallery,
		      const struct gallery_encounter *one);
/* Returns whether a new face would supersede or replace such a picture. */
bool former_is_in_way(const struct admission *write);
/* Takes the place of a picture's erasure. */
int former_retire(struct service_call *call, struct db_txn *txn, const struct gallery_faces *has,
		  const struct gallery_encounter *one, int64_t end_ms) BM_MUST_CHECK;
/* Before an update replaces such a picture: stores a retired copy of it under another id. */
int former_copy(struct service_call *call, struct db_txn *txn) BM_MUST_CHECK;

#endif
