#include "framing.h"

#include <math.h>

#include "face/geometry.h"

#define FRAMING_RADIANS (M_PI / 180)
#define FRAMING_SHAPE   ((double)FACE_CUT_ACROSS / FACE_CUT_DOWN)
/*
 * The head's share of the height, from chin to crown. ICAO allows 70 to 80 per cent. The first
 * figure is the aim: it is low, since chins are a little further down than the landmarks suggest.
 * A tight frame gets up to the second.
 */
#define FRAMING_HEAD      73
#define FRAMING_HEAD_MOST 79
/* The eyes' distance from the top, as a share of the height: the aim, and the most. */
#define FRAMING_EYES      0.46
#define FRAMING_EYES_MOST 0.49
/* At least this share of the height is left above the crown, for hair. */
#define FRAMING_HAIR 0.04
/* The eyes may be off the middle by this share of the width. The standard allows 0.05. */
#define FRAMING_ASIDE 0.03
/* Degrees. The smaller tilt may stay in a tight frame. Levelling the larger one tips the body. */
#define FRAMING_TILT_KEPT 5.0
#define FRAMING_TILT_MOST 25.0
/* The pixels between the eyes that quality_portrait asks for. */
#define FRAMING_EYE_PIXELS 90
/* 840 by 1,080 pixels are the first such size that prints at 600 dots per inch. */
#define FRAMING_MOST_UNITS 120

struct framing_step {
	double right, down;
};

/* Turns a step clockwise. */
static struct framing_step framing_turn(double right, double down, double degrees)
{
	const double c = cos(degrees * FRAMING_RADIANS), s = sin(degrees * FRAMING_RADIANS);

	return (struct framing_step){c * right - s * down, s * right + c * down};
}

/* The face looks at the camera, so both its width and its length tell the head's size. */
static struct geometry_head framing_find_head(const struct face_point *p)
{
	const struct face_point eyes = {(p[0].x + p[1].x) / 2, (p[0].y + p[1].y) / 2};
	const float across = hypotf(p[1].x - p[0].x, p[1].y - p[0].y);
	const float down = hypotf((p[3].x + p[4].x) / 2 - eyes.x, (p[3].y + p[4].y) / 2 - eyes.y);

	return (struct geometry_head){eyes, (double)(across + down) /
						    (GEOMETRY_EYES_MM + GEOMETRY_MOUTH_MM)};
}

/* Places a portrait of this tilt and share, and pushes it into the frame if the rules allow it. */
static enum framing_lack framing_try(const struct face_report *frame,
				     const struct geometry_head *head, double tilt, double share,
				     struct face_cut *cut)
{
	const double height = head->scale * GEOMETRY_LENGTH_MM / share;
	const double width = FRAMING_SHAPE * height;
	const double c = fabs(cos(tilt * FRAMING_RADIANS)), s = fabs(sin(tilt * FRAMING_RADIANS));
	const double half_x = (c * width + s * height) / 2, half_y = (s * width + c * height) / 2;
	const struct framing_step aim = framing_turn(0, (0.5 - FRAMING_EYES) * height, tilt);
	/* Landmarks are counted from pixel centres, and the cut from the frame's edges. */
	const double aim_x = (double)head->eyes.x + 0.5 + aim.right;
	const double aim_y = (double)head->eyes.y + 0.5 + aim.down;
	const double x = fmin(fmax(aim_x, half_x), frame->width - half_x);
	const double y = fmin(fmax(aim_y, half_y), frame->height - half_y);
	const struct framing_step push = framing_turn(x - aim_x, y - aim_y, -tilt);
	const double eyes = FRAMING_EYES - push.down / height;

	*cut = (struct face_cut){{(float)x, (float)y}, (float)height, (float)tilt, 0};
	if (2 * half_x > frame->width || 2 * half_y > frame->height)
		return FRAMING_ROOM;
	if (fabs(push.right) > FRAMING_ASIDE * width)
		return push.right > 0 ? FRAMING_LEFT : FRAMING_RIGHT;
	if (eyes < share / 2 + FRAMING_HAIR)
		return FRAMING_ABOVE;
	return eyes > FRAMING_EYES_MOST ? FRAMING_BELOW : FRAMING_FITS;
}

static enum framing_lack framing_place(const struct face_report *frame, double tilt,
				       struct face_cut *cut)
{
	enum framing_lack lack = FRAMING_ROOM;
	const struct geometry_head head = framing_find_head(frame->faces[0].landmarks);

	for (int share = FRAMING_HEAD; lack && share <= FRAMING_HEAD_MOST; share++)
		lack = framing_try(frame, &head, tilt, share / 100.0, cut);
	return lack;
}

enum framing_lack framing_find(const struct face_report *frame, struct face_cut *cut)
{
	const struct face_point *eyes = frame->faces[0].landmarks;
	const double across = (double)(eyes[1].x - eyes[0].x),
		     down = (double)(eyes[1].y - eyes[0].y);
	const double tilt = atan2(down, across) / FRAMING_RADIANS, square = 90 * round(tilt / 90);
	/* A larger frame is decoded at a reduced size, and these pixels must not be enlarged. */
	const int scale = 1 << face_count_halvings(frame->width, frame->height);
	enum framing_lack lack;

	if (fabs(tilt - square) > FRAMING_TILT_MOST)
		return FRAMING_TILTED;
	lack = framing_place(frame, tilt, cut);
	if (lack && fabs(tilt - square) <= FRAMING_TILT_KEPT)
		lack = framing_place(frame, square, cut);
	cut->units =
		(uint32_t)fmin((double)cut->height / (FACE_CUT_DOWN * scale), FRAMING_MOST_UNITS);
	if (!cut->units || hypot(across, down) * cut->units * FACE_CUT_DOWN <
				   FRAMING_EYE_PIXELS * (double)cut->height)
		return lack == FRAMING_ROOM ? FRAMING_ROOM_AND_PIXELS : FRAMING_PIXELS;
	return lack;
}

void framing_find_corners(const struct face_cut *cut, struct face_point corners[4])
{
	const double down = (double)cut->height / 2, right = FRAMING_SHAPE * down;

	for (int i = 0; i < 4; i++) {
		const struct framing_step step = framing_turn(
			i == 1 || i == 2 ? right : -right, i < 2 ? -down : down, (double)cut->tilt);

		corners[i] = (struct face_point){cut->middle.x + (float)step.right,
						 cut->middle.y + (float)step.down};
	}
}
