/* Finds models by their digests. Archives are read through tar's output, and never unpacked. */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/memstream.h"
#include "base/spawning.h"
#include "packs.h"

/* Levels of a folder that are searched; enough for the cache of the hub's own tools. */
#define MODELS_DEPTH 6

const struct model *models_missing(const struct models *models)
{
	for (size_t i = 0; i < models->n; i++) {
		if (!models->list[i].data)
			return &models->list[i];
	}
	return NULL;
}

void models_offer(struct models *models, uint8_t *data, size_t len)
{
	uint8_t sum[PACK_SHA256_LEN];
	const bool hashed = data && EVP_Digest(data, len, sum, NULL, EVP_sha256(), NULL);

	for (size_t i = 0; hashed && i < models->n; i++) {
		struct model *model = &models->list[i];

		if (!model->data && !memcmp(sum, model->sha256, sizeof(sum))) {
			model->data = data;
			model->len = len;
			return;
		}
	}
	free(data);
}

static bool models_read_all(int fd, FILE *to)
{
	char block[1 << 16];
	size_t total = 0;
	ssize_t n;

	while ((n = TEMP_FAILURE_RETRY(read(fd, block, sizeof(block)))) > 0) {
		total += (size_t)n;
		if (total > PACKS_MAX_BYTES || fwrite(block, (size_t)n, 1, to) != 1)
			return false;
	}
	return n == 0;
}

uint8_t *models_run(const char *const argv[], int input, size_t *len)
{
	char *text = NULL;
	FILE *to = memstream_open(&text, len);
	const struct spawn how = {.argv = argv, .fds = {input, SPAWN_PIPE, SPAWN_NULL}, .n_fds = 3};
	int output;
	const pid_t pid = to ? spawn_start(&how, &output) : -1;
	bool good = false;

	if (pid > 0) {
		good = models_read_all(output, to);
		close(output);
		good = !spawn_wait(pid) && good;
	}
	if (to && !fclose(to) && good)
		return (uint8_t *)text;
	free(text);
	return NULL;
}

/* Returns the first member of an archive whose name matches, or NULL. */
static uint8_t *models_extract(int archive, const char *pattern, size_t *len)
{
	const char *const argv[] = {"tar",           "-xOf",         "/dev/stdin", "--wildcards",
				    "--no-anchored", "--occurrence", pattern,      NULL};

	return lseek(archive, 0, SEEK_SET) ? NULL : models_run(argv, archive, len);
}

static void models_search_archive(struct models *models, int archive)
{
	for (size_t i = 0; i < models->n; i++) {
		size_t len = 0;
		uint8_t *data = models->list[i].data
					? NULL
					: models_extract(archive, models->list[i].name, &len);

		models_offer(models, data, len);
	}
}

/* An offline bundle has the archive of the base pack inside. */
static void models_search_bundle(struct models *models, const char *path)
{
	const int outer = open(path, O_RDONLY | O_CLOEXEC);
	uint8_t *data = NULL;
	size_t len = 0;
	int inner;

	if (outer < 0)
		return;
	models_search_archive(models, outer);
	if (models_missing(models))
		data = models_extract(outer, "models/*.tgz", &len);
	close(outer);
	inner = data ? memfd_create("archive", MFD_CLOEXEC) : -1;
	if (inner >= 0 && !file_write_full(inner, data, len))
		models_search_archive(models, inner);
	if (inner >= 0)
		close(inner);
	free(data);
}

static bool models_is_archive(const char *name)
{
	return !fnmatch("*.@(tar|tgz|tar.gz|tar.xz|tar.zst)", name, FNM_EXTMATCH);
}

void models_collect(struct models *models, const char *path)
{
	char *const roots[] = {(char *)(uintptr_t)path, NULL};
	FTS *walk = *path ? fts_open(roots, FTS_LOGICAL | FTS_NOCHDIR, NULL) : NULL;
	FTSENT *entry;

	/* The read comes first, because glibc leaks a walk that is closed unread. */
	while (walk && (entry = fts_read(walk)) && models_missing(models)) {
		uint8_t *data;
		size_t len;

		if (entry->fts_level == MODELS_DEPTH)
			(void)fts_set(walk, entry, FTS_SKIP);
		if (entry->fts_info != FTS_F)
			continue;
		if (models_is_archive(entry->fts_name))
			models_search_bundle(models, entry->fts_path);
		else if ((!entry->fts_level ||
			  !fnmatch("*.@(onnx|pth)", entry->fts_name, FNM_EXTMATCH)) &&
			 !file_read(entry->fts_path, PACKS_MAX_BYTES, &data, &len))
			models_offer(models, data, len);
	}
	if (walk)
		fts_close(walk);
}

static int models_make_directories(char *path)
{
	for (char *at = path; *at && (at = strchr(at + 1, '/')); *at = '/') {
		*at = '\0';
		(void)mkdir(path, 0755); /* only the last mkdir reports a failure */
	}
	return mkdir(path, 0755) && errno != EEXIST ? packs_fail_to_write(path) : 0;
}

int models_write(const struct models *models, const char *pack)
{
	char dir[PATH_MAX];
	int error = models_make_directories(file_join(dir, pack, "model"));

	for (size_t i = 0; !error && i < models->n; i++) {
		const struct model *model = &models->list[i];
		const char *path = PATH_IN(dir, model->name);

		if (file_replace(path, model->data, model->len, 0644))
			error = packs_fail_to_write(path);
	}
	return error;
}

void models_deinit(struct models *models)
{
	for (size_t i = 0; i < models->n; i++)
		free(models->list[i].data);
}
