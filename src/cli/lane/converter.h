/*
 * A door's end of biomatch-video, which decodes and compresses its frames in a sandbox.
 *
 * Thread: the camera's, because the program ends with the thread that started it.
 */
#ifndef CLI_LANE_CONVERTER_H
#define CLI_LANE_CONVERTER_H

#include <stdbool.h>
#include <sys/types.h>

#include "base/video_order.h"

/* Zero it at first. */
struct converter {
	pid_t pid; /* 0 unless the program runs */
	int fd;
	struct video_order answer;
	uint8_t *data; /* of the answer */
};

/* Returns NULL, or why the program cannot run. Call converter_stop in both cases. */
const char *converter_start(struct converter *v);
/* Returns false if the program has died, hung or answered nonsense. Stop it then. */
bool converter_ask(struct converter *v, struct video_order order, const uint8_t *frame);
void converter_stop(struct converter *v);

#endif
