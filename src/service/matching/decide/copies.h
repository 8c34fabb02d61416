/*
 * Whether a picture of a face is a copy of another one: cut, scaled, turned, mirrored or saved
 * again. Two photographs of one sitting are not.
 *
 * Thread: any.
 */
#ifndef SERVICE_DECIDE_COPIES_H
#define SERVICE_DECIDE_COPIES_H

#include <stdbool.h>
#include <stdint.h>

#include "face/face.h"

/* Both reports have a template and a thumbnail. */
bool copies_are_pictures(const struct pack *pack, const struct face_report *a,
			 const struct face_report *b);
/* By the templates alone, which finds fewer. */
bool copies_are_templates(const struct pack *pack, const float *capture, const float *reference);

/* A face of an import, or one on file. */
struct copies_face {
	const float *embedding;
	float recognisability;
	const uint8_t *thumbnail; /* NULL if the picture is not at hand */
};

/* The numbers are those of the wire's Likeness. */
enum copies_likeness { COPIES_UNLIKE, COPIES_SAME_FACE, COPIES_SAME_PICTURE };

/* Returns whether thumbnails could change what copies_judge says of two templates. */
bool copies_need_pixels(const struct pack *pack, const float *a, const float *b);
enum copies_likeness copies_judge(const struct pack *pack, const struct copies_face *a,
				  const struct copies_face *b);

#endif
