#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/steady.h"
#include "handle.h"

static void commit_add_exported(struct sharedlog *log, const struct changes_entry *entry,
				const uint8_t *owner, struct bytes tag)
{
	struct additions *a = &log->added;

	pg_array_add_int(&a->entries.epochs, entry->place.epoch);
	pg_array_add_int(&a->entries.times, (uint64_t)entry->time_ms);
	pg_array_add(&a->entries.hashes, (struct bytes){entry->place.hash, CHANGES_HASH_LEN});
	pg_array_add_maybe(&a->entries.proofs, entry->proof);
	/* What belongs to nobody is never erased. */
	if (owner) {
		dated_add(log, (struct bytes){entry->place.hash, CHANGES_HASH_LEN}, entry->sealed,
			  &a->entries.bodies, &a->entries.wraps);
		pg_array_add(&a->entries.owners, (struct bytes){owner, CHANGES_OWNER_LEN});
		pg_array_add(&a->entries.tags, tag);
	} else {
		pg_array_add_maybe(&a->entries.bodies, entry->sealed);
		pg_array_add_null(&a->entries.wraps);
		pg_array_add_null(&a->entries.owners);
		pg_array_add_null(&a->entries.tags);
	}
}

void sharedlog_add_entry(struct sharedlog *log, const struct changes_entry *entry,
			 const uint8_t *owner, struct bytes tag)
{
	struct changes_entry exported = *entry;
	struct arena arena = {0};

	if (changes_export(log->options.keys, &arena, &exported))
		log->added.entries.bodies.failed = true;
	commit_add_exported(log, &exported, owner, tag);
	arena_deinit(&arena);
}

void sharedlog_add_request(struct sharedlog *log, const struct requests_record *record,
			   const struct requests_owner *owners, size_t n)
{
	const struct bytes id = {record->id.request, KEYS_PSEUDONYM_LEN};
	struct additions *a = &log->added;

	pg_array_add(&a->requests.ids, id);
	pg_array_add_int(&a->requests.times, (uint64_t)record->answered_ms);
	pg_array_add(&a->requests.digests, (struct bytes){record->id.digest, REQUESTS_DIGEST_LEN});
	dated_add(log, id, record->sealed, &a->requests.answers, &a->requests.wraps);
	for (size_t i = 0; i < n; i++) {
		pg_array_add(&a->requests.owned, id);
		pg_array_add(&a->requests.owners,
			     (struct bytes){owners[i].key, REQUESTS_OWNER_LEN});
		pg_array_add(&a->requests.tags, bytes_of_text(owners[i].tag));
	}
}

void sharedlog_add_erasure(struct sharedlog *log, const uint8_t owner[CHANGES_OWNER_LEN],
			   struct bytes tag)
{
	pg_array_add(&log->added.erasures.owners, (struct bytes){owner, CHANGES_OWNER_LEN});
	pg_array_add(&log->added.erasures.tags, tag);
}

void sharedlog_add_audit(struct sharedlog *log, uint64_t sequence, struct bytes packed,
			 const uint8_t hash[])
{
	struct pg_array *bodies = &log->added.audit.bodies;

	if (!bodies->n)
		log->added.audit.first = sequence;
	chains_seal_row(log, sequence, packed, bodies);
	memcpy(log->added.audit.hash, hash, sizeof(log->added.audit.hash));
}

void sharedlog_skip_audit(struct sharedlog *log)
{
	log->added.audit.skips = true;
}

void sharedlog_add_attempts(struct sharedlog *log, const struct sharedlog_attempts *more)
{
	const struct bytes name = {more->name, sizeof(more->name)};
	struct additions *a = &log->added;

	if (more->from_zero)
		pg_array_add(&a->attempts.matched, name);
	if (!more->n)
		return;
	pg_array_add(&a->attempts.names, name);
	pg_array_add_int(&a->attempts.numbers, more->n);
	pg_array_add_int(&a->attempts.ends, (uint64_t)more->ends_ms);
}

static void commit_send_attempts(struct sharedlog *log)
{
	struct additions *a = &log->added;
	struct pg_params params = {0};

	if (!a->attempts.names.n && !a->attempts.matched.n)
		return;
	pg_add_int(&params, log->node);
	pg_add_int(&params, (uint64_t)clock_wall_ms());
	pg_add_array(&params, &a->attempts.matched);
	pg_add_array(&params, &a->attempts.names);
	pg_add_array(&params, &a->attempts.numbers);
	pg_add_array(&params, &a->attempts.ends);
	pg_send(&log->pg,
		"SELECT biomatch.count_attempts($1::bigint, $2::bigint, $3::bytea[], $4::bytea[], "
		"$5::bigint[], $6::bigint[])",
		&params);
	log->results++;
}

/* Entries bring this check along; decisions that are answered with the commit do not. */
static void commit_send_check(struct sharedlog *log)
{
	const struct additions *a = &log->added;
	struct pg_params params = {0};

	if (log->state != LOCKED || a->entries.hashes.n || !a->audit.bodies.n)
		return;
	pg_add_text(&params, log->options.allow_single ? "true" : "false");
	pg_send(&log->pg, "SELECT biomatch.check_server($1::boolean)", &params);
	log->results++;
}

/*
 * Behind a commit: whether a standby has it. One that waits for the standbys also succeeds when an
 * administrator clears their names, and the names may be back before anybody asks.
 */
static void sharedlog_send_proof(struct sharedlog *log)
{
	struct pg_params params = {0};

	pg_add_text(&params, log->options.allow_single ? "true" : "false");
	pg_send(&log->pg, "SELECT biomatch.check_server($1::boolean), pg_conf_load_time()",
		&params);
}

static int sharedlog_take_proof(struct sharedlog *log, int64_t deadline_ns)
{
	PGresult *result;
	int error = pg_result(&log->pg, deadline_ns, &result);

	if (!error && !log->options.allow_single && pg_int(result, 0, 1) != log->configured)
		error = pg_fail(&log->pg, "the server's settings have changed during a commit");
	PQclear(result);
	return error;
}

/*
 * Nothing depends on a commit without news, neither of this node nor of others: it is on the
 * standbys or not. So while a server has none, nodes that have everything go on.
 */
static bool commit_needs_proof(const struct sharedlog *log)
{
	return log->state == LOCKED || log->reading->view.n || log->added.requests.ids.n;
}

static void commit_send_entries(struct sharedlog *log)
{
	const struct changes_place *after = &log->reading->view.head;
	struct additions *a = &log->added;
	struct pg_params params = {0};

	if (!a->entries.hashes.n)
		return;
	pg_add_int(&params, log->node);
	pg_add_text(&params, log->options.allow_single ? "true" : "false");
	pg_add_int(&params, after->sequence);
	pg_add_bytes(&params, (struct bytes){after->hash, CHANGES_HASH_LEN});
	pg_add_array(&params, &a->entries.epochs);
	pg_add_array(&params, &a->entries.times);
	pg_add_array(&params, &a->entries.hashes);
	pg_add_array(&params, &a->entries.owners);
	pg_add_array(&params, &a->entries.tags);
	pg_add_array(&params, &a->entries.bodies);
	pg_add_array(&params, &a->entries.proofs);
	pg_add_int(&params, log->reading->view.dated.number);
	pg_add_array(&params, &a->entries.wraps);
	pg_send(&log->pg,
		"SELECT biomatch.append($1::bigint::int, $2::boolean, $3::bigint, $4::bytea, "
		"$5::bigint[], $6::bigint[], $7::bytea[], $8::bytea[], $9::bytea[], $10::bytea[], "
		"$11::bytea[], $12::bigint, $13::bytea[])",
		&params);
	log->results++;
}

static void commit_send_requests(struct sharedlog *log)
{
	struct additions *a = &log->added;
	struct pg_params params = {0};

	if (!a->requests.ids.n)
		return;
	pg_add_array(&params, &a->requests.ids);
	pg_add_array(&params, &a->requests.times);
	pg_add_array(&params, &a->requests.digests);
	pg_add_array(&params, &a->requests.answers);
	pg_add_array(&params, &a->requests.owned);
	pg_add_array(&params, &a->requests.owners);
	pg_add_array(&params, &a->requests.tags);
	pg_add_int(&params, log->reading->view.dated.number);
	pg_add_array(&params, &a->requests.wraps);
	pg_send(&log->pg,
		"SELECT biomatch.remember($1::bytea[], $2::bigint[], $3::bytea[], $4::bytea[], "
		"$5::bytea[], $6::bytea[], $7::bytea[], $8::bigint, $9::bytea[])",
		&params);
	log->results++;
}

static void commit_send_rows(struct sharedlog *log, struct bytes after_hash, uint64_t first,
			     struct bytes end_hash, struct pg_array *rows)
{
	struct pg_params params = {0};

	pg_add_int(&params, log->node);
	pg_add_int(&params, log->reading->view.audit.sequence);
	pg_add_bytes(&params, after_hash);
	pg_add_int(&params, first);
	pg_add_bytes(&params, end_hash);
	pg_add_array(&params, rows);
	pg_send(&log->pg,
		"SELECT biomatch.append_audit($1::bigint::int, $2::bigint, $3::bytea, $4::bigint, "
		"$5::bytea, $6::bytea[])",
		&params);
	log->results++;
}

static void commit_send_audit(struct sharedlog *log)
{
	struct sharedlog_audit after = log->reading->view.audit;
	struct additions *a = &log->added;

	if (!a->audit.bodies.n)
		return;
	/* A chain whose end has no hash may continue with any number. */
	if (a->audit.skips) {
		struct pg_array none;

		pg_array_init(&none, PG_BYTEA);
		commit_send_rows(log, after.hash, after.sequence + 1, (struct bytes){0}, &none);
		pg_array_free(&none);
		after.hash.len = 0;
	}
	commit_send_rows(log, after.hash, a->audit.first,
			 (struct bytes){a->audit.hash, CHANGES_HASH_LEN}, &a->audit.bodies);
}

/* The server only carries the time. Its own clock may be that of a node's machine. */
static void commit_send_time(struct sharedlog *log)
{
	const int64_t now_ns = clock_monotonic_ns(), vouched_ms = steady_vouch();
	struct pg_params params = {0};

	if (!vouched_ms || now_ns - log->vouched_ns < CLOCK_NS_PER_SEC / 2)
		return;
	log->vouched_ns = now_ns;
	pg_add_int(&params, (uint64_t)vouched_ms);
	pg_add_text(&params, log->node_text);
	pg_send(&log->pg, "SELECT pg_notify('" PG_CLOCK_CHANNEL "', $1::bigint || ' ' || $2::text)",
		&params);
	log->results++;
}

static void commit_send_beat(struct sharedlog *log, uint64_t applied)
{
	struct pg_params params = {0};

	pg_add_int(&params, log->node);
	pg_add_int(&params, applied);
	pg_add_int(&params, (uint64_t)log->described.age_ms);
	pg_add_text(&params, log->described.is_ready ? "true" : "false");
	pg_add_int(&params,
		   log->described.is_last ? ~log->described.audit_end : log->described.audit_end);
	pg_send(&log->pg,
		"SELECT biomatch.beat($1::bigint::int, $2::bigint, $3::bigint, $4::boolean, "
		"$5::bigint)",
		&params);
	log->results++;
}

/* The proofs of the entries that are to lose their bodies. */
static int commit_prove(struct sharedlog *log, const PGresult *found, struct pg_array *sequences,
			struct pg_array *proofs)
{
	uint8_t proof[CHANGES_PROOF_LEN];
	int error = 0;

	for (int i = 0; !error && i < PQntuples(found); i++) {
		struct changes_entry entry = {
			.place = {.sequence = pg_int(found, i, 0), .epoch = pg_int(found, i, 1)},
			.time_ms = (int64_t)pg_int(found, i, 2)};
		struct bytes hash = pg_bytes(found, i, 3);

		if (hash.len != CHANGES_HASH_LEN)
			return pg_fail(&log->pg, "the log holds what no daemon has written");
		memcpy(entry.place.hash, hash.data, CHANGES_HASH_LEN);
		error = changes_proof(log->options.keys, &entry, proof);
		pg_array_add_int(sequences, entry.place.sequence);
		pg_array_add(proofs, (struct bytes){proof, sizeof(proof)});
	}
	return error;
}

/* What the log has of the erased is found first: each entry needs its own proof. */
static int commit_send_erasures(struct sharedlog *log, int64_t deadline_ns)
{
	struct additions *a = &log->added;
	struct pg_params find = {0}, erase = {0};
	struct pg_array sequences, proofs;
	PGresult *found;
	int error;

	if (!a->erasures.owners.n)
		return 0;
	pg_add_array(&find, &a->erasures.owners);
	pg_add_array(&find, &a->erasures.tags);
	pg_send(&log->pg, "SELECT * FROM biomatch.find_owned($1::bytea[], $2::bytea[])", &find);
	pg_sync(&log->pg);
	error = pg_result(&log->pg, deadline_ns, &found);
	pg_array_init(&sequences, PG_INT8);
	pg_array_init(&proofs, PG_BYTEA);
	if (!error)
		error = commit_prove(log, found, &sequences, &proofs);
	PQclear(found);
	if (!error)
		error = pg_skip(&log->pg, deadline_ns);
	if (!error) {
		pg_add_array(&erase, &sequences);
		pg_add_array(&erase, &proofs);
		pg_add_array(&erase, &a->erasures.owners);
		pg_add_array(&erase, &a->erasures.tags);
		pg_send(&log->pg,
			"SELECT biomatch.erase($1::bigint[], $2::bytea[], $3::bytea[], "
			"$4::bytea[])",
			&erase);
		log->results++;
	}
	pg_array_free(&sequences);
	pg_array_free(&proofs);
	return sharedlog_must_end(log, error);
}

int sharedlog_begin_commit(struct sharedlog *log, uint64_t applied, int64_t deadline_ns)
{
	int error;

	assert(log->state != ENDING);
	log->results = 0;
	log->pg.doubted = false;
	log->proves = commit_needs_proof(log);
	if (log->state == IDLE) {
		pg_send(&log->pg, "BEGIN", NULL);
		log->results++;
	}
	error = commit_send_erasures(log, deadline_ns);
	if (error)
		return error;
	commit_send_check(log);
	commit_send_entries(log);
	commit_send_requests(log);
	commit_send_audit(log);
	commit_send_attempts(log);
	commit_send_time(log);
	commit_send_beat(log, applied);
	pg_send(&log->pg, "COMMIT", NULL);
	if (log->proves)
		sharedlog_send_proof(log);
	pg_sync(&log->pg);
	log->state = ENDING;
	return 0;
}

int sharedlog_commit(struct sharedlog *log, uint64_t applied, int64_t deadline_ns)
{
	int error = sharedlog_begin_commit(log, applied, deadline_ns);

	return error ? error : sharedlog_await(log, deadline_ns);
}

/* COMMIT says ROLLBACK where the transaction had failed. */
static int commit_take_end(struct sharedlog *log, int64_t deadline_ns)
{
	PGresult *result;
	int error = pg_result(&log->pg, deadline_ns, &result);

	if (!error && strcmp(PQcmdStatus(result), "COMMIT"))
		error = pg_fail(&log->pg, "the server rolled the transaction back");
	PQclear(result);
	log->results -= !error;
	return error;
}

int sharedlog_await(struct sharedlog *log, int64_t deadline_ns)
{
	int error = 0;

	assert(log->state == ENDING);
	while (!error && log->results > 0) {
		error = pg_skip(&log->pg, deadline_ns);
		log->results -= !error;
	}
	if (!error && !log->results)
		error = commit_take_end(log, deadline_ns);
	if (!error && log->proves) {
		error = sharedlog_take_proof(log, deadline_ns);
		log->proves = error == BM_EBUSY;
	}
	/* Only behind this the commit is whole. */
	if (!error)
		error = pg_skip(&log->pg, deadline_ns);
	if (error == BM_EBUSY)
		return error;
	log->state = IDLE;
	/* The warning that a wait was cancelled is in the place of the error. */
	if (!error && log->pg.doubted)
		error = pg_fail(&log->pg, log->pg.error);
	return error;
}
