#include "decoders.h"

#include <string.h>

#define TAG_ORIENTATION  0x0112
#define TAG_X_RESOLUTION 0x011a
#define TAG_Y_RESOLUTION 0x011b
#define TYPE_RATIONAL    5
#define ENTRY_LEN        12

static const uint8_t intro[] = {'E', 'x', 'i', 'f', 0, 0};

static unsigned read16(const uint8_t *p, bool big)
{
	return big ? (unsigned)p[0] << 8 | p[1] : (unsigned)p[1] << 8 | p[0];
}

static uint32_t read32(const uint8_t *p, bool big)
{
	uint32_t high = read16(big ? p : p + 2, big), low = read16(big ? p + 2 : p, big);

	return high << 16 | low;
}

/* The value of a directory's entry: a short by the standard, a byte or a long by some writers. */
static uint32_t exif_read_value(const uint8_t *entry, bool big)
{
	switch (read16(entry + 2, big)) {
	case 1:
		return entry[8];
	case 3:
		return read16(entry + 8, big);
	case 4:
		return read32(entry + 8, big);
	default:
		return 0;
	}
}

/* The fraction that an entry points to; 0 for none. */
static double exif_read_fraction(struct bytes tiff, const uint8_t *entry, bool big)
{
	const uint32_t at = read32(entry + 8, big);

	if (read16(entry + 2, big) != TYPE_RATIONAL || at > tiff.len - 8 ||
	    !read32(tiff.data + at + 4, big))
		return 0;
	return (double)read32(tiff.data + at, big) / read32(tiff.data + at + 4, big);
}

void exif_read_view(struct bytes file, struct picture_view *view)
{
	bool prefixed = file.len > sizeof(intro) && !memcmp(file.data, intro, sizeof(intro));
	const uint8_t *tiff = prefixed ? file.data + sizeof(intro) : file.data;
	size_t len = prefixed ? file.len - sizeof(intro) : file.len;
	double x = 0, y = 0;
	uint32_t at, n;
	bool big;

	if (len < 8 || tiff[0] != tiff[1] || (tiff[0] != 'M' && tiff[0] != 'I'))
		return;
	big = tiff[0] == 'M';
	at = read32(tiff + 4, big);
	if (read16(tiff + 2, big) != 42 || at > len - 2)
		return;
	n = read16(tiff + at, big);
	for (at += 2; n && len - at >= ENTRY_LEN; n--, at += ENTRY_LEN) {
		const unsigned tag = read16(tiff + at, big);
		const uint32_t value = exif_read_value(tiff + at, big);

		if (tag == TAG_ORIENTATION && view->orientation == 1 && value >= 1 && value <= 8)
			view->orientation = value;
		else if (tag == TAG_X_RESOLUTION)
			x = exif_read_fraction((struct bytes){tiff, len}, tiff + at, big);
		else if (tag == TAG_Y_RESOLUTION)
			y = exif_read_fraction((struct bytes){tiff, len}, tiff + at, big);
	}
	if (view->exif_aspect <= 0)
		view->exif_aspect = picture_aspect(x, y);
}
