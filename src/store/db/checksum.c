/* The checksum that a record begins with, and the correction of one wrong bit by it. */
#include <sys/param.h>

#include "damage.h"

static uint64_t checksum_of_record(const void *record, size_t len)
{
	return bytes_checksum((const uint8_t *)record + sizeof(uint64_t), len - sizeof(uint64_t));
}

void db_record_stamp(void *record, size_t len)
{
	uint64_t sum = checksum_of_record(record, len);

	memcpy(record, &sum, sizeof(sum));
}

int db_record_check(struct bytes value, size_t min)
{
	uint64_t sum;

	if (value.len < min || value.len < sizeof(sum))
		return BM_ECORRUPT;
	memcpy(&sum, value.data, sizeof(sum));
	return sum == checksum_of_record(value.data, value.len) ? 0 : BM_ECORRUPT;
}

bool damage_correct(void *record, size_t len, size_t span)
{
	const struct bytes value = {record, len};
	uint8_t *bytes = record;

	if (!db_record_check(value, 0))
		return true;
	for (size_t bit = 0; bit < 8 * MIN(len, span); bit++) {
		bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
		if (!db_record_check(value, 0))
			return true;
		bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
	}
	return false;
}
