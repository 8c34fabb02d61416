/*
 * Converts the frames of a door's camera. Only a process in a sandbox calls this.
 *
 * Thread: any.  Errors: an answer without bytes.  Owns: nothing.
 */
#ifndef FACE_CODEC_VIDEO_H
#define FACE_CODEC_VIDEO_H

#include "base/video_order.h"

/* Overwrites the order's bytes. Returns the answer, and writes its bytes to out. */
struct video_order video_convert(struct video_order order, uint8_t *in,
				 uint8_t out[VIDEO_ANSWER_MAX]);

#endif
