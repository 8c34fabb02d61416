/*
 * biomatch-preview LENGTH SIDE <picture >picture.bmp
 *
 * Decodes a picture as the service does, for the pages of try and evaluate: browsers cannot show
 * HEIC, JPEG 2000 or TIFF. The process enters the face workers' sandbox before it reads the
 * picture.
 */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "base/parse.h"
#include "face/codec/picture.h"
#include "face/sandbox/sandbox.h"

#define MAX_SIDE    3072
#define MAX_FILE    ((uint64_t)64 << 20)
#define MAX_MEMORY  ((uint64_t)4 << 30)
#define MAX_SECONDS 120

struct __attribute__((packed)) bmp_header {
	char magic[2];
	uint32_t file_size, reserved, pixels_offset, info_size, width, height;
	uint16_t planes, bits;
	uint32_t unused[6];
};

/* Returns the mean of one channel over a square of pixels. */
static uint8_t preview_mean(const uint8_t *corner, size_t stride, size_t side)
{
	size_t sum = 0;

	for (size_t y = 0; y < side; y++) {
		for (size_t x = 0; x < side; x++)
			sum += corner[y * stride + 3 * x];
	}
	return (uint8_t)(sum / (side * side));
}

/* Writes the picture, reduced by a whole factor to at most `side` pixels. */
static int preview_write(const struct picture *p, uint32_t side)
{
	const uint32_t factor = (p->width > p->height ? p->width : p->height) / (side + 1) + 1;
	const uint32_t width = p->width / factor, height = p->height / factor;
	const uint32_t row_size = (3 * width + 3) & ~3u;
	const size_t stride = 3 * (size_t)p->width;
	const struct bmp_header header = {
		.magic = {'B', 'M'},
		.file_size = sizeof(header) + row_size * height,
		.pixels_offset = sizeof(header),
		.info_size = sizeof(header) - offsetof(struct bmp_header, info_size),
		.width = width,
		.height = height,
		.planes = 1,
		.bits = 24,
	};
	uint8_t row[3 * MAX_SIDE] = {0};
	int error = file_write_full(STDOUT_FILENO, &header, sizeof(header));

	/* A BMP begins with its lowest row. */
	for (size_t y = height; !error && y > 0; y--) {
		const uint8_t *from = p->pixels + (y - 1) * factor * stride;

		for (size_t i = 0; i < 3 * (size_t)width; i++)
			row[i] = preview_mean(from + i / 3 * 3 * factor + i % 3, stride, factor);
		error = file_write_full(STDOUT_FILENO, row, row_size);
	}
	return error;
}

static int preview_convert(size_t len, uint32_t side)
{
	struct picture picture = {0};
	uint8_t *data = malloc(len);
	int error = data ? file_read_full(STDIN_FILENO, data, len) : BM_ENOMEM;

	if (!error)
		error = picture_decode((struct bytes){data, len}, &picture);
	free(data);
	if (error)
		return error;
	error = preview_write(&picture, side);
	picture_deinit(&picture);
	return error;
}

int main(int argc, char **argv)
{
	char why[FACEWORKER_WHY_LEN];
	uint64_t len, side;

	if (argc != 3 || parse_uint(argv[1], 1, MAX_FILE, &len) ||
	    parse_uint(argv[2], 1, MAX_SIDE, &side)) {
		fputs("usage: biomatch-preview LENGTH SIDE <picture >picture.bmp\n", stderr);
		return EXIT_FAILURE;
	}
	alarm(MAX_SECONDS);
	picture_prepare();
	if (sandbox_enter(MAX_MEMORY, why)) {
		fprintf(stderr, "biomatch-preview: cannot start: %s\n", why);
		return EXIT_FAILURE;
	}
	return preview_convert(len, (uint32_t)side) ? EXIT_FAILURE : EXIT_SUCCESS;
}
