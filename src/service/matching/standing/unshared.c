#include "unshared.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "links.h"
#include "referrals.h"

int unshared_check(struct service_call *call, struct db_txn *txn, const char *gallery,
		   const char *subject)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	struct gallery_target place;
	struct linked_id *linked = NULL;
	struct suspicion found;
	size_t at = 0;
	int error = 0;

	if (!suspicions_list(txn, NULL, 1))
		return txn->error;
	while (links_next_sharing(call, txn, (struct gallery_target){gallery, subject}, &linked,
				  &at, &place, &error)) {
		error = gallery_owner(call->service->options.store, txn, place.gallery,
				      place.subject, owner);
		if (!error && suspicions_get(txn, owner, &found) &&
		    found.until_ms > clock_earliest_ms())
			return BM_EEARLIER;
	}
	return error ?: txn->error;
}

void unshared_sum_endpoint(const char *endpoint, uint8_t out[SUSPICION_SUM_LEN])
{
	uint8_t sum[sizeof(uint64_t)];

	bytes_put_be64(sum, bytes_checksum(endpoint, strlen(endpoint)));
	memcpy(out, sum, SUSPICION_SUM_LEN);
}

bool unshared_is_from(const Biomatch__V1__StandingReferral *referral, const char *endpoint)
{
	uint8_t sum[SUSPICION_SUM_LEN];

	if (referral->endpoint_sum.len != sizeof(sum))
		return !strcmp(referral->endpoint, endpoint);
	unshared_sum_endpoint(endpoint, sum);
	return !memcmp(referral->endpoint_sum.data, sum, sizeof(sum));
}

bool unshared_has(struct db_txn *txn, const struct suspicion *suspicion)
{
	static const uint8_t several[SUSPICION_SUM_LEN];
	struct suspicion found;

	return suspicions_get(txn, suspicion->owner, &found) &&
	       found.until_ms > clock_earliest_ms() &&
	       (!memcmp(found.endpoint_sum, suspicion->endpoint_sum, SUSPICION_SUM_LEN) ||
		!memcmp(found.endpoint_sum, several, SUSPICION_SUM_LEN));
}

struct unshared_write {
	struct writer_job job;
	struct suspicion suspicion;
	char peer[];
};

static int unshared_apply(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	(void)store;
	suspicions_put(txn, &((struct unshared_write *)job)->suspicion);
	return txn->error;
}

static void unshared_done(struct writer_job *job, int error)
{
	if (error)
		log_warning("referral_lost", "peer=%s", ((struct unshared_write *)job)->peer);
	free(job);
}

void unshared_submit(const struct service_call *call, const struct suspicion *suspicion)
{
	const size_t len = strlen(call->client.uri) + 1;
	struct unshared_write *write = malloc(sizeof(*write) + len);
	int error;

	if (!write) {
		log_warning("referral_lost", "peer=%s", call->client.uri);
		return;
	}
	write->job = (struct writer_job){
		.apply = unshared_apply, .done = unshared_done, .deadline_ns = CLOCK_FOREVER};
	write->suspicion = *suspicion;
	memcpy(write->peer, call->client.uri, len);
	error = writer_submit(call->service->options.writer, &write->job);
	if (error)
		unshared_done(&write->job, error);
}

/*
 * Leaves the person's id empty if the suspicion is needless. A referral with the same end is this
 * suspicion itself, from a commit or an offer whose answer was lost.
 */
static int unshared_find(const struct service *service, struct db_txn *txn,
			 const struct suspicion *suspicion, struct gallery_person *out)
{
	char prefix[ITEM_NAME_LEN], name[ITEM_NAME_LEN];

	*out = (struct gallery_person){0};
	items_name_timed(REFERRALS_PREFIX, suspicion->until_ms, "", prefix);
	items_name_timed(REFERRALS_PREFIX, suspicion->until_ms, "", name);
	if (suspicion->until_ms <= clock_earliest_ms() ||
	    gallery_next_item_of(txn, suspicion->owner, prefix, name))
		return txn->error;
	return gallery_find_person(service->options.store, txn, suspicion->gallery,
				   suspicion->owner, out);
}

bool unshared_is_needless(const struct service *service, struct db_txn *txn,
			  const struct suspicion *suspicion)
{
	struct gallery_person person;
	const bool is_needless = !unshared_find(service, txn, suspicion, &person) && !*person.id;

	bytes_wipe(&person, sizeof(person));
	return is_needless;
}

int unshared_refer(const struct service *service, struct db_txn *txn,
		   const struct suspicion *suspicion)
{
	Biomatch__V1__StandingReferral referral = BIOMATCH__V1__STANDING_REFERRAL__INIT;
	struct gallery_person person;
	int error = unshared_find(service, txn, suspicion, &person);

	referral.gallery = (char *)(uintptr_t)suspicion->gallery;
	referral.subject_id = person.id;
	referral.reason = (Biomatch__V1__Reason)suspicion->reason;
	referral.endpoint_sum = (ProtobufCBinaryData){
		SUSPICION_SUM_LEN, (uint8_t *)(uintptr_t)suspicion->endpoint_sum};
	/* A subject beyond correction passes no gate, and must not hold up the others. */
	if (error == BM_ECORRUPT)
		error = txn->error;
	else if (!error && *person.id)
		error = referrals_begin(service, txn, referral, suspicion->since_ms,
					suspicion->until_ms);
	bytes_wipe(&person, sizeof(person));
	return error;
}

static uint64_t unshared_count(void *ctx, struct db_txn *txn)
{
	(void)ctx;
	return suspicions_list(txn, NULL, SIZE_MAX);
}

/* A job that has failed rests for up to a minute, so this one does not try during an outage. */
static bool unshared_is_due(void *ctx, struct db_txn *txn)
{
	return !writer_contact(((struct service *)ctx)->options.writer).is_cut_off &&
	       suspicions_list(txn, NULL, 1);
}

static int unshared_step(struct job_step *step)
{
	struct suspicion list[UNSHARED_AT_ONCE];
	const size_t n = suspicions_list(step->txn, list, UNSHARED_AT_ONCE);
	int error = 0;

	for (size_t i = 0; !error && i < n; i++) {
		error = unshared_refer(step->ctx, step->txn, &list[i]);
		suspicions_remove(step->txn, list[i].owner);
	}
	step->more = n == UNSHARED_AT_ONCE;
	return error ?: step->txn->error;
}

const struct job suspicions_job = {
	.name = "suspicions",
	.place = JOB_SHARED,
	.is_due = unshared_is_due,
	.backlog = unshared_count,
	.step = unshared_step,
};
