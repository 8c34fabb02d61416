/*
 * Enrolments through a shared log beside the same ones in a store alone, by the number that wait at
 * once, and how fast an empty node takes over what came of it.
 *
 *   cluster DIR CONNINFO [ENROLMENTS]      both for this run alone; bench/cluster makes them
 */
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/ascending.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "match/score/score.h"
#include "must.h"
#include "store/sharedlog/sharedlog.h"
#include "store/writer/writer.h"

#define DIM         512
#define MAX_WAITING 1000
#define MAX_GROUP   256

struct node {
	const char *name;
	struct keys *keys;
	struct db *db;
	struct gallery_store *store;
	struct writer *writer;
	struct sharedlog *log; /* NULL for a store alone */
};

struct enrolment {
	struct writer_job job;
	struct gallery_change change;
	char subject[32], reply[64];
	float vector[DIM];
	struct requests_owner owner;
	int64_t submitted_ns;
	bool busy;
};

static struct pack pack = {.dim = DIM, .model = "bench/1"};
static struct enrolment enrolments[MAX_WAITING];
static sem_t slots;
static int64_t *waits; /* of a run's enrolments, in ns */
static unsigned n_waits, next_subject;

static int apply(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	struct enrolment *e = (struct enrolment *)job;
	struct gallery_outcome outcome;
	int error = gallery_apply(store, txn, &e->change, &outcome);

	if (!error && e->change.subject)
		error = gallery_owner(store, txn, "bench", e->subject, e->owner.key);
	strcpy(e->reply, outcome.encounter);
	job->reply = bytes_of_text(e->reply);
	job->owners = &e->owner;
	job->n_owners = e->change.subject != NULL;
	return error;
}

static void done(struct writer_job *job, int error)
{
	struct enrolment *e = (struct enrolment *)job;

	must(error, "enrolment");
	waits[n_waits++] = clock_monotonic_ns() - e->submitted_ns;
	__atomic_store_n(&e->busy, false, __ATOMIC_RELEASE);
	sem_post(&slots);
}

static void submit(struct node *node, enum gallery_change_kind kind)
{
	struct enrolment *e = enrolments;
	unsigned n = next_subject++, seed = n;

	sem_wait(&slots);
	/* The semaphore says that there is one. */
	while (__atomic_load_n(&e->busy, __ATOMIC_ACQUIRE))
		e++;
	*e = (struct enrolment){
		.busy = true,
		.job = {.apply = apply, .done = done, .deadline_ns = CLOCK_FOREVER, .shared = true},
		.change = {.kind = kind,
			   .gallery = "bench",
			   .embedding = e->vector,
			   .dim = DIM,
			   .digest = pack.digest,
			   .encounter = {.expires_ms = GALLERY_NEVER}},
	};
	if (kind == GALLERY_PUT) {
		snprintf(e->subject, sizeof(e->subject), "subject-%u", n);
		e->change.subject = e->subject;
		e->job.has_request = true;
		memcpy(e->job.id.request, &n, sizeof(n));
		for (size_t i = 0; i < DIM; i++)
			e->vector[i] = (float)rand_r(&seed) / (float)RAND_MAX - 0.5f;
		must(score_normalise(e->vector, DIM), "template");
	}
	e->submitted_ns = clock_monotonic_ns();
	must(writer_submit(node->writer, &e->job), "submit");
}

static double wait_ms(unsigned percent)
{
	return (double)waits[(size_t)(n_waits - 1) * percent / 100] / CLOCK_NS_PER_MS;
}

/* Enrolments a second. */
static double measure(struct node *node, enum gallery_change_kind kind, unsigned n,
		      unsigned waiting)
{
	int64_t began = clock_monotonic_ns();

	n_waits = 0;
	sem_init(&slots, 0, waiting);
	for (unsigned i = 0; i < n; i++)
		submit(node, kind);
	for (unsigned i = 0; i < waiting; i++)
		sem_wait(&slots);
	sem_destroy(&slots);
	qsort(waits, n_waits, sizeof(*waits), ascending_int64);
	return n * 1e9 / (double)(clock_monotonic_ns() - began);
}

static void share(struct node *node, const char *conninfo)
{
	const struct sharedlog_options options = {
		.conninfo = conninfo, .node = node->name, .keys = node->keys};
	const struct writer_sharing sharing = {.max_group = MAX_GROUP,
					       .patience_ms = 60000,
					       .max_age_ms = 600000,
					       .max_unshipped = UINT32_MAX};
	char message[WRITER_MESSAGE_MAX];
	int error;

	must(sharedlog_open(&options, &node->log), "log");
	error = writer_share(node->writer, node->log, &sharing, message);
	must(error, *message ? message : sharedlog_error(node->log));
}

static void open_node(struct node *node, const char *dir, const char *name, const char *conninfo)
{
	const struct writer_options options = {.capacity = MAX_WAITING,
					       .max_group = MAX_GROUP,
					       .changes = {INT64_MAX, UINT64_MAX}};
	const uint8_t key[KEYS_MASTER_LEN] = {1};
	char path[512], file[600], message[256] = "";

	*node = (struct node){.name = name};
	snprintf(path, sizeof(path), "%s/%s", dir, name);
	snprintf(file, sizeof(file), "%s/key", path);
	must(mkdir(path, 0700) ? BM_EIO : 0, path);
	must(file_write_new(file, key, sizeof(key), 0600), file);
	must(keys_open(file, &node->keys), "keys");
	must(db_open(path, &(struct db_options){UINT64_C(64) << 30, DB_SCRUB}, &node->db, message),
	     message);
	must(gallery_store_open(node->db, node->keys, &pack, &node->store), "store");
	must(writer_open(node->db, node->store, node->keys, &options, &node->writer), "writer");
	if (conninfo)
		share(node, conninfo);
}

static void close_node(struct node *node)
{
	writer_close(node->writer);
	sharedlog_close(node->log);
	gallery_store_close(node->store);
	db_close(node->db);
	keys_close(node->keys);
}

static void measure_both(struct node *alone, struct node *shared, unsigned n, unsigned waiting)
{
	double rate = measure(alone, GALLERY_PUT, n, waiting), p50 = wait_ms(50), p99 = wait_ms(99);
	double other = measure(shared, GALLERY_PUT, n, waiting);

	printf("%7u %12.0f %7.1f %7.1f %12.0f %7.1f %7.1f %9.2f\n", waiting, rate, p50, p99, other,
	       wait_ms(50), wait_ms(99), other / rate);
	fflush(stdout);
}

/* What this process has used: of its processor in µs, and of the disk in bytes written. */
struct used {
	double processor_us, written;
};

static struct used used(void)
{
	struct rusage usage;

	must(getrusage(RUSAGE_SELF, &usage) ? BM_EIO : 0, "getrusage");
	return (struct used){
		(double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1e6 +
			(double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec),
		(double)usage.ru_oublock * 512,
	};
}

/* How long the disk takes for so many bytes alone, in one go. */
static double write_seconds(const char *dir, double bytes)
{
	static uint8_t block[1 << 20];
	int64_t began = clock_monotonic_ns();
	char path[512];
	int fd;

	snprintf(path, sizeof(path), "%s/plain", dir);
	fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
	must(fd < 0 ? BM_EIO : 0, path);
	for (double at = 0; at < bytes; at += sizeof(block))
		must(write(fd, block, sizeof(block)) != sizeof(block) ? BM_EIO : 0, path);
	must(fdatasync(fd) || close(fd) || unlink(path) ? BM_EIO : 0, path);
	return (double)(clock_monotonic_ns() - began) / CLOCK_NS_PER_SEC;
}

static void measure_following(const char *dir, const char *conninfo)
{
	int64_t began = clock_monotonic_ns();
	struct used before = used(), after;
	struct writer_log_stat stat;
	struct node late;
	double seconds, n, written;

	open_node(&late, dir, "late", conninfo);
	while (writer_may_read(late.writer))
		usleep(1000);
	seconds = (double)(clock_monotonic_ns() - began) / CLOCK_NS_PER_SEC;
	after = used();
	writer_log_stat(late.writer, &stat);
	n = (double)stat.applied;
	written = after.written - before.written;
	printf("an empty node takes over %.0f changes, %.0f a second; each costs %.0f us of its "
	       "processor and %.1f KB written\n",
	       n, n / seconds, (after.processor_us - before.processor_us) / n, written / n / 1000);
	printf("of that time one processor needs %.0f %%, and the disk %.0f %% to write as much in "
	       "one go\n",
	       (after.processor_us - before.processor_us) / 1e4 / seconds,
	       100 * write_seconds(dir, written) / seconds);
	close_node(&late);
}

int main(int argc, char **argv)
{
	static const unsigned waiting[] = {1, 16, 128, 1000};
	unsigned n = argc > 3 ? (unsigned)strtoul(argv[3], NULL, 10) : 8000;
	struct node alone, shared;
	char message[256];

	if (argc < 3) {
		fprintf(stderr, "usage: cluster DIR CONNINFO [ENROLMENTS]\n");
		return 64;
	}
	log_set_level(LOG_LEVEL_ERROR);
	must(score_init(NULL), "score");
	waits = calloc(n + 1, sizeof(*waits));
	if (!waits)
		return 1;
	must(sharedlog_init(argv[2], clock_monotonic_ns() + 60 * CLOCK_NS_PER_SEC, message),
	     message);
	open_node(&alone, argv[1], "alone", NULL);
	open_node(&shared, argv[1], "shared", argv[2]);
	/* The gallery, and its rotation with the first enrolment. */
	measure(&alone, GALLERY_CREATE, 1, 1);
	measure(&shared, GALLERY_CREATE, 1, 1);
	measure(&alone, GALLERY_PUT, 1, 1);
	measure(&shared, GALLERY_PUT, 1, 1);
	puts("         store.log: local                store.log: postgresql");
	puts("waiting enrolments/s  p50 ms  p99 ms enrolments/s  p50 ms  p99 ms     ratio");
	for (size_t i = 0; i < sizeof(waiting) / sizeof(waiting[0]); i++)
		measure_both(&alone, &shared, waiting[i] < 16 ? n / 8 : n, waiting[i]);
	measure_following(argv[1], argv[2]);
	close_node(&alone);
	close_node(&shared);
	free(waits);
	return 0;
}
