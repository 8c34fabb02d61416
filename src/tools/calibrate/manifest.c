#include <endian.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/file.h"
#include "base/memstream.h"
#include "calibrate.h"

int manifest_write(const char *path, const char *text, size_t len)
{
	int error = file_replace(path, text, len, 0644);

	return error ? complain(error, "%s cannot be written: %m", path) : 0;
}

/* Where a section begins, and where the next one or a comment before it does; NULL for none. */
static char *find_section(char *text, const char *name, char **end)
{
	size_t len = strlen(name);
	char *at = text, *next;

	while (at && (strncmp(at, name, len) || at[len] != ':')) {
		at = strchr(at, '\n');
		at = at ? at + 1 : NULL;
	}
	if (!at)
		return NULL;
	for (next = strchr(at, '\n'); next && strchr(" \n", next[1]) && next[1];)
		next = strchr(next + 1, '\n');
	*end = next ? next + 1 : at + strlen(at);
	return at;
}

static int manifest_replace(const char *pack_dir, const char *section, const char *text, size_t len)
{
	char path[4096], *joined = NULL, *old, *at, *end = NULL;
	size_t old_len, size;
	FILE *memory;
	int error;

	snprintf(path, sizeof(path), "%s/manifest.yaml", pack_dir);
	error = file_read(path, 1 << 20, (uint8_t **)&old, &old_len);
	if (error)
		return complain(error, "%s cannot be read", path);
	at = find_section(old, section, &end);
	if (!at) {
		at = find_section(old, "calibration", &end) ?: old + old_len;
		end = at;
	}
	memory = memstream_open(&joined, &size);
	if (memory) {
		fwrite(old, 1, (size_t)(at - old), memory);
		if (at > old && at[-1] != '\n')
			fputc('\n', memory);
		fwrite(text, 1, len, memory);
		fputs(end, memory);
	}
	error = memory && !fclose(memory) ? version_renew(joined) : BM_ENOMEM;
	if (!error)
		error = manifest_write(path, joined, size);
	free(joined);
	free(old);
	return error;
}

int manifest_begin(struct manifest_section *section)
{
	*section = (struct manifest_section){0};
	section->to = memstream_open(&section->text, &section->len);
	return section->to ? 0 : BM_ENOMEM;
}

int manifest_end(struct manifest_section *section, int error, const char *pack_dir,
		 const char *name)
{
	if (fclose(section->to) && !error)
		error = BM_ENOMEM;
	if (!error)
		error = manifest_replace(pack_dir, name, section->text, section->len);
	free(section->text);
	return error;
}

char *manifest_quote(const char *text, char out[MAX_QUOTED])
{
	char *to = stpcpy(out, "'");

	for (size_t i = 0; i < MAX_TEXT && text[i]; *to++ = text[i++]) {
		if (text[i] == '\'')
			*to++ = '\'';
	}
	strcpy(to, "'");
	return out;
}

/* Base64 in lines that fit a page. */
static int manifest_print_bytes(FILE *to, int indent, const char *name, const void *bytes, size_t n)
{
	char *text = malloc(BASE64_TEXT_SIZE(n));
	size_t len;

	if (!text)
		return BM_ENOMEM;
	len = base64_encode((struct bytes){bytes, n}, BASE64_PADDED, text);
	fprintf(to, "%*s%s: >-\n", indent, "", name);
	for (size_t i = 0; i < len; i += 112)
		fprintf(to, "%*s%.112s\n", indent + 2, "", text + i);
	free(text);
	return 0;
}

int manifest_print_floats(FILE *to, int indent, const char *name, const float *floats, size_t n)
{
	uint32_t *bits = malloc(n * sizeof(*bits));
	int error;

	if (!bits)
		return BM_ENOMEM;
	for (size_t i = 0; i < n; i++) {
		memcpy(&bits[i], &floats[i], sizeof(*bits));
		bits[i] = htole32(bits[i]);
	}
	error = manifest_print_bytes(to, indent, name, bits, n * sizeof(*bits));
	free(bits);
	return error;
}

int manifest_print_vectors(FILE *to, int indent, const char *name, const float *vectors, size_t n,
			   size_t dim)
{
	int8_t *bytes = malloc(n * dim);
	int error;

	if (!bytes)
		return BM_ENOMEM;
	for (size_t i = 0; i < n; i++) {
		const float *from = vectors + i * dim;
		float most = 0;

		for (size_t d = 0; d < dim; d++)
			most = fmaxf(most, fabsf(from[d]));
		for (size_t d = 0; d < dim; d++)
			bytes[i * dim + d] = (int8_t)lroundf(INT8_MAX * from[d] / most);
	}
	error = manifest_print_bytes(to, indent, name, bytes, n * dim);
	free(bytes);
	return error;
}
