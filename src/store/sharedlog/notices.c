/* A notice is a row of biomatch.request, so that an upgrade needs no new table. */
#include "notices.h"

#include <stdio.h>

#include "base/clock.h"
#include "handle.h"

/* It is longer than the key of a request, so a range of notices contains no request. */
#define NOTICE_PREFIX "this row is a notice of the node "
static_assert(sizeof(NOTICE_PREFIX) - 1 > KEYS_PSEUDONYM_LEN, "no request has such a key");
#define NOTICE_KEY_MAX 160

static struct bytes notice_key(const char *node, const char *name, char out[NOTICE_KEY_MAX])
{
	const int len = snprintf(out, NOTICE_KEY_MAX, NOTICE_PREFIX "%.64s%c%.48s", node, 0, name);

	return (struct bytes){(const uint8_t *)out, (size_t)len};
}

/* Each row has its own secret, so that frequent posts use up the nonces of no other key. */
static int notice_crypt(const struct sharedlog *log, typeof(keys_seal_under) *how, struct bytes key,
			struct bytes in, uint8_t *out)
{
	uint8_t secret[KEYS_PSEUDONYM_LEN];
	const int error = keys_pseudonym(log->options.keys, KEYS_CHANGE, &key, 1, secret)
				  ?: how(secret, key, in, out);

	bytes_wipe(secret, sizeof(secret));
	return error;
}

/* A connection that a failover has ended fails once. Only a poster needs to know that. */
static int notice_query(struct sharedlog *log, const char *command, const struct pg_params *params,
			int64_t deadline_ns, PGresult **out)
{
	int error = BM_ELOG;

	for (int i = 0; i < 2 && error && clock_monotonic_ns() < deadline_ns; i++)
		error = side_query(log, command, params, deadline_ns, out);
	return error;
}

enum { NOTICE_KEYS, NOTICE_TIMES, NOTICE_VALUES, NOTICE_COLUMNS };

static int notice_add(const struct sharedlog *log, const struct sharedlog_notice *notice,
		      struct pg_array columns[NOTICE_COLUMNS])
{
	char room[NOTICE_KEY_MAX];
	const struct bytes key = notice_key(notice->node, notice->name, room);
	const size_t len = notice->value.len + KEYS_SEAL_OVERHEAD;
	uint8_t *sealed = malloc(len);
	const int error =
		sealed ? notice_crypt(log, keys_seal_under, key, notice->value, sealed) : BM_ENOMEM;

	if (!error) {
		pg_array_add(&columns[NOTICE_KEYS], key);
		pg_array_add_int(&columns[NOTICE_TIMES], (uint64_t)(notice->until_ms ?: INT64_MAX));
		pg_array_add(&columns[NOTICE_VALUES], (struct bytes){sealed, len});
	}
	free(sealed);
	return error;
}

int sharedlog_post(struct sharedlog *log, const struct sharedlog_notice *notices, size_t n,
		   int64_t deadline_ns)
{
	static const char command[] =
		"SELECT biomatch.remember($1::bytea[], $2::bigint[], array_fill(''::bytea, "
		"ARRAY[cardinality($1::bytea[])]), $3::bytea[], '{}', '{}', '{}', 0, '{}')";
	struct pg_array columns[NOTICE_COLUMNS];
	struct pg_params params = {0};
	int error = 0;

	for (size_t i = 0; i < NOTICE_COLUMNS; i++)
		pg_array_init(&columns[i], i == NOTICE_TIMES ? PG_INT8 : PG_BYTEA);
	for (size_t i = 0; i < n && !error; i++)
		error = notice_add(log, &notices[i], columns);
	for (size_t i = 0; i < NOTICE_COLUMNS; i++)
		pg_add_array(&params, &columns[i]);
	if (!error && n)
		error = side_query(log, command, &params, deadline_ns, NULL);
	for (size_t i = 0; i < NOTICE_COLUMNS; i++)
		pg_array_free(&columns[i]);
	return error;
}

/* The row begins with the key and the sealed value. */
static int notice_open(const struct sharedlog *log, const PGresult *found, int row,
		       struct arena *arena, struct bytes *out)
{
	const struct bytes sealed = pg_bytes(found, row, 1);
	uint8_t *value = arena_alloc(arena, sealed.len + 1);
	int error = value ? BM_ETEMPLATE : BM_ENOMEM;

	if (value && sealed.len > KEYS_SEAL_OVERHEAD)
		error = notice_crypt(log, keys_unseal_under, pg_bytes(found, row, 0), sealed,
				     value);
	*out = (struct bytes){value, error ? 0 : sealed.len - KEYS_SEAL_OVERHEAD};
	return error == BM_ETEMPLATE ? 0 : error;
}

int sharedlog_next_notices(struct sharedlog *log, int64_t deadline_ns, struct arena *arena,
			   struct sharedlog_notices *notices)
{
	static const char command[] =
		"SELECT request, sealed FROM biomatch.request WHERE request >= $1::bytea "
		"AND request < $1::bytea || decode('ff', 'hex') AND request > $2::bytea "
		"ORDER BY request LIMIT $3::bigint";
	char prefix[NOTICE_KEY_MAX], after[NOTICE_KEY_MAX];
	const size_t name_at = notice_key(notices->node, "", prefix).len;
	struct pg_params params = {0};
	PGresult *found = NULL;
	int error;

	pg_add_bytes(&params, notice_key(notices->node, notices->prefix, prefix));
	pg_add_bytes(&params, notice_key(notices->node, notices->after, after));
	pg_add_int(&params, SHAREDLOG_NOTICES_PAGE);
	error = notice_query(log, command, &params, deadline_ns, &found);
	notices->n = 0;
	for (int i = 0; !error && i < PQntuples(found) && i < SHAREDLOG_NOTICES_PAGE; i++) {
		struct sharedlog_notice *notice = &notices->page[notices->n++];

		*notice = (struct sharedlog_notice){.node = notices->node};
		if (pg_bytes(found, i, 0).len > name_at)
			snprintf(notice->name, sizeof(notice->name), "%s",
				 PQgetvalue(found, i, 0) + name_at);
		memcpy(notices->after, notice->name, sizeof(notices->after));
		error = notice_open(log, found, i, arena, &notice->value);
	}
	PQclear(found);
	return error;
}

int sharedlog_members(struct sharedlog *log, const char *notice, int64_t deadline_ns,
		      struct arena *arena, struct sharedlog_members *out)
{
	static const char command[] =
		"SELECT key, (SELECT sealed FROM biomatch.request WHERE request = key), "
		"(extract(epoch FROM now()) * 1e6)::bigint, "
		"(extract(epoch FROM pg_postmaster_start_time()) * 1e6)::bigint, " NODE_COLUMNS
		" FROM (SELECT *, textsend('" NOTICE_PREFIX "' || name) || decode('00', 'hex') || "
		"$1::bytea AS key FROM biomatch.node) n ORDER BY name";
	struct pg_params params = {0};
	PGresult *found = NULL;
	int error;

	pg_add_bytes(&params, bytes_of_text(notice));
	error = notice_query(log, command, &params, deadline_ns, &found);
	if (error)
		return error;
	*out = (struct sharedlog_members){
		.list = arena_alloc(arena, ((size_t)PQntuples(found) + 1) * sizeof(*out->list))};
	error = out->list ? 0 : BM_ENOMEM;
	for (int i = 0; !error && i < PQntuples(found); i++) {
		struct sharedlog_member *member = &out->list[out->n++];

		member->node = node_of_row(log, found, i, 4);
		out->started_us = (int64_t)pg_int(found, i, 3);
		out->now_us = (int64_t)pg_int(found, i, 2);
		error = notice_open(log, found, i, arena, &member->notice);
	}
	PQclear(found);
	return error;
}
