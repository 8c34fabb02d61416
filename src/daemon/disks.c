#include "disks.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/disk.h"
#include "base/file.h"
#include "base/log.h"
#include "store/backup/nightly.h"
#include "store/db/db.h"

/* The name continues with 16 digits for the directory. */
#define DISKS_NOTE    "backup.room-"
#define DISKS_NOTE_MS (14 * CLOCK_DAY_MS)

int disks_measure(const char *dir, struct disks_space *out)
{
	struct statvfs fs;
	struct stat st;

	if (stat(dir, &st) || statvfs(dir, &fs))
		return BM_EIO;
	/* Some remote file systems do not report their size. */
	if (!fs.f_blocks) {
		errno = ENOTSUP;
		return BM_EIO;
	}
	out->device = st.st_dev;
	out->at_ms = clock_wall_ms();
	out->room = (double)fs.f_bavail * (double)fs.f_frsize -
		    (double)disk_left_by_files((uint64_t)fs.f_blocks * fs.f_frsize);
	return 0;
}

/* store/backup/nightly.h describes the names. The newest file comes first. */
static void disks_count_file(struct forecast_backups *files, const char *name, double size)
{
	const bool is_finished = !fnmatch("*Z.backup", name, 0);

	if (*name == '.') {
		files->in_links += size;
		if (size > files->index)
			files->index = size;
	} else if (strstr(name, "-of-")) {
		files->in_links += size;
		if (is_finished && files->n_links < FORECAST_HISTORY)
			files->links[files->n_links++] = size;
	} else {
		files->in_wholes += size;
		if (is_finished && files->whole <= 0)
			files->whole = size;
	}
}

static int disks_is_backup(const struct dirent *entry)
{
	return strstr(entry->d_name, "Z.backup") != NULL;
}

/* Returns false, and changes nothing, if the directory cannot be read. */
static bool disks_count_files(const char *dir, struct forecast_backups *files)
{
	struct dirent **entries;
	struct stat st;
	int n = scandir(dir, &entries, disks_is_backup, alphasort);

	if (n < 0)
		return false;
	*files = (struct forecast_backups){.keep = files->keep, .chain = files->chain};
	while (n--) {
		if (!lstat(PATH_IN(dir, entries[n]->d_name), &st))
			disks_count_file(files, entries[n]->d_name, (double)st.st_size);
		free(entries[n]);
	}
	free(entries);
	return true;
}

static int disks_write_note(const char *store_dir, const struct nightly_rules *rules)
{
	struct disks_backups note = {.files = {.keep = rules->keep, .chain = rules->chain}};
	char name[sizeof(DISKS_NOTE) + 16];
	struct stat store;

	if (!realpath(rules->dir, note.dir) || stat(store_dir, &store) ||
	    disks_measure(note.dir, &note.space) || !disks_count_files(note.dir, &note.files))
		return BM_EIO;
	note.is_beside_store = note.space.device == store.st_dev;
	db_record_stamp(&note, sizeof(note));
	snprintf(name, sizeof(name), DISKS_NOTE "%016" PRIx64,
		 bytes_checksum(note.dir, strlen(note.dir)));
	return file_replace(PATH_IN(store_dir, name), &note, sizeof(note), 0600);
}

void disks_note_backups(const char *store_dir, const struct nightly_rules *rules)
{
	if (disks_write_note(store_dir, rules))
		log_warning("backup_room_unknown", "error=%s", strerror(errno));
}

static bool disks_read_note(const char *path, struct disks_backups *note)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	const bool is_read = fd >= 0 && !file_read_full(fd, note, sizeof(*note));

	if (fd >= 0)
		close(fd);
	if (!is_read ||
	    db_record_check((struct bytes){(const uint8_t *)note, sizeof(*note)}, sizeof(*note)) ||
	    note->space.at_ms < clock_earliest_ms() - DISKS_NOTE_MS)
		return false;
	/* A running backup takes room that is already claimed, so its file has to be counted. */
	if (note->is_beside_store)
		(void)disks_count_files(note->dir, &note->files);
	return true;
}

static int disks_is_note(const struct dirent *entry)
{
	return !fnmatch(DISKS_NOTE "????????????????", entry->d_name, 0);
}

int disks_each_backups(const char *store_dir,
		       void (*visit)(void *ctx, const struct disks_backups *backups), void *ctx)
{
	struct disks_backups note;
	struct dirent **entries;
	int n = scandir(store_dir, &entries, disks_is_note, alphasort);

	if (n < 0)
		return BM_EIO;
	while (n--) {
		if (disks_read_note(PATH_IN(store_dir, entries[n]->d_name), &note))
			visit(ctx, &note);
		free(entries[n]);
	}
	free(entries);
	return 0;
}
