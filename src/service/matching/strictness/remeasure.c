#include "remeasure.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "hurry.h"
#include "schedule.h"
#include "store/gallery/changed.h"
#include "store/gallery/models.h"
#include "successor.h"

/* A step begins no further pass after this time. */
#define REMEASURE_SLICE_NS (200 * CLOCK_NS_PER_MS)
/* The job uses one part in this many of a processor. */
#define REMEASURE_PACE 4
/* After a failed measurement, its gallery rests this many times as long as the searches took. */
#define REMEASURE_BACK_OFF 100
#define REMEASURE_MEMORY   ((size_t)1 << 20)

/* A measurement that is under way, or that waits to be stored. */
struct remeasure_run {
	struct probing probing;
	Biomatch__Node__V1__Measurement fresh;
	struct arena arena;
	uint64_t mark; /* of the measurement that it is to replace */
	int64_t spent_ns;
};

/* The runner retries within a minute, which is too soon for a measurement of many minutes. */
struct remeasure_fault {
	uint64_t mark;
	int error;
	int64_t until_ns;
};

struct remeasure {
	struct remeasure_run *run;                     /* NULL for none */
	struct remeasure_fault faults[JOB_MAX_FAULTS]; /* by the set's number */
	struct gallery_info place;                     /* the set that was looked at last */
	struct hurry hurry;
};

/* The state of one step. */
struct remeasure_turn {
	struct service *service;
	struct job_step *step;
	const struct policy *policy;
	int64_t until_ns;
	bool has_continued; /* the run's gallery is still there, and due */
	bool hurries;
};

static void remeasure_forget(struct remeasure *all)
{
	if (!all->run)
		return;
	arena_deinit(&all->run->arena);
	bytes_discard(all->run, sizeof(*all->run));
	all->run = NULL;
	all->hurry.progress = 0;
}

static bool remeasure_stops(void *ctx)
{
	return atomic_load((const atomic_bool *)ctx);
}

static int remeasure_begin(struct remeasure *all, const struct remeasure_turn *turn,
			   const struct schedule_entry *due)
{
	struct remeasure_run *run = all->run = calloc(1, sizeof(*run));

	if (!run)
		return BM_ENOMEM;
	arena_init(&run->arena, REMEASURE_MEMORY);
	biomatch__node__v1__measurement__init(&run->fresh);
	/* A second model searches for as many people as the first. */
	run->fresh.wanted = MAX(growth_probes(&due->growth), due->stored ? due->stored->wanted : 0);
	run->mark = successor_mark(due->stored);
	run->probing = (struct probing){.all = &run->fresh,
					.arena = &run->arena,
					.store = turn->service->options.store,
					.pack = due->growth.pack,
					.gallery = *due->growth.set,
					.stop = remeasure_stops,
					.ctx = (void *)(uintptr_t)turn->step->stop};
	probing_begin(&run->probing);
	return probing_prepare(&run->probing);
}

/* Each pass has its own snapshot. Returns BM_ECANCELLED if the gallery or its model has gone. */
static int remeasure_pass(struct service *service, struct remeasure_run *run)
{
	const int64_t began_ns = clock_thread_ns();
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	int error = gallery_snapshot_open(service->options.store, &snapshot);

	if (error)
		return error;
	error = gallery_find(snapshot, run->fresh.gallery, &gallery);
	if (error == BM_ENOGALLERY ||
	    (!error && !(measurement_find_set(&run->fresh, snapshot, &gallery) &&
			 models_fit(run->probing.pack, &gallery))))
		error = BM_ECANCELLED;
	if (!error) {
		run->probing.gallery = gallery;
		error = probing_pass(&run->probing, snapshot);
	}
	gallery_snapshot_close(snapshot);
	if (!error && run->fresh.complete) {
		probing_conclude(&run->probing);
		probing_store(&run->probing);
	}
	run->spent_ns += clock_thread_ns() - began_ns;
	return error;
}

/* Begins or continues the run. It makes at least one pass, unless the run is complete. */
static int remeasure_search(struct remeasure *all, const struct remeasure_turn *turn,
			    const struct schedule_entry *due)
{
	const struct gallery_info *set = due->growth.set;
	int error = all->run ? 0 : remeasure_begin(all, turn, due);

	while (!error && !all->run->fresh.complete) {
		const uint64_t people = MAX(MIN(all->run->fresh.wanted, set->subjects), 1);

		error = remeasure_pass(turn->service, all->run);
		all->hurry.progress = (uint64_t)set->set << 8 |
				      MIN(100 * all->run->probing.strangers.n / people, 100);
		if (clock_monotonic_ns() >= turn->until_ns)
			break;
	}
	return error;
}

static int remeasure_advance(struct remeasure_turn *turn, const struct schedule_entry *due)
{
	const struct gallery_info *gallery = due->growth.set;
	struct remeasure *all = turn->service->remeasure;
	struct remeasure_fault *fault = &all->faults[gallery->set % JOB_MAX_FAULTS];
	const uint64_t mark = successor_mark(due->stored);
	int error;

	/* A failure is reported until the next attempt begins. */
	if (fault->error && fault->mark == mark &&
	    (all->run || clock_monotonic_ns() < fault->until_ns))
		return fault->error;
	if (all->run && (all->run->mark != mark || all->run->probing.gallery.set != gallery->set))
		return 0;
	*fault = (struct remeasure_fault){.mark = mark};
	turn->has_continued = true;
	error = remeasure_search(all, turn, due);
	if (error && error != BM_ECANCELLED && all->run) {
		fault->error = error;
		fault->until_ns = clock_monotonic_ns() + REMEASURE_BACK_OFF * all->run->spent_ns;
	}
	if (error)
		remeasure_forget(all);
	if (error || !all->run->fresh.complete)
		return error;
	/* If only the write fails, the result waits for the next step. */
	error = successor_offer(turn->service, turn->policy, &all->run->probing, due->stored);
	if (!error)
		remeasure_forget(all);
	return error;
}

static int remeasure_visit(struct remeasure_turn *turn, const struct gallery_info *gallery)
{
	const struct remeasure_run *run = turn->service->remeasure->run;
	struct schedule_entry due;
	struct arena arena;
	int error;

	if (!job_enter(turn->step, gallery->name)) {
		turn->has_continued |=
			run && run->fresh.complete && run->probing.gallery.id == gallery->id;
		return 0;
	}
	arena_init(&arena, REMEASURE_MEMORY);
	error = schedule_read(turn->service, turn->policy, gallery, &arena, &due);
	turn->hurries |= due.need == GROWTH_NOW && !gallery->is_staged;
	if (!error && due.need)
		error = remeasure_advance(turn, &due);
	arena_deinit(&arena);
	return error;
}

/*
 * A measurement is due long before it is needed. So a step looks at a few galleries in turn. It
 * looks at all of them to find a run's gallery, one in which it has failed, or one that is awaited.
 * No snapshot stays open while the job waits for the writer.
 */
static int remeasure_visit_some(struct remeasure_turn *turn)
{
	struct remeasure *all = turn->service->remeasure;
	size_t left =
		all->run || turn->step->is_retry || turn->hurries ? SIZE_MAX : 2 * CHANGED_IN_TURN;
	struct gallery_info gallery = {0};
	struct gallery_snapshot *snapshot;
	size_t n = 1;
	int error = 0;

	if (left != SIZE_MAX)
		gallery = all->place;
	for (; !error && n && left && job_enter(turn->step, ""); left--) {
		error = gallery_snapshot_open(turn->service->options.store, &snapshot);
		if (error)
			break;
		error = schedule_next_set(turn->service, snapshot, &gallery, &n);
		gallery_snapshot_close(snapshot);
		if (!error && n)
			error = remeasure_visit(turn, &gallery);
	}
	all->place = (struct gallery_info){0};
	if (n)
		all->place = gallery;
	return error;
}

static bool remeasure_may_run(struct service *service)
{
	return !writer_may_change(service->options.writer) &&
	       !writer_may_read(service->options.writer) && schedule_is_needed(service);
}

static int remeasure_step(struct job_step *step)
{
	struct service *service = step->ctx;
	struct policy_ref *policy = service_ref_policy(service);
	struct remeasure *all = service->remeasure;
	const int64_t now_ns = clock_monotonic_ns(), began_ns = clock_thread_ns();
	struct remeasure_turn turn = {.service = service,
				      .step = step,
				      .policy = policy->policy,
				      .until_ns = now_ns + REMEASURE_SLICE_NS,
				      .hurries = now_ns < all->hurry.until_ns};
	const int error = remeasure_may_run(service) ? remeasure_visit_some(&turn) : 0;

	if (!error && !turn.has_continued)
		remeasure_forget(all);
	policy_unref(policy);
	step->more = !error && turn.hurries && all->run && !all->run->fresh.complete;
	step->rest_ms = turn.hurries
				? 0
				: REMEASURE_PACE * (clock_thread_ns() - began_ns) / CLOCK_NS_PER_MS;
	return error;
}

/* Only the runner asks, between two steps. A run that cannot continue gets a step that ends it. */
static bool remeasure_is_due(void *ctx, struct db_txn *txn)
{
	struct service *service = ctx;

	(void)txn;
	return service->remeasure->run || remeasure_may_run(service);
}

static uint64_t remeasure_backlog(void *ctx, struct db_txn *txn)
{
	(void)txn;
	return remeasure_may_run(ctx) ? schedule_count_due(ctx) : 0;
}

const struct job remeasure_job = {
	.name = "measure",
	.place = JOB_THREAD,
	.is_due = remeasure_is_due,
	.backlog = remeasure_backlog,
	.step = remeasure_step,
};

int remeasure_open(struct service *service)
{
	service->remeasure = calloc(1, sizeof(*service->remeasure));
	if (!service->remeasure)
		return BM_ENOMEM;
	service->hurry = &service->remeasure->hurry;
	service->hurry->job = &remeasure_job;
	return 0;
}

void remeasure_close(struct service *service)
{
	if (service->remeasure)
		remeasure_forget(service->remeasure);
	free(service->remeasure);
}
