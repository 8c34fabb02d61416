/* How calls give their pictures and templates to the second model. */
#include <stdlib.h>

#include "service/enrolment/admission/admission.h"
#include "staging_job.h"

/* Bytes of pictures that wait at most: of verifications, which are a sample, and of enrolments. */
#define STAGING_SAMPLE_BYTES ((size_t)16 << 20)
#define STAGING_BYTES        ((size_t)64 << 20)

/* What a call has shown of an encounter, for the second model to see, too. */
struct staging_offer {
	const char *encounter; /* to be staged; NULL for none */
	uint64_t row;          /* of the reference that was verified; 0 for a new one */
	const struct probe *probe;
	const struct rate_sample *trial; /* of a verification, by the first model; else NULL */
	uint64_t compared;               /* references in it */
	int64_t max_reference_age_ms;
};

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

/* If the second model has read the pictures for the call, the job gets its view, too. */
static void staging_copy(const struct probe *probe, struct staging_job *job)
{
	const struct probe *picture;
	uint8_t *to = job->data;

	if (probe->second.pack)
		fusion_add(&job->fusion, &probe->second, 1);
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
	if (!call->service->staging || !snapshot || !call->sample || !claim->compared ||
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

	if (probe->second.pack || !call->service->staging)
		return;
	/* A verdict has only the kept picture, which the walk finds. */
	if (!probe->report && call->admission->picture.len)
		staging_miss(call->service->staging);
	else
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

	if (!pack)
		return 0;
	change.dim = pack->dim;
	change.digest = pack->digest;
	snprintf(change.encounter.id, sizeof(change.encounter.id), "%s", encounter);
	error = gallery_apply(call->service->options.store, txn, &change, &outcome);
	/* It may have been dropped meanwhile. */
	return error == BM_ENOTSTAGED || error == BM_EMODEL ? 0 : error;
}
