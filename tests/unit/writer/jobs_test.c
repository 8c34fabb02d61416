/* The runner of background jobs: a failure concerns one job in one gallery. */
#include "store.h"

#include <poll.h>

#include "store/gallery/maintain.h"
#include "store/gallery/records/record.h"
#include "store/writer/jobs.h"

static const char *const galleries[] = {"a", "b", "c"};

/* A job with some steps of work in each gallery. */
struct work {
	atomic_uint left[3], tries[3];
	atomic_int errors[3];
};

static struct test_store s;
static struct writer *writer;
static struct jobs *jobs;

static void open_writer(void)
{
	static const struct writer_options options = {
		.capacity = 8, .max_group = 8, .changes = {.age_ms = INT64_MAX, .entries = 1000}};

	assert_int_equal(writer_open(s.db, s.store, s.keys, &options, &writer), 0);
	jobs = writer_jobs(writer);
}

static uint64_t work_backlog(void *ctx, struct db_txn *txn)
{
	struct work *work = ctx;

	(void)txn;
	return work->left[0] + work->left[1] + work->left[2];
}

static int work_step(struct job_step *step)
{
	struct work *work = step->ctx;

	for (int i = 0; i < 3 && !step->more; i++) {
		if (!job_enter(step, galleries[i]) || !work->left[i])
			continue;
		work->tries[i]++;
		if (step->txn)
			db_put(step->txn, DB_RATES, bytes_of_text(galleries[i]), (struct bytes){0});
		if (work->errors[i])
			return work->errors[i];
		work->left[i]--;
		step->more = true;
	}
	return 0;
}

static struct job job_in(enum job_place place)
{
	return (struct job){
		.name = "work", .place = place, .backlog = work_backlog, .step = work_step};
}

/* Returns the job's state after the run that a tick has started. */
static struct job_state tick(const struct job *job)
{
	static struct jobs_report report;
	size_t at = 0;

	jobs_tick(jobs);
	do {
		poll(NULL, 0, 1);
		assert_int_equal(jobs_report(jobs, &report), 0);
		while (report.states[at].job != job)
			at++;
	} while (report.states[at].is_under_way);
	return report.states[at];
}

static bool is_written(const char *gallery)
{
	struct db_txn txn;
	struct bytes value;
	bool found;

	assert_int_equal(db_begin_read(s.db, &txn), 0);
	found = db_get(&txn, DB_RATES, bytes_of_text(gallery), &value);
	db_abort(&txn);
	return found;
}

static void check_failure_stays_in_its_gallery(enum job_place place)
{
	struct work work = {.left = {2, 3, 4}, .errors = {BM_ECORRUPT}}, other = {.left = {0, 5}};
	const struct job job = job_in(place), other_job = job_in(place);
	struct job_state state;

	jobs_add(jobs, &job, &work);
	jobs_add(jobs, &other_job, &other);
	state = tick(&job);
	assert_int_equal(state.backlog, 2);
	assert_int_equal(state.n_faults, 1);
	assert_string_equal(state.faults[0].gallery, "a");
	assert_int_equal(state.faults[0].error, BM_ECORRUPT);
	assert_int_equal(state.failures, work.tries[0]);
	assert_int_equal(state.succeeded_ms, 0);
	assert_false(is_written("a"));
	assert_int_equal(is_written("c"), place != JOB_THREAD);
	state = tick(&other_job);
	assert_int_equal(state.backlog + state.failures, 0);
	assert_true(state.succeeded_ms > 0);

	work.errors[0] = 0;
	while ((state = tick(&job)).n_faults)
		;
	assert_int_equal(state.backlog, 0);
	assert_true(state.succeeded_ms > 0);
	jobs_stop(jobs);
}

static void test_failure_of_a_write(void **state)
{
	(void)state;
	check_failure_stays_in_its_gallery(JOB_SHARED);
}

static void test_failure_on_a_thread(void **state)
{
	(void)state;
	check_failure_stays_in_its_gallery(JOB_THREAD);
}

static void test_a_fault_ends_with_its_work(void **state)
{
	struct work work = {.left = {1}, .errors = {BM_ECORRUPT}};
	const struct job job = job_in(JOB_WRITE);

	(void)state;
	jobs_add(jobs, &job, &work);
	assert_int_equal(tick(&job).n_faults, 1);
	work.left[0] = 0;
	while (tick(&job).n_faults)
		;
	assert_false(is_written("a"));
}

static void test_a_daemon_that_cannot_write_is_no_fault(void **state)
{
	struct work work = {.left = {1}, .errors = {BM_ELOG}};
	const struct job job = job_in(JOB_WRITE);

	(void)state;
	jobs_add(jobs, &job, &work);
	assert_int_equal(tick(&job).failures, 0);
	work.errors[0] = 0;
	assert_int_equal(tick(&job).backlog, 0);
}

static void test_a_rest_ends_by_a_call_or_with_the_service(void **state)
{
	struct work work = {.left = {1}};
	const struct job job = job_in(JOB_WRITE);

	(void)state;
	jobs_add(jobs, &job, &work);
	jobs_set_interval(jobs, &job, 3600000);
	assert_int_equal(tick(&job).backlog, 1);
	jobs_wake(jobs, &job);
	assert_int_equal(tick(&job).backlog, 0);
	work.left[1] = 1;
	assert_int_equal(tick(&job).backlog, 1);
	jobs_stop(jobs);
	jobs_flush(jobs, &job);
	assert_true(is_written("b"));
}

static void fill(const char *gallery)
{
	float vector[STORE_DIM];
	char subject[16];
	const struct gallery_change put = {.kind = GALLERY_PUT,
					   .gallery = gallery,
					   .subject = subject,
					   .dim = STORE_DIM,
					   .digest = store_digest,
					   .embedding = vector,
					   .encounter = {.id = "e", .expires_ms = GALLERY_NEVER}};
	struct gallery_outcome outcome;
	uint64_t seed = 1;

	test_create_gallery(&s, gallery);
	for (int i = 0; i < 70; i++) {
		snprintf(subject, sizeof(subject), "s%d", i);
		test_vector(&seed, vector, STORE_DIM);
		assert_int_equal(test_apply(&s, &put, &outcome), 0);
	}
}

/* The first gallery's first segment loses a block of rows. */
static void lose_rows(void)
{
	struct db_each each;
	struct db_txn txn;

	assert_int_equal(db_begin_write(s.db, &txn), 0);
	db_each_open_all(&txn, DB_SEGMENTS, &each);
	while (db_each_next(&each) && each.key.data[12] != PLANE_ROWS)
		;
	db_cursor_delete(&each.cursor);
	db_each_close(&each);
	assert_int_equal(db_commit(&txn), 0);
}

static void rotate_all(void)
{
	struct gallery_outcome outcome;

	test_store_generations(&s, 2);
	for (int i = 0; i < 3; i++) {
		const struct gallery_change rotate = {.kind = GALLERY_ROTATE,
						      .gallery = galleries[i]};

		assert_int_equal(test_apply(&s, &rotate, &outcome), 0);
	}
}

static void test_other_galleries_are_rotated(void **state)
{
	const struct job *rotation = gallery_jobs;
	struct job_state found;

	(void)state;
	writer_close(writer);
	for (int i = 0; i < 3; i++)
		fill(galleries[i]);
	test_maintain(&s);
	lose_rows();
	rotate_all();
	open_writer();
	while (strcmp(rotation->name, "rotation") != 0)
		rotation++;
	while ((found = tick(rotation)).backlog > 64 || !found.n_faults)
		;
	assert_int_equal(found.n_faults, 1);
	assert_string_equal(found.faults[0].gallery, "a");
}

static int set_up(void **state)
{
	(void)state;
	test_store_init(&s, 64 << 20);
	open_writer();
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	jobs_stop(jobs);
	jobs_remove(jobs);
	writer_close(writer);
	test_store_deinit(&s);
	return 0;
}

#define JOBS_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		JOBS_TEST(test_other_galleries_are_rotated),
		JOBS_TEST(test_failure_of_a_write),
		JOBS_TEST(test_failure_on_a_thread),
		JOBS_TEST(test_a_fault_ends_with_its_work),
		JOBS_TEST(test_a_daemon_that_cannot_write_is_no_fault),
		JOBS_TEST(test_a_rest_ends_by_a_call_or_with_the_service),
	};

	return score_init(NULL) ? 1 : cmocka_run_group_tests_name("jobs", tests, NULL, NULL);
}
