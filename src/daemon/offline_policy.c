#include "offline_policy.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "offline_store.h"
#include "service/stored_policy.h"
#include "store/keys/keys.h"

static int offline_policy_copy(struct gallery_store *store, struct offline_policy *out)
{
	struct stored_policy stored;
	struct arena arena;
	int error;

	arena_init(&arena, STORED_POLICY_MEMORY);
	error = stored_policy_read(store, &arena, &stored);
	if (!error && stored.number) {
		*out = (struct offline_policy){strdup(stored.text), stored.number,
					       stored.has_scheduled};
		error = out->text ? 0 : BM_ENOMEM;
	}
	arena_deinit(&arena);
	return error;
}

int offline_read_policy(const struct conf *conf, struct offline_policy *out,
			char message[DAEMON_MESSAGE_LEN])
{
	struct offline_store offline = {.message = message};
	const char *dir = conf->store.path;
	char path[PATH_MAX];
	int error;

	*out = (struct offline_policy){0};
	snprintf(path, sizeof(path), "%s/data.mdb", dir);
	if (access(path, F_OK))
		return errno == ENOENT ? 0 : offline_fail_file(&offline, BM_EIO, path);
	error = offline_fail(&offline, keys_open(conf->store.key, &offline.keys), conf->store.key);
	if (!error)
		error = offline_open_store(&offline, conf, dir);
	if (!error && (error = offline_policy_copy(offline.store, out)))
		error = offline_fail(&offline, error, dir);
	offline_close_store(&offline);
	return error;
}

int offline_print_policy(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	struct offline_store offline = {.message = message};
	struct offline_policy policy;
	int error = offline_read_policy(conf, &policy, message);

	if (error)
		return error;
	if (!policy.text) {
		snprintf(message, DAEMON_MESSAGE_LEN,
			 "%.300s holds no version of the policy; only policy.activation: "
			 "two_persons stores them",
			 conf->store.path);
		return BM_ECONF;
	}
	if (policy.has_scheduled)
		fprintf(stderr,
			"warning: an approved version is scheduled to replace number %" PRIu64 "\n",
			policy.number);
	if (fputs(policy.text, stdout) == EOF || fflush(stdout))
		error = offline_fail_file(&offline, BM_EIO, "standard output");
	free(policy.text);
	return error;
}
