/* audit verify and audit prove: they work on files, with no service. */
#include <inttypes.h>

#include "audit.h"

static int audit_find_first(const struct cli *cli, const char *path, uint64_t *first)
{
	struct audit_reader reader;
	const int result = audit_reader_open(cli, path, &reader) ?: audit_reader_next(&reader);

	*first = reader.entry ? reader.entry->sequence : 1;
	audit_reader_close(&reader);
	return result;
}

/* Each log of a cluster was pruned at another number, so one --first cannot name them. */
static uint64_t audit_expected_first(const struct cli *cli)
{
	return cli->options.node ? 0 : cli->options.first ?: 1;
}

/*
 * *first is the number that an export must begin with, or 0 for any. Afterwards it is the first
 * entry checked.
 */
static int audit_verify(const struct cli *cli, const char *path,
			const struct audit_receipt *receipt, uint64_t *first,
			struct audit_verdict *verdict)
{
	struct audit_keys keys;
	int error, result = *first ? EXIT_DONE : audit_find_first(cli, path, first);

	if (!result)
		result = audit_read_trust(cli, &keys);
	if (result)
		return result;
	if (archives_are_at(path))
		return archives_verify(cli, path, &keys.trust, receipt, first, verdict);
	error = audit_export_verify(path, &keys.trust, *first, receipt, verdict);
	if (error == BM_EAUDIT)
		return audit_failf(cli, EXIT_NO, error, "entry %" PRIu64 " %s", verdict->chain.next,
				   verdict->chain.fault);
	return error ? cli_fail_file(cli, "read the export", error) : EXIT_DONE;
}

int audit_verify_any(const struct cli *cli, const char *path)
{
	struct audit_verdict verdict;
	uint64_t first = 0;

	return audit_verify(cli, path, NULL, &first, &verdict);
}

/* The restores and substitutes of a log that was checked. */
struct audit_marks {
	const struct cli *cli;
	json_t *restores, *damaged;
};

static int audit_take_mark(void *ctx, const Biomatch__V1__AuditEntry *entry, const uint8_t *hash)
{
	const struct audit_marks *marks = ctx;
	const struct options *o = &marks->cli->options;
	const bool is_damaged = entry->stands_for.len;
	char text[AUDIT_RESTORE_TEXT];

	if (!is_damaged && strcmp(entry->operation, AUDIT_RESTORE) != 0)
		return EXIT_DONE;
	if (is_damaged && !o->salvage)
		return audit_failf(marks->cli, EXIT_NO, BM_EAUDIT,
				   "entry %" PRIu64 " was damaged in the store, and has a signed "
				   "substitute; --salvage accepts and lists these",
				   entry->sequence);
	if (!o->json && is_damaged)
		print_fact("damaged", "entry %" PRIu64, entry->sequence);
	else if (!o->json)
		print_fact("fork", "%s", audit_restore_text(audit_restore_of(entry, hash), text));
	if (json_array_append_new(is_damaged ? marks->damaged : marks->restores,
				  json_integer((json_int_t)entry->sequence)))
		return cli_fail_file(marks->cli, "list the entries", BM_ENOMEM);
	return EXIT_DONE;
}

static int audit_list_marks(struct audit_marks *marks, const struct audit_chain *chain)
{
	const struct cli *cli = marks->cli;

	if (!audit_is_stream(cli->options.args[0])) {
		marks->restores = json_array();
		marks->damaged = json_array();
		return audit_each(cli, cli->options.args[0], audit_take_mark, marks);
	}
	if (chain->substitutes)
		return audit_failf(cli, EXIT_NO, BM_EAUDIT,
				   "entries were damaged in the store; check a file, not a pipe, "
				   "to list them");
	fputs("biomatch: the log forks at a restore; check a file, not a pipe, to see where\n",
	      stderr);
	return EXIT_DONE;
}

static int audit_print_verdict(const struct audit_marks *marks, uint64_t first,
			       const struct audit_chain *chain)
{
	char log[2 * AUDIT_HASH_LEN + 1], hash[2 * AUDIT_HASH_LEN + 1], head[RECEIPT_LEN + 1];
	const uint64_t n = chain->head.sequence - first + 1;
	json_t *root;
	int result;

	bytes_to_hex(chain->log, AUDIT_HASH_LEN, log);
	bytes_to_hex(chain->head.hash, AUDIT_HASH_LEN, hash);
	snprintf(head, sizeof(head), "%" PRIu64 ":%s", chain->head.sequence, hash);
	if (!marks->cli->options.json) {
		print_fact("holds", "%" PRIu64 " entries in one chain, %" PRIu64 " of them signed",
			   n, chain->checkpoints);
		if (marks->cli->options.node && first > 1)
			print_fact("begins", "with entry %" PRIu64, first);
		print_fact("before", "%s", log);
		print_fact("head", "%s", head);
		return EXIT_DONE;
	}
	root = json_pack("{s:s*,s:I,s:I,s:s,s:s,s:O*,s:O*}", "node", marks->cli->options.node,
			 "entries", (json_int_t)n, "checkpoints", (json_int_t)chain->checkpoints,
			 "before", log, "head", head, "restores", marks->restores, "damaged",
			 marks->damaged);
	result = json_print(root, 0);
	json_decref(root);
	return result;
}

static int audit_verify_two(const struct cli *cli)
{
	char *const *paths = cli->options.args;
	uint64_t common = 0;
	int result = audit_verify_any(cli, paths[0]);

	if (!result)
		result = audit_verify_any(cli, paths[1]);
	if (!result)
		result = audit_compare(cli, paths[0], paths[1], &common);
	if (result)
		return result;
	if (!common)
		return audit_failf(cli, EXIT_NO, 0,
				   "the two cannot be compared: no number of an entry is in both");
	if (cli->options.json)
		return json_tell(json_pack("{s:I}", "common", (json_int_t)common));
	print_fact("agree", "on all %" PRIu64 " entries that both have", common);
	return EXIT_DONE;
}

static int audit_verify_one(struct cli *cli)
{
	const char *path = cli->options.args[0];
	uint64_t first = audit_expected_first(cli);
	struct audit_marks marks = {.cli = cli};
	struct audit_verdict verdict;
	int result;

	audit_nodes_print_name(cli);
	result = audit_verify(cli, path, NULL, &first, &verdict);
	if (!result && (verdict.chain.restores || verdict.chain.substitutes))
		result = audit_list_marks(&marks, &verdict.chain);
	if (!result)
		result = audit_print_verdict(&marks, first, &verdict.chain);
	json_decref(marks.restores);
	json_decref(marks.damaged);
	return result;
}

int run_audit_verify(struct cli *cli)
{
	struct audit_nodes nodes;
	int result;

	if (cli->options.n_args == 2)
		return audit_verify_two(cli);
	if (!audit_nodes_are_at(cli->options.args[0], &nodes))
		return audit_verify_one(cli);
	result = audit_nodes_run(cli, &nodes, audit_verify_one);
	return result == AUDIT_NOT_FOUND ? EXIT_LOCAL : result;
}

static int audit_prove_in_one(struct cli *cli)
{
	uint64_t first = audit_expected_first(cli);
	struct audit_verdict verdict;
	struct audit_receipt receipt;
	int result;

	if (audit_parse_receipt(cli->options.args[1], 1, &receipt))
		return audit_fail_receipt(cli);
	result = audit_verify(cli, cli->options.args[0], &receipt, &first, &verdict);
	if (!result && (!verdict.receipt_found || verdict.chain.substitutes))
		result = audit_explain_receipt(cli, &receipt, verdict.receipt_found);
	if (result)
		return result;
	if (!verdict.receipt_found)
		return audit_failf(cli, EXIT_NO, BM_EAUDIT,
				   "the log is intact, and no entry of it has this receipt");
	if (!cli->options.json)
		print_fact("proven", "the receipt is of entry %" PRIu64, receipt.sequence);
	return audit_print_verdict(&(struct audit_marks){.cli = cli}, first, &verdict.chain);
}

/* Proves the receipt only if this log has it. Of an archive it reads one file. */
static int audit_look_for_receipt(struct cli *cli)
{
	struct audit_receipt receipt;
	struct audit_reader reader;
	bool is_found = false;
	int result;

	if (audit_parse_receipt(cli->options.args[1], 1, &receipt))
		return audit_fail_receipt(cli);
	result = audit_reader_open(cli, cli->options.args[0], &reader);
	while (reader.opened < reader.archives.n &&
	       reader.archives.at[reader.opened].summary.head.sequence < receipt.sequence)
		reader.opened++;
	while (!result && !is_found && !(result = audit_reader_next(&reader)) && reader.entry &&
	       (!reader.archives.n ||
		reader.archives.at[reader.opened - 1].summary.first <= receipt.sequence))
		is_found = !memcmp(reader.hash, receipt.hash, AUDIT_HASH_LEN) ||
			   audit_had_receipt(reader.entry, &receipt, &reader.arena);
	audit_reader_close(&reader);
	if (result || !is_found)
		return result ?: AUDIT_NOT_FOUND;
	audit_nodes_print_name(cli);
	return audit_prove_in_one(cli);
}

int run_audit_prove(struct cli *cli)
{
	struct audit_nodes nodes;
	int result = AUDIT_NOT_FOUND;

	if (!audit_nodes_are_at(cli->options.args[0], &nodes))
		return audit_prove_in_one(cli);
	for (size_t i = 0; result == AUDIT_NOT_FOUND && i < nodes.n; i++)
		result = audit_nodes_run_one(cli, nodes.names[i], audit_look_for_receipt);
	if (result != AUDIT_NOT_FOUND)
		return result;
	return audit_failf(cli, EXIT_NO, BM_EAUDIT,
			   "no log in this folder has the receipt; `audit verify` shows where each "
			   "begins, ends and forks");
}
