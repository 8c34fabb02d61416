#include "timekeeper.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stddef.h>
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
/* Peers get this long to contradict a stop, which is enough for a standby to connect. */
#define TIMEKEEPER_AWAIT_MS 15000
/* The search for the last call looks at this number of audit entries. */
#define TIMEKEEPER_ENTRIES 1024
/* No time zone is further from UTC. */
#define TIMEKEEPER_ZONE_S (INT64_C(14) * 3600)

/*
 * Both files have this content. A file of release 1.4.0 has only the first line, and one of 2.0.0
 * the first two. Each checksum covers all before it, so a place is void once 2.0.0 has written.
 */
struct timekeeper_record {
	int64_t ms, believed_ms, first_checksum;
	int64_t machine_ms, witnessed_ms, has_peers, checksum;
	struct changes_place place;
	int64_t last_checksum;
};

#define TIMEKEEPER_SUM(record, field)                                                              \
	((int64_t)bytes_checksum(record, offsetof(struct timekeeper_record, field)))

static struct timekeeper_record timekeeper_record_of(struct steady steady, bool has_peers,
						     struct changes_place place)
{
	struct timekeeper_record record = {.ms = steady.ms,
					   .believed_ms = steady.believed_ms,
					   .machine_ms = steady.machine_ms,
					   .witnessed_ms = steady.witnessed_ms,
					   .has_peers = has_peers,
					   .place = place};

	record.first_checksum = TIMEKEEPER_SUM(&record, first_checksum);
	record.checksum = TIMEKEEPER_SUM(&record, checksum);
	record.last_checksum = TIMEKEEPER_SUM(&record, last_checksum);
	return record;
}

static struct steady timekeeper_steady_of(const struct timekeeper_record *record)
{
	return (struct steady){record->ms, record->believed_ms, record->machine_ms,
			       record->witnessed_ms};
}

static bool timekeeper_read(const char *path, struct timekeeper_record *out)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	bool is_read;

	if (fd < 0)
		return false;
	*out = (struct timekeeper_record){0};
	is_read = read(fd, out, sizeof(*out)) > 0 &&
		  out->first_checksum == TIMEKEEPER_SUM(out, first_checksum);
	close(fd);
	/* Release 1.4.0 has believed time only during a doubt, which must outlast the upgrade. */
	if (is_read && out->checksum != TIMEKEEPER_SUM(out, checksum))
		*out = (struct timekeeper_record){
			.ms = out->ms,
			.believed_ms = out->believed_ms,
			.machine_ms = out->believed_ms ? clock_machine_ms() : out->ms};
	if (out->last_checksum != TIMEKEEPER_SUM(out, last_checksum))
		out->place = (struct changes_place){0};
	return is_read;
}

/*
 * The file is overwritten in place, which also works on a full disk. It is not synchronised: an
 * older time only looks like a longer stop, and the store has every older change.
 * Under the lock.
 */
static void timekeeper_save(struct timekeeper *keeper)
{
	const struct timekeeper_record record =
		timekeeper_record_of(keeper->saved, keeper->has_peers, keeper->place);
	const int fd = open(PATH_IN(keeper->dir, TIMEKEEPER_FILE),
			    O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	const bool fails = fd < 0 || file_write_full(fd, &record, sizeof(record));

	if (fails && !keeper->cannot_save)
		log_warning("clock_not_saved", "error=%s", strerror(errno));
	keeper->cannot_save = fails;
	if (fd >= 0)
		close(fd);
}

bool timekeeper_is_of_former_release(const char *dir)
{
	struct timekeeper_record record;

	return timekeeper_read(PATH_IN(dir, TIMEKEEPER_FILE), &record) && record.last_checksum &&
	       record.last_checksum != TIMEKEEPER_SUM(&record, last_checksum);
}

void timekeeper_recall(const char *dir)
{
	struct timekeeper_record record;

	if (!timekeeper_read(PATH_IN(dir, TIMEKEEPER_FILE), &record))
		return;
	/* A backup from the far future would count as the newest one for that long. */
	record.witnessed_ms = 0;
	steady_begin(timekeeper_steady_of(&record), false);
}

bool timekeeper_recall_place(const char *dir, struct changes_place *out)
{
	struct timekeeper_record record;

	if (!timekeeper_read(PATH_IN(dir, TIMEKEEPER_FILE), &record))
		return false;
	*out = record.place;
	return out->sequence != 0;
}

int timekeeper_forget_place(const char *dir)
{
	const int fd = open(PATH_IN(dir, TIMEKEEPER_FILE), O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
	struct stat file;
	bool fails;

	if (fd < 0)
		return errno == ENOENT ? 0 : BM_EIO;
	fails = fstat(fd, &file) ||
		ftruncate(fd,
			  MIN(file.st_size, (off_t)offsetof(struct timekeeper_record, place))) ||
		fsync(fd);
	return close(fd) || fails ? BM_EIO : 0;
}

void timekeeper_note_change(void *ctx, struct changes_place head)
{
	struct timekeeper *keeper = ctx;

	pthread_mutex_lock(&keeper->lock);
	keeper->place = head;
	if (keeper->saved.ms)
		timekeeper_save(keeper);
	pthread_mutex_unlock(&keeper->lock);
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
static void timekeeper_begin_by_store(const struct timekeeper *keeper, int64_t former_ms,
				      bool with_calls, bool is_whole)
{
	int64_t change_ms = 0, call_ms = 0, used_ms;
	struct db_txn txn;

	if (db_begin_read(keeper->db, &txn))
		return;
	if (db_count(&txn, DB_SUBJECTS) || db_count(&txn, DB_ITEM_OWNERS)) {
		change_ms = timekeeper_last_change_ms(&txn);
		call_ms = with_calls ? timekeeper_last_call_ms(&txn) : 0;
		/* The former release has erased all that was due by its clock. */
		call_ms = MAX(call_ms, former_ms);
	}
	db_abort(&txn);
	used_ms = MAX(change_ms, call_ms) ?: clock_machine_ms();
	if (change_ms || call_ms || is_whole)
		steady_begin((struct steady){.ms = used_ms, .machine_ms = used_ms},
			     keeper->awaited_ms > 0);
}

static void timekeeper_take_confirmation(const struct timekeeper *keeper)
{
	const char *path = PATH_IN(keeper->dir, TIMEKEEPER_CONFIRMED);
	struct timekeeper_record record;

	if (!timekeeper_read(path, &record) || unlink(path))
		return;
	if (steady_is_outvoted()) {
		log_error("clock_not_confirmed", "message=%s",
			  "another daemon contradicts this machine's clock; correct the wrong one");
		return;
	}
	log_notice("clock_confirmed", "leap_s=%" PRId64, steady_read().leap_ms / 1000);
	steady_confirm(record.ms);
}

static void timekeeper_report(struct timekeeper *keeper)
{
	const struct steady_times times = steady_read();
	const int64_t leap_ms = times.leap_ms, back_ms = keeper->dated_ms - times.likely_ms;

	if (back_ms > 2 * STEADY_SLACK_MS)
		log_warning("clock_went_back", "by_s=%" PRId64 " message=%s", back_ms / 1000,
			    "the latest records may be dated too late; biomatch audit query "
			    "--from=+10m lists them");
	keeper->dated_ms = times.likely_ms;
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
	const bool serves = keeper->writer && !writer_may_read(keeper->writer);
	struct steady steady;

	timekeeper_take_confirmation(keeper);
	steady = steady_tick();
	if (steady.ms) {
		pthread_mutex_lock(&keeper->lock);
		keeper->saved = steady;
		keeper->has_peers = keeper->awaited_ms > 0 || steady_has_peers();
		timekeeper_save(keeper);
		pthread_mutex_unlock(&keeper->lock);
	} else if (serves) {
		timekeeper_begin_by_store(keeper, 0, false, true);
	}
	if (keeper->awaited_ms <= 0)
		steady_settle();
	else if (serves)
		keeper->awaited_ms -= TIMEKEEPER_TICK_MS;
	timekeeper_report(keeper);
}

void timekeeper_init(struct timekeeper *keeper, const struct conf *conf, struct db *db,
		     int64_t former_ms)
{
	const bool follows = conf->follow.leader || !strcmp(conf->store.log, "postgresql");
	struct timekeeper_record record;
	const bool is_saved = timekeeper_read(PATH_IN(conf->store.path, TIMEKEEPER_FILE), &record);
	const bool has_peers = follows || (is_saved && record.has_peers);

	*keeper = (struct timekeeper){.dir = conf->store.path,
				      .db = db,
				      .lock = PTHREAD_MUTEX_INITIALIZER,
				      .awaited_ms = has_peers ? TIMEKEEPER_AWAIT_MS : 0};
	if (is_saved) {
		keeper->place = record.place;
		keeper->dated_ms =
			steady_judge(record.ms + record.witnessed_ms, record.machine_ms).likely_ms;
		steady_begin(timekeeper_steady_of(&record), has_peers);
	} else {
		steady_begin((struct steady){0}, has_peers);
		timekeeper_begin_by_store(keeper, former_ms, true, !follows);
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
	/* A leap since the last tick must not count as a part of the stop. */
	if (keeper->writer)
		timekeeper_tick(keeper);
}

int timekeeper_confirm(const char *dir, const char *day, char message[DAEMON_MESSAGE_LEN])
{
	const struct timekeeper_record record = timekeeper_record_of(
		(struct steady){.ms = clock_machine_ms()}, false, (struct changes_place){0});
	const int64_t now_s = record.ms / 1000;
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
