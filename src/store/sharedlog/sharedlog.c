#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/version.h"
#include "handle.h"

/* The bytes of entries that are read at once, unless the first has more. */
#define READ_BYTES "33554432"

int sharedlog_open(const struct sharedlog_options *options, struct sharedlog **out)
{
	struct sharedlog *log = calloc(1, sizeof(*log));

	if (!log)
		return BM_ENOMEM;
	log->options = *options;
	log->reading = &log->readings[0];
	timed_lock_init(&log->side.lock);
	pthread_mutex_init(&log->dated_lock, NULL);
	pthread_mutex_init(&log->servers.lock, NULL);
	log->pg.on_dial = servers_note;
	log->pg.dial_ctx = &log->servers;
	stalled_watch(log);
	sharedlog_clear(log);
	if (options->dated_key && keys_open_dated(options->keys, options->dated_key)) {
		sharedlog_close(log);
		return BM_EKEY;
	}
	*out = log;
	return 0;
}

static void reading_clear(struct reading *reading)
{
	PQclear(reading->head);
	PQclear(reading->entries);
	PQclear(reading->requests);
	PQclear(reading->attempts);
	reading->head = reading->entries = reading->requests = reading->attempts = NULL;
	reading->view.is_begun = reading->view.needs_forgotten_key = false;
	reading->view.n = reading->view.n_nodes = 0;
}

static void reading_begin(struct sharedlog *log)
{
	/* A busy node never listens. This reading will have the news that has been announced. */
	(void)pg_hears_others(&log->pg, log->node_text);
	log->reading = &log->readings[log->reading == &log->readings[0]];
	reading_clear(log->reading);
}

static struct pg_array *sharedlog_array(struct sharedlog *log, size_t i)
{
	struct additions *a = &log->added;
	struct pg_array *const all[] = {
		&a->entries.epochs,   &a->entries.times,    &a->entries.hashes,
		&a->entries.owners,   &a->entries.tags,     &a->entries.bodies,
		&a->entries.proofs,   &a->requests.ids,     &a->requests.times,
		&a->entries.wraps,    &a->requests.wraps,   &a->requests.digests,
		&a->requests.answers, &a->requests.owned,   &a->requests.owners,
		&a->requests.tags,    &a->erasures.owners,  &a->erasures.tags,
		&a->audit.bodies,     &a->attempts.names,   &a->attempts.numbers,
		&a->attempts.ends,    &a->attempts.matched,
	};

	return i < sizeof(all) / sizeof(all[0]) ? all[i] : NULL;
}

void sharedlog_clear(struct sharedlog *log)
{
	struct additions *a = &log->added;
	struct pg_array *array;

	for (size_t i = 0; (array = sharedlog_array(log, i)); i++) {
		bool counts = array == &a->entries.epochs || array == &a->entries.times ||
			      array == &a->requests.times || array == &a->attempts.numbers ||
			      array == &a->attempts.ends;

		pg_array_free(array);
		pg_array_init(array, counts ? PG_INT8 : PG_BYTEA);
	}
	a->audit.skips = false;
}

size_t sharedlog_added(const struct sharedlog *log)
{
	return log->added.entries.bodies.len + log->added.requests.answers.len +
	       log->added.audit.bodies.len;
}

void sharedlog_close(struct sharedlog *log)
{
	struct pg_array *array;

	if (!log)
		return;
	reading_clear(&log->readings[0]);
	reading_clear(&log->readings[1]);
	pg_close(&log->pg);
	pg_close(&log->side.pg);
	timed_lock_deinit(&log->side.lock);
	pthread_mutex_destroy(&log->dated_lock);
	pthread_mutex_destroy(&log->servers.lock);
	for (size_t i = 0; (array = sharedlog_array(log, i)); i++)
		pg_array_free(array);
	free(log);
}

void sharedlog_disconnect(struct sharedlog *log)
{
	pg_close(&log->pg);
	log->state = IDLE;
}

const char *sharedlog_error(const struct sharedlog *log)
{
	/* A commit that is still awaited has no error of its own. */
	return !*log->pg.error && log->pg.was_late ? "the server did not answer in time"
						   : log->pg.error;
}

/* The schema must be the one that this software knows, and so must be all kinds of changes. */
static int sharedlog_check_version(struct sharedlog *log, const PGresult *result)
{
	uint64_t version = PQntuples(result) ? pg_int(result, 0, 0) : 0;
	char text[PG_ERROR_MAX];

	if (version == SCHEMA_VERSION && pg_int(result, 0, 1) <= SHAREDLOG_FEATURE)
		return 0;
	if (version == SCHEMA_VERSION)
		snprintf(text, sizeof(text),
			 "the log has kinds of changes that biomatchd %s does not know: upgrade "
			 "this node",
			 bm_version);
	else
		snprintf(text, sizeof(text),
			 "the schema of the log has version %llu, and %d is needed",
			 (unsigned long long)version, SCHEMA_VERSION);
	return pg_fail(&log->pg, text);
}

static const char *const sharedlog_session[] = {
	"SET synchronous_commit = on",
	"SET statement_timeout = 0",
	"SET default_transaction_isolation = 'read committed'",
	"SET client_min_messages = warning",
	/*
	 * A backend that waits for a standby does not notice that its client has gone. Those after
	 * it wait for this node's row, and there they do.
	 */
	"SET client_connection_check_interval = '1s'",
	/* The session of a node that is cut off would keep its connection slot for hours. */
	"SET tcp_keepalives_idle = 2",
	"SET tcp_keepalives_interval = 1",
	"SET tcp_keepalives_count = 3",
	/* Wrong estimates of small tables would have it compile short statements. */
	"SET jit = off",
	/* Every table that grows is read by an index, whatever the planner estimates. */
	"SET enable_seqscan = off",
	"LISTEN biomatch",
	("LISTEN " PG_CLOCK_CHANNEL),
	("LISTEN " PG_PROMPT_CHANNEL),
};

/*
 * Frees the lock of a daemon that died between two commands; stalled.c does the rest. The server
 * cannot tell such a daemon from one that works on a large write, so patience raises the limit.
 */
static void sharedlog_limit_idling(struct sharedlog *log)
{
	struct pg_params params = {0};

	pg_add_int(&params, log->options.patience_ms);
	pg_send(&log->pg,
		"SELECT set_config('idle_in_transaction_session_timeout', "
		"greatest(2000, $1::bigint * 2 / 5)::text, false)",
		&params);
}

static int sharedlog_refuse_retired(struct sharedlog *log)
{
	return chains_refuse_name(log, "this node was retired; keep its store, and start with an "
				       "empty one under another store.postgresql.node");
}

static int sharedlog_greet(struct sharedlog *log, int64_t deadline_ns)
{
	const size_t n = sizeof(sharedlog_session) / sizeof(sharedlog_session[0]);
	struct pg *pg = &log->pg;
	struct pg_params params = {0};
	PGresult *result;
	int error;

	for (size_t i = 0; i < n; i++)
		pg_send(pg, sharedlog_session[i], NULL);
	sharedlog_limit_idling(log);
	pg_send(pg, "SELECT version, feature FROM biomatch.meta", NULL);
	pg_add_text(&params, log->options.node);
	pg_add_text(&params, bm_version);
	pg_add_int(&params, SHAREDLOG_FEATURE);
	pg_send(pg,
		"SELECT biomatch.join_node($1::text, $2::text, $3::bigint::int), "
		"pg_advisory_lock_shared(" NODE_LOCK
		") WHERE NOT EXISTS (SELECT FROM biomatch.node "
		"WHERE name = $1::text AND version = '" NODE_RETIRED "')",
		&params);
	pg_sync(pg);
	for (size_t i = 0; i < n + 1; i++) {
		error = pg_skip(pg, deadline_ns);
		if (error)
			return error;
	}
	error = pg_result(pg, deadline_ns, &result);
	if (!error)
		error = sharedlog_check_version(log, result);
	PQclear(result);
	if (error)
		return error;
	error = pg_result(pg, deadline_ns, &result);
	if (!error && !PQntuples(result))
		error = sharedlog_refuse_retired(log);
	if (!error)
		log->node = pg_int(result, 0, 0);
	snprintf(log->node_text, sizeof(log->node_text), "%llu", (unsigned long long)log->node);
	PQclear(result);
	return error ? error : pg_skip(pg, deadline_ns);
}

/* An answer that has not come in time closes the connection, too. */
int sharedlog_must_end(struct sharedlog *log, int error)
{
	if (error == BM_EBUSY)
		error = pg_fail(&log->pg, "the server did not answer in time");
	if (error)
		log->state = IDLE;
	return error;
}

int sharedlog_connect(struct sharedlog *log, int64_t deadline_ns)
{
	int error;

	/* A machine that was frozen still has its connection. */
	if (log->pg.conn)
		return log->state == IDLE ? chains_claim_name(log, &deadline_ns) : 0;
	log->state = IDLE;
	log->attempts_since = 0;
	log->has_met_old_node = false;
	error = pg_open(&log->pg, log->options.conninfo, deadline_ns);
	/* The last wait may have had no time, or no free slot, for a second connection. */
	if (!error && log->pg.was_late && log->options.patience_ms)
		error = stalled_end(log, &log->pg, deadline_ns);
	/* A node that has joined comes back in any case, or an old one could stop the others. */
	if (!error && !log->node)
		error = old_nodes_refuse(log, &deadline_ns);
	if (!error)
		error = chains_claim_name(log, &deadline_ns);
	if (!error)
		error = sharedlog_greet(log, deadline_ns);
	return sharedlog_must_end(log, error);
}

static int sharedlog_read_place(const PGresult *result, int column, struct changes_place *out)
{
	struct bytes hash = pg_bytes(result, 0, column + 2);

	if (hash.len != CHANGES_HASH_LEN)
		return BM_ECORRUPT;
	out->sequence = pg_int(result, 0, column);
	out->epoch = pg_int(result, 0, column + 1);
	memcpy(out->hash, hash.data, CHANGES_HASH_LEN);
	return 0;
}

void sharedlog_describe(struct sharedlog *log, const struct sharedlog_description *state)
{
	log->described = *state;
}

/* All nodes of a log have dated keys, or none. */
static int sharedlog_take_dated(struct sharedlog *log)
{
	struct sharedlog_dated *dated = &log->reading->view.dated;

	dated->number = pg_int(log->reading->head, 0, 9);
	dated->oldest = pg_int(log->reading->head, 0, 10);
	dated->age_ms = (int64_t)pg_int(log->reading->head, 0, 11);
	dated->since_ms = (int64_t)pg_int(log->reading->head, 0, 13);
	log->reading->view.needs_forgotten_key =
		dated->oldest < keys_oldest_dated(log->options.keys);
	pthread_mutex_lock(&log->dated_lock);
	log->dated = *dated;
	pthread_mutex_unlock(&log->dated_lock);
	if (!dated->number == !keys_oldest_dated(log->options.keys))
		return 0;
	return pg_fail(&log->pg, dated->number ? "the log has dated keys and this node has none"
					       : "this node has a dated key and the log has none");
}

static int sharedlog_take_head(struct sharedlog *log)
{
	struct sharedlog_view *view = &log->reading->view;
	int error;

	view->n_nodes = (size_t)PQntuples(log->reading->head);
	for (size_t i = 0; i < view->n_nodes; i++)
		view->nodes[i] = node_of_row(log, log->reading->head, (int)i, 14);
	if (!view->n_nodes || view->nodes[0].id != log->node)
		return BM_ECORRUPT;
	if (view->nodes[0].is_retired)
		return sharedlog_refuse_retired(log);
	old_nodes_report(log, view);
	view->audit.sequence = pg_int(log->reading->head, 0, 0);
	view->audit.hash = pg_bytes(log->reading->head, 0, 1);
	log->attempts_next = pg_int(log->reading->head, 0, 8);
	log->configured = pg_int(log->reading->head, 0, 12);
	view->is_begun = !PQgetisnull(log->reading->head, 0, 2);
	if (!view->is_begun)
		return 0;
	error = sharedlog_take_dated(log);
	if (error)
		return error;
	error = sharedlog_read_place(log->reading->head, 2, &view->head);
	return error ? error : sharedlog_read_place(log->reading->head, 5, &view->base);
}

static int sharedlog_take_entries(struct sharedlog *log)
{
	static const struct dated_columns at = {.name = 3, .sealed = 4, .wrap = 6, .number = 7};
	struct sharedlog_view *view = &log->reading->view;

	for (int i = 0; i < PQntuples(log->reading->entries); i++) {
		struct changes_entry *entry = &view->entries[view->n];
		struct bytes hash = pg_bytes(log->reading->entries, i, 3);
		int error;

		/* What was written after the head was read may end in the middle of a write. */
		if (view->is_begun && pg_int(log->reading->entries, i, 0) > view->head.sequence)
			break;
		error = dated_open(log, log->reading->entries, i, &at);
		if (error)
			return pg_fail(&log->pg, dated_fault(error));
		if (view->n == SHAREDLOG_MAX_ENTRIES || hash.len != CHANGES_HASH_LEN)
			return BM_ECORRUPT;
		*entry = (struct changes_entry){
			.place = {.sequence = pg_int(log->reading->entries, i, 0),
				  .epoch = pg_int(log->reading->entries, i, 1)},
			.time_ms = (int64_t)pg_int(log->reading->entries, i, 2),
			.sealed = dated_opened(log->reading->entries, i, &at),
			.proof = pg_bytes(log->reading->entries, i, 5),
		};
		memcpy(entry->place.hash, hash.data, CHANGES_HASH_LEN);
		view->n++;
	}
	return 0;
}

static void sharedlog_ask(struct sharedlog *log, uint64_t after, size_t max)
{
	struct pg_params node = {0}, params = {0}, since = {0};

	pg_add_int(&node, log->node);
	pg_add_int(&node, SHAREDLOG_MAX_NODES);
	pg_send(&log->pg,
		"SELECT n.audit_sequence, n.audit_hash, h.sequence, h.epoch, h.hash, "
		"h.base_sequence, h.base_epoch, h.base_hash, "
		"pg_snapshot_xmin(pg_current_snapshot())::text::bigint, "
		"(SELECT dated FROM biomatch.meta), (SELECT dated_oldest FROM biomatch.meta), "
		"(SELECT extract(epoch FROM now() - dated_since) * 1000 FROM "
		"biomatch.meta)::bigint, pg_conf_load_time(), "
		"(SELECT extract(epoch FROM dated_since) * 1000 FROM biomatch.meta)::bigint"
		", " NODE_COLUMNS " FROM biomatch.node n LEFT JOIN biomatch.head h ON true "
		"WHERE n.node = $1::bigint OR n.version <> '" NODE_RETIRED "' "
		"ORDER BY n.node <> $1::bigint, n.name LIMIT $2::bigint",
		&node);
	assert(max <= SHAREDLOG_MAX_ENTRIES);
	pg_add_int(&params, after);
	pg_add_int(&params, max);
	/* The lengths of bodies are known without reading them; only numbers are added up. */
	pg_send(&log->pg,
		"SELECT sequence, epoch, at_ms, hash, sealed, proof, wrap, dated "
		"FROM biomatch.entry WHERE sequence > $1::bigint AND sequence <= "
		"(SELECT max(sequence) FROM (SELECT sequence, sum(len) OVER (ORDER BY sequence "
		"ROWS UNBOUNDED PRECEDING) - len AS before FROM (SELECT sequence, "
		"coalesce(octet_length(sealed), 0) AS len FROM biomatch.entry "
		"WHERE sequence > $1::bigint ORDER BY sequence LIMIT $2::bigint) e) e "
		"WHERE before < " READ_BYTES ") ORDER BY sequence LIMIT $2::bigint",
		&params);
	/* Also what was not committed yet when the log was last asked. */
	pg_add_int(&since, log->attempts_since);
	pg_send(&log->pg,
		"SELECT name, n, ends_ms FROM biomatch.attempt WHERE changed >= $1::bigint",
		&since);
}

static int sharedlog_take_view(struct sharedlog *log, int64_t deadline_ns)
{
	int error = pg_result(&log->pg, deadline_ns, &log->reading->head);

	if (!error)
		error = pg_result(&log->pg, deadline_ns, &log->reading->entries);
	if (!error)
		error = pg_result(&log->pg, deadline_ns, &log->reading->attempts);
	if (!error)
		error = sharedlog_take_head(log);
	return error ? error : sharedlog_take_entries(log);
}

static const struct dated_columns request_at = {.name = 0, .sealed = 3, .wrap = 4, .number = 5};

static int sharedlog_take_requests(struct sharedlog *log, int64_t deadline_ns)
{
	int error = pg_result(&log->pg, deadline_ns, &log->reading->requests);

	for (int i = 0; !error && i < PQntuples(log->reading->requests); i++) {
		error = dated_open(log, log->reading->requests, i, &request_at);
		if (error)
			error = pg_fail(&log->pg, dated_fault(error));
	}
	return error;
}

/* What cannot be read closes the connection like what cannot be reached. */
static int sharedlog_end_reading(struct sharedlog *log, int error)
{
	if (error == BM_ECORRUPT)
		error = pg_fail(&log->pg, "the log holds what no daemon has written");
	return sharedlog_must_end(log, error);
}

int sharedlog_read(struct sharedlog *log, uint64_t after, size_t max, int64_t deadline_ns,
		   const struct sharedlog_view **out)
{
	int error;

	assert(log->state == IDLE);
	reading_begin(log);
	sharedlog_ask(log, after, max);
	pg_sync(&log->pg);
	error = sharedlog_take_view(log, deadline_ns);
	if (!error)
		error = pg_skip(&log->pg, deadline_ns);
	*out = &log->reading->view;
	return sharedlog_end_reading(log, error);
}

int sharedlog_lock(struct sharedlog *log, uint64_t after, const struct requests_id *const *ids,
		   size_t n, int64_t deadline_ns, const struct sharedlog_view **out)
{
	struct pg_params params = {0};
	struct pg_array wanted;
	int error;

	assert(log->state == IDLE);
	reading_begin(log);
	pg_array_init(&wanted, PG_BYTEA);
	for (size_t i = 0; i < n; i++)
		pg_array_add(&wanted, (struct bytes){ids[i]->request, KEYS_PSEUDONYM_LEN});
	pg_add_array(&params, &wanted);
	pg_send(&log->pg, "BEGIN", NULL);
	pg_send(&log->pg, "SELECT biomatch.lock_head()", NULL);
	/* Each command sees what was committed when it began: behind the lock, all there is. */
	sharedlog_ask(log, after, SHAREDLOG_FEW_ENTRIES);
	pg_send(&log->pg,
		"SELECT request, at_ms, digest, sealed, wrap, dated FROM biomatch.request "
		"WHERE request = ANY ($1::bytea[]) ORDER BY request",
		&params);
	pg_sync(&log->pg);
	pg_array_free(&wanted);
	stalled_look_early(log);
	error = pg_skip(&log->pg, deadline_ns);
	if (!error)
		error = pg_skip(&log->pg, deadline_ns);
	stalled_watch(log);
	if (!error)
		error = sharedlog_take_view(log, deadline_ns);
	if (!error)
		error = sharedlog_take_requests(log, deadline_ns);
	if (!error)
		error = pg_skip(&log->pg, deadline_ns);
	*out = &log->reading->view;
	log->state = LOCKED;
	return sharedlog_end_reading(log, error);
}

int sharedlog_read_time(struct sharedlog *log, uint64_t sequence, int64_t deadline_ns,
			int64_t *time_ms)
{
	struct pg_params params = {0};
	PGresult *found = NULL;
	int error;

	assert(log->state == IDLE);
	pg_add_int(&params, sequence);
	error = pg_query(&log->pg, "SELECT at_ms FROM biomatch.entry WHERE sequence = $1::bigint",
			 &params, deadline_ns, &found);
	*time_ms = PQntuples(found) ? (int64_t)pg_int(found, 0, 0) : 0;
	PQclear(found);
	return error;
}

bool sharedlog_find_request(const struct sharedlog *log, const struct requests_id *id,
			    struct requests_record *out)
{
	for (int i = 0; log->reading->requests && i < PQntuples(log->reading->requests); i++) {
		struct bytes request = pg_bytes(log->reading->requests, i, 0);
		struct bytes digest = pg_bytes(log->reading->requests, i, 2);

		if (request.len != KEYS_PSEUDONYM_LEN || digest.len != REQUESTS_DIGEST_LEN ||
		    memcmp(request.data, id->request, KEYS_PSEUDONYM_LEN))
			continue;
		*out = (struct requests_record){
			.answered_ms = (int64_t)pg_int(log->reading->requests, i, 1),
			.sealed = dated_opened(log->reading->requests, i, &request_at),
		};
		memcpy(out->id.request, request.data, KEYS_PSEUDONYM_LEN);
		memcpy(out->id.digest, digest.data, REQUESTS_DIGEST_LEN);
		return true;
	}
	return false;
}

bool sharedlog_attempts(const struct sharedlog *log, size_t i, struct sharedlog_attempts *out)
{
	int row = (int)i;
	struct bytes name;

	if (!log->reading->attempts || row >= PQntuples(log->reading->attempts))
		return false;
	name = pg_bytes(log->reading->attempts, row, 0);
	*out = (struct sharedlog_attempts){.n = pg_int(log->reading->attempts, row, 1),
					   .ends_ms =
						   (int64_t)pg_int(log->reading->attempts, row, 2)};
	/* Another would be nobody's. */
	if (name.len == sizeof(out->name))
		memcpy(out->name, name.data, name.len);
	return true;
}

void sharedlog_note_attempts(struct sharedlog *log)
{
	log->attempts_since = log->attempts_next;
}

bool sharedlog_listen(struct sharedlog *log, int wake_fd, int64_t deadline_ns)
{
	assert(log->state == IDLE);
	return pg_listen(&log->pg, log->node_text, wake_fd, deadline_ns);
}

int sharedlog_begin(struct sharedlog *log, const struct changes_place *base, int64_t deadline_ns)
{
	struct pg_params params = {0};
	int error;

	assert(log->state == IDLE);
	pg_add_int(&params, base->sequence);
	pg_add_int(&params, base->epoch);
	pg_add_bytes(&params, (struct bytes){base->hash, CHANGES_HASH_LEN});
	pg_add_int(&params, keys_oldest_dated(log->options.keys));
	pg_send(&log->pg,
		"SELECT biomatch.begin_log($1::bigint, $2::bigint, $3::bytea, $4::bigint)",
		&params);
	pg_sync(&log->pg);
	error = pg_skip(&log->pg, deadline_ns);
	if (!error)
		error = pg_skip(&log->pg, deadline_ns);
	return sharedlog_must_end(log, error);
}
