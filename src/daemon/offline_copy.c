/*
 * --plan-copy: all that systemd/biomatchd-copy has to know of the store. That script only moves
 * files, and keeps each backup's end beside it, as one word that sorts by the register's age.
 *
 * Standard input has a line "FOLDER END" for the newest backup of each register in the vault.
 * Standard output has these lines:
 *
 *   newest NAME END NIGHTS    the timer's newest backup, and the number that the timer keeps
 *   continues FOLDER          the register that it belongs to, if the vault has that
 *   file SHA-256 NAME         each file of its chain
 *   key SHA-256 NAME          the sealed dated key, which has just opened the shared log
 *   unproven TEXT             in place of that line, why the key must not replace the vault's
 *   node                      the copy has to be confirmed, for the cut of the log
 */
#include <inttypes.h>
#include <stdio.h>

#include "offline_node.h"
#include "store/backup/nightly.h"
#include "store/changes/changes.h"
#include "store/sharedlog/probe.h"

/* The numbers of change, audit entry and epoch, the two hashes, and the recipient, in hex. */
#define COPY_END_LEN    (3 * 8 + 2 * 32 + 8)
#define COPY_END_TEXT   (2 * COPY_END_LEN + 1)
#define COPY_FOLDER_MAX 256

enum copy_proof { COPY_UNPROVEN, COPY_BY_AUDIT, COPY_BY_CHANGES };

struct copy_plan {
	struct offline_store offline;
	struct nightly *nightly;
	struct envelope_key *recipient;
	struct kept_newest newest;
};

static const char *copy_format_end(const struct kept_end *end, char out[COPY_END_TEXT])
{
	uint8_t bytes[COPY_END_LEN];

	bytes_put_be64(bytes, end->place.sequence);
	bytes_put_be64(bytes + 8, end->audit_sequence);
	bytes_put_be64(bytes + 16, end->epoch);
	memcpy(bytes + 24, end->place.hash, 32);
	memcpy(bytes + 56, end->audit_hash, 32);
	bytes_put_be64(bytes + 88, end->recipient);
	bytes_to_hex(bytes, sizeof(bytes), out);
	return out;
}

static bool copy_parse_end(const char *text, struct kept_end *out)
{
	uint8_t bytes[COPY_END_LEN];

	if (bytes_from_hex(text, bytes, sizeof(bytes)))
		return false;
	*out = (struct kept_end){.place.sequence = bytes_get_be64(bytes),
				 .audit_sequence = bytes_get_be64(bytes + 8),
				 .epoch = bytes_get_be64(bytes + 16),
				 .recipient = bytes_get_be64(bytes + 88)};
	memcpy(out->place.hash, bytes + 24, 32);
	memcpy(out->audit_hash, bytes + 56, 32);
	return true;
}

/*
 * Returns how the store shows that it has all that a backup has. Every replica can do so by its
 * change log, but only for some days. After that, the machine that made the backup still has its
 * audit log, which a restore of an older backup would have forked.
 */
static enum copy_proof copy_prove(const struct copy_plan *plan, struct db_txn *txn,
				  const struct kept_end *end)
{
	struct changes_place place = {.sequence = end->place.sequence, .epoch = end->epoch};
	struct audit_receipt audit = {.sequence = end->audit_sequence};
	int error;

	/* Nobody may have the private key of another recipient, so its backups replace none. */
	if (end->recipient != envelope_key_sum(plan->recipient))
		return COPY_UNPROVEN;
	memcpy(place.hash, end->place.hash, sizeof(place.hash));
	memcpy(audit.hash, end->audit_hash, sizeof(audit.hash));
	error = changes_find(txn, &place);
	if (error != BM_EPRUNED)
		return error ? COPY_UNPROVEN : COPY_BY_CHANGES;
	return audit.sequence && !audit_continues(txn, &audit) ? COPY_BY_AUDIT : COPY_UNPROVEN;
}

/* Chooses the register with the best proof, and among those the one with the most changes. */
static void copy_choose_register(const struct copy_plan *plan, struct db_txn *txn,
				 char best[COPY_FOLDER_MAX])
{
	char line[1024], folder[COPY_FOLDER_MAX], text[256], best_text[256] = "";
	enum copy_proof best_proof = COPY_UNPROVEN;
	struct kept_end end;

	while (fgets(line, sizeof(line), stdin)) {
		enum copy_proof proof;

		if (sscanf(line, "%255s %255s", folder, text) != 2 || !copy_parse_end(text, &end))
			continue;
		proof = copy_prove(plan, txn, &end);
		if (!proof || proof < best_proof ||
		    (proof == best_proof && strcmp(text, best_text) < 0))
			continue;
		best_proof = proof;
		memcpy(best_text, text, sizeof(text));
		memcpy(best, folder, sizeof(folder));
	}
}

static int copy_print_register(struct copy_plan *plan, const char *dir)
{
	char text[COPY_END_TEXT], folder[COPY_FOLDER_MAX] = "";
	struct db_txn txn;
	bool is_own;
	const int error = db_begin_read(plan->offline.db, &txn);

	if (error)
		return offline_fail(&plan->offline, error, dir);
	is_own = copy_prove(plan, &txn, &plan->newest.end) != COPY_UNPROVEN;
	copy_choose_register(plan, &txn, folder);
	db_abort(&txn);
	if (txn.error)
		return offline_fail(&plan->offline, txn.error, dir);
	if (!is_own) {
		snprintf(plan->offline.message, DAEMON_MESSAGE_LEN,
			 "%.255s is of another store, or for another key; make a new backup",
			 plan->newest.name);
		return BM_EBACKUP;
	}
	printf("newest %s %s %" PRIu64 "\n", plan->newest.name,
	       copy_format_end(&plan->newest.end, text), plan->newest.nights);
	if (*folder)
		printf("continues %s\n", folder);
	return 0;
}

/* The key is sealed again, because the file may have changed since the backup. */
static int copy_print_dated(struct copy_plan *plan, const struct conf *conf)
{
	struct sharedlog_options options = {.conninfo = conf->store.postgresql.conninfo,
					    .node = conf->store.postgresql.node,
					    .dated_key = conf->store.postgresql.dated_key};
	struct sharedlog *log = NULL;
	const char *why = "";
	int fault, error = keys_open(conf->store.key, &plan->offline.keys);

	if (error)
		return offline_fail(&plan->offline, error, conf->store.key);
	options.keys = plan->offline.keys;
	fault = sharedlog_open(&options, &log)
			?: sharedlog_probe_dated(log, offline_log_deadline(conf), &why);
	why = *why ? why : bm_error_text(fault);
	if (fault)
		printf("unproven %.*s\n", (int)strcspn(why, "\n"), why);
	else
		error = nightly_seal_dated(plan->nightly, options.dated_key, plan->recipient)
				?: nightly_list_dated(plan->nightly, stdout);
	sharedlog_close(log);
	return offline_fail_file(&plan->offline, error, NIGHTLY_DATED_KEY);
}

static int copy_open_backups(struct copy_plan *plan, const struct conf *conf, const char *dir)
{
	int error =
		nightly_open(&(struct nightly_rules){.dir = dir}, conf->store.path, &plan->nightly);

	if (!error)
		error = nightly_find_newest(plan->nightly, &plan->newest, plan->offline.message);
	return error == BM_EBACKUP ? error : offline_fail_file(&plan->offline, error, dir);
}

int offline_plan_copy(const struct conf *conf, const char *dir, const char *public_key,
		      char message[DAEMON_MESSAGE_LEN])
{
	struct copy_plan plan = {.offline.message = message};
	int error = offline_open_recipient(&plan.offline, public_key, false, &plan.recipient);

	if (!error)
		error = copy_open_backups(&plan, conf, dir);
	if (!error)
		error = db_open_reader(conf->store.path, conf->store.map_size, &plan.offline.db,
				       message);
	if (!error)
		error = copy_print_register(&plan, conf->store.path);
	if (!error)
		error = offline_fail_file(
			&plan.offline, nightly_list_chain(plan.nightly, plan.newest.name, stdout),
			dir);
	if (!error && offline_seals_dated(conf, plan.nightly))
		error = copy_print_dated(&plan, conf);
	/* Without a sealed key, such a log is not cut, and --confirm-copy would refuse. */
	if (!error && offline_shares_log(conf) &&
	    (!conf->store.postgresql.dated_key || offline_seals_dated(conf, plan.nightly)))
		puts("node");
	if (!error && fflush(stdout))
		error = offline_fail_file(&plan.offline, BM_EIO, "standard output");
	offline_close_store(&plan.offline);
	nightly_close(plan.nightly);
	envelope_key_close(plan.recipient);
	return error;
}
