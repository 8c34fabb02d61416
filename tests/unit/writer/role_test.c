/* Who may change and read the galleries, by what the configuration says and the store remembers. */
#include "store.h"

#include <semaphore.h>

#include "base/clock.h"
#include "store/changes/changes.h"
#include "store/writer/writer.h"

/* A job that makes a gallery. */
struct role_job {
	struct writer_job job;
	int error;
	sem_t done;
};

static int role_apply(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	struct gallery_change change = {.kind = GALLERY_CREATE, .gallery = "another"};
	struct gallery_outcome outcome;

	(void)job;
	return gallery_apply(store, txn, &change, &outcome);
}

static void role_done(struct writer_job *job, int error)
{
	struct role_job *role = (void *)job;

	role->error = error;
	sem_post(&role->done);
}

static int change_gallery(struct writer *writer)
{
	struct role_job role = {.job.shared = true};

	role.job.apply = role_apply;
	role.job.done = role_done;
	role.job.deadline_ns = CLOCK_FOREVER;
	sem_init(&role.done, 0, 0);
	assert_int_equal(writer_submit(writer, &role.job), 0);
	assert_int_equal(sem_wait(&role.done), 0);
	sem_destroy(&role.done);
	return role.error;
}

static struct writer *open_as(struct test_store *s, bool follows)
{
	const struct writer_options options = {
		.capacity = 4, .max_group = 4, .follows = follows, .max_age_ms = 3600000};
	struct writer *writer;

	assert_int_equal(writer_open(s->db, s->store, s->keys, &options, &writer), 0);
	return writer;
}

/* Stores a role, and returns the one that a start leads to. */
static enum writer_role start_with(struct test_store *s, enum changes_role stored,
				   bool was_followed, bool follows)
{
	struct writer *writer;
	enum writer_role role;
	struct db_txn txn;

	assert_int_equal(db_begin_write(s->db, &txn), 0);
	changes_set_role(&txn, stored);
	changes_set_standing(&txn, &(struct changes_standing){.was_followed = was_followed});
	assert_int_equal(db_commit(&txn), 0);
	writer = open_as(s, follows);
	role = writer_role(writer);
	writer_close(writer);
	return role;
}

static void test_start(void **state)
{
	struct test_store s;

	(void)state;
	test_store_init(&s, 16 << 20);
	assert_int_equal(start_with(&s, CHANGES_AS_CONFIGURED, false, false), WRITER_LEADS);
	assert_int_equal(start_with(&s, CHANGES_AS_CONFIGURED, true, false), WRITER_STARTING);
	assert_int_equal(start_with(&s, CHANGES_AS_CONFIGURED, true, true), WRITER_FOLLOWS);
	assert_int_equal(start_with(&s, CHANGES_PROMOTED, false, true), WRITER_STARTING);
	assert_int_equal(start_with(&s, CHANGES_PROMOTED, false, false), WRITER_LEADS);
	assert_int_equal(start_with(&s, CHANGES_SUPERSEDED, true, false), WRITER_SUPERSEDED);
	assert_int_equal(start_with(&s, CHANGES_SUPERSEDED, true, true), WRITER_FOLLOWS);
	test_store_deinit(&s);
}

static void test_leader_is_superseded(void **state)
{
	struct test_store s;
	struct writer *writer;

	(void)state;
	test_store_init(&s, 16 << 20);
	writer = open_as(&s, false);
	assert_int_equal(writer_may_change(writer), 0);
	writer_change_role(writer, WRITER_YIELD);
	assert_int_equal(writer_may_read(writer), BM_ESUPERSEDED);
	assert_int_equal(change_gallery(writer), BM_ESUPERSEDED);
	/* No event leads back. */
	writer_change_role(writer, WRITER_PROMOTE);
	writer_change_role(writer, WRITER_CONFIRM);
	assert_int_equal(writer_role(writer), WRITER_SUPERSEDED);
	writer_close(writer);
	test_store_deinit(&s);
}

static void test_standby_is_promoted_and_yields(void **state)
{
	struct test_store s;
	struct writer *writer;

	(void)state;
	test_store_init(&s, 16 << 20);
	writer = open_as(&s, true);
	writer_change_role(writer, WRITER_CONFIRM);
	assert_int_equal(change_gallery(writer), BM_EFOLLOWER);
	/* Nothing is known of its age yet. */
	assert_int_equal(writer_may_read(writer), BM_ESTALE);
	writer_set_fresh(writer);
	assert_int_equal(writer_may_read(writer), 0);

	/* Gates go on while it calls the old leader. */
	writer_change_role(writer, WRITER_PROMOTE);
	assert_int_equal(writer_may_read(writer), 0);
	assert_int_equal(change_gallery(writer), BM_EUNSETTLED);
	writer_change_role(writer, WRITER_CONFIRM);
	assert_int_equal(change_gallery(writer), 0);

	/* That it was in step before its promotion does not count. */
	writer_change_role(writer, WRITER_YIELD);
	assert_int_equal(change_gallery(writer), BM_EFOLLOWER);
	assert_int_equal(writer_may_read(writer), BM_ESTALE);
	writer_close(writer);
	test_store_deinit(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_start),
		cmocka_unit_test(test_leader_is_superseded),
		cmocka_unit_test(test_standby_is_promoted_and_yields),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("role", tests, NULL, NULL);
}
