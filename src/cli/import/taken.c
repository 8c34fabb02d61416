#include "taken.h"

#include "base/text/date.h"

#define TAKEN_TAG_EXIF   0x8769
#define TAKEN_TAG_TIME   0x9003
#define TAKEN_TAG_OFFSET 0x9011
#define TAKEN_TIME_LEN   19 /* 2026:01:31 13:45:00 */
#define TAKEN_OFFSET_LEN 6  /* +08:00 */
#define TAKEN_ENTRY_LEN  12
#define TAKEN_MAX_TRIES  8

/* A number in the byte order of the TIFF header; 0 beyond the end. */
static size_t taken_number(struct bytes tiff, size_t at, size_t len)
{
	size_t value = 0;

	for (size_t i = 0; at + len <= tiff.len && i < len; i++)
		value = value << 8 | tiff.data[at + (tiff.data[0] == 'M' ? i : len - 1 - i)];
	return value;
}

/* Where a tag of a directory points; 0 for none. */
static size_t taken_find(struct bytes tiff, size_t directory, size_t tag)
{
	const size_t n = directory ? taken_number(tiff, directory, 2) : 0;

	for (size_t i = 0; i < n; i++) {
		const size_t entry = directory + 2 + i * TAKEN_ENTRY_LEN;

		if (taken_number(tiff, entry, 2) == tag)
			return taken_number(tiff, entry + 8, 4);
	}
	return 0;
}

static bool taken_read(struct bytes tiff, int64_t *seconds)
{
	const size_t exif = taken_find(tiff, taken_number(tiff, 4, 4), TAKEN_TAG_EXIF);
	const size_t time = taken_find(tiff, exif, TAKEN_TAG_TIME);
	const size_t offset = taken_find(tiff, exif, TAKEN_TAG_OFFSET);
	char text[TAKEN_TIME_LEN + TAKEN_OFFSET_LEN + 1] = "";

	if (!time || time + TAKEN_TIME_LEN > tiff.len)
		return false;
	memcpy(text, tiff.data + time, TAKEN_TIME_LEN);
	/* An unknown offset is blank. */
	if (offset && offset + TAKEN_OFFSET_LEN <= tiff.len && tiff.data[offset] != ' ')
		memcpy(text + TAKEN_TIME_LEN, tiff.data + offset, TAKEN_OFFSET_LEN);
	return date_parse(text, DATE_UNKNOWN, seconds) == DATE_GOOD;
}

/* JPEG, HEIF, PNG, WebP and TIFF all keep EXIF uncompressed, behind a TIFF header. */
static bool taken_search(struct bytes file, const char header[4], int64_t *seconds)
{
	const uint8_t *at = file.data, *end = file.data + file.len;

	for (int i = 0; i < TAKEN_MAX_TRIES && (at = memmem(at, (size_t)(end - at), header, 4));
	     i++, at++) {
		if (taken_read((struct bytes){at, (size_t)(end - at)}, seconds))
			return true;
	}
	return false;
}

bool taken_at(struct bytes file, int64_t *seconds)
{
	return taken_search(file, "MM\0*", seconds) || taken_search(file, "II*\0", seconds);
}
