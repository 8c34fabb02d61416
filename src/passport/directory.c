#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "import.h"

/* The names in a directory, as an import writes them. */
struct directory {
	struct dirent **entries;
	int n;
};

static int directory_is_entry(const struct dirent *entry)
{
	return strcmp(entry->d_name, ".") && strcmp(entry->d_name, "..");
}

/* As items are sorted, whatever the locale. */
static int directory_by_name(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

/* "DE-0123456789abcdef" with a suffix. */
static bool directory_is_ours(const char *name)
{
	return strlen(name) >= strlen("DE-0123456789abcdef.pem") && name[2] == '-' &&
	       strspn(name + 3, "0123456789abcdef") == 16 &&
	       !strcmp(name + strlen(name) - 4, ".pem");
}

static void directory_close(struct directory *directory)
{
	for (int i = 0; i < directory->n; i++)
		free(directory->entries[i]);
	if (directory->n >= 0)
		free(directory->entries);
}

/* One that is not there is empty. */
static int directory_open(const char *path, struct directory *out, char *message)
{
	out->n = scandir(path, &out->entries, directory_is_entry, directory_by_name);
	if (out->n < 0 && errno == ENOENT)
		return 0;
	if (out->n < 0)
		return BM_EIO;
	for (int i = 0; i < out->n; i++) {
		if (directory_is_ours(out->entries[i]->d_name))
			continue;
		snprintf(message, CSCA_MESSAGE_LEN,
			 "%.200s holds %.200s, which no import wrote; name a directory for "
			 "imports alone",
			 path, out->entries[i]->d_name);
		directory_close(out);
		return BM_ECONF;
	}
	return 0;
}

static void directory_remove(const char *path)
{
	struct dirent **entries;
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int n = scandir(path, &entries, directory_is_entry, NULL);

	for (int i = 0; i < n; i++) {
		(void)unlinkat(fd, entries[i]->d_name, 0);
		free(entries[i]);
	}
	if (n >= 0)
		free(entries);
	if (fd >= 0)
		close(fd);
	(void)rmdir(path);
}

static int directory_write_item(int directory, const struct import_item *item)
{
	int fd = openat(directory, item->name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	int error = fd < 0 ? BM_EIO : file_write_full(fd, item->pem, item->len);

	if (!error && fchmod(fd, 0644))
		error = BM_EIO;
	if (fd >= 0 && close(fd) && !error)
		error = BM_EIO;
	return error;
}

/* Everything is public, and the service that reads it is another user. */
static int directory_write(const char *path, const struct import_items *items)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC), error = fd < 0 ? BM_EIO : 0;

	for (size_t i = 0; !error && i < items->n; i++)
		error = directory_write_item(fd, &items->all[i]);
	if (!error && (fchmod(fd, 0755) || syncfs(fd)))
		error = BM_EIO;
	if (fd >= 0)
		close(fd);
	return error;
}

static struct csca_country *directory_country(struct csca_report *report, const char country[3])
{
	size_t at = 0;

	while (at < report->n_countries && memcmp(report->countries[at].country, country, 2) < 0)
		at++;
	if (at == report->n_countries || memcmp(report->countries[at].country, country, 2) != 0) {
		memmove(&report->countries[at + 1], &report->countries[at],
			(report->n_countries++ - at) * sizeof(*report->countries));
		report->countries[at] = (struct csca_country){0};
		memcpy(report->countries[at].country, country, 2);
	}
	return &report->countries[at];
}

/* Both are sorted by name, and a name tells the content. */
static int directory_compare(const struct directory *old, const struct import_items *items,
			     struct csca_report *report)
{
	const int n_old = old->n < 0 ? 0 : old->n;
	int at = 0;

	report->countries = calloc(items->n + (size_t)n_old + 1, sizeof(*report->countries));
	if (!report->countries)
		return BM_ENOMEM;
	for (size_t i = 0; i < items->n; i++) {
		const struct import_item *item = &items->all[i];
		struct csca_country *country;

		for (; at < n_old && strcmp(old->entries[at]->d_name, item->name) < 0; at++)
			directory_country(report, old->entries[at]->d_name)->gone++;
		country = directory_country(report, item->name);
		country->certificates += item->kind == IMPORT_CERTIFICATE;
		country->lists += item->kind != IMPORT_CERTIFICATE;
		country->expired += item->expired;
		if (at < n_old && !strcmp(old->entries[at]->d_name, item->name))
			at++;
		else
			country->added++;
	}
	for (; at < n_old; at++)
		directory_country(report, old->entries[at]->d_name)->gone++;
	return 0;
}

static int directory_swap(const char *from, const char *path, bool replaces)
{
	if (renameat2(AT_FDCWD, from, AT_FDCWD, path,
		      replaces ? RENAME_EXCHANGE : RENAME_NOREPLACE))
		return BM_EIO;
	return 0;
}

int directory_replace(const char *path, const struct import_items *items,
		      struct csca_report *report, char message[CSCA_MESSAGE_LEN])
{
	size_t len = strlen(path);
	struct directory old;
	char *fresh;
	int error = directory_open(path, &old, message), reason;

	if (error)
		return error;
	while (len > 1 && path[len - 1] == '/')
		len--;
	if (asprintf(&fresh, "%.*s.XXXXXX", (int)len, path) < 0)
		fresh = NULL;
	error = fresh ? directory_compare(&old, items, report) : BM_ENOMEM;
	if (!error && !mkdtemp(fresh))
		error = BM_EIO;
	if (!error) {
		error = directory_write(fresh, items);
		if (!error)
			error = directory_swap(fresh, path, old.n >= 0);
		reason = errno;
		/* What is there now is the old one, or what was not finished. */
		if (error || old.n >= 0)
			directory_remove(fresh);
		errno = reason;
	}
	directory_close(&old);
	free(fresh);
	return error;
}
