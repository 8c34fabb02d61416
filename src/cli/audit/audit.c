/* audit export, prune and query; show works on a file, with no service. */
#include "audit.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/disk.h"
#include "base/file.h"
#include "base/parse.h"
#include "net/wire/wire.h"

/* Entries that one call deletes: decisions wait for a millisecond or two. */
#define PRUNED_AT_ONCE 250

const struct method audit_export_method = {WIRE_RPC(AdminService, ExportAudit)};

static const struct method prune_method = {WIRE_RPC(AdminService, PruneAudit)};

/* The entries of an export; first and next are 0 until the service has reported its oldest. */
struct range {
	uint64_t first, next, last;
	bool is_partial; /* the cluster has further entries */
	bool is_earlier;
};

static struct bytes audit_bytes_of(ProtobufCBinaryData data)
{
	return (struct bytes){data.data, data.len};
}

/* Has the log signed. The range ends with that checkpoint, and the file begins with it. */
static int audit_fetch_head(struct cli *cli, FILE *file, struct range *range)
{
	struct audit_signed head = {0};
	int error, result = audit_sign(cli, &head);

	if (result)
		return result;
	if (head.limit)
		return audit_failf(
			cli, EXIT_USAGE, 0,
			"this purpose has only the operation archive; an export needs audit");
	range->last = head.sequence;
	range->is_earlier = head.is_earlier;
	range->is_partial = head.is_earlier || (!cli->options.node && head.n_nodes > 1);
	error = audit_export_begin(file, head.checkpoint);
	return error ? cli_fail_file(cli, "write the export's head", error) : EXIT_DONE;
}

/* Unpacks a page's first entry. */
static int audit_page_first(struct cli *cli, const Biomatch__V1__ExportAuditResponse *page,
			    const Biomatch__V1__AuditEntry **out)
{
	ProtobufCMessage *entry;
	int error = page->n_entries
			    ? wire_unpack(&biomatch__v1__audit_entry__descriptor, &cli->arena,
					  audit_bytes_of(page->entries[0]), &entry)
			    : BM_EAUDIT;

	if (!error)
		*out = (const Biomatch__V1__AuditEntry *)entry;
	return error;
}

/* The entries that came after the checkpoint, this export's own among them, are left. */
static int audit_add_page(struct cli *cli, FILE *file,
			  const Biomatch__V1__ExportAuditResponse *page, struct range *range)
{
	const Biomatch__V1__AuditEntry *first = NULL;
	int error = audit_page_first(cli, page, &first);

	if (range->next && range->next < page->oldest_entry)
		return audit_failf(cli, EXIT_NO, BM_EAUDITPRUNED,
				   "entry %" PRIu64 " was pruned; the log begins with %" PRIu64,
				   range->next, page->oldest_entry);
	if (!error)
		error = disk_check_room(fileno(file),
					protobuf_c_message_get_packed_size(&page->base));
	if (!error && !range->next) {
		range->first = range->next = first->sequence;
		print_complete_from("export", first->sequence > 1 ? first->time : NULL);
	}
	for (size_t i = 0; !error && i < page->n_entries && range->next <= range->last; i++) {
		error = audit_export_add(file, audit_bytes_of(page->entries[i]));
		if (audit_is_substitute(audit_bytes_of(page->entries[i])))
			fprintf(stderr,
				"biomatch: entry %" PRIu64
				" is damaged; the export has a signed substitute\n",
				range->next);
		range->next++;
	}
	if (!error)
		error = file_write_behind(fileno(file));
	return error ? cli_fail_file(cli, "write the entries", error) : EXIT_DONE;
}

static int audit_export_entries(struct cli *cli, FILE *file, struct range *range)
{
	Biomatch__V1__ExportAuditRequest request = BIOMATCH__V1__EXPORT_AUDIT_REQUEST__INIT;
	ProtobufCMessage *reply;
	int result = EXIT_DONE;

	request.purpose = (char *)cli->options.purpose;
	request.node = audit_node(cli);
	range->first = range->next = cli->options.first;
	if (range->first > range->last)
		return cli_fail(cli, EXIT_NO,
				&(struct failure){.message = "the log ends before --first"});
	while (!result && range->next <= range->last) {
		request.first = range->next;
		result = cli_call(cli, &audit_export_method, &request.base, &reply);
		if (!result)
			result = audit_add_page(cli, file, WIRE_AS(ExportAuditResponse, reply),
						range);
		/* A long log does not fit into the memory of one reply. */
		arena_reset(&cli->arena);
	}
	return result;
}

static int audit_tell_export(const struct cli *cli, const struct range *range)
{
	if (cli->options.json)
		return json_tell(json_pack("{s:s*,s:o*,s:I,s:I}", "node", cli->options.node,
					   "incomplete", range->is_partial ? json_true() : NULL,
					   "first", (json_int_t)range->first, "last",
					   (json_int_t)range->last));
	print_fact("exported", "entries %" PRIu64 " to %" PRIu64 ", which is signed", range->first,
		   range->last);
	return EXIT_DONE;
}

static int audit_export_one(struct cli *cli)
{
	const char *path = cli->options.args[0];
	/* The entries have officers' names and subjects' pseudonyms. */
	const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	FILE *file = fd < 0 ? NULL : fdopen(fd, "wb");
	struct range range = {0};
	int result;

	if (!file) {
		result = cli_fail_file(cli, "write the export", BM_EIO);
		if (fd >= 0) {
			close(fd);
			unlink(path);
		}
		return result;
	}
	audit_nodes_print_name(cli);
	result = audit_fetch_head(cli, file, &range);
	if (!result)
		result = audit_export_entries(cli, file, &range);
	if (!result && (fflush(file) || fsync(fileno(file))))
		result = cli_fail_file(cli, "write the export", BM_EIO);
	fclose(file);
	if (result)
		unlink(path);
	else
		result = audit_tell_export(cli, &range);
	return !result && range.is_earlier ? EXIT_REFER : result;
}

int run_audit_export(struct cli *cli)
{
	return cli->options.all_nodes ? audit_nodes_run_all(cli, audit_export_one)
				      : audit_export_one(cli);
}

int audit_parse_receipt(const char *text, uint64_t min, struct audit_receipt *out)
{
	const char *colon = strchr(text, ':');
	char number[24];

	if (!colon || (size_t)(colon - text) >= sizeof(number) ||
	    strlen(colon + 1) != 2 * AUDIT_HASH_LEN)
		return BM_EINVAL;
	memcpy(number, text, (size_t)(colon - text));
	number[colon - text] = '\0';
	return parse_uint(number, min, UINT64_MAX, &out->sequence) ||
			       bytes_from_hex(colon + 1, out->hash, AUDIT_HASH_LEN)
		       ? BM_EINVAL
		       : 0;
}

int audit_fail_receipt(const struct cli *cli)
{
	return cli_fail(cli, EXIT_USAGE,
			&(struct failure){.message = "RECEIPT is not SEQUENCE:HASH"});
}

/* Each call deletes a limited number, so that other writes do not wait long. */
int audit_prune_before(struct cli *cli, const struct audit_receipt *head, uint64_t *pruned)
{
	Biomatch__V1__Receipt checkpoint = BIOMATCH__V1__RECEIPT__INIT;
	const Biomatch__V1__PruneAuditResponse *response;
	ProtobufCMessage *reply;
	uint64_t left;

	checkpoint.sequence = head->sequence;
	checkpoint.hash = (ProtobufCBinaryData){AUDIT_HASH_LEN, (uint8_t *)(uintptr_t)head->hash};
	do {
		Biomatch__V1__PruneAuditRequest request = BIOMATCH__V1__PRUNE_AUDIT_REQUEST__INIT;
		char id[REQUEST_ID_LEN + 1];
		int result = cli_request_id(cli, id, &request.request_id);

		request.purpose = (char *)cli->options.purpose;
		request.node = audit_node(cli);
		request.checkpoint = &checkpoint;
		request.page_size = PRUNED_AT_ONCE;
		if (!result)
			result = cli_call(cli, &prune_method, &request.base, &reply);
		if (result)
			return result;
		response = WIRE_AS(PruneAuditResponse, reply);
		*pruned += response->pruned;
		left = response->left;
		arena_reset(&cli->arena);
	} while (left);
	return EXIT_DONE;
}

int run_audit_prune(struct cli *cli)
{
	struct audit_receipt receipt;
	uint64_t pruned = 0;
	int result;

	if (audit_parse_receipt(cli->options.args[0], 1, &receipt))
		return audit_fail_receipt(cli);
	result = audit_prune_before(cli, &receipt, &pruned);
	if (result)
		return result;
	if (cli->options.json)
		return json_tell(json_pack("{s:I}", "pruned", (json_int_t)pruned));
	print_fact("pruned", "%" PRIu64 " entries; the log begins with %" PRIu64, pruned,
		   receipt.sequence);
	return EXIT_DONE;
}

static int audit_show_file(const struct cli *cli, const char *path, uint64_t wanted,
			   bool skips_first, bool *shown)
{
	struct audit_export *file;
	struct bytes entry = {0};
	int result = EXIT_DONE, error = audit_export_open(path, &file);

	if (error)
		return cli_fail_file(cli, "read the export", error);
	for (; !result && !(error = audit_export_next(file, &entry)) && entry.len;
	     skips_first = false)
		result = skips_first ? EXIT_DONE : audit_show_entry(cli, entry, wanted, shown);
	audit_export_close(file);
	return error ? cli_fail_file(cli, "read the export", error) : result;
}

/* A file begins with the entry that ends the file before it; that entry is shown once. */
static int audit_show_archives(const struct cli *cli, uint64_t wanted, bool *shown)
{
	struct archives archives;
	uint64_t last = 0;
	int result = archives_list(cli, cli->options.args[0], &archives);

	for (size_t i = 0; !result && i < archives.n; i++) {
		const struct audit_archive_summary *file = &archives.at[i].summary;

		if (!wanted || (file->first <= wanted && wanted <= file->head.sequence))
			result = audit_show_file(cli, archives.at[i].path, wanted,
						 file->first == last, shown);
		last = file->head.sequence;
	}
	archives_free(&archives);
	return result;
}

static int audit_show_one(struct cli *cli)
{
	const struct options *o = &cli->options;
	uint64_t wanted = 0;
	bool shown = false;
	int result;

	if (o->n_args > 1 && parse_uint(o->args[1], 1, UINT64_MAX, &wanted))
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){.message = "SEQUENCE is not a number from 1"});
	result = archives_are_at(o->args[0])
			 ? audit_show_archives(cli, wanted, &shown)
			 : audit_show_file(cli, o->args[0], wanted, false, &shown);
	return result || shown ? result : AUDIT_NOT_FOUND;
}

int run_audit_show(struct cli *cli)
{
	struct audit_nodes nodes;
	const int result = audit_nodes_are_at(cli->options.args[0], &nodes)
				   ? audit_nodes_run(cli, &nodes, audit_show_one)
				   : audit_show_one(cli);

	if (result == AUDIT_NOT_FOUND)
		return cli_fail(cli, EXIT_NO,
				&(struct failure){.message = "the export has no such entry"});
	return result;
}

const struct method audit_query_method = {WIRE_RPC(AdminService, QueryAudit)};

static void audit_fill_query(struct options *o, Biomatch__V1__QueryAuditRequest *request,
			     Google__Protobuf__Timestamp times[2])
{
	request->purpose = (char *)o->purpose;
	times[0].seconds = o->from_s;
	times[1].seconds = o->before_s;
	request->from = o->from_s ? &times[0] : NULL;
	request->before = o->before_s ? &times[1] : NULL;
	request->n_operations = o->operations.n;
	request->operations = o->operations.items;
	request->n_outcomes = o->outcomes.n;
	request->outcomes = o->outcomes.items;
	if (o->endpoint)
		request->endpoint = o->endpoint;
	if (o->n_args) {
		request->gallery = o->args[0];
		request->subject_id = o->args[1];
	}
	request->page_size = 1000;
}

/* Prints to standard error, so that standard output has only the entries. */
static void audit_tell_moved(const Biomatch__V1__QueryAuditResponse *page)
{
	char hex[2 * KEYS_PSEUDONYM_LEN + 1];

	if (!page->entries_moved)
		return;
	print_complete_from("answer", page->entries_moved_before);
	if (page->n_nodes)
		fprintf(stderr, "biomatch: %" PRIu64 " entries were archived or pruned",
			page->entries_moved);
	else
		fprintf(stderr, "biomatch: the entries up to %" PRIu64 " were archived or pruned",
			page->entries_moved);
	if (page->n_pseudonyms)
		fputs("; search archives with: biomatch audit find ARCHIVE", stderr);
	for (size_t i = 0; i < page->n_pseudonyms && page->pseudonyms[i].len == KEYS_PSEUDONYM_LEN;
	     i++) {
		bytes_to_hex(page->pseudonyms[i].data, KEYS_PSEUDONYM_LEN, hex);
		fprintf(stderr, " %s", hex);
	}
	fputc('\n', stderr);
}

static int audit_show_page(struct cli *cli, const Biomatch__V1__QueryAuditResponse *page,
			   bool *shown)
{
	int result = EXIT_DONE;

	for (size_t i = 0; !result && i < page->n_entries; i++) {
		cli->options.node = i < page->n_nodes ? page->nodes[i] : NULL;
		result = audit_show_entry(cli, audit_bytes_of(page->entries[i]), 0, shown);
	}
	cli->options.node = NULL;
	return result;
}

int run_audit_query(struct cli *cli)
{
	Biomatch__V1__QueryAuditRequest request = BIOMATCH__V1__QUERY_AUDIT_REQUEST__INIT;
	Google__Protobuf__Timestamp times[2] = {GOOGLE__PROTOBUF__TIMESTAMP__INIT,
						GOOGLE__PROTOBUF__TIMESTAMP__INIT};
	const Biomatch__V1__QueryAuditResponse *page;
	ProtobufCMessage *reply;
	bool shown = false;
	int result;

	if (cli->options.n_args == 1)
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){.message = "a gallery needs its SUBJECT"});
	audit_fill_query(&cli->options, &request, times);
	do {
		result = cli_call(cli, &audit_query_method, &request.base, &reply);
		if (result)
			return result;
		page = WIRE_AS(QueryAuditResponse, reply);
		result = audit_show_page(cli, page, &shown);
		print_coverage(cli, page->coverage);
		request.first = page->next;
		if (!page->next)
			audit_tell_moved(page);
		/* The page is done with: the next one gets its memory. */
		arena_reset(&cli->arena);
	} while (!result && request.first);
	if (!result && !shown && !cli->options.json)
		fputs("biomatch: no entry matches\n", stderr);
	return result || shown ? result : EXIT_NO;
}
