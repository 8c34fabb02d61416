/*
 * How the nodes replace the log's dated key: what lives gets its keys sealed anew, a step at a
 * time, by whichever node comes first. The bodies stay as they are. Then each node forgets the
 * former key. All of it runs on the side connection, so a failure stops no write.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "handle.h"

/* Keys that are sealed anew with one commit. An erasure of one of them waits for that. */
#define RENEW_AT_ONCE "2000"

static int renew_set(struct sharedlog *log, const char *command, uint64_t number,
		     int64_t deadline_ns)
{
	struct pg_params params = {0};

	pg_add_int(&params, number);
	return side_query(log, command, &params, deadline_ns, NULL);
}

/* Seals the keys that were read under the newest dated key, and writes them back. */
static int renew_write(struct sharedlog *log, const PGresult *rows, uint64_t number,
		       int64_t deadline_ns)
{
	struct pg_array sequences, names, wraps;
	struct pg_params params = {0};
	int error = 0;

	pg_array_init(&sequences, PG_INT8);
	pg_array_init(&names, PG_BYTEA);
	pg_array_init(&wraps, PG_BYTEA);
	for (int i = 0; !error && i < PQntuples(rows); i++) {
		struct bytes name = pg_bytes(rows, i, 1), old = pg_bytes(rows, i, 2);
		uint8_t key[KEYS_MASTER_LEN], wrap[DATED_WRAP_LEN];

		error = old.len != DATED_WRAP_LEN
				? BM_ECORRUPT
				: keys_unseal_dated(log->options.keys, pg_int(rows, i, 3), name,
						    old, key);
		if (!error)
			error = keys_seal_dated(log->options.keys, number, name,
						(struct bytes){key, sizeof(key)}, wrap);
		bytes_wipe(key, sizeof(key));
		pg_array_add_int(&sequences, pg_int(rows, i, 0));
		pg_array_add(&names, name);
		pg_array_add(&wraps, (struct bytes){wrap, sizeof(wrap)});
	}
	if (!error) {
		pg_add_int(&params, number);
		pg_add_array(&params, &sequences);
		pg_add_array(&params, &names);
		pg_add_array(&params, &wraps);
		error = side_query(
			log,
			"SELECT biomatch.renew($1::bigint, $2::bigint[], $3::bytea[], $4::bytea[])",
			&params, deadline_ns, NULL);
	}
	pg_array_free(&sequences);
	pg_array_free(&names);
	pg_array_free(&wraps);
	return error;
}

/* Some of what is under an older key; retires the older ones once there is nothing. */
static int renew_step(struct sharedlog *log, uint64_t number, int64_t deadline_ns)
{
	struct pg_params params = {0};
	PGresult *rows;
	int error;

	pg_add_int(&params, number);
	error = side_query(log,
			   "(SELECT sequence, hash, wrap, dated FROM biomatch.entry "
			   "WHERE dated < $1::bigint ORDER BY dated LIMIT " RENEW_AT_ONCE ") "
			   "UNION ALL (SELECT 0, request, wrap, dated FROM biomatch.request "
			   "WHERE dated < $1::bigint ORDER BY dated LIMIT " RENEW_AT_ONCE ")",
			   &params, deadline_ns, &rows);
	if (!error && PQntuples(rows))
		error = renew_write(log, rows, number, deadline_ns);
	else if (!error)
		error = renew_set(log, "SELECT biomatch.retire_dated($1::bigint)", number,
				  deadline_ns);
	PQclear(rows);
	return error;
}

/* Both clocks have to say so. The server dates the next key, so it must know the day. */
static bool renew_is_due(const struct sharedlog_dated *dated, int64_t age_ms)
{
	return dated->age_ms >= age_ms && clock_earliest_ms() - dated->since_ms >= age_ms &&
	       llabs(dated->since_ms + dated->age_ms - clock_wall_ms()) < CLOCK_DAY_MS;
}

int64_t sharedlog_overdue_ms(const struct sharedlog *log)
{
	const int64_t final_ms = log->final_ms, now_ms = clock_wall_ms();

	return final_ms && now_ms > final_ms ? now_ms - final_ms : 0;
}

/* The first erasure under a key was promised to be final a whole period after the key began. */
static void renew_watch(struct sharedlog *log, const struct sharedlog_dated *dated, int64_t age_ms)
{
	const uint64_t copy = log->dated_copy, own = keys_oldest_dated(log->options.keys);
	const uint64_t held = copy ? MIN(copy, own) : own;
	int64_t overdue_ms;

	if (held >= dated->number)
		log->final_ms = dated->since_ms + age_ms + age_ms / 3;
	else if (!log->final_ms)
		log->final_ms = dated->since_ms + (held + 1 == dated->number ? age_ms / 3 : 0);
	overdue_ms = sharedlog_overdue_ms(log);
	if (overdue_ms && !log->is_late)
		log_error("final_at_missed", "late_s=%lld", (long long)(overdue_ms / 1000));
	log->is_late = overdue_ms != 0;
}

/*
 * Shows that the standbys also know that nothing is under a key before `oldest`. As for a write,
 * the server must demand a standby, and its settings must be the same before and after the commit.
 */
static int renew_prove(struct sharedlog *log, uint64_t oldest, int64_t deadline_ns)
{
	static const char command[] =
		"SELECT pg_conf_load_time(), set_config('synchronous_commit', 'on', true), "
		"biomatch.check_server($1::boolean), biomatch.lock_head() "
		"FROM biomatch.meta WHERE dated_oldest >= $2::bigint";
	PGresult *before, *after = NULL;
	struct pg_params params = {0};
	int error;

	pg_add_text(&params, log->options.allow_single ? "true" : "false");
	pg_add_int(&params, oldest);
	error = side_query(log, command, &params, deadline_ns, &before)
			?: side_query(log, "SELECT pg_conf_load_time()", NULL, deadline_ns, &after);
	if (!error && (!PQntuples(before) || pg_int(before, 0, 0) != pg_int(after, 0, 0)))
		error = BM_ELOG;
	PQclear(before);
	PQclear(after);
	return error;
}

/* The main connection has read `oldest`, so none of its later readings needs an older key. */
static int renew_forget(struct sharedlog *log, uint64_t oldest, int64_t deadline_ns)
{
	int error = renew_prove(log, oldest, deadline_ns);

	if (error)
		return error;
	error = keys_forget_dated(log->options.keys, log->options.dated_key, oldest);
	if (error)
		log_error("dated_key_kept", "reason=%s", bm_error_reason(error));
	else
		log_notice("dated_key_forgotten", "oldest=%llu", (unsigned long long)oldest);
	return error;
}

int sharedlog_renew(struct sharedlog *log, int64_t age_ms, int64_t deadline_ns)
{
	struct sharedlog_dated dated;
	int error = 0;

	pthread_mutex_lock(&log->dated_lock);
	dated = log->dated;
	pthread_mutex_unlock(&log->dated_lock);
	if (!dated.number)
		return 0;
	renew_watch(log, &dated, MIN(age_ms, INT64_MAX / 2));
	if (dated.oldest < dated.number)
		error = renew_step(log, dated.number, deadline_ns);
	else if (renew_is_due(&dated, age_ms))
		error = renew_set(log, "SELECT biomatch.begin_dated($1::bigint)", dated.number + 1,
				  deadline_ns);
	if (error || dated.oldest <= keys_oldest_dated(log->options.keys))
		return error;
	return renew_forget(log, dated.oldest, deadline_ns);
}
