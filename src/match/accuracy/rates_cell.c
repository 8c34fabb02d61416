#include <stdbool.h>
#include <string.h>

#include "base/protobuf.h"
#include "rates.h"

double rates_target(size_t point)
{
	static const double targets[RATES_POINTS] = {
		1e-1, 5e-2, 2e-2, 1e-2, 5e-3, 2e-3, 1e-3, 5e-4, 2e-4,
		1e-4, 5e-5, 2e-5, 1e-5, 5e-6, 2e-6, 1e-6, 5e-7, 2e-7,
	};

	return targets[point];
}

size_t rates_point(double rate)
{
	size_t point = 0;

	while (point < RATES_POINTS - 1 && rates_target(point) > rate * (1 + 1e-9))
		point++;
	return point;
}

void rates_count(struct rates_cell *cell, enum rates_kind kind, uint64_t person, size_t place,
		 bool accepted, int32_t n)
{
	cell->groups[kind][person % RATES_GROUPS].places[place] += n;
	if (accepted)
		cell->groups[kind][person % RATES_GROUPS].accepted += n;
}

/* A cell begins with its counts, one behind the other. */
static int32_t *cell_counts(struct rates_cell *cell)
{
	return (int32_t *)(void *)cell;
}

void rates_add(struct rates_cell *to, const struct rates_cell *from)
{
	const int32_t *counts = (const int32_t *)(const void *)from;

	for (size_t i = 0; i < RATES_COUNTS; i++)
		cell_counts(to)[i] += counts[i];
	to->allowed += from->allowed;
}

void rates_negate(struct rates_cell *cell)
{
	for (size_t i = 0; i < RATES_COUNTS; i++)
		cell_counts(cell)[i] *= -1;
	cell->allowed *= -1;
}

/* Protobuf's sint32; behind a zero, how many more follow it. */
size_t rates_pack(const struct rates_cell *cell, uint8_t out[RATES_PACKED_MAX])
{
	const int32_t *counts = (const int32_t *)(const void *)cell;
	uint8_t *at = out;

	for (size_t i = 0; i < RATES_COUNTS; i++) {
		size_t first = i;

		at = protobuf_put_varint(at, (uint32_t)counts[i] << 1 ^
						     (counts[i] < 0 ? UINT32_MAX : 0));
		if (counts[i])
			continue;
		while (i + 1 < RATES_COUNTS && !counts[i + 1])
			i++;
		at = protobuf_put_varint(at, (uint32_t)(i - first));
	}
	return (size_t)(at - out);
}

int rates_unpack(struct bytes packed, struct rates_cell *out)
{
	uint64_t value, more;
	size_t i = 0;

	memset(out, 0, RATES_COUNTS * sizeof(int32_t));
	while (i < RATES_COUNTS) {
		if (!protobuf_take_varint(&packed, 32, &value))
			return BM_EPROTO;
		cell_counts(out)[i++] = (int32_t)(value >> 1 ^ -(value & 1));
		if (value)
			continue;
		if (!protobuf_take_varint(&packed, 32, &more) || more > RATES_COUNTS - i)
			return BM_EPROTO;
		i += more;
	}
	return packed.len ? BM_EPROTO : 0;
}
