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

/* One picture or template of a call. */
struct probe {
	struct probe *next; /* of the request */
	const char *field;  /* its path in the request */
	enum probe_role role;
	struct bytes picture;       /* of several frames the best one's, once they were looked at */
	unsigned wanted;            /* of a picture beside its template: FACE_* */
	struct bytes sealed;        /* a template's data */
	const char *model;          /* what the template says made it; its seal decides */
	const uint8_t *hash;        /* of what was looked at; NULL until it was */
	struct face_report *report; /* NULL for a template */
	bool liveness_judged;
	const float *embedding; /* NULL where finding is set */
	float recognisability;  /* of the embedding, 0..1 */
	/* By the second model, once it decides; all zeros where it saw no such face. */
	struct model_view second;
	int finding;          /* 0, or BM_E* of the face */
	struct probe *frames; /* of a probe of several; the rest is then what they make */
	size_t n_frames;
	unsigned weight; /* of a frame that was used */
};

#endif
