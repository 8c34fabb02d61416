/*
 * The best rows of a search: best first, one for a subject. Equal scores are in an order that does
 * not depend on where the rows are stored, so that all daemons with the same galleries have it. The
 * list does not depend on the order of offers either, so parts of a gallery may be searched apart
 * and their lists offered to one.
 */
#ifndef STORE_GALLERY_HITS_H
#define STORE_GALLERY_HITS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/gallery/gallery.h"

struct hits {
	struct gallery_hit *list; /* room for max */
	size_t n, max;
	float threshold;
};

/* The lowest score that can still enter. */
float hits_bar(const struct hits *hits);
/* Whether a row of this score may enter. */
bool hits_want(const struct hits *hits, float score);
void hits_offer(struct hits *hits, const struct gallery_hit *hit);

#endif
