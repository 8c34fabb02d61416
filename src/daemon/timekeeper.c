#include "timekeeper.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/steady.h"
#include "base/utc.h"
#include "store/audit/audit.h"
#include "store/changes/changes.h"
#include "store/writer/writer.h"

#define TIMEKEEPER_FILE      "clock"
#define TIMEKEEPER_CONFIRMED "clock.confirmed"
#define TIMEKEEPER_TICK_MS   250
/* The search for the last call looks at this number of audit entries. */
#define TIMEKEEPER_ENTRIES 1024
/* No time zone is further from UTC. */
#define TIMEKEEPER_ZONE_S (INT64_C(14) * 3600)

/* Both files have this content. */
struct timekeeper_record {
	struct steady steady;
	uint64_t checksum;
};

static struct timekeeper_record timekeeper_record_of(struct steady steady)
{
	return (struct timekeeper_record){steady, bytes_checksum(&steady, sizeof(steady))};
}

static bool timekeeper_read(const char *path, struct steady *out)
{
	struct timekeeper_record record;
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	const bool is_read = fd >= 0 && !file_read_full(fd, &record, sizeof(record)) &&
			     record.checksum == timekeeper_record_of(record.steady).checksum;

	if (fd >= 0)
		close(fd);
	if (is_read)
		*out = record.steady;
	return is_read;
}

/*
 * The file is overwritten in place, which also works on a full disk. It is not synchronised: an
 * older time only looks like a longer stop.
 */
static void timekeeper_save(struct timekeeper *keeper, struct steady steady)
{
	const struct timekeeper_record record = timekeeper_record_of(steady);
	const int fd = open(PATH_IN(keeper->dir, TIMEKEEPER_FILE),
			    O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	const bool fails = fd < 0 || file_write_full(fd, &record, sizeof(record));

	if (fails && !keeper->cannot_save)
		log_warning("clock_not_saved", "error=%s", strerror(errno));
	keeper->cannot_save = fails;
	if (fd >= 0)
		close(fd);
}

bool timekeeper_recall(const char *dir)
{
	struct steady steady;

	if (!timekeeper_read(PATH_IN(dir, TIMEKEEPER_FILE), &steady))
		return false;
	steady_begin(steady);
	return true;
}

/* Entries without an endpoint prove nothing: a restore has written some by this machine's clock. */
static int64_t timekeeper_last_call_ms(struct db_txn *txn)
{
	uint64_t first, last;
	struct audit_facts facts;
	struct bytes entry;

	if (audit_range(txn, &first, &last))
		return 0;
	for (uint64_t n = last; n && n >= first && last - n < TIMEKEEPER_ENTRIES; n--) {
		if (audit_get(txn, n, &entry) && !audit_read_facts(entry, &facts) &&
		    facts.endpoint.len)
			return facts.time_ms;
	}
	return 0;
}

static int64_t timekeeper_last_change_ms(struct db_txn *txn)
{
	struct changes_place head;
	struct changes_entry entry;

	return changes_head(txn, &head) || changes_get(txn, head.sequence, &entry) ? 0
										   : entry.time_ms;
}

/* The scrub writes its note to that file when the store closes, even if the daemon was idle. */
int64_t timekeeper_last_served_ms(const char *dir)
{
	struct stat lock;

	if (stat(PATH_IN(dir, "daemon.lock"), &lock) || !lock.st_size)
		return 0;
	return MIN((int64_t)lock.st_mtime * 1000, clock_machine_ms());
}

/*
 * Without a file, the steady time begins when the store was last used. A store without people has
 * nothing to lose, and begins with the machine's clock, unless people may still come from a log.
 */
static void timekeeper_begin_by_store(struct db *db, int64_t former_ms, bool with_calls,
				      bool is_whole)
{
	int64_t change_ms = 0, call_ms = 0;
	struct db_txn txn;

	if (db_begin_read(db, &txn))
		return;
	if (db_count(&txn, DB_SUBJECTS) || db_count(&txn, DB_ITEM_OWNERS)) {
		change_ms = timekeeper_last_change_ms(&txn);
		call_ms = with_calls ? timekeeper_last_call_ms(&txn) : 0;
		/* The former release has erased all that was due by its clock. */
		call_ms = MAX(call_ms, former_ms);
	}
	db_abort(&txn);
	if (change_ms || call_ms || is_whole)
		steady_begin((struct steady){.ms = MAX(change_ms, call_ms) ?: clock_machine_ms()});
}

static void timekeeper_take_confirmation(const struct timekeeper *keeper)
{
	const char *path = PATH_IN(keeper->dir, TIMEKEEPER_CONFIRMED);
	struct steady steady;

	if (!timekeeper_read(path, &steady) || unlink(path))
		return;
	if (steady_is_outvoted()) {
		log_error("clock_not_confirmed", "message=%s",
			  "another daemon contradicts this machine's clock; correct the wrong one");
		return;
	}
	log_notice("clock_confirmed", "leap_s=%" PRId64, steady_read().leap_ms / 1000);
	steady_begin(steady);
}

static void timekeeper_report(struct timekeeper *keeper)
{
	const int64_t leap_ms = steady_read().leap_ms;

	if (leap_ms && !keeper->is_doubted)
		log_error(
			"clock_doubted", "leap_s=%" PRId64 " message=%s", leap_ms / 1000,
			"the machine's clock has leapt, or the daemon was off; correct the clock, "
			"or if it is right, run biomatchd --confirm-clock=YYYY-MM-DD");
	if (!leap_ms && keeper->is_doubted)
		log_notice("clock_trusted", NULL);
	keeper->is_doubted = leap_ms != 0;
}

static void timekeeper_tick(void *ctx)
{
	struct timekeeper *keeper = ctx;
	struct steady steady;

	timekeeper_take_confirmation(keeper);
	steady = steady_tick();
	if (steady.ms)
		timekeeper_save(keeper, steady);
	else if (keeper->writer && !writer_may_read(keeper->writer))
		timekeeper_begin_by_store(keeper->db, 0, false, true);
	timekeeper_report(keeper);
}

void timekeeper_init(struct timekeeper *keeper, const struct conf *conf, struct db *db,
		     int64_t former_ms)
{
	const bool follows = conf->follow.leader || !strcmp(conf->store.log, "postgresql");

	*keeper = (struct timekeeper){.dir = conf->store.path, .db = db};
	if (!timekeeper_recall(keeper->dir)) {
		steady_begin((struct steady){0});
		timekeeper_begin_by_store(db, former_ms, true, !follows);
	}
	timekeeper_tick(keeper);
}

int timekeeper_start(struct timekeeper *keeper, struct writer *writer)
{
	keeper->writer = writer;
	keeper->ticker = (struct ticker){.name = "clock",
					 .pause_ms = TIMEKEEPER_TICK_MS,
					 .tick = timekeeper_tick,
					 .ctx = keeper};
	return ticker_start(&keeper->ticker);
}

void timekeeper_stop(struct timekeeper *keeper)
{
	ticker_stop(&keeper->ticker);
}

int timekeeper_confirm(const char *dir, const char *day, char message[DAEMON_MESSAGE_LEN])
{
	const struct timekeeper_record record =
		timekeeper_record_of((struct steady){.ms = clock_machine_ms()});
	const int64_t now_s = record.steady.ms / 1000;
	char now[UTC_SIZE];
	int64_t day_s;

	utc_format_time(now_s, now);
	if (utc_parse_day(day, &day_s)) {
		snprintf(message, DAEMON_MESSAGE_LEN,
			 "\"%.40s\" is no date; write today's date as YYYY-MM-DD", day);
		return BM_EINVAL;
	}
	if (now_s < day_s - TIMEKEEPER_ZONE_S || now_s > day_s + CLOCK_DAY_S + TIMEKEEPER_ZONE_S) {
		snprintf(message, DAEMON_MESSAGE_LEN,
			 "this machine's clock says %s, not %s; correct the clock", now, day);
		return BM_EINVAL;
	}
	if (file_replace(PATH_IN(dir, TIMEKEEPER_CONFIRMED), &record, sizeof(record), 0600)) {
		snprintf(message, DAEMON_MESSAGE_LEN, "%.300s: %s", dir, strerror(errno));
		return BM_EIO;
	}
	printf("%s is confirmed. The daemon erases what is due by then, unless another daemon "
	       "contradicts it.\n",
	       now);
	return 0;
}
