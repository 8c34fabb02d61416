/*
 * biomatch-video: decodes and compresses frames for `biomatch door`, which holds a key. Standard
 * input is a socket with the messages of base/video_order.h. The process enters the face workers'
 * sandbox before it reads the first one.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "face/codec/video.h"
#include "face/sandbox/sandbox.h"

#define MAX_MEMORY ((uint64_t)1 << 30)

static uint8_t answer[VIDEO_ANSWER_MAX];

static int video_reply(struct video_order header, const void *data)
{
	return file_write_full(STDIN_FILENO, &header, sizeof(header))
		       ?: file_write_full(STDIN_FILENO, data, header.len);
}

static int video_serve(struct video_order order)
{
	uint8_t *frame = malloc(order.len);
	int error = frame ? file_read_full(STDIN_FILENO, frame, order.len) : BM_ENOMEM;

	if (!error)
		error = video_reply(video_convert(order, frame, answer), answer);
	free(frame);
	return error;
}

/* On ARM, libjpeg reads /proc/cpuinfo for its first picture. */
static void video_warm_up(void)
{
	uint8_t planes[16 * 16 * 3 / 2] = {0};

	(void)video_convert((struct video_order){VIDEO_COMPRESS, 16, 16, sizeof(planes), 0}, planes,
			    answer);
}

int main(void)
{
	char why[FACEWORKER_WHY_LEN] = "";
	struct video_order order;
	int error;

	video_warm_up();
	error = sandbox_enter(MAX_MEMORY, why);
	order = (struct video_order){.len = (uint32_t)strlen(why)};
	if (video_reply(order, why))
		return EXIT_FAILURE;
	while (!error && !file_read_full(STDIN_FILENO, &order, sizeof(order)))
		error = video_serve(order);
	return error ? EXIT_FAILURE : EXIT_SUCCESS;
}
