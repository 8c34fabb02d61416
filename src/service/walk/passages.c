#include "passages.h"

#include <math.h>
#include <stdlib.h>

#include "base/clock.h"
#include "match/score/score.h"

/* Boxes of one camera that overlap so much, so soon after each other, are around one person. */
#define PLACE_OVERLAP 0.3f
#define PLACE_MS      1000
/* How long after its last frame a passage keeps its name from others. */
#define NAME_NS (60 * CLOCK_NS_PER_SEC)
/* A face that can just be read counts as so much of one that is certain. */
#define LEAST_WEIGHT 0.1f
/* Each search waits for so many times the faces of the one before. */
#define SEARCH_GROWTH 3

void likeness_init(struct likeness *likeness, const struct pack *pack, const float *embedding,
		   float recognisability)
{
	likeness->recognisability = recognisability;
	memcpy(likeness->embedding, embedding, pack->dim * sizeof(*embedding));
	pack_place(pack, pack->axes, embedding, &likeness->shares);
}

/* By how much a face exceeds the score at which it is the passage's person; below 0 it is not. */
static float passage_fit(const struct passage *passage, const struct pack *pack,
			 const struct likeness *other)
{
	const struct likeness *own = &passage->evidence.likeness;
	const float margin = pack_margin(pack, own->recognisability, other->recognisability);

	if (!passage->evidence.faces || passage->terms.pack != pack)
		return -INFINITY;
	return pack_correct(pack, score_dot(own->embedding, other->embedding, pack->dim),
			    &own->shares, &other->shares, margin) -
	       margin - passage->terms.link;
}

static bool passage_is_in_view(const struct passage *passage, int64_t now_ns)
{
	return passage->state != PASSAGE_ANSWERED ||
	       now_ns - passage->last_ns < passage->terms.within_ns;
}

static float passage_fit_face(const struct passage *passage, const struct sightings *frame,
			      const struct sighting *face)
{
	return face->has_template ? passage_fit(passage, frame->terms->pack, &face->likeness)
				  : -INFINITY;
}

/*
 * The same by place. A face that can be read has had its chance by its template. It continues only
 * a passage that has none and is still open: who was referred for a covered face may uncover it.
 */
static float passage_fit_place(const struct passage *passage, const struct sightings *frame,
			       const struct sighting *face)
{
	const struct glimpse *place = &passage->places[face->at.camera];

	if (!place->frame || llabs(place->captured_ms - face->at.captured_ms) > PLACE_MS ||
	    passage->terms.pack != frame->terms->pack ||
	    (!face->finding && (passage->evidence.faces || passage->state != PASSAGE_OPEN)))
		return -INFINITY;
	return probe_overlap(&place->face, &face->at.face) - PLACE_OVERLAP;
}

/* Whether a face that fits a passage by the pack still does with the score corrected. */
static bool passage_fits_corrected(const struct passage *passage, const struct sightings *frame,
				   const struct sighting *face)
{
	const struct likeness *own = &passage->evidence.likeness, *other = &face->likeness;
	const struct neighbours_face faces[] = {{.template = own->embedding},
						{.template = other->embedding}};
	const float score =
		passage_fit_face(passage, frame, face) + passage->terms.link +
		pack_margin(passage->terms.pack, own->recognisability, other->recognisability);

	return !frame->neighbourhoods.n ||
	       score - neighbourhoods_deduct(&frame->neighbourhoods, score, &faces[0], &faces[1]) >=
		       passage->terms.link;
}

static bool sighting_is_followed(const struct sighting *face)
{
	return face->finding != BM_EFACESMALL;
}

static bool sightings_have(const struct sightings *frame, const struct passage *passage)
{
	for (size_t i = 0; i < frame->n; i++) {
		if (frame->faces[i].passage == passage)
			return true;
	}
	return false;
}

/* Joins the face and the passage that fit best, of those that are free. False for none. */
static bool passages_join_best(struct passages *passages, const struct sightings *frame,
			       bool by_place)
{
	struct passage *best_passage = NULL;
	struct sighting *best_face = NULL;
	float best = 0;

	for (struct passage *passage = passages->first; passage; passage = passage->next) {
		if (!passage_is_in_view(passage, frame->arrived_ns) ||
		    sightings_have(frame, passage))
			continue;
		for (struct sighting *face = frame->faces; face < frame->faces + frame->n; face++) {
			float fit;

			if (face->passage || !sighting_is_followed(face))
				continue;
			fit = (by_place ? passage_fit_place : passage_fit_face)(passage, frame,
										face);
			if (fit < best ||
			    (!by_place && !passage_fits_corrected(passage, frame, face)))
				continue;
			best = fit;
			best_passage = passage;
			best_face = face;
		}
	}
	if (!best_face)
		return false;
	best_face->passage = best_passage;
	best_face->by_place = by_place && best_face->finding;
	return true;
}

static int passages_begin(struct passages *passages, const struct sightings *frame,
			  struct sighting *face)
{
	struct passage *passage;

	if (passages->n == WALK_MAX_PASSAGES)
		return BM_EBUSY;
	passage = face->passage = calloc(1, sizeof(*passage));
	if (!passage)
		return BM_ENOMEM;
	passage->number = ++passages->numbered;
	passage->terms = *frame->terms;
	passage->first_ns = frame->arrived_ns;
	passage->next = passages->first;
	passages->first = passage;
	passages->n++;
	face->by_place = face->finding;
	return 0;
}

static void passage_add_face(struct passage *passage, const struct sightings *frame,
			     const struct likeness *face)
{
	const struct pack *pack = passage->terms.pack;
	const float weight = 1 - (1 - LEAST_WEIGHT) * pack_uncertainty(pack, face->recognisability);
	struct evidence *evidence = &passage->evidence;
	struct likeness *own = &evidence->likeness;

	own->recognisability =
		(own->recognisability * passage->weight + face->recognisability * weight) /
		(passage->weight + weight);
	passage->weight += weight;
	for (size_t i = 0; i < pack->dim; i++)
		own->embedding[i] = passage->sum[i] += weight * face->embedding[i];
	/* Faces that are alike never cancel out. */
	if (score_normalise(own->embedding, pack->dim))
		evidence->bar = BM_EFRAMES;
	pack_place(pack, pack->axes, own->embedding, &own->shares);
	memcpy(evidence->hashes[evidence->faces++ % POLICY_MAX_FRAMES], frame->hash,
	       AUDIT_HASH_LEN);
}

static void passage_take(struct passage *passage, const struct sightings *frame,
			 struct sighting *face)
{
	struct glimpse *place = &passage->places[face->at.camera];
	struct evidence *evidence = &passage->evidence;

	face->is_first = !place->frame;
	/* Nobody with a covered face can carry a known person's passage on for long. */
	if (face->by_place && evidence->faces)
		place->face = face->at.face;
	else
		*place = face->at;
	if (face->at.frame > evidence->last.frame)
		evidence->last = face->at;
	if (frame->arrived_ns > passage->last_ns)
		passage->last_ns = frame->arrived_ns;
	if (face->finding == BM_EATTACK)
		evidence->bar = BM_EATTACK;
	if (face->finding) {
		evidence->finding = face->finding;
		evidence->hint = face->hint;
	} else {
		passage_add_face(passage, frame, &face->likeness);
	}
}

/* Two people in one frame who fit each other cannot be told apart in the next. */
static void passages_find_doubles(const struct sightings *frame)
{
	for (struct sighting *face = frame->faces; face < frame->faces + frame->n; face++) {
		for (struct sighting *other = frame->faces; other < frame->faces + frame->n;
		     other++) {
			if (other != face && !face->finding && face->passage && other->passage &&
			    passage_fit_face(other->passage, frame, face) >= 0)
				face->passage->evidence.bar = other->passage->evidence.bar =
					BM_EOTHERFITS;
		}
	}
	for (struct sighting *face = frame->faces; face < frame->faces + frame->n; face++)
		face->by_place |= face->passage && face->passage->evidence.bar == BM_EOTHERFITS;
}

int passages_see(struct passages *passages, const struct sightings *frame)
{
	int error = 0;

	while (passages_join_best(passages, frame, false))
		;
	while (passages_join_best(passages, frame, true))
		;
	for (struct sighting *face = frame->faces; face < frame->faces + frame->n; face++) {
		if (!error && !face->passage && sighting_is_followed(face))
			error = passages_begin(passages, frame, face);
		if (face->passage)
			passage_take(face->passage, frame, face);
	}
	passages_find_doubles(frame);
	return error;
}

bool evidence_is_good(const struct evidence *evidence, const struct pack *pack)
{
	return evidence->faces && pack_uncertainty(pack, evidence->likeness.recognisability) < 0.5f;
}

bool passage_is_due(const struct passage *passage, int64_t now_ns, bool closing, bool *is_last)
{
	const struct evidence *evidence = &passage->evidence;
	const bool is_over =
		closing || evidence->bar || now_ns - passage->first_ns >= passage->terms.within_ns;
	const float wanted = powf(SEARCH_GROWTH, (float)passage->searches) - 1 + LEAST_WEIGHT / 2;

	*is_last = is_over || passage->searches + 1 >= passage->terms.searches;
	if (passage->state != PASSAGE_OPEN || is_over)
		return passage->state == PASSAGE_OPEN;
	/* The last search is kept for a good picture, as long as there is time. */
	return passage->weight >= wanted &&
	       (!*is_last || evidence_is_good(evidence, passage->terms.pack));
}

int passages_name(struct passages *passages, struct passage *passage, const char *name,
		  int64_t now_ns)
{
	if (passage->evidence.bar)
		return passage->evidence.bar;
	for (const struct passage *other = passages->first; other; other = other->next) {
		if (strcmp(other->name, name) != 0 ||
		    strcmp(other->terms.gallery, passage->terms.gallery) != 0)
			continue;
		/* Only the same face may come back under a name. */
		if (passage_is_in_view(other, now_ns) ||
		    passage_fit(other, passage->terms.pack, &passage->evidence.likeness) < 0)
			return BM_EOTHERFITS;
	}
	strcpy(passage->name, name);
	return 0;
}

/* When something happens to it without another frame. */
static int64_t passage_next_ns(const struct passage *passage)
{
	if (passage->state == PASSAGE_SEARCHED)
		return CLOCK_FOREVER;
	if (passage->state == PASSAGE_OPEN)
		return passage->first_ns + passage->terms.within_ns;
	return passage->last_ns + passage->terms.within_ns + (*passage->name ? NAME_NS : 0);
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
			bytes_wipe(passage, sizeof(*passage));
			free(passage);
			continue;
		}
		next_ns = own_ns < next_ns ? own_ns : next_ns;
		at = &passage->next;
	}
	return next_ns;
}
