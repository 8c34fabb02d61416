/*
 * JPEG, EXIF orientation included.
 *
 * As of JPEG 2000: of the pictures that are allowed only small ones are tried.
 */
#include "picture.h"

#define SMALL (1u << 14)

/* A frame's sizes stand behind its marker, one of sixteen but for three (ITU-T T.81, B.2.2). */
static bool begins_large_frame(const uint8_t *at)
{
	uint32_t pixels;

	if (at[0] != 0xff || (at[1] & 0xf0) != 0xc0 || at[1] == 0xc4 || at[1] == 0xc8 ||
	    at[1] == 0xcc)
		return false;
	pixels = (uint32_t)(at[5] << 8 | at[6]) * (uint32_t)(at[7] << 8 | at[8]);
	return pixels > SMALL && pixels <= FACE_MAX_JPEG_PIXELS;
}

/* An overview fails as libjpeg alone does, and its lower right quarter has the same pixels. */
static void compare_with_libjpeg(struct bytes file)
{
	struct picture_view view = {.orientation = 1, .wish.longest = 1};
	struct picture plain = {0}, ours = {0};
	const int error =
		jpeg_decode_plainly(file, &plain, &view) ?: exif_turn(&plain, view.orientation);
	const struct picture_part part = {0, plain.width / 2, plain.height / 2, plain.width / 2,
					  plain.height / 2};
	const size_t pitch = (size_t)3 * part.width;
	static uint8_t pixels[3 * SMALL];

	REQUIRE(jpeg_decode(file, &ours, &view) == error);
	if (!error && ours.source) {
		REQUIRE(!picture_decode_part(ours.source, part, pixels, pitch));
		for (size_t y = 0; y < part.height; y++)
			REQUIRE(!memcmp(pixels + y * pitch,
					plain.pixels + 3 * ((part.y + y) * plain.width + part.x),
					pitch));
	}
	picture_deinit(&plain);
	picture_deinit(&ours);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	for (size_t i = 0; i + 9 <= size; i++) {
		if (begins_large_frame(data + i))
			return 0;
	}
	fuzz_picture("\xff\xd8\xff", 3, data, size);
	compare_with_libjpeg((struct bytes){data, size});
	return 0;
}
