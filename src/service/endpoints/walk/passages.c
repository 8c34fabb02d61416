#include "passages.h"

#include <math.h>
#include <stdlib.h>

#include "base/clock.h"
#include "match/score/score.h"
#include "policy/step/attack.h"
#include "service/matching/decide/liveness.h"

/* Boxes of one camera that overlap so much, so soon after each other, are around one person. */
#define PLACE_OVERLAP 0.3f
#define PLACE_MS      1000
/*
 * A walker's boxes may not overlap at a slow camera. So a face that can inherit no name may have
 * moved or grown by this many times its height.
 */
#define PLACE_REACH 1.25f
/* A camera whose clock advances by more than this has had it set. */
#define CLOCK_SET_MS (3600 * 1000)
/* A face that can just be read counts as so much of one that is certain. */
#define LEAST_WEIGHT 0.1f
/*
 * A look is clearly better if it is so much more recognisable, or so many times as large. Beyond
 * that distance of the eyes, more pixels do not help.
 */
#define BETTER_RECOGNISABILITY 0.05f
#define BETTER_SIZE            1.3f
#define ENOUGH_EYE_DISTANCE    60
/* Beside it, all faces before count as so much of one. */
#define FADED_WEIGHT 0.5f
/* After an error, a face that stays in view is tried again so much later. */
#define RETRY_NS CLOCK_NS_PER_SEC

void likeness_init(struct likeness *likeness, const struct pack *pack, const float *embedding,
		   float recognisability)
{
	likeness->recognisability = recognisability;
	memcpy(likeness->embedding, embedding, pack->dim * sizeof(*embedding));
	pack_place(pack, pack->axes, embedding, &likeness->shares);
}

float passage_fit(const struct passage *passage, const struct pack *pack,
		  const struct likeness *other)
{
	const struct likeness *own = &passage->evidence.likeness;
	const float margin = pack_link_margin(pack, own->recognisability, other->recognisability);

	if (!passage->evidence.faces || passage->terms.pack != pack)
		return -INFINITY;
	return pack_correct(pack, score_dot(own->embedding, other->embedding, pack->dim),
			    &own->shares, &other->shares, margin) -
	       margin - passage->terms.link;
}

bool passage_is_in_view(const struct passage *passage, int64_t now_ns)
{
	return passage->state != PASSAGE_ANSWERED ||
	       (!passage->is_replaced && !passage->has_left &&
		now_ns - passage->last_ns < passage->terms.within_ns);
}

bool passage_looks_presented(const struct passage *passage)
{
	const unsigned needed = passage->terms.live_faces;

	return needed && passage->evidence.judged_faces >= needed &&
	       passage->evidence.liveness.result == LIVENESS_ATTACK;
}

unsigned passage_missing_faces(const struct passage *passage)
{
	const unsigned needed = passage->terms.live_faces, judged = passage->evidence.judged_faces;

	return judged + passage->owed_faces < needed ? needed - judged : passage->owed_faces;
}

static float passage_fit_face(const struct passage *passage, const struct sightings *frame,
			      const struct sighting *face)
{
	return face->has_template && face->finding != BM_ENOTFRESH
		       ? passage_fit(passage, frame->terms->pack, &face->likeness)
		       : -INFINITY;
}

bool passage_fits_another(const struct passage *passage, const struct sightings *frame,
			  const struct sighting *face)
{
	for (const struct sighting *other = frame->faces; other < frame->faces + frame->n;
	     other++) {
		if (other != face && passage_fit_face(passage, frame, other) >= 0)
			return true;
	}
	return false;
}

struct passage *passages_find(const struct passages *passages, uint64_t number)
{
	struct passage *passage = passages->first;

	while (passage && passage->number != number)
		passage = passage->next;
	return passage;
}

/* An attack gets a template, too, so that its bar can follow the face. */
static bool sighting_makes_template(const struct sighting *face)
{
	return !face->finding || face->finding == BM_EATTACK;
}

/*
 * Whether a face may continue a passage that it has not matched. A face that makes a template may
 * only if the passage has none. Otherwise it would take somebody else's name, or bar them.
 */
static bool sighting_goes_by_place(const struct sighting *face, const struct passage *passage)
{
	if (face->finding == BM_ENOTFRESH)
		return passage->evidence.bar == BM_ENOTFRESH;
	return !passage->is_replaced && (!sighting_makes_template(face) ||
					 (!passage->evidence.faces && !passage->evidence.bar));
}

static float sighting_overlap(const struct sighting *face, struct face_box place)
{
	const struct face_box box = face_box_of(&face->at.face);

	return face_box_overlap(&place, &box);
}

/* Returns by how much a face is within reach of the passage's place. */
static float passage_fit_place(const struct passage *passage, const struct sightings *frame,
			       const struct sighting *face)
{
	const struct track *track = &passage->tracks[face->at.camera];
	const struct face_box from = track->place, to = face_box_of(&face->at.face);
	const float way = hypotf(to.x - from.x + (to.width - from.width) / 2,
				 to.y - from.y + (to.height - from.height) / 2);

	if (passage->terms.pack != frame->terms->pack || !track->latest_frame ||
	    llabs(track->place_ms - face->at.captured_ms) > PLACE_MS ||
	    !sighting_goes_by_place(face, passage))
		return -INFINITY;
	return PLACE_REACH -
	       (way + fabsf(to.height - from.height)) / fmaxf(fminf(to.height, from.height), 1);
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
		pack_link_margin(passage->terms.pack, own->recognisability, other->recognisability);

	return !frame->neighbourhoods.n ||
	       score - neighbourhoods_deduct(&frame->neighbourhoods, score, &faces[0], &faces[1]) >=
		       passage->terms.link;
}

/* An unread face counts as too small here: it neither begins a passage nor looks for one. */
static bool sighting_is_followed(const struct sighting *face)
{
	return !face->is_outside && face->finding != BM_EFACESMALL;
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
	best_face->by_place = by_place;
	return true;
}

/* Returns the number of the passage whose place a face has taken, or 0. */
static uint64_t passages_find_predecessor(const struct passages *passages, const struct pack *pack,
					  const struct sighting *face)
{
	uint64_t number = 0, latest = 0;

	for (const struct passage *passage = passages->first; passage; passage = passage->next) {
		const struct track *track = &passage->tracks[face->at.camera];

		if (passage->evidence.faces && passage->terms.pack == pack &&
		    track->latest_frame > latest &&
		    llabs(track->latest_ms - face->at.captured_ms) <= PLACE_MS &&
		    sighting_overlap(face, track->place) >= PLACE_OVERLAP) {
			number = passage->number;
			latest = track->latest_frame;
		}
	}
	return number;
}

static int passages_begin(struct passages *passages, const struct sightings *frame,
			  struct sighting *face)
{
	struct passage *passage;

	face->passage = NULL;
	if (passages->n == WALK_MAX_PASSAGES)
		return BM_EBUSY;
	passage = face->passage = calloc(1, sizeof(*passage));
	if (!passage)
		return BM_ENOMEM;
	passage->number = ++passages->numbered;
	passage->terms = *frame->terms;
	passage->first_ns = frame->arrived_ns;
	passage->due_ns = frame->arrived_ns + passage->terms.within_ns;
	passage->predecessor = passages_find_predecessor(passages, passage->terms.pack, face);
	passage->evidence.bar = face->finding == BM_ENOTFRESH ? BM_ENOTFRESH : 0;
	passage->next = passages->first;
	passages->first = passage;
	passages->n++;
	return 0;
}

/* The face's passage is followed by a new one, with a template of its own. */
static int passages_renew(struct passages *passages, const struct sightings *frame,
			  struct sighting *face)
{
	struct passage *before = face->passage, *passage;
	int error = passages_begin(passages, frame, face);

	if (error)
		return error;
	passage = face->passage;
	passage->evidence.replaces = before->number;
	passage->evidence.searches = before->evidence.searches;
	passage->evidence.judged_faces = before->evidence.judged_faces;
	passage->evidence.liveness = before->evidence.liveness;
	passage->predecessor = before->predecessor;
	passage->doubted_faces = before->doubted_faces;
	passage->owed_faces = before->owed_faces;
	passage->best_recognisability = before->best_recognisability;
	passage->best_eye_distance = before->best_eye_distance;
	passage->has_new_frame = before->has_new_frame;
	memcpy(passage->tracks, before->tracks, sizeof(passage->tracks));
	before->is_replaced = true;
	/* The passage of a reflection that has gone must not attract the face any more. */
	for (struct passage *other = passages->first; other; other = other->next) {
		if (other->state == PASSAGE_ANSWERED && other->evidence.bar == BM_EOTHERFITS &&
		    !*other->name && !sightings_have(frame, other) &&
		    passage_fit_face(other, frame, face) >= 0)
			other->is_replaced = true;
	}
	return 0;
}

/* Notes a usable face that is clearly better than all before it, and lets these fade. */
static void passage_weigh_look(struct passage *passage, const struct sighting *face)
{
	const float gain = face->likeness.recognisability - passage->best_recognisability;
	const float eye_distance = face->at.face.eye_distance;
	const bool is_larger = passage->best_eye_distance < ENOUGH_EYE_DISTANCE &&
			       eye_distance > BETTER_SIZE * passage->best_eye_distance;

	if (*passage->name || (gain < BETTER_RECOGNISABILITY && !is_larger))
		return;
	passage->best_recognisability += fmaxf(gain, 0);
	passage->best_eye_distance = fmaxf(passage->best_eye_distance, eye_distance);
	passage->has_better_look = true;
	if (passage->mass <= FADED_WEIGHT)
		return;
	for (size_t i = 0; i < passage->terms.pack->dim; i++)
		passage->sum[i] *= FADED_WEIGHT / passage->mass;
	if (passage->second)
		fusion_fade(passage->second, FADED_WEIGHT / passage->mass);
	passage->mass = FADED_WEIGHT;
}

static bool passage_terms_differ(const struct passage_terms *a, const struct passage_terms *b)
{
	return a->revision != b->revision || strcmp(a->list, b->list) != 0 ||
	       strcmp(a->gallery, b->gallery) != 0;
}

bool passage_is_outdated(const struct passage *passage, const struct sightings *frame)
{
	const struct passage_evidence *evidence = &passage->evidence;

	if (passage->state != PASSAGE_ANSWERED || *passage->name)
		return false;
	if (evidence->bar)
		return evidence->bar == BM_EOTHERFITS && passage->alone >= WALK_ALONE_FRAMES;
	if (passage->was_unjudged)
		return passage_missing_faces(passage) <= 1;
	return passage->has_better_look || passage_terms_differ(&passage->terms, frame->terms) ||
	       (passage->failed_ns && frame->arrived_ns - passage->failed_ns >= RETRY_NS);
}

/* The face is the first in its passage's template. The poor faces before it cost no time. */
static int passages_adopt(struct passages *passages, const struct sightings *frame,
			  struct sighting *face)
{
	face->by_place = false;
	if (face->passage->state != PASSAGE_OPEN)
		return passages_renew(passages, frame, face);
	face->passage->due_ns = frame->arrived_ns + face->passage->terms.within_ns;
	return 0;
}

/* Gives a passage to a face that has none, or whose passage has an answer that is out of date. */
static int passages_provide(struct passages *passages, const struct sightings *frame,
			    struct sighting *face)
{
	int error = face->passage ? 0 : passages_begin(passages, frame, face);

	if (!error && face->by_place && sighting_makes_template(face))
		error = passages_adopt(passages, frame, face);
	if (error || face->finding)
		return error;
	passage_weigh_look(face->passage, face);
	return face->at.frame > face->passage->evidence.last.frame &&
			       passage_is_outdated(face->passage, frame)
		       ? passages_renew(passages, frame, face)
		       : 0;
}

static void passage_add_face(struct passage *passage, const struct sightings *frame,
			     const struct likeness *face, const struct model_view *second)
{
	const struct pack *pack = passage->terms.pack;
	const float uncertainty = pack_uncertainty(pack, face->recognisability);
	const float weight = 1 - (1 - LEAST_WEIGHT) * uncertainty;
	struct passage_evidence *evidence = &passage->evidence;
	struct likeness *own = &evidence->likeness;

	/* Poor faces resemble each other, and would lead a name over to somebody else. */
	if (*passage->name && uncertainty > 0)
		return;
	own->recognisability =
		(own->recognisability * passage->mass + face->recognisability * weight) /
		(passage->mass + weight);
	passage->mass += weight;
	passage->weight += weight;
	/* Without this memory, the first model searches alone. */
	if (second->pack && !passage->second)
		passage->second = calloc(1, sizeof(*passage->second));
	if (second->pack && passage->second)
		fusion_add(passage->second, second, weight);
	for (size_t i = 0; i < pack->dim; i++)
		own->embedding[i] = passage->sum[i] += weight * face->embedding[i];
	/* Faces that are alike never cancel out. */
	if (score_normalise(own->embedding, pack->dim))
		evidence->bar = BM_EFRAMES;
	pack_place(pack, pack->axes, own->embedding, &own->shares);
	memcpy(evidence->hashes[evidence->faces++ % POLICY_MAX_FRAMES], frame->hash,
	       AUDIT_HASH_LEN);
}

static bool sighting_has_attack_verdict(const struct sighting *face)
{
	return face->liveness.by_camera && face->liveness.result == LIVENESS_ATTACK;
}

/*
 * One "attack" of a camera bars the passage. The networks judge all its faces together. After a
 * narrow miss, further faces may lift the mean, but only until the passage's time is over.
 */
static void passage_judge(struct passage *passage, const struct sighting *face)
{
	struct passage_evidence *evidence = &passage->evidence;

	if (evidence->bar == BM_EATTACK)
		return;
	if (sighting_has_attack_verdict(face)) {
		evidence->liveness = face->liveness;
		evidence->bar = BM_EATTACK;
		return;
	}
	liveness_add(&evidence->liveness, &face->liveness);
	evidence->judged_faces += face->liveness.result >= LIVENESS_LIVE;
	if (!passage_looks_presented(passage))
		return;
	if (++passage->doubted_faces > WALK_DOUBTED_FACES || passage->last_ns >= passage->due_ns ||
	    attack_is_clear(evidence->liveness.score, evidence->liveness.threshold))
		evidence->bar = BM_EATTACK;
}

/*
 * A dark or blurred face is used if it looks live, and excused if it does not. So a poor print
 * could wait for three lucky frames, unless each excuse has to be made up for by a live face.
 */
static void passage_count_excuse(struct passage *passage, const struct sighting *face)
{
	if (!face->finding && passage->owed_faces)
		passage->owed_faces--;
	if (face->is_excused && passage->owed_faces < WALK_OWED_FACES)
		passage->owed_faces++;
}

/* Faces that looked presented keep a passage together, but nobody is searched by them. */
static void passage_forget_presented(struct passage *passage)
{
	passage->has_usable_face = true;
	passage->evidence.faces = 0;
	passage->mass = passage->weight = 0;
	memset(passage->sum, 0, sizeof(passage->sum));
}

static void passage_move(struct passage *passage, const struct sightings *frame,
			 struct sighting *face)
{
	struct track *track = &passage->tracks[face->at.camera];

	face->is_first = !track->latest_frame;
	if (frame->arrived_ns > passage->last_ns)
		passage->last_ns = frame->arrived_ns;
	/* A frame with fewer faces to read may have overtaken this one. */
	if (face->at.frame < track->latest_frame)
		return;
	track->latest_frame = face->at.frame;
	track->latest_ms = face->at.captured_ms;
	track->place = face_box_of(&face->at.face);
	if (face->continues) {
		track->unread_frame = face->at.frame;
		track->unread_ms = face->at.captured_ms;
	}
	/* Nobody with a covered face can carry a known person's passage on for long. */
	if (!face->by_place || !passage->evidence.faces)
		track->place_ms = face->at.captured_ms;
}

static void passage_take(struct passage *passage, const struct sightings *frame,
			 const struct sighting *face)
{
	struct passage_evidence *evidence = &passage->evidence;
	const bool counts = sighting_makes_template(face);

	if (face->at.frame > evidence->last.frame && (counts || !evidence->faces))
		evidence->last = face->at;
	if (face->is_repeated && frame->skips_repeats && evidence->faces &&
	    !sighting_has_attack_verdict(face))
		return;
	if (counts || face->finding == BM_ENOROOM)
		passage_judge(passage, face);
	passage_count_excuse(passage, face);
	if (!face->finding && !passage->has_usable_face)
		passage_forget_presented(passage);
	if (face->finding) {
		evidence->finding = face->finding;
		evidence->hint = face->hint;
	} else {
		passage->has_new_frame |= !face->is_repeated;
		passage->alone++;
	}
	if (counts && (!face->finding || !passage->has_usable_face))
		passage_add_face(passage, frame, &face->likeness, &face->second);
}

static void passage_bar_double(struct passage *passage)
{
	passage->had_double = true;
	passage->alone = 0;
	if (!passage->evidence.bar)
		passage->evidence.bar = BM_EOTHERFITS;
}

/* Two people in one frame who fit each other cannot be told apart in the next. */
static void passages_find_doubles(const struct sightings *frame)
{
	for (struct sighting *face = frame->faces; face < frame->faces + frame->n; face++) {
		for (struct sighting *other = frame->faces; other < frame->faces + frame->n;
		     other++) {
			if (other == face || face->finding || !face->passage || !other->passage ||
			    passage_fit_face(other->passage, frame, face) < 0)
				continue;
			passage_bar_double(face->passage);
			passage_bar_double(other->passage);
		}
	}
}

/* A passage that has its name needs no new answer when a double has gone. */
static int passage_doubt(struct passage *passage, const struct sighting *face)
{
	if (*passage->name && passage->evidence.bar == BM_EOTHERFITS &&
	    passage->alone >= WALK_ALONE_FRAMES)
		passage->evidence.bar = 0;
	if (face->finding || passage->evidence.bar)
		return face->finding ?: passage->evidence.bar;
	return passage_looks_presented(passage) ? BM_EATTACK : 0;
}

/* Two passages in one frame are two people, so neither can take over the other's name. */
static void passage_note_company(struct passage *passage, const struct sightings *frame)
{
	for (size_t i = 0; i < frame->n; i++) {
		if (frame->faces[i].passage &&
		    frame->faces[i].passage->number == passage->predecessor)
			passage->predecessor = 0;
	}
}

/* A face that looks presented is read until it is barred or looks live. */
static bool sighting_is_certain(const struct sighting *face, const struct sightings *frame)
{
	const struct passage_evidence *evidence = &face->passage->evidence;

	return !(face->by_place && evidence->faces) &&
	       (face->finding != BM_EATTACK || evidence->bar == BM_EATTACK) &&
	       !passage_fits_another(face->passage, frame, face);
}

static void passage_note_reading(const struct sighting *face, const struct sightings *frame)
{
	struct track *track = &face->passage->tracks[face->at.camera];

	if (face->continues) {
		track->unread++;
		return;
	}
	track->unread = 0;
	track->read_ms = face->at.captured_ms;
	track->is_certain = sighting_is_certain(face, frame);
}

/* If a reading finds somebody else at a passage's place, the unread frames may have shown them,
 * too. */
static void passages_note_successor(const struct passages *passages, const struct sightings *frame,
				    const struct sighting *face)
{
	for (struct passage *passage = passages->first; passage; passage = passage->next) {
		struct track *track = &passage->tracks[face->at.camera];

		if (track->latest_frame < frame->number &&
		    sighting_overlap(face, track->place) >= PLACE_OVERLAP)
			track->unread_frame = 0;
	}
}

/*
 * Returns whether unread frames have shown the person recently. If a reading has failed to confirm
 * them, the face has to be at the same place.
 */
static bool passage_is_bridged(const struct passages *passages, const struct sighting *face)
{
	const struct track *track = &face->passage->tracks[face->at.camera];
	const int64_t gap_ms = face->at.captured_ms - track->unread_ms;
	const bool has_stayed = sighting_overlap(face, track->place) >= PLACE_OVERLAP;

	if (!track->unread_frame)
		return false;
	if (track->unread_frame == passages->last_frames[face->at.camera])
		return has_stayed || gap_ms <= PLACE_MS;
	return llabs(gap_ms) <= PLACE_MS && (has_stayed || track->is_certain);
}

/*
 * Whether a face follows a gap in a passage: its camera has not seen the person for a second, and
 * has had a frame without them or shows the face elsewhere. No other camera has seen them since.
 */
static bool passage_is_broken(const struct passages *passages, const struct sighting *face)
{
	const struct glimpse *last = &face->passage->evidence.last;
	const int64_t gap_ms = face->at.captured_ms - last->captured_ms;

	return last->camera == face->at.camera && gap_ms > PLACE_MS && gap_ms < CLOCK_SET_MS &&
	       (passages->last_frames[last->camera] > last->frame ||
		sighting_overlap(face, face_box_of(&last->face)) < PLACE_OVERLAP) &&
	       !passage_is_bridged(passages, face);
}

/* Nobody inherits a name across a gap. */
static void passages_end_broken(const struct passages *passages, const struct sightings *frame)
{
	for (struct sighting *face = frame->faces; face < frame->faces + frame->n; face++) {
		if (face->passage && !face->continues && *face->passage->name &&
		    passage_is_broken(passages, face)) {
			face->passage->has_left = true;
			face->passage = NULL;
		}
	}
}

int passages_see(struct passages *passages, const struct sightings *frame)
{
	struct sighting *const end = frame->faces + frame->n;
	int error = 0;

	/* Unread faces come first, so that another face which matches their passage is a double. */
	for (struct sighting *face = frame->faces; face < end; face++)
		face->passage = passages_find(passages, face->continues);
	while (passages_join_best(passages, frame, false))
		;
	passages_end_broken(passages, frame);
	if (frame->number > passages->last_frames[frame->camera])
		passages->last_frames[frame->camera] = frame->number;
	while (passages_join_best(passages, frame, true))
		;
	for (struct sighting *face = frame->faces; face < end; face++) {
		if (!error && sighting_is_followed(face))
			error = passages_provide(passages, frame, face);
		if (face->passage)
			passage_move(face->passage, frame, face);
		if (face->passage && !face->continues)
			passage_take(face->passage, frame, face);
	}
	passages_find_doubles(frame);
	for (struct sighting *face = frame->faces; face < end; face++) {
		face->doubt = face->passage ? passage_doubt(face->passage, face) : face->finding;
		if (face->passage) {
			passage_note_reading(face, frame);
			passage_note_company(face->passage, frame);
		}
		if (face->has_template)
			passages_note_successor(passages, frame, face);
	}
	return error;
}
