#include "stamp.h"

#include <dirent.h>
#include <sys/stat.h>

#include "bytes.h"

static uint64_t stamp_hash(const struct stat *st)
{
	const uint64_t facts[] = {st->st_dev, st->st_ino, (uint64_t)st->st_size,
				  (uint64_t)st->st_ctim.tv_sec, (uint64_t)st->st_ctim.tv_nsec};

	return bytes_checksum(facts, sizeof(facts));
}

/* Overwriting a file does not change its directory. */
static uint64_t stamp_sum_entries(const char *path)
{
	DIR *dir = opendir(path);
	const struct dirent *entry;
	uint64_t sum = 0;
	struct stat st;

	if (!dir)
		return 0;
	while ((entry = readdir(dir))) {
		if (*entry->d_name != '.' && !fstatat(dirfd(dir), entry->d_name, &st, 0))
			sum += stamp_hash(&st);
	}
	closedir(dir);
	return sum;
}

uint64_t stamp_of_path(const char *path)
{
	struct stat st;

	if (!path || stat(path, &st))
		return 0;
	if (S_ISDIR(st.st_mode))
		return stamp_hash(&st) + stamp_sum_entries(path);
	return S_ISREG(st.st_mode) ? stamp_hash(&st) : 0;
}
