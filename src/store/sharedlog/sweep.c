#include "sweep.h"

#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "handle.h"
#include "notices.h"

/* One step reads this many entries, and returns to this many that have waited. */
#define SWEEP_RANGE   512
#define SWEEP_RETURNS 16
#define SWEEP_WAIT_NS (2 * CLOCK_NS_PER_SEC)
/* No node has an empty name. */
#define SWEEP_NODE   ""
#define SWEEP_NOTICE "swept"

/*
 * OFFSET keeps the other conditions from the planner, so that it cannot choose the index of owners.
 * An owner that begins with CHANGES_NO_GALLERY stands for an item's name.
 */
static const char sweep_select[] =
	"SELECT sequence, epoch, at_ms, hash, tag, CASE WHEN owner IS NULL THEN sealed END "
	"FROM (SELECT * FROM biomatch.entry WHERE sequence > $1::bigint AND sequence <= $2::bigint "
	"ORDER BY sequence OFFSET 0) e WHERE length(sealed) >= $3::bigint "
	"AND (owner IS NULL OR substr(owner, 1, 4) = decode('ffffffff', 'hex')) ORDER BY sequence";
_Static_assert(CHANGES_NO_GALLERY == 0xffffffff, "as in the statement");

struct sweep_erasures {
	struct pg_array sequences, proofs;
};

static int64_t sweep_deadline(void)
{
	return clock_monotonic_ns() + SWEEP_WAIT_NS;
}

/* A missing or damaged notice reads as 0. */
static int sweep_read_notice(struct sharedlog *log, uint64_t *out)
{
	struct sharedlog_notices notices = {.node = SWEEP_NODE, .prefix = SWEEP_NOTICE};
	struct arena arena = {0};
	const int error = sharedlog_next_notices(log, sweep_deadline(), &arena, &notices);

	*out = !error && notices.n && notices.page[0].value.len == sizeof(*out)
		       ? bytes_get_be64(notices.page[0].value.data)
		       : 0;
	arena_deinit(&arena);
	return error;
}

/* Skips the part that is cut off or that another node has swept, and goes back after a failover. */
static int sweep_resume(struct sharedlog *log)
{
	struct sweep *sweep = &log->sweep;
	PGresult *base = NULL;
	uint64_t clean = 0;
	const int error = sweep_read_notice(log, &clean)
				  ?: side_query(log, "SELECT base_sequence FROM biomatch.head",
						NULL, sweep_deadline(), &base);

	if (error)
		return error;
	if (PQntuples(base))
		clean = MAX(clean, pg_int(base, 0, 0));
	PQclear(base);
	if (clean < sweep->posted || clean > sweep->read) {
		sweep->read = clean;
		sweep->n_waiting = 0;
	}
	sweep->posted = clean;
	return 0;
}

static int sweep_post(struct sharedlog *log)
{
	struct sweep *sweep = &log->sweep;
	const uint64_t clean = sweep->n_waiting ? sweep->waiting[0].sequence - 1 : sweep->read;
	uint8_t value[sizeof(clean)];
	const struct sharedlog_notice notice = {
		.node = SWEEP_NODE, .name = SWEEP_NOTICE, .value = {value, sizeof(value)}};

	if (clean <= sweep->posted)
		return 0;
	bytes_put_be64(value, clean);
	sweep->posted = clean;
	return sharedlog_post(log, &notice, 1, sweep_deadline());
}

static int sweep_parse(const PGresult *rows, int i, struct changes_entry *entry,
		       struct sweep_item *item)
{
	const struct bytes hash = pg_bytes(rows, i, 3);

	if (hash.len != CHANGES_HASH_LEN)
		return BM_ECORRUPT;
	*entry = (struct changes_entry){
		.place = {.sequence = pg_int(rows, i, 0), .epoch = pg_int(rows, i, 1)},
		.time_ms = (int64_t)pg_int(rows, i, 2),
		.sealed = pg_bytes(rows, i, 5)};
	memcpy(entry->place.hash, hash.data, CHANGES_HASH_LEN);
	item->sequence = entry->place.sequence;
	snprintf(item->name, sizeof(item->name), "%s", PQgetvalue(rows, i, 4));
	return 0;
}

static int sweep_add_erasure(const struct sharedlog *log, const struct changes_entry *entry,
			     struct sweep_erasures *erasures)
{
	uint8_t proof[CHANGES_PROOF_LEN];
	const int error = changes_proof(log->options.keys, entry, proof);

	if (error)
		return error;
	pg_array_add_int(&erasures->sequences, entry->place.sequence);
	pg_array_add(&erasures->proofs, (struct bytes){proof, sizeof(proof)});
	return 0;
}

/*
 * An entry with an owner always waits, and is then erased alone. The renewal of the dated key locks
 * such rows, and a statement with several of them could deadlock with it.
 */
static int sweep_judge(struct sharedlog *log, const struct sweep_rules *rules, const PGresult *rows,
		       int i, struct sweep_erasures *erasures)
{
	struct sweep *sweep = &log->sweep;
	struct changes_entry entry;
	struct sweep_item item;
	bool waits = true;
	int error = sweep_parse(rows, i, &entry, &item)
			    ?: rules->find_item(rules->ctx, &entry, item.name);

	if (error || !*item.name)
		return error;
	if (item.sequence <= sweep->read)
		waits = false; /* It has waited, and its item has ended. */
	else if (entry.sealed.len)
		error = rules->has_item(rules->ctx, item.name, &waits);
	if (error || !waits)
		return error ?: sweep_add_erasure(log, &entry, erasures);
	if (sweep->n_waiting == SWEEP_WAITING)
		return BM_ECORRUPT;
	sweep->waiting[sweep->n_waiting++] = item;
	return 0;
}

static int sweep_erase(struct sharedlog *log, struct sweep_erasures *erasures)
{
	struct pg_params params = {0};

	if (!erasures->sequences.n && !erasures->sequences.failed)
		return 0;
	pg_add_array(&params, &erasures->sequences);
	pg_add_array(&params, &erasures->proofs);
	return side_query(log, "SELECT biomatch.erase($1::bigint[], $2::bytea[], '{}', '{}')",
			  &params, sweep_deadline(), NULL);
}

static int sweep_range(struct sharedlog *log, const struct sweep_rules *rules, uint64_t after,
		       uint64_t last)
{
	struct sweep_erasures erasures;
	struct pg_params params = {0};
	PGresult *rows;
	int error;

	pg_add_int(&params, after);
	pg_add_int(&params, last);
	pg_add_int(&params, rules->least_len);
	error = side_query(log, sweep_select, &params, sweep_deadline(), &rows);
	pg_array_init(&erasures.sequences, PG_INT8);
	pg_array_init(&erasures.proofs, PG_BYTEA);
	for (int i = 0; !error && i < PQntuples(rows); i++)
		error = sweep_judge(log, rules, rows, i, &erasures);
	PQclear(rows);
	if (!error)
		error = sweep_erase(log, &erasures);
	pg_array_free(&erasures.sequences);
	pg_array_free(&erasures.proofs);
	return error;
}

static int sweep_advance(struct sharedlog *log, const struct sweep_rules *rules, bool *more)
{
	struct sweep *sweep = &log->sweep;
	const uint64_t room = SWEEP_WAITING - sweep->n_waiting, after = sweep->read;
	const uint64_t last = MIN(rules->last, after + MIN(room, SWEEP_RANGE));
	int error;

	if (last <= after)
		return 0;
	error = sweep_range(log, rules, after, last);
	if (!error)
		sweep->read = last;
	*more = last < rules->last;
	return error;
}

/* Returns to the entries whose items have ended since they were read. */
static int sweep_return(struct sharedlog *log, const struct sweep_rules *rules, bool *more)
{
	struct sweep *sweep = &log->sweep;
	size_t kept = 0, ended = 0;
	int error = 0;

	for (size_t i = 0; !error && i < sweep->n_waiting; i++) {
		const struct sweep_item item = sweep->waiting[i];
		bool waits = true;

		if (ended < SWEEP_RETURNS)
			error = rules->has_item(rules->ctx, item.name, &waits);
		if (error || waits) {
			sweep->waiting[kept++] = item;
			continue;
		}
		error = sweep_range(log, rules, item.sequence - 1, item.sequence);
		ended++;
	}
	sweep->n_waiting = kept;
	*more |= ended == SWEEP_RETURNS;
	return error;
}

int sweep_step(struct sharedlog *log, const struct sweep_rules *rules, bool *more)
{
	struct sweep *sweep = &log->sweep;
	int error;

	*more = false;
	error = sweep_resume(log) ?: sweep_advance(log, rules, more);
	if (!error)
		error = sweep_return(log, rules, more) ?: sweep_post(log);
	/* The next step then begins at the notice. */
	if (error) {
		sweep->read = 0;
		sweep->n_waiting = 0;
	}
	sweep->has_caught_up = !error && sweep->read >= rules->last;
	return error;
}

bool sweep_is_due(const struct sharedlog *log, uint64_t last)
{
	return log->sweep.read < last || log->sweep.n_waiting;
}

uint64_t sweep_backlog(const struct sharedlog *log, uint64_t last)
{
	const uint64_t read = log->sweep.read;

	return log->sweep.has_caught_up || read > last ? 0 : last - read;
}
