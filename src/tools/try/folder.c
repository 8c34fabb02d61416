/* The trial's private folder, with its keys and its model pack. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/file.h"
#include "base/installed.h"
#include "try.h"

/* This file also marks the folder as a trial's. */
#define FOLDER_LOCK "try.lock"
#define FOLDER_HINT "name another folder, as in 'biomatch try my-trial'"

static int folder_name(const char *given, char path[PATH_MAX])
{
	const char *data = getenv("XDG_DATA_HOME"), *home = getenv("HOME");
	int len;

	if (given)
		len = snprintf(path, PATH_MAX, "%s", given);
	else if (data && *data == '/')
		len = snprintf(path, PATH_MAX, "%s/biomatch/try", data);
	else if (home && *home)
		len = snprintf(path, PATH_MAX, "%s/.local/share/biomatch/try", home);
	else
		return launch_fail("HOME is not set; " FOLDER_HINT);
	if (len <= 0 || len >= PATH_MAX)
		return launch_fail("the folder's name is empty or too long; " FOLDER_HINT);
	return 0;
}

static int folder_make(char *path)
{
	char *slash = path;

	do {
		slash = strchr(slash + 1, '/');
		if (slash)
			*slash = '\0';
		if (mkdir(path, 0700) && errno != EEXIST)
			return launch_fail("%s cannot be made: %m; " FOLDER_HINT, path);
		if (slash)
			*slash = '/';
	} while (slash);
	return 0;
}

static bool folder_is_empty(void)
{
	DIR *dir = opendir(".");
	const struct dirent *entry;
	bool empty = true;

	if (!dir)
		return false;
	while (empty && (entry = readdir(dir)))
		empty = !strcmp(entry->d_name, ".") || !strcmp(entry->d_name, "..");
	closedir(dir);
	return empty;
}

/* The path is printed in programs and in JSON, so it has to be one line of UTF-8. */
static bool folder_is_printable(const char *path)
{
	json_t *text = json_string(path);
	const bool printable = text && !strpbrk(path, "\n\r\033");

	json_decref(text);
	return printable;
}

static int folder_check(const char *path)
{
	struct stat st;

	if (!folder_is_printable(path))
		return launch_fail("the folder's path is not one line of UTF-8; " FOLDER_HINT);
	if (stat(".", &st) || st.st_uid != geteuid())
		return launch_fail("%s belongs to another user; " FOLDER_HINT, path);
	if ((lstat(FOLDER_LOCK, &st) || st.st_uid != geteuid()) && !folder_is_empty())
		return launch_fail(
			"%s has other files in it; name a new folder for the trial's data, "
			"and drop your photographs on the page",
			path);
	if (chmod(".", 0700) || stat(".", &st) || st.st_mode & 077)
		return launch_fail("%s cannot be made private; " FOLDER_HINT, path);
	return 0;
}

/* The descriptor stays open, so the lock ends with the process. */
static int folder_lock(const char *path, bool *is_running)
{
	const int fd = open(FOLDER_LOCK, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	*is_running = fd >= 0 && flock(fd, LOCK_EX | LOCK_NB);
	if (fd < 0 || (*is_running && errno != EWOULDBLOCK))
		return launch_fail("%s cannot be locked: %m; " FOLDER_HINT, path);
	return 0;
}

int folder_enter(struct trial *trial, const char *path, bool *is_running)
{
	char named[PATH_MAX] = "";
	int error = folder_name(path, named) ?: folder_make(named);

	if (error)
		return error;
	if (chdir(named) || !getcwd(trial->folder, sizeof(trial->folder)))
		return launch_fail("%s cannot be entered: %m; " FOLDER_HINT, named);
	return folder_check(trial->folder) ?: folder_lock(trial->folder, is_running);
}

int folder_make_keys(void)
{
	static const char *const desk[] = {"biomatch",
					   "cert",
					   "endpoint",
					   "ca",
					   "desk",
					   "biomatch://trial/desk/officer/1",
					   "--officer=Trial Officer",
					   "--rank=3",
					   LAUNCH_DAYS,
					   NULL};
	const int error = launch_make_keys();
	char line[PATH_MAX];

	if (!error && access("desk.pem", F_OK) && !child_ask(desk, line))
		return launch_fail("desk.pem cannot be made; " FOLDER_HINT);
	return error;
}

int folder_link_tools(void)
{
	char path[PATH_MAX];

	if (child_locate("biomatch", path))
		return BM_EIO;
	if (mkdir("bin", 0700) || symlink(path, "bin/biomatch"))
		return launch_fail("bin/biomatch cannot be made: %m; set TMPDIR");
	if (!installed_find("../share/biomatch", "sample", path) &&
	    !installed_find("..", "samples", path))
		launch_say("The sample photographs are not installed; 'make setup' fetches them.");
	else if (symlink(path, "samples"))
		return launch_fail("the samples cannot be linked: %m; set TMPDIR");
	return 0;
}

/* If the user can have no cache, the download goes through the trial's folder. */
static int folder_fetch_pack(const struct trial *trial, const char *name, const char *source,
			     char dir[PATH_MAX])
{
	const char *home = getenv("HOME") ?: "";

	if (access(home, W_OK) && access(PATH_IN(home, ".cache"), R_OK) &&
	    setenv("XDG_CACHE_HOME", trial->folder, 0))
		return launch_fail("out of memory");
	launch_say("Getting the face models%s ...",
		   trial->policy ? "" : ", for this first start only");
	return launch_fetch_pack(name, source, dir);
}

static int folder_link_pack(const struct trial *trial, const char *name, const char *source)
{
	const char *folder = trial->folder;
	const size_t len = strlen(folder);
	char line[PATH_MAX];
	int error = 0;

	if (name && *name == '/')
		snprintf(line, sizeof(line), "%s", name);
	else
		error = folder_fetch_pack(trial, name, source, line);
	if (error)
		return error;
	/* A relative link lets the folder be moved. */
	if (symlink(!strncmp(line, folder, len) && line[len] == '/' ? line + len + 1 : line,
		    "pack"))
		return launch_fail("%s/pack cannot be made: %m; " FOLDER_HINT, folder);
	return 0;
}

int folder_choose_pack(struct trial *trial, const char *name, const char *source)
{
	char path[PATH_MAX];
	struct stat st;
	int error = lstat("pack", &st) ? folder_link_pack(trial, name, source) : 0;

	if (error)
		return error;
	if (!realpath("pack", path))
		return launch_fail("the pack of %s is gone; " FOLDER_HINT, trial->folder);
	snprintf(trial->pack, sizeof(trial->pack), "%s", basename(path));
	if (name && strcmp(name, path) != 0 &&
	    (strncmp(trial->pack, name, strlen(name)) || trial->pack[strlen(name)] != '-'))
		return launch_fail("%s keeps its pack, %s; " FOLDER_HINT, trial->folder,
				   trial->pack);
	return 0;
}
