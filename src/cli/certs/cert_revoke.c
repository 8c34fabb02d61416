/* cert revoke: locks out an endpoint, with every certificate that it has had. */
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/certs.h"
#include "base/clock.h"
#include "base/pem.h"
#include "cert.h"
#include "cert_crl.h"

/* The certificate that an argument names. */
struct revoke_named {
	struct cert_entry entry;
	bool by_serial; /* other keys of the same name stay valid */
};

struct revoking {
	const struct cli *cli;
	struct issuer ca;
	STACK_OF(X509) * cas; /* CA.pem, which has two while the CA is being replaced */
	struct cert_record record;
	struct revoke_named *named;
	size_t n_named;
	bool *chosen; /* for each entry of the record */
};

/* The list names keys, which also counts under a former CA of the same name. */
static bool revoke_reaches(const struct revoking *r, const X509 *ca)
{
	return ca && !X509_subject_name_cmp(ca, r->ca.cert);
}

/* Servers may share their first name, such as a balancer's, so only its key identifies a server. */
static bool revoke_shares_name(X509 *cert, const struct cert_entry *entry)
{
	return !certname_is_endpoint(entry->name) &&
	       (X509_get_extended_key_usage(cert) & XKU_SSL_SERVER);
}

/* A certificate that is older than the record is added to the record. */
static int revoke_name_file(struct revoking *r, const char *path, size_t at)
{
	struct cert_entry *out = &r->named[at].entry;
	FILE *file = fopen(path, "re");
	X509 *cert, *signer;
	int result;

	if (!file)
		return cert_fail_path(r->cli, "read", path, BM_EIO);
	cert = PEM_read_X509(file, NULL, pem_no_pass_phrase, NULL);
	fclose(file);
	signer = cert ? certs_find_signer(r->cas, cert) : NULL;
	if (!cert || !cert_entry_init(out, cert, r->ca.cert))
		result = cert_fail(r->cli, path, "is not a certificate in PEM",
				   "name the endpoint, as 'biomatch cert list' shows it");
	else if (cert_find_ca(r->cas, out->key))
		result = cert_fail(r->cli, path, "is the CA itself",
				   "to end the trust in a CA, remove it from server.client_ca");
	else if (!revoke_reaches(r, signer))
		result = cert_fail(r->cli, path, "was signed by another CA",
				   "revoke it with that CA");
	else
		result = cert_record_add(r->cli, &r->record, cert, signer);
	r->named[at].by_serial = !result && revoke_shares_name(cert, out);
	X509_free(cert);
	return result;
}

static int revoke_name(struct revoking *r, const char *argument)
{
	const size_t at = r->n_named++;

	for (size_t i = 0; i < r->record.n; i++) {
		const struct cert_entry *entry = &r->record.entries[i];

		r->named[at].by_serial = !strcasecmp(entry->serial, argument);
		if ((r->named[at].by_serial || !strcmp(entry->name, argument)) &&
		    revoke_reaches(r, cert_find_ca(r->cas, entry->ca))) {
			r->named[at].entry = *entry;
			return EXIT_DONE;
		}
	}
	if (!access(argument, F_OK))
		return revoke_name_file(r, argument, at);
	return cert_fail(r->cli, argument,
			 "is no file, and the CA's record has no such certificate",
			 "'biomatch cert list' shows the record; name the file of a certificate "
			 "that is older than the record");
}

/* Chooses the certificates of the named endpoints, and all others that have one of their keys. */
static void revoke_choose(struct revoking *r)
{
	const struct cert_entry *entries = r->record.entries;

	for (size_t i = 0; i < r->record.n; i++) {
		bool is_named = false;

		for (const struct revoke_named *k = r->named; k < r->named + r->n_named; k++)
			is_named |= k->by_serial ? !strcmp(entries[i].serial, k->entry.serial)
						 : !strcmp(entries[i].name, k->entry.name);
		for (size_t j = 0; is_named && j < r->record.n; j++)
			r->chosen[j] |= !strcmp(entries[j].key, entries[i].key);
	}
}

static int revoke_mark(struct revoking *r)
{
	int result = EXIT_DONE;

	r->chosen = calloc(r->record.n + 1, sizeof(*r->chosen));
	if (!r->chosen)
		return cert_fail_path(r->cli, "read", r->record.path, BM_ENOMEM);
	revoke_choose(r);
	for (size_t i = 0; !result && i < r->record.n; i++) {
		struct cert_entry *entry = &r->record.entries[i];

		if (!r->chosen[i] || entry->revoked_s)
			continue;
		entry->revoked_s = clock_wall_ms() / 1000;
		result = cert_record_append(r->cli, &r->record, entry);
	}
	return result;
}

/* A service reads only ca.crl, also if ca.pem has been joined with a CA of another name. */
static int revoke_write_beside(const struct revoking *r)
{
	const char *slash = strrchr(r->ca.base, '/'), *name = slash ? slash + 1 : r->ca.base;
	struct cert_record beside = {0};
	char base[PATH_MAX];
	int result = EXIT_DONE;
	STACK_OF(X509) * cas;

	snprintf(base, sizeof(base), "%.*sca", (int)(name - r->ca.base), r->ca.base);
	cas = strcmp(name, "ca") != 0 ? cert_read_cas(base) : NULL;
	if (sk_X509_num(cas) > 1 && certs_find_signer(cas, r->ca.cert))
		result = cert_record_open(r->cli, base, true, &beside)
				 ?: cert_crl_write(r->cli, &r->ca, &r->record, &beside);
	cert_record_close(&beside);
	certs_free(cas);
	return result;
}

static int revoke_tell(const struct revoking *r)
{
	json_t *all = json_array(), *root;
	int result = EXIT_DONE;

	for (size_t i = 0; i < r->record.n; i++) {
		const struct cert_entry *entry = &r->record.entries[i];

		if (!r->chosen[i] || !revoke_reaches(r, cert_find_ca(r->cas, entry->ca)))
			continue;
		json_array_append_new(
			all, json_pack("{s:s,s:s}", "name", entry->name, "serial", entry->serial));
		if (!r->cli->options.json)
			printf("revoked %s, serial %s\n", entry->name, entry->serial);
	}
	root = json_pack("{s:o,s:o}", "revoked", all, "list", text_json(r->record.list_path));
	if (r->cli->options.json)
		result = json_print(root, JSON_INDENT(2));
	else
		printf("wrote %s\nA service loads it within two seconds if its server.client_ca is "
		       "%s.pem.\nIt passes the list to the other nodes and to gateways.\nIf no "
		       "service runs here, copy the list beside that file on one node.\n",
		       r->record.list_path, r->cli->options.args[0]);
	json_decref(root);
	return result;
}

static int revoke_all(struct revoking *r)
{
	const struct options *o = &r->cli->options;
	int result;

	r->named = calloc(o->n_args, sizeof(*r->named));
	if (!r->named)
		return cli_fail_file(r->cli, "read the arguments", BM_ENOMEM);
	result = cert_record_open(r->cli, o->args[0], true, &r->record);
	for (size_t i = 1; !result && i < o->n_args; i++)
		result = revoke_name(r, o->args[i]);
	if (result)
		return result;
	/* Certificates that were named by their files may have been added. */
	cert_record_close(&r->record);
	result = cert_record_open(r->cli, o->args[0], true, &r->record);
	if (!result)
		result = revoke_mark(r);
	if (!result)
		result = cert_crl_write(r->cli, &r->ca, &r->record, &r->record)
				 ?: revoke_write_beside(r);
	return result ? result : revoke_tell(r);
}

/* The arguments are CA ENDPOINT... */
int run_cert_revoke(struct cli *cli)
{
	struct revoking r = {.cli = cli};
	int result = cert_read_issuer(cli, cli->options.args[0], &r.ca);

	r.cas = result ? NULL : cert_read_cas(r.ca.base);
	if (!result)
		result = r.cas ? revoke_all(&r) : cert_fail_openssl(cli, "use the CA");
	free(r.named);
	free(r.chosen);
	certs_free(r.cas);
	cert_record_close(&r.record);
	cert_close_issuer(&r.ca);
	return result;
}
