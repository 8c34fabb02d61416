/* Who may change and read the galleries, by what the configuration says and the store remembers. */
#include "store.h"

#include <semaphore.h>

#include "base/clock.h"
#include "store/changes/changes.h"
#include "store/writer/writer.h"

/* A job that makes a gallery, or changes the role. */
struct role_job {
	struct writer_job job;
	enum changes_role role;
	int fails_with, error;
	sem_t done;
};

static int role_apply(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	const struct role_job *role = (const void *)job;
	struct gallery_change change = {.kind = GALLERY_CREATE, .gallery = "another"};
	struct gallery_outcome outcome;

	if (job->shared)
		return gallery_apply(store, txn, &change, &outcome);
	changes_set_role(txn, role->role);
	return role->fails_with;
}

static void role_done(struct writer_job *job, int error)
{
	struct role_job *role = (void *)job;

	role->error = error;
	sem_post(&role->done);
}

static int run(struct writer *writer, struct role_job role)
{
	role.job.apply = role_apply;
	role.job.done = role_done;
	role.job.deadline_ns = CLOCK_FOREVER;
	sem_init(&role.done, 0, 0);
	assert_int_equal(writer_submit(writer, &role.job), 0);
	assert_int_equal(sem_wait(&role.done), 0);
	sem_destroy(&role.done);
	return role.error;
}

static int change_gallery(struct writer *writer)
{
	return run(writer, (struct role_job){.job.shared = true});
}

static struct writer *open_as(struct test_store *s, bool follows)
{
	const struct writer_options options = {
		.capacity = 4, .max_group = 4, .follows = follows, .max_age_ms = 3600000};
	struct writer *writer;

	assert_int_equal(writer_open(s->db, s->store, s->keys, &options, &writer), 0);
	return writer;
}

static void test_leader_is_superseded(void **state)
{
	struct test_store s;
	struct writer *writer;

	(void)state;
	test_store_init(&s, 16 << 20);
	writer = open_as(&s, false);
	assert_int_equal(writer_role(writer), WRITER_LEADS);
	assert_int_equal(writer_may_change(writer), 0);
	/* Nobody acts on a role that is not on disk. */
	assert_int_equal(
		run(writer, (struct role_job){.role = CHANGES_SUPERSEDED, .fails_with = BM_EINVAL}),
		BM_EINVAL);
	assert_int_equal(writer_role(writer), WRITER_LEADS);
	assert_int_equal(run(writer, (struct role_job){.role = CHANGES_SUPERSEDED}), 0);
	assert_int_equal(writer_may_change(writer), BM_ESUPERSEDED);
	assert_int_equal(writer_may_read(writer), BM_ESUPERSEDED);
	assert_int_equal(change_gallery(writer), BM_ESUPERSEDED);
	writer_close(writer);

	writer = open_as(&s, false);
	assert_int_equal(writer_role(writer), WRITER_SUPERSEDED);
	writer_close(writer);
	/* It follows as soon as it is told whom. */
	writer = open_as(&s, true);
	assert_int_equal(writer_role(writer), WRITER_FOLLOWS);
	writer_close(writer);
	test_store_deinit(&s);
}

static void test_standby_is_promoted(void **state)
{
	struct test_store s;
	struct writer *writer;

	(void)state;
	test_store_init(&s, 16 << 20);
	writer = open_as(&s, true);
	assert_int_equal(change_gallery(writer), BM_EFOLLOWER);
	/* Nothing is known of its age yet. */
	assert_int_equal(writer_may_read(writer), BM_ESTALE);
	writer_set_fresh(writer);
	assert_int_equal(writer_may_read(writer), 0);
	assert_int_equal(run(writer, (struct role_job){.role = CHANGES_PROMOTED}), 0);
	assert_int_equal(writer_role(writer), WRITER_LEADS);
	assert_int_equal(writer_age_ms(writer), 0);
	assert_int_equal(change_gallery(writer), 0);
	writer_close(writer);

	writer = open_as(&s, true);
	assert_int_equal(writer_role(writer), WRITER_LEADS);
	writer_close(writer);
	test_store_deinit(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_leader_is_superseded),
		cmocka_unit_test(test_standby_is_promoted),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("role", tests, NULL, NULL);
}
