/* Needs: postgres */
/*
 * Writers of several nodes on one log in a real PostgreSQL: what one has done all have, once, and
 * what happens when the answer to a commit is lost.
 */
#include "postgres.h"
#include "store.h"

#include <pthread.h>
#include <stdatomic.h>

#include "base/clock.h"
#include "store/audit/audit.h"
#include "store/sharedlog/sharedlog.h"
#include "store/writer/writer.h"

#define MAX_AGE_MS 600000

struct node {
	struct test_store store;
	struct sharedlog *log;
	struct writer *writer;
	char name[16];
	bool decisions_too;
	uint64_t max_unshipped; /* 0 for no limit */
};

struct fixture {
	char database[32], conninfo[256];
	struct node a, b;
};

/* A job that changes a subject, or with a NULL subject only leaves an entry in the audit log. */
struct job {
	struct writer_job job;
	struct gallery_change change;
	uint64_t seed;
	char encounter[GALLERY_ENCOUNTER_MAX + 1];
	struct requests_owner owner;
	int error;
	unsigned applied;
	bool done, repeated;
	char reply[128];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;

static int job_apply(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	struct job *j = (void *)job;
	struct gallery_outcome outcome = {0};
	struct audit_receipt receipt;
	float v[STORE_DIM];
	int error = 0;

	j->applied++;
	if (j->change.gallery) {
		test_vector(&j->seed, v, STORE_DIM);
		j->change.embedding = v;
		error = gallery_apply(store, txn, &j->change, &outcome);
	}
	if (!error && j->change.subject)
		error = gallery_owner(store, txn, "g", j->change.subject, j->owner.key);
	entry.operation = (char *)(uintptr_t) "test";
	if (!error)
		error = audit_append(txn, &entry, &receipt);
	if (error)
		return error;
	snprintf(j->reply, sizeof(j->reply), "%s, entry %llu", outcome.encounter,
		 (unsigned long long)receipt.sequence);
	job->reply = bytes_of_text(j->reply);
	job->owners = &j->owner;
	job->n_owners = j->change.subject != NULL;
	return 0;
}

static void job_done(struct writer_job *job, int error)
{
	struct job *j = (void *)job;

	pthread_mutex_lock(&lock);
	j->error = error;
	j->repeated = job->repeated;
	if (!error && job->has_request) {
		memcpy(j->reply, job->reply.data, job->reply.len);
		j->reply[job->reply.len] = '\0';
	}
	j->done = true;
	pthread_cond_broadcast(&changed);
	pthread_mutex_unlock(&lock);
}

static void job_submit(struct node *node, struct job *j, enum gallery_change_kind kind,
		       const char *subject, uint8_t request)
{
	*j = (struct job){
		.job = {.apply = job_apply,
			.done = job_done,
			.deadline_ns = CLOCK_FOREVER,
			.shared = true,
			.has_request = request != 0,
			.id = {.request = {request}}},
		.change = {.kind = kind,
			   .gallery = "g",
			   .subject = subject,
			   .dim = STORE_DIM,
			   .digest = store_digest,
			   .now_ms = 1000,
			   .encounter = {.expires_ms = GALLERY_NEVER}},
		.seed = request,
	};
	assert_int_equal(writer_submit(node->writer, &j->job), 0);
}

static int job_wait(struct job *j)
{
	pthread_mutex_lock(&lock);
	while (!j->done)
		pthread_cond_wait(&changed, &lock);
	pthread_mutex_unlock(&lock);
	return j->error;
}

static int job_run(struct node *node, struct job *j, enum gallery_change_kind kind,
		   const char *subject, uint8_t request)
{
	job_submit(node, j, kind, subject, request);
	return job_wait(j);
}

/* What a decision does. */
static int decide(struct node *node)
{
	struct job j = {
		.job = {.apply = job_apply, .done = job_done, .deadline_ns = CLOCK_FOREVER}};

	assert_int_equal(writer_submit(node->writer, &j.job), 0);
	return job_wait(&j);
}

static int node_share(struct fixture *f, struct node *node, uint32_t patience_ms, char message[256])
{
	const struct sharedlog_options options = {
		.conninfo = f->conninfo, .node = node->name, .keys = node->store.keys};
	const struct writer_sharing sharing = {
		.max_group = 64,
		.patience_ms = patience_ms,
		.max_age_ms = MAX_AGE_MS,
		.decisions_too = node->decisions_too,
		.max_unshipped = node->max_unshipped ? node->max_unshipped : UINT32_MAX};
	const struct writer_options how = {
		.capacity = 256,
		.max_group = 64,
		.changes = {.age_ms = INT64_C(1) << 40, .entries = 1000}};

	assert_int_equal(sharedlog_open(&options, &node->log), 0);
	assert_int_equal(writer_open(node->store.db, node->store.store, node->store.keys, &how,
				     &node->writer),
			 0);
	return writer_share(node->writer, node->log, &sharing, message);
}

static void node_open(struct fixture *f, struct node *node, const char *name)
{
	char message[256];

	test_store_init(&node->store, 64 << 20);
	strcpy(node->name, name);
	if (node_share(f, node, 180000, message))
		fail_msg("%s", message);
}

static void node_leave(struct node *node)
{
	writer_close(node->writer);
	sharedlog_close(node->log);
}

static void node_close(struct node *node)
{
	struct db_txn txn;
	uint64_t entries = 0, faults = 0;

	node_leave(node);
	assert_int_equal(db_begin_read(node->store.db, &txn), 0);
	assert_int_equal(changes_check(&txn, node->store.keys, &entries, &faults), 0);
	assert_int_equal(requests_check(&txn, &faults), 0);
	assert_int_equal(faults, 0);
	db_abort(&txn);
	test_check(&node->store, 0);
	test_store_deinit(&node->store);
}

static int init(void **state)
{
	static int databases;
	struct fixture *f = calloc(1, sizeof(*f));
	char sql[64], message[256];
	struct job job;

	assert_non_null(f);
	*state = f;
	if (postgres_has("missing"))
		return 0;
	snprintf(f->database, sizeof(f->database), "test%d", databases++);
	snprintf(sql, sizeof(sql), "CREATE DATABASE %s", f->database);
	postgres_run("postgres", sql);
	postgres_conninfo(f->database, f->conninfo);
	if (sharedlog_init(f->conninfo, clock_monotonic_ns() + 180 * CLOCK_NS_PER_SEC, message))
		fail_msg("%s", message);
	node_open(f, &f->a, "a");
	node_open(f, &f->b, "b");
	assert_int_equal(job_run(&f->a, &job, GALLERY_CREATE, NULL, 0), 0);
	return 0;
}

static int deinit(void **state)
{
	struct fixture *f = *state;

	if (f->a.writer) {
		node_close(&f->a);
		node_close(&f->b);
	}
	free(f);
	return 0;
}

static struct fixture *fixture_of(void **state)
{
	struct fixture *f = *state;

	if (!f->a.writer)
		skip();
	return f;
}

static struct changes_place head_of(struct node *node)
{
	struct changes_place place;
	struct db_txn txn;

	assert_int_equal(db_begin_read(node->store.db, &txn), 0);
	assert_int_equal(changes_head(&txn, &place), 0);
	db_abort(&txn);
	return place;
}

/* Waits until both have come to the same place. */
static void assert_same(struct fixture *f)
{
	struct changes_place a, b;

	do {
		usleep(10000);
		a = head_of(&f->a);
		b = head_of(&f->b);
		assert_int_not_equal(writer_may_read(f->a.writer), BM_ELOGDIVERGED);
		assert_int_not_equal(writer_may_read(f->b.writer), BM_ELOGDIVERGED);
	} while (a.sequence != b.sequence);
	assert_memory_equal(&a, &b, sizeof(a));
}

struct waiting {
	struct writer_wait wait;
	bool is_over;
	int error;
};

static void wait_over(struct writer_wait *wait, int error)
{
	struct waiting *w = (void *)wait;

	pthread_mutex_lock(&lock);
	w->is_over = true;
	w->error = error;
	pthread_cond_broadcast(&changed);
	pthread_mutex_unlock(&lock);
}

/* Waits at a node for a change, and returns how that ended. */
static int await_change(struct node *node, uint64_t position, int64_t wait_ms)
{
	struct waiting w = {.wait = {.position = position,
				     .until_ns = clock_monotonic_ns() + wait_ms * CLOCK_NS_PER_MS,
				     .over = wait_over}};

	if (writer_await(node->writer, &w.wait))
		return 0;
	pthread_mutex_lock(&lock);
	while (!w.is_over)
		pthread_cond_wait(&changed, &lock);
	pthread_mutex_unlock(&lock);
	return w.error;
}

static uint64_t subjects_of(struct node *node)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info info;

	assert_int_equal(gallery_snapshot_open(node->store.store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	gallery_snapshot_close(snapshot);
	return info.subjects;
}

/* Operations of the entries of the audit log, which is whole: "test test withdrawn". */
static void audit_of(struct node *node, char *out, size_t len)
{
	const Biomatch__V1__AuditEntry *entry;
	struct audit_chain chain = {.next = 1};
	struct arena arena;
	struct bytes packed;
	struct db_txn txn;

	*out = '\0';
	assert_int_equal(db_begin_read(node->store.db, &txn), 0);
	while (audit_get(&txn, chain.next, &packed)) {
		arena_init(&arena, 64 * AUDIT_ENTRY_MAX);
		assert_int_equal(audit_chain_take(&chain, packed, &arena, &entry), 0);
		if (*out)
			strncat(out, " ", len - strlen(out) - 1);
		strncat(out, entry->operation, len - strlen(out) - 1);
		arena_deinit(&arena);
	}
	db_abort(&txn);
}

/* Both write at once; each change is made once, and everywhere. */
static void test_shared(void **state)
{
	enum { JOBS = 60 };
	struct fixture *f = fixture_of(state);
	struct job *jobs = calloc(JOBS, sizeof(*jobs));
	char names[JOBS][16];

	assert_non_null(jobs);
	for (int i = 0; i < JOBS; i++) {
		/* Each subject twice, by different nodes. */
		snprintf(names[i], sizeof(names[i]), "s%d", i / 2);
		job_submit(i % 2 ? &f->a : &f->b, &jobs[i], GALLERY_PUT, names[i],
			   (uint8_t)(i + 1));
	}
	for (int i = 0; i < JOBS; i++) {
		assert_int_equal(job_wait(&jobs[i]), 0);
		assert_false(jobs[i].repeated);
	}
	free(jobs);
	assert_same(f);
	assert_int_equal(head_of(&f->a).sequence, 1 + JOBS);
	assert_int_equal(subjects_of(&f->a), JOBS / 2);
	assert_int_equal(subjects_of(&f->b), JOBS / 2);
}

/* Every node returns the first answer, until the subject that it names is erased. */
static void test_repeated(void **state)
{
	struct fixture *f = fixture_of(state);
	struct job first, again, gone;
	char left[256];

	assert_int_equal(job_run(&f->a, &first, GALLERY_PUT, "ada", 1), 0);
	assert_int_equal(job_run(&f->b, &again, GALLERY_PUT, "ada", 1), 0);
	assert_true(again.repeated);
	assert_int_equal(again.applied, 0);
	assert_string_equal(again.reply, first.reply);
	assert_int_equal(job_run(&f->b, &gone, GALLERY_DELETE_SUBJECT, "ada", 2), 0);
	assert_int_equal(job_run(&f->a, &again, GALLERY_PUT, "ada", 1), BM_EERASED);
	assert_int_equal(job_run(&f->b, &again, GALLERY_PUT, "ada", 1), BM_EERASED);
	assert_same(f);
	assert_int_equal(subjects_of(&f->a), 0);
	postgres_ask(
		6401, f->database,
		"SELECT string_agg(sequence::text, ' ') FROM biomatch.entry WHERE sealed IS NULL",
		left);
	assert_string_equal(left, "2");
}

/*
 * Waits until a write is held back for the standby. False where that cannot happen any more: both
 * nodes had just begun to say that they live, and this is held back.
 */
static bool write_is_held_back(struct fixture *f)
{
	char commits[256];

	do {
		postgres_ask(6401, f->database,
			     "SELECT count(*) || ' ' || count(l.pid) FROM pg_stat_activity a "
			     "LEFT JOIN pg_locks l ON l.pid = a.pid "
			     "AND l.relation = 'biomatch.entry'::regclass "
			     "AND l.mode = 'RowExclusiveLock' WHERE a.wait_event = 'SyncRep'",
			     commits);
	} while (strcmp(commits, "1 1") != 0 && strcmp(commits, "2 1") != 0 &&
		 strcmp(commits, "2 0") != 0);
	return commits[2] == '1';
}

/* While the standby is silent a write waits; decisions do not, and it is made once. */
static void test_standby_silent(void **state)
{
	struct fixture *f = fixture_of(state);
	char operations[256], receipt[64];
	struct job job;
	bool is_held;

	postgres_signal_standby(SIGSTOP);
	job_submit(&f->a, &job, GALLERY_PUT, "ada", 1);
	is_held = write_is_held_back(f);
	/* Made by the thread that waits for the log: it has let go of it by then. */
	for (int i = 0; i < 5; i++)
		assert_int_equal(decide(&f->a), 0);
	pthread_mutex_lock(&lock);
	assert_false(job.done);
	pthread_mutex_unlock(&lock);
	postgres_signal_standby(SIGCONT);
	assert_int_equal(job_wait(&job), 0);
	assert_int_equal(job.applied, 1);
	assert_int_equal(job.repeated, is_held);
	assert_same(f);
	assert_int_equal(subjects_of(&f->b), 1);
	/* The receipt names the entry that is there: before those of the decisions, or after. */
	snprintf(receipt, sizeof(receipt), ", entry %d", is_held ? 2 : 7);
	assert_non_null(strstr(job.reply, receipt));
	audit_of(&f->a, operations, sizeof(operations));
	assert_string_equal(operations, "test test test test test test test");
}

static atomic_bool is_over;

static void *decide_on(void *node)
{
	while (!atomic_load(&is_over))
		assert_int_equal(decide(node), 0);
	return NULL;
}

/* The standby is there for moments only, so that every commit takes long. */
static void *delay_commits(void *ctx)
{
	while (!atomic_load(&is_over)) {
		postgres_signal_standby(SIGSTOP);
		usleep(60000);
		postgres_signal_standby(SIGCONT);
		usleep(5000);
	}
	return ctx;
}

/* Writes come to an end also where every commit makes room for decisions. */
static void test_slow_commits(void **state)
{
	struct fixture *f = fixture_of(state);
	pthread_t decisions, delays;
	struct job job;
	char name[16];

	atomic_store(&is_over, false);
	assert_int_equal(pthread_create(&decisions, NULL, decide_on, &f->a), 0);
	assert_int_equal(pthread_create(&delays, NULL, delay_commits, NULL), 0);
	for (uint8_t i = 1; i <= 10; i++) {
		snprintf(name, sizeof(name), "s%d", i);
		assert_int_equal(job_run(&f->a, &job, GALLERY_PUT, name, i), 0);
		assert_int_equal(job.applied, 1);
	}
	atomic_store(&is_over, true);
	pthread_join(decisions, NULL);
	pthread_join(delays, NULL);
	assert_same(f);
	assert_int_equal(subjects_of(&f->b), 10);
}

/* On a disk that syncs for longer than the server lets a node keep the log's head. */
static int slow_apply(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	usleep(atomic_load(&is_over) ? 0 : 3000000);
	return job_apply(job, store, txn);
}

static void *decide_slowly(void *node)
{
	while (!atomic_load(&is_over)) {
		struct job j = {.job = {.apply = slow_apply,
					.done = job_done,
					.deadline_ns = CLOCK_FOREVER}};

		assert_int_equal(writer_submit(((struct node *)node)->writer, &j.job), 0);
		assert_int_equal(job_wait(&j), 0);
	}
	return NULL;
}

/* Writes are made also where the writer's thread is never free in time. */
static void test_slow_disk(void **state)
{
	struct fixture *f = fixture_of(state);
	pthread_t gates[2];
	struct job job;

	atomic_store(&is_over, false);
	for (int i = 0; i < 2; i++)
		assert_int_equal(pthread_create(&gates[i], NULL, decide_slowly, &f->a), 0);
	assert_int_equal(job_run(&f->a, &job, GALLERY_PUT, "ada", 1), 0);
	assert_int_equal(job_run(&f->a, &job, GALLERY_PUT, "bea", 2), 0);
	atomic_store(&is_over, true);
	for (int i = 0; i < 2; i++)
		pthread_join(gates[i], NULL);
	assert_same(f);
	assert_int_equal(subjects_of(&f->b), 2);
}

/* A commit whose wait was cancelled says that it succeeded: the writer asks the log itself. */
static void test_cancelled(void **state)
{
	struct fixture *f = fixture_of(state);
	struct job job;
	char n[256];

	postgres_signal_standby(SIGSTOP);
	job_submit(&f->a, &job, GALLERY_PUT, "ada", 1);
	do
		postgres_ask(6401, f->database,
			     "SELECT count(pg_cancel_backend(pid)) FROM pg_stat_activity "
			     "WHERE wait_event = 'SyncRep' AND query LIKE 'COMMIT%' "
			     "AND datname = current_database()",
			     n);
	while (!strcmp(n, "0"));
	usleep(300000);
	pthread_mutex_lock(&lock);
	assert_false(job.done);
	pthread_mutex_unlock(&lock);
	postgres_signal_standby(SIGCONT);
	assert_int_equal(job_wait(&job), 0);
	assert_int_equal(job.applied, 1);
	assert_same(f);
	assert_int_equal(subjects_of(&f->b), 1);
}

/* A commit that failed: the job is not made again behind its client's back, and the audit log says
 * so. */
static void test_not_made(void **state)
{
	struct fixture *f = fixture_of(state);
	char operations[256];
	struct job job;

	postgres_run(f->database,
		     "ALTER TABLE biomatch.entry ADD CONSTRAINT none CHECK (sequence < 2)");
	assert_int_equal(job_run(&f->a, &job, GALLERY_PUT, "ada", 1), BM_ELOG);
	assert_int_equal(job.applied, 1);
	assert_int_equal(decide(&f->a), 0);
	audit_of(&f->a, operations, sizeof(operations));
	assert_string_equal(operations, "test test withdrawn test");
	postgres_run(f->database, "ALTER TABLE biomatch.entry DROP CONSTRAINT none");
	assert_int_equal(job_run(&f->a, &job, GALLERY_PUT, "ada", 1), 0);
	assert_false(job.repeated);
	assert_same(f);
	assert_int_equal(subjects_of(&f->b), 1);
}

/* A node that lost its store comes back by the log alone, its audit log included. */
static void test_from_the_log(void **state)
{
	struct fixture *f = fixture_of(state);
	char before[1024], after[1024];
	struct job job;
	char n[256];

	assert_int_equal(job_run(&f->a, &job, GALLERY_PUT, "ada", 1), 0);
	assert_int_equal(job_run(&f->a, &job, GALLERY_PUT, "bea", 2), 0);
	assert_int_equal(job_run(&f->a, &job, GALLERY_DELETE_SUBJECT, "ada", 3), 0);
	assert_int_equal(decide(&f->a), 0);
	audit_of(&f->a, before, sizeof(before));
	do
		postgres_ask(6401, f->database,
			     "SELECT audit_sequence FROM biomatch.node WHERE name = 'a'", n);
	while (strcmp(n, "5"));
	node_close(&f->a);
	node_open(f, &f->a, "a");
	audit_of(&f->a, after, sizeof(after));
	assert_memory_equal(before, after, strlen(before));
	assert_string_equal(after + strlen(before), " restore");
	while (writer_may_read(f->a.writer))
		usleep(10000);
	assert_same(f);
	assert_int_equal(subjects_of(&f->a), 1);
	assert_int_equal(job_run(&f->a, &job, GALLERY_PUT, "bea", 2), 0);
	assert_true(job.repeated);
}

static void node_share_anew(struct fixture *f, struct node *node)
{
	char message[256];

	node_leave(node);
	if (node_share(f, node, 180000, message))
		fail_msg("%s", message);
}

/* Where decisions are to be in the log first, their answers wait for it. */
static void test_decisions_too(void **state)
{
	struct job j = {
		.job = {.apply = job_apply, .done = job_done, .deadline_ns = CLOCK_FOREVER}};
	struct fixture *f = fixture_of(state);
	char n[256];

	f->a.decisions_too = true;
	node_share_anew(f, &f->a);
	assert_int_equal(decide(&f->a), 0);
	postgres_ask(6401, f->database, "SELECT audit_sequence FROM biomatch.node WHERE name = 'a'",
		     n);
	assert_string_equal(n, "2");
	postgres_signal_standby(SIGSTOP);
	assert_int_equal(writer_submit(f->a.writer, &j.job), 0);
	/* The other node has no audit entries, and so no commit with such a lock. */
	do
		postgres_ask(6401, f->database,
			     "SELECT count(*) FROM pg_stat_activity a JOIN pg_locks l USING (pid) "
			     "WHERE a.wait_event = 'SyncRep' AND l.mode = 'RowExclusiveLock' "
			     "AND l.relation = 'biomatch.audit'::regclass",
			     n);
	while (strcmp(n, "1"));
	pthread_mutex_lock(&lock);
	assert_false(j.done);
	pthread_mutex_unlock(&lock);
	postgres_signal_standby(SIGCONT);
	assert_int_equal(job_wait(&j), 0);
}

/* A log that is away for too long ends the decisions that it would lack. */
static void test_unshipped(void **state)
{
	enum { MOST = 5 };
	struct fixture *f = fixture_of(state);
	struct job j;
	int made = 0, error;

	f->a.max_unshipped = MOST;
	node_share_anew(f, &f->a);
	postgres_signal_standby(SIGSTOP);
	do {
		j = (struct job){.job = {.apply = job_apply,
					 .done = job_done,
					 .deadline_ns = CLOCK_FOREVER}};
		error = writer_submit(f->a.writer, &j.job);
		if (!error)
			assert_int_equal(job_wait(&j), 0);
		made += !error;
	} while (!error);
	assert_int_equal(error, BM_ELOG);
	assert_true(made >= MOST);
	postgres_signal_standby(SIGCONT);
	while (writer_submit(f->a.writer, &j.job))
		usleep(10000);
	assert_int_equal(job_wait(&j), 0);
}

/* A new node takes over more than it can read at once. */
static void test_long_log(void **state)
{
	enum { AT_ONCE = 200, SUBJECTS = SHAREDLOG_MAX_ENTRIES / AT_ONCE * AT_ONCE + 1000 };
	struct fixture *f = fixture_of(state);
	static struct job jobs[AT_ONCE];
	static char names[AT_ONCE][16];

	for (unsigned i = 0; i < SUBJECTS; i += AT_ONCE) {
		for (unsigned j = 0; j < AT_ONCE; j++) {
			snprintf(names[j], sizeof(names[j]), "s%u", i + j);
			job_submit(&f->a, &jobs[j], GALLERY_PUT, names[j], 0);
		}
		for (unsigned j = 0; j < AT_ONCE; j++)
			assert_int_equal(job_wait(&jobs[j]), 0);
	}
	node_close(&f->b);
	node_open(f, &f->b, "b");
	while (writer_may_read(f->b.writer))
		usleep(10000);
	assert_same(f);
	assert_int_equal(subjects_of(&f->b), SUBJECTS);
	test_check(&f->b.store, 0);
}

/* One write with more changes than a node that is in step reads at once. */
#define LARGE_WRITE (2 * SHAREDLOG_FEW_ENTRIES)

static int large_apply(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	struct gallery_change change = {.gallery = "h", .now_ms = 1000};
	struct gallery_outcome outcome;
	int error = 0;

	(void)job;
	for (unsigned i = 0; !error && i < LARGE_WRITE; i++) {
		change.kind = i % 2 ? GALLERY_DROP : GALLERY_CREATE;
		change.dim = STORE_DIM;
		change.digest = store_digest;
		error = gallery_apply(store, txn, &change, &outcome);
	}
	return error;
}

/* Keeps the first place beyond the one that it holds. */
static void note_next_place(void *ctx, uint64_t position)
{
	uint64_t *places = ctx;

	if (position > places[0] && !places[1])
		places[1] = position;
}

static void test_write_is_whole(void **state)
{
	struct fixture *f = fixture_of(state);
	struct job large = {.job = {.apply = large_apply,
				    .done = job_done,
				    .deadline_ns = CLOCK_FOREVER,
				    .shared = true}};
	uint64_t places[2] = {writer_position(f->a.writer)};

	assert_int_equal(await_change(&f->b, places[0], 180000), 0);
	while (writer_may_read(f->b.writer))
		usleep(10000);
	writer_listen(f->b.writer, note_next_place, places);
	/* On a slow machine the log's lock may end first. Then nothing was written. */
	do {
		large.done = false;
		assert_int_equal(writer_submit(f->a.writer, &large.job), 0);
	} while (job_wait(&large) == BM_ELOG);
	assert_int_equal(large.error, 0);
	assert_int_equal(await_change(&f->b, places[0] + LARGE_WRITE, 180000), 0);
	writer_listen(f->b.writer, NULL, NULL);
	assert_int_equal(places[1], places[0] + LARGE_WRITE);
	assert_same(f);
}

/* A store that has another history, or another node's name, is not let in. */
static void test_strangers(void **state)
{
	struct fixture *f = fixture_of(state);
	struct node other = {.name = "other"}, twin = {.name = "a"};
	char message[256];

	test_store_init(&other.store, 64 << 20);
	test_create_gallery(&other.store, "g");
	assert_int_equal(node_share(f, &other, 180000, message), BM_ELOGDIVERGED);
	assert_non_null(strstr(message, "keep this store"));
	node_leave(&other);
	test_store_deinit(&other.store);

	/* Its own entries came before it was given the name. */
	test_store_init(&twin.store, 64 << 20);
	assert_int_equal(writer_open(twin.store.db, twin.store.store, twin.store.keys,
				     &(struct writer_options){.capacity = 8,
							      .max_group = 8,
							      .changes = {1 << 30, 100}},
				     &twin.writer),
			 0);
	assert_int_equal(decide(&twin), 0);
	writer_close(twin.writer);
	node_close(&f->a);
	assert_int_equal(node_share(f, &twin, 180000, message), BM_EAUDIT);
	assert_non_null(strstr(message, "a name of its own"));
	node_leave(&twin);
	node_open(f, &f->a, "a");
	test_store_deinit(&twin.store);
}

/* The log has lost what a node had been told is durable. Only another history stops the node. */
static void test_diverged(void **state)
{
	struct fixture *f = fixture_of(state);
	struct writer_log_stat stat;
	struct job job;

	assert_int_equal(job_run(&f->a, &job, GALLERY_PUT, "ada", 1), 0);
	assert_same(f);
	postgres_run(f->database,
		     "DELETE FROM biomatch.entry WHERE sequence = 2; UPDATE biomatch.head h SET "
		     "sequence = 1, hash = e.hash FROM biomatch.entry e WHERE e.sequence = 1");
	for (stat.diverged = false; !stat.diverged; usleep(10000))
		writer_log_stat(f->a.writer, &stat);
	assert_int_equal(writer_may_read(f->a.writer), 0);
	assert_int_equal(decide(&f->a), 0);
	postgres_run(f->database, "UPDATE biomatch.head SET hash = sha256(hash)");
	while (writer_may_read(f->a.writer) != BM_ELOGDIVERGED)
		usleep(10000);
	assert_int_equal(job_run(&f->a, &job, GALLERY_PUT, "bea", 2), BM_ELOGDIVERGED);
	writer_log_stat(f->a.writer, &stat);
	assert_true(stat.diverged);
}

/* Without the log writes end after a while, decisions go on, and a node that starts waits for it.
 */
static void test_unreachable(void **state)
{
	struct fixture *f = fixture_of(state);
	struct node late = {.name = "late"};
	char place[128], message[256];
	struct job job = {0};

	snprintf(place, sizeof(place), "%s/later", postgres.dir);
	snprintf(f->conninfo, sizeof(f->conninfo), "host=%s port=6401 user=postgres dbname=%s",
		 place, f->database);
	test_store_init(&late.store, 64 << 20);
	assert_int_equal(node_share(f, &late, 180000, message), 0);
	assert_int_equal(writer_may_read(late.writer), BM_ELOGSTALE);
	assert_int_equal(writer_submit(late.writer, &job.job), BM_ELOG);
	assert_int_equal(symlink(postgres.dir, place), 0);
	while (writer_may_read(late.writer))
		usleep(10000);
	assert_int_equal(decide(&late), 0);
	assert_int_equal(job_run(&late, &job, GALLERY_PUT, "ada", 1), 0);
	node_close(&late);
}

/* A node that does not know all kinds of changes in the log answers nothing, rather than wrongly.
 */
static void test_feature_behind(void **state)
{
	struct fixture *f = fixture_of(state);
	struct node late = {.name = "late"};
	struct sharedlog_options options = {.conninfo = f->conninfo, .node = late.name};
	struct sharedlog *log;
	char message[256];
	struct job job;

	assert_int_equal(job_run(&f->a, &job, GALLERY_PUT, "ada", 1), 0);
	postgres_run(f->database, "UPDATE biomatch.meta SET feature = feature + 100");
	test_store_init(&late.store, 64 << 20);
	options.keys = late.store.keys;
	assert_int_equal(sharedlog_open(&options, &log), 0);
	assert_int_equal(sharedlog_connect(log, CLOCK_FOREVER), BM_ELOG);
	assert_non_null(strstr(sharedlog_error(log), "upgrade this node"));
	sharedlog_close(log);
	assert_int_equal(node_share(f, &late, 180000, message), 0);
	assert_int_equal(writer_may_read(late.writer), BM_ELOGSTALE);
	assert_int_equal(writer_submit(late.writer, &job.job), BM_ELOG);
	/* As if it had been upgraded. */
	postgres_run(f->database, "UPDATE biomatch.meta SET feature = feature - 100");
	while (writer_may_read(late.writer))
		usleep(10000);
	assert_int_equal(subjects_of(&late), 1);
	node_close(&late);
}

/* Whoever has seen a change at one node finds it at the other, as soon as that was asked to wait.
 */
static void test_position(void **state)
{
	struct fixture *f = fixture_of(state);
	struct job job;
	char name[16];

	for (int i = 0; i < 20; i++) {
		snprintf(name, sizeof(name), "s%d", i);
		assert_int_equal(job_run(&f->a, &job, GALLERY_PUT, name, 0), 0);
		assert_int_equal(await_change(&f->b, writer_position(f->a.writer), 180000), 0);
		assert_int_equal(subjects_of(&f->b), i + 1);
	}
	assert_int_equal(await_change(&f->b, writer_position(f->a.writer) + 1, 20), BM_EPOSITION);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, init, deinit)
	const struct CMUnitTest tests[] = {
		TEST(test_shared),         TEST(test_repeated),       TEST(test_standby_silent),
		TEST(test_cancelled),      TEST(test_not_made),       TEST(test_from_the_log),
		TEST(test_strangers),      TEST(test_diverged),       TEST(test_unreachable),
		TEST(test_position),       TEST(test_decisions_too),  TEST(test_unshipped),
		TEST(test_slow_commits),   TEST(test_slow_disk),      TEST(test_long_log),
		TEST(test_feature_behind), TEST(test_write_is_whole),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("sharing", tests, postgres_start, postgres_stop);
}
