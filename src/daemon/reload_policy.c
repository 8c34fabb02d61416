/* The part of a reload that reads the policy. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/stamp.h"
#include "candidate.h"
#include "kept_policy.h"
#include "lockout.h"
#include "net/wire/wire.h"
#include "service/roll.h"
#include "service/stored_policy.h"
#include "store/audit/audit.h"
#include "store/writer/writer.h"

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
	snprintf(message, DAEMON_MESSAGE_LEN, RELOAD_TWO_PERSONS);
	return BM_ECONF;
}

int daemon_check_change(const struct conf *conf, const struct reload *reload,
			const struct policy *former, const struct policy *next,
			const struct policy_review *review, char message[DAEMON_MESSAGE_LEN])
{
	for (size_t i = 0; i < reload->n_senders; i++) {
		if (!reload->senders[i].forces &&
		    lockout_check_sender(next, reload->senders[i].uri, message))
			return BM_ECONF;
	}
	if (!reload->n_senders && lockout_check_unasked(conf, former, next, message))
		return BM_ECONF;
	if (review->new_doubts && !reload->confirms) {
		snprintf(message, DAEMON_MESSAGE_LEN, RELOAD_UNCONFIRMED);
		return BM_ECONF;
	}
	return 0;
}

/* The copy only says who may do what, so it needs no pack. */
static int daemon_copy_in_force(const struct daemon *daemon, struct policy **out,
				char message[DAEMON_MESSAGE_LEN])
{
	char *text;
	int error = service_copy_policy(daemon->service, NULL, &text);

	if (!error)
		error = policy_parse(bytes_of_text(text), NULL, out, message);
	free(text);
	return error;
}

static int daemon_review_change(const struct daemon *daemon, const struct reload *reload,
				struct candidate_policy *next, char message[DAEMON_MESSAGE_LEN])
{
	const bool stands_in = daemon_has_two_persons(daemon->conf) && !reload->is_start;
	struct policy *former = NULL;
	int error = service_review_policy(daemon->service, next->loaded, &next->review);

	next->is_accepted =
		!stands_in && kept_policy_is_accepted(daemon->conf->store.path, next->loaded);
	if (error || next->is_accepted)
		return error;
	if (!reload->n_senders)
		error = daemon_copy_in_force(daemon, &former, message);
	if (!error)
		error = daemon_check_change(daemon->conf, reload, former, next->loaded,
					    &next->review, message);
	if (former)
		policy_close(former);
	if (error || !stands_in)
		return error;
	return service_check_policy_file(daemon->service, next->loaded, &next->stands_in_for,
					 message);
}

int reload_load_policy(const struct daemon *daemon, struct candidate *candidate,
		       struct service_reloaded *out)
{
	const char *file = daemon->conf->policy.file;
	struct candidate_policy *next = &candidate->policy;
	int error;

	next->stamp = stamp_of_path(file);
	if (daemon_has_two_persons(daemon->conf) && !candidate->reload->is_start &&
	    !service_wants_policy_file(daemon->service))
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

/*
 * If the disk has no room for the text, the former text is removed: an urgent change must not wait,
 * and no start may bring back the rights that it took away. Each tick then tries again. Returns an
 * error only if the former text is still there.
 */
static int daemon_write_policy(struct daemon *daemon, const char *text)
{
	const char *dir = daemon->conf->store.path;
	int error;

	if (daemon->kept.text && !strcmp(daemon->kept.text, text))
		return 0;
	error = kept_policy_write(dir, KEPT_POLICY_IN_FORCE, text);
	if (error && !daemon->kept.has_failed)
		log_warning("policy_not_kept", "directory=%s error=%s", dir, strerror(errno));
	daemon->kept.has_failed = error;
	free(daemon->kept.text);
	daemon->kept.text = error ? NULL : strdup(text);
	return error ? kept_policy_remove(dir, KEPT_POLICY_IN_FORCE) : 0;
}

void daemon_save_policy(struct daemon *daemon)
{
	char *text;

	/* The next tick repeats whatever fails here. */
	if (!service_copy_policy(daemon->service, daemon->kept.text, &text) && text)
		(void)daemon_write_policy(daemon, text);
	free(text);
}

/* The main thread waits for the writer, and has to notify the watchdog in time. */
#define ACCEPTANCE_WAIT_NS (10 * CLOCK_NS_PER_SEC)

struct acceptance {
	struct writer_job job;
	const struct policy *policy;
};

static int acceptance_apply(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	const struct policy *policy = ((struct acceptance *)job)->policy;
	Google__Protobuf__Timestamp now = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	char *reason = (char *)(uintptr_t)bm_error_reason(BM_EPOLICYFILE);
	uint8_t digest[AUDIT_HASH_LEN];
	ProtobufCBinaryData input = {sizeof(digest), digest};
	struct audit_receipt receipt;

	(void)store;
	wire_set_time(&now, clock_wall_ms());
	entry.time = &now;
	entry.operation = (char *)(uintptr_t) "policy";
	entry.outcome = (char *)(uintptr_t) "DONE";
	entry.policy_version = (char *)(uintptr_t)policy_version(policy);
	entry.reasons = &reason;
	entry.inputs = &input;
	entry.n_reasons = entry.n_inputs = 1;
	return audit_hash(bytes_of_text(policy_yaml(policy)), digest)
		       ?: audit_append(txn, &entry, &receipt);
}

/* No certificate has asked for this policy, so it comes into force only after its audit entry. */
static int daemon_audit_acceptance(struct daemon *daemon, const struct policy *policy,
				   char message[DAEMON_MESSAGE_LEN])
{
	struct acceptance acceptance = {.job = {.apply = acceptance_apply}, .policy = policy};
	int error;

	acceptance.job.deadline_ns = clock_monotonic_ns() + ACCEPTANCE_WAIT_NS;
	error = writer_run(daemon->writer, &acceptance.job);
	if (error)
		snprintf(message, DAEMON_MESSAGE_LEN,
			 "it is accepted, but the audit log cannot record that: %s; mend that, and "
			 "reload or restart",
			 bm_error_text(error));
	return error;
}

/* A confirmation lasts through later changes that add no doubt. */
static int daemon_take_policy(struct daemon *daemon, const struct reload *reload,
			      struct candidate_policy *next, char message[DAEMON_MESSAGE_LEN])
{
	const bool is_confirmed =
		reload->confirms || next->is_accepted ||
		(!next->review.new_doubts && service_policy_is_confirmed(daemon->service));
	char warning[DAEMON_MESSAGE_LEN];
	int error = next->is_accepted ? daemon_audit_acceptance(daemon, next->loaded, message) : 0;

	if (error)
		return error;
	error = daemon_write_policy(daemon, policy_yaml(next->loaded));
	if (error) {
		snprintf(message, DAEMON_MESSAGE_LEN,
			 "%s/" KEPT_POLICY_IN_FORCE ": %s; a restart could undo this change, so "
			 "make that directory writable, and reload",
			 daemon->conf->store.path, strerror(errno));
		return error;
	}
	if (lockout_check_local(daemon->conf, next->loaded, warning))
		log_warning("policy_locks_out", "message=%s", warning);
	if (next->stands_in_for) {
		error = service_use_policy_file(daemon->service, next->loaded, next->stands_in_for,
						message);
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
	/* An acceptance outlasts a refusal: the file may need a restart with other options. */
	if (!verdict && !next->is_ignored &&
	    kept_policy_remove(daemon->conf->store.path, KEPT_POLICY_ACCEPTED))
		log_warning("acceptance_not_removed", "error=%s", strerror(errno));
	/* Under two persons, the alert ends when a version is in use, whatever the file has. */
	if (!daemon_has_two_persons(daemon->conf))
		atomic_store(&daemon->ops.policy_refused, verdict != 0);
	service_note_reload(daemon->service, false);
	return verdict;
}
