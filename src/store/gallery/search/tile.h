/*
 * Collects the rows that most searches of a pass have to score, and screens them by one matrix
 * product. That is about twice as fast as scoring pair by pair.
 *
 * Thread: one.
 */
#ifndef STORE_GALLERY_TILE_H
#define STORE_GALLERY_TILE_H

#include "hits.h"
#include "store/gallery/segments/row.h"

struct tile_searches {
	size_t m, dim;
	const float *probes[GALLERY_MAX_SEARCHES];
	const struct hits *best; /* of each search; its bar may rise meanwhile */
	/* Gets each pair that may reach the bar. */
	void (*found)(void *ctx, size_t search, const struct row_facts *facts, const float *floats);
	void *ctx;
};

struct tile;

/* Returns NULL if memory runs out. */
struct tile *tile_new(const struct tile_searches *searches);
/* Copies a row for the searches that have a bit in `wanted`. */
void tile_add(struct tile *tile, const struct row *row, unsigned wanted);
/* Screens the last rows, and wipes and frees the tile. NULL for none. */
void tile_finish(struct tile *tile);

#endif
