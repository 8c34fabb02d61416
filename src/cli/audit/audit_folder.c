/* A folder of archives, without the service: checking it, and audit find. */
#include <inttypes.h>
#include <stdlib.h>

#include "audit.h"

static int folder_fail_check(const struct cli *cli, const char *path, int error,
			     const struct audit_chain *chain)
{
	if (error != BM_EAUDIT)
		return archives_fail_file(cli, path, error);
	return audit_failf(cli, EXIT_NO, error, "%s: entry %" PRIu64 " %s", path, chain->next,
			   chain->fault);
}

/* Lists the archives, and fails if there are none. */
static int folder_list_some(const struct cli *cli, const char *path, struct archives *out)
{
	const int result = archives_list(cli, path, out);

	if (result || out->n)
		return result;
	/* With --before, a young node has nothing to archive yet. */
	if (cli->options.node) {
		fprintf(stderr, "biomatch: %s has no archive\n", path);
		return AUDIT_NOT_FOUND;
	}
	return audit_failf(cli, EXIT_LOCAL, 0, "%s has no file whose name ends in %s", path,
			   ARCHIVE_SUFFIX);
}

int archives_verify_one(const struct cli *cli, const char *path, const struct audit_trust *trust,
			const struct audit_receipt *receipt, struct audit_verdict *out)
{
	const int error = audit_archive_verify(path, trust, receipt, out);

	return error ? folder_fail_check(cli, path, error, &out->chain) : EXIT_DONE;
}

/* A file begins with the checkpoint that ends the file before it. */
static int folder_check_join(const struct cli *cli, const struct archive *file)
{
	const uint64_t end = file[-1].summary.head.sequence;
	uint64_t common;
	const int result = file->summary.first < end
				   ? audit_compare(cli, file[-1].path, file->path, &common)
				   : EXIT_DONE;

	if (result)
		return result;
	if (file->summary.first > end)
		return audit_failf(cli, EXIT_NO, BM_EAUDIT,
				   "the file with the entries %" PRIu64 " to %" PRIu64
				   " is missing before %s",
				   end, file->summary.first, file->path);
	if (file->summary.first < end)
		return audit_failf(cli, EXIT_NO, BM_EAUDIT,
				   "%s overlaps %s; keep each archive in a folder of its own",
				   file->path, file[-1].path);
	return EXIT_DONE;
}

static int folder_verify_next(const struct cli *cli, const struct archive *file,
			      const struct audit_trust *trust, struct audit_chain *chain)
{
	struct audit_verdict next;
	int result = folder_check_join(cli, file);

	if (!result)
		result = archives_verify_one(cli, file->path, trust, &chain->head, &next);
	if (result)
		return result;
	if (!next.receipt_found)
		return audit_failf(cli, EXIT_NO, BM_EAUDIT, "%s belongs to another log than %s",
				   file->path, file[-1].path);
	chain->head = next.chain.head;
	chain->checkpoints += next.chain.checkpoints - 1;
	chain->substitutes += next.chain.substitutes;
	chain->restores += next.chain.restores;
	return EXIT_DONE;
}

int archives_verify_from(const struct cli *cli, const struct archives *archives, size_t from,
			 const struct audit_trust *trust, struct audit_verdict *out)
{
	int result = archives_verify_one(cli, archives->at[from].path, trust, NULL, out);

	for (size_t i = from + 1; !result && i < archives->n; i++)
		result = folder_verify_next(cli, &archives->at[i], trust, &out->chain);
	return result;
}

static int folder_prove(const struct cli *cli, const struct archives *archives,
			const struct audit_trust *trust, const struct audit_receipt *receipt,
			uint64_t *first, struct audit_verdict *out)
{
	for (size_t i = 0; i < archives->n; i++) {
		const struct archive *file = &archives->at[i];

		*first = file->summary.first;
		if (*first <= receipt->sequence && receipt->sequence <= file->summary.head.sequence)
			return archives_verify_one(cli, file->path, trust, receipt, out);
	}
	if (audit_explain_receipt(cli, receipt, false))
		return EXIT_NO;
	return audit_failf(cli, EXIT_NO, 0,
			   "no file has entry %" PRIu64 "; they range from %" PRIu64 " to %" PRIu64,
			   receipt->sequence, archives->at[0].summary.first,
			   archives->at[archives->n - 1].summary.head.sequence);
}

int archives_verify(const struct cli *cli, const char *path, const struct audit_trust *trust,
		    const struct audit_receipt *receipt, uint64_t *first, struct audit_verdict *out)
{
	struct archives archives;
	int result = folder_list_some(cli, path, &archives);

	if (!result)
		*first = archives.at[0].summary.first;
	if (!result && cli->options.first && cli->options.first != *first)
		result = audit_failf(cli, EXIT_NO, BM_EAUDIT,
				     "the archive begins with entry %" PRIu64 ", not with --first",
				     *first);
	if (!result)
		result = receipt ? folder_prove(cli, &archives, trust, receipt, first, out)
				 : archives_verify_from(cli, &archives, 0, trust, out);
	archives_free(&archives);
	return result;
}

static int folder_name_subject(const struct cli *cli, struct audit_names *out)
{
	const struct options *o = &cli->options;
	struct keys *keys;
	int result;

	if (o->n_args != 3)
		return audit_failf(cli, EXIT_USAGE, 0, "--store-key needs GALLERY and SUBJECT");
	if (keys_open(o->store_key, &keys))
		return audit_failf(cli, EXIT_LOCAL, 0,
				   "cannot read --store-key: it must be a key file that only its "
				   "owner can read");
	result = audit_rules_name(cli, keys, out);
	keys_close(keys);
	return result;
}

static int folder_read_pseudonyms(const struct cli *cli, struct audit_names *out)
{
	const struct options *o = &cli->options;

	if (o->store_key)
		return folder_name_subject(cli, out);
	out->n = o->n_args - 1;
	out->at = calloc(out->n, sizeof(*out->at));
	if (!out->at)
		return cli_fail_file(cli, "read the pseudonyms", BM_ENOMEM);
	for (size_t i = 0; i < out->n; i++) {
		if (strlen(o->args[1 + i]) != 2 * KEYS_PSEUDONYM_LEN ||
		    bytes_from_hex(o->args[1 + i], out->at[i], KEYS_PSEUDONYM_LEN))
			return audit_failf(
				cli, EXIT_USAGE, 0,
				"a PSEUDONYM has 64 hexadecimal digits, as `audit query "
				"GALLERY SUBJECT` prints it; GALLERY SUBJECT needs --store-key");
	}
	return EXIT_DONE;
}

struct folder_found {
	const struct cli *cli;
	int result;
	bool shown;
};

static int folder_show(void *ctx, struct bytes entry)
{
	struct folder_found *found = ctx;

	found->result = audit_show_entry(found->cli, entry, 0, &found->shown);
	return found->result ? BM_ECANCELLED : 0;
}

/* A missing file is an error, as the answer would look complete. The other files are still
 * searched. */
static int folder_find(const struct cli *cli, const struct archives *archives,
		       const struct audit_trust *trust, const struct audit_names *names)
{
	struct folder_found found = {.cli = cli};
	struct audit_finder finder = {.trust = trust,
				      .pseudonyms = (const uint8_t(*)[KEYS_PSEUDONYM_LEN])names->at,
				      .n_pseudonyms = names->n,
				      .take = folder_show,
				      .ctx = &found};
	int result = EXIT_DONE;

	assert(archives->n);
	for (size_t i = 0; i < archives->n; i++) {
		const char *path = archives->at[i].path;
		const int error = audit_archive_find(path, &finder);

		if (error)
			return found.result ? found.result
					    : folder_fail_check(cli, path, error, &finder.chain);
	}
	for (size_t i = 1; !result && i < archives->n; i++)
		result = folder_check_join(cli, &archives->at[i]);
	if (result)
		return result;
	fprintf(stderr, "biomatch: searched the entries %" PRIu64 " to %" PRIu64 "%s%s%s\n",
		archives->at[0].summary.first, archives->at[archives->n - 1].summary.head.sequence,
		cli->options.node ? " of " : "", cli->options.node ? cli->options.args[0] : "",
		found.shown ? "" : "; no entry matches");
	if (!found.shown && cli->options.store_key && !names->has_rule)
		fputs("biomatch: only this exact spelling was searched. If the gallery has a rule "
		      "for "
		      "ids, give the id's normal form, or run 'audit archive' to add the rule to "
		      "the "
		      "folder\n",
		      stderr);
	return found.shown ? EXIT_DONE : AUDIT_NOT_FOUND;
}

static int folder_find_in_one(struct cli *cli)
{
	struct archives archives = {0};
	struct audit_names names = {0};
	struct audit_keys keys;
	int result = folder_read_pseudonyms(cli, &names);

	if (!result)
		result = audit_read_trust(cli, &keys);
	if (!result)
		result = folder_list_some(cli, cli->options.args[0], &archives);
	if (!result)
		result = folder_find(cli, &archives, &keys.trust, &names);
	archives_free(&archives);
	free(names.at);
	return result;
}

int run_audit_find(struct cli *cli)
{
	struct audit_nodes nodes;
	const int result = audit_nodes_are_at(cli->options.args[0], &nodes)
				   ? audit_nodes_run(cli, &nodes, folder_find_in_one)
				   : folder_find_in_one(cli);

	return result == AUDIT_NOT_FOUND ? EXIT_NO : result;
}
