/* When a passage is searched, whether it may have a name, and how long it is remembered. */
#include <math.h>
#include <stdlib.h>

#include "base/clock.h"
#include "passages.h"
#include "policy/step/attack.h"

/* How long after its last frame a passage keeps its name from others, or bars its face. */
#define ANSWERS_MEMORY_NS (60 * CLOCK_NS_PER_SEC)
/* Each search waits for so many times the faces of the one before. */
#define ANSWERS_GROWTH 3
/* Less than any one face weighs. */
#define ANSWERS_SOME_WEIGHT 0.05f

bool evidence_is_good(const struct passage_evidence *evidence, const struct pack *pack)
{
	return evidence->faces && pack_uncertainty(pack, evidence->likeness.recognisability) < 0.5f;
}

bool passage_is_due(const struct passage *passage, int64_t now_ns, bool closing, bool *is_last)
{
	const struct passage_evidence *evidence = &passage->evidence;
	const bool is_over = closing || evidence->bar || now_ns >= passage->due_ns;
	const float wanted =
		powf(ANSWERS_GROWTH, (float)passage->searches) - 1 + ANSWERS_SOME_WEIGHT;

	*is_last = is_over || passage->searches + 1 >= passage->terms.searches;
	if (passage->state != PASSAGE_OPEN || is_over)
		return passage->state == PASSAGE_OPEN;
	if (passage_missing_faces(passage) || passage_looks_presented(passage) ||
	    evidence->faces == passage->searched_faces)
		return false;
	/* The last search is kept for a good picture, as long as there is time. */
	return passage->weight >= wanted &&
	       (!*is_last || evidence_is_good(evidence, passage->terms.pack));
}

void passage_begin_search(struct passage *passage, struct passage_evidence *out)
{
	struct passage_evidence *evidence = &passage->evidence;
	bool has_template;

	/* Its time is over. Too few faces for a match can bar it only as a clear attack. */
	if (passage->terms.live_faces && evidence->liveness.result == LIVENESS_ATTACK &&
	    (passage_looks_presented(passage) ||
	     attack_is_clear(evidence->liveness.score, evidence->liveness.threshold)))
		evidence->bar = BM_EATTACK;
	has_template = evidence->faces && !evidence->bar;
	passage->state = PASSAGE_SEARCHED;
	passage->searches++;
	passage->searched_faces = evidence->faces;
	passage->has_better_look = false;
	passage->was_unjudged = has_template && passage_missing_faces(passage);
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

void passage_put_off_search(struct passage *passage)
{
	passage->terms.searches = 1;
	passage->searches--;
	passage->evidence.searches--;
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

static bool answers_is_same_face(const struct passage *other, const struct passage *passage)
{
	return passage_fit(other, passage->terms.pack, &passage->evidence.likeness) >= 0;
}

static bool answers_is_attack(const struct passage *passage)
{
	return passage->evidence.bar == BM_EATTACK || passage_looks_presented(passage);
}

/* Returns whether the lane remembers this face as an attack. */
static bool answers_recall_attack(const struct passages *passages, const struct passage *passage)
{
	for (const struct passage *other = passages->first; other; other = other->next) {
		if (other != passage && answers_is_attack(other) &&
		    answers_is_same_face(other, passage))
			return true;
	}
	return false;
}

static bool answers_has_name(const struct passage *passage, const char *gallery, const char *name)
{
	return !strcmp(passage->name, name) && !strcmp(passage->terms.gallery, gallery);
}

/* Returns the passage that was given this name last, or NULL. */
static struct passage *answers_find_holder(const struct passages *passages, const char *gallery,
					   const char *name)
{
	struct passage *holder = NULL;

	for (struct passage *other = passages->first; other; other = other->next) {
		if (answers_has_name(other, gallery, name) &&
		    (!holder || other->naming > holder->naming))
			holder = other;
	}
	return holder;
}

/*
 * Returns why the holder of a name keeps it from a passage, or 0. The same face may come back. A
 * near face often misses the template of its distant ones, so the holder's successor at its place
 * may have the name, too. Neither may if somebody else has had the holder's face.
 */
static int answers_object(const struct passage *holder, const struct passage *passage,
			  int64_t now_ns)
{
	if (holder->had_double)
		return BM_EOTHERFITS;
	if (passage->predecessor == holder->number)
		return answers_is_attack(holder) ? BM_EATTACK : 0;
	/* The distant faces were searched after the near ones. That is no case for an officer. */
	if (holder->predecessor == passage->number)
		return BM_EUNRECOGNISABLE;
	return answers_is_same_face(holder, passage) && !passage_is_in_view(holder, now_ns)
		       ? 0
		       : BM_EOTHERFITS;
}

/* The holder gets no more faces, so that only one passage in view has the name. */
static void answers_hand_over(struct passage *holder, struct passage *passage)
{
	holder->has_left = true;
	if (passage->predecessor == holder->number ||
	    passage->first_ns - holder->last_ns < holder->terms.within_ns)
		passage->evidence.replaces = holder->number;
}

int passages_name(struct passages *passages, struct passage *passage, const char *name,
		  int64_t now_ns)
{
	struct passage *holder = answers_find_holder(passages, passage->terms.gallery, name);
	int finding = passage->evidence.bar;

	/* A camera that hangs must not open the gate again. */
	if (!finding && !passage->has_new_frame && passages->namings)
		finding = BM_ENOTFRESH;
	if (!finding && answers_recall_attack(passages, passage))
		finding = BM_EATTACK;
	if (!finding && holder)
		finding = answers_object(holder, passage, now_ns);
	if (finding)
		return finding;
	if (holder)
		answers_hand_over(holder, passage);
	strcpy(passage->name, name);
	passage->naming = ++passages->namings;
	return 0;
}

/* When something happens to it without another frame. */
static int64_t passage_next_ns(const struct passage *passage)
{
	if (passage->state == PASSAGE_SEARCHED)
		return CLOCK_FOREVER;
	if (passage->state == PASSAGE_OPEN)
		return passage->due_ns;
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
			bytes_discard(passage->second, sizeof(*passage->second));
			bytes_discard(passage, sizeof(*passage));
			continue;
		}
		next_ns = own_ns < next_ns ? own_ns : next_ns;
		at = &passage->next;
	}
	return next_ns;
}
