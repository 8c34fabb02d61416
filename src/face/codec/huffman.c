#include "huffman.h"

#include <endian.h>
#include <string.h>

#include "base/clones.h"

#define LAST (HUFFMAN_BLOCK - 1)
/* These steps lead out of any block, so that one comparison finds all special cases. */
#define STEP_END     64
#define STEP_LONG    65 /* the code and its value are longer than the window */
#define STEP_INVALID 66
/* A refill provides 56 bits. They last for four pairs, and for the next look-up. */
_Static_assert(5 * HUFFMAN_WINDOW <= 56, "the window is too wide");

static const uint8_t zigzag[HUFFMAN_BLOCK] = {
	0,  1,  8,  16, 9,  2,  3,  10, 17, 24, 32, 25, 18, 11, 4,  5,  12, 19, 26, 33, 40, 48,
	41, 34, 27, 20, 13, 6,  7,  14, 21, 28, 35, 42, 49, 56, 57, 50, 43, 36, 29, 22, 15, 23,
	30, 37, 44, 51, 58, 59, 52, 45, 38, 31, 39, 46, 53, 60, 61, 54, 47, 55, 62, 63};

struct huffman_reader {
	const uint8_t *next;
	uint64_t bits; /* the next one is the highest */
	unsigned n_bits;
};

/* `bits` begin with the symbol's code, which has this length. */
static struct huffman_entry huffman_describe(const struct huffman_table *table, unsigned symbol,
					     unsigned length, uint64_t bits)
{
	const unsigned size = symbol & 15, run = symbol >> 4;
	int value = size ? (int)(bits << length >> (64 - size)) : 0;

	if (2 * value < 1 << size)
		value -= (1 << size) - 1;
	return (struct huffman_entry){
		(uint8_t)(length + size),
		(uint8_t)(size || run == 15 || table->is_dc ? run + 1 : STEP_END), (int16_t)value};
}

/* Decodes without the window. The code has at least this length. */
static struct huffman_entry huffman_search(const struct huffman_table *table, unsigned length,
					   uint64_t bits)
{
	for (; length <= HUFFMAN_LONGEST; length++) {
		const int32_t code = (int32_t)(bits >> (64 - length));

		if (code < table->ends[length])
			return huffman_describe(
				table, table->symbols[code + table->offsets[length]], length, bits);
	}
	return (struct huffman_entry){.step = STEP_INVALID};
}

/* A long entry consumes no bits, and its value is the length at which the search begins. */
static void huffman_fill_window(struct huffman_table *table)
{
	unsigned length = 1;

	for (int32_t i = 0; i < 1 << HUFFMAN_WINDOW; i++) {
		struct huffman_entry entry;

		while (length <= HUFFMAN_WINDOW &&
		       i >> (HUFFMAN_WINDOW - length) >= table->ends[length])
			length++;
		entry = huffman_search(table, length, (uint64_t)i << (64 - HUFFMAN_WINDOW));
		if (!entry.bits || entry.bits > HUFFMAN_WINDOW)
			entry = (struct huffman_entry){0, STEP_LONG, (int16_t)length};
		table->entries[i] = entry;
	}
}

static void huffman_fill_pairs(struct huffman_table *table)
{
	for (unsigned i = 0; i < 1 << HUFFMAN_WINDOW; i++) {
		const struct huffman_entry a = table->entries[i];
		struct huffman_entry b = table->entries[(i << a.bits) % (1 << HUFFMAN_WINDOW)];

		if (a.step + b.step >= STEP_END || a.bits + b.bits > HUFFMAN_WINDOW)
			b = (struct huffman_entry){.value = a.value};
		table->pairs[i] = (struct huffman_pair){(uint8_t)(a.bits + b.bits),
							{a.step, (uint8_t)(a.step + b.step)},
							{a.value, b.value}};
	}
}

bool huffman_init(struct huffman_table *table, const uint8_t counts[HUFFMAN_LONGEST + 1],
		  const uint8_t symbols[256], bool is_dc)
{
	int32_t code = 0, n = 0;

	for (int length = 1; length <= HUFFMAN_LONGEST; length++, code *= 2) {
		table->offsets[length] = n - code;
		n += counts[length];
		code += counts[length];
		table->ends[length] = code;
		if (n > 256 || code > 1 << length)
			return false;
	}
	memcpy(table->symbols, symbols, sizeof(table->symbols));
	table->is_dc = is_dc;
	huffman_fill_window(table);
	if (!is_dc)
		huffman_fill_pairs(table);
	return true;
}

static inline void huffman_refill(struct huffman_reader *in)
{
	uint64_t word;

	memcpy(&word, in->next, sizeof(word));
	in->bits |= be64toh(word) >> in->n_bits;
	in->next += (63 - in->n_bits) / 8;
	in->n_bits |= 56;
}

static inline void huffman_consume(struct huffman_reader *in, unsigned n)
{
	in->bits <<= n;
	in->n_bits -= n;
}

static inline size_t huffman_peek(const struct huffman_reader *in)
{
	return in->bits >> (64 - HUFFMAN_WINDOW);
}

/* Reads a coefficient of any length. */
static inline struct huffman_entry huffman_read_one(struct huffman_reader *in,
						    const struct huffman_table *table)
{
	struct huffman_entry entry = table->entries[huffman_peek(in)];

	huffman_refill(in);
	if (entry.step == STEP_LONG)
		entry = huffman_search(table, (unsigned)entry.value, in->bits);
	huffman_consume(in, entry.bits);
	return entry;
}

/* Returns false, and does nothing, if the pair is special or reaches the block's end. */
static inline bool huffman_take(struct huffman_reader *in, const struct huffman_pair *pair,
				size_t *at, int16_t *out)
{
	const size_t first = *at + pair->steps[0], second = *at + pair->steps[1];

	if (__builtin_expect(second >= LAST, 0))
		return false;
	huffman_consume(in, pair->bits);
	out[zigzag[first]] = pair->values[0];
	out[zigzag[second]] = pair->values[1];
	*at = second;
	return true;
}

static inline void huffman_read_pairs(struct huffman_reader *in, const struct huffman_table *table,
				      size_t *at, int16_t *out)
{
	for (;;) {
		const struct huffman_pair *first = &table->pairs[huffman_peek(in)];

		huffman_refill(in);
		if (!huffman_take(in, first, at, out))
			return;
#pragma GCC unroll 3
		for (int i = 0; i < 3; i++) {
			if (!huffman_take(in, &table->pairs[huffman_peek(in)], at, out))
				return;
		}
	}
}

static inline bool huffman_read_ac(struct huffman_reader *in, const struct huffman_table *table,
				   int16_t *out)
{
	for (size_t at = 0; at < LAST;) {
		struct huffman_entry entry;

		huffman_read_pairs(in, table, &at, out);
		entry = huffman_read_one(in, table);
		at += entry.step;
		if (at > LAST)
			return entry.step == STEP_END;
		out[zigzag[at]] = entry.value;
	}
	return true;
}

BM_CLONES bool huffman_read_unit(const uint8_t *data, const struct huffman_block *blocks, size_t n,
				 struct huffman_place *place, int16_t (*const *out)[HUFFMAN_BLOCK])
{
	struct huffman_reader in = {data + place->bit / 8, 0, 0};

	huffman_refill(&in);
	huffman_consume(&in, place->bit % 8);
	for (size_t i = 0; i < n; i++) {
		const struct huffman_entry difference = huffman_read_one(&in, blocks[i].dc);
		uint16_t *dc = &place->dc[blocks[i].component];

		*dc = (uint16_t)(*dc + difference.value);
		(*out[i])[0] = (int16_t)*dc;
		if (difference.step != 1 || !huffman_read_ac(&in, blocks[i].ac, *out[i]))
			return false;
	}
	place->bit = 8 * (uint32_t)(in.next - data) - in.n_bits;
	return true;
}
