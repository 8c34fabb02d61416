/* No transaction exceeds the budget of pages: of a leader, of a follower, or of upkeep. */
#include "store.h"

#include <poll.h>
#include <semaphore.h>

#include "base/clock.h"
#include "store/writer/budget.h"
#include "store/writer/jobs.h"

#define PEOPLE 600
#define BUDGET 400

struct test_job {
	struct writer_job job;
	uint64_t person;
	const struct changes_entry *entries;
	size_t n;
	int error;
};

static struct writer *writer;
static sem_t ended, may_begin;

static void done(struct writer_job *job, int error)
{
	((struct test_job *)job)->error = error;
	sem_post(&ended);
}

static void submit(struct test_job *one,
		   int (*apply)(struct writer_job *, struct gallery_store *, struct db_txn *))
{
	one->job = (struct writer_job){.apply = apply, .done = done, .deadline_ns = CLOCK_FOREVER};
	assert_int_equal(writer_submit(writer, &one->job), 0);
}

/* A write of two changes. The first write waits, so that all others come in one group. */
static int enrol(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	static const uint8_t picture[9000];
	uint64_t person = ((struct test_job *)job)->person;
	float vector[STORE_DIM];
	char subject[16];
	struct gallery_change change = {.kind = GALLERY_PUT,
					.gallery = "g",
					.subject = subject,
					.dim = STORE_DIM,
					.digest = store_digest,
					.embedding = vector,
					.now_ms = 2000 + 2 * (int64_t)person,
					.encounter = {.id = "e", .expires_ms = GALLERY_NEVER}};
	struct gallery_outcome outcome;
	int error = person ? 0 : sem_wait(&may_begin);

	snprintf(subject, sizeof(subject), "s%u", (unsigned)person);
	test_vector(&person, vector, STORE_DIM);
	error = error ?: gallery_apply(store, txn, &change, &outcome);
	change.kind = GALLERY_KEEP_IMAGE;
	change.now_ms++;
	change.image = (struct bytes){picture, sizeof(picture)};
	return error ?: gallery_apply(store, txn, &change, &outcome);
}

static int follow(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	struct test_job *one = (struct test_job *)job;

	(void)store;
	return writer_follow(writer, txn, one->entries, true, &one->n);
}

static void open_writer(struct test_store *s, uint64_t kept)
{
	const struct writer_options options = {.capacity = PEOPLE,
					       .max_group = PEOPLE,
					       .changes = {.age_ms = INT64_MAX, .entries = kept}};

	assert_int_equal(writer_open(s->db, s->store, s->keys, &options, &writer), 0);
	budget_set(writer, BUDGET);
}

/* Waits until upkeep has ended. */
static void close_writer(struct test_store *s)
{
	static struct jobs_report report;

	for (uint64_t backlog = 1; backlog; poll(NULL, 0, 1)) {
		assert_int_equal(jobs_report(writer_jobs(writer), &report), 0);
		for (backlog = 0; report.n--; backlog += report.states[report.n].backlog)
			assert_int_equal(report.states[report.n].failures, 0);
	}
	assert_in_range(budget_largest_commit(writer), BUDGET / 2, BUDGET);
	writer_close(writer);
	test_check(s, 0);
}

static void lead(struct test_store *s)
{
	const struct gallery_change rotate = {
		.kind = GALLERY_ROTATE, .gallery = "g", .now_ms = 9000};
	static struct test_job writes[PEOPLE];
	struct gallery_outcome outcome;

	open_writer(s, 1000000);
	for (unsigned i = 0; i < PEOPLE; i++) {
		writes[i].person = i;
		submit(&writes[i], enrol);
	}
	assert_int_equal(sem_post(&may_begin), 0);
	for (unsigned i = 0; i < PEOPLE; i++) {
		assert_int_equal(sem_wait(&ended), 0);
		assert_int_equal(writes[i].error, 0);
	}
	close_writer(s);
	for (size_t keys = 2; keys <= 3; keys++) {
		test_store_generations(s, keys);
		assert_int_equal(test_apply(s, &rotate, &outcome), 0);
		test_maintain(s);
	}
}

/* The follower was away for all enrolments and two rotations. Its log keeps only the last changes.
 */
static void catch_up(struct test_store *s, const struct changes_entry *entries, size_t n)
{
	test_store_generations(s, 3);
	open_writer(s, 100);
	for (size_t at = 0; at < n;) {
		struct test_job batch = {.entries = entries + at, .n = n - at};

		assert_false(entries[at].continues);
		submit(&batch, follow);
		assert_int_equal(sem_wait(&ended), 0);
		if (batch.error != BM_EREENCODING)
			assert_int_equal(batch.error, 0);
		at += batch.n;
		/* The second rotation never shares a transaction with the first. */
		assert_true(at < n || batch.n == 1);
	}
	assert_int_equal(writer_position(writer), n + 1);
	close_writer(s);
}

static void test_leader_and_follower(void **state)
{
	static struct changes_entry entries[2 * PEOPLE + 2];
	const size_t n = sizeof(entries) / sizeof(*entries);
	struct test_store leader, follower;
	struct db_txn txn;

	(void)state;
	assert_int_equal(sem_init(&ended, 0, 0) | sem_init(&may_begin, 0, 0), 0);
	test_store_init(&leader, 512 << 20);
	test_create_gallery(&leader, "g");
	test_store_copy(&leader, &follower, 512 << 20);
	lead(&leader);
	assert_int_equal(db_begin_read(leader.db, &txn), 0);
	for (size_t i = 0; i < n; i++)
		assert_int_equal(changes_get(&txn, i + 2, &entries[i]), 0);
	catch_up(&follower, entries, n);
	db_abort(&txn);
	test_store_deinit(&leader);
	test_store_deinit(&follower);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_leader_and_follower)};

	return score_init(NULL) ? 1 : cmocka_run_group_tests_name("budget", tests, NULL, NULL);
}
