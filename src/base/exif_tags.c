#include "exif_tags.h"

#define EXIF_MAGIC 42
/* An entry has its tag, type, count and value. */
#define EXIF_TYPE_AT   2
#define EXIF_VALUE_AT  8
#define EXIF_ENTRY_LEN 12

enum exif_type { EXIF_BYTE = 1, EXIF_SHORT = 3, EXIF_LONG = 4, EXIF_RATIONAL = 5 };

/* Reads a number in the byte order of the header. */
static uint32_t exif_number(struct bytes tiff, size_t at, size_t len)
{
	uint32_t value = 0;

	for (size_t i = 0; at + len <= tiff.len && i < len; i++)
		value = value << 8 | tiff.data[at + (tiff.data[0] == 'M' ? i : len - 1 - i)];
	return value;
}

size_t exif_first_directory(struct bytes tiff)
{
	if (exif_number(tiff, 2, 2) != EXIF_MAGIC ||
	    (memcmp(tiff.data, "MM", 2) != 0 && memcmp(tiff.data, "II", 2) != 0))
		return 0;
	return exif_number(tiff, 4, 4);
}

/* Returns the end of the file if the directory has no such entry. */
static size_t exif_find_entry(struct bytes tiff, size_t directory, unsigned tag)
{
	size_t n = directory ? exif_number(tiff, directory, 2) : 0;

	for (size_t at = directory + 2; n && at + EXIF_ENTRY_LEN <= tiff.len;
	     n--, at += EXIF_ENTRY_LEN) {
		if (exif_number(tiff, at, 2) == tag)
			return at;
	}
	return tiff.len;
}

size_t exif_get_offset(struct bytes tiff, size_t directory, unsigned tag)
{
	return exif_number(tiff, exif_find_entry(tiff, directory, tag) + EXIF_VALUE_AT, 4);
}

uint32_t exif_get_integer(struct bytes tiff, size_t directory, unsigned tag)
{
	const size_t entry = exif_find_entry(tiff, directory, tag);
	const uint32_t type = exif_number(tiff, entry + EXIF_TYPE_AT, 2);
	const size_t len = type == EXIF_BYTE    ? 1
			   : type == EXIF_SHORT ? 2
			   : type == EXIF_LONG  ? 4
						: 0;

	return exif_number(tiff, entry + EXIF_VALUE_AT, len);
}

double exif_get_fraction(struct bytes tiff, size_t directory, unsigned tag)
{
	const size_t entry = exif_find_entry(tiff, directory, tag);
	const size_t at = exif_number(tiff, entry + EXIF_VALUE_AT, 4);
	const uint32_t denominator = exif_number(tiff, at + 4, 4);

	if (exif_number(tiff, entry + EXIF_TYPE_AT, 2) != EXIF_RATIONAL || !denominator)
		return 0;
	return (double)exif_number(tiff, at, 4) / denominator;
}
