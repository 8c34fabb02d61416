/*
 * The steps of a download. The revision is resolved to a commit first, so a download that is
 * resumed later continues the same file.
 */
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "session.h"

#define HUB_DEFAULT "https://huggingface.co"
#define HUB_MAIN    "main"
#define HUB_WORD    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-+"

static const char *hub_text(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key));
}

/* Returns the name of a file in the description, or "" if it is not usable. */
static const char *hub_name_of(const struct hub *hub, const json_t *entry)
{
	const char *name = hub_text(entry, "rfilename");

	return name && strlen(name) < sizeof(hub->file->name) && hub_is_name(name) ? name : "";
}

static bool hub_is_network(const char *name)
{
	return !fnmatch("*.onnx", name, 0);
}

static int hub_list_networks(const struct hub *hub, const json_t *entries)
{
	const struct hub_file *file = hub->file;

	hub_fail(hub, 0, "%s has %s%s; name one of these:", file->repository,
		 *file->name ? "no " : "several networks", file->name);
	for (size_t i = 0; i < json_array_size(entries); i++) {
		const char *name = hub_name_of(hub, json_array_get(entries, i));
		const size_t len = strlen(hub->message);

		if (hub_is_network(name))
			snprintf(hub->message + len, HUB_MESSAGE_LEN - len, "\n  %s:%s",
				 file->repository, name);
	}
	return BM_EINVAL;
}

/* Chooses the file that was asked for, or the only network. */
static int hub_choose(struct hub *hub, const json_t *entries)
{
	struct hub_file *file = hub->file;
	const json_t *chosen = NULL;
	size_t networks = 0;

	for (size_t i = 0; i < json_array_size(entries); i++) {
		const char *name = hub_name_of(hub, json_array_get(entries, i));

		networks += hub_is_network(name);
		if (*file->name ? !strcmp(name, file->name) : hub_is_network(name))
			chosen = json_array_get(entries, i);
	}
	if (!networks)
		return hub_fail(hub, BM_EINVAL,
				"%s has no .onnx file; export the recogniser to ONNX",
				file->repository);
	if (!chosen || (!*file->name && networks > 1))
		return hub_list_networks(hub, entries);
	snprintf(file->name, sizeof(file->name), "%s", hub_name_of(hub, chosen));
	hub->is_only = networks == 1 && hub_is_network(file->name);
	(void)hub_copy(hub_text(json_object_get(chosen, "lfs"), "sha256"), HUB_HEX, hub->stated,
		       sizeof(hub->stated));
	return 0;
}

static int hub_resolve(struct hub *hub)
{
	struct hub_file *file = hub->file;
	json_t *info = NULL;
	int error = hub_request_info(hub, &info);

	if (error && hub->is_refused && *file->sha256 && strcmp(file->revision, HUB_MAIN) != 0) {
		strcpy(file->revision, HUB_MAIN);
		error = hub_request_info(hub, &info);
	}
	if (!error &&
	    !hub_copy(hub_text(info, "sha"), HUB_HEX, file->revision, sizeof(file->revision))) {
		hub->is_down = true;
		error = hub_fail(
			hub, BM_ENET,
			"the answer is not that of a model hub; check HF_ENDPOINT and https_proxy");
	}
	if (!error)
		error = hub_choose(hub, json_object_get(info, "siblings"));
	(void)hub_copy(hub_text(json_object_get(info, "cardData"), "license"), HUB_WORD,
		       file->licence, sizeof(file->licence));
	json_decref(info);
	return error;
}

static int hub_verify(struct hub *hub)
{
	struct hub_file *file = hub->file;
	char found[HUB_SHA256_LEN];
	int error = hub_cache_digest(hub, found);

	if (error)
		return error;
	if (*hub->stated && strcmp(found, hub->stated) != 0)
		error = hub_fail(hub, BM_ENET,
				 "the download is damaged: its SHA-256 is %s, the hub's is %s; run "
				 "the command again",
				 found, hub->stated);
	else if (*file->sha256 && strcmp(found, file->sha256) != 0)
		error = hub_fail(hub, BM_EINVAL,
				 "the download's SHA-256 is %s, the recipe's is %s; if you trust "
				 "the new file, name it: --recogniser=%s:%s",
				 found, file->sha256, file->repository, file->name);
	if (!error)
		memcpy(file->sha256, found, sizeof(found));
	else if (unlink(file->path))
		hub_note(hub, "warning: %s cannot be removed: %m", file->path);
	return error;
}

static int hub_transfer(struct hub *hub, const char *revision)
{
	char cached[HUB_SHA256_LEN] = "";
	int error = hub_cache_open(hub) ?: hub_cache_digest(hub, cached);

	if (!error && !*hub->stated)
		error = hub_request_digest(hub);
	if (!error && strcmp(cached, hub->stated) != 0)
		error = hub_is_set("HF_HUB_OFFLINE")
				? hub_fail(hub, BM_ENET,
					   "HF_HUB_OFFLINE is set, and no cache has %s",
					   hub->file->name)
				: hub_request_rest(hub);
	if (!error)
		error = hub_verify(hub);
	if (!error && !hub->is_folder)
		hub_cache_remember(hub, revision);
	if (hub->to)
		fclose(hub->to);
	return error;
}

/* If the hub is down, a cached file is used. A hub's refusal is final. */
static int hub_ask(struct hub *hub)
{
	const struct hub_file asked = *hub->file;
	int error;

	if (curl_global_init(CURL_GLOBAL_DEFAULT))
		return BM_ENOMEM;
	error = hub_request_open(hub);
	if (!error && !hub->is_folder)
		error = hub_resolve(hub);
	if (!error)
		error = hub_transfer(hub, asked.revision);
	curl_easy_cleanup(hub->curl);
	curl_global_cleanup();
	if (!error || !hub->is_down)
		return error;
	*hub->file = asked;
	if (!hub_cache_find(hub))
		return error;
	hub_note(hub, "warning: %.*s; the cached file is used", (int)strcspn(hub->message, ";"),
		 hub->message);
	return 0;
}

static bool hub_find_by_digest(struct hub *hub)
{
	const struct hub_file asked = *hub->file;

	if (hub_cache_find(hub))
		return true;
	strcpy(hub->file->revision, HUB_MAIN);
	if (hub_cache_find(hub))
		return true;
	*hub->file = asked;
	return false;
}

static void hub_begin(struct hub *hub, const char *endpoint)
{
	snprintf(hub->message, HUB_MESSAGE_LEN, "out of memory");
	snprintf(hub->endpoint, sizeof(hub->endpoint), "%s", endpoint);
	for (size_t n = strlen(hub->endpoint); n && hub->endpoint[n - 1] == '/';)
		hub->endpoint[--n] = '\0';
	*hub->file->path = '\0';
}

int hub_download_from(const char *folder, struct hub_file *file, const struct hub_options *options,
		      char message[HUB_MESSAGE_LEN])
{
	struct hub hub = {.file = file,
			  .options = options,
			  .message = message,
			  .is_folder = true,
			  .max = HUB_MAX_FILE};

	hub_begin(&hub, folder);
	memcpy(hub.stated, file->sha256, sizeof(hub.stated));
	return hub_ask(&hub);
}

int hub_download(struct hub_file *file, const struct hub_options *options,
		 char message[HUB_MESSAGE_LEN])
{
	struct hub hub = {.file = file, .options = options, .message = message};

	hub_begin(&hub, hub_getenv("HF_ENDPOINT") ?: HUB_DEFAULT);
	if (!*file->revision)
		strcpy(file->revision, HUB_MAIN);
	if (!hub_is_name(file->revision) || (*file->name && !hub_is_name(file->name)))
		return hub_fail(&hub, BM_EINVAL,
				"the revision or the file's name has a control character, or a "
				"part that is empty, \".\" or \"..\"; correct it");
	if (*file->sha256 && hub_find_by_digest(&hub))
		return 0;
	if (!hub_is_set("HF_HUB_OFFLINE"))
		return hub_ask(&hub);
	if (hub_cache_find(&hub))
		return 0;
	return hub_fail(&hub, BM_ENET,
			"HF_HUB_OFFLINE is set, and no cache has %s@%s%s%s; unset it, or name a "
			"local file",
			file->repository, file->revision, *file->name ? ":" : "", file->name);
}
