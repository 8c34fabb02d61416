/*
 * If its purpose or gallery has supersede, a write leaves the subject the newest capture of each
 * type, in whatever order they arrive. A legal hold keeps all. Other writes pass here without
 * effect.
 */
#ifndef SERVICE_ADMISSION_NEWEST_H
#define SERVICE_ADMISSION_NEWEST_H

#include "service/core/call.h"
#include "store/gallery/faces.h"

/* Returns whether a subject has a picture that keeps an import's undated one of this type out. */
bool newest_needs_date(const struct gallery_faces *has, const char *type);
/* BM_ENEWER if an encounter that is about to come would replace a capture that is or may be newer.
 */
int newest_check(const struct service_call *call, const struct gallery_faces *has,
		 const struct gallery_encounter *coming) BM_MUST_CHECK;
/*
 * After encounters have come to a subject of the call's gallery: erases all but the newest of each
 * of their types, or retires them (former.h). *replaced counts both, and the call's outcome the
 * erased ones.
 */
int newest_keep(struct service_call *call, struct db_txn *txn, const char *subject,
		const struct gallery_encounter *come, size_t n, uint32_t *replaced) BM_MUST_CHECK;

#endif
