#include "near_misses.h"

#include <stdlib.h>

#include "base/clock.h"
#include "pair_cases.h"
#include "policy/galleries.h"
#include "service/core/audit_entry.h"
#include "service/core/items.h"
#include "service/matching/strictness/growth.h"
#include "service/matching/strictness/populations.h"
#include "store/gallery/lookalikes.h"
#include "watch/metrics/scrape.h"

/* The pairs of an office may wait for years, so the job uses one part in this many of a core. */
#define NEAR_MISSES_PACE 100

/* The likely pairs that have no case, in the first galleries that have any. */
struct near_misses_counts {
	struct {
		char gallery[GALLERY_NAME_MAX + 1];
		unsigned pairs;
	} of[SCRAPE_GALLERIES];
	size_t n;
};

struct near_misses {
	pthread_mutex_t lock;
	struct near_misses_counts counts;
};

/* One pair. The call is the job's own: no client waits for it, and it passes no stages. */
struct near_miss {
	struct writer_job write;
	struct service_call call;
	const char *name;
	Biomatch__V1__Case *draft;
	Biomatch__V1__PairState state; /* 0 while the pair cannot be judged */
};

struct near_misses *near_misses_new(void)
{
	struct near_misses *all = calloc(1, sizeof(*all));

	if (all)
		pthread_mutex_init(&all->lock, NULL);
	return all;
}

void near_misses_free(struct near_misses *all)
{
	if (all)
		pthread_mutex_destroy(&all->lock);
	free(all);
}

static bool near_misses_stops(void *ctx)
{
	return atomic_load((const atomic_bool *)ctx);
}

/* The purpose that has enrolled the pair may have left the policy since. */
static int near_misses_weigh(struct near_miss *one, struct gallery_snapshot *snapshot)
{
	struct service_call *call = &one->call;
	const struct policy *policy = call->policy->policy;
	const struct terms terms = {.service = call->service};
	ProtobufCMessage *message;
	const int error = items_get(call->service, gallery_snapshot_txn(snapshot), one->name,
				    &biomatch__v1__case__descriptor, &call->arena, &message);
	const Biomatch__V1__Case *draft = one->draft = (Biomatch__V1__Case *)message;

	if (error || !draft || !populations_count_people(&terms, draft->gallery, call->pack))
		return error;
	call->purpose = policy_find(policy, draft->opened_for);
	if (!call->purpose || !call->purpose->target_fpir)
		call->purpose = growth_next_user(policy, draft->gallery, NULL);
	if (!call->purpose || draft->n_candidates != 1)
		return 0;
	call->client.uri = draft->endpoint;
	call->request = (struct call_request){
		.purpose = call->purpose->name, .galleries = {draft->gallery}, .n_galleries = 1};
	return pair_cases_weigh_draft(call, snapshot, draft, &one->state);
}

/* Opens the case if the pair needs one, and removes the note. */
static int near_misses_apply(struct writer_job *write, struct gallery_store *store,
			     struct db_txn *txn)
{
	struct near_miss *one = (void *)write;
	struct service_call *call = &one->call;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	int error;

	(void)store;
	if (!items_have(txn, one->name))
		return txn->error;
	error = open_duplicate_case_rpc.apply(call, txn, &call->outcome);
	if (!error && call->outcome.case_id) {
		entry.case_id = (char *)(uintptr_t)call->outcome.case_id;
		entry.purpose = (char *)(uintptr_t)call->request.purpose;
		error = audit_entry_leave(call->service, txn, "near_miss", one->draft->gallery,
					  one->draft->subject_id, entry);
	}
	return error ?: items_remove(call->service, txn, one->name);
}

static void near_misses_count(struct near_misses_counts *counts, const char *gallery)
{
	size_t at = 0;

	while (at < counts->n && strcmp(counts->of[at].gallery, gallery) != 0)
		at++;
	if (at == SCRAPE_GALLERIES)
		return;
	if (at == counts->n)
		snprintf(counts->of[counts->n++].gallery, sizeof(counts->of->gallery), "%s",
			 gallery);
	counts->of[at].pairs++;
}

static int near_misses_settle(struct near_miss *one, struct near_misses_counts *counts)
{
	struct writer *writer = one->call.service->options.writer;
	const char *gallery = one->draft->gallery;

	if (one->state == PAIR(NO_PICTURE) ||
	    (one->state == PAIR(NEEDS_CASE) &&
	     !policy_duplicate_terms(one->call.policy->policy, gallery).keep_ms)) {
		near_misses_count(counts, gallery);
		return 0;
	}
	one->write = (struct writer_job){.apply = near_misses_apply,
					 .kind = WRITER_BULK,
					 .shared = true,
					 .deadline_ns = CLOCK_FOREVER};
	return writer_may_change(writer) ? 0 : writer_run(writer, &one->write);
}

/* Advances `name` to the next pair, and settles it. *is_last is set if there was none. */
static int near_misses_visit(struct job_step *step, char name[ITEM_NAME_LEN],
			     struct near_misses_counts *counts, bool *is_last)
{
	struct service *service = step->ctx;
	struct near_miss one = {.name = name,
				.call = {.service = service,
					 .pack = service_pack(service),
					 .client = {.sink = {.ctx = (void *)(uintptr_t)step->stop,
							     .cancelled = near_misses_stops},
						    .deadline_ns = CLOCK_FOREVER}}};
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(service->options.store, &snapshot);

	if (error)
		return error;
	one.call.policy = service_ref_policy(service);
	*is_last = !items_next(gallery_snapshot_txn(snapshot), NEAR_MISS_PREFIX, name);
	if (!*is_last)
		error = near_misses_weigh(&one, snapshot);
	gallery_snapshot_close(snapshot);
	if (!error && one.state)
		error = near_misses_settle(&one, counts);
	arena_deinit(&one.call.arena);
	policy_unref(one.call.policy);
	/* These concern one gallery or one pair, and have reports of their own. */
	return error == BM_ETARGET || error == BM_EMEASURING || error == BM_ECORRUPT ||
			       error == BM_ENOGALLERY || error == BM_EMODEL
		       ? 0
		       : error;
}

static int near_misses_step(struct job_step *step)
{
	struct near_misses *all = ((struct service *)step->ctx)->near_misses;
	const int64_t began_ns = clock_thread_ns();
	struct near_misses_counts counts = {0};
	char name[ITEM_NAME_LEN] = NEAR_MISS_PREFIX;
	bool is_last = false;
	int error = 0;

	while (!error && !is_last && !atomic_load(step->stop))
		error = near_misses_visit(step, name, &counts, &is_last);
	pthread_mutex_lock(&all->lock);
	if (is_last)
		all->counts = counts;
	pthread_mutex_unlock(&all->lock);
	step->rest_ms = NEAR_MISSES_PACE * (clock_thread_ns() - began_ns) / CLOCK_NS_PER_MS;
	return error;
}

/* One more step after the last pair clears the counts. */
static bool near_misses_is_due(void *ctx, struct db_txn *txn)
{
	struct near_misses *all = ((struct service *)ctx)->near_misses;
	char name[ITEM_NAME_LEN] = NEAR_MISS_PREFIX;
	bool has_counts;

	pthread_mutex_lock(&all->lock);
	has_counts = all->counts.n;
	pthread_mutex_unlock(&all->lock);
	return has_counts || items_next(txn, NEAR_MISS_PREFIX, name);
}

/* A pair that waits for its gallery to grow is no backlog. */
static uint64_t near_misses_backlog(void *ctx, struct db_txn *txn)
{
	(void)ctx;
	(void)txn;
	return 0;
}

const struct job near_misses_job = {
	.name = "near_misses",
	.place = JOB_THREAD,
	.is_due = near_misses_is_due,
	.backlog = near_misses_backlog,
	.step = near_misses_step,
};

void near_misses_write_metrics(struct service *service, struct scrape *out)
{
	struct near_misses *all = service->near_misses;

	pthread_mutex_lock(&all->lock);
	for (size_t i = 0; i < all->counts.n; i++)
		metric_gallery_missed_doubles(out, all->counts.of[i].gallery,
					      all->counts.of[i].pairs);
	pthread_mutex_unlock(&all->lock);
}
