#include "cutting.h"

#include "framing.h"
#include "fresh.h"
#include "liveness.h"
#include "requirements.h"

/* Saving a picture again restores nothing that the camera's compression has lost. */
static void cutting_inherit_compression(const struct quality *frame, struct quality *portrait)
{
	if (frame->value[QUALITY_COMPRESSION] >= portrait->value[QUALITY_COMPRESSION] ||
	    portrait->value[QUALITY_COMPRESSION] == QUALITY_UNKNOWN)
		return;
	portrait->value[QUALITY_COMPRESSION] = frame->value[QUALITY_COMPRESSION];
	portrait->value[QUALITY_OVERALL] = quality_overall(portrait);
}

int cutting_run(struct service_call *call, struct faceworker *worker, const struct probe *frame,
		unsigned wanted, struct cutting *cutting)
{
	struct face_drawing drawing = {.kind = FACE_DRAW_CUT};
	struct probe *portrait = &cutting->portrait;
	struct face_report *report;
	int error;

	if (frame->finding || framing_find(frame->report, &drawing.cut))
		return 0;
	report = call_alloc(call, sizeof(*report));
	if (!report)
		return BM_ENOMEM;
	cutting->place = drawing.cut;
	*portrait = (struct probe){.field = frame->field,
				   .role = PROBE_CAPTURE,
				   .is_cut = true,
				   .verdict = frame->verdict,
				   .liveness = frame->liveness};
	portrait->wanted = wanted | (frame->wanted & (FACE_LIVENESS | FACE_UNSCORED)) |
			   requirements_rules(call, portrait);
	error = faceworker_draw(worker, frame->picture, &drawing, call->client.deadline_ns,
				&call->arena, &portrait->picture);
	if (!error)
		error = probe_hash(call, portrait) ?: probe_look(call, worker, portrait, report);
	if (error)
		return error;
	cutting_inherit_compression(&frame->report->quality, &report->quality);
	probe_judge(call, portrait, report);
	/* Otherwise another endpoint could send the portrait as a capture of its own. */
	fresh_sift(call, portrait);
	return liveness_decide(call, portrait);
}

Biomatch__V1__Portrait *cutting_report(struct service_call *call, const struct face_cut *place,
				       struct bytes jpeg)
{
	Biomatch__V1__Portrait *out = call_message(call, &biomatch__v1__portrait__descriptor);
	Biomatch__V1__Point **points = call_alloc(call, 4 * sizeof(*points));
	struct face_point corners[4];

	if (!out || !points)
		return NULL;
	out->data = (ProtobufCBinaryData){jpeg.len, (uint8_t *)(uintptr_t)jpeg.data};
	out->width = FACE_CUT_ACROSS * place->units;
	out->height = FACE_CUT_DOWN * place->units;
	/* Unlike a minus sign, this makes no negative zero. */
	out->angle = 0 - place->tilt;
	out->corners = points;
	framing_find_corners(place, corners);
	for (; out->n_corners < 4; out->n_corners++) {
		Biomatch__V1__Point *point = call_message(call, &biomatch__v1__point__descriptor);

		if (!point)
			return NULL;
		point->x = corners[out->n_corners].x;
		point->y = corners[out->n_corners].y;
		points[out->n_corners] = point;
	}
	return out;
}
