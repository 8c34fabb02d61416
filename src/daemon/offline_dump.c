/* --dump and --load. A dump is made on a second thread, and encrypted behind a pipe. */
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/unfinished.h"
#include "choice.h"
#include "offline_salvage.h"
#include "progress.h"
#include "store/audit/fork.h"
#include "store/dump/dump.h"

/* The source of a dump. The second thread closes its end of the pipe. */
struct feed {
	struct offline_store *offline;
	struct dump_counts counts;
	const struct envelope_key *key;
	struct envelope *envelope; /* of a load */
	int in, to, error;
};

static int offline_start_feed(struct feed *feed, void *(*run)(void *), pthread_t *thread, int *from)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC))
		return BM_EIO;
	*from = ends[0];
	feed->to = ends[1];
	if (!pthread_create(thread, NULL, run, feed))
		return 0;
	close(ends[0]);
	close(ends[1]);
	return BM_ENOMEM;
}

static void *offline_feed_dump(void *arg)
{
	struct feed *feed = arg;
	struct progress progress = {.step = "writing the dump", .db = feed->offline->db};

	progress_begin(&progress);
	feed->error = dump_write(feed->offline->store, clock_wall_ms(), feed->to, &feed->counts);
	progress_end(&progress);
	close(feed->to);
	return NULL;
}

static int offline_write_dump(struct feed *feed, int out, const char *file)
{
	pthread_t thread;
	int from, error = offline_start_feed(feed, offline_feed_dump, &thread, &from);

	if (error)
		return offline_fail(feed->offline, error, file);
	error = offline_fail_file(feed->offline, envelope_seal_file(from, out, feed->key), file);
	/* A thread whose reader is gone ends with EPIPE. */
	close(from);
	pthread_join(thread, NULL);
	return error ? error : offline_fail_sorting(feed->offline, feed->error, file);
}

static void offline_tell_counts(const char *path, const char *what,
				const struct dump_counts *counts)
{
	printf("%s: %s %" PRIu64 " galleries, %" PRIu64 " subjects, %" PRIu64
	       " encounters, %" PRIu64 " pictures\n",
	       path, what, counts->galleries, counts->subjects, counts->encounters, counts->images);
}

int offline_dump(const struct conf *conf, const char *file, const char *public_key, bool salvage,
		 char message[DAEMON_MESSAGE_LEN])
{
	struct offline_store offline = {
		.message = message, .salvage = salvage, .is_for_dump = true};
	struct feed feed = {.offline = &offline};
	struct envelope_key *key = NULL;
	struct dump_loss loss = {0};
	int fd = -1, error = offline_fail_file(&offline, unfinished_open(file, &fd), file);

	if (!error)
		error = offline_open_recipient(&offline, public_key, false, &key);
	feed.key = key;
	if (!error)
		error = salvage ? offline_open_to_salvage(&offline, conf, &loss)
				: offline_open_snapshot(&offline, conf, conf->store.path);
	if (!error && !salvage)
		error = offline_check(&offline, conf->store.path);
	if (!error)
		error = offline_write_dump(&feed, fd, file);
	if (salvage)
		error = offline_end_salvage(&offline, error, &feed.counts, &loss);
	error = offline_end_snapshot(&offline, error);
	if (!error)
		error = offline_fail_file(&offline, unfinished_keep(file, fd), file);
	if (!error)
		offline_tell_counts(file, "dump of", &feed.counts);
	if (!error && offline.faults && salvage)
		offline_tell_loss(&loss);
	unfinished_remove();
	if (fd >= 0)
		close(fd);
	envelope_key_close(key);
	offline_close_store(&offline);
	return error;
}

static struct bytes offline_feed_load(void *ctx)
{
	struct feed *feed = ctx;
	struct bytes chunk = {0};

	if (!feed->error)
		feed->error = envelope_read(feed->envelope, &chunk);
	return chunk;
}

static int offline_read_dump(struct feed *feed, const struct conf *conf, const char *file)
{
	struct progress progress = {.step = "loading the dump", .files = &feed->in, .n_files = 1};
	struct offline_store *offline = feed->offline;
	int error;

	feed->error = envelope_begin_reading(feed->in, feed->key, &feed->envelope);
	progress_begin(&progress);
	error = dump_load_from(offline->store, offline->db, clock_wall_ms(), conf->changes.entries,
			       (struct dump_source){offline_feed_load, feed}, &feed->counts);
	progress_end(&progress);
	envelope_free(feed->envelope);
	/*
	 * A failed decryption looks like a truncated dump to the loader, so its error comes first.
	 */
	if ((!error || error == BM_EDUMP) && feed->error && feed->error != BM_EIO)
		error = feed->error;
	return offline_fail_sorting(offline, error, file);
}

/* A dump does not say when it was written. */
static int offline_note_load(struct offline_store *offline, const char *dir)
{
	struct db_txn txn;
	const int error = db_begin_write(offline->db, &txn);

	if (!error)
		audit_note_loss(&txn, 0, false);
	return offline_fail(offline, error ?: db_commit(&txn), dir);
}

/* Loads the dump into a new store in the staging directory. */
static int offline_load_staging(struct feed *feed, const struct conf *conf,
				const struct staging_dir *staging, const char *file)
{
	struct offline_store *offline = feed->offline;
	int error = offline_open_inputs(offline, conf);

	if (!error)
		error = offline_open_staging(offline, conf, staging, DB_SCRUB);
	if (!error)
		error = offline_open_galleries(offline, staging->dir);
	if (error)
		return error;
	feed->in = open(file, O_RDONLY | O_CLOEXEC);
	if (feed->in < 0)
		return offline_fail_file(offline, BM_EIO, file);
	error = offline_read_dump(feed, conf, file);
	close(feed->in);
	return error ?: offline_note_load(offline, staging->dir);
}

/* A dump names its model in its first gallery. The load begins again with that model's pack. */
static int offline_load_again(struct feed *feed, const struct conf *given,
			      const struct staging_dir *staging, const char *file)
{
	struct offline_store *offline = feed->offline;
	struct conf conf = *given;
	char pack[PATH_MAX];

	if (!choice_find(given, &feed->counts.unfit, pack))
		return choice_advise(&feed->counts.unfit, offline->message);
	conf.face.pack = pack;
	offline_close_store(offline);
	*offline = (struct offline_store){.message = offline->message};
	*offline->message = '\0';
	if (unlink(staging->data))
		return offline_fail_file(offline, BM_EIO, staging->data);
	return offline_load_staging(feed, &conf, staging, file);
}

int offline_load(const struct conf *conf, const char *file, const char *private_key,
		 char message[DAEMON_MESSAGE_LEN])
{
	struct offline_store offline = {.message = message};
	struct feed feed = {.offline = &offline};
	struct envelope_key *key = NULL;
	struct staging_dir staging;
	uint64_t entries;
	char pack[DAEMON_MESSAGE_LEN] = "";
	int error = offline_make_staging(&offline, conf, "--load", &staging);

	if (error)
		return error;
	error = offline_open_recipient(&offline, private_key, true, &key);
	feed.key = key;
	if (!error)
		error = offline_load_staging(&feed, conf, &staging, file);
	if (error == BM_EMODEL && *feed.counts.unfit.name)
		error = offline_load_again(&feed, conf, &staging, file);
	envelope_key_close(key);
	offline_close_store(&offline);
	if (!error)
		error = offline_check_dir(conf, staging.dir, false, message, &entries);
	if (!error)
		choice_describe(conf, staging.dir, pack);
	if (!error)
		error = offline_suspend_copy(&offline, conf)
				?: offline_move_in(&offline, conf, &staging);
	unfinished_remove();
	if (error)
		return error;
	offline_await_next_second();
	offline_tell_counts(conf->store.path, "loaded and checked,", &feed.counts);
	if (*pack)
		puts(pack);
	puts("repeat the erasures since the dump with `biomatch audit replay --from`; "
	     "if there were none, run `biomatch audit replay --close`");
	puts("until then, calls that use stored faces fail with REPLAY_DUE");
	return 0;
}
