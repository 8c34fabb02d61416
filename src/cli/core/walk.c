#include "walk.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/ascending.h"
#include "base/visited.h"

#define WALK_MAX_DEPTH 16
#define WALK_SORTED    65536

struct walk {
	int (*visit)(void *ctx, const char *file, int fault);
	void *ctx;
	char path[PATH_MAX + NAME_MAX + 1];
	const char *file;                  /* in path */
	struct stat above[WALK_MAX_DEPTH]; /* the folders that are open */
	char **names[WALK_MAX_DEPTH];      /* room for the entries of each */
	struct visited starts; /* the walk's own folder, and those that links have led to */
};

static bool walk_skips(const char *name)
{
	static const char *const litter[] = {"Thumbs.db",
					     "ehthumbs.db",
					     "desktop.ini",
					     "$RECYCLE.BIN",
					     "System Volume Information",
					     "__MACOSX",
					     "Icon\r",
					     "@eaDir",
					     "lost+found"};

	for (size_t i = 0; i < sizeof(litter) / sizeof(litter[0]); i++) {
		if (!strcasecmp(name, litter[i]))
			return true;
	}
	return *name == '.' || !strncmp(name, "~$", 2) || strstr(name, ":Zone.Identifier");
}

/* Reads the next names; returns an errno. */
static int walk_read_names(DIR *dir, char **names, size_t *n)
{
	for (*n = 0; *n < WALK_SORTED;) {
		const struct dirent *entry;

		errno = 0;
		entry = readdir(dir);
		if (!entry)
			return errno;
		if (walk_skips(entry->d_name))
			continue;
		names[*n] = strdup(entry->d_name);
		if (!names[*n])
			return ENOMEM;
		++*n;
	}
	return 0;
}

static int walk_fault(const struct walk *w, int depth, int fault)
{
	errno = fault;
	return depth ? w->visit(w->ctx, w->file, fault) : BM_EIO;
}

static int walk_entry(struct walk *w, int depth);

static int walk_entries(struct walk *w, int depth)
{
	const size_t len = strlen(w->path);
	char **names = w->names[depth];
	DIR *dir = opendir(w->path);
	size_t n = WALK_SORTED;
	int error = 0, fault = 0;

	if (!dir)
		return walk_fault(w, depth, errno);
	while (!error && !fault && n == WALK_SORTED) {
		fault = walk_read_names(dir, names, &n);
		qsort(names, n, sizeof(*names), ascending_text);
		for (size_t i = 0; i < n; i++) {
			snprintf(w->path + len, sizeof(w->path) - len, "/%s", names[i]);
			free(names[i]);
			if (!error)
				error = walk_entry(w, depth + 1);
		}
	}
	closedir(dir);
	w->path[len] = '\0';
	return error || !fault ? error : walk_fault(w, depth, fault);
}

/* Returns whether the folder behind this link is read anyway, on the way down from another. */
static bool walk_reaches(const struct walk *w)
{
	char real[PATH_MAX], *slash;
	struct stat st;

	if (!realpath(w->path, real))
		return false;
	while ((slash = strrchr(real, '/')) && !walk_skips(slash + 1)) {
		*slash = '\0';
		if (!stat(*real ? real : "/", &st) && visited_has(&w->starts, &st))
			return true;
	}
	return false;
}

static int walk_entry(struct walk *w, int depth)
{
	struct stat st;
	const int failed = lstat(w->path, &st);
	const bool is_link = !failed && S_ISLNK(st.st_mode);

	if (failed || (is_link && stat(w->path, &st)))
		return walk_fault(w, depth, errno);
	if (depth && !S_ISDIR(st.st_mode))
		return S_ISREG(st.st_mode) ? w->visit(w->ctx, w->file, 0) : 0;
	if (depth == WALK_MAX_DEPTH)
		return walk_fault(w, depth, ENAMETOOLONG);
	for (int i = 0; i < depth; i++) {
		if (w->above[i].st_dev == st.st_dev && w->above[i].st_ino == st.st_ino)
			return walk_fault(w, depth, ELOOP);
	}
	/* A folder's own name is preferred to a link's, because it may be a subject's id. */
	if (visited_has(&w->starts, &st) || (is_link && walk_reaches(w)))
		return walk_fault(w, depth, WALK_AGAIN);
	if ((is_link || !depth) && visited_add(&w->starts, &st))
		return BM_ENOMEM;
	w->above[depth] = st;
	if (!w->names[depth])
		w->names[depth] = malloc(WALK_SORTED * sizeof(char *));
	return w->names[depth] ? walk_entries(w, depth) : BM_ENOMEM;
}

int walk_folder(const char *path, int (*visit)(void *ctx, const char *file, int fault), void *ctx)
{
	struct walk w = {.visit = visit, .ctx = ctx};
	int error;

	if (snprintf(w.path, PATH_MAX, "%s", path) >= PATH_MAX)
		return walk_fault(&w, 0, ENAMETOOLONG);
	w.file = w.path + strlen(path) + 1;
	error = walk_entry(&w, 0);
	visited_deinit(&w.starts);
	for (int i = 0; i < WALK_MAX_DEPTH; i++)
		free(w.names[i]);
	return error;
}
