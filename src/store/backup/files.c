#include "files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/priority.h"

#define FILES_BLOCK  (64 << 10)
#define FILES_CACHED (8 << 20)

XXH3_state_t *files_sum_new(void)
{
	XXH3_state_t *state = XXH3_createState();

	if (state)
		(void)XXH3_128bits_reset(state);
	return state;
}

void files_sum_end(const XXH3_state_t *state, struct backup_file *file)
{
	const XXH128_hash_t sum = XXH3_128bits_digest(state);

	file->sum[0] = sum.low64;
	file->sum[1] = sum.high64;
}

int files_path(const char *dir, const char *name, char out[PATH_MAX])
{
	errno = ENAMETOOLONG;
	return snprintf(out, PATH_MAX, "%s/%s", dir, name) < PATH_MAX ? 0 : BM_EIO;
}

/* The page cache would hide damage on the disk, and the store needs that memory. */
static int files_read(int fd, XXH3_state_t *state, EVP_MD_CTX *also, struct backup_file *out)
{
	uint8_t block[FILES_BLOCK];
	ssize_t n;

	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	while ((n = TEMP_FAILURE_RETRY(read(fd, block, sizeof(block)))) > 0) {
		(void)XXH3_128bits_update(state, block, (size_t)n);
		if (also && !EVP_DigestUpdate(also, block, (size_t)n))
			return BM_ENOMEM;
		(void)priority_work((size_t)n);
		out->size += (uint64_t)n;
		if (out->size % FILES_CACHED < (uint64_t)n)
			(void)posix_fadvise(fd, 0, (off_t)out->size, POSIX_FADV_DONTNEED);
	}
	files_sum_end(state, out);
	return n ? BM_EIO : 0;
}

/* The digest `also` gets the same bytes, unless it is NULL. */
static int files_measure(const char *path, EVP_MD_CTX *also, struct backup_file *out)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	XXH3_state_t *state;
	int error;

	if (fd < 0)
		return BM_EIO;
	state = files_sum_new();
	error = state ? files_read(fd, state, also, out) : BM_ENOMEM;
	(void)XXH3_freeState(state);
	close(fd);
	return !error && !out->size ? BM_EBACKUP : error;
}

int files_sha256(const char *path, char out[FILES_SHA256_HEX])
{
	EVP_MD_CTX *digest = EVP_MD_CTX_new();
	uint8_t sum[FILES_SHA256_HEX / 2];
	int error = digest && EVP_DigestInit(digest, EVP_sha256())
			    ? files_measure(path, digest, &(struct backup_file){0})
			    : BM_ENOMEM;

	if (!error && !EVP_DigestFinal(digest, sum, NULL))
		error = BM_ENOMEM;
	if (!error)
		bytes_to_hex(sum, sizeof(sum), out);
	EVP_MD_CTX_free(digest);
	return error;
}

int backup_file_check(const char *path, const struct backup_file *file)
{
	struct backup_file found = {0};
	struct stat st;
	int error;

	if (stat(path, &st))
		return BM_EIO;
	error = (uint64_t)st.st_size == file->size ? files_measure(path, NULL, &found) : BM_EBACKUP;
	return !error && memcmp(found.sum, file->sum, sizeof(found.sum)) != 0 ? BM_EBACKUP : error;
}

static bool files_find_renamed(const char *dir, const struct backup_file *file)
{
	DIR *entries = opendir(dir);
	const struct dirent *entry;
	char path[PATH_MAX];
	bool found = false;

	if (!entries)
		return false;
	while (!found && (entry = readdir(entries)))
		found = !files_path(dir, entry->d_name, path) && !backup_file_check(path, file);
	closedir(entries);
	return found;
}

int files_check_link(const char *dir, struct backup_file *file, char message[BACKUP_MESSAGE_LEN])
{
	const char *fault = "is damaged";
	char path[PATH_MAX];
	int error = files_path(dir, file->name, path);

	if (!error)
		error = file->size ? backup_file_check(path, file)
				   : files_measure(path, NULL, file);
	if (error != BM_EIO && error != BM_EBACKUP)
		return error;
	if (error == BM_EIO) {
		fault = errno == ENOENT ? "is missing" : strerror(errno);
		if (errno == ENOENT && file->size && files_find_renamed(dir, file))
			return 0;
	}
	snprintf(message, BACKUP_MESSAGE_LEN,
		 "%.300s: %s, so no backup that needs it can be restored", path, fault);
	return BM_EBACKUP;
}
