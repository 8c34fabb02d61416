/*
 * Cuts a matrix product into tiles, for the micro-kernel tile_multiply. A tile's sums stay in
 * registers: with r pixels and v registers of channels, it loads r + v times for r * v products.
 *
 * TILES lists the registers and the pixels of each tile, widest first. Tiles are whole groups of
 * channels, except a last one that may follow a tile of one group. Here job->k is the number of
 * 32-bit words of a channel's packed weights.
 */

/* Computes n tiles, from this pixel on. */
typedef void tile_function(const struct nn_matmul *job, size_t pixel, size_t n, size_t group,
			   struct tile_ahead ahead);

/* A tile's size, and the functions for it, for one pixel less, and for a single pixel. */
struct tile {
	unsigned vecs, pixels;
	tile_function *full, *less, *one;
};

#define TILE_FUNCTION(name, vecs, pixels)                                                          \
	static void name(const struct nn_matmul *job, size_t pixel, size_t n, size_t group,        \
			 struct tile_ahead ahead)                                                  \
	{                                                                                          \
		for (; n; n--, pixel += (pixels), ahead.address += job->k * ahead.step)            \
			tile_multiply(job, pixel, group, ahead, pixels, vecs);                     \
	}
#define TILE_FUNCTIONS(vecs, pixels)                                                               \
	TILE_FUNCTION(tile_full_##vecs, vecs, pixels)                                              \
	TILE_FUNCTION(tile_less_##vecs, vecs, (pixels)-1)                                          \
	TILE_FUNCTION(tile_one_##vecs, vecs, 1)
#define TILE_ENTRY(vecs, pixels)                                                                   \
	{vecs, pixels, tile_full_##vecs, tile_less_##vecs, tile_one_##vecs},

TILES(TILE_FUNCTIONS)

static const struct tile tiles[] = {TILES(TILE_ENTRY)};

static size_t tile_groups(const struct tile *tile)
{
	return (tile->vecs + VECS - 1) / VECS;
}

/* Returns the widest tile that the channels fill, or else the narrowest. */
static const struct tile *tile_choose(size_t channels)
{
	const struct tile *tile = tiles, *last = tiles + sizeof(tiles) / sizeof(*tiles) - 1;

	while (tile < last && (size_t)(tile->vecs - 1) * WIDTH >= channels)
		tile++;
	return tile;
}

#define TILE_NEAR_AHEAD 2048

/* Too few pixels for a tile. A panel may be larger than the cache here: it fetches from its own. */
static void tile_singly(const struct nn_matmul *job, const struct tile *tile, size_t group)
{
	const float *panel = (const float *)job->weights + group * job->k * NN_LANES;
	const struct tile_ahead ahead = {(uintptr_t)panel + TILE_NEAR_AHEAD, TILE_CACHE_LINE};

	for (size_t pixel = 0; pixel < job->m; pixel++)
		tile->one(job, pixel, 1, group, ahead);
}

/* The bytes for each word that every micro-kernel can prefetch without slowing down. */
#define TILE_SPARE_STEP 16

/* If the next panel leaves time, n tiles prefetch the network's later weights. */
static void tile_fetch_further(const struct nn_matmul *job, size_t n, struct tile_ahead *ahead)
{
	struct nn_unfetched *left = job->unfetched;

	if (!left || left->from >= left->end || ahead->step > TILE_SPARE_STEP)
		return;
	if (left->from > ahead->address)
		ahead->address = left->from;
	ahead->step = TILE_SPARE_STEP;
	left->from = ahead->address + n * job->k * TILE_SPARE_STEP;
}

/*
 * Computes the pixels up to end with tiles of both sizes. If these do not add up, the last tile
 * overlaps the one before, and computes the same results again.
 */
static void tile_columns(const struct nn_matmul *job, const struct tile *tile, size_t group,
			 size_t pixel, size_t end)
{
	const size_t less = tile->pixels - 1, bytes = NN_LANES * sizeof(float);
	const size_t n = (end - pixel + less) / tile->pixels;
	const size_t full = end - pixel > n * less ? end - pixel - n * less : 0;
	const bool overlaps = end - pixel < n * less;
	struct tile_ahead ahead = {(uintptr_t)job->weights +
					   (group + tile_groups(tile)) * job->k * bytes,
				   (tile_groups(tile) * bytes + n - 1) / n};

	if (ahead.step > TILE_CACHE_LINE)
		ahead.step = TILE_CACHE_LINE;
	tile_fetch_further(job, n, &ahead);
	if (full)
		tile->full(job, pixel, full, group, ahead);
	ahead.address += full * job->k * ahead.step;
	if (full < n)
		tile->less(job, pixel + full * tile->pixels, n - full - overlaps, group, ahead);
	ahead.address += (n - 1) * job->k * ahead.step;
	if (overlaps)
		tile->less(job, end - less, 1, group, ahead);
}

/* Pixels are multiplied in blocks that stay in the cache while all weights run past. */
#define TILE_BLOCK 240

static size_t tile_block(size_t left)
{
	return left < TILE_BLOCK * 3 / 2 ? left : TILE_BLOCK;
}

static void tile_matmul(const struct nn_matmul *job)
{
	for (size_t pixel = 0, end; pixel < job->m; pixel = end) {
		const struct tile *tile;

		end = pixel + tile_block(job->m - pixel);
		for (size_t group = 0; group * NN_LANES < job->n; group += tile_groups(tile)) {
			tile = tile_choose(job->n - group * NN_LANES);
			if (job->m < tile->pixels - 1)
				tile_singly(job, tile, group);
			else
				tile_columns(job, tile, group, pixel, end);
		}
	}
}
