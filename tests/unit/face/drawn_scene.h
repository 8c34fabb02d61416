/* A small drawn scene, and whether a file decodes to it. */
#ifndef TEST_DRAWN_SCENE_H
#define TEST_DRAWN_SCENE_H

#include "face/codec/decoders.h"
#include "photos.h"

#define WIDTH  64
#define HEIGHT 48

/* Smooth, coloured, and the same from no two sides. */
static inline struct pixels make_scene(void)
{
	struct pixels scene = make_pixels(WIDTH, HEIGHT);

	for (int y = 0; y < HEIGHT; y++) {
		for (int x = 0; x < WIDTH; x++) {
			uint8_t *p = pixel_at(&scene, x, y);

			p[0] = (uint8_t)(40 + 2 * x);
			p[1] = (uint8_t)(60 + 3 * y);
			p[2] = (uint8_t)(200 - x - y);
		}
	}
	return scene;
}

static inline int decode(struct encoded file, struct picture *out)
{
	int error = picture_decode((struct bytes){file.data, file.len}, out);

	free(file.data);
	return error;
}

/* The mean difference of a value, of 255. */
static inline double differ(const struct pixels *scene, const struct picture *picture)
{
	double sum = 0;

	assert_int_equal(picture->width, scene->width);
	assert_int_equal(picture->height, scene->height);
	for (size_t i = 0; i < (size_t)WIDTH * HEIGHT * 3; i++)
		sum += abs(scene->p[i] - picture->pixels[i]);
	return sum / (WIDTH * HEIGHT * 3);
}

/* Decodes and frees a file, which shows the scene but for so much. */
static inline void expect_scene(struct encoded file, double most)
{
	struct pixels scene = make_scene();
	struct picture picture;
	double difference;

	assert_int_equal(decode(file, &picture), 0);
	difference = differ(&scene, &picture);
	if (difference > most)
		fail_msg("differs by %.2f", difference);
	picture_deinit(&picture);
	free(scene.p);
}

static inline void add_chunk(struct encoded *file, const char *type, const void *data, size_t len)
{
	uint8_t *chunk = malloc(len + 12);

	assert_non_null(chunk);
	bytes_put_be32(chunk, (uint32_t)len);
	memcpy(chunk + 4, type, 4);
	memcpy(chunk + 8, data, len);
	bytes_put_be32(chunk + 8 + len, crc_of(chunk + 4, len + 4));
	insert_bytes(file, 33, chunk, len + 12);
	free(chunk);
}

static inline struct encoded encode_scene_jpeg(int flags)
{
	struct pixels scene = make_scene();
	struct encoded file = encode_jpeg(scene.p, WIDTH, HEIGHT, TJPF_BGR, TJSAMP_444, flags);

	free(scene.p);
	return file;
}

static inline uint8_t *find_bytes(struct encoded file, const char *bytes, size_t len)
{
	uint8_t *at = memmem(file.data, file.len, bytes, len);

	assert_non_null(at);
	return at;
}

#endif
