#include <stdio.h>
#include <string.h>

#include "base/embed.h"
#include "handle.h"
#include "sharedlog.h"

EMBED(schema_sql, "config/postgresql/sharedlog.sql");

const char *sharedlog_schema(void)
{
	return schema_sql;
}

int sharedlog_init(const char *conninfo, int64_t deadline_ns, char message[256])
{
	struct pg pg = {0};
	int error = pg_open(&pg, conninfo, deadline_ns);

	if (!error)
		error = pg_run_script(&pg, sharedlog_schema(), deadline_ns);
	if (error)
		snprintf(message, 256, "%s", pg.error);
	pg_close(&pg);
	return error;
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
		snprintf(message, 256, "%s", pg.error);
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
