/*
 * Seeded scenes of drawn people who approach, cross, hide each other, wear masks, follow closely
 * and carry prints. Searches take some frames, and sometimes fail. Settled places stay unread.
 */
#include "service/endpoints/walk/questions.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdlib.h>

#include "base/clock.h"

#define SCENES   2000
#define PEOPLE   5 /* each is an axis; the even ones are registered */
#define FRAMES   40
#define PASSAGES (PEOPLE * FRAMES + 1)

static const struct pack pack = {.dim = 32};

struct walker {
	float x, pace, width;
	unsigned from, masked_from, masked_until;
	bool is_print;
	bool is_barred; /* the camera has called the print an attack */
};

struct scene {
	unsigned seed, frame, unread;
	struct passage_terms terms;
	struct passages passages;
	struct walker people[PEOPLE];
	/* By a passage's number. Sets of people have a bit for each. */
	struct {
		unsigned first, unmarked; /* the former: who began its template */
		int name;                 /* plus 1 */
		struct passage_evidence searched;
		bool is_last, was_barred; /* the latter: an unmarked face had looked like a print
					     before */
	} log[PASSAGES];
};

static unsigned draw(struct scene *scene, unsigned below)
{
	return (unsigned)rand_r(&scene->seed) % below;
}

static int64_t now_ns(const struct scene *scene)
{
	return scene->frame * (CLOCK_NS_PER_SEC / 10);
}

static void begin(struct scene *scene)
{
	scene->terms = (struct passage_terms){.pack = &pack,
					      .searches = 1 + draw(scene, 3),
					      .live_faces = 3 * draw(scene, 2),
					      .within_ns = (1 + draw(scene, 3)) * CLOCK_NS_PER_SEC,
					      .link = 0.5f};
	for (struct walker *one = scene->people; one < scene->people + PEOPLE; one++) {
		*one = (struct walker){.x = (float)draw(scene, 500), .width = 60};
		one->pace = (float)draw(scene, 31) - 15;
		one->from = draw(scene, FRAMES / 2);
		one->masked_from = draw(scene, 2) * draw(scene, FRAMES);
		one->masked_until = one->masked_from + draw(scene, 2) * draw(scene, FRAMES);
		one->is_print = scene->terms.live_faces && !draw(scene, 4);
	}
}

/* Whoever came earlier is nearer. */
static bool is_visible(const struct scene *scene, const struct walker *one)
{
	for (const struct walker *other = scene->people; other < scene->people + PEOPLE; other++) {
		if (other->from < one->from && scene->frame < other->from + FRAMES / 2 &&
		    fabsf(other->x - one->x) < other->width / 2)
			return false;
	}
	return scene->frame > one->from && scene->frame < one->from + FRAMES / 2;
}

/* Now and then an honest face is just below the threshold. */
static struct liveness judge(struct scene *scene, const struct walker *one)
{
	const bool by_camera = one->is_print && !draw(scene, 6);
	const float score =
		one->is_print ? (draw(scene, 3) ? 0.6f : 0.1f) : (draw(scene, 8) ? 0.9f : 0.4f);

	return (struct liveness){.result = scene->terms.live_faces && (by_camera || score < 0.5f)
						   ? LIVENESS_ATTACK
						   : LIVENESS_LIVE,
				 .score = score,
				 .threshold = 0.5f,
				 .by_camera = by_camera};
}

/* All masked faces look the same. */
static void look(struct scene *scene, int who, struct sighting *face)
{
	struct walker *one = &scene->people[who];
	const bool is_masked = scene->frame >= one->masked_from && scene->frame < one->masked_until;

	memset(face, 0, sizeof(*face));
	face->at.frame = scene->frame;
	face->at.captured_ms = now_ns(scene) / CLOCK_NS_PER_MS;
	face->at.face = (struct face_found){.x = one->x,
					    .width = one->width,
					    .height = one->width,
					    .eye_distance = 0.4f * one->width};
	face->has_template = true;
	face->likeness.embedding[is_masked ? PEOPLE : who] = 0.8f;
	face->likeness.embedding[PEOPLE + 1 + who * 4 + (int)draw(scene, 4)] = 0.6f;
	if (is_masked)
		face->finding = BM_EUNRECOGNISABLE;
	else
		face->liveness = judge(scene, one);
	if (face->liveness.result == LIVENESS_ATTACK)
		face->finding = BM_EATTACK;
	one->is_barred |= face->liveness.by_camera;
}

/* Does what the worker and frame.c do. A camera's "attack" has every face read. */
static void leave_unread(struct scene *scene, const struct sightings *frame)
{
	static struct sighting read[PEOPLE];
	struct questions questions = {0};
	struct face_box boxes[PEOPLE] = {0};

	for (size_t i = 0; i < frame->n; i++) {
		if (frame->faces[i].liveness.by_camera)
			return;
		read[i] = frame->faces[i];
		boxes[i] = face_box_of(&read[i].at.face);
	}
	questions_list(&scene->passages, frame, now_ns(scene) / CLOCK_NS_PER_MS, &questions);
	for (size_t i = 0; i < frame->n; i++) {
		const uint32_t place = face_lane_find_place(&questions.lane, boxes, frame->n, i);

		if (place)
			frame->faces[i] =
				(struct sighting){.at = read[i].at,
						  .continues = questions.passages[place - 1],
						  .finding = BM_EFACESMALL};
	}
	if (questions_are_reopened(&scene->passages, frame))
		memcpy(frame->faces, read, frame->n * sizeof(*read));
}

static void show(struct scene *scene)
{
	static const uint8_t hash[AUDIT_HASH_LEN];
	static struct sighting faces[PEOPLE];
	struct sightings frame = {.terms = &scene->terms,
				  .hash = hash,
				  .number = scene->frame,
				  .arrived_ns = now_ns(scene),
				  .faces = faces};
	int who[PEOPLE];

	for (int i = 0; i < PEOPLE; i++) {
		struct walker *one = &scene->people[i];

		one->x += one->pace;
		one->width *= scene->frame > one->from ? 1.04f : 1;
		if (!is_visible(scene, one))
			continue;
		who[frame.n] = i;
		look(scene, i, &faces[frame.n++]);
	}
	leave_unread(scene, &frame);
	assert_int_equal(passages_see(&scene->passages, &frame), 0);
	for (size_t i = 0; i < frame.n; i++) {
		const uint64_t number = faces[i].passage->number;

		scene->unread += faces[i].continues != 0;
		assert_true(faces[i].doubt || !faces[i].continues);
		if (!scene->log[number].first && faces[i].passage->evidence.faces)
			scene->log[number].first = 1u << who[i];
		scene->log[number].unmarked |= faces[i].doubt ? 0 : 1u << who[i];
		scene->log[number].was_barred |= !faces[i].doubt && scene->people[who[i]].is_barred;
	}
}

static void end_search(struct scene *scene, struct passage *passage)
{
	const struct passage_evidence *searched = &scene->log[passage->number].searched;
	const int error = draw(scene, 20) ? 0 : BM_EBUSY;
	int *name = &scene->log[passage->number].name;

	for (int who = 0; !error && !searched->bar && who < PEOPLE; who += 2) {
		const char subject[] = {(char)('a' + who), 0};

		if (searched->likeness.embedding[who] < 0.5f ||
		    passages_name(&scene->passages, passage, subject, now_ns(scene)))
			continue;
		*name = who + 1;
		assert_false(scene->people[who].is_barred);
		assert_true(searched->judged_faces >= scene->terms.live_faces);
		assert_true(!scene->terms.live_faces || searched->liveness.score >= 0.5f);
	}
	passage_end_search(passage, error || *name || scene->log[passage->number].is_last, error,
			   now_ns(scene));
}

static void search(struct scene *scene, bool closing)
{
	for (struct passage *passage = scene->passages.first; passage; passage = passage->next) {
		if (passage->state == PASSAGE_OPEN &&
		    passage_is_due(passage, now_ns(scene), closing,
				   &scene->log[passage->number].is_last))
			passage_begin_search(passage, &scene->log[passage->number].searched);
		if (passage->state == PASSAGE_SEARCHED && draw(scene, 2))
			end_search(scene, passage);
	}
	passages_tidy(&scene->passages, now_ns(scene), closing);
}

static void no_scene_hands_on_a_name(void **state)
{
	static struct scene scene;
	unsigned named = 0, unread = 0;

	(void)state;
	for (unsigned seed = 0; seed < SCENES; seed++) {
		memset(&scene, 0, sizeof(scene));
		scene.seed = seed;
		begin(&scene);
		for (scene.frame = 1; scene.frame <= FRAMES; scene.frame++) {
			show(&scene);
			search(&scene, false);
		}
		unread += scene.unread;
		while (scene.passages.n)
			search(&scene, true);
		for (uint64_t i = 1; i <= scene.passages.numbered; i++) {
			const unsigned who = 1u << scene.log[i].name >> 1;

			if (who && (scene.log[i].first != who || scene.log[i].unmarked != who))
				fail_msg("scene %u hands on a name in passage %u", seed,
					 (unsigned)i);
			assert_false(who && scene.log[i].was_barred);
			named += who != 0;
		}
	}
	/* Three people of each scene are registered. */
	assert_in_range(named, SCENES, 4 * SCENES);
	assert_in_range(unread, SCENES, SCENES * FRAMES);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(no_scene_hands_on_a_name)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
