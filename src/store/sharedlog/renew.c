/*
 * How the nodes replace the log's dated key: what lives gets its keys sealed anew, a step at a
 * time, by whichever node comes first. The bodies stay as they are. Then each node forgets the
 * former key.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "handle.h"

/* Keys that are sealed anew with one commit: some milliseconds in which nobody else writes. */
#define RENEW_AT_ONCE "2000"

/* A statement by itself, which is durable where this succeeds; its rows, to be cleared. */
static int renew_run(struct sharedlog *log, const char *command, const struct pg_params *params,
		     int64_t deadline_ns, PGresult **out)
{
	int error;

	log->pg.doubted = false;
	pg_send(&log->pg, command, params);
	pg_sync(&log->pg);
	sharedlog_send_proof(log);
	pg_sync(&log->pg);
	error = pg_result(&log->pg, deadline_ns, out);
	if (!error)
		error = pg_skip(&log->pg, deadline_ns);
	if (!error)
		error = sharedlog_take_proof(log, deadline_ns);
	if (!error)
		error = pg_skip(&log->pg, deadline_ns);
	if (!error && log->pg.doubted)
		error = pg_fail(&log->pg, log->pg.error);
	if (error) {
		PQclear(*out);
		*out = NULL;
	}
	return sharedlog_must_end(log, error);
}

static int renew_set(struct sharedlog *log, const char *command, uint64_t number,
		     int64_t deadline_ns)
{
	struct pg_params params = {0};
	PGresult *nothing;
	int error;

	pg_add_int(&params, number);
	error = renew_run(log, command, &params, deadline_ns, &nothing);
	PQclear(nothing);
	return error;
}

/* Seals the keys that were read under the newest dated key, and writes them back. */
static int renew_write(struct sharedlog *log, const PGresult *rows, uint64_t number,
		       int64_t deadline_ns)
{
	struct pg_array sequences, names, wraps;
	struct pg_params params = {0};
	PGresult *nothing = NULL;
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
	if (error) {
		error = pg_fail(&log->pg, dated_fault(error));
	} else {
		pg_add_int(&params, number);
		pg_add_array(&params, &sequences);
		pg_add_array(&params, &names);
		pg_add_array(&params, &wraps);
		error = renew_run(
			log,
			"SELECT biomatch.renew($1::bigint, $2::bigint[], $3::bytea[], $4::bytea[])",
			&params, deadline_ns, &nothing);
	}
	PQclear(nothing);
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
	error = renew_run(log,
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
	int64_t overdue_ms;

	if (keys_oldest_dated(log->options.keys) >= dated->number)
		log->final_ms = dated->since_ms + age_ms + age_ms / 3;
	else if (!log->final_ms)
		log->final_ms = dated->since_ms + age_ms / 3;
	overdue_ms = sharedlog_overdue_ms(log);
	if (overdue_ms && !log->is_late)
		log_error("final_at_missed", "late_s=%lld", (long long)(overdue_ms / 1000));
	log->is_late = overdue_ms != 0;
}

int sharedlog_renew(struct sharedlog *log, int64_t age_ms, int64_t deadline_ns)
{
	const struct sharedlog_dated dated = log->reading->view.dated;
	int error = 0;

	assert(log->state == IDLE);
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
	/* Not before a commit has shown that the standbys know of it, too. */
	error = renew_set(log, "SELECT biomatch.retire_dated($1::bigint)", dated.oldest,
			  deadline_ns);
	if (!error)
		error = keys_forget_dated(log->options.keys, log->options.dated_key, dated.oldest);
	if (!error)
		log_notice("dated_key_forgotten", "oldest=%llu", (unsigned long long)dated.oldest);
	return error;
}
