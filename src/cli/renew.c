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
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/conf/conf.h"
#include "base/file.h"
#include "base/parse.h"
#include "base/pem.h"
#include "cert.h"
#include "fetch.h"
#include "local.h"

#define DAY_S     86400
#define WAIT_MS   3000
#define LOADED_NS (10 * CLOCK_NS_PER_SEC)
#define LOOK_US   100000

struct renewal {
	const struct cli *cli;
	const struct conf
		*conf; /* of the service whose certificate it is; NULL for an endpoint's */
	const char *path;
	char key_path[PATH_MAX], ca[PATH_MAX]; /* ca: without .pem and .key */
	STACK_OF(X509_INFO) * chain;           /* the file: the certificate and CAs above it */
	X509 *cert;                            /* the first of them, and renewed */
	EVP_PKEY *key;                         /* its private key; NULL where that is not here */
	bool new_key;
};

static int renew_fail(const struct renewal *r, const char *file, const char *why, const char *hint)
{
	char message[PATH_MAX + 256];

	snprintf(message, sizeof(message), "%s: %s", file, why);
	return cli_fail(r->cli, EXIT_LOCAL, &(struct failure){.message = message, .hint = hint});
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
	file = fopen(r->key_path, "re");
	if (file) {
		r->key = PEM_read_PrivateKey(file, NULL, pem_no_pass_phrase, NULL);
		fclose(file);
	}
	if (r->key && X509_check_private_key(r->cert, r->key) != 1) {
		EVP_PKEY_free(r->key);
		r->key = NULL;
	}
	return EXIT_DONE;
}

/* Replaces a file as a whole; it keeps its owner and mode. */
static int renew_write_pem(const struct renewal *r, const char *path, BIO *from)
{
	char *data;
	const long len = BIO_get_mem_data(from, &data);
	struct stat st;
	bool is_there = !stat(path, &st);
	int error = file_replace(path, data, (size_t)len, is_there ? st.st_mode & 0777 : 0644);

	if (!error && is_there && !geteuid() && chown(path, st.st_uid, st.st_gid))
		error = BM_EIO;
	return error ? cert_fail_path(r->cli, "write", path, error) : EXIT_DONE;
}

/* The service's own private key: root's, and readable by the service through its group. */
static int renew_hand_over(const struct renewal *r)
{
	struct stat store;
	bool is_shared = !geteuid() && !stat(r->conf->store.path, &store) && store.st_uid;

	if ((!is_shared || !chown(r->key_path, 0, store.st_gid)) &&
	    !chmod(r->key_path, is_shared ? 0640 : 0600) && !chmod(r->path, 0644))
		return EXIT_DONE;
	return renew_fail(r, r->key_path, strerror(errno), "run this with sudo");
}

static int renew_write_key(const struct renewal *r)
{
	BIO *bio = BIO_new(BIO_s_secmem());
	int result;

	if (bio && PEM_write_bio_PKCS8PrivateKey(bio, r->key, NULL, NULL, 0, NULL, NULL) == 1)
		result = renew_write_pem(r, r->key_path, bio);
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
	result = done ? renew_write_pem(r, r->path, bio)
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
	char path[PATH_MAX];
	BIO *bio = BIO_new(BIO_s_mem());
	X509_REQ *request = r->key ? renew_make_request(r) : NULL;
	int result;

	renew_beside(r->path, ".csr", path);
	if (!r->key)
		result = renew_fail(r, r->key_path,
				    "the private key of the certificate is not here, and neither "
				    "is the CA that signed it",
				    "run this where the CA is, or name it with --signer");
	else if (request && bio && PEM_write_bio_X509_REQ(bio, request) == 1)
		result = renew_write_pem(r, path, bio);
	else
		result = cert_fail_openssl(r->cli, "make the request");
	X509_REQ_free(request);
	BIO_free(bio);
	if (result)
		return result;
	if (r->cli->options.json)
		printf("{\n  \"request\": \"%s\"\n}\n", path);
	else
		printf("The CA that signed %s is not here.\nHave it sign %s, and write that "
		       "certificate to %s.%s\n",
		       r->path, path, r->path, r->conf ? " Then: systemctl reload biomatchd" : "");
	return EXIT_REFER;
}

static int64_t renew_end_s(const X509 *cert)
{
	int days = 0, seconds = 0;

	ASN1_TIME_diff(&days, &seconds, NULL, X509_get0_notAfter(cert));
	return (int64_t)days * DAY_S + seconds;
}

/* Signs it again, for no longer than the CA lasts. */
static int renew_sign(struct renewal *r, const struct issuer *ca)
{
	int64_t left = renew_end_s(ca->cert), wanted = (int64_t)r->cli->options.days * DAY_S;

	if (left <= 0)
		return renew_fail(r, r->ca, "this CA has ended, and so has all that it signed",
				  "make a new one with 'biomatch cert ca', and name it with "
				  "--signer");
	/* The service needs a private key; that of an endpoint may be elsewhere. */
	if (!r->key && r->conf) {
		r->key = cert_make_key(r->cli->options.ed25519);
		r->new_key = true;
		if (!r->key || X509_set_pubkey(r->cert, r->key) != 1)
			return cert_fail_openssl(r->cli, "make a key");
	}
	return cert_sign_again(r->cert, ca, (long)(wanted < left ? wanted : left))
		       ? EXIT_DONE
		       : cert_fail_openssl(r->cli, "sign the certificate");
}

/* Whether the service has the new certificate by now. */
static bool renew_is_used(const char *host, uint16_t port, const X509 *cert, bool *runs)
{
	static const char *const server[] = {"certificate", "server", NULL};
	struct reading reading;
	struct tm end;
	double ends;

	*runs = !fetch_reading(host, port, WAIT_MS, &reading);
	if (!*runs)
		return false;
	ends = reading_sum(&reading, "biomatch_certificate_expiry_seconds", server);
	reading_deinit(&reading);
	return ASN1_TIME_to_tm(X509_get0_notAfter(cert), &end) == 1 &&
	       (int64_t)ends == (int64_t)timegm(&end);
}

static int renew_reload(const struct renewal *r)
{
	const int64_t limit = clock_monotonic_ns() + LOADED_NS;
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
	while (!renew_is_used(*host ? host : "localhost", port, r->cert, &runs)) {
		if (clock_monotonic_ns() > limit)
			return renew_fail(r, r->path, "the service does not use it",
					  "'journalctl -u biomatchd EVENT=certificates_refused' "
					  "says why");
		usleep(LOOK_US);
	}
	if (!r->cli->options.json)
		puts("The service uses it. Open connections stayed.");
	return EXIT_DONE;
}

static void renew_tell(const struct renewal *r)
{
	struct tm end;
	char text[32];

	ASN1_TIME_to_tm(X509_get0_notAfter(r->cert), &end);
	strftime(text, sizeof(text), "%Y-%m-%d", &end);
	if (r->cli->options.json)
		printf("{\n  \"renewed\": \"%s\",\n  \"ends\": \"%s\"\n}\n", r->path, text);
	else
		printf("renewed %s until %s%s\n", r->path, text,
		       r->new_key ? ", with a new private key" : "");
}

/* The CA is here, and is the one that has signed the certificate, or that the caller names. */
static bool renew_has_ca(const struct renewal *r, const struct issuer *ca)
{
	return r->cli->options.signer || X509_verify(r->cert, X509_get0_pubkey(ca->cert)) == 1;
}

static int renew_certificate(struct renewal *r)
{
	char ca_key[PATH_MAX + 8];
	struct issuer ca = {NULL, NULL};
	int result = renew_read(r);

	snprintf(ca_key, sizeof(ca_key), "%s.key", r->ca);
	if (result)
		return result;
	if (access(ca_key, F_OK) && errno == ENOENT && !r->cli->options.signer)
		return renew_ask_ca(r);
	result = cert_open_issuer(r->cli, r->ca, &ca);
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
		renew_tell(r);
	return !result && r->conf ? renew_reload(r) : result;
}

/* conf is NULL for the certificate of an endpoint. */
static int renew_one(const struct cli *cli, const struct conf *conf, const char *path)
{
	struct renewal r = {.cli = cli, .conf = conf, .path = path};
	char config[PATH_MAX];
	int result;

	snprintf(config, sizeof(config), "%s", local_config(&cli->options));
	if (cli->options.signer)
		snprintf(r.ca, sizeof(r.ca), "%s", cli->options.signer);
	else
		snprintf(r.ca, sizeof(r.ca), "%.4000s/pki/ca", dirname(config));
	if (conf)
		snprintf(r.key_path, sizeof(r.key_path), "%s", conf->server.private_key);
	else
		renew_beside(path, ".key", r.key_path);
	result = renew_certificate(&r);
	EVP_PKEY_free(r.key);
	sk_X509_INFO_pop_free(r.chain, X509_INFO_free);
	return result;
}

static bool renew_is_same(const char *one, const char *other)
{
	struct stat a, b;

	return !stat(one, &a) && !stat(other, &b) && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

int run_renew(struct cli *cli)
{
	const struct options *o = &cli->options;
	char message[CONF_MESSAGE_LEN] = "";
	struct conf *conf;
	int error = conf_open(local_config(o), &conf, message), result = EXIT_DONE;

	if (error && !o->n_args)
		return cli_fail(cli, EXIT_LOCAL,
				&(struct failure){.message = message,
						  .hint = geteuid() ? "run this with sudo"
								    : "'biomatch doctor' says what "
								      "is missing"});
	for (size_t i = 0; !result && i < o->n_args; i++) {
		bool is_servers = !error && renew_is_same(o->args[i], conf->server.certificate);

		result = renew_one(cli, is_servers ? conf : NULL, o->args[i]);
	}
	if (!o->n_args)
		result = renew_one(cli, conf, conf->server.certificate);
	if (!error)
		conf_close(conf);
	return result;
}
