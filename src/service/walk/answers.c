/* When a passage is searched, whether it may have a name, and how long it is remembered. */
#include <math.h>
#include <stdlib.h>

#include "base/clock.h"
#include "passages.h"

/* How long after its last frame a passage keeps its name from others, or bars its face. */
#define ANSWERS_MEMORY_NS (60 * CLOCK_NS_PER_SEC)
/* Each search waits for so many times the faces of the one before. */
#define ANSWERS_GROWTH 3
/* Less than any one face weighs. */
#define ANSWERS_SOME_WEIGHT 0.05f

bool evidence_is_good(const struct evidence *evidence, const struct pack *pack)
{
	return evidence->faces && pack_uncertainty(pack, evidence->likeness.recognisability) < 0.5f;
}

bool passage_is_due(const struct passage *passage, int64_t now_ns, bool closing, bool *is_last)
{
	const struct evidence *evidence = &passage->evidence;
	const bool is_over =
		closing || evidence->bar || now_ns - passage->first_ns >= passage->terms.within_ns;
	const float wanted =
		powf(ANSWERS_GROWTH, (float)passage->searches) - 1 + ANSWERS_SOME_WEIGHT;

	*is_last = is_over || passage->searches + 1 >= passage->terms.searches;
	if (passage->state != PASSAGE_OPEN || is_over)
		return passage->state == PASSAGE_OPEN;
	if (evidence->judged_faces < passage->terms.live_faces ||
	    evidence->faces == passage->searched_faces)
		return false;
	/* The last search is kept for a good picture, as long as there is time. */
	return passage->weight >= wanted &&
	       (!*is_last || evidence_is_good(evidence, passage->terms.pack));
}

void passage_begin_search(struct passage *passage, struct evidence *out)
{
	struct evidence *evidence = &passage->evidence;
	bool has_template;

	/* If its time is over, a passage is judged by the faces that it has had. */
	if (passage->terms.live_faces && evidence->liveness.result == LIVENESS_ATTACK)
		evidence->bar = BM_EATTACK;
	has_template = evidence->faces && !evidence->bar;
	passage->state = PASSAGE_SEARCHED;
	passage->searches++;
	passage->searched_faces = evidence->faces;
	passage->has_better_look = false;
	passage->was_unjudged = has_template && evidence->judged_faces < passage->terms.live_faces;
	*out = *evidence;
	out->searches++;
	if (!passage->was_unjudged) {
		evidence->searches += has_template;
		return;
	}
	if (out->finding != BM_ENOROOM)
		out->hint = BIOMATCH__V1__HINT_KIND__HINT_KIND_LOOK_AT_CAMERA;
	out->bar = out->finding = BM_ENOROOM;
}

void passage_end_search(struct passage *passage, bool is_answered, int error, int64_t now_ns)
{
	passage->state = is_answered ? PASSAGE_ANSWERED : PASSAGE_OPEN;
	if (!error)
		return;
	/* The lane has learnt nothing of this search: no name, and nothing that the rate counts. */
	passage->failed_ns = now_ns;
	bytes_wipe(passage->name, sizeof(passage->name));
	if (passage->evidence.searches)
		passage->evidence.searches--;
}

/* Why another passage keeps this one from a name; 0 if it does not. */
static int answers_object(const struct passage *other, const struct passage *passage,
			  const char *name, int64_t now_ns)
{
	const bool is_same_face =
		passage_fit(other, passage->terms.pack, &passage->evidence.likeness) >= 0;

	if (is_same_face && other->evidence.bar == BM_EATTACK)
		return BM_EATTACK;
	if (strcmp(other->name, name) != 0 ||
	    strcmp(other->terms.gallery, passage->terms.gallery) != 0)
		return 0;
	/* Only the same face may come back under a name, and only if nobody else had that face. */
	return is_same_face && !other->had_double && !passage_is_in_view(other, now_ns)
		       ? 0
		       : BM_EOTHERFITS;
}

int passages_name(struct passages *passages, struct passage *passage, const char *name,
		  int64_t now_ns)
{
	int finding = passage->evidence.bar;

	/* A camera that hangs must not open the gate again. */
	if (!finding && !passage->has_new_frame && passages->has_named)
		finding = BM_ENOTFRESH;
	for (const struct passage *other = passages->first; !finding && other; other = other->next)
		finding = answers_object(other, passage, name, now_ns);
	if (finding)
		return finding;
	strcpy(passage->name, name);
	passages->has_named = true;
	return 0;
}

/* When something happens to it without another frame. */
static int64_t passage_next_ns(const struct passage *passage)
{
	if (passage->state == PASSAGE_SEARCHED)
		return CLOCK_FOREVER;
	if (passage->state == PASSAGE_OPEN)
		return passage->first_ns + passage->terms.within_ns;
	if (passage->is_replaced)
		return passage->last_ns;
	return passage->last_ns + passage->terms.within_ns +
	       (*passage->name || passage->evidence.bar == BM_EATTACK ? ANSWERS_MEMORY_NS : 0);
}

int64_t passages_tidy(struct passages *passages, int64_t now_ns, bool closing)
{
	int64_t next_ns = CLOCK_FOREVER;

	/* Names are taken as long as anybody may get one. */
	for (const struct passage *passage = passages->first; passage; passage = passage->next)
		closing &= passage->state == PASSAGE_ANSWERED;
	for (struct passage **at = &passages->first; *at;) {
		struct passage *passage = *at;
		const int64_t own_ns = passage_next_ns(passage);

		if (passage->state == PASSAGE_ANSWERED && (closing || own_ns <= now_ns)) {
			*at = passage->next;
			passages->n--;
			bytes_discard(passage, sizeof(*passage));
			continue;
		}
		next_ns = own_ns < next_ns ? own_ns : next_ns;
		at = &passage->next;
	}
	return next_ns;
}
