/*
 * One population: the people of a gallery, those of them who matched lately at a class of
 * endpoints, or the faces that a purpose has seen. For this folder alone.
 */
#ifndef SERVICE_STRICTNESS_POPULATION_H
#define SERVICE_STRICTNESS_POPULATION_H

#include "seen.h"
#include "store/gallery/changed.h"

enum population_kind { POPULATION_GALLERY, POPULATION_CLASS, POPULATION_SEEN };

/* What the calls read is written under the lock of all populations, by the thread that surveys. */
struct population {
	struct population *next, **link; /* the latter points to this one */
	struct population *next_in_bucket;
	enum population_kind kind;
	char name[64]; /* of the class or the purpose; "" for a gallery */
	const struct pack *pack;
	struct gallery_info gallery; /* as it was surveyed; zeroed for seen faces */
	struct survey survey;
	struct neighbourhood *neighbourhood; /* NULL for a class, and with too few people */

	/* Of a gallery, for that thread alone: the sample, and the store when it was last checked.
	 */
	struct gallery_member *members; /* as in the neighbourhood; zeroed for one who has left */
	size_t n_members;
	uint64_t members_sum, rows_sum;
	int64_t listed_ms;
	bool has_changed; /* since then */

	struct saved_survey
		*unsaved; /* NULL, or the survey that the store is to get; under the lock */

	struct seen *seen;

	/* Of a class; calls write these under the lock. */
	uint64_t newcomers; /* since the survey */
	uint64_t places[];  /* one more than the row of each person, who has one place; 0 for nobody
			     */
};

struct populations {
	struct service *service;
	/* Any thread adds at the front. Only the one that surveys removes. */
	pthread_mutex_t lock;
	struct population *first;
	struct population *buckets[CHANGED_BUCKETS]; /* by the gallery's name */
	bool has_unsaved;                            /* false if no survey is unsaved */

	atomic_bool is_due[CHANGED_BUCKETS]; /* the buckets that the next step looks at */
	/* These two belong to the thread that surveys. */
	struct changed_walk walk;
	struct policy_ref *policy; /* under which the galleries were added */
};

/* gallery is NULL for seen faces. NULL when memory is out. */
struct population *population_new(enum population_kind kind, const char *name,
				  const struct pack *pack, const struct gallery_info *gallery);
void population_free(struct population *one);
/* A gallery that is made anew, or gets another model, has another set. */
bool population_is_of(const struct population *one, const struct gallery_info *gallery);
/* Whether a purpose's decisions are about these people, whatever its calibration. */
bool population_concerns(const struct population *one, const struct policy_purpose *purpose);

/* At a start: takes the saved survey of a gallery, if it has one that still applies. */
void population_resume(struct populations *all, struct population *one);
/* Surveys it if that is due. BM_ENOGALLERY if its gallery or its model is gone. */
int population_refresh(struct populations *all, struct population *one) BM_MUST_CHECK;

#endif
