/* Tier: full */
/*
 * The bytes that a person takes in the file, and the bytes that a change writes, at two sizes. The
 * templates have 128 values. The change log and the remembered replies have the share that they
 * have at 8 million people: a million changes, and 150,000 replies a day.
 *
 *   COST_PEOPLE=N   the larger size [81920]
 */
#ifndef STORE_DIM
#define STORE_DIM 128
#endif
#include "store.h"

#include <pthread.h>
#include <semaphore.h>

#include "base/clock.h"
#include "store/audit/audit.h"
#include "store/writer/writer.h"

#define MAP     (UINT64_C(64) << 30)
#define AT_ONCE 16
#define DAY_MS  (INT64_C(24) * 3600 * 1000)
#define REPLY   96 /* bytes, as of an enrolment */
#define CHANGES 96 /* of each kind that are measured */
#define GROUP   16 /* changes that arrive together */

static struct test_store s;
static unsigned people, requests;
static int64_t now_ms;

struct person {
	struct gallery_change change;
	char subject[16];
	float face[STORE_DIM];
	struct requests_owner owner;
};

/* Encounters have the usual ids. They expire in no order, which leaves pages least full. */
static void draw(unsigned i, struct person *out)
{
	uint64_t seed = i;

	snprintf(out->subject, sizeof(out->subject), "K%07u", i);
	test_vector(&seed, out->face, STORE_DIM);
	out->change = (struct gallery_change){
		.kind = GALLERY_PUT,
		.gallery = "residents",
		.subject = out->subject,
		.embedding = out->face,
		.dim = STORE_DIM,
		.digest = store_digest,
		.now_ms = now_ms,
		.encounter = {.type = "id-card",
			      .site = "wan-chai",
			      .recognisability = 0.9f,
			      .captured_ms = now_ms - 5000,
			      .enrolled_ms = now_ms,
			      .expires_ms = now_ms + DAY_MS +
					    (int64_t)(test_random(&seed) % (3650 * DAY_MS))}};
	snprintf(out->change.encounter.id, sizeof(out->change.encounter.id),
		 "%08x-0000-4000-8000-000000000000", i);
}

static struct requests_id next_request(void)
{
	struct requests_id id = {0};
	uint64_t seed = ++requests;

	bytes_put_be64(id.request, test_random(&seed));
	return id;
}

static void enrol(struct db_txn *txn, unsigned i)
{
	static const uint8_t reply[REPLY];
	struct gallery_outcome outcome;
	struct requests_id id;
	struct person one = {0};

	draw(i, &one);
	assert_int_equal(gallery_apply(s.store, txn, &one.change, &outcome), 0);
	if (i % 53)
		return;
	id = next_request();
	strcpy(one.owner.tag, outcome.encounter);
	assert_int_equal(gallery_owner(s.store, txn, "residents", one.subject, one.owner.key), 0);
	assert_int_equal(requests_remember(txn, s.keys, &id, now_ms + i,
					   (struct bytes){reply, REPLY}, &one.owner, 1),
			 0);
}

/* Returns the size of the file. */
static uint64_t grow(unsigned to)
{
	struct db_stat stat;
	struct db_txn txn;

	while (people < to) {
		const struct changes_limits limits = {.age_ms = DAY_MS, .entries = people / 8 + 1};

		assert_int_equal(db_begin_write(s.db, &txn), 0);
		for (unsigned i = 0; i < AT_ONCE; i++)
			enrol(&txn, people++);
		assert_int_equal(changes_prune(&txn, &limits, now_ms, 2 * AT_ONCE), 0);
		assert_int_equal(db_commit(&txn), 0);
		test_maintain(&s);
	}
	assert_int_equal(db_stat(s.db, &stat), 0);
	return stat.used_bytes;
}

struct job {
	struct writer_job job;
	struct person person;
	char target[16];
	sem_t done;
	int error;
};

static int apply(struct writer_job *head, struct gallery_store *store, struct db_txn *txn)
{
	static const uint8_t reply[REPLY];
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	struct person *one = &((struct job *)head)->person;
	struct gallery_outcome outcome;
	struct audit_receipt receipt;
	int error = gallery_apply(store, txn, &one->change, &outcome);

	if (!error)
		error = gallery_owner(store, txn, "residents", one->subject, one->owner.key);
	strcpy(one->owner.tag, one->change.encounter.id);
	head->reply = (struct bytes){reply, REPLY};
	head->owners = &one->owner;
	head->n_owners = one->change.kind != GALLERY_DELETE_SUBJECT;
	return error ? error : audit_append(txn, &entry, &receipt);
}

static pthread_mutex_t gate = PTHREAD_MUTEX_INITIALIZER;

static int hold(struct writer_job *head, struct gallery_store *store, struct db_txn *txn)
{
	(void)head;
	(void)store;
	(void)txn;
	pthread_mutex_lock(&gate);
	pthread_mutex_unlock(&gate);
	return 0;
}

static void done(struct writer_job *head, int error)
{
	struct job *job = (struct job *)head;

	job->error = error;
	sem_post(&job->done);
}

static uint64_t bytes_written(void)
{
	unsigned long long bytes;
	FILE *file = fopen("/proc/self/io", "re");

	assert_non_null(file);
	assert_int_equal(fscanf(file, "rchar: %*u wchar: %llu", &bytes), 1);
	assert_int_equal(fclose(file), 0);
	return bytes;
}

enum kind { ERASURE, SUPERSEDE, EXPIRY, HOLD, MERGE, KINDS };
static const char *const kind_names[] = {"erasure", "returning visitor", "new expiry", "hold",
					 "merge"};

static void prepare(enum kind kind, unsigned who, struct job *job)
{
	static const enum gallery_change_kind kinds[] = {
		GALLERY_DELETE_SUBJECT, GALLERY_PUT, GALLERY_REVISE, GALLERY_HOLD, GALLERY_MERGE};
	struct gallery_change *change = &job->person.change;

	*job = (struct job){.job = {.apply = apply,
				    .done = done,
				    .deadline_ns = CLOCK_FOREVER,
				    .has_request = true,
				    .id = next_request()}};
	assert_int_equal(sem_init(&job->done, 0, 0), 0);
	draw(who, &job->person);
	change->kind = kinds[kind];
	change->supersede = kind == SUPERSEDE;
	change->encounter.id[9] += kind == SUPERSEDE;
	change->encounter.expires_ms = now_ms + 180 * DAY_MS + requests;
	change->matter = kind == HOLD ? "order" : NULL;
	snprintf(job->target, sizeof(job->target), "M%07u", who);
	change->to = (struct gallery_target){"residents", job->target};
}

static void finish(struct job *job)
{
	assert_int_equal(sem_wait(&job->done), 0);
	assert_int_equal(job->error, 0);
	assert_int_equal(sem_destroy(&job->done), 0);
}

/* The first job of a group holds the writer until the others wait, so they share one commit. */
static void run_group(struct writer *writer, struct job *jobs, unsigned n)
{
	struct job first = {.job = {.apply = hold, .done = done, .deadline_ns = CLOCK_FOREVER}};

	assert_int_equal(sem_init(&first.done, 0, 0), 0);
	pthread_mutex_lock(&gate);
	assert_int_equal(writer_submit(writer, &first.job), 0);
	for (unsigned i = 0; i < n; i++)
		assert_int_equal(writer_submit(writer, &jobs[i].job), 0);
	pthread_mutex_unlock(&gate);
	finish(&first);
	for (unsigned i = 0; i < n; i++)
		finish(&jobs[i]);
}

/* Closing the writer finishes the scrub and the upkeep, which are counted, too. */
static uint64_t written_for(enum kind kind, unsigned together)
{
	const struct writer_options options = {
		.capacity = 2 * GROUP,
		.max_group = 2 * GROUP,
		.changes = {.age_ms = DAY_MS, .entries = people / 8}};
	const uint64_t before = bytes_written();
	static unsigned round;
	struct job jobs[GROUP];
	struct writer *writer;

	round++;
	assert_int_equal(writer_open(s.db, s.store, s.keys, &options, &writer), 0);
	for (unsigned i = 0; i < CHANGES; i++) {
		struct job *job = &jobs[i % together];

		/* They are spread over the gallery, and nobody is drawn twice. */
		prepare(kind, people / 32 / CHANGES * (i * 37 % CHANGES) * 32 + round, job);
		if (together == 1) {
			assert_int_equal(writer_submit(writer, &job->job), 0);
			finish(job);
		} else if ((i + 1) % together == 0) {
			run_group(writer, jobs, together);
		}
	}
	writer_close(writer);
	return (bytes_written() - before) / CHANGES;
}

/* The first scrub clears what the filling has left. */
static void measure(uint64_t out[KINDS])
{
	db_want_scrub(s.db);
	for (bool more = true; more;)
		assert_int_equal(db_scrub(s.db, &more), 0);
	for (enum kind kind = 0; kind < KINDS; kind++) {
		const uint64_t alone = written_for(kind, 1);

		out[kind] = written_for(kind, GROUP);
		printf("%8u people: %-17s writes %3.0f KB in a commit of its own, %3.0f KB in one "
		       "of %d\n",
		       people, kind_names[kind], (double)alone / 1000, (double)out[kind] / 1000,
		       GROUP);
		assert_in_range(alone, 1, 240000);
		/* A merge erases one subject and enrols another. */
		assert_in_range(out[kind], 1, (kind == MERGE ? 2 : 1) * 150000);
	}
}

static void test_costs(void **state)
{
	const char *wanted = getenv("COST_PEOPLE");
	const unsigned large = wanted ? (unsigned)atoi(wanted) : 81920;
	uint64_t at_first[KINDS], at_last[KINDS], bytes, whole;
	unsigned small;

	(void)state;
	now_ms = clock_wall_ms();
	test_store_init(&s, MAP);
	gallery_store_set_segment_rows(s.store, 4096);
	test_create_gallery(&s, "residents");
	grow(large / 10);
	measure(at_first);
	bytes = grow(large / 5);
	small = people;
	whole = grow(large);
	bytes = (whole - bytes) / (people - small);
	printf("%8u people: each further one takes %llu bytes, and the file has %llu for each\n",
	       people, (unsigned long long)bytes, (unsigned long long)(whole / people));
	measure(at_last);
	assert_in_range(bytes, 1, 1000);
	/* Each tree is one level deeper at most. */
	for (enum kind kind = 0; kind < KINDS; kind++)
		assert_in_range(at_last[kind], 1, 2 * at_first[kind]);
	test_store_deinit(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_costs)};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("cost", tests, NULL, NULL);
}
