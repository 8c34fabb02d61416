/*
 * A subject's encounters with their templates, as a transaction has them: what a write is compared
 * with before it is made.
 *
 * Thread: that of the transaction.  Errors: those of gallery.h.  Owns: results are in the arena.
 */
#ifndef STORE_GALLERY_FACES_H
#define STORE_GALLERY_FACES_H

#include "gallery.h"

struct gallery_faces {
	const char *gallery, *subject; /* the caller's */
	const struct pack *pack;       /* of the gallery's model; NULL where that is not here */
	bool is_held;
	size_t n;                             /* 0 for a subject that is not enrolled */
	struct gallery_encounter *encounters; /* in the order of their enrolment */
	float *templates;                     /* n x dim, as the model gave them */
};

int gallery_faces(struct gallery_store *store, struct db_txn *txn, const char *gallery,
		  const char *subject, struct arena *arena,
		  struct gallery_faces *out) BM_MUST_CHECK;
/* NULL where the subject has no encounter of this id. */
struct gallery_encounter *gallery_faces_find(const struct gallery_faces *faces, const char *id);
/*
 * Whether a is the newer capture. Of two of one moment it is the more recognisable one, then that
 * with the greater id, so the order of their arrival does not matter. One that has no id yet is
 * newer than its equal.
 */
bool gallery_is_newer(const struct gallery_encounter *a, const struct gallery_encounter *b);

#endif
