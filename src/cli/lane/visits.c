#include "visits.h"

#include <math.h>
#include <stdio.h>

#include "base/clock.h"

/* A person has left after this time without a sighting. */
#define VISITS_GONE_NS (3 * CLOCK_NS_PER_SEC)
/* A person who stays gets the line after this time. */
#define VISITS_WAIT_NS (8 * CLOCK_NS_PER_SEC)
/* A shorter movement is a change of light. A face that shrinks within this time is leaving. */
#define VISITS_MOMENT_NS (1500 * CLOCK_NS_PER_MS)

static void visit_explain(struct visit *visit, const char *why)
{
	snprintf(visit->why, sizeof(visit->why), "%s", why);
}

static void visit_touch(struct visit *visit, int64_t now_ns)
{
	visit->first_ns = visit->first_ns ?: now_ns;
	visit->last_ns = now_ns;
}

static void visits_settle(const struct visits *v, struct visit *visit)
{
	if (!visit->first_ns || visit->is_settled ||
	    (visit == &v->movement && visit->last_ns - visit->first_ns < VISITS_MOMENT_NS))
		return;
	if (visit->passage && !visit->is_answered)
		visit_explain(visit, "the connection to the service ended before the answer");
	visit->is_settled = true;
	v->report(v->ctx, visit);
}

static void visits_close(const struct visits *v, struct visit *visit)
{
	visits_settle(v, visit);
	*visit = (struct visit){0};
}

static struct visit *visits_find(struct visits *v, uint64_t passage)
{
	for (size_t i = 0; passage && i < LATCH_PASSAGES; i++) {
		if (v->passages[i].passage == passage)
			return &v->passages[i];
	}
	return NULL;
}

static struct visit *visits_add(struct visits *v, uint64_t passage, int64_t now_ns)
{
	struct visit *oldest = v->passages;

	for (size_t i = 1; i < LATCH_PASSAGES; i++) {
		if (v->passages[i].last_ns < oldest->last_ns)
			oldest = &v->passages[i];
	}
	visits_close(v, oldest);
	oldest->passage = passage;
	visit_touch(oldest, now_ns);
	return oldest;
}

static void visits_see_passage(struct visits *v, const Biomatch__V1__Sighting *face,
			       bool is_nearest)
{
	struct visit *visit =
		visits_find(v, face->passage) ?: visits_add(v, face->passage, v->frame_ns);

	visit_touch(visit, v->frame_ns);
	v->followed_ns = v->frame_ns;
	v->small = (struct visit){0};
	if (visit->is_answered && !visit->may_go_on)
		return;
	if (!is_nearest || !face->reason)
		visit_explain(visit, "the person was recognised, but was not the nearest face");
	else if (face->reason == BIOMATCH__V1__REASON__REASON_FACE_NOT_RECOGNISABLE)
		visit_explain(visit,
			      "the person was recognised, but was not seen well when nearest");
	else
		refusal_of_reason(face->reason, visit->why);
}

/* The service gives no reason for a face below the area's least width. */
static void visits_see_small(struct visits *v, const Biomatch__V1__Sighting *face)
{
	if (v->frame_ns - v->followed_ns < VISITS_MOMENT_NS)
		return;
	v->small_width = fmaxf(v->small.first_ns ? v->small_width : 0, face->box->width);
	visit_touch(&v->small, v->frame_ns);
	snprintf(v->small.why, sizeof(v->small.why), "the face was too small, at %.0f pixels; %s",
		 (double)v->small_width,
		 face->reason ? "move the camera closer, or choose a larger stream"
			      : "the fifth number of --area asks for more");
}

void visits_see(struct visits *v, const Biomatch__V1__WalkFrame *frame, bool is_moving,
		int64_t now_ns)
{
	const Biomatch__V1__Sighting *nearest = latch_find_nearest(frame);
	bool has_face = false;

	v->frame_ns = now_ns;
	for (size_t i = 0; i < frame->n_faces; i++) {
		const Biomatch__V1__Sighting *face = frame->faces[i];

		if (face->passage)
			visits_see_passage(v, face, face == nearest);
		else if (doorway_has_face(v->doorway, face->box))
			visits_see_small(v, face);
		else
			continue;
		has_face = true;
	}
	if (!is_moving && !has_face)
		return;
	if (frame->error)
		visit_explain(&v->movement, "something moved, but the service refused the frames");
	else if (frame->n_faces)
		visit_explain(&v->movement, "something moved, but all faces were outside --area");
	else if (!v->movement.first_ns)
		visit_explain(&v->movement, "something moved, but showed no upright face");
	visit_touch(&v->movement, now_ns);
	v->movement.is_settled |= has_face;
}

void visits_hear(struct visits *v, const Biomatch__V1__Passage *answer, int64_t now_ns)
{
	struct visit *visit =
		visits_find(v, answer->passage) ?: visits_add(v, answer->passage, now_ns);
	struct visit *before = visits_find(v, answer->replaces);

	visit->is_answered = true;
	visit->may_go_on = answer->next && answer->next->step == BIOMATCH__V1__STEP__STEP_GO_ON;
	if (!visit->may_go_on)
		refusal_of_passage(answer, visit->why);
	else if (visit->last_ns != v->frame_ns)
		visit_explain(visit, "the person was recognised too late, and had left");
	if (!before)
		return;
	visit->is_settled |= before->is_settled;
	before->is_settled = true;
}

void visits_note(struct visits *v, uint64_t passage, const char *why)
{
	struct visit *visit = visits_find(v, passage);

	if (visit && why)
		visit_explain(visit, why);
	else if (visit)
		visit->is_settled = true;
}

/* Only the answer of a later passage says whether it continues this visit. */
static bool visits_may_continue(const struct visits *v, const struct visit *visit)
{
	for (const struct visit *next = v->passages; next < v->passages + LATCH_PASSAGES; next++) {
		if (!next->is_answered && !next->is_settled && next->first_ns > visit->last_ns &&
		    next->first_ns - visit->last_ns < VISITS_GONE_NS)
			return true;
	}
	return false;
}

/* The service answers every passage, unless the stream ends. */
static bool visits_is_due(const struct visits *v, const struct visit *visit, int64_t now_ns)
{
	return visit->is_answered &&
	       (now_ns - visit->last_ns >= VISITS_GONE_NS ||
		visit->last_ns - visit->first_ns >= VISITS_WAIT_NS) &&
	       !visits_may_continue(v, visit);
}

static void visits_check_unfollowed(const struct visits *v, struct visit *visit, int64_t now_ns)
{
	if (now_ns - visit->last_ns >= VISITS_GONE_NS)
		visits_close(v, visit);
	else if (visit->last_ns - visit->first_ns >= VISITS_WAIT_NS)
		visits_settle(v, visit);
}

void visits_check(struct visits *v, int64_t now_ns)
{
	visits_check_unfollowed(v, &v->movement, now_ns);
	visits_check_unfollowed(v, &v->small, now_ns);
	for (struct visit *visit = v->passages; visit < v->passages + LATCH_PASSAGES; visit++) {
		if (visit->passage && !visit->is_settled && visits_is_due(v, visit, now_ns))
			visits_settle(v, visit);
	}
}

void visits_end(struct visits *v)
{
	visits_close(v, &v->movement);
	visits_close(v, &v->small);
	for (size_t i = 0; i < LATCH_PASSAGES; i++)
		visits_close(v, &v->passages[i]);
}
