#include "pair.h"

#include <errno.h>
#include <stdarg.h>
#include <unistd.h>

#include "base/file.h"

#define PAIR_HEAD offsetof(struct pair, cells)

void pair_skip(struct pair *pair, const char *fault, const char *format, ...)
{
	char text[2 * sizeof(pair->message)];
	va_list args;

	if (*pair->fault)
		return;
	snprintf(pair->fault, sizeof(pair->fault), "%s", fault);
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	text_clean(text, pair->message, sizeof(pair->message));
}

/* A row may have the path of another machine: D:\Logs\may\a.jpg is a.jpg of the folder may. */
static void pair_locate(const char *folder, const char *written, char out[PATH_MAX])
{
	char path[PATH_MAX], name[NAME_MAX + 3];

	snprintf(path, sizeof(path), "/%s", written);
	for (char *p = path; (p = strchr(p, '\\')); p++)
		*p = '/';
	snprintf(name, sizeof(name), "/%s/", basename(folder));
	file_join(out, *written == '/' ? "" : folder, path + 1);
	for (const char *at = path;
	     (at = strcasestr(at, name)) && access(out, F_OK) && errno == ENOENT; at++)
		file_join(out, folder, at + strlen(name));
}

bool pair_read_file(struct pair *pair, const char *folder, size_t cell, struct probe *out)
{
	const char *file = pair->cells[cell];
	char path[PATH_MAX];
	struct stat st;
	int error;

	pair_locate(folder, file, path);
	if (stat(path, &st) ? errno == ENOENT : !S_ISREG(st.st_mode)) {
		pair_skip(
			pair, "FILE_MISSING",
			"there is no file \"%s\"; paths begin at the list's folder, or at --folder",
			file);
		return false;
	}
	error = probe_read(path, out);
	if (error) {
		pair_skip(pair, error == BM_EIO ? "FILE_UNREADABLE" : bm_error_reason(error),
			  "\"%s\": %s", file,
			  error == BM_EIO ? strerror(errno) : bm_error_text(error));
		return false;
	}
	/* An empty frame is a camera's fault, which the daemon judges. */
	if (out->image.data.len || (!out->len && cell != ROSTER_REFERENCE))
		return true;
	pair_skip(pair, out->len ? "FILE_UNREADABLE" : "FILE_EMPTY", "\"%s\" %s", file,
		  out->len ? "is a template; name the picture" : "is empty; copy it again");
	probe_free(out);
	return false;
}

static int pair_sort(struct sorter *sorter, const uint8_t key[SORTER_KEY_LEN],
		     const struct pair *pair)
{
	struct bytes parts[1 + PAIR_CELLS] = {{(const uint8_t *)pair, PAIR_HEAD}};

	for (size_t i = 0; i < PAIR_CELLS; i++) {
		parts[1 + i] = bytes_of_text(pair->cells[i]);
		parts[1 + i].len++;
	}
	return sorter_add(sorter, key, parts, 1 + PAIR_CELLS);
}

/* The key lacks the row's number, so the lots do not depend on the order of the list. */
int pair_sort_by_person(struct sorter *sorter, const struct pair *pair)
{
	uint8_t key[SORTER_KEY_LEN] = {0};

	bytes_put_be64(key, pair->person);
	bytes_put_be64(key + 8, pair->transaction);
	bytes_put_be64(key + 16, words_checksum(pair->cells[ROSTER_FILE]));
	return pair_sort(sorter, key, pair);
}

int pair_sort_by_row(struct sorter *sorter, const struct pair *pair)
{
	uint8_t key[SORTER_KEY_LEN] = {0};

	bytes_put_be64(key, pair->row);
	return pair_sort(sorter, key, pair);
}

void pair_unpack(struct bytes value, struct pair *out)
{
	const char *text = (const char *)value.data + PAIR_HEAD;

	memcpy(out, value.data, PAIR_HEAD);
	for (size_t i = 0; i < PAIR_CELLS; i++, text += strlen(text) + 1)
		out->cells[i] = text;
}

struct pair *pair_copy(struct bytes value, struct arena *arena)
{
	struct pair *pair = arena_alloc(arena, sizeof(*pair) + value.len);

	if (pair)
		pair_unpack((struct bytes){memcpy(pair + 1, value.data, value.len), value.len},
			    pair);
	return pair;
}
