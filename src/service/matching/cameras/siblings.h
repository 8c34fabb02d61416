/*
 * A camera against its siblings: sums of what its pictures were like, and whether these differ.
 * Nothing of a single picture or person is kept.
 *
 * A camera differs in a measure when each of its last three blocks of 40 pictures is worse than the
 * siblings' median by 0.6 standard deviations of single pictures, and by more than the siblings
 * differ among themselves. One block alone does that by chance once in some 10,000; one person who
 * tries again and again cannot spoil three.
 */
#ifndef SERVICE_CAMERAS_SIBLINGS_H
#define SERVICE_CAMERAS_SIBLINGS_H

#include <stdbool.h>
#include <stddef.h>

enum camera_measure {
	CAMERA_RECOGNISABILITY,
	CAMERA_LIGHT,
	CAMERA_GLARE,
	CAMERA_SHARPNESS,
	CAMERA_TILT,
	CAMERA_REFERRALS,
	CAMERA_MEASURES
};

#define CAMERA_BLOCK  40
#define CAMERA_BLOCKS 3
/* That a camera is compared with, at least and at most. */
#define CAMERA_LEAST_SIBLINGS 4
#define CAMERA_MOST_SIBLINGS  128

struct camera_sums {
	unsigned n;
	float sum, squares;
};

struct camera_record {
	struct camera_sums blocks[CAMERA_BLOCKS + 1][CAMERA_MEASURES]; /* the last one is filling */
	unsigned pictures;                                             /* in that */
};

struct camera_verdict {
	bool differs;
	float value, siblings;
};

const char *camera_measure_name(enum camera_measure measure);
/* Counts a picture; NAN for what was not measured. True when it has completed a block. */
bool camera_count(struct camera_record *record, const float values[CAMERA_MEASURES]);
/* Renews a verdict. A camera that differed does so until none of its blocks does. */
void camera_judge(const struct camera_record *record, const struct camera_record *const *siblings,
		  size_t n, enum camera_measure measure, struct camera_verdict *verdict);

#endif
