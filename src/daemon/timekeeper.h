/*
 * Keeps the steady time (base/steady.h) in a file beside the store, so that it outlasts a restart.
 * The time belongs to the machine, so no backup, dump or follower gets that file.
 *
 * The file also names the last answered change of the store. It is the witness against a data.mdb
 * that was put back from a copy. It never names a change that a power cut could take back.
 */
#ifndef DAEMON_TIMEKEEPER_H
#define DAEMON_TIMEKEEPER_H

#include <pthread.h>

#include "base/steady.h"
#include "base/ticker.h"
#include "daemon.h"
#include "store/changes/changes.h"

struct db;
struct writer;

struct timekeeper {
	const char *dir;
	struct db *db;
	struct writer *writer;
	struct ticker ticker;
	int64_t dated_ms; /* by which records were dated at the last tick */
	int awaited_ms;   /* how much longer the daemon waits for a peer's time */
	bool is_doubted;  /* as last logged */

	/* What the file has. The clock's thread and the writer both write it. */
	pthread_mutex_t lock;
	struct steady saved;
	struct changes_place place; /* all zeros for none */
	bool has_peers;
	bool cannot_save; /* as last logged */
};

/*
 * Returns when a daemon last wrote or closed the store on this machine, or 0 if none has, as after
 * a restore. Call this before the store is opened.
 */
int64_t timekeeper_last_served_ms(const char *dir);
/* Returns whether 2.0.0 has served the store since this release. timekeeper_init ends that. */
bool timekeeper_is_of_former_release(const char *dir);
/*
 * Sets the steady time. Call this before anything writes to the store. former_ms is the time at
 * which a release without a steady time has last served it, or 0.
 */
void timekeeper_init(struct timekeeper *keeper, const struct conf *conf, struct db *db,
		     int64_t former_ms);
int timekeeper_start(struct timekeeper *keeper, struct writer *writer) BM_MUST_CHECK;
void timekeeper_stop(struct timekeeper *keeper);
/* For writer_options.on_disk, after timekeeper_init. ctx is the keeper. */
void timekeeper_note_change(void *ctx, struct changes_place head);

/* Returns false if the file names no change. */
bool timekeeper_recall_place(const char *dir, struct changes_place *out);
/* Removes the change from the file, on disk, and keeps the time. BM_EIO with errno. */
int timekeeper_forget_place(const char *dir) BM_MUST_CHECK;

/* Gives a backup the daemon's steady time, if there is one. */
void timekeeper_recall(const char *dir);
/* --confirm-clock: leaves word for the daemon that the machine's clock is right. */
int timekeeper_confirm(const char *dir, const char *day,
		       char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;

#endif
