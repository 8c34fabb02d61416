/*
 * The cache has a file for each address, and records that say which file answered a request. The
 * cache of the hub's own tools is only read.
 */
#include <glob.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/file.h"
#include "face/pack/pack.h"
#include "session.h"

/* A file in the cache is named by the SHA-256 of its key. */
static char *cache_path(char out[PATH_MAX], const char *key)
{
	char root[PATH_MAX], dir[PATH_MAX], name[HUB_SHA256_LEN];
	uint8_t sum[PACK_SHA256_LEN];

	*out = '\0';
	if (!EVP_Digest(key, strlen(key), sum, NULL, EVP_sha256(), NULL))
		return out;
	bytes_to_hex(sum, sizeof(sum), name);
	return file_join(out, file_join(dir, hub_cache_root(root), "biomatch"), name);
}

static char *cache_locate_file(const struct hub *hub)
{
	char url[HUB_MAX_URL];

	hub_request_url(hub, url);
	return cache_path(hub->file->path, url);
}

static char *cache_locate_record(const struct hub *hub, const char *revision, const char *name,
				 char out[PATH_MAX])
{
	char key[HUB_MAX_URL];

	snprintf(key, sizeof(key), "%s\n%s\n%s\n%s", hub->endpoint, hub->file->repository, revision,
		 name);
	return cache_path(out, key);
}

int hub_cache_open(struct hub *hub)
{
	char *path = cache_locate_file(hub);

	for (char *at = path; *at && (at = strchr(at + 1, '/')); *at = '/') {
		*at = '\0';
		(void)mkdir(path, 0700); /* fopen reports a missing directory */
	}
	hub->to = fopen(path, "ae");
	if (!hub->to || flock(fileno(hub->to), LOCK_EX))
		return hub_fail(hub, BM_EIO, "%s cannot be written: %m; set XDG_CACHE_HOME", path);
	return 0;
}

static int cache_hash(const char *path, char out[HUB_SHA256_LEN])
{
	uint8_t sum[PACK_SHA256_LEN];
	int error = pack_hash_file(path, sum);

	if (!error)
		bytes_to_hex(sum, sizeof(sum), out);
	return error;
}

int hub_cache_digest(const struct hub *hub, char out[HUB_SHA256_LEN])
{
	int error = cache_hash(hub->file->path, out);

	return error ? hub_fail(hub, error, "%s cannot be read: %m", hub->file->path) : 0;
}

void hub_cache_remember(const struct hub *hub, const char *revision)
{
	const struct hub_file *file = hub->file;
	const char *const revisions[] = {revision, file->revision};
	json_t *record = json_pack("{s:s,s:s,s:s,s:s}", "revision", file->revision, "name",
				   file->name, "sha256", file->sha256, "licence", file->licence);
	char *text = json_dumps(record, 0), path[PATH_MAX];
	bool failed = !text;

	/* If a repository has one network, it also answers a request without a file name. */
	for (size_t i = 0; !failed && i < (hub->is_only ? 4 : 2); i++) {
		cache_locate_record(hub, revisions[i % 2], i < 2 ? file->name : "", path);
		failed = file_replace(path, text, strlen(text), 0600) != 0;
	}
	if (failed)
		hub_note(hub, "warning: %s will not be found offline: %m", file->name);
	free(text);
	json_decref(record);
}

/* Returns whether the file has the digest that the caller and the cache expect. */
static bool cache_is_whole(struct hub_file *file, const char *expected)
{
	char found[HUB_SHA256_LEN];

	if (cache_hash(file->path, found) || (*expected && strcmp(found, expected) != 0) ||
	    (*file->sha256 && strcmp(found, file->sha256) != 0))
		return false;
	memcpy(file->sha256, found, sizeof(found));
	return true;
}

static bool cache_find_own(struct hub *hub)
{
	struct hub_file *file = hub->file;
	const char *revision, *name, *sha256, *licence;
	char path[PATH_MAX];
	json_t *record =
		json_load_file(cache_locate_record(hub, file->revision, file->name, path), 0, NULL);
	bool found = !json_unpack(record, "{s:s,s:s,s:s,s:s}", "revision", &revision, "name", &name,
				  "sha256", &sha256, "licence", &licence);

	if (found) {
		snprintf(file->revision, sizeof(file->revision), "%s", revision);
		snprintf(file->name, sizeof(file->name), "%s", name);
		snprintf(file->licence, sizeof(file->licence), "%s", licence);
		cache_locate_file(hub);
		found = cache_is_whole(file, sha256);
	}
	json_decref(record);
	return found;
}

/* Replaces the name of a branch or tag with the commit that the tools have stored for it. */
static void cache_follow_reference(const char *repository, struct hub_file *file)
{
	char refs[PATH_MAX], path[PATH_MAX];
	uint8_t *text;
	size_t len;

	file_join(path, file_join(refs, repository, "refs"), file->revision);
	if (file_read(path, sizeof(file->revision), &text, &len))
		return;
	text[strcspn((char *)text, "\n")] = '\0';
	(void)hub_copy((char *)text, HUB_HEX, file->revision, sizeof(file->revision));
	free(text);
}

/* Sets the file's name if the snapshot has exactly one network. */
static bool cache_choose(const char *snapshot, struct hub_file *file)
{
	char plain[2 * PATH_MAX] = "", *to = plain, pattern[PATH_MAX];
	glob_t found = {0};
	bool chosen;

	for (const char *from = snapshot; *from; *to++ = *from++) {
		if (strchr("*?[{},\\", *from))
			*to++ = '\\';
	}
	chosen = !glob(file_join(pattern, plain, "{,*/,*/*/}*.onnx"), GLOB_BRACE, NULL, &found) &&
		 found.gl_pathc == 1;
	if (chosen)
		snprintf(file->name, sizeof(file->name), "%s",
			 found.gl_pathv[0] + strlen(snapshot) + 1);
	globfree(&found);
	return chosen && hub_is_name(file->name);
}

/* The tools keep models--OWNER--NAME/snapshots/COMMIT/FILE, a link to a blob named by its digest.
 */
static bool cache_find_of_tools(struct hub_file *file)
{
	const char *root = hub_getenv("HF_HUB_CACHE") ?: hub_getenv("HUGGINGFACE_HUB_CACHE");
	const int owner = (int)strcspn(file->repository, "/");
	char dir[PATH_MAX], name[PATH_MAX], repository[PATH_MAX], snapshot[PATH_MAX];
	char expected[HUB_SHA256_LEN] = "";

	snprintf(name, sizeof(name), "models--%.*s--%s", owner, file->repository,
		 basename(file->repository));
	file_join(repository, root ?: hub_cache_of_tools(dir, "hub"), name);
	cache_follow_reference(repository, file);
	file_join(snapshot, file_join(dir, repository, "snapshots"), file->revision);
	if ((!*file->name && !cache_choose(snapshot, file)) ||
	    !realpath(file_join(file->path, snapshot, file->name), name))
		return false;
	if (strlen(basename(name)) == HUB_SHA256_LEN - 1)
		(void)hub_copy(basename(name), HUB_HEX, expected, sizeof(expected));
	return cache_is_whole(file, expected);
}

bool hub_cache_find(struct hub *hub)
{
	const struct hub_file asked = *hub->file;

	if (cache_find_own(hub))
		return true;
	*hub->file = asked;
	if (cache_find_of_tools(hub->file))
		return true;
	*hub->file = asked;
	return false;
}
