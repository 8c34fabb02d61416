/*
 * The codes of a segment, as a scan reads them. A block is looked up when the scan first asks for
 * it, so a scan by heads touches few. Errors stick to the transaction.
 */
#ifndef STORE_GALLERY_SEGMENT_CODES_H
#define STORE_GALLERY_SEGMENT_CODES_H

#include "match/score/code.h"
#include "segment.h"

/* The blocks of one plane. */
struct codes_plane {
	enum plane plane;
	uint32_t rows;           /* rows in a block; 0 if the segment lacks the plane */
	size_t len;              /* bytes in a block */
	struct db_cursor cursor; /* stands on the block before `next`, once it is open */
	uint32_t next;
	const uint8_t *whole; /* the plane, if the segment has no blocks */
	const uint8_t *blocks[SEGMENT_ROWS / CODE_NIBBLE_ROWS]; /* NULL until they are asked for */
};

/* It points into itself, so it must not be copied. */
struct segment_codes {
	struct code_segment scan; /* for code_scan */
	struct code_parts parts;
	struct db_txn *txn;
	uint32_t set, dim;
	uint64_t last_row;
	struct codes_plane signs, nibbles;
};

/*
 * Returns false after an error; close the codes in either case. They may have any address, since
 * pages above 4 KiB hold blocks in their leaves. A write to the segments invalidates them.
 */
bool segment_codes_open(struct db_txn *txn, const struct gallery_record *gallery,
			const struct segment *segment, struct segment_codes *out);
void segment_codes_close(struct segment_codes *codes);
/*
 * Returns whether a block that was asked for has lost a page. Call it after the scan, since the
 * disk may fail during that.
 */
bool segment_codes_are_lost(const struct segment_codes *codes);
/* Returns false if the stored codes differ from these whole planes. */
bool segment_codes_agree(struct db_txn *txn, const struct gallery_record *gallery,
			 const struct segment *segment, const uint8_t *signs,
			 const uint8_t *nibbles);

#endif
