#include "chacha.h"

#include <endian.h>
#include <string.h>

#include "base/bytes.h"

#define CHACHA_WORDS   16
#define CHACHA_COUNTER 12

static inline void chacha_step(uint32_t *x, int sum, int term, int mixed, int bits)
{
	x[sum] += x[term];
	x[mixed] ^= x[sum];
	x[mixed] = x[mixed] << bits | x[mixed] >> (32 - bits);
}

static inline void chacha_quarter(uint32_t *x, int a, int b, int c, int d)
{
	chacha_step(x, a, b, d, 16);
	chacha_step(x, c, d, b, 12);
	chacha_step(x, a, b, d, 8);
	chacha_step(x, c, d, b, 7);
}

static void chacha_block(const uint32_t state[CHACHA_WORDS], uint32_t x[CHACHA_WORDS])
{
	memcpy(x, state, CHACHA_WORDS * sizeof(*x));
	for (int round = 0; round < 20; round += 2) {
#pragma GCC unroll 4
		for (int i = 0; i < 4; i++)
			chacha_quarter(x, i, 4 + i, 8 + i, 12 + i);
#pragma GCC unroll 4
		for (int i = 0; i < 4; i++)
			chacha_quarter(x, i, 4 + (i + 1) % 4, 8 + (i + 2) % 4, 12 + (i + 3) % 4);
	}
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
