#include "hint.h"

#include <math.h>

#include "framing.h"
#include "liveness.h"
#include "requirements.h"

/* A face that has this much of the picture's height or width does not fit it. */
#define HINT_TOO_NEAR 0.8f
/*
 * Where the nose is between eyes (0) and mouth (1) of a head that is clearly raised or lowered. It
 * is a guess from five points, and noses differ: from 0.29 to 0.59 in people who face the camera.
 * So it is used only for a referral that nothing else explains.
 */
#define HINT_RAISED  0.25f
#define HINT_LOWERED 0.72f
/* Above this share of the height, the hair around a face may leave too little of the wall. */
#define HINT_HIDES_WALL 0.6f
/* Below this pose yaw (39 degrees) a head is in profile. */
#define HINT_PROFILE 60
/* A landmark nearer to the picture's edge than this share of the face's width may be a guess. */
#define HINT_AT_EDGE 0.15f

/* Below these a component is worth a hint. One may spoil those after it: nothing is sharp at night.
 */
static const struct {
	enum quality_component component;
	uint8_t least;
} hint_limits[] = {
	{QUALITY_UNDER_EXPOSURE, QUALITY_DARK},
	{QUALITY_OVER_EXPOSURE, 50},
	{QUALITY_INTER_EYE_DISTANCE, 30},
	{QUALITY_SHARPNESS, QUALITY_BLURRED},
	{QUALITY_POSE_YAW, 75},
	{QUALITY_MOUTH_VISIBLE, QUALITY_COVERED},
	{QUALITY_EYES_VISIBLE, QUALITY_COVERED},
	{QUALITY_POSE_ROLL, 85},
};

/* Toward the middle of the upright picture, whose left is the person's right. */
static Biomatch__V1__HintKind hint_of_place(const struct face_report *report)
{
	const struct face_found *face = &report->faces[0];
	const float width = (float)report->width, height = (float)report->height;
	/* By how much of the room on either side the face is off the middle. */
	float x = (2 * face->x + face->width - width) / fmaxf(width - face->width, 1);
	float y = (2 * face->y + face->height - height) / fmaxf(height - face->height, 1);

	if (face->width > HINT_TOO_NEAR * width && face->height > HINT_TOO_NEAR * height)
		return HINT(STEP_BACK);
	for (uint32_t turned = 0; turned < report->turned; turned += 90) {
		const float before = x;

		x = -y;
		y = before;
	}
	if (fabsf(x) >= fabsf(y))
		return x < 0 ? HINT(MOVE_LEFT) : HINT(MOVE_RIGHT);
	return y < 0 ? HINT(MOVE_DOWN) : HINT(MOVE_UP);
}

static Biomatch__V1__HintKind hint_of_pitch(const struct face_found *face)
{
	const struct face_point *p = face->landmarks;
	const struct face_point eyes = {(p[0].x + p[1].x) / 2, (p[0].y + p[1].y) / 2};
	const float x = (p[3].x + p[4].x) / 2 - eyes.x, y = (p[3].y + p[4].y) / 2 - eyes.y;
	const float nose = (p[2].x - eyes.x) * x + (p[2].y - eyes.y) * y, mouth = x * x + y * y;

	if (nose < HINT_RAISED * mouth)
		return HINT(LOOK_DOWN);
	return nose > HINT_LOWERED * mouth ? HINT(LOOK_UP) : HINT(LOOK_AT_CAMERA);
}

/* UNSPECIFIED for a component that follows from others, or that a person cannot change. */
static Biomatch__V1__HintKind hint_of_component(const struct face_report *report,
						enum quality_component component)
{
	switch (component) {
	case QUALITY_INTER_EYE_DISTANCE:
		return HINT(COME_CLOSER);
	case QUALITY_SHARPNESS:
		return HINT(HOLD_STILL);
	case QUALITY_UNDER_EXPOSURE:
	case QUALITY_DYNAMIC_RANGE:
	case QUALITY_ILLUMINATION_UNIFORMITY:
		return HINT(MORE_LIGHT);
	case QUALITY_OVER_EXPOSURE:
		return HINT(LESS_LIGHT);
	case QUALITY_POSE_YAW:
		return report->pose.yaw > 0 ? HINT(TURN_RIGHT) : HINT(TURN_LEFT);
	case QUALITY_POSE_ROLL:
		return HINT(HEAD_STRAIGHT);
	case QUALITY_MOUTH_CLOSED:
		return HINT(CLOSE_MOUTH);
	case QUALITY_HEAD_SIZE:
		return 2 * report->faces[0].height < (float)report->height ? HINT(COME_CLOSER)
									   : HINT(STEP_BACK);
	case QUALITY_HEAD_POSITION:
	case QUALITY_MARGIN_LEFT:
	case QUALITY_MARGIN_RIGHT:
	case QUALITY_MARGIN_ABOVE:
	case QUALITY_MARGIN_BELOW:
		return hint_of_place(report);
	case QUALITY_EYES_VISIBLE:
		return HINT(UNCOVER_EYES);
	case QUALITY_MOUTH_VISIBLE:
		return HINT(UNCOVER_FACE);
	default:
		return HINT(UNSPECIFIED);
	}
}

/*
 * A profile spoils other measures: an eye is hidden, the eyes are close, and the landmarks are in
 * doubt. A face in the dark, or half outside the picture, may only seem to be turned.
 */
static bool hint_is_profile(const struct face_report *report)
{
	const struct face_found *face = &report->faces[0];
	const float near = HINT_AT_EDGE * face->width;

	for (size_t i = 0; i < 5; i++) {
		const struct face_point *p = &face->landmarks[i];

		if (p->x < near || p->x > (float)report->width - near || p->y < near ||
		    p->y > (float)report->height - near)
			return false;
	}
	return report->measured & FACE_QUALITY &&
	       report->quality.value[QUALITY_POSE_YAW] < HINT_PROFILE &&
	       report->quality.value[QUALITY_UNDER_EXPOSURE] >= QUALITY_DARK;
}

/* A mask spoils other measures, too: the pose, and the light on the cheeks. */
static bool hint_is_masked(const struct face_report *report, int finding)
{
	const uint8_t *value = report->quality.value;

	return (finding == BM_EUNRECOGNISABLE || finding == BM_ELOWQUALITY) &&
	       report->measured & FACE_QUALITY && quality_shows_mask(&report->quality) &&
	       value[QUALITY_UNDER_EXPOSURE] >= QUALITY_DARK &&
	       value[QUALITY_SHARPNESS] >= QUALITY_BLURRED;
}

/* What is wrong with a picture that has a face. */
static Biomatch__V1__HintKind hint_of_picture(const struct face_report *report, bool is_referred)
{
	const size_t n =
		report->measured & FACE_QUALITY ? sizeof(hint_limits) / sizeof(hint_limits[0]) : 0;

	for (size_t i = 0; i < n; i++) {
		if (report->quality.value[hint_limits[i].component] < hint_limits[i].least)
			return hint_of_component(report, hint_limits[i].component);
	}
	return is_referred ? hint_of_pitch(&report->faces[0]) : HINT(READY);
}

/*
 * The worst broken rule that the person can do something about. A wall or the camera's colours are
 * not up to them, but hair may hide the wall if they are close. A portrait that was cut shows as
 * much of the wall at any distance.
 */
static Biomatch__V1__HintKind hint_of_portrait(const struct probe *probe)
{
	const struct face_report *report = probe->report;
	Biomatch__V1__HintKind kind = HINT(SEE_OFFICER);
	int most = 0;

	if (report->quality.value[QUALITY_UNDER_EXPOSURE] < QUALITY_DARK)
		return HINT(MORE_LIGHT);
	if (quality_shortfall(&report->quality, &quality_portrait, QUALITY_BACKGROUND_UNIFORMITY) >
		    0 &&
	    !probe->is_cut && report->faces[0].height > HINT_HIDES_WALL * (float)report->height)
		kind = HINT(STEP_BACK);
	for (enum quality_component component = 0; component < QUALITY_COMPONENTS; component++) {
		const int shortfall =
			quality_shortfall(&report->quality, &quality_portrait, component);

		if (shortfall > most && hint_of_component(report, component)) {
			kind = hint_of_component(report, component);
			most = shortfall;
		}
	}
	return kind;
}

/* Why no portrait could be cut. The frame's left is the person's right. */
static Biomatch__V1__HintKind hint_of_scene(const struct face_report *report)
{
	struct face_cut cut;

	switch (framing_find(report, &cut)) {
	case FRAMING_TILTED:
		return HINT(HEAD_STRAIGHT);
	case FRAMING_PIXELS:
		return HINT(COME_CLOSER);
	case FRAMING_ROOM:
		return HINT(STEP_BACK);
	case FRAMING_LEFT:
		return HINT(MOVE_LEFT);
	case FRAMING_RIGHT:
		return HINT(MOVE_RIGHT);
	case FRAMING_ABOVE:
		return HINT(MOVE_DOWN);
	case FRAMING_BELOW:
		return HINT(MOVE_UP);
	case FRAMING_ROOM_AND_PIXELS:
	case FRAMING_FITS:
		break;
	}
	return HINT(SEE_OFFICER);
}

static Biomatch__V1__HintKind hint_of_face(const struct service_call *call,
					   const struct probe *probe, int finding)
{
	const struct face_report *report = probe->report;
	Biomatch__V1__HintKind kind = HINT(UNSPECIFIED);

	if (hint_is_masked(report, finding))
		return HINT(UNCOVER_FACE);
	if (hint_is_profile(report))
		return hint_of_component(report, QUALITY_POSE_YAW);
	if (finding == BM_EFACECUT)
		return hint_of_place(report);
	if (requirements_asks_portrait(call, probe) && !finding)
		return HINT(READY);
	if (finding == BM_ENOPORTRAIT)
		return probe->is_scene ? hint_of_scene(report) : hint_of_portrait(probe);
	if (finding == BM_ELOWQUALITY)
		kind = hint_of_component(report, requirements_worst(call, probe));
	return kind ? kind : hint_of_picture(report, finding != 0);
}

Biomatch__V1__HintKind hint_choose(const struct service_call *call, const struct probe *probe,
				   int finding)
{
	if (probe->role == PROBE_GIVEN)
		return call->rpc->operation == POLICY_VERIFY_DOCUMENT ? HINT(SEE_OFFICER)
								      : HINT(OTHER_PHOTOGRAPH);
	switch (finding) {
	case BM_EMANYFACES:
	case BM_EFRAMES:
		return HINT(ONE_PERSON);
	case BM_EFACESMALL:
		return HINT(COME_CLOSER);
	case BM_ENOROOM:
		if (probe->liveness.result == LIVENESS_CAMERA_DOUBT)
			return HINT(LOOK_AT_CAMERA);
		return liveness_has_fault(&probe->liveness) ? HINT(SEE_OFFICER) : HINT(STEP_BACK);
	case BM_EATTACK:
		return liveness_invites_retry(call, probe) ? HINT(LOOK_AT_CAMERA)
							   : HINT(SEE_OFFICER);
	case BM_EDIFFERS:
		return HINT(OTHER_PHOTOGRAPH);
	case BM_ENOPORTRAIT:
		if (!probe->report)
			return HINT(OTHER_PHOTOGRAPH);
		break;
	case BM_EUNCERTAIN:
		if (pack_uncertainty(call->pack, probe->recognisability) <= 0 || !probe->report)
			return HINT(SEE_OFFICER);
		break;
	case 0:
	case BM_ENOFACE:
	case BM_EFACECUT:
	case BM_ELOWQUALITY:
	case BM_EUNRECOGNISABLE:
		break;
	default: /* whoever shows a mask is not told how to do better, either */
		return HINT(SEE_OFFICER);
	}
	return probe->report && probe->report->n_faces ? hint_of_face(call, probe, finding)
						       : HINT(LOOK_AT_CAMERA);
}

int hint_advise_renewal(struct service_call *call, const struct probe *stored,
			protobuf_c_boolean *renew, Biomatch__V1__Hint **hint)
{
	if (!stored->shortfall)
		return 0;
	*renew = true;
	*hint = hint_make(call, hint_choose(call, stored, stored->shortfall));
	return *hint ? 0 : BM_ENOMEM;
}
