/* --fsck, and the checks of the store for --check-config. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "choice.h"
#include "face/pack/pack.h"
#include "kept_policy.h"
#include "offline_store.h"
#include "outgrown.h"
#include "policy/review.h"
#include "process.h"
#include "progress.h"
#include "reload.h"
#include "service/service.h"
#include "service/stored_policy.h"
#include "store/changes/changes.h"
#include "store/dump/dump.h"
#include "store/fsck/fsck.h"
#include "store/gallery/gallery.h"
#include "store/gallery/models.h"

int offline_check(struct offline_store *offline, const char *dir)
{
	struct fsck fsck = {.trust = offline->trust,
			    .report = progress_report,
			    .is_for_copy = !offline->checks_all_pages};
	struct progress progress = {.step = "checking the store",
				    .db = offline->live ? offline->db : NULL};
	int error;

	progress_begin(&progress);
	error = fsck_store(offline->store, offline->keys, &fsck);
	progress_end(&progress);
	offline->faults = fsck.faults;
	offline->entries = fsck.entries;
	if (error || offline->salvage ||
	    !(offline->is_for_dump ? fsck.gallery_faults : fsck.faults))
		return offline_fail(offline, error, dir);
	if (fsck.has_leak && fsck.faults == 1)
		snprintf(offline->message, DAEMON_MESSAGE_LEN,
			 "%.300s: table free lacks pages, which may hold erased data; all records "
			 "are intact, so make a --backup and --restore it",
			 dir);
	else
		snprintf(offline->message, DAEMON_MESSAGE_LEN,
			 "%.300s: a stored record fails its checksum (%" PRIu64
			 " fault%s); --mend mends a store, and with --salvage a backup, restore or "
			 "dump carries what is intact",
			 dir, fsck.faults, fsck.faults == 1 ? "" : "s");
	return BM_ECORRUPT;
}

int offline_check_dir(const struct conf *conf, const char *dir, bool salvage, char *message,
		      uint64_t *entries)
{
	struct offline_store offline = {.message = message, .salvage = salvage};
	int error = offline_open_snapshot(&offline, conf, dir);

	if (!error)
		error = offline_check(&offline, dir);
	*entries = offline.entries;
	offline_close_store(&offline);
	return error;
}

static int offline_find_unfit(struct offline_store *offline, const char *dir)
{
	struct gallery_info info;
	int error = models_find_unfit(offline->store, &info);

	if (error)
		return error == BM_ENOGALLERY ? 0 : offline_fail(offline, error, dir);
	if (strcmp(info.model, offline->pack->model) != 0)
		return choice_advise(&info, offline->message);
	snprintf(offline->message, DAEMON_MESSAGE_LEN,
		 "face.pack: gallery %s holds templates of model %s, which %s cannot read; use the "
		 "pack that made them, or enrol anew",
		 info.name, info.model, offline->pack->model);
	return BM_EMODEL;
}

static int offline_read_serving(struct gallery_store *store, uint8_t digest[PACK_SHA256_LEN])
{
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(store, &snapshot);

	if (error)
		return error;
	error = gallery_serving_model(snapshot, digest);
	gallery_snapshot_close(snapshot);
	return error;
}

int offline_judge_policy(struct gallery_store *store, const struct pack *pack,
			 const struct pack *staged, const struct policy *policy,
			 char message[DAEMON_MESSAGE_LEN])
{
	uint8_t digest[PACK_SHA256_LEN];
	struct policy *again;
	int error = offline_read_serving(store, digest);

	if (error)
		return error;
	if (!memcmp(digest, staged->digest, sizeof(digest)))
		pack = staged;
	error = policy_parse(bytes_of_text(policy_yaml(policy)), pack, &again, message);
	if (!error)
		policy_close(again);
	return error;
}

/*
 * With a former policy, this is the review of a start, and `waits` gets its refusal. The doctor
 * knows that line by its words.
 */
static int offline_print_review(struct gallery_store *store, const struct conf *conf,
				const struct policy *former, const struct policy *policy, size_t *n,
				char waits[DAEMON_MESSAGE_LEN])
{
	char why[DAEMON_MESSAGE_LEN];
	struct policy_review review;
	const int error = service_review_under(store, policy, former, &review);

	if (error)
		return error;
	if (former && !kept_policy_is_accepted(conf->store.path, policy) &&
	    daemon_check_change(conf, &(struct reload){0}, former, policy, &review, why))
		snprintf(waits, DAEMON_MESSAGE_LEN,
			 "version %s of the policy stays in force: %.8000s", policy_version(former),
			 why);
	fputs(review.text, stdout);
	free(review.text);
	*n = review.doubts;
	return 0;
}

/* *out is NULL unless a policy with another text was in force. */
static int offline_open_former(struct offline_store *offline, const struct conf *conf,
			       const struct policy *file, struct policy **out)
{
	const int error = kept_policy_open(conf->store.path, offline->pack, offline->staged, out);

	if (*out && !strcmp(policy_yaml(*out), policy_yaml(file))) {
		policy_close(*out);
		*out = NULL;
	}
	return offline_fail(offline, error, conf->store.path);
}

static int offline_try_stored(struct offline_store *offline, const struct stored_policy *stored,
			      const struct pack *pack, const struct policy *former,
			      const struct policy *file)
{
	const bool keeps = former && !strcmp(policy_version(former), stored->version);
	struct policy *policy;
	bool is_file;
	const int error = stored_policy_load(stored, keeps ? former : file, pack, &policy, &is_file,
					     offline->message);

	if (error)
		return error;
	policy_close(policy);
	if (is_file)
		printf("policy: the start uses %s in place of number %" PRIu64
		       ", version %s, whose options this release refuses; two persons have to "
		       "approve it once all daemons are upgraded\n",
		       keeps ? "the former text of policy.file" : "policy.file", stored->number,
		       stored->version);
	else
		printf("policy: the start uses number %" PRIu64
		       ", version %s, from the store, and not policy.file\n",
		       stored->number, stored->version);
	return 0;
}

/* Says which policy the start would use under two persons, or fails as the start would. */
static int offline_check_stored(struct offline_store *offline, const struct conf *conf,
				const struct policy *former, const struct policy *file)
{
	const struct pack *pack = offline->pack;
	uint8_t digest[PACK_SHA256_LEN];
	struct stored_policy stored;
	struct arena arena;
	int error;

	arena_init(&arena, STORED_POLICY_MEMORY);
	error = stored_policy_read(offline->store, &arena, &stored);
	if (!error && offline->staged) {
		error = offline_read_serving(offline->store, digest);
		if (!error && !memcmp(digest, offline->staged->digest, sizeof(digest)))
			pack = offline->staged;
	}
	error = offline_fail(offline, error, conf->store.path);
	if (!error && stored.number)
		error = offline_try_stored(offline, &stored, pack, former, file);
	arena_deinit(&arena);
	return error;
}

int offline_check_models(const struct conf *conf, const struct policy *policy, size_t *doubts,
			 char waits[DAEMON_MESSAGE_LEN], uint8_t serving[PACK_SHA256_LEN],
			 char message[DAEMON_MESSAGE_LEN])
{
	/* --check-upgrade names no program. The upgrade accepts a prepared file. */
	const bool compares = !daemon_has_two_persons(conf) && conf->face.program;
	struct offline_store offline = {.message = message};
	struct policy *former = NULL;
	char path[PATH_MAX];
	bool there;
	int error;

	snprintf(path, sizeof(path), "%s/data.mdb", conf->store.path);
	there = !access(path, F_OK);
	error = there ? offline_open_inputs(&offline, conf) : 0;
	if (!error && process_become_owner(conf->store.path))
		error = offline_fail_file(&offline, BM_EIO, conf->store.path);
	if (!error && there)
		error = offline_open_store(&offline, conf, conf->store.path);
	if (!error && there)
		error = offline_find_unfit(&offline, conf->store.path);
	if (!error && there)
		error = offline_open_former(&offline, conf, policy, &former);
	if (!error && there && daemon_has_two_persons(conf))
		error = offline_check_stored(&offline, conf, former, policy);
	if (!error && there)
		error = offline_fail(&offline, outgrown_print(policy, offline.pack, offline.store),
				     conf->store.path);
	if (!error)
		error = offline_fail(&offline,
				     offline_print_review(offline.store, conf,
							  compares ? former : NULL, policy, doubts,
							  waits),
				     conf->policy.file);
	if (!error && there && offline.staged) {
		error = offline_read_serving(offline.store, serving)
				?: offline_judge_policy(offline.store, offline.pack, offline.staged,
							policy, message);
		if (error != BM_ECONF)
			error = offline_fail(&offline, error, conf->store.path);
	}
	if (former)
		policy_close(former);
	offline_close_store(&offline);
	return error;
}

static int offline_read_trust(const struct offline_trust *files, uint8_t keys[][AUDIT_KEY_LEN],
			      char message[DAEMON_MESSAGE_LEN])
{
	for (size_t i = 0; i < files->n; i++) {
		int error = audit_read_key(files->files[i], keys[i]);

		if (!error)
			continue;
		snprintf(message, DAEMON_MESSAGE_LEN, "%.300s: no Ed25519 public key in PEM",
			 files->files[i]);
		return error;
	}
	return 0;
}

/* What other nodes at the same place print, too. */
static int offline_tell_digest(struct offline_store *offline, const char *dir)
{
	struct changes_place place;
	uint8_t digest[DUMP_SHA256_LEN];
	char text[2 * DUMP_SHA256_LEN + 1];
	int error = dump_digest(offline->store, digest, &place);

	if (error)
		return offline_fail_sorting(offline, error, dir);
	bytes_to_hex(digest, sizeof(digest), text);
	printf("change %" PRIu64 ": %s\n", place.sequence, text);
	return 0;
}

int offline_fsck(const struct conf *conf, const struct offline_trust *files, bool with_digest,
		 char message[DAEMON_MESSAGE_LEN])
{
	uint8_t keys[OFFLINE_MAX_KEYS][AUDIT_KEY_LEN];
	const struct audit_trust trust = {(const uint8_t(*)[AUDIT_KEY_LEN])keys, files->n};
	struct offline_store offline = {
		.message = message, .trust = files->n ? &trust : NULL, .checks_all_pages = true};
	int error = offline_read_trust(files, keys, message);

	if (!error)
		error = offline_open_snapshot(&offline, conf, conf->store.path);
	if (!error)
		error = offline_end_snapshot(&offline, offline_check(&offline, conf->store.path));
	if (!error)
		printf("%s: good, %" PRIu64 " audit entries%s\n", conf->store.path, offline.entries,
		       files->n ? ", signatures judged" : "");
	if (!error && (with_digest || !strcmp(conf->store.log, "postgresql")))
		error = offline_tell_digest(&offline, conf->store.path);
	offline_close_store(&offline);
	return error;
}
