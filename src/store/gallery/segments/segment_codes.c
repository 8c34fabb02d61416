#include "segment_codes.h"

#include <sys/param.h>

#include "blocks.h"
#include "planes.h"

/* The cursor steps over this many blocks at most. Beyond that, a seek is faster. */
#define CODES_MAX_STEPS 8

static bool codes_move(struct segment_codes *codes, struct codes_plane *plane, uint32_t block,
		       struct bytes *value)
{
	const struct record_key key = plane_key(codes->set, codes->last_row, plane->plane, block);
	const bool is_near = plane->next && block - plane->next < CODES_MAX_STEPS;
	struct bytes found = {key.data, 0};
	bool ok = true;

	if (!plane->cursor.txn)
		db_cursor_open(codes->txn, DB_SEGMENTS, &plane->cursor);
	if (!is_near)
		ok = db_cursor_seek(&plane->cursor, key_bytes(&key), &found, value);
	for (uint32_t at = plane->next; is_near && ok && at <= block; at++)
		ok = db_cursor_next(&plane->cursor, &found, at == block ? value : NULL);
	plane->next = block + 1;
	return ok && found.len == key.len && !memcmp(found.data, key.data, key.len);
}

static const uint8_t *codes_block(struct segment_codes *codes, struct codes_plane *plane,
				  size_t row)
{
	const uint32_t block = (uint32_t)row / plane->rows;
	struct db_txn *txn = codes->txn;
	struct bytes value = {0};

	if (plane->blocks[block])
		return plane->blocks[block];
	if (plane->whole)
		plane->blocks[block] = plane->whole + block * plane->len;
	else if (codes_move(codes, plane, block, &value) && value.len == plane->len)
		plane->blocks[block] = value.data + VECTOR_OFFSET;
	else if (!txn->error)
		txn->error = BM_ECORRUPT;
	return plane->blocks[block];
}

static const void *codes_signs(void *ctx, size_t row)
{
	struct segment_codes *codes = ctx;

	return codes_block(codes, &codes->signs, row);
}

static const void *codes_nibbles(void *ctx, size_t row)
{
	struct segment_codes *codes = ctx;

	return codes_block(codes, &codes->nibbles, row);
}

static void codes_init_plane(struct codes_plane *out, enum plane plane, uint32_t rows,
			     const struct segment *segment, size_t dim)
{
	out->plane = plane;
	out->rows = rows;
	out->len = blocks_codes_len(segment, dim, plane);
	out->next = 0;
	out->whole = NULL;
	if (rows)
		memset(out->blocks, 0,
		       (segment->head.rows + rows - 1) / rows * sizeof(*out->blocks));
}

/* Whole planes are presented in small blocks, too, so that only the scanned ones are checked. */
bool segment_codes_open(struct db_txn *txn, const struct gallery_record *gallery,
			const struct segment *segment, struct segment_codes *out)
{
	const bool has_blocks = segment_has_blocks(segment);
	const uint8_t *signs;

	out->parts = (struct code_parts){
		.sign_rows = has_blocks ? segment->shape.sign_rows : CODE_SIGN_ROWS,
		.nibble_rows = has_blocks ? segment->shape.nibble_rows : CODE_NIBBLE_ROWS,
		.signs = codes_signs,
		.nibbles = codes_nibbles,
		.ctx = out,
	};
	out->scan = (struct code_segment){
		.live = segment->live, .rows = segment->head.rows, .parts = &out->parts};
	out->txn = txn;
	out->set = gallery->set;
	out->dim = gallery->dim;
	out->last_row = segment->head.last_row;
	out->signs.cursor = out->nibbles.cursor = (struct db_cursor){0};
	codes_init_plane(&out->signs, PLANE_SIGNS, (uint32_t)out->parts.sign_rows, segment,
			 gallery->dim);
	codes_init_plane(&out->nibbles, PLANE_NIBBLES, (uint32_t)out->parts.nibble_rows, segment,
			 gallery->dim);
	if (has_blocks)
		return true;
	signs = planes_codes(txn, gallery, segment);
	if (!signs || txn->error)
		return false;
	out->signs.whole = signs;
	out->signs.len = code_sign_bytes(CODE_SIGN_ROWS, gallery->dim);
	out->nibbles.len = code_nibble_bytes(CODE_NIBBLE_ROWS, gallery->dim);
	out->nibbles.whole = signs + code_sign_bytes(segment->head.rows, gallery->dim);
	return true;
}

static void codes_close_plane(struct segment_codes *codes, struct codes_plane *plane)
{
	db_cursor_close(&plane->cursor);
	if (!plane->next || !codes->txn->top->joined)
		return;
	for (size_t i = (codes->scan.rows + plane->rows - 1) / plane->rows; i--;) {
		if (plane->blocks[i])
			db_release(codes->txn,
				   (struct bytes){plane->blocks[i] - VECTOR_OFFSET, plane->len});
	}
}

void segment_codes_close(struct segment_codes *codes)
{
	codes_close_plane(codes, &codes->nibbles);
	codes_close_plane(codes, &codes->signs);
}

/*
 * The codes themselves are judged, and not the page's header. Inner pages have no header, and an
 * erasure or a backup copies lost codes to an intact page. Foreign bytes show in a block's padding.
 */
static bool codes_plane_is_lost(const struct segment_codes *codes, const struct codes_plane *plane)
{
	static const uint8_t padding[sizeof(uint64_t)];
	const uint8_t *const *block = plane->blocks;

	for (size_t row = 0; plane->rows && row < codes->scan.rows; row += plane->rows, block++) {
		const size_t end = MIN(row + plane->rows, codes->scan.rows);

		if (!*block)
			continue;
		if (!plane->whole &&
		    memcmp(*block - sizeof(padding), padding, sizeof(padding)) != 0)
			return true;
		if (plane->plane == PLANE_SIGNS
			    ? code_signs_are_lost(*block, codes->scan.live, row, end, codes->dim)
			    : code_nibbles_are_lost(*block, codes->scan.live, row, end, codes->dim))
			return true;
	}
	return false;
}

bool segment_codes_are_lost(const struct segment_codes *codes)
{
	return codes_plane_is_lost(codes, &codes->signs) ||
	       codes_plane_is_lost(codes, &codes->nibbles);
}

static bool codes_plane_agrees(struct segment_codes *codes, struct codes_plane *plane,
			       size_t (*bytes_of)(size_t rows, size_t dim), size_t dim,
			       const uint8_t *whole)
{
	for (size_t row = 0; plane->rows && row < codes->scan.rows; row += plane->rows) {
		const uint8_t *block = codes_block(codes, plane, row);
		const size_t left = codes->scan.rows - row;

		if (block && memcmp(block, whole + bytes_of(row, dim),
				    bytes_of(left < plane->rows ? left : plane->rows, dim)) != 0)
			return false;
	}
	return true;
}

bool segment_codes_agree(struct db_txn *txn, const struct gallery_record *gallery,
			 const struct segment *segment, const uint8_t *signs,
			 const uint8_t *nibbles)
{
	struct segment_codes codes;
	const bool agree =
		!segment_codes_open(txn, gallery, segment, &codes) ||
		(codes_plane_agrees(&codes, &codes.signs, code_sign_bytes, gallery->dim, signs) &&
		 codes_plane_agrees(&codes, &codes.nibbles, code_nibble_bytes, gallery->dim,
				    nibbles) &&
		 !segment_codes_are_lost(&codes));

	segment_codes_close(&codes);
	return agree;
}
