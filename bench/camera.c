/*
 * A camera's picture of a photograph: camera FROM.jpg TO.jpg. Enlarged to 2048 x 2048 pixels, with
 * a little noise, since a smooth picture is decoded faster than any that a camera takes.
 */
#include <stdio.h>
#include <stdlib.h>
#include <turbojpeg.h>

#include "base/file.h"
#include "face/face.h"

#define SIDE    2048
#define NOISE   5 /* levels */
#define QUALITY 90

struct photograph {
	uint8_t *pixels;
	int width, height;
};

static int read_photograph(const char *path, struct photograph *out)
{
	tjhandle jpeg = tjInitDecompress();
	int subsampling, space, rc = 1;
	uint8_t *file;
	size_t len;

	if (!jpeg || file_read(path, FACE_MAX_IMAGE_BYTES, &file, &len))
		return 1;
	if (!tjDecompressHeader3(jpeg, file, len, &out->width, &out->height, &subsampling,
				 &space) &&
	    (out->pixels = malloc(3 * (size_t)out->width * (size_t)out->height)))
		rc = tjDecompress2(jpeg, file, len, out->pixels, out->width, 0, out->height,
				   TJPF_RGB, 0);
	free(file);
	tjDestroy(jpeg);
	return rc;
}

/* One channel between pixels, at a place given in pixels of the camera. */
static float sample(const struct photograph *from, int x, int y, int channel)
{
	float across = (float)x * (float)(from->width - 1) / SIDE;
	float down = (float)y * (float)(from->height - 1) / SIDE;
	const uint8_t *p = from->pixels + 3 * ((int)down * from->width + (int)across) + channel;
	const uint8_t *below = p + 3 * (ptrdiff_t)from->width;

	across -= (float)(int)across;
	down -= (float)(int)down;
	return (p[0] * (1 - across) + p[3] * across) * (1 - down) +
	       (below[0] * (1 - across) + below[3] * across) * down;
}

static uint8_t *take_picture(const struct photograph *from)
{
	uint8_t *out = malloc((size_t)3 * SIDE * SIDE);
	uint32_t random = 1;

	for (int i = 0; out && i < 3 * SIDE * SIDE; i++) {
		float value = sample(from, i / 3 % SIDE, i / 3 / SIDE, i % 3);

		random = random * 1664525 + 1013904223;
		value += (float)((int)((random >> 16) % NOISE) - NOISE / 2) + 0.5f;
		out[i] = (uint8_t)(value < 0 ? 0 : value > 255 ? 255 : value);
	}
	return out;
}

int main(int argc, char **argv)
{
	struct photograph photograph;
	unsigned long len = 0;
	uint8_t *picture, *file = NULL;
	FILE *out;
	int rc;

	if (argc != 3 || read_photograph(argv[1], &photograph))
		return 1;
	picture = take_picture(&photograph);
	if (!picture || tjCompress2(tjInitCompress(), picture, SIDE, 0, SIDE, TJPF_RGB, &file, &len,
				    TJSAMP_420, QUALITY, 0))
		return 1;
	out = fopen(argv[2], "we");
	rc = !out || fwrite(file, 1, len, out) != len;
	return out && fclose(out) ? 1 : rc;
}
