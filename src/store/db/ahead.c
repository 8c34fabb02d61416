/* Paces the reader of a snapshot, and reads ahead of it. */
#include "env.h"

#include <time.h>

#include "base/priority.h"
#include "watch.h"

/* Reads count as sequential if the gap between values is at most this many bytes. */
#define RUN_GAP    (8 << 10)
#define RUN_LEAST  (64 << 10)
#define AHEAD_MOST (128 << 10)

void db_watch(struct db *snapshot, int (*watch)(void *ctx), void *ctx)
{
	snapshot->watch = watch;
	snapshot->watch_ctx = ctx;
}

static void ahead_rest(struct db_txn *txn)
{
	struct db *snapshot = txn->db;
	struct timespec rest = {0};
	MDB_envinfo live;

	if (snapshot->live && !mdb_env_info(snapshot->live->env, &live))
		rest.tv_nsec =
			rest_due_ns(&snapshot->rest, live.me_last_txnid, clock_monotonic_ns());
	if (rest.tv_nsec)
		(void)nanosleep(&rest, NULL);
	if (snapshot->watch && !txn->error)
		txn->error = snapshot->watch(snapshot->watch_ctx);
}

/* A quarter of a run's length is read ahead, so little is wasted when the run ends. */
void db_read_ahead(struct db_txn *txn, struct bytes value)
{
	const uintptr_t at = (uintptr_t)value.data, end = at + value.len;
	struct db *db = txn->db;
	struct env_run *run = &db->runs[value.len > db->page_size / 2];
	size_t ahead;

	if (!db->is_snapshot)
		return;
	if (priority_work(value.len))
		ahead_rest(txn);
	if (at < run->start || at > run->end + RUN_GAP) {
		run->start = run->fetched = at - at % RUN_GAP;
		run->end = end;
	}
	run->end = end > run->end ? end : run->end;
	ahead = end - run->start < RUN_LEAST ? 0 : (end - run->start) / 4;
	ahead = ahead < AHEAD_MOST ? ahead : AHEAD_MOST;
	if (end + ahead / 2 <= run->fetched || (!ahead && value.len < RUN_GAP))
		return;
	/* One hint covers no more than the disk's own readahead. */
	for (uintptr_t from = at > run->fetched ? at : run->fetched; from < end + ahead;
	     from += AHEAD_MOST) {
		const size_t left = end + ahead - from;

		db_prefetch((struct bytes){value.data + (from - at),
					   left < AHEAD_MOST ? left : AHEAD_MOST});
	}
	run->fetched = end + ahead;
}
