/*
 *   meta  "marking"        -> struct marking_begun
 *   meta  "marking/", node -> struct marking_place
 *
 * Both belong to this daemon, like the audit log, and go back with it in a restore.
 */
#include "marking.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/timed_lock.h"
#include "service/audit/evidence/copies.h"
#include "service/core/marks.h"
#include "store/sharedlog/sharedlog.h"

#define MARKING_KEY     "marking"
#define MARKING_RELEASE "2.1.0"
/* Each mark rewrites some pages, while decisions wait for the writer. */
#define MARKING_AT_ONCE 64
#define MARKING_MEMORY  (MARKING_AT_ONCE * 16 * AUDIT_ENTRY_MAX)

/* What the audit log lacked when this release first ran on the store. */
struct marking_begun {
	uint64_t sum;
	int64_t at_ms;
	uint8_t was_pruned, had_other_leader, has_met_damage, reserved[5];
};

struct marking_place {
	uint64_t sum;
	struct audit_receipt read; /* the last entry that needs no further look */
};

struct marking {
	struct timed_lock pass;
	atomic_bool has_begun, is_over;
	atomic_bool lacks_nodes; /* the last pass could not read all logs to their ends */
};

/* One transaction of the writer. */
struct marking_step {
	struct writer_job write;
	const struct service *service;
	char key[sizeof(MARKING_KEY "/") + AUDIT_NODE_LEN];
	struct marking_place place;
	struct arena arena;
	ProtobufCMessage *entries[MARKING_AT_ONCE];
	size_t n;
	bool has_met_damage;
};

struct marking *marking_new(void)
{
	struct marking *marking = calloc(1, sizeof(*marking));

	if (marking)
		timed_lock_init(&marking->pass);
	return marking;
}

void marking_free(struct marking *marking)
{
	if (marking)
		timed_lock_deinit(&marking->pass);
	free(marking);
}

/* A damaged record counts as missing. That only repeats work. */
static bool marking_read(struct db_txn *txn, const char *key, void *record, size_t len)
{
	struct bytes value;

	if (!db_get(txn, DB_META, bytes_of_text(key), &value) || db_record_check(value, len))
		return false;
	memcpy(record, value.data, len);
	return true;
}

static int marking_apply_begun(struct writer_job *write, struct gallery_store *store,
			       struct db_txn *txn)
{
	const struct marking_step *step = (const void *)write;
	struct marking_begun begun = {.at_ms = clock_wall_ms()};
	struct changes_place head;
	int64_t before_ms;
	uint64_t pruned;
	const int error = audit_pruned(txn, &pruned, &before_ms) ?: changes_head(txn, &head);

	(void)store;
	if (error)
		return error;
	begun.was_pruned = pruned != 0;
	begun.had_other_leader = head.epoch > 1 && !step->service->audit_copies;
	db_put_record(txn, DB_META, bytes_of_text(MARKING_KEY), &begun, sizeof(begun));
	return txn->error;
}

/*
 * A standby records the gaps at its first start, too. After a later promotion, it would mistake its
 * own pruning and the new epoch for erasures without marks.
 */
static int marking_begin(struct service *service)
{
	struct marking_step step = {
		.write = {.apply = marking_apply_begun, .deadline_ns = CLOCK_FOREVER},
		.service = service};
	struct marking_begun begun;
	struct db_txn txn;
	bool has_begun;
	int error = db_begin_read(service->options.db, &txn);

	if (error)
		return error;
	has_begun = marking_read(&txn, MARKING_KEY, &begun, sizeof(begun));
	db_abort(&txn);
	error = has_begun ? 0 : writer_run(service->options.writer, &step.write);
	atomic_store(&service->marking->has_begun, !error);
	return error;
}

static int marking_apply(struct writer_job *write, struct gallery_store *store, struct db_txn *txn)
{
	struct marking_step *step = (void *)write;
	struct marking_begun begun;
	int error = 0;

	(void)store;
	for (size_t i = 0; !error && i < step->n; i++)
		error = marks_note_entry(step->service, txn, (const void *)step->entries[i], true);
	if (step->has_met_damage && marking_read(txn, MARKING_KEY, &begun, sizeof(begun))) {
		begun.has_met_damage = true;
		db_put_record(txn, DB_META, bytes_of_text(MARKING_KEY), &begun, sizeof(begun));
	}
	db_put_record(txn, DB_META, bytes_of_text(step->key), &step->place, sizeof(step->place));
	return error ?: txn->error;
}

struct marking_search {
	struct audit_search search;
	struct marking_step *step;
};

static int marking_take(void *ctx, struct bytes packed)
{
	struct marking_search *s = ctx;
	struct marking_step *step = s->step;
	int error;

	if (step->n == MARKING_AT_ONCE)
		return AUDIT_PAGE_FULL;
	error = wire_unpack(&biomatch__v1__audit_entry__descriptor, &step->arena, packed,
			    &step->entries[step->n]);
	if (error == BM_ENOMEM)
		return error;
	step->n += !error;
	step->has_met_damage |= error != 0;
	step->place.read.sequence = s->search.next;
	return audit_hash(packed, step->place.read.hash);
}

/* Reads the next entries of a log. One that was restored or replaced is read from its beginning. */
static int marking_fill(struct marking_step *step, struct db *log, bool *more)
{
	char *done = (char *)(uintptr_t) "DONE";
	const struct audit_filter filter = {.from_ms = INT64_MIN,
					    .before_ms = INT64_MAX,
					    .operations =
						    (char *const *)(uintptr_t)marks_operations,
					    .n_operations = MARKS_OPERATIONS,
					    .outcomes = &done,
					    .n_outcomes = 1};
	struct marking_search s = {{.filter = &filter,
				    .take = marking_take,
				    .ctx = &s,
				    .max_looks = UINT64_MAX,
				    .until_ns = CLOCK_FOREVER},
				   step};
	struct db_txn txn;
	int error = db_begin_read(step->service->options.db, &txn);

	if (error)
		return error;
	marking_read(&txn, step->key, &step->place, sizeof(step->place));
	db_abort(&txn);
	error = db_begin_read(log, &txn);
	if (error)
		return error;
	if (step->place.read.sequence && !audit_continues(&txn, &step->place.read))
		s.search.next = step->place.read.sequence + 1;
	error = audit_search(&txn, &s.search);
	db_abort(&txn);
	step->has_met_damage |= s.search.has_met_damage;
	*more = s.search.next;
	return error;
}

static int marking_follow(struct service *service, const struct copies_use *log, int64_t until_ns)
{
	bool more = true;
	int error = 0;

	while (!error && more) {
		struct marking_step step = {.write = {.apply = marking_apply,
						      .kind = WRITER_BULK,
						      .shared = true,
						      .deadline_ns = CLOCK_FOREVER},
					    .service = service};

		snprintf(step.key, sizeof(step.key), MARKING_KEY "/%s", log->node);
		arena_init(&step.arena, MARKING_MEMORY);
		error = marking_fill(&step, log->db, &more);
		if (!error && (step.n || step.has_met_damage))
			error = writer_run(service->options.writer, &step.write);
		arena_deinit(&step.arena);
		if (!error && more && clock_monotonic_ns() >= until_ns)
			error = BM_EBUSY;
	}
	return error;
}

static bool marking_has_older_node(const struct service *service)
{
	struct sharedlog_node nodes[SHAREDLOG_MAX_NODES];
	const size_t n = service->audit_copies ? writer_nodes(service->options.writer, nodes) : 0;

	for (size_t i = 0; i < n; i++) {
		if (!nodes[i].is_own && !nodes[i].is_retired &&
		    strverscmp(nodes[i].version, MARKING_RELEASE) < 0)
			return true;
	}
	return false;
}

static int marking_pass(struct service *service, int64_t until_ns)
{
	const bool has_older_node = marking_has_older_node(service);
	const struct copies_reach wanted = {writer_position(service->options.writer), COPIES_NEVER};
	struct copies_use logs[AUDIT_MAX_LOGS] = {
		{.node = "", .db = service->options.db, .is_current = true}};
	bool is_whole = true;
	size_t n = 1;
	int error = 0;

	if (service->audit_copies) {
		copies_await(service->audit_copies, wanted, until_ns);
		is_whole = copies_use(service->audit_copies, wanted, logs, &n);
	}
	for (size_t i = 0; i < n; i++) {
		const int failed =
			!error && logs[i].db ? marking_follow(service, &logs[i], until_ns) : 0;
		/* Another node's copy is made anew if it is damaged. */
		const bool is_damaged = failed == BM_ECORRUPT && logs[i].copy;

		is_whole &= logs[i].db && logs[i].is_current && !is_damaged;
		if (failed && !is_damaged)
			error = failed;
		if (service->audit_copies)
			copies_end_use(service->audit_copies, &logs[i], is_damaged);
	}
	if (!error)
		atomic_store(&service->marking->lacks_nodes, !is_whole);
	atomic_store(&service->marking->is_over, !error && is_whole && !has_older_node);
	return error;
}

static bool marking_wants_pass(const struct service *service)
{
	return !writer_may_change(service->options.writer) &&
	       (!atomic_load(&service->marking->is_over) || marking_has_older_node(service));
}

static bool marking_is_due(void *ctx, struct db_txn *txn)
{
	const struct service *service = ctx;

	(void)txn;
	return !atomic_load(&service->marking->has_begun) || marking_wants_pass(service);
}

int marking_catch_up(struct service *service, int64_t until_ns)
{
	struct marking *marking = service->marking;
	int error;

	if (!marking_is_due(service, NULL))
		return 0;
	if (!timed_lock_take(&marking->pass, until_ns))
		return BM_EBUSY;
	error = atomic_load(&marking->has_begun) ? 0 : marking_begin(service);
	if (!error && marking_wants_pass(service))
		error = marking_pass(service, until_ns);
	timed_lock_release(&marking->pass);
	return error;
}

static int marking_work(struct job_step *step)
{
	const int error = marking_catch_up(step->ctx, clock_monotonic_ns() + CLOCK_NS_PER_SEC / 2);

	step->more = error == BM_EBUSY;
	return step->more ? 0 : error;
}

const struct job marking_job = {
	.name = "marking",
	.place = JOB_THREAD,
	.is_due = marking_is_due,
	.step = marking_work,
};

struct marking_gaps marking_gaps(const struct service *service, struct db_txn *txn,
				 int64_t gallery_created_ms)
{
	struct marking_begun begun = {0};

	if (!marking_read(txn, MARKING_KEY, &begun, sizeof(begun)) ||
	    gallery_created_ms > begun.at_ms)
		begun = (struct marking_begun){0};
	return (struct marking_gaps){.pruned = begun.was_pruned,
				     .other_nodes = begun.had_other_leader ||
						    atomic_load(&service->marking->lacks_nodes),
				     .entries_lost = begun.has_met_damage};
}
