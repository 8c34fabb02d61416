/* A follower that gets many changes at once seals their rows, and leaves other upkeep for later. */
#include "store.h"

#include <semaphore.h>

#include "base/clock.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/templates/reencode.h"
#include "store/writer/writer.h"

#define PEOPLE 300

struct follow_job {
	struct writer_job job;
	struct writer *writer;
	struct changes_entry entries[2 * PEOPLE + 1];
	size_t n;
	struct gallery_record gallery; /* at the end of the job */
	bool has_old_rows;
	int error;
	sem_t done;
};

static int apply(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	struct follow_job *follow = (struct follow_job *)job;
	int error = writer_follow(follow->writer, txn, follow->entries, true, &follow->n)
			    ?: catalog_next(txn, "", &follow->gallery);

	(void)store;
	follow->has_old_rows = !error && reencode_wanted(txn, &follow->gallery);
	return error;
}

static void done(struct writer_job *job, int error)
{
	struct follow_job *follow = (struct follow_job *)job;

	follow->error = error;
	sem_post(&follow->done);
}

static void change(struct test_store *s, enum gallery_change_kind kind, uint64_t person)
{
	float vector[STORE_DIM];
	char subject[16];
	const struct gallery_change made = {.kind = kind,
					    .gallery = "g",
					    .subject = subject,
					    .dim = STORE_DIM,
					    .digest = store_digest,
					    .embedding = vector,
					    .now_ms = 1000,
					    .encounter = {.id = "e", .expires_ms = GALLERY_NEVER}};
	struct gallery_outcome outcome;

	snprintf(subject, sizeof(subject), "s%u", (unsigned)person);
	test_vector(&person, vector, STORE_DIM);
	assert_int_equal(test_apply(s, &made, &outcome), 0);
}

/* A follower begins as a copy. */
static void copy(struct test_store *from, struct test_store *to)
{
	char path[128];
	uint8_t *data;
	size_t len;

	test_store_close(to);
	test_store_path(from, "store/data.mdb", path);
	assert_int_equal(file_read(path, 64 << 20, &data, &len), 0);
	test_store_path(to, "store/data.mdb", path);
	assert_int_equal(file_replace(path, data, len, 0600), 0);
	free(data);
	test_store_open(to, 64 << 20);
}

static void test_a_rotation_is_no_part_of_a_batch(void **state)
{
	static const struct writer_options options = {
		.capacity = 4,
		.max_group = 4,
		.changes = {.age_ms = INT64_MAX, .entries = 1000000}};
	static struct follow_job follow = {
		.job = {.apply = apply, .done = done, .deadline_ns = CLOCK_FOREVER}};
	struct test_store leader, follower;
	struct db_txn txn;

	(void)state;
	test_store_init(&leader, 64 << 20);
	test_store_init(&follower, 64 << 20);
	test_create_gallery(&leader, "g");
	copy(&leader, &follower);
	for (unsigned person = 0; person < 2 * PEOPLE; person++) {
		if (person == PEOPLE) {
			test_store_generations(&leader, 2);
			change(&leader, GALLERY_ROTATE, 0);
		}
		change(&leader, GALLERY_PUT, person);
	}
	test_store_generations(&follower, 2);
	assert_int_equal(db_begin_read(leader.db, &txn), 0);
	for (; follow.n < 2 * PEOPLE + 1; follow.n++)
		assert_int_equal(changes_get(&txn, follow.n + 2, &follow.entries[follow.n]), 0);
	assert_int_equal(sem_init(&follow.done, 0, 0), 0);
	assert_int_equal(
		writer_open(follower.db, follower.store, follower.keys, &options, &follow.writer),
		0);
	assert_int_equal(writer_submit(follow.writer, &follow.job), 0);
	assert_int_equal(sem_wait(&follow.done), 0);
	writer_close(follow.writer);
	db_abort(&txn);
	assert_int_equal(follow.error, 0);
	assert_true(follow.has_old_rows);
	assert_true(follow.gallery.segments >= PEOPLE / 64);
	sem_destroy(&follow.done);
	test_store_deinit(&leader);
	test_store_deinit(&follower);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_rotation_is_no_part_of_a_batch)};

	return score_init(NULL) ? 1 : cmocka_run_group_tests_name("follow", tests, NULL, NULL);
}
