#include "chacha.h"

#include <endian.h>
#include <string.h>

#include "base/bytes.h"

#define CHACHA_WORDS   16
#define CHACHA_COUNTER 12

/* A row of the state. A round mixes its four columns at once. */
typedef uint32_t chacha_row __attribute__((vector_size(16), aligned(4), may_alias));

/* Moves the words of a row n places to the left. */
#define CHACHA_TURN(row, n)                                                                        \
	((chacha_row){(row)[n], (row)[((n) + 1) % 4], (row)[((n) + 2) % 4], (row)[((n) + 3) % 4]})

static chacha_row chacha_rotate(chacha_row row, unsigned bits)
{
	return row << bits | row >> (32 - bits);
}

static void chacha_block(const uint32_t state[CHACHA_WORDS], uint32_t x[CHACHA_WORDS])
{
	const chacha_row *in = (const chacha_row *)state;
	chacha_row a = in[0], b = in[1], c = in[2], d = in[3], *out = (chacha_row *)x;

	for (unsigned round = 0; round < 20; round++) {
		d = chacha_rotate(d ^ (a += b), 16);
		b = chacha_rotate(b ^ (c += d), 12);
		d = chacha_rotate(d ^ (a += b), 8);
		b = chacha_rotate(b ^ (c += d), 7);
		/* The diagonals become columns for the next round, and return after it. */
		b = round % 2 ? CHACHA_TURN(b, 3) : CHACHA_TURN(b, 1);
		c = CHACHA_TURN(c, 2);
		d = round % 2 ? CHACHA_TURN(d, 1) : CHACHA_TURN(d, 3);
	}
	out[0] = a;
	out[1] = b;
	out[2] = c;
	out[3] = d;
	for (int i = 0; i < CHACHA_WORDS; i++)
		x[i] = htole32(x[i] + state[i]);
}

void chacha_stream(const uint8_t key[32], uint8_t *out, size_t len)
{
	static const uint8_t constant[] = "expand 32-byte k";
	uint32_t state[CHACHA_WORDS] = {0}, block[CHACHA_WORDS];

	memcpy(state, constant, 4 * sizeof(*state));
	memcpy(state + 4, key, 8 * sizeof(*state));
	for (int i = 0; i < CHACHA_COUNTER; i++)
		state[i] = le32toh(state[i]);
	for (size_t at = 0; at < len; at += sizeof(block), state[CHACHA_COUNTER]++) {
		chacha_block(state, block);
		memcpy(out + at, block, len - at < sizeof(block) ? len - at : sizeof(block));
	}
	bytes_wipe(state, sizeof(state));
	bytes_wipe(block, sizeof(block));
}
