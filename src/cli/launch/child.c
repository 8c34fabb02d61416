/* The project's other programs, as children that cannot outlive their parent. */
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/file.h"
#include "base/installed.h"
#include "base/memstream.h"
#include "base/spawning.h"
#include "launch.h"

int child_locate(const char *name, char path[PATH_MAX])
{
	if (installed_find_program(name, path))
		return 0;
	return launch_fail("%s is not installed beside %s; install the packages biomatchd and "
			   "biomatch-client, or run 'make demo'",
			   name, path);
}

/* A session of its own keeps Ctrl-C from the child, so that the parent can end it in order. */
static bool child_prepare(const int fds[3])
{
	for (int i = 0; i < 3; i++) {
		if (fds[i] != i && dup2(fds[i], i) < 0)
			return false;
	}
	return setsid() > 0;
}

int child_start(const char *const argv[], const int fds[3], pid_t *out)
{
	char path[PATH_MAX];
	int error = child_locate(argv[0], path);
	pid_t pid;

	if (error)
		return error;
	pid = spawn_fork_tied();
	if (pid < 0)
		return launch_fail("%s cannot be started: %m", argv[0]);
	if (!pid) {
		if (child_prepare(fds))
			execv(path, (char *const *)(uintptr_t)argv);
		_exit(SPAWN_NOT_FOUND);
	}
	*out = pid;
	return 0;
}

/* Reads a descriptor to its end. The caller frees *data, after a failure, too. */
static bool child_read(int fd, char **data, size_t *len)
{
	FILE *to = memstream_open(data, len);
	char block[1 << 16];
	ssize_t n;

	if (!to)
		return false;
	do {
		n = read(fd, block, sizeof(block));
	} while (n > 0 && fwrite(block, (size_t)n, 1, to));
	return !fclose(to) && !n;
}

/* Runs a program to its end, and returns true if its status is 0. The caller frees *output. */
static bool child_run(const char *const argv[], int input, int errors, char **output, size_t *len)
{
	int ends[2], error;
	bool is_read;
	pid_t pid = 0;

	if (pipe2(ends, O_CLOEXEC)) {
		launch_fail("%s cannot be started: %m", argv[0]);
		return false;
	}
	error = child_start(argv, (int[]){input, ends[1], errors}, &pid);
	close(ends[1]);
	is_read = child_read(ends[0], output, len);
	close(ends[0]);
	return !error && !spawn_wait(pid) && is_read;
}

/* A warning of a child that succeeded is part of the progress, and no error. */
static void child_repeat(int errors, bool done)
{
	char text[4 * PATH_MAX];
	ssize_t len = pread(errors, text, sizeof(text), 0);

	if (len > 0 && done)
		launch_say("%.*s", (int)len - (text[len - 1] == '\n'), text);
	else if (len > 0)
		fprintf(stderr, "%.*s", (int)len, text);
}

bool child_ask(const char *const argv[], char line[PATH_MAX])
{
	const int errors = memfd_create("errors", MFD_CLOEXEC);
	char *output = NULL;
	size_t len;
	const bool done =
		child_run(argv, STDIN_FILENO, errors < 0 ? STDERR_FILENO : errors, &output, &len);

	if (errors >= 0) {
		child_repeat(errors, done);
		close(errors);
	}
	snprintf(line, PATH_MAX, "%s", output ? output : "");
	line[strcspn(line, "\n")] = '\0';
	free(output);
	return done;
}

/* The picture goes to biomatch-preview through memory, and never to the disk. */
int child_preview(struct bytes picture, unsigned side, char **bmp, size_t *len)
{
	const int fd = memfd_create("picture", MFD_CLOEXEC);
	char length[24], pixels[24];
	int error = 0;

	*bmp = NULL;
	if (fd < 0)
		return BM_ENOMEM;
	snprintf(length, sizeof(length), "%zu", picture.len);
	snprintf(pixels, sizeof(pixels), "%u", side);
	if (file_write_full(fd, picture.data, picture.len) || lseek(fd, 0, SEEK_SET))
		error = BM_ENOMEM;
	else if (!child_run((const char *[]){"biomatch-preview", length, pixels, NULL}, fd,
			    STDERR_FILENO, bmp, len))
		error = BM_EIMGCORRUPT;
	close(fd);
	return error;
}
