#include "latch.h"

#include <string.h>

static struct latch_passage *latch_find(struct latch *latch, uint64_t number)
{
	for (size_t i = 0; number && i < LATCH_PASSAGES; i++) {
		if (latch->passages[i].number == number)
			return &latch->passages[i];
	}
	return NULL;
}

static struct latch_passage *latch_oldest(struct latch *latch)
{
	struct latch_passage *oldest = latch->passages;

	for (size_t i = 0; oldest->number && i < LATCH_PASSAGES; i++) {
		if (!latch->passages[i].number || latch->passages[i].seen_ns < oldest->seen_ns)
			oldest = &latch->passages[i];
	}
	return oldest;
}

const Biomatch__V1__Sighting *latch_find_nearest(const Biomatch__V1__WalkFrame *frame)
{
	const Biomatch__V1__Sighting *nearest = NULL;

	for (size_t i = 0; !frame->error && i < frame->n_faces; i++) {
		const Biomatch__V1__Sighting *face = frame->faces[i];

		/* A face without a passage is outside the zone, or too small. */
		if (face->passage && face->box &&
		    face->box->width > (nearest ? nearest->box->width : 0))
			nearest = face;
	}
	return nearest;
}

void latch_see(struct latch *latch, const Biomatch__V1__WalkFrame *frame, int64_t captured_ns)
{
	const Biomatch__V1__Sighting *nearest = latch_find_nearest(frame);

	latch->nearest = nearest && !nearest->by_place ? nearest->passage : 0;
	latch->captured_ns = captured_ns;
	for (size_t i = 0; !frame->error && i < frame->n_faces; i++) {
		struct latch_passage *passage = latch_find(latch, frame->faces[i]->passage);

		if (passage)
			passage->seen_ns = captured_ns;
	}
}

static const char *latch_admitted(const Biomatch__V1__Passage *answer)
{
	if (!answer->next || answer->next->step != BIOMATCH__V1__STEP__STEP_GO_ON ||
	    !answer->known || strlen(answer->known->subject_id) > LATCH_SUBJECT_MAX)
		return "";
	return answer->known->subject_id;
}

void latch_hear(struct latch *latch, const Biomatch__V1__Passage *answer)
{
	struct latch_passage *before = latch_find(latch, answer->replaces);
	struct latch_passage passage = {.number = answer->passage,
					.seen_ns = latch->captured_ns,
					.has_opened = before && before->has_opened};
	const char *subject = latch_admitted(answer);

	if (before)
		*before->subject = '\0';
	memcpy(passage.subject, subject, strlen(subject) + 1);
	*latch_oldest(latch) = passage;
}

struct latch_passage *latch_due(struct latch *latch)
{
	struct latch_passage *passage = latch_find(latch, latch->nearest);

	return passage && *passage->subject && !passage->has_opened ? passage : NULL;
}
