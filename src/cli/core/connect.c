#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/input.h"
#include "cli/cli.h"
#include "net/wire/wire.h"

#define CONNECT_MS 10000

struct biomatch_options cli_client_options(const struct options *o)
{
	return (struct biomatch_options){
		.target = o->target,
		.certificate = o->certificate,
		.private_key = o->private_key,
		.ca = o->ca,
		.server_name = o->server_name,
		.connect_ms = CONNECT_MS,
	};
}

int cli_open(struct cli *cli)
{
	const struct biomatch_options options = cli_client_options(&cli->options);
	char message[BIOMATCH_MESSAGE_MAX];
	int error;

	/* The client limits the bytes of a reply. Unpacked, a listing has many times as many. */
	arena_init(&cli->arena, 0);
	if (cli->options.fails_over)
		error = biomatch_service_open(&options, NULL, &cli->service, message);
	else
		error = biomatch_client_open(&options, &cli->client, message);
	if (!error)
		return EXIT_DONE;
	return cli_fail(cli, error == BM_EINVAL ? EXIT_USAGE : EXIT_LOCAL,
			&(struct failure){.reason = bm_error_reason(error), .message = message});
}

void cli_close(struct cli *cli)
{
	biomatch_client_close(cli->client);
	biomatch_service_close(cli->service);
	if (cli->client || cli->service)
		arena_deinit(&cli->arena);
}

const char *connection_hint(int error)
{
	switch (error) {
	case BM_ENET:
		return "check --target and that biomatchd is running";
	case BM_ETLS:
		return "check --cert, --key, --ca and --server-name";
	case BM_EDEADLINE:
		return "try again, or allow more time with --timeout";
	default:
		return NULL;
	}
}

bool reason_is_finding(const char *reason)
{
	static const int findings[] = {BM_ENOFACE, BM_EMANYFACES, BM_EFACESMALL, BM_EFACECUT};

	for (size_t i = 0; i < sizeof(findings) / sizeof(findings[0]); i++) {
		if (!strcmp(reason, bm_error_reason(findings[i])))
			return true;
	}
	return false;
}

static bool connect_refers_write(const char *reason)
{
	static const int referrals[] = {BM_EFACESDIFFER, BM_ENEWER, BM_EDUPLICATE, BM_EEARLIER,
					BM_EUNCERTAIN};

	for (size_t i = 0; i < sizeof(referrals) / sizeof(referrals[0]); i++) {
		if (!strcmp(reason, bm_error_reason(referrals[i])))
			return true;
	}
	return false;
}

static void connect_print_failure_json(const struct failure *f)
{
	json_t *root = json_pack("{s:{s:s*,s:s*,s:o,s:s*,s:s*}}", "error", "status", f->status,
				 "reason", f->reason, "message", text_json(f->message), "field",
				 f->field, "hint", f->hint);

	if (root)
		(void)json_print(root, 0);
	putchar('\n');
	json_decref(root);
}

static void connect_print_failure_text(const struct failure *f)
{
	char field[256];

	fputs("biomatch: ", stderr);
	print_lines(f->message, stderr);
	/* The service names some fields in its text. */
	if (f->field && !strstr(f->message, f->field)) {
		text_clean(f->field, field, sizeof(field));
		fprintf(stderr, " [%s]", field);
	}
	if (f->status || f->reason)
		fprintf(stderr, " (%s%s%s)", f->status ? f->status : "",
			f->status && f->reason ? ", " : "", f->reason ? f->reason : "");
	if (f->hint)
		fprintf(stderr, "; %s", f->hint);
	fputc('\n', stderr);
}

int cli_fail(const struct cli *cli, enum exit_code code, const struct failure *failure)
{
	if (cli->options.json)
		connect_print_failure_json(failure);
	else
		connect_print_failure_text(failure);
	return code;
}

int cli_fail_file(const struct cli *cli, const char *what, int error)
{
	char message[256];
	bool system = error == BM_EIO || error == BM_EINVAL;
	const char *why = system ? input_strerror(errno) : bm_error_text(error);

	snprintf(message, sizeof(message), "cannot %s: %s", what, why);
	return cli_fail(cli, EXIT_LOCAL, &(struct failure){.message = message});
}

static const char *connect_or_null(const char *text)
{
	return *text ? text : NULL;
}

/* An error within a stream names the missing field only in its text. */
static bool connect_lacks(const struct biomatch_status *status, const char *field)
{
	char text[WIRE_MESSAGE_MAX];

	if (strcmp(status->reason, bm_error_reason(BM_EMISSING)) != 0)
		return false;
	wire_error_message(&(struct wire_error){.code = BM_EMISSING, .field = field}, text);
	return *status->field ? !strcmp(status->field, field)
			      : !strncmp(status->message, text, strlen(text));
}

const char *purpose_hint(const struct biomatch_status *status)
{
	return connect_lacks(status, "purpose")
		       ? "--purpose=NAME, BIOMATCH_PURPOSE or a profile names the purpose"
		       : NULL;
}

int cli_fail_status(const struct cli *cli, const struct method *method,
		    const struct biomatch_status *status)
{
	struct failure failure = {
		.status = grpc_status_name((int)status->code),
		.reason = connect_or_null(status->reason),
		.message = *status->message ? status->message : "the service gave no reason",
		.field = connect_or_null(status->field),
	};
	enum exit_code code = EXIT_SERVICE;

	/* Only the service knows whether the certificate names a person. */
	if (connect_lacks(status, "officer"))
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){.message = "who decides? Give --officer=NAME"});
	failure.hint = purpose_hint(status);
	if (failure.hint) {
		code = EXIT_USAGE;
	} else if (!strcmp(status->reason, bm_error_reason(BM_EDENIED)) &&
		   !*(cli->options.purpose ?: "")) {
		failure.hint = "call with another certificate (--profile, or --cert and --key), or "
			       "have the policy changed";
	} else if (connect_lacks(status, "gallery") && strstr(method->path, "/Walk")) {
		failure.hint = "which gallery has the travellers? Give --gallery=NAME";
		code = EXIT_USAGE;
	} else if (method->missing_is_no && status->code == GRPC_NOT_FOUND) {
		code = EXIT_NO;
	} else if (reason_is_finding(status->reason) || connect_refers_write(status->reason)) {
		code = EXIT_REFER;
	}
	return cli_fail(cli, code, &failure);
}

void cli_set_text(ProtobufCMessage *request, const char *name, const char *text)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(request->descriptor, name);

	if (field)
		*(const char **)(void *)((char *)request + field->offset) = text;
}

/* Returns a copy of the request that says who acts, if it has such fields; NULL without memory. */
static const ProtobufCMessage *connect_add_officer(struct cli *cli, const ProtobufCMessage *request)
{
	const struct options *o = &cli->options;
	ProtobufCMessage *copy;

	if (!o->officer && !o->session)
		return request;
	copy = arena_alloc(&cli->arena, request->descriptor->sizeof_message);
	if (!copy)
		return NULL;
	memcpy(copy, request, request->descriptor->sizeof_message);
	if (o->officer)
		cli_set_text(copy, "officer", o->officer);
	if (o->session)
		cli_set_text(copy, "session", o->session);
	return copy;
}

int cli_fail_connection(const struct cli *cli, int error)
{
	return cli_fail(cli, EXIT_CONNECTION,
			&(struct failure){.reason = bm_error_reason(error),
					  .message = biomatch_client_error(cli->client),
					  .hint = connection_hint(error)});
}

int cli_try(struct cli *cli, const struct method *method, const ProtobufCMessage *request,
	    ProtobufCMessage **reply, struct biomatch_status *status)
{
	int64_t start = clock_monotonic_ns();
	const ProtobufCMessage *sent =
		connect_add_officer(cli, wire_expect(request, method->request));
	int error;

	if (!sent)
		return cli_fail_file(cli, "make the request", BM_ENOMEM);
	error = biomatch_client_call(cli->client, method->path, sent, method->reply,
				     cli->options.timeout_ms, &cli->arena, reply, status);
	cli->elapsed_us = (clock_monotonic_ns() - start) / CLOCK_NS_PER_US;
	return error ? cli_fail_connection(cli, error) : EXIT_DONE;
}

int cli_call(struct cli *cli, const struct method *method, const ProtobufCMessage *request,
	     ProtobufCMessage **reply)
{
	struct biomatch_status status;
	int result = cli_try(cli, method, request, reply, &status);

	return result || status.code == GRPC_OK ? result : cli_fail_status(cli, method, &status);
}
