/*
 * Measures disks, and the directories of nightly backups on them.
 *
 * The daemon may not see such a directory from its sandbox, and a remote one may hang. So each
 * nightly backup leaves its measurement in a note beside the store. The daemon measures a directory
 * itself only if it is on the store's disk.
 *
 * Thread: any.  Errors: BM_EIO with errno.
 */
#ifndef DAEMON_DISKS_H
#define DAEMON_DISKS_H

#include <limits.h>

#include "biomatch/error.h"
#include "watch/alerts/forecast.h"

struct nightly_rules;

struct disks_space {
	uint64_t device;
	int64_t at_ms;
	double room; /* until long files are refused (base/disk.h); negative after that */
};

int disks_measure(const char *dir, struct disks_space *out) BM_MUST_CHECK;

struct disks_backups {
	uint64_t checksum;
	uint64_t is_beside_store; /* on its disk; device numbers can change at a reboot */
	struct disks_space space;
	struct forecast_backups files;
	char dir[PATH_MAX];
};

/* Call this after a nightly backup, even a failed one. A failure to write the note is logged. */
void disks_note_backups(const char *store_dir, const struct nightly_rules *rules);
/* Visits the directories that had a nightly backup in the last two weeks, in a fixed order. */
int disks_each_backups(const char *store_dir,
		       void (*visit)(void *ctx, const struct disks_backups *backups),
		       void *ctx) BM_MUST_CHECK;

#endif
