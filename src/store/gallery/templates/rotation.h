/*
 * The keyed rotation under which a gallery's templates are stored.
 */
#ifndef STORE_GALLERY_ROTATION_H
#define STORE_GALLERY_ROTATION_H

#include "store/gallery/records/handle.h"

/*
 * Applies the gallery's keyed rotation: out = M in, with M orthonormal, dim x
 * dim, made from a generation of the store key and the gallery's id. Made at first use (dim^3
 * multiplications) and kept. BM_EINVAL when in is not of unit length: bounds and
 * thresholds count on it, and what is not a number would never match.
 */
int rotation_apply(struct gallery_store *store, uint32_t gallery, unsigned generation,
		   const float *in, size_t dim, float *out) BM_MUST_CHECK;
/* The reverse: what rotation_apply made this of. */
int rotation_undo(struct gallery_store *store, uint32_t gallery, unsigned generation,
		  const float *in, size_t dim, float *out) BM_MUST_CHECK;
/*
 * These two rotate n vectors, dim floats apart, or undo the rotation. They are several times as
 * fast as single calls, with identical results.
 */
int rotation_apply_many(struct gallery_store *store, uint32_t gallery, unsigned generation,
			const float *in, size_t n, size_t dim, float *out) BM_MUST_CHECK;
int rotation_undo_many(struct gallery_store *store, uint32_t gallery, unsigned generation,
		       const float *in, size_t n, size_t dim, float *out) BM_MUST_CHECK;
/*
 * Turns what one generation's rotation made into what another's would have made of the same:
 * n vectors, dim floats apart.
 */
int rotation_turn(struct gallery_store *store, uint32_t gallery, unsigned from, unsigned to,
		  const float *in, size_t n, size_t dim, float *out) BM_MUST_CHECK;
/* A probe as the rows of one generation are stored, for their scores. */
struct turned {
	const struct pack *pack;
	const float *probe, *axes; /* the latter of the pack; NULL for none */
	struct pack_shares place;
};
/* Takes a probe that is turned already, and borrows it. */
int turned_init(struct gallery_store *store, uint32_t gallery, unsigned generation,
		const struct pack *pack, const float *probe, struct turned *out) BM_MUST_CHECK;
/* The score of a row, of which the cosine is known; never more than that. See pack_score. */
float turned_score(const struct turned *turned, const float *row, float cosine, float margin);
/* Makes the rotation now, so that nobody has to wait for it later. */
int rotation_prepare(struct gallery_store *store, uint32_t gallery, unsigned generation,
		     size_t dim) BM_MUST_CHECK;
void rotations_free(struct gallery_store *store);

#endif
