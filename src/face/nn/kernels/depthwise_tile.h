/* Part of tile.h: depthwise convolutions. */

/* The taps that fall into the picture: first to end, by the place of the first. */
struct tile_taps {
	size_t first, end;
};

static struct tile_taps tile_clip(size_t at, unsigned before, unsigned taps, unsigned dilation,
				  unsigned size)
{
	struct tile_taps in = {0, taps};

	while (in.first < taps && at + in.first * dilation < before)
		in.first++;
	while (in.end > in.first && at + (in.end - 1) * dilation - before >= size)
		in.end--;
	return in;
}

/* One pixel, any filter. */
static void tile_depthwise_one(const struct nn_depthwise *job, unsigned x, unsigned y)
{
	struct tile_taps across = tile_clip((size_t)x * job->stride_x, job->left, job->taps_x,
					    job->dilation_x, job->in_width);
	struct tile_taps down = tile_clip((size_t)y * job->stride_y, job->top, job->taps_y,
					  job->dilation_y, job->in_height);

	for (size_t channel = 0; channel < job->channels; channel += NN_LANES) {
		VEC sum[VECS];

		UNROLL
		for (unsigned v = 0; v < VECS; v++)
			sum[v] = vec_load(job->epilogue.bias + channel + v * WIDTH);
		for (size_t ty = down.first; ty < down.end; ty++) {
			size_t row = y * job->stride_y + ty * job->dilation_y - job->top;
			const float *in = job->in + row * job->in_width * job->in_pitch + channel;
			const float *weights =
				job->weights +
				(channel * job->taps_y + ty * NN_LANES) * job->taps_x;

			for (size_t tx = across.first; tx < across.end; tx++) {
				size_t column =
					x * job->stride_x + tx * job->dilation_x - job->left;

				UNROLL
				for (unsigned v = 0; v < VECS; v++)
					sum[v] = vec_fma(
						vec_load(in + column * job->in_pitch + v * WIDTH),
						vec_load(weights + tx * NN_LANES + v * WIDTH),
						sum[v]);
			}
		}
		UNROLL
		for (unsigned v = 0; v < VECS; v++)
			tile_epilogue(&job->epilogue, (size_t)y * job->width + x,
				      channel + v * WIDTH, sum[v]);
	}
}

/*
 * A row of a 3x3 filter's results. A few neighbours at a time go through all channels, so memory is
 * read in its order, and an input is read once for all neighbours that it is part of.
 */
struct tile_row {
	const float *in, *weights;  /* in: the first column and row needed */
	size_t in_pitch, row_pitch; /* floats */
	size_t channels;
	unsigned width, left;
	bool right; /* the last result reaches over the edge */
	struct nn_epilogue epilogue;
};

/* Results that are computed together; a row has as many at least. And registers of each. */
#define TILE_NEIGHBOURS 4
#define TILE_ABREAST    (VECS < 2 ? 1 : 2)

/* Adds one row of the filter. The first or last column of inputs may be outside the picture. */
TILE_INLINE void tile_add_taps(const struct tile_row *row, const float *in, const float *weights,
			       VEC sum[][4 * VECS], const unsigned stride, const bool first,
			       const bool last)
{
	VEC tap[3][TILE_ABREAST];

	UNROLL
	for (unsigned i = 0; i < 3 * TILE_ABREAST; i++)
		tap[i / TILE_ABREAST][i % TILE_ABREAST] =
			vec_load(weights + i / TILE_ABREAST * NN_LANES + i % TILE_ABREAST * WIDTH);
	UNROLL
	for (unsigned i = first; i < (TILE_NEIGHBOURS - 1) * stride + 3 - last;
	     i++, in += row->in_pitch) {
		TILE_OPAQUE(in);
		UNROLL
		for (unsigned v = 0; v < TILE_ABREAST; v++) {
			const VEC here = vec_load(in + v * WIDTH);

			UNROLL
			for (unsigned t = 0; t < 3; t++) {
				const unsigned p = (i - t) / stride;

				if (i >= t && (i - t) % stride == 0 && p < TILE_NEIGHBOURS)
					sum[p][v] = vec_fma(here, tap[t][v], sum[p][v]);
			}
		}
	}
}

/* The neighbours from this result on. */
TILE_INLINE void tile_channels(const struct tile_row *row, size_t x, const unsigned stride,
			       const unsigned rows, const bool first, const bool last)
{
	const float *start = row->in + (first ? 0 : (x * stride - row->left) * row->in_pitch);

	for (size_t channel = 0; channel < row->channels; channel += TILE_ABREAST * WIDTH) {
		const float *in = start + channel;
		const size_t lane = TILE_ABREAST < VECS ? channel % NN_LANES : 0;
		const float *weights = row->weights + (channel - lane) * 9 + lane;
		VEC sum[TILE_NEIGHBOURS][4 * VECS];

		UNROLL
		for (unsigned i = 0; i < TILE_NEIGHBOURS * TILE_ABREAST; i++)
			sum[i / TILE_ABREAST][i % TILE_ABREAST] =
				vec_load(row->epilogue.bias + channel + i % TILE_ABREAST * WIDTH);
		UNROLL
		for (unsigned ty = 0; ty < rows;
		     ty++, in += row->row_pitch, weights += 3 * NN_LANES) {
			TILE_OPAQUE(in);
			tile_add_taps(row, in, weights, sum, stride, first, last);
		}
		tile_epilogue_all(&row->epilogue, x, channel, sum, TILE_NEIGHBOURS, TILE_ABREAST);
	}
}

TILE_INLINE void tile_filter(const struct tile_row row, const unsigned stride, const unsigned rows)
{
	size_t x = 0, last = row.width - TILE_NEIGHBOURS;

	if (row.left && row.right && !last) {
		tile_channels(&row, 0, stride, rows, true, true);
		return;
	}
	if (row.left) {
		tile_channels(&row, 0, stride, rows, true, false);
		x = TILE_NEIGHBOURS;
	}
	for (; x + row.right <= last; x += TILE_NEIGHBOURS)
		tile_channels(&row, x, stride, rows, false, false);
	/* As with pixels above, the last ones reach back. */
	if (row.right)
		tile_channels(&row, last, stride, rows, false, true);
	else if (x < row.width)
		tile_channels(&row, last, stride, rows, false, false);
}

/* Whether the loops above do: 3x3, by one or two pixels, at most one outside on each side. */
static bool tile_is_usual(const struct nn_depthwise *job)
{
	unsigned stride = job->stride_x;

	return job->taps_x == 3 && job->taps_y == 3 && job->dilation_x == 1 &&
	       job->dilation_y == 1 && stride == job->stride_y && stride <= 2 && job->left <= 1 &&
	       job->top <= 1 && job->in_height >= 2 && job->width >= TILE_NEIGHBOURS &&
	       (job->width - 1) * stride + 2 <= job->in_width + job->left &&
	       (job->height - 1) * stride + 2 <= job->in_height + job->top;
}

static void tile_depthwise_row(const struct nn_depthwise *job, size_t y)
{
	struct tile_taps down = tile_clip(y * job->stride_y, job->top, 3, 1, job->in_height);
	size_t from = y * job->stride_y + down.first - job->top;
	struct tile_row row = {
		.in = job->in + from * job->in_width * job->in_pitch,
		.weights = job->weights + down.first * 3 * NN_LANES,
		.channels = job->channels,
		.in_pitch = job->in_pitch,
		.row_pitch = job->in_width * job->in_pitch,
		.width = job->width,
		.left = job->left,
		.right = (job->width - 1) * job->stride_x + 3 > job->in_width + job->left,
		.epilogue = job->epilogue,
	};
	bool all = down.end - down.first == 3;

	nn_epilogue_skip(&row.epilogue, y * job->width);
	if (job->stride_x == 1 && all)
		tile_filter(row, 1, 3);
	else if (job->stride_x == 1)
		tile_filter(row, 1, 2);
	else if (all)
		tile_filter(row, 2, 3);
	else
		tile_filter(row, 2, 2);
}

static inline void tile_depthwise(const struct nn_depthwise *job)
{
	bool nhwc = tile_is_usual(job);

	for (unsigned y = 0; y < job->height; y++) {
		if (nhwc)
			tile_depthwise_row(job, y);
		else
			for (unsigned x = 0; x < job->width; x++)
				tile_depthwise_one(job, x, y);
	}
}
