/*
 * audit archive: moves the log into files, and prunes it. An entry is pruned only if this run has
 * read it back from a file on disk, so the command can be interrupted and repeated at any time.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "audit.h"
#include "base/disk.h"
#include "base/file.h"
#include "base/unfinished.h"
#include "cli/command.h"

#define DEFAULT_ENTRIES 1000000

struct archiving {
	struct cli *cli;
	struct audit_keys keys;
	/* The next file begins with this entry of the service's log. */
	struct audit_receipt at;
	uint64_t oldest, last; /* that log's range; last is this run's checkpoint */
	bool has_head;         /* `at` is the checkpoint that ends a file */
	bool is_over;          /* --before is reached */
	uint64_t first;        /* the first entry that this run has archived */
	bool is_earlier;       /* the node has not signed for this run */
	unsigned files;
	const char *limit;                                   /* as in struct audit_signed */
	const Biomatch__V1__ExportAuditResponse *first_page; /* valid until the next is fetched */
};

/*
 * Fetches a page of the log from entry `first` on, or from the oldest entry if that is 0. The page
 * that begins a run has only that entry, and the rules for ids.
 */
static int archiving_fetch(struct cli *cli, uint64_t first, bool begins,
			   const Biomatch__V1__ExportAuditResponse **page)
{
	Biomatch__V1__ExportAuditRequest request = BIOMATCH__V1__EXPORT_AUDIT_REQUEST__INIT;
	ProtobufCMessage *reply = NULL;
	int result;

	request.purpose = (char *)cli->options.purpose;
	request.node = audit_node(cli);
	request.first = first;
	request.page_size = begins ? 1 : 0;
	request.with_id_rules = begins;
	arena_reset(&cli->arena);
	result = cli_call(cli, &audit_export_method, &request.base, &reply);
	*page = WIRE_AS(ExportAuditResponse, reply);
	if (result || (*page)->n_entries)
		return result;
	return audit_failf(cli, EXIT_NO, BM_EAUDITPRUNED,
			   "entry %" PRIu64 " was pruned without this archive; use a new folder",
			   first);
}

static int archiving_fetch_receipt(struct archiving *a, uint64_t sequence)
{
	const Biomatch__V1__ExportAuditResponse *page;
	const int result = archiving_fetch(a->cli, sequence, true, &page);

	if (result)
		return result;
	a->oldest = page->oldest_entry;
	a->at.sequence = sequence ? sequence : a->oldest;
	if (audit_link((struct bytes){page->entries[0].data, page->entries[0].len}, a->at.hash))
		return cli_fail_file(a->cli, "hash an entry", BM_ENOMEM);
	a->first_page = page;
	return EXIT_DONE;
}

/* An earlier run has written these files, and has not pruned their entries. */
static int archiving_check_unpruned(const struct archiving *a, const struct archives *archives)
{
	struct audit_verdict verdict;
	size_t from = archives->n - 1;

	while (from && archives->at[from].summary.first > a->oldest)
		from--;
	if (archives->at[from].summary.first > a->oldest)
		return audit_failf(
			a->cli, EXIT_NO, 0,
			"the folder lacks the entries %" PRIu64 " to %" PRIu64
			", which are not pruned yet; put their files back, or use a new folder",
			a->oldest, archives->at[from].summary.first);
	return archives_verify_from(a->cli, archives, from, &a->keys.trust, &verdict);
}

static int archiving_fail_other(struct cli *cli, const struct archive *newest)
{
	struct audit_restores restores = {0};
	struct biomatch_status status;
	char text[AUDIT_RESTORE_TEXT];
	int result = cli->options.node ? EXIT_DONE : audit_restores_query(cli, &restores, &status);

	while (restores.n &&
	       restores.at[restores.n - 1].at.sequence > newest->summary.head.sequence)
		restores.n--;
	if (!result && restores.n)
		result = audit_failf(
			cli, EXIT_NO, BM_EAUDITOTHER,
			"the service's log does not continue %s, and forks at %s. Keep this folder "
			"for `audit replay` and its receipts; use a new folder",
			newest->path, audit_restore_text(restores.at[restores.n - 1], text));
	free(restores.at);
	return result ? result
		      : audit_failf(cli, EXIT_NO, BM_EAUDITOTHER,
				    "the service's log does not continue %s: it is another node's, "
				    "or was restored or replaced; use a new folder",
				    newest->path);
}

static int archiving_continue(struct archiving *a, const struct archives *archives)
{
	const struct archive *newest = &archives->at[archives->n - 1];
	const struct audit_receipt *head = &newest->summary.head;
	const int result =
		head->sequence <= a->last ? archiving_fetch_receipt(a, head->sequence) : EXIT_DONE;

	if (result)
		return result;
	if (head->sequence > a->last || memcmp(head->hash, a->at.hash, AUDIT_HASH_LEN) != 0)
		return archiving_fail_other(a->cli, newest);
	a->has_head = true;
	return a->cli->options.no_prune || a->oldest == head->sequence
		       ? EXIT_DONE
		       : archiving_check_unpruned(a, archives);
}

/* Asks the service to sign the log, and finds the last entry in the folder. */
static int archiving_begin(struct archiving *a)
{
	const char *folder = a->cli->options.args[0];
	struct archives archives;
	struct audit_signed head = {0};
	struct stat there;
	int result = audit_sign(a->cli, &head);

	if (result)
		return result;
	a->last = head.sequence;
	a->is_earlier = head.is_earlier;
	a->limit = head.limit;
	if (mkdir(folder, 0700) ? errno != EEXIST : file_sync_directory(folder) != 0)
		return cli_fail_file(a->cli, "make the folder", BM_EIO);
	if (stat(folder, &there) || !S_ISDIR(there.st_mode))
		return audit_failf(a->cli, EXIT_LOCAL, 0, "%s is not a folder", folder);
	if (!a->last)
		return EXIT_DONE;
	result = archives_list(a->cli, folder, &archives);
	if (!result)
		result = archives.n ? archiving_continue(a, &archives)
				    : archiving_fetch_receipt(a, 0);
	if (!result)
		result = audit_rules_keep(a->cli, a->first_page);
	a->first = a->at.sequence;
	archives_free(&archives);
	return result;
}

static bool archiving_is_too_new(const struct archiving *a, struct bytes packed)
{
	const int64_t before_s = a->cli->options.before_s;
	struct audit_facts facts;

	return before_s && !audit_read_facts(packed, &facts) && facts.time_ms >= before_s * 1000;
}

/* With --json, standard output has the result alone. */
static int archiving_note_damage(const struct cli *cli, uint64_t sequence)
{
	if (!cli->options.salvage)
		return audit_failf(cli, EXIT_NO, BM_EAUDIT,
				   "entry %" PRIu64 " is damaged; --salvage archives all others, "
				   "and a signed substitute for it",
				   sequence);
	if (cli->options.json)
		fprintf(stderr, "biomatch: entry %" PRIu64 " is damaged\n", sequence);
	else
		print_fact("damaged", "entry %" PRIu64, sequence);
	return EXIT_DONE;
}

/* Adds entries from *next on; *next becomes 0 once the file has enough of them. */
static int archiving_add_page(struct archiving *a, struct audit_archiver *archiver,
			      const Biomatch__V1__ExportAuditResponse *page, uint64_t *next)
{
	const uint64_t wanted = a->cli->options.entries ? a->cli->options.entries : DEFAULT_ENTRIES;
	const struct audit_receipt *head = audit_archiver_head(archiver);
	int error = 0;

	for (size_t i = 0; !error && *next && i < page->n_entries; i++) {
		const struct bytes packed = {page->entries[i].data, page->entries[i].len};

		if (audit_is_substitute(packed) && archiving_note_damage(a->cli, *next))
			return EXIT_NO;
		a->is_over = archiving_is_too_new(a, packed);
		error = a->is_over ? 0 : audit_archiver_add(archiver, packed);
		if (a->is_over || (*next)++ == a->last ||
		    (head->sequence && head->sequence - a->at.sequence >= wanted))
			*next = 0;
	}
	return error ? cli_fail_file(a->cli, "write the archive", error) : EXIT_DONE;
}

/* *is_whole stays false if no checkpoint follows the first entry. */
static int archiving_write(struct archiving *a, FILE *file, bool *is_whole)
{
	const Biomatch__V1__ExportAuditResponse *page;
	struct audit_archiver *archiver = NULL;
	uint64_t next = a->at.sequence;
	int result = EXIT_DONE, error = audit_archiver_open(file, next, &archiver);

	while (!error && !result && next) {
		result = archiving_fetch(a->cli, next, false, &page);
		if (!result)
			error = disk_check_room(fileno(file),
						protobuf_c_message_get_packed_size(&page->base));
		if (!result && !error)
			result = archiving_add_page(a, archiver, page, &next);
		if (!result && !error)
			error = file_write_behind(fileno(file));
	}
	*is_whole = !error && !result && audit_archiver_head(archiver)->sequence > a->at.sequence;
	if (*is_whole)
		error = audit_archiver_finish(archiver);
	if (error)
		result = cli_fail_file(a->cli, "write the archive", error);
	audit_archiver_close(archiver);
	return result;
}

/* Reads the file back from its disk, checks it, and gives it its name. */
static int archiving_keep(struct archiving *a, const char *path, int fd)
{
	struct audit_verdict verdict;
	char part[PATH_MAX + 8];
	int result;

	if (fsync(fd))
		return cli_fail_file(a->cli, "write the archive", BM_EIO);
	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	snprintf(part, sizeof(part), "%s.part", path);
	result = archives_verify_one(a->cli, part, &a->keys.trust, &a->at, &verdict);
	if (result)
		return result;
	if (!verdict.receipt_found)
		return audit_failf(a->cli, EXIT_NO, BM_EAUDITOTHER,
				   "the log has changed during the run; give --target one node");
	if (unfinished_keep(path, fd))
		return cli_fail_file(a->cli, "write the archive", BM_EIO);
	a->at = verdict.chain.head;
	a->has_head = true;
	a->files++;
	if (!a->cli->options.json)
		print_fact("wrote", "%s", path);
	(void)fflush(stdout);
	return EXIT_DONE;
}

static int archiving_make_file(struct archiving *a)
{
	char path[PATH_MAX];
	bool is_whole = false;
	FILE *file = NULL;
	int result, fd = -1;

	snprintf(path, sizeof(path), "%s/audit-%012" PRIu64 ARCHIVE_SUFFIX, a->cli->options.args[0],
		 a->at.sequence);
	if (unfinished_open(path, &fd) || !(file = fdopen(fd, "wb")))
		result = cli_fail_file(a->cli, "write the archive", BM_EIO);
	else
		result = archiving_write(a, file, &is_whole);
	if (!result && is_whole)
		result = archiving_keep(a, path, fd);
	a->is_over = a->is_over || !is_whole;
	unfinished_remove();
	if (file)
		fclose(file);
	else if (fd >= 0)
		close(fd);
	return result;
}

/* Opens a client of the same service, with the certificate and the purpose for pruning. */
static int archiving_open_pruner(const struct cli *cli, struct cli *pruner)
{
	struct options *o = &pruner->options;
	char message[YAML_MESSAGE_LEN];

	*o = cli->options;
	o->purpose = o->prune_purpose;
	if (o->prune_profile) {
		o->profile = o->prune_profile;
		o->certificate = o->private_key = NULL;
		if (profile_read(o, message))
			return audit_failf(cli, EXIT_USAGE, 0, "--prune-profile: %s", message);
		if (!o->certificate || !o->private_key)
			return audit_failf(cli, EXIT_USAGE, 0,
					   "--prune-profile: the profile needs cert and key");
	}
	if (!o->purpose)
		o->purpose = cli->options.purpose;
	return cli_open(pruner);
}

static int archiving_prune(const struct archiving *a, struct cli *pruner, uint64_t *pruned)
{
	const int result = audit_prune_before(pruner, &a->at, pruned);

	if (result && !a->cli->options.json)
		fputs("biomatch: the archive is complete, but the log is not pruned. Run the "
		      "command "
		      "again; --prune-profile and --prune-purpose name who may prune\n",
		      stderr);
	return result;
}

static int archiving_print(const struct archiving *a, uint64_t pruned)
{
	const uint64_t first = a->files ? a->first : 0, last = a->files ? a->at.sequence : 0;

	if (a->cli->options.json)
		return json_tell(json_pack(
			"{s:s*,s:o*,s:I,s:I,s:I,s:I,s:s*}", "node", a->cli->options.node,
			"incomplete", a->is_earlier ? json_true() : NULL, "files",
			(json_int_t)a->files, "first", (json_int_t)first, "last", (json_int_t)last,
			"pruned", (json_int_t)pruned, "kept", a->limit));
	if (a->files)
		print_fact("archived", "entries %" PRIu64 " to %" PRIu64 ", which is signed", first,
			   last);
	else
		print_fact("archived", "nothing%s",
			   a->limit ? "" : ": no further checkpoint is old enough");
	if (pruned)
		print_fact("pruned", "%" PRIu64 " entries; the log begins with %" PRIu64, pruned,
			   a->at.sequence);
	if (a->limit)
		print_fact("kept", "%s", a->limit);
	return EXIT_DONE;
}

static int archiving_run(struct cli *cli)
{
	struct archiving a = {.cli = cli};
	struct cli pruner = {0};
	const bool prunes = !cli->options.no_prune;
	uint64_t pruned = 0;
	int result = audit_read_trust(cli, &a.keys);

	audit_nodes_print_name(cli);
	if (!result && prunes)
		result = archiving_open_pruner(cli, &pruner);
	if (!result)
		result = archiving_begin(&a);
	while (!result && !a.is_over && a.at.sequence < a.last)
		result = archiving_make_file(&a);
	if (!result && prunes && a.has_head && a.oldest < a.at.sequence)
		result = archiving_prune(&a, &pruner, &pruned);
	cli_close(&pruner);
	result = result ?: archiving_print(&a, pruned);
	return !result && a.is_earlier ? EXIT_REFER : result;
}

/* Readers of a folder with both kinds would overlook one of them. */
static int archiving_run_folder(struct cli *cli)
{
	const char *folder = cli->options.args[0];
	struct archives plain = {0};
	struct audit_nodes nodes;
	const int result = cli->options.all_nodes && archives_is_folder(folder)
				   ? archives_list(cli, folder, &plain)
				   : EXIT_DONE;

	archives_free(&plain);
	if (result)
		return result;
	if (plain.n)
		return audit_failf(
			cli, EXIT_USAGE, 0,
			"%s is the archive of one node; move it to NEW/NAME" AUDIT_NODE_SUFFIX
			", and give the folder NEW",
			folder);
	if (!cli->options.all_nodes && audit_nodes_are_at(folder, &nodes))
		return audit_failf(cli, EXIT_USAGE, 0,
				   "%s has the logs of all nodes; give --all-nodes", folder);
	unfinished_end_on_signals();
	return cli->options.all_nodes ? audit_nodes_run_all(cli, archiving_run)
				      : archiving_run(cli);
}

/* A missing folder may be on a disk that is not mounted, so the timer does not make it. */
static int archiving_plan_night(struct cli *cli)
{
	struct audit_signed head = {0};
	int result;

	if (!archives_is_folder(cli->options.args[0]))
		return audit_failf(
			cli, EXIT_LOCAL, 0,
			"%s is not a folder; mount the archive's disk, or make the folder",
			cli->options.args[0]);
	result = audit_sign(cli, &head);
	cli->options.all_nodes |= head.n_nodes && !cli->options.node;
	return result;
}

int run_audit_archive(struct cli *cli)
{
	const int result = cli->options.nightly ? archiving_plan_night(cli) : EXIT_DONE;

	return result ?: archiving_run_folder(cli);
}
