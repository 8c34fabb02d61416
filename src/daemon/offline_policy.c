#include "offline_policy.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "candidate.h"
#include "kept_policy.h"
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

static int offline_refuse_one_person(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	struct offline_policy stored = {0};
	const int error =
		daemon_has_two_persons(conf) ? offline_read_policy(conf, &stored, message) : 0;

	free(stored.text);
	if (error || !stored.number)
		return error;
	snprintf(message, DAEMON_MESSAGE_LEN, RELOAD_TWO_PERSONS);
	return BM_ECONF;
}

int offline_accept_policy(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	struct offline_store offline = {.message = message};
	struct policy *policy = NULL, *former = NULL;
	const char *dir = conf->store.path;
	struct policy_review review = {0};
	int error = offline_refuse_one_person(conf, message)
			    ?: offline_open_inputs(&offline, conf)
			       ?: daemon_open_policy(conf->policy.file, offline.pack, offline.staged,
						     &policy, message);

	if (error)
		goto out;
	error = kept_policy_open(dir, offline.pack, offline.staged, &former)
			?: policy_review(policy, former, NULL, &review)
			   ?: kept_policy_write(dir, KEPT_POLICY_ACCEPTED, policy_yaml(policy));
	if (error)
		error = offline_fail_file(&offline, error, dir);
	else
		printf("%sVersion %s is accepted. A running daemon loads it within a second, and "
		       "any "
		       "other at its start.\n",
		       review.text, policy_version(policy));
out:
	free(review.text);
	if (former)
		policy_close(former);
	if (policy)
		policy_close(policy);
	offline_close_store(&offline);
	return error;
}
