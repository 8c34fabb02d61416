/*
 * Subjects and their encounters, templates, holds and pictures, as a snapshot has them.
 * Threads, errors and ownership are as gallery.h states them.
 */
#ifndef STORE_GALLERY_GALLERY_SUBJECTS_H
#define STORE_GALLERY_GALLERY_SUBJECTS_H

#include "gallery_store.h"

/* The facts of one encounter; strings end with NUL. */
struct gallery_encounter {
	char id[GALLERY_ENCOUNTER_MAX + 1];
	char type[GALLERY_TYPE_MAX + 1];
	char site[GALLERY_SITE_MAX + 1];
	int64_t captured_ms, expires_ms, enrolled_ms;
	float recognisability; /* of its template, 0..1; 0 where it is not known */
	bool inactive;         /* set aside: neither compared nor found */
	bool has_image;        /* its picture is kept; told, not taken */
};

/* A subject's encounters, oldest first. */
struct gallery_subject {
	size_t n;
	struct gallery_encounter *encounters;
	bool is_held; /* a legal hold stands: nothing of it is erased */
};

/* A legal hold. */
struct gallery_hold {
	char matter[GALLERY_MATTER_MAX + 1]; /* the case or order that it is for */
	int64_t placed_ms;
};

/*
 * Whether a template of another picture would do for an encounter: it has no staged one, and its
 * own picture is not kept.
 */
bool gallery_wants_staged(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			  const char *subject, const char *encounter);

/* An encounter whose picture is kept and that has no staged template yet; to be wiped. */
struct gallery_unstaged {
	char gallery[GALLERY_NAME_MAX + 1];
	char subject[GALLERY_SUBJECT_MAX + 1];
	char encounter[GALLERY_ENCOUNTER_MAX + 1];
	uint64_t row;         /* of its reference */
	struct bytes picture; /* in the arena */
};
/* Where a walk through kept pictures stands; zeroed at its beginning. */
struct gallery_place_in_images {
	uint8_t key[4 + KEYS_PSEUDONYM_LEN + GALLERY_ENCOUNTER_MAX];
	size_t len;
};
/*
 * The next one of the walk. BM_ENOIMAGE at its end; BM_EBUSY after some that were passed over, and
 * there may be more behind them.
 */
int gallery_next_unstaged(struct gallery_snapshot *snapshot, struct gallery_place_in_images *place,
			  struct arena *arena, struct gallery_unstaged *out) BM_MUST_CHECK;

/* An encounter without a staged template, with a picture or not; to be wiped. */
struct gallery_leftover {
	char subject[GALLERY_SUBJECT_MAX + 1];
	struct gallery_encounter encounter;
	bool is_damaged; /* its picture is kept, but fails its checksum */
	bool is_covered; /* the subject has a staged template in use */
	bool is_held;
};
#define GALLERY_LEFTOVERS (4 * GALLERY_MAX_ENCOUNTERS)
struct gallery_leftovers {
	uint8_t from[KEYS_PSEUDONYM_LEN]; /* the next page begins here; all zeros at first */
	bool has_more;
	size_t n;
	struct gallery_leftover list[GALLERY_LEFTOVERS];
};
/* Reads the next page. It looks at a limited number of subjects, so a page may be empty. */
int gallery_list_leftovers(struct gallery_snapshot *snapshot, const struct gallery_info *staged,
			   int64_t now_ms, struct gallery_leftovers *page) BM_MUST_CHECK;

int gallery_subject(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		    const char *subject, struct arena *arena,
		    struct gallery_subject *out) BM_MUST_CHECK;

/* A subject by its ids, in an arena: to be wiped. */
struct gallery_listed {
	char *id, **encounters; /* oldest first */
	size_t n;
	int64_t newest_ms; /* the latest capture among them */
};
/*
 * Up to max subjects that come after the given one ("" for the first), whether that is still there
 * or not. Their order is the gallery's own.
 */
int gallery_list_subjects(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			  const char *after, struct arena *arena, struct gallery_listed *out,
			  size_t max, size_t *n) BM_MUST_CHECK;
/*
 * Shows only the ids of the same subjects, in the same order, which is much faster. It ends when
 * visit returns anything but 0, and returns that.
 */
int gallery_each_id(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		    const char *after, int (*visit)(void *ctx, const char *id),
		    void *ctx) BM_MUST_CHECK;

/*
 * The template of an encounter as the model gave it, also of one that is inactive or expired. This
 * function and the next return BM_ENOREFERENCE if a staged set lacks a template that they need.
 */
int gallery_template(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		     const char *subject, const char *encounter, float *out,
		     struct gallery_encounter *facts) BM_MUST_CHECK;
/*
 * The templates of a subject that are in use, fused into one, which is as recognisable as they are
 * on average. BM_ENOREFERENCE; BM_EEXPIRED where all have expired.
 */
int gallery_template_fused(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			   const char *subject, int64_t now_ms, float *out,
			   float *recognisability) BM_MUST_CHECK;

/* A reference to search with; to be wiped. */
struct gallery_reference {
	char subject[GALLERY_SUBJECT_MAX + 1];
	char encounter[GALLERY_ENCOUNTER_MAX + 1];
	uint64_t row;
	float recognisability;
	float *embedding; /* as it is stored, in the arena: for a search with from_reference */
};
/*
 * Up to max references that are in use, GALLERY_MAX_SEARCHES at most, from a row on, in the order
 * of their rows; fewer at the gallery's end. A reference that is moved gets a later row, so a walk
 * in steps meets each one that was there from its beginning to its end.
 */
int gallery_references_from(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			    uint64_t row, int64_t now_ms, struct arena *arena,
			    struct gallery_reference *out, size_t max, size_t *n) BM_MUST_CHECK;

/* The legal holds on a subject, oldest first; their matters are to be wiped. BM_ENOREFERENCE. */
int gallery_holds(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		  const char *subject, struct gallery_hold out[GALLERY_MAX_HOLDS],
		  size_t *n) BM_MUST_CHECK;

/*
 * The picture that is kept of an encounter, in the arena. BM_ENOREFERENCE, BM_ENOENCOUNTER,
 * BM_ENOIMAGE.
 */
int gallery_image(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		  const char *subject, const char *encounter, struct arena *arena,
		  struct bytes *out) BM_MUST_CHECK;

/* A subject with what is held of it but its pictures, its templates as the model gave them. */
struct gallery_dumped {
	char id[GALLERY_SUBJECT_MAX + 1];
	size_t n, n_holds;
	const struct gallery_encounter *encounters; /* oldest first */
	const float *templates;                     /* n x dim */
	struct gallery_hold holds[GALLERY_MAX_HOLDS];
};
/*
 * Shows every subject of a gallery, until visit gives an error, which is given back. What
 * it is shown is wiped behind it. Marks of subjects that have expired are not shown: nobody
 * knows their ids.
 */
int gallery_dump(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		 int (*visit)(void *ctx, const struct gallery_dumped *subject),
		 void *ctx) BM_MUST_CHECK;

#endif
