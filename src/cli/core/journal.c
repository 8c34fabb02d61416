#include "journal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

int journal_add(FILE *journal, const json_t *step)
{
	return json_dumpf(step, journal, JSON_COMPACT) || fputc('\n', journal) == EOF ||
			       fflush(journal) || fdatasync(fileno(journal))
		       ? BM_EIO
		       : 0;
}

/* Returns in *end where the last whole line ends. */
static int journal_read(FILE *file, const json_t *heading,
			int (*take)(void *ctx, const json_t *step), void *ctx, off_t *end)
{
	char *line = NULL;
	size_t room = 0;
	ssize_t len;
	int error = 0;

	for (*end = 0; !error && (len = getline(&line, &room, file)) > 0; *end += len) {
		json_t *step;

		if (*end && line[len - 1] != '\n')
			break;
		step = line[len - 1] == '\n' ? json_loadb(line, (size_t)len, 0, NULL) : NULL;
		if (!step || (!*end && !json_equal(step, heading)))
			error = BM_EINVAL;
		else if (*end)
			error = take(ctx, step);
		json_decref(step);
	}
	free(line);
	/* If getline lacks memory, it does not always set the error of the stream. */
	return !error && (ferror(file) || !feof(file)) ? BM_EIO : error;
}

static int journal_lock(const char *path, FILE **out)
{
	const int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	*out = fd < 0 ? NULL : fdopen(fd, "r+");
	if (!*out) {
		if (fd >= 0)
			close(fd);
		return BM_EIO;
	}
	/* A pipe cannot keep anything, and reading it would wait for ever. */
	if (lseek(fd, 0, SEEK_SET))
		return BM_EIO;
	if (flock(fd, LOCK_EX | LOCK_NB))
		return errno == EWOULDBLOCK ? BM_EBUSY : BM_EIO;
	return 0;
}

int journal_open(const char *path, const char *work, int (*take)(void *ctx, const json_t *step),
		 void *ctx, FILE **out)
{
	json_t *heading = json_pack("{s:s}", "progress_of", work);
	FILE *file = NULL;
	off_t end = 0;
	int error = heading ? journal_lock(path, &file) : BM_ENOMEM;

	if (!error)
		error = journal_read(file, heading, take, ctx, &end);
	if (!error && (ftruncate(fileno(file), end) || fseeko(file, end, SEEK_SET)))
		error = BM_EIO;
	if (!error && !end)
		error = journal_add(file, heading);
	json_decref(heading);
	if (!error)
		*out = file;
	else if (file)
		fclose(file);
	return error;
}
