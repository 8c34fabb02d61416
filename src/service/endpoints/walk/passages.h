/*
 * Passages: the people in one lane, followed through its frames. It knows no calls and no locks.
 *
 * A face that can be read belongs to the passage whose template it matches, strictly, from
 * whichever camera, or it begins one. Any other face may continue a passage by its place in the
 * same camera's last frames, and is marked. So a mistake costs a second answer, and this holds:
 *
 *   Every sighting of a passage with a name has matched its template, or has a doubt.
 *
 * A person usually comes into view with faces that cannot be used. Their passage has no template,
 * and so no name to inherit. The first usable face at its place gives it the template.
 *
 * A face that was left unread (questions.h) always has a doubt. It keeps its passage in view, and
 * adds nothing to the evidence.
 *
 * A look-alike matches the template, too. So a person with a name who was out of sight has left,
 * and the face is searched anew.
 *
 * passages.c follows the faces, and begins a new passage when an answer is out of date. answers.c
 * says when a passage is searched, and whether it may have a name.
 */
#ifndef SERVICE_WALK_PASSAGES_H
#define SERVICE_WALK_PASSAGES_H

#include "biomatch/v1/common.pb-c.h"
#include "face/lane.h"
#include "service/matching/decide/frames.h"
#include "service/matching/decide/neighbourhood.h"
#include "service/matching/decide/search.h"

#define WALK_MAX_CAMERAS  16
#define WALK_MAX_PASSAGES 256
/* A double has gone once the face was seen alone in so many frames in a row. */
#define WALK_ALONE_FRAMES 3
/* However long decide_within is, a passage may look presented for at most this many faces. */
#define WALK_DOUBTED_FACES 60
/* The most live faces that a passage can owe for poor faces that did not look live. */
#define WALK_OWED_FACES 10

/* What a passage is searched under: from the request of its first frame. */
struct passage_terms {
	char purpose[64 + 1], gallery[GALLERY_NAME_MAX + 1], list[SEARCH_LIST_MAX + 1];
	uint64_t revision; /* of that list; 0 if it does not exist */
	const struct pack *pack;
	unsigned searches; /* that it may have */
	unsigned
		live_faces; /* judged ones that a search waits for; 0 if liveness decides nothing */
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

/* A passage in one camera. */
struct track {
	struct face_box place;
	int64_t place_ms;      /* the time of the last face that vouches for the place */
	uint64_t latest_frame; /* that showed the person; 0 for none */
	int64_t latest_ms;     /* the time of that frame */
	int64_t read_ms;       /* when the face was last read */
	unsigned unread;       /* frames since then */
	bool is_certain;       /* that reading left no question that the next frame could answer */
	uint64_t unread_frame; /* the latest in which the face was left unread; 0 for none */
	int64_t unread_ms;
};

/* What a search of a passage goes by, and what its answer says. */
struct passage_evidence {
	unsigned faces; /* in the template; with 0 there is none */
	struct likeness likeness;
	uint8_t hashes[POLICY_MAX_FRAMES][AUDIT_HASH_LEN]; /* of the last frames with these */
	struct glimpse last; /* once it has a template, of a face that has matched it */
	int finding;         /* of its last face that could not be used */
	Biomatch__V1__HintKind hint;
	int bar;           /* why it cannot be named, whatever a search finds; 0 for nothing */
	uint64_t replaces; /* the number of this face's passage before; 0 for none */
	/* With those of the passages before. */
	unsigned searches, judged_faces;
	struct liveness liveness;
};

enum passage_state { PASSAGE_OPEN, PASSAGE_SEARCHED, PASSAGE_ANSWERED };

struct passage {
	struct passage *next;
	uint64_t number;
	struct passage_terms terms;
	enum passage_state state;
	unsigned searches;         /* that it has had */
	unsigned counted;          /* by attempts_take_search; only its running search uses this */
	int64_t first_ns, last_ns; /* when frames of it arrived */
	int64_t due_ns;            /* when it is answered at the latest */
	uint64_t predecessor; /* the passage before it at its place, never seen beside it; or 0 */
	uint64_t naming;      /* 1 if it got the lane's first name, and so on */
	unsigned doubted_faces, owed_faces; /* see WALK_DOUBTED_FACES and WALK_OWED_FACES */
	struct passage_evidence evidence;
	struct fusion *second; /* its faces by a second model that decides; owned, or NULL */
	float weight;          /* of all its faces */
	float mass, sum[PACK_MAX_DIM]; /* of its template, in which poorer looks fade */
	float best_recognisability, best_eye_distance; /* that a better look has to exceed */
	bool has_better_look;                          /* than its searches have had */
	unsigned searched_faces;                       /* in the template at its last search */
	unsigned alone;                                /* frames since it had a double */
	bool had_double;
	bool has_usable_face; /* until then, its template is of faces that looked presented */
	bool has_new_frame;   /* one that the stream had not seen, also in the passages before */
	bool was_unjudged;    /* it was answered with too few judged faces */
	bool is_replaced;     /* it gets no more faces */
	bool has_left;        /* the same, but its name is remembered */
	int64_t failed_ns;    /* when it was answered with an error; 0 for never */
	struct track tracks[WALK_MAX_CAMERAS];
	char name[GALLERY_SUBJECT_MAX + 1]; /* that it was given; "" for none */
};

struct passages {
	struct passage *first;
	size_t n;
	uint64_t numbered;
	uint64_t namings;
	uint64_t last_frames[WALK_MAX_CAMERAS]; /* the latest number of each camera */
};

/* A face of a frame. */
struct sighting {
	struct glimpse at;
	bool is_outside;    /* of the camera's zone */
	bool is_repeated;   /* the stream has seen its pixels before */
	uint64_t continues; /* if it was left unread, the number of its place's passage; else 0 */
	bool has_template;
	struct likeness likeness;
	struct model_view second; /* only for searches; its pack may be NULL */
	int finding;              /* why it cannot be used; 0 for a face that can */
	Biomatch__V1__HintKind hint;
	struct liveness liveness;
	bool is_excused; /* it is poor, but would have been used if it had looked live */

	/* What came of it. The passage is valid as long as the caller keeps others away. */
	struct passage *passage; /* NULL for a face that is too small, or outside */
	bool by_place, is_first; /* the latter: of this passage in this camera */
	int doubt;               /* why a gate must not open for it; 0 for nothing */
};

/* One frame. */
struct sightings {
	const struct passage_terms *terms;
	const uint8_t *hash;
	size_t camera;
	uint64_t number;
	int64_t arrived_ns;
	struct sighting *faces;
	size_t n;                             /* FACE_MAX_EACH at most */
	struct neighbourhoods neighbourhoods; /* of the gallery */
	bool skips_repeats;                   /* a repeated face adds nothing to its passage */
};

void likeness_init(struct likeness *likeness, const struct pack *pack, const float *embedding,
		   float recognisability);

/* By how much a face exceeds the score at which it is the passage's person; below 0 it is not. */
float passage_fit(const struct passage *passage, const struct pack *pack,
		  const struct likeness *other);
bool passage_is_in_view(const struct passage *passage, int64_t now_ns);
/* Returns whether enough faces were judged, and their mean liveness is below the threshold. */
bool passage_looks_presented(const struct passage *passage);
/* Returns how many more faces have to be judged for liveness before a search. */
unsigned passage_missing_faces(const struct passage *passage);
/* Returns whether any face of the frame but this one matches the passage. */
bool passage_fits_another(const struct passage *passage, const struct sightings *frame,
			  const struct sighting *face);
/* Returns whether a usable face that matches an answered passage is owed a new answer. */
bool passage_is_outdated(const struct passage *passage, const struct sightings *frame);
/* Returns NULL if the lane has no passage of this number. */
struct passage *passages_find(const struct passages *passages, uint64_t number);
/* Gives each face its passage. BM_EBUSY where there are too many, BM_ENOMEM. */
int passages_see(struct passages *passages, const struct sightings *frame) BM_MUST_CHECK;

/* Whether an open passage is to be searched now; *is_last: and answered, whatever is found. */
bool passage_is_due(const struct passage *passage, int64_t now_ns, bool closing, bool *is_last);
/* A passage that is due is searched by this evidence, until passage_end_search. */
void passage_begin_search(struct passage *passage, struct passage_evidence *out);
/* Takes back an early search that the calibration cannot support. The passage keeps one search. */
void passage_put_off_search(struct passage *passage);
/* error is that of the search, which answers the passage; 0 for none. */
void passage_end_search(struct passage *passage, bool is_answered, int error, int64_t now_ns);
/* Whether a search that finds nobody means that the person is not there to be found. */
bool evidence_is_good(const struct passage_evidence *evidence, const struct pack *pack);
/*
 * Gives a passage a name. Returns 0, or why it cannot have it. If another passage has had the name
 * in the same crossing, this one replaces it.
 */
int passages_name(struct passages *passages, struct passage *passage, const char *name,
		  int64_t now_ns);
/*
 * Frees those that are answered and no longer needed; when closing, all once all are answered.
 * Returns when the next one is due or can be freed.
 */
int64_t passages_tidy(struct passages *passages, int64_t now_ns, bool closing);

#endif
