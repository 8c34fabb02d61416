/*
 * The Huffman codes of a sequential JPEG (ITU-T T.81, F.2.2). One look-up yields one or two
 * coefficients with their runs of zeros.
 */
#ifndef FACE_CODEC_HUFFMAN_H
#define FACE_CODEC_HUFFMAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HUFFMAN_LONGEST 16 /* bits of a code */
#define HUFFMAN_WINDOW  11 /* bits that are looked up at once */
#define HUFFMAN_BLOCK   64 /* coefficients */
/* A block reads at most this many bytes, whatever they hold. */
#define HUFFMAN_BLOCK_BYTES (4 * HUFFMAN_BLOCK + 24)

struct huffman_entry {
	uint8_t bits; /* of the code and the value together */
	uint8_t step; /* from the previous coefficient, in zigzag order */
	int16_t value;
};

/* Two AC coefficients that fit into the window together, or the same one twice. */
struct huffman_pair {
	uint8_t bits, steps[2]; /* both count from the coefficient before the pair */
	int16_t values[2];
};

struct huffman_table {
	struct huffman_pair pairs[1 << HUFFMAN_WINDOW];
	struct huffman_entry entries[1 << HUFFMAN_WINDOW];
	/* For each length: the first number that is no code, and a code's offset in `symbols`. */
	int32_t ends[HUFFMAN_LONGEST + 1], offsets[HUFFMAN_LONGEST + 1];
	uint8_t symbols[256];
	bool is_dc;
};

/* One of the blocks that make a minimum coded unit (MCU). */
struct huffman_block {
	const struct huffman_table *dc, *ac;
	int component;
};

/* Decoding can continue from this state. */
struct huffman_place {
	uint32_t bit;
	uint16_t dc[4]; /* the last value of each component */
};

/* counts[n] codes have n bits. Returns false if no prefix code has such lengths. */
bool huffman_init(struct huffman_table *table, const uint8_t counts[HUFFMAN_LONGEST + 1],
		  const uint8_t symbols[256], bool is_dc);
/*
 * Decodes n blocks from data without stuffed bytes, and advances the place. Zeros are not written.
 * The caller ensures that n * HUFFMAN_BLOCK_BYTES can be read. Returns false for invalid data.
 */
bool huffman_read_unit(const uint8_t *data, const struct huffman_block *blocks, size_t n,
		       struct huffman_place *place, int16_t (*const *out)[HUFFMAN_BLOCK]);

#endif
