#include "local.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/installed.h"
#include "base/spawning.h"

#define LOCAL_MISSING "%s is not installed beside %s/"

const char *local_config(const struct options *options)
{
	return options->config ? options->config : LOCAL_CONFIG;
}

const struct yaml_value *local_option(const struct yaml_tree *config, const char *section,
				      const char *name)
{
	const struct yaml_value *v = yaml_find(yaml_find(yaml_tree_root(config), section), name);

	return v && v->text ? v : NULL;
}

const char *local_next_line(const char *text)
{
	text += strcspn(text, "\n");
	return *text ? text + 1 : text;
}

const char *local_quote(const char *text, char out[PATH_MAX])
{
	char *to = out;

	if (*text && !strpbrk(text, " \t\n!\"#$&'()*;<>?[\\]^`{|}~"))
		return text;
	*to++ = '\'';
	for (; *text && to < out + PATH_MAX - 6; text++) {
		if (*text == '\'')
			to = stpcpy(to, "'\\'");
		*to++ = *text;
	}
	memcpy(to, "'", 2);
	return out;
}

int local_rewrite(const char *path, const char *text)
{
	char target[PATH_MAX];
	struct stat st;

	if (!realpath(path, target) || stat(target, &st) ||
	    file_replace(target, text, strlen(text), st.st_mode & 0777))
		return BM_EIO;
	return !geteuid() && chown(target, st.st_uid, st.st_gid) ? BM_EIO : 0;
}

bool local_find(const char *name, char path[PATH_MAX])
{
	if (installed_find_program(name, path))
		return true;
	fprintf(stderr, LOCAL_MISSING "\n", name, path);
	return false;
}

void local_exec(const char *name, const char *const argv[])
{
	char path[PATH_MAX];

	if (!local_find(name, path))
		return;
	execv(path, (char *const *)(uintptr_t)argv);
	fprintf(stderr, "%s cannot be run: %m\n", path);
}

bool local_run(const char *const argv[])
{
	const struct spawn how = {
		.argv = argv, .fds = {SPAWN_SAME, SPAWN_NULL, SPAWN_NULL}, .n_fds = 3};

	fflush(stdout);
	return !spawn_wait(spawn_start(&how, NULL));
}

/* Whether a process is a daemon, and not a command that has the store open. */
static bool local_is_daemon(long pid)
{
	char path[64], name[32] = "";
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%ld/comm", pid);
	file = fopen(path, "re");
	if (!file)
		return false;
	if (!fgets(name, sizeof(name), file))
		*name = '\0';
	fclose(file);
	return !strcmp(name, "biomatchd\n");
}

pid_t local_daemon(const char *store)
{
	char path[PATH_MAX], line[256];
	unsigned long long inode;
	struct stat lock;
	long pid, found = 0;
	FILE *locks;

	snprintf(path, sizeof(path), "%s/daemon.lock", store);
	if (stat(path, &lock))
		return 0;
	locks = fopen("/proc/locks", "re");
	/* "1: FLOCK  ADVISORY  WRITE 1234 fd:01:131073 0 EOF" */
	while (locks && !found && fgets(line, sizeof(line), locks)) {
		if (sscanf(line, "%*s FLOCK %*s %*s %ld %*[^:]:%*[^:]:%llu", &pid, &inode) == 2 &&
		    inode == lock.st_ino && local_is_daemon(pid))
			found = pid;
	}
	if (locks)
		fclose(locks);
	return (pid_t)found;
}

/* Keeps the last line that is not empty, with the indented lines that continue it. */
static void local_read_last_line(FILE *from, local_on_line *on_line, void *ctx,
				 char message[LOCAL_MESSAGE])
{
	char line[LOCAL_MESSAGE];

	while (fgets(line, sizeof(line), from)) {
		const size_t len = strcspn(line, "\n"), at = *line == ' ' ? strlen(message) + 1 : 0;

		line[len] = '\0';
		if (on_line)
			on_line(ctx, line);
		if (!len || at + len >= LOCAL_MESSAGE)
			continue;
		if (at)
			message[at - 1] = '\n';
		memcpy(message + at, line, len + 1);
	}
}

static bool local_run_daemon(const char *option, const char *config, local_on_line *on_line,
			     void *ctx, char message[LOCAL_MESSAGE])
{
	const char *const argv[] = {"biomatchd", option, "--config", config, NULL};
	char path[PATH_MAX];
	const struct spawn how = {.argv = argv,
				  .path = path,
				  .fds = {SPAWN_SAME, SPAWN_PIPE, SPAWN_PIPE},
				  .n_fds = 3};
	int output;
	FILE *from;
	pid_t pid;

	if (!installed_find_program(argv[0], path)) {
		snprintf(message, LOCAL_MESSAGE, LOCAL_MISSING, argv[0], path);
		return false;
	}
	snprintf(message, LOCAL_MESSAGE, "biomatchd %s: cannot be run", option);
	fflush(stdout);
	pid = spawn_start(&how, &output);
	if (pid < 0)
		return false;
	from = fdopen(output, "r");
	if (from) {
		local_read_last_line(from, on_line, ctx, message);
		fclose(from);
	} else {
		close(output);
	}
	return !spawn_wait(pid);
}

bool local_ask_daemon(const char *option, const char *config, char message[LOCAL_MESSAGE])
{
	return local_run_daemon(option, config, NULL, NULL, message);
}

bool local_check_lines(const char *config, local_on_line *on_line, void *ctx,
		       char message[LOCAL_MESSAGE])
{
	return local_run_daemon("--check-config", config, on_line, ctx, message);
}

bool local_check(const char *config, char message[LOCAL_MESSAGE])
{
	return local_check_lines(config, NULL, NULL, message);
}
