/*
 * years SHARE MONTHS: plays the days of docs/accuracy.md#disks, divided by SHARE, through the
 * writer and its upkeep, with one commit for each write. For each month it prints the median, p99
 * and maximum of the writer's processor time between two answers in ms, and the file and the memory
 * in MB.
 */
#include "years.h"

#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/ascending.h"
#include "base/clock.h"
#include "process.h"
#include "store/audit/audit.h"
#include "store/backup/backup.h"
#include "store/writer/writer.h"

#define REGISTERED  8600000
#define MONTH_DAYS  30
#define LOG_MONTHS  12
#define BACKUP_DAYS 7
#define PRUNED      250
/* A returning visitor is one of the last so many new ones, who came within 90 days. */
#define RETURNING (90 * 75000)
/* A day has fewer writes than this. */
#define DAY_WRITES 1200000

struct years_job {
	struct writer_job job;
	years_write *write;
	uint64_t number;
	int64_t shift_ms;
};

static struct nation_store store;
static struct writer *writer;
static uint64_t share, visitors, left_to_prune;
static struct years_job *jobs;
static size_t n_jobs, n_holds;
static int64_t *holds_ns;
static sem_t all_done;
static struct audit_receipt month_ends[LOG_MONTHS + 1];

static void years_welcome(const struct nation_store *o, struct db_txn *txn, uint64_t number)
{
	visitors = number + 1;
	years_arrive(o, txn, number);
}

static void years_return(const struct nation_store *o, struct db_txn *txn, uint64_t number)
{
	(void)number;
	years_arrive(o, txn, visitors - 1 - (uint64_t)lrand48() % MIN(visitors, RETURNING / share));
}

static void years_sign(const struct nation_store *o, struct db_txn *txn, uint64_t month)
{
	must(audit_checkpoint(txn, o->keys, clock_wall_ms(), &month_ends[month % (LOG_MONTHS + 1)]),
	     "checkpoint");
}

static void years_prune(const struct nation_store *o, struct db_txn *txn, uint64_t month)
{
	uint64_t pruned;

	(void)o;
	must(audit_prune(txn, &month_ends[month % (LOG_MONTHS + 1)], PRUNED, &pruned,
			 &left_to_prune),
	     "prune");
}

/* Expiry is tried more often than it is due. A case is erased a day after it was opened. */
static const struct years_work {
	years_write *write;
	uint64_t daily, first_minute;
} day[] = {
	{years_decide, 837000, 0},  {years_welcome, 75000, 0}, {years_return, 75000, 0},
	{years_expire, 90000, 0},   {years_refer, 13000, 0},   {years_judge, 13000, 2},
	{years_close, 13000, 1440},
};

static int years_apply(struct writer_job *job, struct gallery_store *unused, struct db_txn *txn)
{
	const struct years_job *own = (const struct years_job *)job;

	(void)unused;
	clock_shift_wall(own->shift_ms);
	own->write(&store, txn, own->number);
	job->reply = (struct bytes){(const uint8_t *)own, sizeof(*own)};
	return txn->error;
}

/* The time since the last answer includes the steps of upkeep, for which a decision waits, too. */
static void years_done(struct writer_job *job, int error)
{
	static int64_t last_ns;
	const int64_t now_ns = clock_thread_ns();

	must(error, "write");
	if (job != &jobs->job)
		holds_ns[n_holds++] = now_ns - last_ns;
	last_ns = now_ns;
	if (job == &jobs[n_jobs - 1].job)
		sem_post(&all_done);
}

static void years_plan(years_write *write, uint64_t number, uint64_t minute)
{
	struct years_job *own = &jobs[n_jobs++];

	*own = (struct years_job){{.apply = years_apply,
				   .done = years_done,
				   .deadline_ns = CLOCK_FOREVER,
				   .has_request = write == years_welcome || write == years_return},
				  write,
				  number,
				  (int64_t)minute * 60000};
	bytes_put_be64(own->job.id.request, bytes_checksum(own, sizeof(*own)));
}

static void years_plan_minute(uint64_t minute)
{
	for (const struct years_work *work = day; work < day + sizeof(day) / sizeof(*day); work++) {
		const uint64_t since = minute - work->first_minute;

		if (minute < work->first_minute)
			continue;
		for (uint64_t n = since * work->daily / 1440 / share;
		     n < (since + 1) * work->daily / 1440 / share; n++)
			years_plan(work->write, n, minute);
	}
}

static int years_discard(void *ctx, const void *data, size_t len)
{
	(void)ctx;
	(void)data;
	(void)len;
	return 0;
}

static void years_back_up(void)
{
	struct envelope_key *key;
	struct db *snapshot;

	must(envelope_key_open_public("backup.pub", &key), "backup.pub");
	must(db_snapshot_open(store.db, &snapshot), "snapshot");
	must(backup_write(snapshot, &(struct backup_plan){.recipient = key, .put = years_discard}),
	     "backup");
	db_close(snapshot);
	envelope_key_close(key);
}

static void years_play_planned(bool backs_up)
{
	for (size_t i = 0; i < n_jobs; i++)
		must(writer_submit(writer, &jobs[i].job), "submit");
	if (backs_up)
		years_back_up();
	must(sem_wait(&all_done) ? BM_EINTERNAL : 0, "wait");
	n_jobs = 0;
}

/* A month begins with the archiving of the same month of the year before. */
static void years_play_month(uint64_t month)
{
	left_to_prune = month > LOG_MONTHS;
	while (left_to_prune) {
		while (n_jobs <= left_to_prune / PRUNED)
			years_plan(years_prune, month - LOG_MONTHS, month * MONTH_DAYS * 1440);
		years_play_planned(false);
	}
	years_plan(years_sign, month, month * MONTH_DAYS * 1440);
	for (uint64_t today = month * MONTH_DAYS; today < (month + 1) * MONTH_DAYS; today++) {
		for (uint64_t minute = today * 1440; minute < (today + 1) * 1440; minute++)
			years_plan_minute(minute);
		years_play_planned(today % BACKUP_DAYS == 0);
	}
}

static double years_hold_ms(size_t percent)
{
	const size_t rank = (n_holds - 1) * percent / 100;

	return (double)holds_ns[rank] / CLOCK_NS_PER_MS;
}

static void years_report(void)
{
	struct db_stat stat;

	must(db_stat(store.db, &stat), "stat");
	qsort(holds_ns, n_holds, sizeof(*holds_ns), ascending_int64);
	printf("%.3f %.3f %.3f %.1f %.1f\n", years_hold_ms(50), years_hold_ms(99),
	       years_hold_ms(100), (double)stat.used_bytes / 1e6,
	       (double)process_usage(getpid()).daemon_kib * 1024 / 1e6);
	must(fflush(stdout) ? BM_EIO : 0, "output");
	n_holds = 0;
}

int main(int argc, char **argv)
{
	struct writer_options options = {.max_group = 1};

	share = argc == 3 ? strtoull(argv[1], NULL, 10) : 0;
	if (!share || share > 10000) {
		fprintf(stderr, "usage: years SHARE MONTHS, with a share from 1 to 10000\n");
		return 64;
	}
	options.changes = (struct changes_limits){7 * YEARS_DAY_MS, 1000000 / share};
	options.capacity = (unsigned)(DAY_WRITES / share) + 16;
	jobs = calloc(options.capacity, sizeof(*jobs));
	holds_ns = calloc(options.capacity, (MONTH_DAYS + 1) * sizeof(*holds_ns));
	must(jobs && holds_ns && !sem_init(&all_done, 0, 0) ? 0 : BM_ENOMEM, "jobs");
	store = years_open(REGISTERED / share);
	must(writer_open(store.db, store.store, store.keys, &options, &writer), "writer");
	for (uint64_t month = 0; month < strtoull(argv[2], NULL, 10); month++) {
		years_play_month(month);
		years_report();
	}
	writer_close(writer);
	nation_store_close(&store);
	free(holds_ns);
	free(jobs);
	return 0;
}
