/*
 * Passages: the people in one lane, followed through its frames. It knows no calls and no locks.
 *
 * A face that can be read belongs to the passage whose template it matches, strictly, from
 * whichever camera; only such faces are added to a template. Any other face may continue a passage
 * by its place in the same camera's last frames. Whatever belongs to none begins one, so that a
 * mistake costs a second answer, and not a person without one.
 */
#ifndef SERVICE_WALK_PASSAGES_H
#define SERVICE_WALK_PASSAGES_H

#include "biomatch/v1/common.pb-c.h"
#include "service/decide/neighbourhood.h"
#include "service/decide/search.h"

#define WALK_MAX_CAMERAS  16
#define WALK_MAX_PASSAGES 256

/* What a passage is searched under: from the request of its first frame. */
struct passage_terms {
	char purpose[64 + 1], gallery[GALLERY_NAME_MAX + 1], list[SEARCH_LIST_MAX + 1];
	const struct pack *pack;
	unsigned searches; /* that it may have */
	int64_t within_ns;
	float link; /* the score at which two faces are one person */
};

/* A template, with what its scores need. */
struct likeness {
	float recognisability;
	struct pack_shares shares;
	float embedding[PACK_MAX_DIM];
};

/* A face at one moment. */
struct glimpse {
	size_t camera;
	uint64_t frame;
	int64_t captured_ms; /* by that camera's clock */
	struct face_found face;
};

/* What a search of a passage goes by, and what its answer says. */
struct evidence {
	unsigned faces; /* in the template; with 0 there is none */
	struct likeness likeness;
	uint8_t hashes[POLICY_MAX_FRAMES][AUDIT_HASH_LEN]; /* of the last frames with these */
	struct glimpse last;
	int finding; /* of its last face that could not be used */
	Biomatch__V1__HintKind hint;
	int bar; /* why it cannot be named, whatever a search finds; 0 for nothing */
};

enum passage_state { PASSAGE_OPEN, PASSAGE_SEARCHED, PASSAGE_ANSWERED };

struct passage {
	struct passage *next;
	uint64_t number;
	struct passage_terms terms;
	enum passage_state state;
	unsigned searches;         /* that it has had */
	int64_t first_ns, last_ns; /* when frames of it arrived */
	struct evidence evidence;
	float weight, sum[PACK_MAX_DIM]; /* of the faces in its template */
	/* In each camera. The time is that of the last face which vouches for the place. */
	struct glimpse places[WALK_MAX_CAMERAS];
	char name[GALLERY_SUBJECT_MAX + 1]; /* that it was given; "" for none */
};

struct passages {
	struct passage *first;
	size_t n;
	uint64_t numbered;
};

/* A face of a frame. */
struct sighting {
	struct glimpse at;
	bool has_template;
	struct likeness likeness;
	int finding; /* why it cannot be used; 0 for a face that can */
	Biomatch__V1__HintKind hint;

	/* What came of it. The passage is valid as long as the caller keeps others away. */
	struct passage *passage; /* NULL for a face that is too small */
	bool by_place, is_first; /* the latter: of this passage in this camera */
};

/* One frame. */
struct sightings {
	const struct passage_terms *terms;
	const uint8_t *hash;
	int64_t arrived_ns;
	struct sighting *faces;
	size_t n;                             /* FACE_MAX_EACH at most */
	struct neighbourhoods neighbourhoods; /* of the gallery */
};

void likeness_init(struct likeness *likeness, const struct pack *pack, const float *embedding,
		   float recognisability);

/* Gives each face its passage. BM_EBUSY where there are too many, BM_ENOMEM. */
int passages_see(struct passages *passages, const struct sightings *frame) BM_MUST_CHECK;
/* Whether an open passage is to be searched now; *is_last: and answered, whatever is found. */
bool passage_is_due(const struct passage *passage, int64_t now_ns, bool closing, bool *is_last);
/* Whether a search that finds nobody means that the person is not there to be found. */
bool evidence_is_good(const struct evidence *evidence, const struct pack *pack);
/* Gives a passage a name. Returns 0, or why it cannot have it. */
int passages_name(struct passages *passages, struct passage *passage, const char *name,
		  int64_t now_ns);
/*
 * Frees those that are answered and no longer needed; when closing, all once all are answered.
 * Returns when the next one is due or can be freed.
 */
int64_t passages_tidy(struct passages *passages, int64_t now_ns, bool closing);

#endif
