/* What the files of the staging share: its state, and the job that carries one picture. */
#ifndef SERVICE_MODELS_STAGING_JOB_H
#define SERVICE_MODELS_STAGING_JOB_H

#include <pthread.h>
#include <sys/queue.h>

#include "service/matching/decide/frames.h"
#include "service/matching/rates/rate_counts.h"
#include "staging.h"

/* A job follows its encounter to this many subjects. The walk finds a kept picture beyond that. */
#define STAGING_OWNERS 8

LIST_HEAD(staging_jobs, staging_job);

struct staging {
	struct service *service;
	struct batch_pool *pool;
	atomic_bool is_staged; /* a model of the configured pack */

	/* These belong to the walk's thread. */
	struct gallery_place_in_images place;
	int64_t walk_began_ns;
	int64_t walk_began_ms; /* 0 after a failure, which has left a picture untried */

	pthread_mutex_t lock; /* all below */
	pthread_cond_t idle;
	struct staging_jobs under_way;
	size_t bytes; /* of their pictures */
	bool ends;
	unsigned writing; /* the jobs that the writer has */
	unsigned walkers; /* the jobs of the walk */
	int walk_error;   /* of one of them */
	struct staging_trial trials[STAGING_CLASSES];
	size_t n_trials;
	struct rates_cell claims[2]; /* by the first model and by the second */
};

/* A picture on its way to a template. */
struct staging_job {
	struct batch_item item;
	struct writer_job write;
	struct staging *staging;
	LIST_ENTRY(staging_job) link;
	/*
	 * A new reference may get another row or subject while it waits. So the job has the
	 * subjects that it may have moved to, and knows it by the first model's template. Other
	 * jobs have none.
	 */
	struct staging_owner {
		char gallery[GALLERY_NAME_MAX + 1], subject[GALLERY_SUBJECT_MAX + 1];
	} owners[STAGING_OWNERS];
	unsigned n_owners; /* under the lock */
	const struct pack *first_pack;
	float first[PACK_MAX_DIM];
	bool is_walker;            /* has a kept picture */
	struct policy_ref *policy; /* keeps the purpose; of a verification, else NULL */
	const struct policy_purpose *purpose;
	uint64_t compared;
	int64_t max_reference_age_ms;
	struct rate_sample trial; /* by the first model, which counts as this kind */
	struct rate_store_kind kind;
	struct gallery_unstaged about; /* encounter "" where none is to be staged */
	uint8_t *data;                 /* the pictures, of a job that is no walker */
	struct arena arena;            /* of a walker's picture */
	/* The parts of about.picture, each with the face that the first model has used. */
	struct staging_frame {
		size_t len;
		struct face_region region;
		unsigned weight;
	} frames[POLICY_MAX_FRAMES];
	unsigned n_frames, n_unread;
	struct face_report report;
	struct fusion fusion;
	struct model_view view; /* of all frames */
};

/* A job that is the staging's; the caller has made sure that it is to begin. */
struct staging_job *staging_new(struct staging *staging, size_t bytes, size_t limit);
/* Once the staging ends, nothing may come to the pool any more. */
void staging_submit(struct staging_job *job);
/* The last touch of a job. */
void staging_finish(struct staging_job *job, int error);
/* A reference has not got its template. If its picture is kept, the next walk finds it. */
void staging_miss(struct staging *staging);
/* Also finds out whether the encounter that was matched still wants a template. */
void staging_judge(struct staging_job *job);

#endif
