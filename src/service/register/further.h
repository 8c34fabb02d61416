/*
 * A further face of a subject is compared with those that it has, so that two people do not become
 * one. Every write that gives a subject a face asks here, inside its transaction: of two that come
 * at once, the second meets the first.
 *
 * Two faces are linked unless they score like strangers. A face belongs to the subject if a chain
 * of links leads to it, as from the picture of a child over that of a youth to that of an adult.
 */
#ifndef SERVICE_REGISTER_FURTHER_H
#define SERVICE_REGISTER_FURTHER_H

#include "service/core/call.h"
#include "store/gallery/faces.h"

struct further {
	const struct gallery_faces *has; /* of the subject that is to get it */
	const char *replaces; /* an encounter that counts only if there is no other; or NULL */
	/* What it gets: a new face, or else one encounter of a subject, or all for NULL. */
	const struct probe *probe;
	const struct gallery_faces *from;
	const char *encounter;
	/* In the response. */
	protobuf_c_boolean *differs; /* set if it differs, and may be stored all the same */
	char **case_id;              /* NULL where it has no such field */
};

/* Reads a subject into the call's memory. */
int further_load(struct service_call *call, struct db_txn *txn, const char *gallery,
		 const char *subject, struct gallery_faces *out) BM_MUST_CHECK;
/* BM_EFACESDIFFER if the face must not be stored. The call's outcome then has reason and case. */
int further_check(struct service_call *call, struct db_txn *txn,
		  const struct further *further) BM_MUST_CHECK;
/* The references in use that do not belong to the first one: a bit for each encounter. */
uint64_t further_differing(const struct gallery_faces *faces);

#endif
