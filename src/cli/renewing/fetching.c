/* Asks for an endpoint's renewal, tries it, and replaces the file. */
#include "fetching.h"

#include <errno.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/certs.h"
#include "base/crl.h"
#include "biomatch/node/v1/certificate_service.pb-c.h"
#include "cli/certs/cert.h"
#include "draft.h"
#include "seen.h"

/* The calls of one endpoint. */
struct asking {
	struct fetching *run;
	const struct biomatch_options *endpoint;
	const char *targets[BIOMATCH_ADDRESSES_MAX]; /* that have answered */
	size_t n_targets;
	struct arena arena;
	char why[2 * BIOMATCH_MESSAGE_MAX]; /* the last call has failed */
};

/* The first text of each kind that an address has returned, or NULL. */
struct answer {
	const char *certificate, *authorities;
};

void fetching_fail(struct fetching *run, enum exit_code code, const char *file, const char *what,
		   const char *why)
{
	char message[PATH_MAX + 1024];

	snprintf(message, sizeof(message), "%s: %s: %s", file, what, why);
	run->result = MAX(run->result, (int)code);
	if (json_array_append_new(run->faults, text_json(message)) || !run->cli->options.json)
		cli_fail(run->cli, code, &(struct failure){.message = message});
}

static void fetching_fail_file(struct fetching *run, const char *file)
{
	fetching_fail(run, EXIT_LOCAL, file, "cannot be replaced", strerror(errno));
}

bool fetching_has_replaced(const struct fetching *run, const char *file)
{
	for (size_t i = 0; i < json_array_size(run->replaced); i++) {
		if (!strcmp(json_string_value(json_array_get(run->replaced, i)), file))
			return true;
	}
	return false;
}

static void fetching_commit(struct fetching *run, struct draft *draft, const char *file)
{
	if (!draft_commit(draft) || json_array_append_new(run->replaced, text_json(file)))
		fetching_fail_file(run, file);
	else if (!run->cli->options.json)
		printf("replaced %s\n", file);
}

static void fetching_keep_answer(const Biomatch__Node__V1__FetchCertificateResponse *reply,
				 struct answer *out)
{
	if (reply && !out->certificate && *reply->certificate)
		out->certificate = reply->certificate;
	if (reply && !out->authorities && *reply->authorities)
		out->authorities = reply->authorities;
}

/* Each call has a new client, which cannot fall back on former files. Returns an exit code. */
static int fetching_call(struct asking *ask, const struct biomatch_options *options, char *server,
			 struct answer *out)
{
	Biomatch__Node__V1__FetchCertificateRequest request =
		BIOMATCH__NODE__V1__FETCH_CERTIFICATE_REQUEST__INIT;
	struct biomatch_client *client;
	struct biomatch_status status;
	ProtobufCMessage *reply;
	int error = biomatch_client_open(options, &client, ask->why);

	if (error)
		return error == BM_EINVAL ? EXIT_USAGE : EXIT_LOCAL;
	if (server)
		request.certificate = server;
	error = biomatch_client_call(
		client, WIRE_CALL(CertificateService, FetchCertificate, &request),
		ask->run->cli->options.timeout_ms, &ask->arena, &reply, &status);
	snprintf(ask->why, sizeof(ask->why), "%s: %s", options->target,
		 error ? biomatch_client_error(client) : status.message);
	biomatch_client_close(client);
	if (error)
		return EXIT_CONNECTION;
	fetching_keep_answer(WIRE_AS(Biomatch__Node__V1__FetchCertificateResponse, reply), out);
	return reply ? EXIT_DONE : EXIT_SERVICE;
}

/* Asks every address, because one may be behind. It is enough that one answers. */
static int fetching_call_first(struct asking *ask, struct answer *out)
{
	struct biomatch_options one = *ask->endpoint;
	char *rest, *list = arena_strndup(&ask->arena, one.target, strlen(one.target));
	int result = EXIT_USAGE;

	snprintf(ask->why, sizeof(ask->why), "the target names no address");
	for (one.target = list ? strtok_r(list, ", ", &rest) : NULL;
	     one.target && ask->n_targets < BIOMATCH_ADDRESSES_MAX;
	     one.target = strtok_r(NULL, ", ", &rest)) {
		result = fetching_call(ask, &one, NULL, out);
		if (!result)
			ask->targets[ask->n_targets++] = one.target;
	}
	return ask->n_targets ? EXIT_DONE : result;
}

/* Each address that has answered before has to answer again. */
static int fetching_call_again(struct asking *ask, struct biomatch_options options, char *server,
			       struct answer *out)
{
	int result = EXIT_DONE;

	for (size_t i = 0; !result && i < ask->n_targets; i++) {
		options.target = ask->targets[i];
		result = fetching_call(ask, &options, server, out);
	}
	return result;
}

/* `trial` names the draft in place of the file. */
static void fetching_try(struct asking *ask, const struct biomatch_options *trial,
			 struct draft *draft, const char *file)
{
	const int result = fetching_call_again(ask, *trial, NULL, &(struct answer){0});

	if (result)
		fetching_fail(ask->run, (enum exit_code)result, file,
			      "it stays, because its replacement cannot connect", ask->why);
	else
		fetching_commit(ask->run, draft, file);
}

static bool fetching_has_ca(const STACK_OF(X509) * cas, const X509 *ca)
{
	for (int i = 0; i < sk_X509_num(cas); i++) {
		if (crl_same_ca(sk_X509_value(cas, i), ca))
			return true;
	}
	return false;
}

static bool fetching_is_endorsed(const STACK_OF(X509) * own, X509 *ca)
{
	for (int i = 0; i < sk_X509_num(own); i++) {
		if (lineage_endorses(sk_X509_value(own, i), ca))
			return X509_self_signed(ca, 1) == 1;
	}
	return false;
}

/* Only a CA can name its successor. Otherwise a stolen server key could plant a CA for good. */
static bool fetching_follow_cas(struct draft *draft, const STACK_OF(X509) * offered)
{
	STACK_OF(X509) *own = certs_parse(draft->text);
	bool done = own != NULL;

	for (int i = 0; done && i < sk_X509_num(offered); i++) {
		X509 *ca = sk_X509_value(offered, i);

		if (!fetching_has_ca(own, ca) && fetching_is_endorsed(own, ca))
			done = draft_change(draft, NULL, ca);
	}
	for (int i = 0; done && i < sk_X509_num(own); i++) {
		const X509 *ca = sk_X509_value(own, i);

		if (!fetching_has_ca(offered, ca) && lineage_has_successor(ca, offered))
			done = draft_change(draft, ca, NULL);
	}
	certs_free(own);
	return done;
}

static void fetching_renew_cas(struct asking *ask, const char *text)
{
	struct biomatch_options trial = *ask->endpoint;
	STACK_OF(X509) *offered = certs_parse(text);
	struct draft draft;
	bool done = draft_open(&draft, trial.ca) && offered;

	if (done && strcmp(draft.target, ask->run->kept_ca) != 0)
		done = fetching_follow_cas(&draft, offered);
	trial.ca = draft.path;
	if (!done || (draft.differs && !draft_write(&draft)))
		fetching_fail_file(ask->run, ask->endpoint->ca);
	else if (draft.differs)
		fetching_try(ask, &trial, &draft, ask->endpoint->ca);
	draft_close(&draft);
	certs_free(offered);
}

/* The file of trusted CAs is about servers, and may lack the CAs that the service has offered. */
static bool fetching_is_from_own_ca(X509 *renewal, X509 *own, const char *ca, const char *offered)
{
	STACK_OF(X509) *trusted = certs_read(ca), *others = offered ? certs_parse(offered) : NULL;
	const bool is_own =
		lineage_continues(renewal, own, trusted) || lineage_continues(renewal, own, others);

	certs_free(trusted);
	certs_free(others);
	return is_own;
}

/*
 * Writes a draft of the file with its renewal, or reports why not. Close the draft in any case.
 * Another CA's certificate is no fault: after a machine has moved to a new CA, its daemon still
 * lists the last renewal of the former one.
 */
static bool fetching_draft(struct fetching *run, const char *file, X509 *renewal, const char *ca,
			   const char *offered, struct draft *out)
{
	X509 *own = draft_open(out, file) ? certs_parse_first(out->text) : NULL;
	bool done = false;

	if (own && !(renewal && seen_is_renewal(renewal, own))) {
		fetching_fail(run, EXIT_SERVICE, file, "it stays",
			      "the answer is no later certificate with the same key and names");
	} else if (own && !fetching_is_from_own_ca(renewal, own, ca, offered)) {
		if (!run->cli->options.json)
			printf("kept %s, because the later certificate is from another CA\n", file);
	} else {
		done = own && draft_change(out, own, renewal) && draft_write(out);
		if (!done)
			fetching_fail_file(run, file);
	}
	X509_free(own);
	return done;
}

static void fetching_renew_own(struct asking *ask, const struct answer *answer)
{
	struct biomatch_options trial = *ask->endpoint;
	const char *file = trial.certificate;
	X509 *renewal = certs_parse_first(answer->certificate);
	struct draft draft;

	trial.certificate = draft.path;
	if (fetching_draft(ask->run, file, renewal, trial.ca, answer->authorities, &draft))
		fetching_try(ask, &trial, &draft, file);
	draft_close(&draft);
	X509_free(renewal);
}

/* Returns why a client would refuse the server that has this file, or NULL. */
static const char *fetching_check_server(const char *text, const char *ca)
{
	STACK_OF(X509) *chain = certs_parse(text);
	X509_STORE_CTX *check = X509_STORE_CTX_new();
	X509_STORE *store = X509_STORE_new();
	const char *fault = "the CA's file cannot be read";

	if (chain && check && store && X509_STORE_load_file(store, ca) == 1 &&
	    X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN) == 1 &&
	    X509_STORE_CTX_init(check, store, sk_X509_value(chain, 0), chain) == 1 &&
	    X509_STORE_CTX_set_default(check, "ssl_server") == 1)
		fault = X509_verify_cert(check) == 1
				? NULL
				: X509_verify_cert_error_string(X509_STORE_CTX_get_error(check));
	X509_STORE_CTX_free(check);
	X509_STORE_free(store);
	certs_free(chain);
	return fault;
}

void fetching_install_server(struct fetching *run, const char *file, X509 *renewal, const char *ca)
{
	struct draft draft;

	if (fetching_draft(run, file, renewal, ca, NULL, &draft)) {
		const char *fault = fetching_check_server(draft.text, ca);

		if (fault)
			fetching_fail(run, EXIT_SERVICE, file,
				      "it stays, because clients would refuse its replacement",
				      fault);
		else
			fetching_commit(run, &draft, file);
	}
	draft_close(&draft);
}

static void fetching_renew_server(struct asking *ask, const char *file)
{
	X509 *own = cert_read_file(file), *renewal = NULL;
	char *text = own ? certs_format_one(own) : NULL;
	struct answer answer = {0};
	const int result =
		text ? fetching_call_again(ask, *ask->endpoint, text, &answer) : EXIT_LOCAL;

	if (result) {
		fetching_fail(ask->run, (enum exit_code)result, file, "cannot ask for its renewal",
			      text ? ask->why : "it cannot be read as a certificate in PEM");
	} else if (answer.certificate) {
		renewal = certs_parse_first(answer.certificate);
		fetching_install_server(ask->run, file, renewal, ask->endpoint->ca);
	}
	X509_free(renewal);
	X509_free(own);
	free(text);
}

void fetching_endpoint(struct fetching *run, const struct biomatch_options *endpoint,
		       char *const *servers, size_t n_servers)
{
	struct asking ask = {.run = run, .endpoint = endpoint};
	const size_t faults = json_array_size(run->faults);
	struct answer answer = {0};
	const int result = fetching_call_first(&ask, &answer);

	if (result)
		fetching_fail(run, (enum exit_code)result, endpoint->certificate,
			      "cannot ask for its renewal", ask.why);
	if (answer.authorities)
		fetching_renew_cas(&ask, answer.authorities);
	/* The CA takes the use of a renewal as the sign that the endpoint trusts its signer. */
	if (answer.certificate && json_array_size(run->faults) == faults)
		fetching_renew_own(&ask, &answer);
	for (size_t i = 0; !result && i < n_servers; i++)
		fetching_renew_server(&ask, servers[i]);
	arena_deinit(&ask.arena);
}
