/*
 * `biomatch door --annotate`: keeps the frame with the largest face, and the verdict on the camera.
 *
 * Thread: one at a time.
 */
#ifndef CLI_LANE_FITTING_H
#define CLI_LANE_FITTING_H

#include "camera.h"

/* The limit of Walk. */
#define FITTING_FACES 16

/* The caller sets jpeg to CAMERA_FRAME_MAX bytes, and zeroes the rest. */
struct fitting {
	uint8_t *jpeg;
	size_t len;
	Biomatch__V1__Box faces[FITTING_FACES];
	size_t n_faces;
	struct stretch stretch;
	float widest;
	const char *praise;         /* why the camera is fit; NULL until then */
	char fault[SIGHT_TEXT_MAX]; /* why the door has stayed shut */
	bool is_of_passage;         /* that fault */
};

void fitting_see(struct fitting *f, const Biomatch__V1__WalkFrame *frame,
		 const struct camera_frame *sent);
/* The fault of a passage says more than that of a distant face or a movement. */
void fitting_note_fault(struct fitting *f, const char *why, bool is_of_passage);
/* Prints the verdict, and saves the frame. Returns an exit code. */
int fitting_finish(const struct fitting *f, const struct cli *cli,
		   const struct camera *camera) BM_MUST_CHECK;

#endif
