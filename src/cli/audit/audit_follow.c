/*
 * audit follow: one line of JSON for each entry. The lines of a page are written, and synced if
 * they go to a file, before the cursor moves, so no entry is ever left out.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "audit.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/memstream.h"
#include "net/client/lasting.h"
#include "net/wire/wire.h"

#define DEFAULT_INTERVAL_MS 1000
#define RETRY_FIRST_MS      250
#define RETRY_MOST_MS       8000
/* Bytes read from the end of the file: more than two of the longest lines. */
#define TAIL_MAX ((size_t)16 * AUDIT_ENTRY_MAX)
/* The cursor's file has SEQUENCE:HASH. After a restore, a second line has its number and time. */
#define CURSOR_MAX     (RECEIPT_LEN + 64)
#define CURSOR_RESTORE "\nrestore "
/* Not an exit code: the call is worth another try. */
#define FOLLOW_AGAIN (-1)

static const struct method follow_method = {WIRE_RPC(AdminService, FollowAudit)};

struct follower {
	struct cli *cli;
	/* The last entry that was written. Before entry 1 it has the number 0. */
	struct audit_receipt cursor;
	bool has_cursor;
	int cursor_fd;
	uint64_t first; /* the entry to begin with if there is no cursor; 0 for the oldest */
	/* The last restore that was written; 0 if there was none. */
	uint64_t restore;
	int64_t restore_ms;
	/* The incomplete last line that a killed follower has left in the file. */
	char *begun;
	size_t begun_len;
	unsigned retry_ms; /* 0 while the service answers */
	/* The time of --sent at the last look, and since when lines have waited for it to change.
	 */
	int64_t sent_ms, unsent_since_ms;
	struct arena entry;
};

/* This descriptor becomes readable when a signal asks the program to stop. */
static int follow_stop_fd = -1;

static void follow_on_signal(int number)
{
	const int before = errno;

	(void)number;
	(void)eventfd_write(follow_stop_fd, 1);
	errno = before;
}

/* Waits for ms milliseconds. Returns false if the program has to stop. */
static bool follow_wait(unsigned ms)
{
	struct pollfd stop = {.fd = follow_stop_fd, .events = POLLIN};
	int ready;

	while ((ready = poll(&stop, 1, (int)ms)) < 0 && errno == EINTR)
		;
	return !ready;
}

/* The first signal lets the page and its cursor be written, and the second ends the program. */
static int follow_catch_signals(struct cli *cli)
{
	const struct sigaction action = {.sa_handler = follow_on_signal,
					 .sa_flags = (int)(SA_RESTART | SA_RESETHAND)};

	follow_stop_fd = eventfd(0, EFD_CLOEXEC);
	if (follow_stop_fd < 0 || sigaction(SIGINT, &action, NULL) ||
	    sigaction(SIGTERM, &action, NULL))
		return cli_fail_file(cli, "wait for signals", BM_EIO);
	return EXIT_DONE;
}

static void follow_parse_restore(struct follower *f, const char *text)
{
	const char *line = strstr(text, CURSOR_RESTORE);
	char *rest;

	if (!line)
		return;
	f->restore = strtoull(line + strlen(CURSOR_RESTORE), &rest, 10);
	f->restore_ms = strtoll(rest, NULL, 10);
}

static int follow_open_cursor(struct follower *f, const char *path)
{
	char text[CURSOR_MAX];
	ssize_t len;

	f->cursor_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (f->cursor_fd < 0 || file_sync_directory(path))
		return cli_fail_file(f->cli, "open the cursor's file", BM_EIO);
	if (flock(f->cursor_fd, LOCK_EX | LOCK_NB) && errno == EWOULDBLOCK)
		return audit_failf(f->cli, EXIT_LOCAL, 0,
				   "another follower uses %s; give each one its own cursor", path);
	len = pread(f->cursor_fd, text, sizeof(text) - 1, 0);
	if (len < 0)
		return cli_fail_file(f->cli, "read the cursor's file", BM_EIO);
	text[len] = '\0';
	follow_parse_restore(f, text);
	text[strcspn(text, "\r\n")] = '\0';
	f->has_cursor = len > 0;
	if (f->has_cursor && audit_parse_receipt(text, 0, &f->cursor))
		return audit_failf(f->cli, EXIT_LOCAL, 0,
				   "%s has no cursor; write SEQUENCE:HASH of the last entry that "
				   "arrived into it, or delete it",
				   path);
	return EXIT_DONE;
}

/* The cursor is far shorter than a sector, so the disk writes it atomically. */
static int follow_move_cursor(struct follower *f, const struct audit_receipt *to)
{
	char hash[2 * AUDIT_HASH_LEN + 1], text[CURSOR_MAX];
	int len;

	f->cursor = *to;
	f->has_cursor = true;
	if (f->cursor_fd < 0)
		return EXIT_DONE;
	bytes_to_hex(to->hash, AUDIT_HASH_LEN, hash);
	if (f->restore)
		len = snprintf(text, sizeof(text),
			       "%" PRIu64 ":%s" CURSOR_RESTORE "%" PRIu64 " %" PRId64 "\n",
			       to->sequence, hash, f->restore, f->restore_ms);
	else
		len = snprintf(text, sizeof(text), "%" PRIu64 ":%s\n", to->sequence, hash);
	if (pwrite(f->cursor_fd, text, (size_t)len, 0) != len || ftruncate(f->cursor_fd, len) ||
	    fdatasync(f->cursor_fd))
		return cli_fail_file(f->cli, "write the cursor's file", BM_EIO);
	return EXIT_DONE;
}

/* A line that is ahead of the cursor was written just before the follower was killed. */
static void follow_adopt_line(struct follower *f, const char *line, size_t len)
{
	json_t *root = json_loadb(line, len, 0, NULL);
	const json_int_t sequence = json_integer_value(json_object_get(root, "sequence"));
	const char *hash = json_string_value(json_object_get(root, "hash"));
	struct audit_receipt written = {.sequence = (uint64_t)sequence};

	if (f->has_cursor && sequence > 0 && written.sequence > f->cursor.sequence && hash &&
	    strlen(hash) == 2 * AUDIT_HASH_LEN &&
	    !bytes_from_hex(hash, written.hash, AUDIT_HASH_LEN))
		f->cursor = written;
	json_decref(root);
}

/* Takes over the memory of the file's last bytes. */
static void follow_adopt_tail(struct follower *f, char *tail, size_t len)
{
	const char *end = memrchr(tail, '\n', len);
	const char *before = end ? memrchr(tail, '\n', (size_t)(end - tail)) : NULL;
	const char *line = before ? before + 1 : tail;

	if (end)
		follow_adopt_line(f, line, (size_t)(end - line));
	f->begun_len = end ? len - (size_t)(end + 1 - tail) : len;
	f->begun = memmove(tail, tail + len - f->begun_len, f->begun_len);
}

static int follow_read_tail(struct follower *f, const char *path)
{
	struct stat file;
	char *tail;
	size_t len;
	int fd;

	if (stat(path, &file) || !S_ISREG(file.st_mode) || !file.st_size)
		return EXIT_DONE;
	len = (size_t)file.st_size < TAIL_MAX ? (size_t)file.st_size : TAIL_MAX;
	tail = malloc(len);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (tail && fd >= 0 && pread(fd, tail, len, file.st_size - (off_t)len) == (ssize_t)len)
		follow_adopt_tail(f, tail, len);
	else
		free(tail);
	if (fd >= 0)
		close(fd);
	return f->begun ? EXIT_DONE : cli_fail_file(f->cli, "read the end of --out", BM_EIO);
}

/* Completes the line that was begun; anything else at the end of the file gets a line of its own.
 */
static int follow_write_lines(struct follower *f, int fd, const char *text, size_t len)
{
	const bool continues =
		f->begun_len < len && (!f->begun_len || !memcmp(text, f->begun, f->begun_len));
	const size_t skip = continues ? f->begun_len : 0;
	int error = continues ? 0 : file_write_full(fd, "\n", 1);

	f->begun_len = 0;
	if (!error)
		error = file_write_full(fd, text + skip, len - skip);
	/* A pipe or a terminal cannot be synced. */
	return !error && fdatasync(fd) && errno != EINVAL && errno != EROFS ? BM_EIO : error;
}

/* The file is opened for each page, so that it can be rotated by renaming it. */
static int follow_write_page(struct follower *f, const char *text, size_t len)
{
	const char *path = f->cli->options.output;
	const bool is_new = path && access(path, F_OK);
	const int fd =
		path ? open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640) : STDOUT_FILENO;
	int result = EXIT_DONE;

	if (fd < 0 || follow_write_lines(f, fd, text, len) || (is_new && file_sync_directory(path)))
		result = cli_fail_file(f->cli, "write the entries", BM_EIO);
	if (path && fd >= 0)
		close(fd);
	return result;
}

static int follow_print_entry(FILE *out, const Biomatch__V1__AuditEntry *entry,
			      const uint8_t hash[AUDIT_HASH_LEN], struct arena *arena)
{
	json_t *root = message_json(&entry->base);
	char hex[2 * AUDIT_HASH_LEN + 1];
	bool failed;

	bytes_to_hex(hash, AUDIT_HASH_LEN, hex);
	failed = json_object_set_new(root, "hash", json_string(hex)) ||
		 audit_line_add_digest(root, arena) ||
		 json_dumpf(root, out, JSON_COMPACT | JSON_ENSURE_ASCII | JSON_REAL_PRECISION(9)) ||
		 putc('\n', out) == EOF;
	json_decref(root);
	return failed ? BM_ENOMEM : 0;
}

static void follow_note_entry(struct follower *f, const Biomatch__V1__AuditEntry *entry,
			      const uint8_t *hash)
{
	char text[AUDIT_RESTORE_TEXT];

	if (entry->stands_for.len)
		fprintf(stderr,
			"biomatch: entry %" PRIu64 " is damaged; its substitute is written\n",
			entry->sequence);
	if (strcmp(entry->operation, AUDIT_RESTORE) != 0)
		return;
	f->restore = entry->sequence;
	f->restore_ms = audit_time_ms(entry->time);
	fprintf(stderr, "biomatch: the log forks at %s\n",
		audit_restore_text(audit_restore_of(entry, hash), text));
}

/* Makes the lines of a page, and checks that they continue the chain. */
static int follow_print_page(struct follower *f, const Biomatch__V1__FollowAuditResponse *page,
			     struct audit_chain *chain, char **text, size_t *len)
{
	FILE *out = memstream_open(text, len);
	const Biomatch__V1__AuditEntry *entry;
	int error = out ? 0 : BM_ENOMEM;

	for (size_t i = 0; !error && i < page->n_entries; i++) {
		arena_reset(&f->entry);
		error = audit_chain_take(
			chain, (struct bytes){page->entries[i].data, page->entries[i].len},
			&f->entry, &entry);
		if (!error)
			error = follow_print_entry(out, entry, chain->head.hash, &f->entry);
		if (!error)
			follow_note_entry(f, entry, chain->head.hash);
	}
	if (out && fclose(out) && !error)
		error = BM_ENOMEM;
	if (error == BM_EAUDIT)
		return audit_failf(f->cli, EXIT_NO, error, "entry %" PRIu64 " %s", chain->next,
				   chain->fault);
	return error ? cli_fail_file(f->cli, "write the entries", error) : EXIT_DONE;
}

/* The first cursor is the place before the first entry, so that a restart finds the lines after it.
 */
static int follow_begin_at(struct follower *f, const ProtobufCBinaryData *packed)
{
	struct audit_receipt before;
	const Biomatch__V1__AuditEntry *entry;
	ProtobufCMessage *message;
	int error = wire_unpack(&biomatch__v1__audit_entry__descriptor, &f->entry,
				(struct bytes){packed->data, packed->len}, &message);

	entry = (const Biomatch__V1__AuditEntry *)message;
	if (error || !entry->sequence || entry->previous.len != AUDIT_HASH_LEN)
		return cli_fail_file(f->cli, "read the first entry", error ? error : BM_EAUDIT);
	before.sequence = entry->sequence - 1;
	memcpy(before.hash, entry->previous.data, AUDIT_HASH_LEN);
	return follow_move_cursor(f, &before);
}

static int follow_take_page(struct follower *f, const Biomatch__V1__FollowAuditResponse *page)
{
	int result = f->has_cursor ? EXIT_DONE : follow_begin_at(f, &page->entries[0]);
	struct audit_chain chain = {.next = f->cursor.sequence + 1, .head = f->cursor};
	char *text = NULL;
	size_t len = 0;

	if (!result)
		result = follow_print_page(f, page, &chain, &text, &len);
	if (!result)
		result = follow_write_page(f, text, len);
	free(text);
	return result ? result : follow_move_cursor(f, &chain.head);
}

static bool follow_is_passing(int error, const struct biomatch_status *status)
{
	if (error)
		return error != BM_EINVAL && error != BM_ETOOBIG;
	return status->code == GRPC_UNAVAILABLE || status->code == GRPC_RESOURCE_EXHAUSTED ||
	       status->code == GRPC_DEADLINE_EXCEEDED || status->code == GRPC_ABORTED ||
	       status->code == GRPC_CANCELLED;
}

/*
 * Says once that the service is away, and doubles the wait. The next try does not wait for a change
 * that a restored store will never have.
 */
static int follow_note_outage(struct follower *f, const char *why)
{
	char clean[BIOMATCH_MESSAGE_MAX];

	text_clean(why, clean, sizeof(clean));
	if (!f->retry_ms)
		fprintf(stderr, "biomatch: %s; trying again\n", clean);
	f->retry_ms = f->retry_ms ? 2 * f->retry_ms : RETRY_FIRST_MS;
	if (f->retry_ms > RETRY_MOST_MS)
		f->retry_ms = RETRY_MOST_MS;
	client_reset(f->cli->client);
	return FOLLOW_AGAIN;
}

static int follow_fail(const struct cli *cli, int error, const struct biomatch_status *status)
{
	if (!error)
		return cli_fail_status(cli, &follow_method, status);
	return cli_fail(cli, EXIT_CONNECTION,
			&(struct failure){.reason = bm_error_reason(error),
					  .message = biomatch_client_error(cli->client),
					  .hint = connection_hint(error)});
}

/*
 * Returns the first entry of the log's new branch, or 0 if no restore explains the lost cursor. If
 * the last restore that was written is gone, the branches part there at the latest.
 */
static uint64_t follow_find_fork(const struct follower *f, const struct audit_restores *restores)
{
	for (size_t i = 0; i < restores->n; i++) {
		if (restores->at[i].at.sequence == f->restore &&
		    restores->at[i].time_ms == f->restore_ms)
			return i + 1 < restores->n ? restores->at[i + 1].at.sequence : 0;
	}
	for (size_t i = 0; i < restores->n; i++) {
		const uint64_t sequence = restores->at[i].at.sequence;

		if (restores->at[i].time_ms > f->restore_ms)
			return f->restore > restores->pruned && f->restore < sequence ? f->restore
										      : sequence;
	}
	return 0;
}

static int follow_again_from(struct follower *f, uint64_t first)
{
	f->first = first;
	f->cursor = (struct audit_receipt){0};
	f->has_cursor = false;
	return FOLLOW_AGAIN;
}

/* If the cursor's entry was damaged while it was the last one, the log has forgotten its hash. */
static int follow_pass_damage(struct follower *f, const struct biomatch_status *refusal)
{
	Biomatch__V1__ExportAuditRequest request = BIOMATCH__V1__EXPORT_AUDIT_REQUEST__INIT;
	const Biomatch__V1__ExportAuditResponse *page;
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)f->cli->options.purpose;
	request.first = f->cursor.sequence;
	request.page_size = 1;
	result = cli_call(f->cli, &audit_export_method, &request.base, &reply);
	if (result)
		return result;
	page = WIRE_AS(ExportAuditResponse, reply);
	if (page->n_entries &&
	    audit_is_substitute((struct bytes){page->entries[0].data, page->entries[0].len}))
		return follow_again_from(f, request.first);
	return follow_fail(f->cli, 0, refusal);
}

/* The log lacks the cursor's entry. Continues with the new branch if the store was restored. */
static int follow_change_branch(struct follower *f, const struct biomatch_status *refusal)
{
	struct audit_restores restores = {0};
	struct biomatch_status status = {0};
	const int result = audit_restores_query(f->cli, &restores, &status);

	f->first = follow_find_fork(f, &restores);
	free(restores.at);
	if (!f->cli->options.once && (result == EXIT_CONNECTION || follow_is_passing(0, &status)))
		return follow_note_outage(f, "the restores cannot be listed");
	if (result)
		return result;
	if (status.code != GRPC_OK || !f->first || f->first > f->cursor.sequence)
		return follow_pass_damage(f, refusal);
	fprintf(stderr,
		"biomatch: the store was restored, and has lost the entries %" PRIu64 " to %" PRIu64
		"; keep their lines for `audit replay`. Continuing with the new branch\n",
		f->first, f->cursor.sequence);
	return follow_again_from(f, f->first);
}

/* The refusal's texts are in the arena, which further calls reset. */
static int follow_find_cursor(struct follower *f, const struct biomatch_status *refusal)
{
	struct arena held = f->cli->arena;
	int result;

	arena_init(&f->cli->arena, held.limit);
	result = follow_change_branch(f, refusal);
	arena_deinit(&held);
	return result;
}

/* Returns 0 if there is no such file. */
static int64_t follow_written_ms(const char *path)
{
	struct stat file;

	if (!path || stat(path, &file))
		return 0;
	return (int64_t)file.st_mtim.tv_sec * 1000 + file.st_mtim.tv_nsec / CLOCK_NS_PER_MS;
}

/* Returns for how long the forwarder has sent nothing, although there are new lines. */
static uint32_t follow_unsent_ms(struct follower *f)
{
	const int64_t sent_ms = follow_written_ms(f->cli->options.sent);
	const int64_t lines_ms = follow_written_ms(f->cli->options.output);
	int64_t for_ms;

	if (sent_ms != f->sent_ms || !f->unsent_since_ms)
		f->unsent_since_ms = sent_ms && lines_ms > sent_ms ? lines_ms : 0;
	f->sent_ms = sent_ms;
	for_ms = f->unsent_since_ms ? clock_wall_ms() - f->unsent_since_ms : 0;
	return for_ms < 0 ? 0 : for_ms > UINT32_MAX ? UINT32_MAX : (uint32_t)for_ms;
}

/* The service watches a feed by these fields. */
static void follow_describe(struct follower *f, Biomatch__V1__FollowAuditRequest *request)
{
	const struct options *o = &f->cli->options;

	request->occasional = (!o->cursor && !o->output) || (o->once && !o->interval_ms);
	request->interval_ms = o->interval_ms ? o->interval_ms : DEFAULT_INTERVAL_MS;
	request->unsent_ms = follow_unsent_ms(f);
}

/* Returns an exit code or FOLLOW_AGAIN. */
static int follow_ask(struct follower *f, ProtobufCMessage **reply)
{
	Biomatch__V1__FollowAuditRequest request = BIOMATCH__V1__FOLLOW_AUDIT_REQUEST__INIT;
	Biomatch__V1__Receipt after = BIOMATCH__V1__RECEIPT__INIT;
	struct biomatch_status status = {0};
	struct cli *cli = f->cli;
	int error;

	after.sequence = f->cursor.sequence;
	after.hash = (ProtobufCBinaryData){AUDIT_HASH_LEN, f->cursor.hash};
	request.purpose = (char *)cli->options.purpose;
	request.after = after.sequence ? &after : NULL;
	if (!request.after)
		request.first = f->has_cursor ? 1 : f->first;
	follow_describe(f, &request);
	arena_reset(&cli->arena);
	biomatch_client_set_wake(cli->client, follow_stop_fd);
	error = biomatch_client_call(cli->client, follow_method.path, &request.base,
				     follow_method.reply, cli->options.timeout_ms, &cli->arena,
				     reply, &status);
	if (!error && status.code == GRPC_OK) {
		if (f->retry_ms)
			fputs("biomatch: the service answers again\n", stderr);
		f->retry_ms = 0;
		return EXIT_DONE;
	}
	if (error == BM_ECANCELLED)
		return FOLLOW_AGAIN;
	if (!error && !strcmp(status.reason, bm_error_reason(BM_EAUDITOTHER)))
		return follow_find_cursor(f, &status);
	if (cli->options.once || !follow_is_passing(error, &status))
		return follow_fail(cli, error, &status);
	return follow_note_outage(f, error ? biomatch_client_error(cli->client) : status.message);
}

static int follow_run(struct follower *f)
{
	const struct options *o = &f->cli->options;
	uint64_t end = 0; /* with --once: the newest entry at the first answer */
	unsigned wait_ms = 0;

	while (follow_wait(wait_ms)) {
		const Biomatch__V1__FollowAuditResponse *page;
		ProtobufCMessage *reply = NULL;
		int result = follow_ask(f, &reply);

		if (result == FOLLOW_AGAIN) {
			/*
			 * The clock's last digits add jitter, so that followers do not retry
			 * together.
			 */
			wait_ms = f->retry_ms / 2 +
				  (unsigned)(clock_monotonic_ns() % (f->retry_ms / 2 + 1));
			continue;
		}
		page = WIRE_AS(FollowAuditResponse, reply);
		if (!result && page->n_entries)
			result = follow_take_page(f, page);
		if (result)
			return result;
		end = end ? end : page->newest_entry;
		if (o->once && (!page->n_entries || f->cursor.sequence >= end))
			break;
		wait_ms = o->interval_ms ? o->interval_ms : DEFAULT_INTERVAL_MS;
		if (page->n_entries && f->cursor.sequence < page->newest_entry)
			wait_ms = 0;
	}
	return EXIT_DONE;
}

int run_audit_follow(struct cli *cli)
{
	struct follower f = {.cli = cli, .cursor_fd = -1, .first = cli->options.first};
	int result = follow_catch_signals(cli);

	/* Standard output has the entries alone, so errors are text on standard error. */
	cli->options.json = false;
	arena_init(&f.entry, 64 * AUDIT_ENTRY_MAX);
	if (!result && cli->options.cursor)
		result = follow_open_cursor(&f, cli->options.cursor);
	if (!result && cli->options.output)
		result = follow_read_tail(&f, cli->options.output);
	if (!result)
		result = follow_run(&f);
	arena_deinit(&f.entry);
	free(f.begun);
	if (f.cursor_fd >= 0)
		close(f.cursor_fd);
	return result;
}
