/* Shared parts of the audit commands: error messages, public keys and the printing of entries. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "audit.h"
#include "net/wire/wire.h"

#define ENTRY_ARENA (64 * AUDIT_ENTRY_MAX)

int audit_failf(const struct cli *cli, enum exit_code code, int reason, const char *format, ...)
{
	char message[1024];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(message, sizeof(message), format, arguments);
	va_end(arguments);
	return cli_fail(cli, code,
			&(struct failure){.reason = reason ? bm_error_reason(reason) : NULL,
					  .message = message});
}

int audit_read_trust(const struct cli *cli, struct audit_keys *out)
{
	const struct list *files = &cli->options.public_keys;

	out->trust = (struct audit_trust){(const uint8_t(*)[AUDIT_KEY_LEN])out->keys, 0};
	if (!files->n)
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){
					.message = "name the public key of the log: --public-key"});
	for (size_t i = 0; i < files->n; i++) {
		size_t n;
		int error = audit_read_keys(files->items[i], out->keys + out->trust.n,
					    AUDIT_MAX_KEYS + 1 - out->trust.n, &n);

		if (error == BM_EINVAL)
			return cli_fail(cli, EXIT_LOCAL,
					&(struct failure){.message = "--public-key is no Ed25519 "
								     "public key in PEM"});
		if (error)
			return cli_fail_file(cli, "read the public key", error);
		out->trust.n += n;
		if (out->trust.n > AUDIT_MAX_KEYS)
			return audit_failf(cli, EXIT_USAGE, 0,
					   "--public-key has more than %d keys; leave out those "
					   "that these entries do not need",
					   AUDIT_MAX_KEYS);
	}
	return EXIT_DONE;
}

static void audit_print_line(const Biomatch__V1__AuditEntry *e, const char *node)
{
	char line[512], clean[512], time[32];
	const char *reason = e->n_reasons ? e->reasons[0] : "";

	time_format(e->time, time);
	snprintf(line, sizeof(line), "%s  %s  %s  %s  %s %s%s%s", time, e->operation,
		 *e->endpoint ? e->endpoint : "-", *e->purpose ? e->purpose : "-", e->outcome,
		 reason, node ? "  @" : "", node ?: "");
	text_clean(line, clean, sizeof(clean));
	printf("%-10" PRIu64 "%s\n", e->sequence, clean);
}

static int audit_print_json(const ProtobufCMessage *entry, const char *node)
{
	json_t *root = message_json(entry);

	if (node && json_object_set_new(root, "node", text_json(node))) {
		json_decref(root);
		root = NULL;
	}
	return json_tell(root);
}

int audit_show_entry(const struct cli *cli, struct bytes packed, uint64_t wanted, bool *shown)
{
	ProtobufCMessage *message;
	struct arena arena;
	int error, result = EXIT_DONE;

	arena_init(&arena, ENTRY_ARENA);
	error = wire_unpack(&biomatch__v1__audit_entry__descriptor, &arena, packed, &message);
	if (error) {
		result = cli_fail(
			cli, EXIT_NO,
			&(struct failure){.reason = bm_error_reason(BM_EAUDIT),
					  .message =
						  "the file holds something that is not an entry"});
	} else {
		const Biomatch__V1__AuditEntry *entry = (const void *)message;

		if (!wanted || entry->sequence == wanted) {
			*shown = true;
			if (cli->options.json || wanted)
				result = audit_print_json(message, cli->options.node);
			else
				audit_print_line(entry, cli->options.node);
		}
	}
	arena_deinit(&arena);
	return result;
}
