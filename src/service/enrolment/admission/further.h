/* Admission's question whether a face is the subject's, for a verdict. It answers no gate. */
#ifndef SERVICE_ADMISSION_FURTHER_H
#define SERVICE_ADMISSION_FURTHER_H

#include "service/matching/decide/claim.h"
#include "store/gallery/faces.h"

/* *out is false unless the face matches an active reference in the gallery of these terms. */
int further_is_on_file(struct service_call *call, struct db_txn *txn, const struct terms *terms,
		       const char *subject, const struct model_view *face, bool *out) BM_MUST_CHECK;
/* Returns whether a subject has a reference that a search can find. */
bool further_has_reference(const struct gallery_faces *faces);

#endif
