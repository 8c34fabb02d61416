/* The side connection: for everything that no write and no decision waits for. */
#include "base/clock.h"
#include "base/log.h"
#include "handle.h"

#define SIDE_LOGS_APART_NS (60 * CLOCK_NS_PER_SEC)

static const char side_session[] =
	"SELECT set_config(name, value, false) FROM (VALUES ('synchronous_commit', 'local'), "
	"('default_transaction_isolation', 'read committed'), ('jit', 'off'), "
	"('enable_seqscan', 'off'), ('client_min_messages', 'warning'), "
	"('client_connection_check_interval', '1s'), ('tcp_keepalives_idle', '2'), "
	"('tcp_keepalives_interval', '1'), ('tcp_keepalives_count', '3')) AS setting(name, value)";

int side_query(struct sharedlog *log, const char *command, const struct pg_params *params,
	       int64_t deadline_ns, PGresult **out)
{
	struct side *side = &log->side;
	int error = 0;

	if (out)
		*out = NULL;
	if (!timed_lock_take(&side->lock, deadline_ns))
		return BM_ELOG;
	if (!side->pg.conn)
		error = pg_open(&side->pg, log->options.conninfo, deadline_ns)
				?: pg_query(&side->pg, side_session, NULL, deadline_ns, NULL);
	if (!error) {
		error = pg_query(&side->pg, command, params, deadline_ns, out);
		if (error && clock_monotonic_ns() >= side->quiet_ns) {
			side->quiet_ns = clock_monotonic_ns() + SIDE_LOGS_APART_NS;
			log_notice("log_statement_failed", "reason=%s", side->pg.error);
		}
	}
	timed_lock_release(&side->lock);
	return error ? BM_ELOG : 0;
}

int sharedlog_prompt(struct sharedlog *log, enum sharedlog_prompt prompt, int64_t deadline_ns)
{
	struct pg_params params = {0};

	pg_add_int(&params, prompt);
	return side_query(log, "SELECT pg_notify('" PG_PROMPT_CHANNEL "', $1::bigint::text)",
			  &params, deadline_ns, NULL);
}

bool sharedlog_take_prompt(struct sharedlog *log, enum sharedlog_prompt prompt)
{
	return atomic_fetch_and(&log->pg.prompts, ~(unsigned)prompt) & prompt;
}
