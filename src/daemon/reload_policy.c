/* The part of a reload that reads the policy. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/stamp.h"
#include "candidate.h"
#include "lockout.h"
#include "service/roll.h"
#include "service/stored_policy.h"

bool daemon_has_two_persons(const struct conf *conf)
{
	return !strcmp(conf->policy.activation, "two_persons");
}

/* Returns all zeros if memory is out. */
static struct policy_review daemon_review_in_force(const struct daemon *daemon)
{
	struct policy_review review;
	const int error = service_review_policy(daemon->service, NULL, &review);

	if (error)
		log_warning("policy_not_reviewed", "reason=%s", bm_error_reason(error));
	return review;
}

void daemon_log_doubts(struct daemon *daemon)
{
	const struct policy_review review = daemon_review_in_force(daemon);

	policy_log_doubts(&review);
	free(review.text);
}

/* Reviews what the file would change if it were proposed. A faulty file has no review. */
static struct policy_review daemon_review_file(const struct daemon *daemon)
{
	char message[DAEMON_MESSAGE_LEN];
	struct policy_review review = {0};
	struct policy *policy;

	if (policy_open(daemon->conf->policy.file, service_pack(daemon->service), &policy, message))
		return review;
	if (service_review_policy(daemon->service, policy, &review))
		review = (struct policy_review){0};
	policy_close(policy);
	return review;
}

/* Two persons decide about the policy, so a changed file is only reviewed. */
static int daemon_ignore_policy(const struct daemon *daemon, struct candidate_policy *next,
				char message[DAEMON_MESSAGE_LEN])
{
	next->is_ignored = true;
	if (next->stamp == daemon->policy_file) {
		next->review = daemon_review_in_force(daemon);
		return 0;
	}
	next->review = daemon_review_file(daemon);
	snprintf(message, DAEMON_MESSAGE_LEN,
		 "two persons decide about the policy (policy.activation); use "
		 "biomatch policy propose");
	return BM_ECONF;
}

static int daemon_review_change(const struct daemon *daemon, const struct reload *reload,
				struct candidate_policy *next, char message[DAEMON_MESSAGE_LEN])
{
	const int error = service_review_policy(daemon->service, next->loaded, &next->review);

	if (error)
		return error;
	/* A signal has no sender to lock out: the same user can undo it with the next signal. */
	for (size_t i = 0; i < reload->n_senders; i++) {
		if (!reload->senders[i].forces &&
		    lockout_check_sender(next->loaded, reload->senders[i].uri, message))
			return BM_ECONF;
	}
	if (next->review.new_doubts && !reload->confirms) {
		snprintf(message, DAEMON_MESSAGE_LEN, RELOAD_UNCONFIRMED);
		return BM_ECONF;
	}
	return daemon_has_two_persons(daemon->conf)
		       ? service_check_policy_file(daemon->service, next->loaded,
						   &next->stands_in_for, message)
		       : 0;
}

int reload_load_policy(const struct daemon *daemon, struct candidate *candidate,
		       struct service_reloaded *out)
{
	const char *file = daemon->conf->policy.file;
	struct candidate_policy *next = &candidate->policy;
	int error;

	next->stamp = stamp_of_path(file);
	if (daemon_has_two_persons(daemon->conf) && !service_wants_policy_file(daemon->service))
		error = daemon_ignore_policy(daemon, next, out->message);
	else
		error = policy_open(file, service_pack(daemon->service), &next->loaded,
				    out->message)
				?: daemon_review_change(daemon, candidate->reload, next,
							out->message);
	out->review = next->review.text;
	if (error && next->loaded) {
		policy_close(next->loaded);
		next->loaded = NULL;
	}
	return error;
}

/* The version in force stays, and a confirmation is about that one. */
static void daemon_keep_policy(struct daemon *daemon, const struct reload *reload, bool has_changed)
{
	const struct policy_review review = daemon_review_in_force(daemon);

	policy_log_doubts(&review);
	if (has_changed)
		log_warning("policy_file_ignored", "file=%s", daemon->conf->policy.file);
	if (review.doubts && reload->confirms)
		service_confirm_policy(daemon->service);
	free(review.text);
}

/* A confirmation lasts through later changes that add no doubt. */
static int daemon_take_policy(struct daemon *daemon, const struct reload *reload,
			      struct candidate_policy *next, char message[DAEMON_MESSAGE_LEN])
{
	const bool is_confirmed =
		reload->confirms ||
		(!next->review.new_doubts && service_policy_is_confirmed(daemon->service));
	char warning[DAEMON_MESSAGE_LEN];

	if (lockout_check_local(daemon->conf, next->loaded, warning))
		log_warning("policy_locks_out", "message=%s", warning);
	if (next->stands_in_for) {
		const int error = service_use_policy_file(daemon->service, next->loaded,
							  next->stands_in_for, message);

		if (error)
			return error;
		daemon->policy_file = next->stamp;
	} else {
		log_notice("policy_taken", "version=%s", policy_version(next->loaded));
		service_set_policy(daemon->service, next->loaded);
		next->loaded = NULL;
	}
	if (next->review.doubts && is_confirmed)
		service_confirm_policy(daemon->service);
	return 0;
}

int reload_commit_policy(struct daemon *daemon, struct candidate *candidate, int verdict,
			 struct service_reloaded *out)
{
	struct candidate_policy *next = &candidate->policy;

	if (next->is_ignored) {
		daemon_keep_policy(daemon, candidate->reload, verdict != 0);
	} else {
		verdict = verdict
				  ?: daemon_take_policy(daemon, candidate->reload, next,
							out->message);
		policy_log_doubts(&next->review);
		if (verdict)
			policy_log_refusal(*out->message ? out->message : bm_error_text(verdict));
	}
	/* Under two persons, the alert ends when a version is in use, whatever the file has. */
	if (!daemon_has_two_persons(daemon->conf))
		atomic_store(&daemon->ops.policy_refused, verdict != 0);
	service_note_reload(daemon->service, false);
	return verdict;
}
