#include <stdio.h>
#include <string.h>

#include "base/embed.h"
#include "handle.h"
#include "sharedlog.h"

EMBED(schema_sql, "config/postgresql/sharedlog.sql");

#define SCHEMA_ROW "FROM pg_namespace WHERE oid = 'biomatch'::regnamespace"

/* The first step makes the table that counts the steps. */
static const char schema_select[] = "SELECT (to_regclass('biomatch.step') IS NOT NULL)::int, "
				    "pg_has_role(nspowner, 'member')::int " SCHEMA_ROW;
static const char schema_select_step[] = "SELECT max(number) FROM biomatch.step";

static const char schema_preamble[] =
	"-- Functions run with their owner's rights, so the schema's owner creates them.\n"
	"SELECT set_config('role', pg_get_userbyid(nspowner), false) AS owner\n\t" SCHEMA_ROW ";\n"
	"-- Writers queue behind a step that waits for a lock. If it gives up, run this again.\n"
	"SET lock_timeout = '2s';\n";

const char *sharedlog_schema(void)
{
	return schema_sql;
}

/* Returns the SQL of all steps after this one, or NULL if there are none. */
static const char *schema_steps_after(uint64_t step)
{
	char mark[48];

	snprintf(mark, sizeof(mark), "\n-- Step %llu:", (unsigned long long)step + 1);
	return strstr(schema_sql, mark);
}

static int schema_run(const char *conninfo, const char *script, int64_t deadline_ns,
		      char message[256])
{
	struct pg pg = {0};
	int error = pg_open(&pg, conninfo, deadline_ns);

	if (!error)
		error = pg_run_script(&pg, script, deadline_ns);
	if (error)
		snprintf(message, 256, "%.255s", pg.error);
	pg_close(&pg);
	return error;
}

int sharedlog_init(const char *conninfo, int64_t deadline_ns, char message[256])
{
	return schema_run(conninfo, schema_sql, deadline_ns, message);
}

uint64_t sharedlog_due_step(const struct sharedlog *log)
{
	return log->due_step;
}

int schema_watch(struct sharedlog *log, int64_t deadline_ns)
{
	PGresult *found;
	int error = side_query(log, schema_select, NULL, deadline_ns, &found);

	if (!error && pg_int(found, 0, 0)) {
		PQclear(found);
		error = side_query(log, schema_select_step, NULL, deadline_ns, &found);
	}
	if (!error)
		log->due_step =
			schema_steps_after(pg_int(found, 0, 0)) ? pg_int(found, 0, 0) + 1 : 0;
	PQclear(found);
	return error;
}

static int schema_inspect(const char *conninfo, int64_t deadline_ns, char message[256],
			  struct sharedlog_steps *out)
{
	PGresult *found = NULL, *step = NULL;
	struct pg pg = {0};
	int error = pg_open(&pg, conninfo, deadline_ns)
			    ?: pg_query(&pg, schema_select, NULL, deadline_ns, &found);

	if (!error && pg_int(found, 0, 0))
		error = pg_query(&pg, schema_select_step, NULL, deadline_ns, &step);
	if (error) {
		snprintf(message, 256, "%.255s", pg.error);
	} else {
		out->first = (step ? pg_int(step, 0, 0) : 0) + 1;
		out->is_owner = pg_int(found, 0, 1);
	}
	PQclear(step);
	PQclear(found);
	pg_close(&pg);
	return error;
}

int sharedlog_take_steps(const char *conninfo, int64_t deadline_ns, char message[256],
			 struct sharedlog_steps *out)
{
	const char *steps;
	char *sql;
	int error;

	*out = (struct sharedlog_steps){0};
	error = schema_inspect(conninfo, deadline_ns, message, out);
	steps = error ? NULL : schema_steps_after(out->first - 1);
	if (!steps)
		return error;
	if (asprintf(&sql, "%s%s", schema_preamble, steps) < 0)
		return BM_ENOMEM;
	out->sql = sql;
	return out->is_owner ? schema_run(conninfo, sql, deadline_ns, message) : 0;
}

/* The names of the daemons that keep a feature from being used. */
static int schema_raise(struct pg *pg, int64_t deadline_ns, char behind[256])
{
	struct pg_params params = {0};
	PGresult *result;
	int error;

	pg_add_int(&params, SHAREDLOG_FEATURE);
	pg_send(pg, "SELECT biomatch.raise_feature($1::bigint::int)", &params);
	pg_sync(pg);
	error = pg_result(pg, deadline_ns, &result);
	if (!error)
		snprintf(behind, 256, "%s", PQgetvalue(result, 0, 0));
	PQclear(result);
	return error ? error : pg_skip(pg, deadline_ns);
}

int sharedlog_upgrade(const char *conninfo, int64_t deadline_ns, char message[256])
{
	struct pg pg = {0};
	char behind[256] = "";
	int error = pg_open(&pg, conninfo, deadline_ns);

	if (!error)
		error = schema_raise(&pg, deadline_ns, behind);
	if (error == BM_EBUSY)
		error = pg_fail(&pg, "the server did not answer in time");
	if (error)
		snprintf(message, 256, "%.255s", pg.error);
	else if (*behind)
		snprintf(message, 256, "upgrade these nodes first: %.220s", behind);
	pg_close(&pg);
	return !error && *behind ? BM_ELOG : error;
}

int sharedlog_check(const char *conninfo, char message[256])
{
	char *reason = NULL;
	PQconninfoOption *options = PQconninfoParse(conninfo, &reason);

	if (!options) {
		snprintf(message, 256, "%s", reason ? reason : bm_error_text(BM_ENOMEM));
		message[strcspn(message, "\n")] = '\0';
	}
	PQfreemem(reason);
	PQconninfoFree(options);
	return options ? 0 : BM_ECONF;
}
