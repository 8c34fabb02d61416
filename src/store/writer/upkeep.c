/* Runs the jobs that the writer does between its groups. The audit log's index and the scrub are
 * here. */
#include "base/log.h"
#include "base/priority.h"
#include "group.h"
#include "store/audit/index.h"
#include "store/gallery/maintain.h"

/* Jobs take turns, so that a long backlog of one does not hold up the others. */
#define TURN_NS CLOCK_NS_PER_SEC
/* The scrub rests this long, so that erasures share syncs and commits overwrite some of the pages.
 */
#define SCRUB_REST_MS 500
/* Upkeep looks this often whether a priority_claim has ended. */
#define CLAIMED_REST_NS (100 * CLOCK_NS_PER_MS)
/* While the index lacks more entries than this, the log reports the progress at intervals. */
#define INDEX_BEHIND    16384
#define INDEX_REPORT_NS (10 * CLOCK_NS_PER_SEC)

static void upkeep_report_index(struct writer *writer, uint64_t left)
{
	const int64_t now_ns = clock_monotonic_ns();

	if (left > INDEX_BEHIND && now_ns >= writer->index_report_ns) {
		log_notice("audit_indexing", "left=%llu", (unsigned long long)left);
		writer->index_report_ns = now_ns + INDEX_REPORT_NS;
	} else if (left < AUDIT_INDEX_STRETCH && writer->index_report_ns) {
		log_notice("audit_indexed", "left=%llu", (unsigned long long)left);
		writer->index_report_ns = 0;
	}
}

static uint64_t upkeep_count_unindexed(void *ctx, struct db_txn *txn)
{
	uint64_t left;

	(void)ctx;
	return audit_index_backlog(txn, &left) || left < AUDIT_INDEX_STRETCH ? 0 : left;
}

static int upkeep_index(struct job_step *step)
{
	uint64_t left;
	int error = audit_index_step(step->txn, &step->more);

	if (error || !step->more)
		return error;
	error = audit_index_backlog(step->txn, &left);
	if (!error)
		upkeep_report_index(step->ctx, left);
	return error;
}

static bool upkeep_wants_scrub(void *ctx, struct db_txn *txn)
{
	(void)ctx;
	return db_wants_scrub(txn->db);
}

/* Overwrites erased data on disk. */
static int upkeep_scrub(struct job_step *step)
{
	struct writer *writer = step->ctx;

	if (!db_wants_scrub(writer->db) || db_is_read_only(writer->db))
		return 0;
	step->rest_ms = SCRUB_REST_MS;
	db_set_gentle(writer->db, writer_is_gentle(writer));
	return db_scrub(writer->db, &step->more);
}

static const struct job writer_own_jobs[] = {
	{.name = "audit_index", .backlog = upkeep_count_unindexed, .step = upkeep_index},
	{.name = "scrub", .place = JOB_FILE, .is_due = upkeep_wants_scrub, .step = upkeep_scrub},
	{0},
};

void upkeep_add_jobs(struct writer *writer)
{
	for (const struct job *job = gallery_jobs; job->name; job++)
		jobs_add(&writer->jobs, job, writer->store);
	for (const struct job *job = writer_own_jobs; job->name; job++)
		jobs_add(&writer->jobs, job, writer);
	writer->jobs.n_upkeep = writer->jobs.n;
}

/* A step that has nothing to do leaves the transaction open for the next job. */
static int upkeep_step(struct writer *writer, struct job_slot *slot, struct db_txn *txn)
{
	const struct job *job = slot->state.job;
	int error;

	writer_beat(writer);
	if (job->place == JOB_FILE)
		db_abort(txn);
	else if (!txn->handle && writer_begin(writer, txn))
		return BM_EBUSY; /* Readiness reports a full or read-only store. */
	gallery_store_set_gentle(writer->store, writer_is_gentle(writer));
	slot->step.txn = txn;
	error = job->step(&slot->step);
	if (!error && txn->handle && (slot->step.more || txn->error))
		error = budget_commit(writer, txn);
	if (error) {
		db_abort(txn);
		writer_note_group(writer, NULL, 0, error);
	}
	return error;
}

static bool upkeep_may_go_on(struct writer *writer, int64_t began_ns)
{
	return !writer_is_gentle(writer) && !writer_is_called(writer) && !priority_is_claimed() &&
	       clock_monotonic_ns() - began_ns < TURN_NS;
}

/*
 * Runs a job's steps until a call waits, the writer has to rest or the turn is over. Returns
 * whether the job has worked.
 */
static bool upkeep_turn(struct writer *writer, struct job_slot *slot, struct db_txn *txn)
{
	const int64_t began_ns = clock_monotonic_ns();
	bool has_worked = false;

	if (!job_take(slot, false))
		return false;
	while (job_note(slot, upkeep_step(writer, slot, txn))) {
		has_worked = true;
		if (!upkeep_may_go_on(writer, began_ns))
			break;
	}
	job_release(slot);
	return has_worked;
}

void upkeep_run(struct writer *writer)
{
	const int64_t began_ns = clock_monotonic_ns();
	struct db_txn txn = {0};
	bool has_worked = false;

	if (priority_is_claimed()) {
		writer->upkeep_due_ns = began_ns;
		writer->pace.rest_until_ns = began_ns + CLAIMED_REST_NS;
		return;
	}
	for (size_t i = 0; i < writer->jobs.n_upkeep; i++) {
		struct job_slot *slot = &writer->jobs.slots[i];

		if (!has_worked || !slot->state.job->yields)
			has_worked |= upkeep_turn(writer, slot, &txn);
	}
	db_abort(&txn);
	writer->upkeep_due_ns = has_worked ? began_ns : jobs_next_upkeep_ns(&writer->jobs);
	if (has_worked)
		pace_note_step(&writer->pace, began_ns, clock_monotonic_ns());
}

void upkeep_end(struct writer *writer)
{
	struct job_step step;
	int error;

	db_end_scrub(writer->db);
	do {
		step = (struct job_step){.ctx = writer};
		writer_beat(writer);
		error = upkeep_scrub(&step);
	} while (!error && step.more);
	if (error)
		writer_note_group(writer, NULL, 0, error);
}
