#include "draft.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/certs.h"
#include "base/file.h"

#define DRAFT_MAX   ((size_t)16 << 20)
#define DRAFT_BEGIN "-----BEGIN CERTIFICATE-----"
#define DRAFT_END   "-----END CERTIFICATE-----"

bool draft_open(struct draft *draft, const char *path)
{
	uint8_t *data;
	size_t len;

	*draft = (struct draft){0};
	if (!realpath(path, draft->target) || file_read(draft->target, DRAFT_MAX, &data, &len))
		return false;
	draft->text = (char *)data;
	return true;
}

/* The file may hold a private key, too. */
static void draft_set_text(struct draft *draft, char *text)
{
	if (draft->text)
		bytes_discard(draft->text, strlen(draft->text));
	draft->text = text;
}

static bool draft_find(const char *text, const X509 *wanted, const char **begin, const char **end)
{
	for (*end = text;
	     (*begin = strstr(*end, DRAFT_BEGIN)) && (*end = strstr(*begin, DRAFT_END));) {
		X509 *cert = certs_parse_first(*begin);
		const bool is_found = cert && !X509_cmp(cert, wanted);

		X509_free(cert);
		*end += strlen(DRAFT_END);
		*end += strspn(*end, "\r\n");
		if (is_found)
			return true;
	}
	errno = ESTALE;
	return false;
}

bool draft_change(struct draft *draft, const X509 *former, const X509 *next)
{
	const char *begin = strchr(draft->text, '\0'), *end = begin;
	const bool lacks_newline = !former && *draft->text && begin[-1] != '\n';
	char *text, *block = next ? certs_format_one(next) : strdup("");
	const bool done = block && (!former || draft_find(draft->text, former, &begin, &end)) &&
			  asprintf(&text, "%.*s%s%s%s", (int)(begin - draft->text), draft->text,
				   lacks_newline ? "\n" : "", block, end) >= 0;

	free(block);
	if (done)
		draft_set_text(draft, text);
	draft->differs |= done;
	return done;
}

static bool draft_fill(const struct draft *draft, int fd)
{
	const size_t len = strlen(draft->text);

	return !file_write_full(fd, draft->text, len) && !ftruncate(fd, (off_t)len) && !fsync(fd);
}

/* A draft that cannot get the file's owner stands in for a moment, and all have to read it then. */
static bool draft_copy_rights(struct draft *draft, int fd)
{
	struct stat file, own;

	if (stat(draft->target, &file) || fstat(fd, &own))
		return false;
	draft->stands_in = (file.st_uid != own.st_uid || file.st_gid != own.st_gid) &&
			   fchown(fd, file.st_uid, file.st_gid);
	if (draft->stands_in)
		return !strstr(draft->text, "PRIVATE KEY") && !access(draft->target, W_OK) &&
		       !fchmod(fd, 0644);
	return !fchmod(fd, file.st_mode & 0777);
}

bool draft_write(struct draft *draft)
{
	bool done;
	int fd;

	snprintf(draft->path, sizeof(draft->path), "%s.XXXXXX", draft->target);
	fd = mkostemp(draft->path, O_CLOEXEC);
	if (fd < 0) {
		*draft->path = '\0';
		return false;
	}
	done = draft_copy_rights(draft, fd) && draft_fill(draft, fd);
	return !close(fd) && done;
}

/* The timer may not call chown. So the file itself becomes the draft, and gets the new text. */
static bool draft_change_places(const struct draft *draft)
{
	const int fd = open(draft->target, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
	bool done;

	if (fd < 0)
		return false;
	done = !renameat2(AT_FDCWD, draft->path, AT_FDCWD, draft->target, RENAME_EXCHANGE) &&
	       !file_sync_directory(draft->target) && draft_fill(draft, fd);
	return !close(fd) && done;
}

bool draft_commit(struct draft *draft)
{
	if ((draft->stands_in && !draft_change_places(draft)) || rename(draft->path, draft->target))
		return false;
	*draft->path = '\0';
	return !file_sync_directory(draft->target);
}

void draft_close(struct draft *draft)
{
	if (*draft->path)
		unlink(draft->path);
	draft_set_text(draft, NULL);
}
