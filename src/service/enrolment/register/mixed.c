#include "mixed.h"

#include "base/clock.h"

_Static_assert(GALLERY_MAX_ENCOUNTERS <= 64, "a bit for each encounter");

/* Removes a face from a set, and all faces that a chain of links leads to from it. */
static void mixed_remove_linked(const struct gallery_faces *faces, size_t at, uint64_t *set)
{
	const struct pack *pack = faces->pack;

	*set &= ~(UINT64_C(1) << at);
	for (size_t i = 0; i < faces->n; i++) {
		const float margin = pack_margin(pack, faces->encounters[at].recognisability,
						 faces->encounters[i].recognisability);

		if (*set >> i & 1 &&
		    pack_score(pack, faces->templates + at * pack->dim,
			       faces->templates + i * pack->dim, margin) >= pack->band_stranger)
			mixed_remove_linked(faces, i, set);
	}
}

uint64_t mixed_faces(const struct gallery_faces *faces)
{
	const int64_t now_ms = clock_wall_ms();
	uint64_t set = 0;

	for (size_t i = 0; faces->pack && i < faces->n; i++) {
		if (!faces->encounters[i].inactive && faces->encounters[i].expires_ms > now_ms)
			set |= UINT64_C(1) << i;
	}
	if (set)
		mixed_remove_linked(faces, (size_t)__builtin_ctzll(set), &set);
	return set;
}
