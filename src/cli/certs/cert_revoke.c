/* cert revoke: locks out an endpoint, with every certificate that it has had. */
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/pem.h"
#include "cert.h"
#include "cert_record.h"

struct revoking {
	const struct cli *cli;
	struct issuer ca;
	struct cert_entry own; /* describes the CA's certificate */
	struct cert_record record;
	struct cert_entry named[CLI_MAX_ARGS]; /* a certificate for each argument */
	bool by_serial[CLI_MAX_ARGS];          /* the endpoint's other keys stay valid */
	size_t n_named;
	bool *chosen; /* for each entry of the record */
};

/* A certificate that is older than the record is added to the record. */
static int revoke_name_file(struct revoking *r, const char *path, struct cert_entry *out)
{
	FILE *file = fopen(path, "re");
	X509 *cert;
	int result;

	if (!file)
		return cert_fail_path(r->cli, "read", path, BM_EIO);
	cert = PEM_read_X509(file, NULL, pem_no_pass_phrase, NULL);
	fclose(file);
	if (!cert || !cert_entry_init(out, cert, r->ca.cert))
		result = cert_fail(r->cli, path, "is not a certificate in PEM",
				   "name the endpoint, as 'biomatch cert list' shows it");
	else if (!strcmp(out->key, r->own.key))
		result = cert_fail(r->cli, path, "is the CA itself",
				   "to end the trust in a CA, remove it from server.client_ca");
	else if (X509_verify(cert, X509_get0_pubkey(r->ca.cert)) != 1)
		result = cert_fail(r->cli, path, "was signed by another CA",
				   "revoke it with that CA");
	else
		result = cert_record_add(r->cli, &r->record, cert, r->ca.cert);
	X509_free(cert);
	return result;
}

static int revoke_name(struct revoking *r, const char *argument)
{
	const size_t at = r->n_named++;

	for (size_t i = 0; i < r->record.n; i++) {
		const struct cert_entry *entry = &r->record.entries[i];

		r->by_serial[at] = !strcasecmp(entry->serial, argument);
		if (!strcmp(entry->ca, r->own.ca) &&
		    (r->by_serial[at] || !strcmp(entry->name, argument))) {
			r->named[at] = *entry;
			return EXIT_DONE;
		}
	}
	r->by_serial[at] = false;
	if (!access(argument, F_OK))
		return revoke_name_file(r, argument, &r->named[at]);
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

		for (size_t k = 0; k < r->n_named; k++)
			is_named |= r->by_serial[k] ? !strcmp(entries[i].serial, r->named[k].serial)
						    : !strcmp(entries[i].name, r->named[k].name);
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

static bool revoke_add_entry(X509_CRL *list, const struct cert_entry *entry)
{
	X509_REVOKED *revoked = X509_REVOKED_new();
	ASN1_INTEGER *serial = cert_entry_serial(entry);
	ASN1_TIME *when = ASN1_TIME_set(NULL, (time_t)entry->revoked_s);
	const bool done = revoked && serial && when &&
			  X509_REVOKED_set_serialNumber(revoked, serial) == 1 &&
			  X509_REVOKED_set_revocationDate(revoked, when) == 1 &&
			  X509_CRL_add0_revoked(list, revoked) == 1;

	if (!done)
		X509_REVOKED_free(revoked);
	ASN1_INTEGER_free(serial);
	ASN1_TIME_free(when);
	return done;
}

static bool revoke_copy_entries(X509_CRL *list, X509_CRL *former)
{
	const STACK_OF(X509_REVOKED) *all = X509_CRL_get_REVOKED(former);

	for (int i = 0; i < sk_X509_REVOKED_num(all); i++) {
		X509_REVOKED *copy = X509_REVOKED_dup(sk_X509_REVOKED_value(all, i));

		if (!copy || X509_CRL_add0_revoked(list, copy) != 1) {
			X509_REVOKED_free(copy);
			return false;
		}
	}
	return true;
}

/* Nothing publishes this list at intervals, so it holds as long as the CA. */
static bool revoke_sign(X509_CRL *list, const struct issuer *ca)
{
	ASN1_TIME *now = X509_gmtime_adj(NULL, CERT_BACKDATE_S);
	ASN1_INTEGER *number = ASN1_INTEGER_new();
	X509_EXTENSION *key_id;
	X509V3_CTX context;
	bool done;

	X509V3_set_ctx(&context, ca->cert, NULL, NULL, list, 0);
	key_id = X509V3_EXT_conf_nid(NULL, &context, NID_authority_key_identifier, "keyid,issuer");
	done = now && number && key_id && X509_CRL_set_version(list, X509_CRL_VERSION_2) == 1 &&
	       X509_CRL_set_issuer_name(list, X509_get_subject_name(ca->cert)) == 1 &&
	       X509_CRL_set1_lastUpdate(list, now) == 1 &&
	       X509_CRL_set1_nextUpdate(list, X509_get0_notAfter(ca->cert)) == 1 &&
	       ASN1_INTEGER_set_int64(number, clock_wall_ms()) == 1 &&
	       X509_CRL_add1_ext_i2d(list, NID_crl_number, number, 0, 0) == 1 &&
	       X509_CRL_add_ext(list, key_id, -1) == 1 && X509_CRL_sort(list) == 1 &&
	       X509_CRL_sign(list, ca->key, cert_digest(ca->key)) > 0;
	X509_EXTENSION_free(key_id);
	ASN1_INTEGER_free(number);
	ASN1_TIME_free(now);
	return done;
}

/* The file keeps the lists of other CAs, and the entries of this CA's former list. */
static int revoke_write_list(const struct revoking *r)
{
	const X509_NAME *issuer = X509_get_subject_name(r->ca.cert);
	X509_CRL *list = X509_CRL_new();
	BIO *bio = BIO_new(BIO_s_mem());
	bool done = list && bio;
	int result;

	for (int i = 0; done && i < sk_X509_CRL_num(r->record.lists); i++) {
		X509_CRL *former = sk_X509_CRL_value(r->record.lists, i);

		done = X509_CRL_verify(former, X509_get0_pubkey(r->ca.cert)) == 1
			       ? revoke_copy_entries(list, former)
			       : PEM_write_bio_X509_CRL(bio, former) == 1;
	}
	for (size_t i = 0; done && i < r->record.n; i++) {
		const struct cert_entry *entry = &r->record.entries[i];

		if (entry->revoked_s && !strcmp(entry->ca, r->own.ca) &&
		    !cert_record_lists(&r->record, issuer, entry))
			done = revoke_add_entry(list, entry);
	}
	if (done && revoke_sign(list, &r->ca) && PEM_write_bio_X509_CRL(bio, list) == 1)
		result = cert_replace(r->cli, r->record.list_path, bio);
	else
		result = cert_fail_openssl(r->cli, "sign the revocation list");
	X509_CRL_free(list);
	BIO_free(bio);
	return result;
}

static int revoke_tell(const struct revoking *r)
{
	json_t *all = json_array(), *root;
	int result = EXIT_DONE;

	for (size_t i = 0; i < r->record.n; i++) {
		const struct cert_entry *entry = &r->record.entries[i];

		if (!r->chosen[i] || strcmp(entry->ca, r->own.ca) != 0)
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
	int result = cert_record_open(r->cli, o->args[0], true, &r->record);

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
		result = revoke_write_list(r);
	return result ? result : revoke_tell(r);
}

/* The arguments are CA ENDPOINT... */
int run_cert_revoke(struct cli *cli)
{
	struct revoking r = {.cli = cli};
	int result = cert_read_issuer(cli, cli->options.args[0], &r.ca);

	if (!result)
		result = cert_entry_init(&r.own, r.ca.cert, r.ca.cert)
				 ? revoke_all(&r)
				 : cert_fail_openssl(cli, "use the CA");
	free(r.chosen);
	cert_record_close(&r.record);
	cert_close_issuer(&r.ca);
	return result;
}
