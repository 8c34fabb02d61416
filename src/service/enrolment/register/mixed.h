/*
 * A report about a stored subject: does it have the faces of several people? It decides nothing.
 *
 * Two faces are linked unless they score like strangers. A face belongs to the subject if a chain
 * of links leads to it, as from the picture of a child over that of a youth to that of an adult.
 */
#ifndef SERVICE_REGISTER_MIXED_H
#define SERVICE_REGISTER_MIXED_H

#include "store/gallery/faces.h"

/* Returns the references in use that do not belong to the first one: a bit for each encounter. */
uint64_t mixed_faces(const struct gallery_faces *faces);

#endif
