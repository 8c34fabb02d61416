/*
 * Which policy the daemon starts with. The service opens with the policy that was in force, and a
 * changed file then passes the review of a reload, before any call is served.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "base/stamp.h"
#include "kept_policy.h"
#include "policy/review.h"
#include "reload.h"
#include "service/stored_policy.h"

int daemon_open_policy(const char *file, const struct pack *pack, const struct pack *staged,
		       struct policy **out, char message[DAEMON_MESSAGE_LEN])
{
	char other[DAEMON_MESSAGE_LEN];
	const int error = policy_open(file, pack, out, message);

	return error == BM_ECONF && staged ? policy_open(file, staged, out, other) : error;
}

int daemon_read_policies(struct daemon *d, char message[DAEMON_MESSAGE_LEN])
{
	const struct conf *conf = d->conf;
	int error = kept_policy_open(conf->store.path, d->pack, d->staged, &d->former_policy);

	if (error) {
		snprintf(message, DAEMON_MESSAGE_LEN, "%s", bm_error_text(error));
		return error;
	}
	/* After this start's first tick of the clock, a crash would make that text look current. */
	if (timekeeper_is_of_former_release(conf->store.path) &&
	    kept_policy_remove(conf->store.path, KEPT_POLICY_IN_FORCE)) {
		snprintf(message, DAEMON_MESSAGE_LEN, "%s/" KEPT_POLICY_IN_FORCE ": %s",
			 conf->store.path, strerror(errno));
		return BM_EIO;
	}
	d->policy_file = stamp_of_path(conf->policy.file);
	error = daemon_open_policy(conf->policy.file, d->pack, d->staged, &d->policy, message);
	if (!error || error == BM_ENOMEM || !d->former_policy)
		return error;
	/* Otherwise the review logs the fault. */
	if (daemon_has_two_persons(conf))
		policy_log_refusal(message);
	*message = '\0';
	return 0;
}

void daemon_choose_policy(struct daemon *d)
{
	struct policy *const former = d->former_policy;
	bool has_version, stands_in;
	struct stored_policy stored = {0};
	struct arena arena;
	int error;

	if (!former)
		return;
	/* The start writes only a text that differs, so a full disk does not cost the kept one. */
	d->kept.text = strdup(policy_yaml(former));
	if (d->policy && !strcmp(policy_yaml(d->policy), policy_yaml(former)))
		return;
	arena_init(&arena, STORED_POLICY_MEMORY);
	error = daemon_has_two_persons(d->conf) ? stored_policy_read(d->store, &arena, &stored) : 0;
	/* The service reads a version that fails here again, and reports the error. */
	has_version = error || stored.number;
	stands_in = !error && stored.number && !strcmp(policy_version(former), stored.version);
	arena_deinit(&arena);
	/*
	 * A stored version replaces either policy, unless it needs a text that stands in for it.
	 * The text that has stood in so far then stays, whatever the file has by now.
	 */
	if (has_version && !stands_in && d->policy)
		return;
	if (d->policy)
		policy_close(d->policy);
	d->policy = former;
	d->former_policy = NULL;
	d->reviews_policy = !has_version;
}

/* Returns whether some purpose lets a second person approve a version. */
static bool start_can_approve(const struct policy *policy)
{
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(policy, &n);

	for (size_t i = 0; i < n; i++) {
		if (policy_has_operation(&purposes[i], POLICY_APPROVE_POLICY))
			return true;
	}
	return false;
}

int daemon_review_start(struct daemon *d, const struct policy *begun,
			char message[DAEMON_MESSAGE_LEN])
{
	/* A policy that passes the review replaces `begun`, and frees it. */
	const bool can_approve = start_can_approve(begun);

	/* Otherwise the first tick would repeat a refusal. */
	d->kept.accepted = stamp_of_path(PATH_IN(d->conf->store.path, KEPT_POLICY_ACCEPTED));
	if (!daemon_reload_policy(d, &(struct reload){.is_start = true}))
		return 0;
	d->policy_file = 0;
	/* The review has logged the doubts of the file. */
	daemon_log_doubts(d);
	if (!daemon_has_two_persons(d->conf) || can_approve)
		return 0;
	/* The former policy would become the first stored version, and could never be replaced. */
	snprintf(message, DAEMON_MESSAGE_LEN,
		 "policy.file is refused, and the former policy has no operation approve_policy, "
		 "so two persons could never change it; correct the file, or run biomatchd "
		 "--accept-policy if you mean it");
	return BM_ECONF;
}
