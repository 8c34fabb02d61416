/*
 * The pictures and templates that a request brings, and what became of them.
 */
#ifndef SERVICE_CORE_INPUT_H
#define SERVICE_CORE_INPUT_H

#include "base/bytes.h"
#include "face/face.h"

/* A face as one model sees it. */
struct model_view {
	const struct pack *pack;
	const float *embedding;
	float recognisability;
};

enum probe_role {
	PROBE_CAPTURE, /* from a camera, or to be enrolled: held to what the purpose asks */
	PROBE_GIVEN, /* what a capture is compared with: held to the rules for portraits, if any */
};

/* From LIVENESS_LIVE on, the face was judged. */
enum liveness_result {
	LIVENESS_UNSEEN,
	LIVENESS_CAMERA_DOUBT,
	LIVENESS_NO_ROOM,
	LIVENESS_NO_COLOUR,
	LIVENESS_NO_VERDICT,   /* of a camera */
	LIVENESS_PACK_CHANGED, /* a worker has started with other networks than the daemon knows */
	LIVENESS_LIVE,
	LIVENESS_ATTACK
};

/* How live a face looked. */
struct liveness {
	enum liveness_result result;
	float score, threshold; /* of the networks */
	bool by_camera;         /* the camera's verdict counts, and the score is only recorded */
	unsigned frames;        /* that liveness_add has put together */
};

/* These two return the words of answers, audit entries and metrics. */
static inline const char *liveness_result_name(const struct liveness *liveness)
{
	static const char *const names[] = {"",           "camera_doubt", "too_close", "no_colour",
					    "no_verdict", "pack_changed", "live",      "attack"};

	return names[liveness->result];
}

static inline const char *liveness_judge_name(const struct liveness *liveness)
{
	return liveness->by_camera ? "camera" : "networks";
}

/* Why a capture is not fresh. */
enum fresh_cause {
	FRESH_OK,
	FRESH_SAME_PICTURE, /* as the reference of the same request */
	FRESH_COPY,         /* of a reference in a gallery */
	FRESH_SEEN_BEFORE,  /* at another endpoint */
	FRESH_FROZEN,       /* the endpoint sends it again and again */
};

/* One picture or template of a call. */
struct probe {
	struct probe *next; /* of the request */
	const char *field;  /* its path in the request */
	enum probe_role role;
	bool is_scene;         /* a portrait is to be cut out of it, and only that has to be good */
	bool is_cut;           /* it is that portrait */
	struct bytes picture;  /* of several frames the best one's, once they were looked at */
	struct bytes portrait; /* of that picture, if one was drawn to be stored */
	unsigned wanted;       /* of a picture beside its template: FACE_* */
	struct face_region region; /* of a picture, in which the main face is chosen */
	int64_t age_ms; /* of an enrolment that was sent late, by its time of capture; else 0 */
	struct bytes sealed;        /* a template's data */
	const char *model;          /* what the template says made it; its seal decides */
	const uint8_t *hash;        /* of what was looked at; NULL until it was */
	const uint8_t *early_hash;  /* the same, if same_request_digest has needed it before */
	struct face_report *report; /* NULL for a template, and for a damaged picture */
	int damage;                /* 0, or BM_E* of a picture that is empty or cannot be decoded */
	enum face_verdict verdict; /* of a capture's camera */
	struct liveness liveness;
	bool is_clear_attack;   /* by its camera, or far below the threshold */
	enum fresh_cause stale; /* with the finding BM_ENOTFRESH */
	const float *embedding; /* NULL where finding is set */
	float recognisability;  /* of the embedding, 0..1 */
	/* By the second model, once it decides; all zeros where it saw no such face. */
	struct model_view second;
	struct face_report *second_report; /* of one picture; NULL until that model has read it */
	struct model_view glimpse;         /* of a capture that was looked at only for its case */
	int finding;                       /* 0, or BM_E* of the face */
	int shortfall;        /* the finding of a poor picture that is compared all the same */
	struct probe *frames; /* of a probe of several; the rest is then what they make */
	size_t n_frames;
	size_t n_unread;       /* frames after those, which were not needed and have only a hash */
	unsigned weight;       /* of a frame that was used */
	uint32_t document_sum; /* tells travellers apart; 0 until travellers/ has needed it */
};

/* Returns a probe's face by the call's pack, also if it is referred. It may have no embedding. */
static inline struct model_view probe_face(const struct pack *pack, const struct probe *probe)
{
	const struct face_report *report = probe->report;

	if (probe->embedding)
		return (struct model_view){pack, probe->embedding, probe->recognisability};
	if (!report || report->finding)
		return probe->glimpse;
	return (struct model_view){pack, report->embedding, report->recognisability};
}

/* Points to the frames of a probe, or to the probe itself, and returns their number. */
static inline size_t probe_pictures(const struct probe *probe, const struct probe **first)
{
	*first = probe->n_frames ? probe->frames : probe;
	return probe->n_frames ? probe->n_frames : 1;
}

#endif
