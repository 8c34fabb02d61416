/* --fsck, and the checks of the store for --check-config. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "face/pack/pack.h"
#include "offline_store.h"
#include "outgrown.h"
#include "process.h"
#include "store/audit/index.h"
#include "store/changes/changes.h"
#include "store/changes/requests.h"
#include "store/dump/dump.h"
#include "store/gallery/gallery.h"
#include "store/gallery/models.h"

#define ENTRY_ARENA (64 * AUDIT_ENTRY_MAX)

static void offline_tell_fault(void *ctx, const char *text)
{
	(void)ctx;
	printf("%s\n", text);
}

static int offline_check_galleries(struct offline_store *offline)
{
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(offline->store, &snapshot);

	if (error)
		return error;
	error = gallery_check(snapshot, offline_tell_fault, NULL, &offline->faults);
	gallery_snapshot_close(snapshot);
	return error;
}

static int offline_take_entry(struct db_txn *txn, struct audit_chain *chain, struct arena *arena)
{
	const uint64_t sequence = chain->next;
	const bool front = !chain->head.sequence;
	const Biomatch__V1__AuditEntry *entry;
	struct bytes packed;
	int error;

	arena_reset(arena);
	if (!audit_get(txn, sequence, &packed))
		return txn->error ? txn->error : BM_EAUDIT;
	error = audit_chain_take(chain, packed, arena, &entry);
	/* Pruning leaves a checkpoint at the front, and nothing else removes entries. */
	if (!error && front && sequence > 1 && !chain->checkpoints &&
	    !audit_is_being_pruned(txn, sequence)) {
		chain->next = sequence;
		chain->fault = "is the first one left, and no checkpoint";
		error = BM_EAUDIT;
	}
	return error;
}

/* Checks the index up to an entry, and counts its faults. */
static int offline_check_index(struct offline_store *offline, struct db_txn *txn,
			       struct audit_index_check *index, uint64_t last)
{
	int error;

	for (; (error = audit_index_check(txn, index, last)) == BM_EAUDIT; offline->faults++)
		printf("audit log: the index of the entries %" PRIu64 " to %" PRIu64 " is wrong\n",
		       index->first, index->last);
	return error;
}

static int offline_follow_chain(struct offline_store *offline, struct db_txn *txn,
				struct arena *arena)
{
	struct audit_chain chain = {.trust = offline->trust};
	struct audit_index_check index = {0};
	struct audit_receipt head;
	int error = audit_first(txn, &chain.next);

	if (!error)
		error = audit_head(txn, &head);
	for (; !error && head.sequence && chain.next <= head.sequence; offline->entries++) {
		error = offline_take_entry(txn, &chain, arena);
		if (!error)
			error = offline_check_index(offline, txn, &index, chain.head.sequence);
	}
	if (error != BM_EAUDIT)
		return error;
	printf("audit log: entry %" PRIu64 " %s\n", chain.next,
	       chain.fault ? chain.fault : "is missing");
	offline->faults++;
	return 0;
}

static int offline_check_rest(struct offline_store *offline)
{
	uint64_t requests = 0, changes = 0, damaged = 0;
	struct arena arena;
	struct db_txn txn;
	int error = db_begin_read(offline->db, &txn);

	if (error)
		return error;
	arena_init(&arena, ENTRY_ARENA);
	error = offline_follow_chain(offline, &txn, &arena);
	if (!error)
		error = requests_check(&txn, &requests);
	if (!error)
		error = changes_check(&txn, offline->keys, &changes, &damaged);
	if (damaged)
		printf("%" PRIu64 " changes of the change log are damaged\n", damaged);
	offline->faults += damaged;
	if (requests)
		printf("%" PRIu64 " remembered requests are damaged\n", requests);
	offline->faults += requests;
	arena_deinit(&arena);
	db_abort(&txn);
	return error;
}

int offline_check(struct offline_store *offline, const char *dir)
{
	int error = offline_check_galleries(offline);

	if (!error)
		error = offline_check_rest(offline);
	if (!error && offline->faults && !offline->salvage)
		error = BM_ECORRUPT;
	return offline_fail(offline, error, dir);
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
	snprintf(offline->message, DAEMON_MESSAGE_LEN,
		 "face.pack: gallery %s holds templates of model %s, which %s cannot read; use the "
		 "pack that made them, or enrol anew",
		 info.name, info.model, offline->pack->model);
	return BM_EMODEL;
}

int offline_judge_policy(struct gallery_store *store, const struct pack *pack,
			 const struct pack *staged, const struct policy *policy,
			 char message[DAEMON_MESSAGE_LEN])
{
	uint8_t digest[PACK_SHA256_LEN];
	struct gallery_snapshot *snapshot;
	struct policy *again;
	int error = gallery_snapshot_open(store, &snapshot);

	if (error)
		return error;
	error = gallery_serving_model(snapshot, digest);
	gallery_snapshot_close(snapshot);
	if (error)
		return error;
	if (!memcmp(digest, staged->digest, sizeof(digest)))
		pack = staged;
	error = policy_parse(bytes_of_text(policy_yaml(policy)), pack, &again, message);
	if (!error)
		policy_close(again);
	return error;
}

int offline_check_models(const struct conf *conf, const struct policy *policy,
			 char message[DAEMON_MESSAGE_LEN])
{
	struct offline_store offline = {.message = message};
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
		error = offline_fail(&offline, outgrown_print(policy, offline.pack, offline.store),
				     conf->store.path);
	if (!error && there && offline.staged) {
		error = offline_judge_policy(offline.store, offline.pack, offline.staged, policy,
					     message);
		if (error != BM_ECONF)
			error = offline_fail(&offline, error, conf->store.path);
	}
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
	struct offline_store offline = {.message = message, .trust = files->n ? &trust : NULL};
	int error = offline_read_trust(files, keys, message);

	if (!error)
		error = offline_open_snapshot(&offline, conf, conf->store.path);
	if (!error)
		error = offline_check(&offline, conf->store.path);
	if (!error)
		printf("%s: good, %" PRIu64 " audit entries%s\n", conf->store.path, offline.entries,
		       files->n ? ", signatures judged" : "");
	if (!error && (with_digest || !strcmp(conf->store.log, "postgresql")))
		error = offline_tell_digest(&offline, conf->store.path);
	offline_close_store(&offline);
	return error;
}
