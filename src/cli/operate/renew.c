/* renew: a certificate for another year: the service's own, which it then uses, or an endpoint's.
 */
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/conf/conf.h"
#include "base/conf/yaml.h"
#include "base/keysource.h"
#include "base/parse.h"
#include "base/pem.h"
#include "base/utc.h"
#include "cli/certs/cert.h"
#include "cli/certs/cert_record.h"
#include "cli/certs/cert_served.h"
#include "cli/core/local.h"

/* State that all renewals of one command share. */
struct renewals {
	char ca[PATH_MAX];         /* without .pem and .key */
	struct cert_record known;  /* the record of the service's CA, with its CRLs */
	struct cert_record signer; /* opened for the first signature */
};

struct renewal {
	const struct cli *cli;
	const struct conf
		*conf; /* of the service whose certificate it is; NULL for an endpoint's */
	struct renewals *all;
	const char *path;
	char key_name[PATH_MAX];
	STACK_OF(X509_INFO) * chain; /* the file: the certificate and CAs above it */
	X509 *cert;                  /* the first of them, and renewed */
	EVP_PKEY *key;               /* its private key; NULL where that is not here */
	char key_fault[256];         /* why the key cannot be used */
	bool key_is_other, new_key;
};

static int renew_fail(const struct renewal *r, const char *file, const char *why, const char *hint)
{
	return cert_fail(r->cli, file, why, hint);
}

/* "lane.pem" with the suffix ".key" is "lane.key". */
static void renew_beside(const char *path, const char *suffix, char out[PATH_MAX])
{
	size_t len = strlen(path);

	if (len > 4 && !strcmp(path + len - 4, ".pem"))
		len -= 4;
	snprintf(out, PATH_MAX, "%.*s%s", (int)len, path, suffix);
}

static int renew_read(struct renewal *r)
{
	FILE *file = fopen(r->path, "re");

	if (!file)
		return renew_fail(r, r->path, strerror(errno),
				  errno == EACCES ? "run this with sudo"
						  : "'biomatch cert' makes a certificate");
	r->chain = PEM_X509_INFO_read(file, NULL, pem_no_pass_phrase, NULL);
	fclose(file);
	for (int i = 0; i < sk_X509_INFO_num(r->chain); i++) {
		if (sk_X509_INFO_value(r->chain, i)->x_pkey)
			return renew_fail(r, r->path, "has a private key in it, too",
					  "put the two into files of their own");
	}
	if (sk_X509_INFO_num(r->chain) > 0)
		r->cert = sk_X509_INFO_value(r->chain, 0)->x509;
	if (!r->cert)
		return renew_fail(r, r->path, "is not a certificate in PEM",
				  "'biomatch cert' makes one");
	if (X509_check_ca(r->cert))
		return renew_fail(r, r->path, "is a CA, and was not changed",
				  "make the next CA with 'biomatch cert ca', add it to "
				  "server.client_ca, and renew the others with --signer");
	return EXIT_DONE;
}

static int renew_refuse_revoked(const struct renewal *r, const struct cert_record *record)
{
	if (!cert_record_revokes(record, r->cert))
		return EXIT_DONE;
	return renew_fail(r, r->path, "it or its key has been revoked, so it is not renewed",
			  "certify a new key, with 'biomatch cert sign', 'cert endpoint' or 'cert "
			  "server'");
}

/*
 * Returns whether a file holds the key itself: no credential, and nothing that refers to a token.
 */
static bool renew_is_plain_key(const char *name)
{
	struct keysource source;
	const bool is_plain = !keysource_init(&source, name) && !*source.uri &&
			      !source.file.is_credential &&
			      strstr((const char *)source.file.data, "PRIVATE KEY-----");

	keysource_deinit(&source);
	return is_plain;
}

static void renew_read_key(struct renewal *r)
{
	const int error = keysource_open_private(r->key_name, r->cert, &r->key);

	if (error)
		snprintf(r->key_fault, sizeof(r->key_fault), "%s", keyfile_fault());
	r->key_is_other = error == BM_ETLS;
}

/* The service's own private key: root's, and readable by the service through its group. */
static int renew_hand_over(const struct renewal *r)
{
	struct stat store;
	bool is_shared = !geteuid() && !stat(r->conf->store.path, &store) && store.st_uid;

	if (!keysource_is_path(r->key_name) || access(r->key_name, F_OK))
		return EXIT_DONE;
	if ((!is_shared || !chown(r->key_name, 0, store.st_gid)) &&
	    !chmod(r->key_name, is_shared ? 0640 : 0600) && !chmod(r->path, 0644))
		return EXIT_DONE;
	return renew_fail(r, r->key_name, strerror(errno), "run this with sudo");
}

static int renew_write_key(const struct renewal *r)
{
	BIO *bio = BIO_new(BIO_s_secmem());
	int result;

	if (bio && PEM_write_bio_PKCS8PrivateKey(bio, r->key, NULL, NULL, 0, NULL, NULL) == 1)
		result = cert_replace(r->cli, r->key_name, bio);
	else
		result = cert_fail_openssl(r->cli, "encode the key");
	BIO_free(bio);
	return result;
}

static int renew_write_cert(const struct renewal *r)
{
	BIO *bio = BIO_new(BIO_s_mem());
	bool done = bio != NULL;
	int result;

	for (int i = 0; done && i < sk_X509_INFO_num(r->chain); i++) {
		X509 *cert = sk_X509_INFO_value(r->chain, i)->x509;

		done = !cert || PEM_write_bio_X509(bio, cert) == 1;
	}
	result = done ? cert_replace(r->cli, r->path, bio)
		      : cert_fail_openssl(r->cli, "encode the certificate");
	BIO_free(bio);
	return result;
}

static X509_REQ *renew_make_request(const struct renewal *r)
{
	X509_REQ *request = X509_to_X509_REQ(r->cert, NULL, NULL);
	STACK_OF(X509_EXTENSION) *extensions = sk_X509_EXTENSION_new_null();
	int place = X509_get_ext_by_NID(r->cert, NID_subject_alt_name, -1);
	bool done = request && extensions && X509_REQ_set_pubkey(request, r->key) == 1 &&
		    (place < 0 ||
		     X509v3_add_ext(&extensions, X509_get_ext(r->cert, place), -1) != NULL) &&
		    X509_REQ_add_extensions(request, extensions) == 1 &&
		    X509_REQ_sign(request, r->key, cert_digest(r->key)) > 0;

	sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
	if (done)
		return request;
	X509_REQ_free(request);
	return NULL;
}

/* For a CA that is not on this machine. The key stays, so that the service works meanwhile. */
static int renew_ask_ca(const struct renewal *r)
{
	char path[PATH_MAX], shown[KEYSOURCE_SHOWN_MAX];
	BIO *bio = BIO_new(BIO_s_mem());
	X509_REQ *request = r->key ? renew_make_request(r) : NULL;
	int result;

	renew_beside(r->path, ".csr", path);
	if (!r->key)
		result = renew_fail(r, keysource_shown(r->key_name, shown),
				    "the private key of the certificate is not here, and neither "
				    "is the CA that signed it",
				    "run this where the CA is, or name it with --signer");
	else if (request && bio && PEM_write_bio_X509_REQ(bio, request) == 1)
		result = cert_replace(r->cli, path, bio);
	else
		result = cert_fail_openssl(r->cli, "make the request");
	X509_REQ_free(request);
	BIO_free(bio);
	if (result)
		return result;
	if (r->cli->options.json)
		result = json_tell(json_pack("{s:o}", "request", text_json(path)));
	else
		printf("The CA that signed %s is not here.\nHave it sign %s, and write that "
		       "certificate to %s.%s\n",
		       r->path, path, r->path, r->conf ? " Then: systemctl reload biomatchd" : "");
	return result ? result : EXIT_REFER;
}

static int64_t renew_end_s(const X509 *cert)
{
	int days = 0, seconds = 0;

	ASN1_TIME_diff(&days, &seconds, NULL, X509_get0_notAfter(cert));
	return (int64_t)days * CLOCK_DAY_S + seconds;
}

/* The service needs a key that fits. Only a plain key that was read is ever replaced. */
static int renew_replace_key(struct renewal *r)
{
	char shown[KEYSOURCE_SHOWN_MAX];

	if (!renew_is_plain_key(r->key_name))
		return renew_fail(r, keysource_shown(r->key_name, shown), r->key_fault,
				  "certify this key with 'biomatch cert server --use-key'");
	r->key = cert_make_key(r->cli->options.ed25519);
	r->new_key = true;
	if (!r->key || X509_set_pubkey(r->cert, r->key) != 1)
		return cert_fail_openssl(r->cli, "make a key");
	return EXIT_DONE;
}

/* The former certificate stays valid, so it is recorded, too: it has to be revoked with the new. */
static int renew_open_record(const struct renewal *r, const struct issuer *ca)
{
	struct cert_record *record = &r->all->signer;
	int result = record->file ? EXIT_DONE : cert_record_open(r->cli, ca->base, true, record);

	if (result) {
		cert_record_close(record);
		return result;
	}
	result = renew_refuse_revoked(r, record);
	if (!result && X509_verify(r->cert, X509_get0_pubkey(ca->cert)) == 1)
		result = cert_record_add(r->cli, record, r->cert, ca->cert);
	return result;
}

/*
 * Signs the certificate again. It never outlasts the CA, and ends earlier than before only if
 * --days asks for that.
 */
static int renew_sign(struct renewal *r, const struct issuer *ca)
{
	const int64_t left = renew_end_s(ca->cert), had = renew_end_s(r->cert);
	int64_t wanted = MIN((int64_t)cert_days(&r->cli->options) * CLOCK_DAY_S, left);
	int result;

	if (left <= 0)
		return renew_fail(r, ca->base, "this CA has ended, and so has all that it signed",
				  "make a new one with 'biomatch cert ca', and name it with "
				  "--signer");
	result = renew_open_record(r, ca);
	if (!result && r->conf && r->key_is_other)
		result = renew_replace_key(r);
	if (result)
		return result;
	if (!cert_sign_again(r->cert, ca,
			     !r->cli->options.days && had >= wanted ? 0 : (long)wanted))
		return cert_fail_openssl(r->cli, "sign the certificate");
	return cert_record_add(r->cli, &r->all->signer, r->cert, ca->cert);
}

static int renew_reload(const struct renewal *r)
{
	pid_t daemon = local_daemon(r->conf->store.path);
	char host[PARSE_HOST_MAX + 1];
	uint16_t port;
	bool runs = daemon && !parse_address(r->conf->ops.listen, host, &port);

	if (!runs) {
		if (!r->cli->options.json)
			puts("The service does not run. Next: systemctl start biomatchd");
		return EXIT_DONE;
	}
	if (kill(daemon, SIGHUP))
		return renew_fail(r, "the service", strerror(errno), "systemctl reload biomatchd");
	if (!cert_await_served(host, port, r->cert))
		return renew_fail(r, r->path, "the service does not use it", CERT_NOT_SERVED);
	if (!r->cli->options.json)
		puts("The service uses it. Open connections stayed.");
	return EXIT_DONE;
}

static int renew_tell(const struct renewal *r)
{
	char day[UTC_SIZE];

	utc_format_day(utc_from_asn1(X509_get0_notAfter(r->cert)), day);
	if (r->cli->options.json)
		return json_tell(
			json_pack("{s:o,s:s}", "renewed", text_json(r->path), "ends", day));
	printf("renewed %s until %s%s\n", r->path, day,
	       r->new_key ? ", with a new private key" : "");
	if (r->conf && !r->key)
		printf("Its private key was left as it is, and cannot be read here: %s\n",
		       r->key_fault);
	return EXIT_DONE;
}

/* The CA is here, and is the one that has signed the certificate, or that the caller names. */
static bool renew_has_ca(const struct renewal *r, const struct issuer *ca)
{
	return r->cli->options.signer || X509_verify(r->cert, X509_get0_pubkey(ca->cert)) == 1;
}

static int renew_certificate(struct renewal *r)
{
	char ca_key[PATH_MAX + 8];
	struct issuer ca = {0};
	int result = renew_read(r);

	snprintf(ca_key, sizeof(ca_key), "%s.key", r->all->ca);
	if (!result)
		result = renew_refuse_revoked(r, &r->all->known);
	if (!result)
		result = cert_refuse(r->cli, r->path, cert_judge_key(X509_get0_pubkey(r->cert)));
	if (result)
		return result;
	renew_read_key(r);
	if (!keyfile_exists(ca_key) && errno == ENOENT && !r->cli->options.signer)
		return renew_ask_ca(r);
	result = cert_open_issuer(r->cli, r->all->ca, &ca);
	if (!result && !renew_has_ca(r, &ca)) {
		cert_close_issuer(&ca);
		return renew_ask_ca(r);
	}
	if (!result)
		result = renew_sign(r, &ca);
	cert_close_issuer(&ca);
	if (!result && r->new_key)
		result = renew_write_key(r);
	if (!result)
		result = renew_write_cert(r);
	if (!result && r->conf)
		result = renew_hand_over(r);
	if (!result)
		result = renew_tell(r);
	return !result && r->conf ? renew_reload(r) : result;
}

/* conf is NULL for the certificate of an endpoint. */
static int renew_one(const struct cli *cli, struct renewals *all, const struct conf *conf,
		     const char *path)
{
	struct renewal r = {.cli = cli, .conf = conf, .all = all, .path = path};
	int result;

	if (conf)
		snprintf(r.key_name, sizeof(r.key_name), "%s", conf->server.private_key);
	else
		renew_beside(path, ".key", r.key_name);
	result = renew_certificate(&r);
	EVP_PKEY_free(r.key);
	sk_X509_INFO_pop_free(r.chain, X509_INFO_free);
	return result;
}

static int renew_read_option(const struct cli *cli, const struct yaml_value *option,
			     const char *folder, struct cert_record *known)
{
	const bool is_list = !strcmp(option->key, "crl");
	char path[PATH_MAX], own[PATH_MAX];
	int result;

	if (!option->text || (!is_list && strcmp(option->key, "client_ca") != 0))
		return EXIT_DONE;
	if (*option->text == '/')
		snprintf(path, sizeof(path), "%s", option->text);
	else
		snprintf(path, sizeof(path), "%.2000s/%.2000s", folder, option->text);
	result = cert_record_read_lists(cli, known, path, is_list);
	renew_beside(path, ".crl", own);
	return result || is_list ? result : cert_record_read_lists(cli, known, own, false);
}

/* The service's revocation lists count even if the rest of its configuration cannot be used. */
static int renew_read_lists(const struct cli *cli, const char *folder, struct cert_record *known)
{
	char message[YAML_MESSAGE_LEN];
	const struct yaml_value *section;
	struct yaml_tree *tree;
	int result = EXIT_DONE;

	if (access(local_config(&cli->options), R_OK))
		return EXIT_DONE;
	if (yaml_tree_open(local_config(&cli->options), &tree, message))
		return cert_fail(cli, "cannot find the revocation lists", message, NULL);
	section = yaml_tree_root(tree)->first;
	while (section && (section->kind != YAML_MAP || strcmp(section->key, "server") != 0))
		section = section->next;
	for (const struct yaml_value *v = section ? section->first : NULL; !result && v;
	     v = v->next)
		result = renew_read_option(cli, v, folder, known);
	yaml_tree_close(tree);
	return result;
}

/* A certificate that the service's CA has revoked is not renewed by another signer either. */
static int renew_prepare(const struct cli *cli, struct renewals *all)
{
	const char *signer = cli->options.signer, *folder;
	char config[PATH_MAX], own[PATH_MAX];
	int result;

	snprintf(config, sizeof(config), "%s", local_config(&cli->options));
	folder = dirname(config);
	snprintf(own, sizeof(own), "%.4000s/pki/ca", folder);
	snprintf(all->ca, sizeof(all->ca), "%s", signer ? signer : own);
	result = cert_record_open(cli, access(folder, X_OK) ? all->ca : own, false, &all->known);
	return result ? result : renew_read_lists(cli, folder, &all->known);
}

static bool renew_is_same(const char *one, const char *other)
{
	struct stat a, b;

	return !stat(one, &a) && !stat(other, &b) && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

/* A file that is refused does not keep the others from being renewed. */
static int renew_each(const struct cli *cli, struct renewals *all, const struct conf *conf)
{
	const struct options *o = &cli->options;
	int worst = EXIT_DONE;

	if (conf && !o->n_args)
		return renew_one(cli, all, conf, conf->server.certificate);
	for (size_t i = 0; i < o->n_args; i++) {
		const bool is_servers = conf && renew_is_same(o->args[i], conf->server.certificate);
		const int result = renew_one(cli, all, is_servers ? conf : NULL, o->args[i]);

		worst = MAX(worst, result);
	}
	return worst;
}

int run_renew(struct cli *cli)
{
	const struct options *o = &cli->options;
	char message[CONF_MESSAGE_LEN] = "";
	struct renewals all = {0};
	struct conf *conf;
	int error = conf_open(local_config(o), &conf, message), result;

	if (error && !o->n_args)
		return cli_fail(cli, EXIT_LOCAL,
				&(struct failure){.message = message,
						  .hint = geteuid() ? "run this with sudo"
								    : "'biomatch doctor' says what "
								      "is missing"});
	result = renew_prepare(cli, &all);
	if (!result)
		result = renew_each(cli, &all, error ? NULL : conf);
	cert_record_close(&all.known);
	cert_record_close(&all.signer);
	if (!error)
		conf_close(conf);
	return result;
}
