/* Pictures of one format, with the limits of the real thing but for the number of pixels. */
#ifndef TESTS_FUZZ_PICTURE_H
#define TESTS_FUZZ_PICTURE_H

#include "face/codec/decoders.h"
#include "face/face.h"
#include "fuzz.h"

/* Decodes the input as if the magic bytes stood at this place. */
static inline void fuzz_picture_at(size_t at, const char *magic, size_t magic_len,
				   const uint8_t *data, size_t size)
{
	struct picture picture;
	uint8_t *file;
	int error;

	if (size < at + magic_len)
		return;
	file = malloc(size);
	REQUIRE(file);
	memcpy(file, data, size);
	memcpy(file + at, magic, magic_len);
	error = picture_decode((struct bytes){file, size}, &picture);
	free(file);
	REQUIRE(!error == (picture.pixels != NULL));
	switch (error) {
	case 0:
		REQUIRE(picture.width >= FACE_MIN_SIDE && picture.height >= FACE_MIN_SIDE);
		REQUIRE((uint64_t)picture.width * picture.height <= FACE_MAX_PIXELS);
		REQUIRE(picture.jpeg_step >= 0 && picture.jpeg_step <= 65535);
		break;
	case BM_EIMGFORMAT:
	case BM_EIMGTRUNC:
	case BM_EIMGCORRUPT:
	case BM_EIMGSIZE:
	case BM_EIMGSMALL:
	/* Bytes that begin as a passport's data group are read as one. */
	case BM_EDG2:
		break;
	default:
		REQUIRE(!"a code that a picture may have");
	}
	picture_deinit(&picture);
}

static inline void fuzz_picture(const char *magic, size_t magic_len, const uint8_t *data,
				size_t size)
{
	fuzz_picture_at(0, magic, magic_len, data, size);
}

#endif
