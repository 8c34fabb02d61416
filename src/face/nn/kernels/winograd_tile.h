/*
 * Part of tile.h: the transforms of Winograd's F(2x2, 3x3) and F(4x4, 3x3), with the interpolation
 * points 0, 1, -1, 2, -2 and infinity. winograd.c transforms the weights to match.
 */

/* One row or column of size + 2 inputs. */
TILE_INLINE void winograd_in_line(const VEC *d, VEC *out, const unsigned size)
{
	if (size == 2) {
		out[0] = d[0] - d[2];
		out[1] = d[1] + d[2];
		out[2] = d[2] - d[1];
		out[3] = d[3] - d[1];
	} else {
		VEC even = d[4] - d[2] * 4.0f, odd = d[3] - d[1] * 4.0f;
		VEC far_even = d[4] - d[2], far_odd = d[3] - d[1];

		out[0] = (d[0] - d[2]) * 4.0f + far_even;
		out[1] = even + odd;
		out[2] = even - odd;
		out[3] = far_even + far_odd * 2.0f;
		out[4] = far_even - far_odd * 2.0f;
		out[5] = d[5] - d[3] - far_odd * 4.0f;
	}
}

/* From size + 2 products to size results. */
TILE_INLINE void winograd_out_line(const VEC *m, VEC *out, const unsigned size)
{
	VEC even = m[1] + m[2], odd = m[1] - m[2];

	if (size == 2) {
		out[0] = m[0] + even;
		out[1] = odd + m[3];
	} else {
		VEC far_even = m[3] + m[4], far_odd = m[3] - m[4];

		out[0] = m[0] + even + far_even;
		out[1] = odd + far_odd * 2.0f;
		out[2] = even + far_even * 4.0f;
		out[3] = odd + far_odd * 8.0f + m[5];
	}
}

TILE_INLINE void winograd_in_tile(const struct nn_winograd tile, const float *const *pixels,
				  const unsigned size)
{
	const unsigned side = size + 2;

	for (size_t channel = 0; channel < tile.channels; channel += WIDTH) {
		VEC columns[NN_MAX_SIDE][NN_MAX_SIDE], line[NN_MAX_SIDE], row[NN_MAX_SIDE];
		float *to = tile.points + channel;

		UNROLL
		for (unsigned x = 0; x < side; x++) {
			UNROLL
			for (unsigned y = 0; y < side; y++)
				line[y] = vec_load(pixels[y * side + x] + channel);
			winograd_in_line(line, columns[x], size);
		}
		UNROLL
		for (unsigned y = 0; y < side; y++) {
			UNROLL
			for (unsigned x = 0; x < side; x++)
				line[x] = columns[x][y];
			winograd_in_line(line, row, size);
			UNROLL
			for (unsigned x = 0; x < side; x++, to += tile.point_pitch)
				vec_store(to, row[x]);
		}
	}
}

TILE_INLINE void winograd_out_tile(const struct nn_winograd tile, const size_t *pixels,
				   const struct nn_epilogue epilogue, const unsigned size)
{
	const unsigned side = size + 2;

	for (size_t channel = 0; channel < tile.channels; channel += WIDTH) {
		VEC rows[NN_MAX_SIDE][NN_MAX_SIDE], line[NN_MAX_SIDE], column[NN_MAX_SIDE];
		const VEC bias = vec_load(epilogue.bias + channel);
		const float *from = tile.points + channel;

		UNROLL
		for (unsigned y = 0; y < side; y++) {
			UNROLL
			for (unsigned x = 0; x < side; x++, from += tile.point_pitch)
				line[x] = vec_load(from);
			winograd_out_line(line, rows[y], size);
		}
		UNROLL
		for (unsigned x = 0; x < size; x++) {
			UNROLL
			for (unsigned y = 0; y < side; y++)
				line[y] = rows[y][x];
			winograd_out_line(line, column, size);
			UNROLL
			for (unsigned y = 0; y < size; y++)
				if (pixels[y * size + x] != NN_OUTSIDE)
					tile_epilogue(&epilogue, pixels[y * size + x], channel,
						      column[y] + bias);
		}
	}
}

static inline void winograd_in(const struct nn_winograd *tile, const float *const *pixels)
{
	if (tile->size == 2)
		winograd_in_tile(*tile, pixels, 2);
	else
		winograd_in_tile(*tile, pixels, 4);
}

static inline void winograd_out(const struct nn_winograd *tile, const size_t *pixels,
				const struct nn_epilogue *epilogue)
{
	if (tile->size == 2)
		winograd_out_tile(*tile, pixels, *epilogue, 2);
	else
		winograd_out_tile(*tile, pixels, *epilogue, 4);
}
