#include "decoders.h"

#include <string.h>

#include "base/exif_tags.h"

#define TAG_ORIENTATION  0x0112
#define TAG_X_RESOLUTION 0x011a
#define TAG_Y_RESOLUTION 0x011b

static const uint8_t intro[] = {'E', 'x', 'i', 'f', 0, 0};

void exif_read_view(struct bytes file, struct picture_view *view)
{
	bool prefixed = file.len > sizeof(intro) && !memcmp(file.data, intro, sizeof(intro));
	const struct bytes tiff =
		prefixed ? (struct bytes){file.data + sizeof(intro), file.len - sizeof(intro)}
			 : file;
	const size_t first = exif_first_directory(tiff);
	const uint32_t orientation = exif_get_integer(tiff, first, TAG_ORIENTATION);

	if (view->orientation == 1 && orientation >= 1 && orientation <= 8)
		view->orientation = orientation;
	if (view->exif_aspect <= 0)
		view->exif_aspect =
			picture_aspect(exif_get_fraction(tiff, first, TAG_X_RESOLUTION),
				       exif_get_fraction(tiff, first, TAG_Y_RESOLUTION));
}
