/* Decides a verification again with the second model, and counts how the two compare. */
#include "base/log.h"
#include "staging_job.h"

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

void staging_judge(struct staging_job *job)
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
