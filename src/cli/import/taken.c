#include "taken.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/exif_tags.h"
#include "base/text/date.h"

#define TAKEN_TAG_EXIF   0x8769
#define TAKEN_TAG_TIME   0x9003 /* DateTimeOriginal; the next tag is CreateDate */
#define TAKEN_TAG_OFFSET 0x9011 /* their zones, in the same order */
#define TAKEN_TIME_LEN   19     /* 2026:01:31 13:45:00 */
#define TAKEN_OFFSET_LEN 6      /* +08:00 */
#define TAKEN_MAX_TRIES  8
#define TAKEN_XMP_LEN    40
#define TAKEN_1980_S     315532800
#define TAKEN_2000_S     946684800

/* The clock of a camera that has lost its power begins again at one of a few days. */
static bool taken_parse(const char *text, int64_t *seconds)
{
	return date_parse(text, DATE_UNKNOWN, seconds) == DATE_GOOD && !date_is_filler(*seconds) &&
	       llabs(*seconds - TAKEN_1980_S) >= CLOCK_DAY_S &&
	       llabs(*seconds - TAKEN_2000_S) >= CLOCK_DAY_S;
}

static bool taken_read(struct bytes tiff, size_t next, int64_t *seconds)
{
	const size_t exif = exif_get_offset(tiff, exif_first_directory(tiff), TAKEN_TAG_EXIF);
	const size_t time = exif_get_offset(tiff, exif, TAKEN_TAG_TIME + next);
	const size_t offset = exif_get_offset(tiff, exif, TAKEN_TAG_OFFSET + next);
	char text[TAKEN_TIME_LEN + TAKEN_OFFSET_LEN + 1] = "";

	if (!time || time + TAKEN_TIME_LEN > tiff.len)
		return false;
	memcpy(text, tiff.data + time, TAKEN_TIME_LEN);
	/* An unknown offset is blank. */
	if (offset && offset + TAKEN_OFFSET_LEN <= tiff.len && tiff.data[offset] != ' ')
		memcpy(text + TAKEN_TIME_LEN, tiff.data + offset, TAKEN_OFFSET_LEN);
	return taken_parse(text, seconds);
}

/* JPEG, HEIF, PNG, WebP and TIFF all keep EXIF uncompressed, behind a TIFF header. */
static bool taken_search(struct bytes file, const char header[4], int64_t *seconds)
{
	const uint8_t *at = file.data, *end = file.data + file.len;

	for (int i = 0; i < TAKEN_MAX_TRIES && (at = memmem(at, (size_t)(end - at), header, 4));
	     i++, at++) {
		const struct bytes tiff = {at, (size_t)(end - at)};

		if (taken_read(tiff, 0, seconds) || taken_read(tiff, 1, seconds))
			return true;
	}
	return false;
}

/* A property of XMP is an attribute, name="value", or an element, <name>value</name>. */
static bool taken_search_xmp(struct bytes file, const char *name, int64_t *seconds)
{
	const uint8_t *at = memmem(file.data, file.len, name, strlen(name));
	char text[TAKEN_XMP_LEN + 1] = "", *value;
	size_t left;

	if (!at)
		return false;
	at += strlen(name);
	left = (size_t)(file.data + file.len - at);
	memcpy(text, at, left < TAKEN_XMP_LEN ? left : TAKEN_XMP_LEN);
	value = text + strspn(text, "=>\"'");
	value[strcspn(value, "<\"'")] = '\0';
	return taken_parse(value, seconds);
}

bool taken_at(struct bytes file, int64_t *seconds)
{
	return taken_search(file, "MM\0*", seconds) || taken_search(file, "II*\0", seconds) ||
	       taken_search_xmp(file, "exif:DateTimeOriginal", seconds) ||
	       taken_search_xmp(file, "photoshop:DateCreated", seconds) ||
	       taken_search_xmp(file, "xmp:CreateDate", seconds);
}
