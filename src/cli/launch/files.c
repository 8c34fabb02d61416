/* The files that a private daemon needs: its folder, its keys and its model pack. */
#include <errno.h>
#include <ftw.h>
#include <stdarg.h>
#include <unistd.h>

#include "base/file.h"
#include "launch.h"

int launch_make_folder(const char *pattern, char out[PATH_MAX])
{
	const char *tmp = getenv("TMPDIR");
	char parent[PATH_MAX];

	if (realpath(tmp && *tmp ? tmp : "/tmp", parent) &&
	    mkdtemp(file_join(out, parent, pattern)))
		return 0;
	*out = '\0';
	return launch_fail("a temporary folder cannot be made: %m; set TMPDIR");
}

static int launch_remove_entry(const char *path, const struct stat *st, int kind, struct FTW *at)
{
	(void)st;
	(void)kind;
	(void)at;
	return remove(path);
}

bool launch_remove(const char *path)
{
	return !nftw(path, launch_remove_entry, 8, FTW_DEPTH | FTW_PHYS) || errno == ENOENT;
}

int launch_make_keys(void)
{
	static const struct {
		const char *file, *argv[10];
	} keys[] = {
		{"ca.pem", {"biomatch", "cert", "ca", "ca", LAUNCH_DAYS}},
		{"server.pem",
		 {"biomatch", "cert", "server", "ca", "server", "localhost", LAUNCH_HOST,
		  LAUNCH_DAYS}},
		{"lane.pem",
		 {"biomatch", "cert", "endpoint", "ca", "lane", "biomatch://trial/desk/trial/1",
		  LAUNCH_DAYS}},
		{"audit.pem", {"biomatch", "cert", "audit", "audit"}},
		{"store.key", {"biomatch", "cert", "key", "store.key"}},
	};
	char line[PATH_MAX];

	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
		if (access(keys[i].file, F_OK) && !child_ask(keys[i].argv, line))
			return launch_fail("%s cannot be made", keys[i].file);
	}
	return 0;
}

/* line gets the pack's directory, or why the default pack is not available. */
static bool launch_ask_packs(const char *name, const char *source, char line[PATH_MAX])
{
	const char *argv[7] = {"biomatch-packs", "--into=packs"};
	size_t n = 2;

	if (source) {
		argv[n++] = "--source";
		argv[n++] = source;
	}
	argv[n++] = name ? "--" : "--default";
	argv[n] = name;
	return child_ask(argv, line);
}

int launch_fetch_pack(const char *name, const char *source, char dir[PATH_MAX])
{
	bool fetched = launch_ask_packs(name, name ? NULL : source, dir);

	if (!fetched && !name) {
		launch_say("%s", dir);
		fetched = launch_ask_packs("faceplugin", NULL, dir);
	}
	if (!fetched)
		return launch_fail("there is no model pack to use; 'biomatch packs' lists them");
	return 0;
}

int launch_write(const char *name, const char *format, ...)
{
	va_list arguments;
	int len, error = 0;
	char *text;

	va_start(arguments, format);
	len = vasprintf(&text, format, arguments);
	va_end(arguments);
	if (len < 0)
		return launch_fail("out of memory");
	if (file_replace(name, text, (size_t)len, 0600))
		error = launch_fail("%s cannot be written: %m", name);
	free(text);
	return error;
}
