#include "staging.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "match/score/score.h"
#include "service/core/ending.h"
#include "staging_job.h"
#include "store/gallery/faces.h"

/*
 * From one walk through the kept pictures to the next. Each walk looks again
 * at those that the second model cannot use, so after a long one there is more time to the next.
 */
#define STAGING_REST_MS      60000
#define STAGING_LONG_REST_MS 3600000
/* A picture with its memory. */
#define STAGING_ARENA (GALLERY_IMAGE_MAX + ((size_t)1 << 20))
/* A picture may wait for long; looking at it may not take so long. */
#define STAGING_ITEM_MS 120000
/* Storing rounds a template, but its product with the original stays above this. */
#define STAGING_SAME 0.9999f

static struct staging_job *staging_job_of(struct batch_item *item)
{
	return (void *)((char *)item - offsetof(struct staging_job, item));
}

static struct staging_job *staging_writing(struct writer_job *write)
{
	return (void *)((char *)write - offsetof(struct staging_job, write));
}

static void staging_free(struct staging_job *job)
{
	bytes_discard(job->data, job->about.picture.len);
	arena_deinit(&job->arena);
	policy_unref(job->policy);
	bytes_discard(job, sizeof(*job));
}

void staging_miss(struct staging *staging)
{
	jobs_wake(staging->service->jobs, &staging_walk_job);
}

static bool staging_is_gone(int error)
{
	return error == BM_ENOREFERENCE || error == BM_ENOENCOUNTER || error == BM_ENOGALLERY;
}

void staging_finish(struct staging_job *job, int error)
{
	struct staging *staging = job->staging;

	if (error && (job->is_walker || job->first_pack))
		staging_miss(staging);
	pthread_mutex_lock(&staging->lock);
	staging->bytes -= job->is_walker ? 0 : job->about.picture.len;
	staging->walkers -= job->is_walker;
	if (job->is_walker && error && !staging_is_gone(error))
		staging->walk_error = error;
	LIST_REMOVE(job, link);
	pthread_cond_broadcast(&staging->idle);
	pthread_mutex_unlock(&staging->lock);
	staging_free(job);
}

void staging_submit(struct staging_job *job)
{
	struct staging *staging = job->staging;
	int error = BM_EDRAIN;

	job->item = (struct batch_item){.priority = BATCH_BULK, .deadline_ns = CLOCK_FOREVER};
	pthread_mutex_lock(&staging->lock);
	if (!staging->ends)
		error = batch_pool_submit(staging->pool, &job->item);
	pthread_mutex_unlock(&staging->lock);
	if (error)
		staging_finish(job, error);
}

/* row is that of the reference, or 0 if the caller has checked the reference. */
static int staging_store(const struct staging_job *job, struct db_txn *txn, const char *gallery,
			 const char *subject, uint64_t row)
{
	const struct service_options *options = &job->staging->service->options;
	struct gallery_change change = {
		.kind = GALLERY_STAGE,
		.gallery = gallery,
		.subject = subject,
		.encounter = {.recognisability = job->view.recognisability},
		.embedding = job->view.embedding,
		.dim = options->staged->dim,
		.digest = options->staged->digest,
		.row = row,
		.now_ms = clock_wall_ms(),
	};
	struct gallery_outcome outcome;
	int error;

	strcpy(change.encounter.id, job->about.encounter);
	error = gallery_apply(options->store, txn, &change, &outcome);
	/* The walk or another node may have been faster. */
	return error == BM_EEXISTS ? 0 : error;
}

/* Stores the template if this subject has the job's reference, and not another of the same id. */
static int staging_store_for(struct staging_job *job, struct db_txn *txn,
			     const struct staging_owner *owner)
{
	const struct gallery_encounter *encounter;
	const size_t dim = job->first_pack->dim;
	struct gallery_faces has;
	float product;
	int error;

	arena_reset(&job->arena);
	error = gallery_faces(job->staging->service->options.store, txn, owner->gallery,
			      owner->subject, &job->arena, &has);
	if (error)
		return error == BM_ENOGALLERY ? 0 : error;
	encounter = gallery_faces_find(&has, job->about.encounter);
	if (!encounter || has.pack != job->first_pack)
		return 0;
	product = score_dot(job->first, has.templates + (size_t)(encounter - has.encounters) * dim,
			    dim);
	return product > STAGING_SAME ? staging_store(job, txn, owner->gallery, owner->subject, 0)
				      : 0;
}

/* Only the writer's thread adds owners to a job that was submitted, so this needs no lock. */
static int staging_apply(struct writer_job *write, struct gallery_store *store, struct db_txn *txn)
{
	struct staging_job *job = staging_writing(write);
	int error = 0;

	(void)store;
	if (!job->n_owners)
		return staging_store(job, txn, job->about.gallery, job->about.subject,
				     job->about.row);
	for (unsigned i = 0; !error && i < job->n_owners; i++)
		error = staging_store_for(job, txn, &job->owners[i]);
	return error;
}

static void staging_done(struct writer_job *write, int error)
{
	struct staging *staging = staging_writing(write)->staging;

	/* The model may have been dropped meanwhile. */
	if (error == BM_ENOTSTAGED)
		error = 0;
	if (error && !staging_is_gone(error) && error != BM_EDRAIN)
		log_warning("template_not_staged", "reason=%s", bm_error_reason(error));
	pthread_mutex_lock(&staging->lock);
	staging->writing--;
	pthread_mutex_unlock(&staging->lock);
	staging_finish(staging_writing(write), error);
}

static int staging_write(struct staging_job *job)
{
	struct staging *staging = job->staging;
	struct service *service = staging->service;
	struct db_room room;
	int error;

	/* What is left is for decisions, erasure and upkeep. */
	db_room(service->options.db, &room);
	if (!db_room_grows(&room))
		return BM_EFULL;
	job->write = (struct writer_job){.apply = staging_apply,
					 .done = staging_done,
					 .deadline_ns = CLOCK_FOREVER,
					 .shared = true};
	pthread_mutex_lock(&staging->lock);
	error = staging->ends ? BM_EDRAIN : writer_submit(service->options.writer, &job->write);
	staging->writing += !error;
	pthread_mutex_unlock(&staging->lock);
	return error;
}

/*
 * A reference's own picture was admitted already, however poor it is. A verification's capture has
 * to be good enough to stand in for it.
 */
static bool staging_is_reference(const struct staging_job *job)
{
	const struct pack_recognisability *gate = &job->view.pack->recognisability;

	return job->is_walker || job->first_pack || !gate->weights ||
	       job->view.recognisability >= gate->reference;
}

/*
 * Makes the view. Returns false if the second model can read no face: the job is passed over. In a
 * kept picture it chooses the main face by the same rule as the first model did (FACE_STORED).
 */
static bool staging_look(struct staging_job *job, struct faceworker *worker)
{
	const int64_t until_ns = clock_monotonic_ns() + STAGING_ITEM_MS / 2 * CLOCK_NS_PER_MS;
	const struct pack *pack = job->staging->service->options.staged;
	const uint8_t *data = job->about.picture.data;
	struct face_report *report = &job->report;

	if (job->fusion.weight)
		return !fusion_end(&job->fusion, &job->view);
	if (job->is_walker) {
		job->frames[0] = (struct staging_frame){.len = job->about.picture.len, .weight = 1};
		job->n_frames = 1;
	}
	for (unsigned i = 0; i < job->n_frames; data += job->frames[i++].len) {
		if (!faceworker_run_in(worker, data, job->frames[i].len, 0, job->frames[i].region,
				       until_ns, report) &&
		    !report->finding)
			fusion_add(&job->fusion,
				   &(struct model_view){pack, report->embedding,
							report->recognisability},
				   job->frames[i].weight);
	}
	return job->fusion.weight && !fusion_end(&job->fusion, &job->view);
}

static bool staging_ends(struct staging *staging)
{
	bool ends;

	pthread_mutex_lock(&staging->lock);
	ends = staging->ends;
	pthread_mutex_unlock(&staging->lock);
	return ends || !atomic_load(&staging->is_staged);
}

static void staging_run(void *ctx, void *worker, struct batch_item *item)
{
	struct staging_job *job = staging_job_of(item);
	bool writes = false;
	int error = staging_ends(ctx) ? BM_ECANCELLED : 0;

	if (!error && staging_look(job, worker)) {
		if (job->purpose)
			staging_judge(job);
		writes = job->about.encounter[0] && staging_is_reference(job);
	}
	if (writes)
		error = staging_write(job);
	/* What is written goes on from there. */
	if (!writes || error)
		staging_finish(job, error);
}

static void staging_drop(void *ctx, struct batch_item *item, int error)
{
	(void)ctx;
	staging_finish(staging_job_of(item), error);
}

static int staging_start_worker(void *ctx, unsigned index, void **state)
{
	const struct staging *staging = ctx;
	struct faceworker_options options = staging->service->options.staged_worker;

	(void)index;
	options.is_behind = true;
	return faceworker_open(&options, (struct faceworker **)state);
}

static void staging_stop_worker(void *ctx, void *state)
{
	(void)ctx;
	faceworker_close(state);
}

static int staging_ready(void *ctx, void *state)
{
	(void)ctx;
	return faceworker_ready(state);
}

struct staging_job *staging_new(struct staging *staging, size_t bytes, size_t limit)
{
	struct staging_job *job = calloc(1, sizeof(*job));
	bool begins;

	if (!job)
		return NULL;
	job->staging = staging;
	arena_init(&job->arena, STAGING_ARENA);
	pthread_mutex_lock(&staging->lock);
	begins = !staging->ends && staging->bytes + bytes <= limit;
	if (begins) {
		LIST_INSERT_HEAD(&staging->under_way, job, link);
		staging->bytes += bytes;
	}
	pthread_mutex_unlock(&staging->lock);
	if (begins)
		return job;
	staging_free(job);
	return NULL;
}

/* Whether the store has the model of the pack that is configured here. */
static bool staging_looks(struct staging *staging)
{
	const struct service_options *options = &staging->service->options;
	struct gallery_snapshot *snapshot;
	struct gallery_models models;
	int error = gallery_snapshot_open(options->store, &snapshot);

	if (error)
		return atomic_load(&staging->is_staged);
	error = gallery_models(snapshot, &models);
	gallery_snapshot_close(snapshot);
	if (error)
		return atomic_load(&staging->is_staged);
	return models.state != GALLERY_ONE_MODEL &&
	       !memcmp(models.digest, options->staged->digest, sizeof(models.digest));
}

/* A standby gets the templates from its leader. */
static bool staging_walks(void *ctx, struct db_txn *txn)
{
	const struct service *service = ctx;

	(void)txn;
	return service->staging && atomic_load(&service->staging->is_staged) &&
	       !writer_may_change(service->options.writer);
}

void staging_tick(struct staging *staging)
{
	if (!staging)
		return;
	/* A walk begins at once if another node stages a model, or this daemon leads again. */
	if (!staging_walks(staging->service, NULL))
		staging_miss(staging);
	atomic_store(&staging->is_staged, staging_looks(staging));
}

void staging_begin(struct service_call *call)
{
	staging_tick(call->service->staging);
	jobs_wake(call->service->jobs, &staging_walk_job);
}

/* Submits the next kept picture that has no template yet. Its errors are gallery_next_unstaged's.
 */
static int staging_submit_kept(struct staging *staging)
{
	struct staging_job *job = staging_new(staging, 0, SIZE_MAX);
	struct gallery_snapshot *snapshot;
	int error;

	if (!job)
		return staging_ends(staging) ? BM_EDRAIN : BM_ENOMEM;
	job->is_walker = true;
	pthread_mutex_lock(&staging->lock);
	staging->walkers++;
	pthread_mutex_unlock(&staging->lock);
	error = gallery_snapshot_open(staging->service->options.store, &snapshot);
	if (!error) {
		error = gallery_next_unstaged(snapshot, &staging->place, &job->arena, &job->about);
		gallery_snapshot_close(snapshot);
	}
	if (error)
		staging_finish(job, 0);
	else
		staging_submit(job);
	return error;
}

/* Waits until fewer than this many jobs of the walk are under way. Returns the error of one that
 * has failed. */
static int staging_await_walkers(struct staging *staging, unsigned limit)
{
	int error;

	pthread_mutex_lock(&staging->lock);
	while (staging->walkers >= limit)
		pthread_cond_wait(&staging->idle, &staging->lock);
	error = staging->walk_error;
	staging->walk_error = 0;
	pthread_mutex_unlock(&staging->lock);
	return error;
}

/* A step submits one picture. After a failure, the walk continues with the next one. */
static int staging_walk(struct job_step *step)
{
	struct service *service = step->ctx;
	struct staging *staging = service->staging;
	int error;

	if (!staging->place.len) {
		staging->walk_began_ns = clock_monotonic_ns();
		staging->walk_began_ms = clock_wall_ms();
	} else if (step->is_retry) {
		staging->walk_began_ms = 0;
	}
	error = staging_submit_kept(staging);
	step->more = !error || error == BM_EBUSY;
	if (step->more)
		return staging_await_walkers(staging,
					     step->is_retry ? 1 : service->options.staged_threads);
	if (error != BM_ENOIMAGE)
		return error;
	staging->place = (struct gallery_place_in_images){0};
	step->rest_ms =
		clock_monotonic_ns() - staging->walk_began_ns > STAGING_REST_MS * CLOCK_NS_PER_MS
			? STAGING_LONG_REST_MS
			: STAGING_REST_MS;
	error = staging_await_walkers(staging, 1);
	if (!error && staging->walk_began_ms)
		atomic_store(&service->packs.tried_ms, staging->walk_began_ms);
	return error;
}

static uint64_t staging_backlog(void *ctx, struct db_txn *txn)
{
	(void)ctx;
	return gallery_count_unstaged(txn);
}

const struct job staging_walk_job = {
	.name = "second_model",
	.place = JOB_THREAD,
	.is_due = staging_walks,
	.backlog = staging_backlog,
	.step = staging_walk,
};

static void staging_free_parts(struct staging *staging)
{
	pthread_cond_destroy(&staging->idle);
	pthread_mutex_destroy(&staging->lock);
	free(staging);
}

int staging_open(struct service *service, struct staging **out)
{
	const struct service_options *options = &service->options;
	struct staging *staging;
	struct batch_pool_options pool = {
		.name = "staged",
		.threads = options->staged_threads,
		.capacity = options->queue,
		.wait_ms = options->wait_ms,
		.item_ms = STAGING_ITEM_MS,
		.ready_ms = options->staged_worker.run_ms + options->staged_worker.start_ms,
		.start = staging_start_worker,
		.stop = staging_stop_worker,
		.ready = staging_ready,
		.run = staging_run,
		.drop = staging_drop,
	};
	int error;

	*out = NULL;
	if (!options->staged || options->staged == service_pack(service))
		return 0;
	staging = calloc(1, sizeof(*staging));
	if (!staging)
		return BM_ENOMEM;
	staging->service = service;
	pthread_mutex_init(&staging->lock, NULL);
	pthread_cond_init(&staging->idle, NULL);
	pool.ctx = staging;
	/* What is enrolled before the first tick is staged, too. */
	atomic_store(&staging->is_staged, staging_looks(staging));
	error = batch_pool_open(&pool, &staging->pool);
	if (!error) {
		*out = staging;
		return 0;
	}
	staging_free_parts(staging);
	return error;
}

void staging_drain(struct service *service)
{
	struct staging *staging = service->staging;

	if (!staging)
		return;
	pthread_mutex_lock(&staging->lock);
	staging->ends = true;
	while (staging->writing)
		pthread_cond_wait(&staging->idle, &staging->lock);
	pthread_mutex_unlock(&staging->lock);
}

void staging_close(struct staging *staging)
{
	if (!staging)
		return;
	batch_pool_close(staging->pool);
	/* The rest is the writer's. */
	pthread_mutex_lock(&staging->lock);
	while (!LIST_EMPTY(&staging->under_way))
		pthread_cond_wait(&staging->idle, &staging->lock);
	pthread_mutex_unlock(&staging->lock);
	staging_free_parts(staging);
}
