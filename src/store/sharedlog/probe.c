#include "probe.h"

#include "chains.h"
#include "handle.h"

/* The log's oldest dated key, and a change or else an answer that is sealed under a dated key. */
static const char probe_select_dated[] =
	"SELECT m.dated_oldest, s.* FROM biomatch.meta m CROSS JOIN biomatch.head LEFT JOIN ("
	"(SELECT hash, sealed, wrap, dated FROM biomatch.entry WHERE dated IS NOT NULL "
	"ORDER BY dated LIMIT 1) UNION ALL "
	"(SELECT request, sealed, wrap, dated FROM biomatch.request WHERE dated IS NOT NULL "
	"ORDER BY dated LIMIT 1) LIMIT 1) s ON true";

static const char *probe_judge_dated(struct sharedlog *log, const PGresult *rows)
{
	static const struct dated_columns at = {.name = 1, .sealed = 2, .wrap = 3, .number = 4};
	const uint64_t own = keys_oldest_dated(log->options.keys);

	if (!PQntuples(rows))
		return "no node has used this database; copy conninfo from a running node";
	if (!pg_int(rows, 0, 0))
		return own ? "the log has no dated key; remove the option dated_key" : NULL;
	if (!own)
		return "the log has a dated key; copy its file from a running node, and name it in "
		       "dated_key";
	if (own > pg_int(rows, 0, 0) || dated_open(log, rows, 0, &at))
		return "the dated key does not open the log; copy its file from a running node";
	return NULL;
}

int sharedlog_probe_dated(struct sharedlog *log, int64_t deadline_ns, const char **why)
{
	PGresult *rows;
	const int error = side_query(log, probe_select_dated, NULL, deadline_ns, &rows);
	const char *fault = error ? NULL : probe_judge_dated(log, rows);

	PQclear(rows);
	*why = fault ?: error == BM_ELOG ? log->side.pg.error : "";
	return fault ? BM_ECONF : error;
}

struct probe_rows {
	size_t read, opened;
};

static int probe_count_row(void *ctx, uint64_t sequence, struct bytes row)
{
	struct probe_rows *rows = ctx;

	(void)sequence;
	rows->read++;
	rows->opened += row.len > 0;
	return 0;
}

static int probe_store_key(struct sharedlog *log, const struct sharedlog_node *chains, size_t n,
			   int64_t deadline_ns, const char **why)
{
	struct probe_rows rows = {0};
	int error = 0;

	for (size_t i = 0; !error && !rows.opened && i < n; i++)
		error = chains_read(log, &chains[i], 0, deadline_ns, probe_count_row, &rows);
	if (error || rows.opened || !rows.read)
		return error;
	*why = "the store key does not open the log; copy store.key from a running node";
	return BM_EKEY;
}

/* The start checks the name again, so this trusts the server's clock and seldom has to wait. */
static int probe_name(struct sharedlog *log, struct sharedlog_node chain, const char **why)
{
	const bool may_run = !chain.has_stopped && chain.silent_ms < SHAREDLOG_SILENT_MS;
	const int error = may_run ? chains_await_end(log, log->options.node, &chain) : 0;

	if (error == BM_ELOCKED)
		*why = "a running daemon has this node's name; give this one another "
		       "store.postgresql.node, or stop that one";
	else if (chain.is_retired)
		*why = "this node was retired; give it another store.postgresql.node";
	return **why ? BM_ECONF : error;
}

int sharedlog_probe(struct sharedlog *log, int64_t deadline_ns, const char **why)
{
	struct sharedlog_node chains[SHAREDLOG_MAX_NODES + 1];
	size_t n = 0;
	int error;

	error = sharedlog_probe_dated(log, deadline_ns, why)
			?: chains_list(log, deadline_ns, chains, &n);
	if (!error)
		error = probe_store_key(log, chains, n, deadline_ns, why);
	for (size_t i = 0; !error && i < n; i++) {
		if (chains[i].is_own)
			error = probe_name(log, chains[i], why);
	}
	if (error == BM_ELOG)
		*why = log->side.pg.error;
	return error;
}
