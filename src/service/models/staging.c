#include "staging.h"
#include "service/decide/frames.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "base/clock.h"
#include "base/log.h"
#include "match/score/score.h"
#include "service/core/ending.h"
#include "service/rates/rate_counts.h"
#include "store/gallery/faces.h"

/* Bytes of pictures that wait at most: of verifications, which are a sample, and of enrolments. */
#define STAGING_SAMPLE_BYTES ((size_t)16 << 20)
#define STAGING_BYTES        ((size_t)64 << 20)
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
/* A job follows its encounter to this many subjects. The walk finds a kept picture beyond that. */
#define STAGING_OWNERS 8
/* Storing rounds a template, but its product with the original stays above this. */
#define STAGING_SAME 0.9999f

LIST_HEAD(staging_jobs, staging_job);

struct staging {
	struct service *service;
	struct batch_pool *pool;
	atomic_bool is_staged; /* a model of the configured pack */

	/* These belong to the walk's thread. */
	struct gallery_place_in_images place;
	int64_t walk_began_ns;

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

/* What a call has shown of an encounter, for the second model to see, too. */
struct staging_offer {
	const char *encounter; /* to be staged; NULL for none */
	uint64_t row;          /* of the reference that was verified; 0 for a new one */
	const struct probe *probe;
	const struct rate_sample *trial; /* of a verification, by the first model; else NULL */
	uint64_t compared;               /* references in it */
	int64_t max_reference_age_ms;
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
	if (job->data)
		bytes_wipe(job->data, job->about.picture.len);
	free(job->data);
	arena_deinit(&job->arena);
	policy_unref(job->policy);
	bytes_wipe(job, sizeof(*job));
	free(job);
}

/* A reference has not got its template. If its picture is kept, the next walk finds it. */
static void staging_miss(struct staging *staging)
{
	jobs_wake(staging->service->jobs, &staging_walk_job);
}

static bool staging_is_gone(int error)
{
	return error == BM_ENOREFERENCE || error == BM_ENOENCOUNTER || error == BM_ENOGALLERY;
}

/* The last touch of a job. */
static void staging_finish(struct staging_job *job, int error)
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

/* Once the staging ends, nothing may come to the pool any more. */
static void staging_submit(struct staging_job *job)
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

/* Under the lock; NULL where there is no room for another class. */
static struct staging_trial *staging_trial_of(struct staging *staging, const char *class)
{
	size_t i = 0;

	while (i < staging->n_trials && strcmp(staging->trials[i].class, class) != 0)
		i++;
	if (i == STAGING_CLASSES)
		return NULL;
	if (i == staging->n_trials)
		strcpy(staging->trials[staging->n_trials++].class, class);
	return &staging->trials[i];
}

static uint64_t staging_false_matches(const struct rate_sample *trial)
{
	uint64_t n = 0;

	for (size_t i = 0; i < trial->n_strangers; i++)
		n += trial->strangers[i].accepted;
	return n;
}

static void staging_count(const struct staging_job *job, const struct rate_sample *second)
{
	const struct rate_sample_place *claims[] = {&job->trial.claim, &second->claim};
	const bool serving = claims[0]->accepted, staged = claims[1]->accepted;
	struct staging *staging = job->staging;
	struct staging_trial *trial;

	pthread_mutex_lock(&staging->lock);
	trial = staging_trial_of(staging, job->kind.class);
	if (trial) {
		trial->both += serving && staged;
		trial->only_serving += serving && !staged;
		trial->only_staged += !serving && staged;
		trial->neither += !serving && !staged;
		trial->strangers_serving += job->trial.n_strangers;
		trial->false_serving += staging_false_matches(&job->trial);
		trial->strangers_staged += second->n_strangers;
		trial->false_staged += staging_false_matches(second);
	}
	for (size_t i = 0; i < 2; i++)
		rates_count(&staging->claims[i], RATES_GENUINE, claims[i]->person, claims[i]->place,
			    claims[i]->accepted, 1);
	pthread_mutex_unlock(&staging->lock);
}

/*
 * In the error rates of the month both models have the same verifications: the first one's others,
 * of people whom the second one cannot know yet, may be the harder ones.
 */
static void staging_report(const struct staging_job *job, const struct rate_sample *second)
{
	const struct service *service = job->staging->service;
	struct rate_store_kind kind = job->kind;

	snprintf(kind.staged, sizeof(kind.staged), "%s", service->options.staged->model);
	rate_counts_count_kind(service->rate_counts, &kind, &job->trial);
	rate_store_name_model(&kind, service->options.staged);
	rate_counts_count_kind(service->rate_counts, &kind, second);
}

/* Where the second model has the same references, it decides, too. */
static int staging_compare(const struct staging_job *job, struct gallery_snapshot *snapshot,
			   const struct gallery_info *gallery)
{
	struct service *service = job->staging->service;
	struct claim claim = {.terms = {.service = service,
					.purpose = job->purpose,
					.frames = job->n_frames + job->n_unread},
			      .subject = job->about.subject,
			      .max_reference_age_ms = job->max_reference_age_ms};
	struct rate_sample second = {0};
	int error = claim_decide(&claim, snapshot, gallery, &job->view);

	if (error || claim.compared != job->compared)
		return error;
	strcpy(second.month, job->trial.month);
	rate_sample_take(&claim, &second);
	rate_sample_meet(snapshot, &claim, &second);
	staging_report(job, &second);
	staging_count(job, &second);
	return 0;
}

/* Also finds out whether the encounter that was matched still wants a template. */
static void staging_judge(struct staging_job *job)
{
	struct gallery_info gallery, staged;
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(job->staging->service->options.store, &snapshot);

	if (error)
		return;
	error = gallery_find(snapshot, job->about.gallery, &gallery);
	if (!error && gallery_staged(snapshot, &gallery, &staged)) {
		/* Once the second model decides, what it leaves to the first one is no sample. */
		if (!atomic_load(&job->staging->service->packs.both_decide))
			error = staging_compare(job, snapshot, &gallery);
		if (!gallery_wants_staged(snapshot, &gallery, job->about.subject,
					  job->about.encounter))
			job->about.encounter[0] = '\0';
	}
	gallery_snapshot_close(snapshot);
	if (error && error != BM_ENOREFERENCE && error != BM_EEXPIRED && error != BM_ETOOOLD)
		log_warning("models_not_compared", "reason=%s", bm_error_reason(error));
}

/* Whether the second model can read the face well enough for a reference. */
static bool staging_is_reference(const struct pack *pack, float recognisability)
{
	return !pack->recognisability.weights || recognisability >= pack->recognisability.reference;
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
		writes = job->about.encounter[0] &&
			 staging_is_reference(job->staging->service->options.staged,
					      job->view.recognisability);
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

/* A job that is the staging's; the caller has made sure that it is to begin. */
static struct staging_job *staging_new(struct staging *staging, size_t bytes, size_t limit)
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

static void staging_note_verification(struct service_call *call, const struct staging_offer *offer,
				      struct staging_job *job)
{
	if (rate_store_find_kind(call, offer->trial->month, &job->kind))
		return;
	job->policy = call->policy;
	atomic_fetch_add(&job->policy->refs, 1);
	job->purpose = call->purpose;
	job->compared = offer->compared;
	job->max_reference_age_ms = offer->max_reference_age_ms;
	job->trial = *offer->trial;
}

/* Returns the bytes of the pictures that the first model has used; 0 if a template is among them.
 */
static size_t staging_measure(const struct probe *probe)
{
	const struct probe *pictures;
	const size_t n = probe_pictures(probe, &pictures);
	size_t len = 0;

	for (size_t i = 0; i < n; i++) {
		if (!pictures[i].finding && !pictures[i].report)
			return 0;
		len += pictures[i].finding ? 0 : pictures[i].picture.len;
	}
	return len;
}

static void staging_copy(const struct probe *probe, struct staging_job *job)
{
	const struct probe *picture;
	uint8_t *to = job->data;

	job->n_unread = (unsigned)probe->n_unread;
	for (size_t left = probe_pictures(probe, &picture); left; left--, picture++) {
		if (picture->finding)
			continue;
		job->frames[job->n_frames++] = (struct staging_frame){
			picture->picture.len, probe_face_region(picture), picture->weight ?: 1};
		to = mempcpy(to, picture->picture.data, picture->picture.len);
	}
}

static bool staging_has_owner(const struct staging_job *job, const char *gallery,
			      const char *subject)
{
	for (unsigned i = 0; i < job->n_owners; i++) {
		if (!strcmp(job->owners[i].gallery, gallery) &&
		    !strcmp(job->owners[i].subject, subject))
			return true;
	}
	return false;
}

/* The caller holds the lock. */
static void staging_add_owner(struct staging_job *job, const char *gallery, const char *subject)
{
	struct staging_owner *owner;

	if (job->n_owners == STAGING_OWNERS || staging_has_owner(job, gallery, subject))
		return;
	owner = &job->owners[job->n_owners++];
	snprintf(owner->gallery, sizeof(owner->gallery), "%s", gallery);
	snprintf(owner->subject, sizeof(owner->subject), "%s", subject);
}

static void staging_note_reference(const struct service_call *call, const struct probe *probe,
				   struct staging_job *job)
{
	job->first_pack = call->pack;
	memcpy(job->first, probe->embedding, call->pack->dim * sizeof(float));
	pthread_mutex_lock(&job->staging->lock);
	staging_add_owner(job, job->about.gallery, job->about.subject);
	pthread_mutex_unlock(&job->staging->lock);
}

void staging_follow(struct service_call *call, const struct gallery_change *change)
{
	struct staging *staging = call->service->staging;

	if (!staging)
		return;
	pthread_mutex_lock(&staging->lock);
	for (struct staging_job *job = LIST_FIRST(&staging->under_way); job;
	     job = LIST_NEXT(job, link)) {
		if (staging_has_owner(job, change->gallery, change->subject))
			staging_add_owner(job, change->to.gallery, change->to.subject);
	}
	pthread_mutex_unlock(&staging->lock);
	/* A kept picture may move to a place that the walk has passed. */
	staging_miss(staging);
}

static void staging_offer(struct service_call *call, const struct staging_offer *offer)
{
	struct staging *staging = call->service->staging;
	const size_t len = staging_measure(offer->probe);
	struct staging_job *job;

	if (!staging || !atomic_load(&staging->is_staged) || !len)
		return;
	job = staging_new(staging, len, offer->trial ? STAGING_SAMPLE_BYTES : STAGING_BYTES);
	if (!job && !offer->trial)
		staging_miss(staging);
	if (!job)
		return;
	job->data = malloc(len);
	job->about.picture = (struct bytes){job->data, len};
	if (!job->data) {
		staging_finish(job, BM_ENOMEM);
		return;
	}
	staging_copy(offer->probe, job);
	snprintf(job->about.gallery, sizeof(job->about.gallery), "%s", call->request.galleries[0]);
	snprintf(job->about.subject, sizeof(job->about.subject), "%s", call->request.subject);
	if (offer->encounter)
		snprintf(job->about.encounter, sizeof(job->about.encounter), "%s",
			 offer->encounter);
	job->about.row = offer->row;
	if (offer->trial)
		staging_note_verification(call, offer, job);
	else if (!offer->row)
		staging_note_reference(call, offer->probe, job);
	staging_submit(job);
}

/*
 * A match shows whom the picture is of, so that it can be a reference of the second model. All
 * purposes will compare with it, so it has to be a match to the strictest of them, too.
 */
static bool staging_is_certain(const struct service_call *call, const struct claim *claim)
{
	double target = call->purpose->target_fmr;
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(call->policy->policy, &n);

	for (size_t i = 0; i < n; i++) {
		if (purposes[i].operations & 1u << POLICY_VERIFY && purposes[i].target_fmr < target)
			target = purposes[i].target_fmr;
	}
	return claim_matched(claim) && call->sample->claim.place > rates_point(target);
}

void staging_offer_claim(struct service_call *call, struct gallery_snapshot *snapshot,
			 const struct claim *claim)
{
	struct staging_offer offer = {.row = claim->best.row,
				      .probe = call->request.probes,
				      .compared = claim->compared,
				      .max_reference_age_ms = claim->max_reference_age_ms,
				      .trial = call->sample};

	/* Where the second model has decided, it has the template. */
	if (!call->service->staging || !snapshot || !claim->compared ||
	    claim->view.pack != call->pack)
		return;
	if (staging_is_certain(call, claim) && !offer.probe->shortfall)
		offer.encounter = claim->best.encounter;
	staging_offer(call, &offer);
}

void staging_offer_reference(struct service_call *call, const struct probe *probe)
{
	const struct staging_offer offer = {
		.encounter = call->outcome.encounter ?: call->request.encounter, .probe = probe};

	if (!probe->second.pack)
		staging_offer(call, &offer);
}

int staging_put(struct service_call *call, struct db_txn *txn, const struct gallery_change *made,
		const char *encounter, const struct probe *probe)
{
	const struct pack *pack = probe->second.pack;
	struct gallery_change change = {
		.kind = GALLERY_STAGE,
		.gallery = made->gallery,
		.subject = made->subject,
		.encounter = {.recognisability = probe->second.recognisability},
		.embedding = probe->second.embedding,
		.now_ms = made->now_ms,
	};
	struct gallery_outcome outcome;
	int error;

	if (!pack || !staging_is_reference(pack, probe->second.recognisability))
		return 0;
	change.dim = pack->dim;
	change.digest = pack->digest;
	snprintf(change.encounter.id, sizeof(change.encounter.id), "%s", encounter);
	error = gallery_apply(call->service->options.store, txn, &change, &outcome);
	/* It may have been dropped meanwhile. */
	return error == BM_ENOTSTAGED || error == BM_EMODEL ? 0 : error;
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

	if (!staging->place.len)
		staging->walk_began_ns = clock_monotonic_ns();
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
	return staging_await_walkers(staging, 1);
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

size_t staging_trials(struct staging *staging, struct staging_trial out[STAGING_CLASSES])
{
	size_t n;

	if (!staging)
		return 0;
	pthread_mutex_lock(&staging->lock);
	n = staging->n_trials;
	memcpy(out, staging->trials, n * sizeof(*out));
	pthread_mutex_unlock(&staging->lock);
	return n;
}

void staging_forecast(struct staging *staging, double target_fmr, struct rates_figure out[2])
{
	const size_t point = rates_point(target_fmr);

	out[0] = out[1] = (struct rates_figure){0};
	if (!staging)
		return;
	pthread_mutex_lock(&staging->lock);
	for (size_t i = 0; i < 2; i++)
		rates_fnmr(&staging->claims[i], point, &out[i]);
	pthread_mutex_unlock(&staging->lock);
}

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
