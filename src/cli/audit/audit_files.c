/* Lists the files of an archive, in the order of their entries. */
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "audit.h"

bool archives_is_folder(const char *path)
{
	struct stat file;

	return !stat(path, &file) && S_ISDIR(file.st_mode);
}

bool archives_are_at(const char *path)
{
	struct audit_archive_summary summary;
	struct stat file;
	int error;

	if (stat(path, &file) || !S_ISREG(file.st_mode))
		return archives_is_folder(path);
	error = audit_archive_describe(path, &summary);
	return !error || error == BM_EAUDIT;
}

int archives_fail_file(const struct cli *cli, const char *path, int error)
{
	return audit_failf(cli, EXIT_LOCAL, 0, "cannot read %s: %s", path,
			   error == BM_EIO ? strerror(errno) : bm_error_text(error));
}

/* name is NULL if the path is the file. The list has room for it. */
static int archives_add_archive(const struct cli *cli, const char *path, const char *name,
				struct archives *archives)
{
	struct archive *archive = &archives->at[archives->n];
	int error;

	if (asprintf(&archive->path, "%s%s%s", path, name ? "/" : "", name ? name : "") < 0)
		return archives_fail_file(cli, path, BM_ENOMEM);
	archives->n++;
	error = audit_archive_describe(archive->path, &archive->summary);
	if (error == BM_EINVAL || error == BM_EAUDIT)
		return audit_failf(cli, EXIT_NO, BM_EAUDIT, "%s is %s", archive->path,
				   error == BM_EINVAL
					   ? "not an archive of an audit log"
					   : "cut short or damaged; use another copy of it");
	return error ? archives_fail_file(cli, archive->path, error) : EXIT_DONE;
}

static int archives_has_suffix(const struct dirent *entry)
{
	const char *dot = strrchr(entry->d_name, '.');

	return dot && !strcmp(dot, ARCHIVE_SUFFIX);
}

static int archives_compare(const void *a, const void *b)
{
	const uint64_t x = ((const struct archive *)a)->summary.first;
	const uint64_t y = ((const struct archive *)b)->summary.first;

	return (x > y) - (x < y);
}

int archives_list(const struct cli *cli, const char *path, struct archives *out)
{
	struct dirent **names = NULL;
	const bool is_folder = archives_is_folder(path);
	const int n = is_folder ? scandir(path, &names, archives_has_suffix, NULL) : 0;
	int result = EXIT_DONE;

	*out = (struct archives){0};
	if (n < 0)
		return archives_fail_file(cli, path, BM_EIO);
	out->at = calloc((size_t)n + 1, sizeof(*out->at));
	if (!out->at)
		result = archives_fail_file(cli, path, BM_ENOMEM);
	else if (!is_folder)
		result = archives_add_archive(cli, path, NULL, out);
	for (int i = 0; i < n; i++) {
		if (out->at && !result)
			result = archives_add_archive(cli, path, names[i]->d_name, out);
		free(names[i]);
	}
	free(names);
	if (out->at && !result)
		qsort(out->at, out->n, sizeof(*out->at), archives_compare);
	return result;
}

void archives_free(struct archives *archives)
{
	for (size_t i = 0; i < archives->n; i++)
		free(archives->at[i].path);
	free(archives->at);
}

bool audit_is_stream(const char *path)
{
	struct stat file;

	return !stat(path, &file) && !S_ISREG(file.st_mode) && !S_ISDIR(file.st_mode);
}
