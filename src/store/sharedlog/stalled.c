/*
 * Frees the log from a node whose link has failed inside a transaction. PostgreSQL does not: its
 * timeouts do not run while it waits for the rest of a pipeline, or for room to send a result, and
 * a proxy answers its keepalives. So the nodes end the stalled session.
 *
 * If a write waits, that happens after half of the patience. If none waits, it happens after the
 * whole: by then a node that is merely slow has given up itself.
 *
 * A commit that waits for the standby is not stalled. If a session reaches its commit just before
 * it is ended, its node gets no answer, and finds the outcome as after any lost connection.
 */
#include "base/clock.h"
#include "base/log.h"
#include "handle.h"

/* A referral waits a tenth of the patience for its case, which has to cover this and its write. */
#define STALLED_FIRST_LOOK_DIVISOR 100

/* Only daemons' sessions that lock rows of the log. The server's clock may have been set back. */
static const char stalled_command[] =
	"SELECT a.pid, coalesce(host(a.client_addr), 'local'), pg_terminate_backend(a.pid)::int "
	"FROM pg_stat_activity a JOIN pg_roles r ON r.oid = a.usesysid "
	"WHERE a.datname = current_database() AND a.wait_event IN ('ClientRead', 'ClientWrite') "
	"AND abs(extract(epoch FROM statement_timestamp() - a.state_change)) * 1000 > $1::bigint "
	"AND a.pid <> $2::bigint AND (r.rolname = session_user "
	"OR NOT r.rolsuper AND pg_has_role(r.oid, to_regrole('biomatch_node'), 'member')) "
	"AND a.pid IN (SELECT l.pid FROM pg_locks l JOIN pg_class c ON c.oid = l.relation "
	"WHERE c.relnamespace = to_regnamespace('biomatch') "
	"AND l.mode IN ('RowShareLock', 'RowExclusiveLock'))";

static void stalled_report(const PGresult *ended)
{
	for (int i = 0; i < PQntuples(ended); i++) {
		if (pg_int(ended, i, 2))
			log_warning("log_session_ended", "backend=%llu from=%s",
				    (unsigned long long)pg_int(ended, i, 0),
				    PQgetvalue(ended, i, 1));
	}
}

int stalled_end(const struct sharedlog *log, struct pg *pg, int64_t deadline_ns)
{
	struct pg_params params = {0};
	PGresult *ended;
	int error;

	pg_add_int(&params, log->options.patience_ms / 2);
	pg_add_int(&params, (uint64_t)PQbackendPID(log->pg.conn));
	pg_send(pg, stalled_command, &params);
	pg_sync(pg);
	error = pg_result(pg, deadline_ns, &ended);
	if (!error)
		stalled_report(ended);
	PQclear(ended);
	if (error == BM_ELOG)
		log_warning("log_sessions_unchecked", "reason=%s", pg->error);
	return error ? error : pg_skip(pg, deadline_ns);
}

void stalled_end_abandoned(struct sharedlog *log, int64_t deadline_ns)
{
	struct pg_params params = {0};
	PGresult *ended;

	pg_add_int(&params, log->options.patience_ms);
	pg_add_int(&params, 0);
	/* side_query logs a failure. A role without the right must not fail the other upkeep. */
	if (log->options.patience_ms &&
	    !side_query(log, stalled_command, &params, deadline_ns, &ended)) {
		stalled_report(ended);
		PQclear(ended);
	}
}

/* A second connection does the work, so that the first keeps its place in the queue. */
static void stalled_on_silence(void *ctx, const struct pollfd *awaited, int64_t deadline_ns)
{
	struct sharedlog *log = ctx;
	struct pg second = {.server = log->pg.server, .yields_to = awaited};
	int64_t end_ns;

	stalled_watch(log);
	log->looked_ns = clock_monotonic_ns();
	if (pg_open(&second, log->options.conninfo, deadline_ns))
		return;
	/* The lock may come before the answer, which the operator needs. */
	second.yields_to = NULL;
	end_ns = clock_monotonic_ns() + log->pg.silence.ns;
	if (stalled_end(log, &second, end_ns < deadline_ns ? end_ns : deadline_ns) != BM_ELOG)
		pg_close(&second);
}

void stalled_watch(struct sharedlog *log)
{
	log->pg.silence = (struct pg_silence){log->options.patience_ms * CLOCK_NS_PER_MS / 4,
					      stalled_on_silence, log};
}

void stalled_look_early(struct sharedlog *log)
{
	/* In a busy log, most locks wait that long, and each look costs a connection. */
	if (clock_monotonic_ns() - log->looked_ns >= log->pg.silence.ns)
		log->pg.silence.ns =
			log->options.patience_ms * CLOCK_NS_PER_MS / STALLED_FIRST_LOOK_DIVISOR;
}
