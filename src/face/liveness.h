/* Whether a face looks live, by the networks of a pack. */
#ifndef FACE_LIVENESS_H
#define FACE_LIVENESS_H

#include "face.h"
#include "feed.h"
#include "view.h"

/*
 * Sets the report's liveness, room and colour, all without the picture's padding. The liveness is
 * the probability that belongs to the mean of the networks' log odds. networks has one for each of
 * the pack's; if it is nullptr, only room and colour are set. Throws.
 */
void liveness_measure(struct network *const *networks, const struct pack &pack, const view &at,
		      double jpeg_step, const face_found &face, struct face_report &report);

#endif
