#include "tile.h"

#include <stdlib.h>

#include "match/product/product.h"
#include "match/score/code.h"
#include "match/score/score.h"

struct tile {
	struct tile_searches searches;
	bool by_product;
	size_t n;
	unsigned wanted[PRODUCT_ROWS];
	struct row_facts facts[PRODUCT_ROWS];
	float scores[GALLERY_MAX_SEARCHES * PRODUCT_ROWS];
	_Alignas(CODE_ALIGN) float floats[]; /* the probes, and then the rows */
};

static size_t tile_bytes(const struct tile_searches *searches)
{
	return sizeof(struct tile) + (searches->m + PRODUCT_ROWS) * searches->dim * sizeof(float);
}

static float *tile_row(struct tile *tile, size_t at)
{
	return tile->floats + (tile->searches.m + at) * tile->searches.dim;
}

struct tile *tile_new(const struct tile_searches *searches)
{
	struct tile *tile = aligned_alloc(CODE_ALIGN, tile_bytes(searches));

	if (!tile)
		return NULL;
	tile->searches = *searches;
	tile->n = 0;
	for (size_t i = 0; i < searches->m; i++)
		memcpy(tile->floats + i * searches->dim, searches->probes[i],
		       searches->dim * sizeof(float));
	/* The two ways are timed on a full batch. With fewer probes, OpenBLAS mostly copies. */
	tile->by_product =
		searches->m == GALLERY_MAX_SEARCHES && product_begin(PRODUCT_BATCH, searches->dim);
	return tile;
}

static const float *tile_multiply(struct tile *tile)
{
	if (tile->by_product)
		return product_tile(tile_row(tile, 0), tile->n, tile->floats, tile->searches.m);
	score_kernel()->scan(tile_row(tile, 0), tile->n, tile->floats, tile->searches.m,
			     tile->searches.dim, tile->scores);
	return tile->scores;
}

static void tile_screen(struct tile *tile)
{
	const struct tile_searches *searches = &tile->searches;
	const float *scores = tile_multiply(tile);

	for (size_t i = 0; i < searches->m; i++, scores += tile->n) {
		const float bar = hits_bar(&searches->best[i]) - product_error(searches->dim);

		for (size_t at = 0; at < tile->n; at++) {
			if (scores[at] >= bar && tile->wanted[at] >> i & 1)
				searches->found(searches->ctx, i, &tile->facts[at],
						tile_row(tile, at));
		}
	}
	tile->n = 0;
}

void tile_add(struct tile *tile, const struct row *row, unsigned wanted)
{
	memcpy(tile_row(tile, tile->n), row->floats, tile->searches.dim * sizeof(float));
	tile->facts[tile->n] = row->facts;
	tile->wanted[tile->n++] = wanted;
	if (tile->n == PRODUCT_ROWS)
		tile_screen(tile);
}

void tile_finish(struct tile *tile)
{
	if (!tile)
		return;
	if (tile->n)
		tile_screen(tile);
	if (tile->by_product)
		product_end();
	bytes_discard(tile, tile_bytes(&tile->searches));
}
