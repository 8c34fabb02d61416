/*
 * Linked into the daemon, this makes its segments and the stretches of its audit log tiny. It also
 * lets a game move the clock and hold up background work (dials.h).
 */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/steady.h"
#include "dials.h"
#include "face/worker/faceworker.h"
#include "planes.h"
#include "service/enrolment/models/staging.h"
#include "service/matching/strictness/saved_survey.h"
#include "store/audit/index.h"
#include "store/gallery/templates/reencode.h"
#include "store/gallery/upgrade/convert.h"
#include "store/writer/budget.h"
#include "store/writer/group.h"

#define TINY_ROWS     3
#define TINY_LOOK_US  2000
#define TINY_RETRY_NS (50 * CLOCK_NS_PER_MS)

WRAP(audit_index_step);
WRAP(convert_step);
WRAP(db_snapshot_open);
WRAP(faceworker_run_in);
WRAP(gallery_store_open);
WRAP(job_note);
WRAP(job_take);
WRAP(reencode_step);
WRAP(saved_survey_apply);
WRAP(steady_read);
WRAP(writer_open);

struct dials *dials;

__attribute__((constructor)) static void tiny_map_dials(void)
{
	const char *path = getenv("SEEDED_DIALS");
	const int fd = path ? open(path, O_RDWR | O_CLOEXEC) : -1;

	dials = mmap(NULL, sizeof(*dials), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (dials == MAP_FAILED || close(fd))
		abort();
}

struct steady_times __wrap_steady_read(void)
{
	const int64_t true_ms = clock_machine_ms() + dials->shift_ms;

	return steady_judge(true_ms, true_ms + dials->wrong_ms);
}

static bool tiny_thread_is(const char *prefix)
{
	char name[16];

	return !pthread_getname_np(pthread_self(), name, sizeof(name)) &&
	       !strncmp(name, prefix, strlen(prefix));
}

bool __wrap_job_take(struct job_slot *slot, bool ignores_rest)
{
	return (dials->moves > 0 || strcmp(slot->state.job->name, "rotation")) &&
	       __real_job_take(slot, ignores_rest);
}

/*
 * A job that has failed is tried again soon. The walk through the kept pictures begins only when it
 * is woken, so that it hides no lost template on a slow machine.
 */
bool __wrap_job_note(struct job_slot *slot, int error)
{
	bool continues;

	if (slot->state.job == &staging_walk_job)
		slot->step.rest_ms *= 1000;
	continues = __real_job_note(slot, error);
	pthread_mutex_lock(&slot->jobs->lock);
	for (size_t i = 0; error && i < slot->state.n_faults; i++)
		slot->state.faults[i].retry_ns =
			MIN(slot->state.faults[i].retry_ns, clock_monotonic_ns() + TINY_RETRY_NS);
	pthread_mutex_unlock(&slot->jobs->lock);
	return continues;
}

int __wrap_writer_open(struct db *db, struct gallery_store *store, const struct keys *keys,
		       const struct writer_options *options, struct writer **out)
{
	const int error = __real_writer_open(db, store, keys, options, out);

	if (!error)
		budget_set(*out, (uint64_t)dials->budget);
	return error;
}

int __wrap_reencode_step(struct gallery_store *store, struct db_txn *txn,
			 struct gallery_record *gallery)
{
	dials->moves--;
	return __real_reencode_step(store, txn, gallery);
}

int __wrap_faceworker_run_in(struct faceworker *worker, const uint8_t *data, size_t len,
			     unsigned wanted, struct face_region region, int64_t deadline_ns,
			     struct face_report *report)
{
	while (dials->holds_second && tiny_thread_is("staged"))
		usleep(TINY_LOOK_US);
	return __real_faceworker_run_in(worker, data, len, wanted, region, deadline_ns, report);
}

int __wrap_db_snapshot_open(struct db *live, struct db **out)
{
	const int error = __real_db_snapshot_open(live, out);

	if (db_is_read_only(live) && atomic_exchange(&dials->pauses_backup, 0) && raise(SIGSTOP))
		abort();
	return error;
}

void __wrap_saved_survey_apply(const struct saved_survey *saved,
			       const struct gallery_member *members,
			       struct neighbourhood *neighbourhood)
{
	dials->resumed++;
	__real_saved_survey_apply(saved, members, neighbourhood);
}

int __wrap_audit_index_step(struct db_txn *txn, bool *changed)
{
	static const struct audit_index_shape shape = {.stretch = 16, .parts = 3, .step = 64};
	const int error = audit_index_begin(txn, &shape);

	return error ? error : __real_audit_index_step(txn, changed);
}

/* So the steps of a game meet both layouts. */
int __wrap_convert_step(struct gallery_store *store, struct db_txn *txn,
			struct gallery_record *gallery, bool *did)
{
	static _Thread_local unsigned calls;

	*did = false;
	return ++calls % 7 ? 0 : __real_convert_step(store, txn, gallery, did);
}

static void tiny_make_former(struct db *db)
{
	struct db_txn txn;

	if (db_is_read_only(db) || !atomic_exchange(&dials->is_former, 0))
		return;
	if (db_begin_write(db, &txn))
		abort();
	former_store(&txn);
	if (db_commit(&txn))
		abort();
}

int __wrap_gallery_store_open(struct db *db, const struct keys *keys, const struct pack *pack,
			      struct gallery_store **out)
{
	int error;

	tiny_make_former(db);
	error = __real_gallery_store_open(db, keys, pack, out);
	if (error)
		return error;
	gallery_store_set_segment_rows(*out, TINY_ROWS);
	spoil_store(*out);
	return 0;
}
