/* cert ca, server, endpoint, key, audit: what a test or a small deployment needs. */
#include <errno.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/file.h"
#include "base/parse.h"
#include "base/pem.h"
#include "cert.h"

#define PATH_MAX_LEN 4096
#define CERT_MAX     ((size_t)64 << 10)
#define SERIAL_LEN   16
/* Clocks of endpoints differ. */
#define BACKDATE_S (-300)
#define URI_PREFIX "biomatch://"

int cert_fail_openssl(const struct cli *cli, const char *what)
{
	const char *why = ERR_reason_error_string(ERR_peek_last_error());
	char message[256];

	snprintf(message, sizeof(message), "cannot %s: %s", what, why ? why : "OpenSSL failed");
	ERR_clear_error();
	return cli_fail(cli, EXIT_LOCAL, &(struct failure){.message = message});
}

EVP_PKEY *cert_make_key(bool ed25519)
{
	return ed25519 ? EVP_PKEY_Q_keygen(NULL, NULL, "ED25519") : EVP_EC_gen("P-256");
}

static bool cert_set_random_serial(X509 *cert)
{
	uint8_t serial[SERIAL_LEN];
	BIGNUM *number;
	bool done;

	if (getrandom(serial, sizeof(serial), 0) != (ssize_t)sizeof(serial))
		return false;
	serial[0] &= 0x7f;
	number = BN_bin2bn(serial, sizeof(serial), NULL);
	done = number && BN_to_ASN1_INTEGER(number, X509_get_serialNumber(cert));
	BN_free(number);
	return done;
}

static bool cert_add_extension(X509 *cert, X509 *issuer, int nid, const char *value)
{
	X509_EXTENSION *extension;
	X509V3_CTX context;
	bool done;

	X509V3_set_ctx(&context, issuer, cert, NULL, NULL, 0);
	extension = X509V3_EXT_conf_nid(NULL, &context, nid, value);
	done = extension && X509_add_ext(cert, extension, -1) == 1;
	X509_EXTENSION_free(extension);
	return done;
}

/* What a certificate is for. */
struct purpose {
	const char *constraints, *usage, *extended; /* extended: NULL for a CA */
};

static const struct purpose ca_purpose = {"critical,CA:TRUE,pathlen:0",
					  "critical,keyCertSign,cRLSign", NULL};
static const struct purpose server_purpose = {"critical,CA:FALSE", "critical,digitalSignature",
					      "serverAuth"};
/* A daemon that asks others is their endpoint, too. */
static const struct purpose node_purpose = {"critical,CA:FALSE", "critical,digitalSignature",
					    "serverAuth,clientAuth"};
static const struct purpose endpoint_purpose = {"critical,CA:FALSE", "critical,digitalSignature",
						"clientAuth"};

static bool cert_add_extensions(X509 *cert, X509 *issuer, const struct purpose *purpose)
{
	return cert_add_extension(cert, issuer, NID_basic_constraints, purpose->constraints) &&
	       cert_add_extension(cert, issuer, NID_key_usage, purpose->usage) &&
	       cert_add_extension(cert, issuer, NID_subject_key_identifier, "hash") &&
	       cert_add_extension(cert, issuer, NID_authority_key_identifier, "keyid:always") &&
	       (!purpose->extended ||
		cert_add_extension(cert, issuer, NID_ext_key_usage, purpose->extended));
}

/* Adds a name of this type; text is used literally, never as OpenSSL's configuration. */
static bool cert_add_name(GENERAL_NAMES *names, int type, const char *text)
{
	GENERAL_NAME *name = GENERAL_NAME_new();
	ASN1_STRING *value = NULL;

	if (!name)
		return false;
	if (type == GEN_IPADD) {
		value = a2i_IPADDRESS(text);
	} else {
		value = ASN1_IA5STRING_new();
		if (value && ASN1_STRING_set(value, text, -1) != 1) {
			ASN1_STRING_free(value);
			value = NULL;
		}
	}
	if (value)
		GENERAL_NAME_set0_value(name, type, value);
	if (!value || !sk_GENERAL_NAME_push(names, name)) {
		GENERAL_NAME_free(name);
		return false;
	}
	return true;
}

static int cert_name_type(const char *text)
{
	ASN1_OCTET_STRING *address = a2i_IPADDRESS(text);
	int type = address ? GEN_IPADD : GEN_DNS;

	if (!strncmp(text, URI_PREFIX, strlen(URI_PREFIX)))
		type = GEN_URI;
	ASN1_OCTET_STRING_free(address);
	ERR_clear_error();
	return type;
}

static bool cert_add_names(X509 *cert, char *const *texts, size_t n)
{
	GENERAL_NAMES *names = sk_GENERAL_NAME_new_null();
	bool done = names != NULL;

	for (size_t i = 0; done && i < n; i++)
		done = cert_add_name(names, cert_name_type(texts[i]), texts[i]);
	done = done && X509_add1_ext_i2d(cert, NID_subject_alt_name, names, 0, 0) == 1;
	sk_GENERAL_NAME_pop_free(names, GENERAL_NAME_free);
	return done;
}

struct request {
	const struct purpose *purpose;
	const char *common_name;
	char *const *names;
	size_t n_names;
	unsigned days;
};

static bool cert_fill_in(X509 *cert, EVP_PKEY *key, const struct issuer *by,
			 const struct request *r)
{
	X509_NAME *subject = X509_get_subject_name(cert);

	return X509_set_version(cert, X509_VERSION_3) == 1 && cert_set_random_serial(cert) &&
	       X509_gmtime_adj(X509_getm_notBefore(cert), BACKDATE_S) &&
	       X509_time_adj_ex(X509_getm_notAfter(cert), (int)r->days, 0, NULL) &&
	       X509_set_pubkey(cert, key) == 1 &&
	       X509_NAME_add_entry_by_NID(subject, NID_commonName, MBSTRING_UTF8,
					  (const unsigned char *)r->common_name, -1, -1, 0) == 1 &&
	       X509_set_issuer_name(cert, X509_get_subject_name(by->cert)) == 1 &&
	       cert_add_extensions(cert, by->cert, r->purpose) &&
	       (!r->n_names || cert_add_names(cert, r->names, r->n_names));
}

const EVP_MD *cert_digest(const EVP_PKEY *key)
{
	return EVP_PKEY_is_a(key, "ED25519") ? NULL : EVP_sha256();
}

static void cert_drop_extension(X509 *cert, int nid)
{
	int place = X509_get_ext_by_NID(cert, nid, -1);

	if (place >= 0)
		X509_EXTENSION_free(X509_delete_ext(cert, place));
}

bool cert_sign_again(X509 *cert, const struct issuer *by, long seconds)
{
	cert_drop_extension(cert, NID_subject_key_identifier);
	cert_drop_extension(cert, NID_authority_key_identifier);
	return cert_set_random_serial(cert) &&
	       X509_gmtime_adj(X509_getm_notBefore(cert), BACKDATE_S) &&
	       X509_gmtime_adj(X509_getm_notAfter(cert), seconds) &&
	       X509_set_issuer_name(cert, X509_get_subject_name(by->cert)) == 1 &&
	       cert_add_extension(cert, by->cert, NID_subject_key_identifier, "hash") &&
	       cert_add_extension(cert, by->cert, NID_authority_key_identifier, "keyid:always") &&
	       X509_sign(cert, by->key, cert_digest(by->key)) > 0;
}

/* A signed certificate; by is NULL for one that signs itself. */
static X509 *cert_make_cert(EVP_PKEY *key, const struct issuer *by, const struct request *r)
{
	X509 *cert = X509_new();
	struct issuer self = {cert, key};
	const struct issuer *issuer = by ? by : &self;

	if (cert && cert_fill_in(cert, key, issuer, r) &&
	    X509_sign(cert, issuer->key, cert_digest(issuer->key)) > 0)
		return cert;
	X509_free(cert);
	return NULL;
}

/* Takes the rights of whoever called sudo, who is in its variables; false where nobody did. */
static bool cert_become_caller(void)
{
	const char *user = getenv("SUDO_UID"), *group = getenv("SUDO_GID");
	uint64_t uid, gid;

	return !geteuid() && user && group && !parse_uint(user, 1, UINT32_MAX - 1, &uid) &&
	       !parse_uint(group, 0, UINT32_MAX - 1, &gid) && !setegid((gid_t)gid) &&
	       !seteuid((uid_t)uid);
}

/*
 * Writes what a memory BIO holds to a new file. Under sudo it belongs to whoever called it, as an
 * integrator who has to read their key, unless they may not write there: a service's own files
 * are root's.
 */
static int cert_write_bio(const char *path, BIO *bio, unsigned mode)
{
	char *data;
	const size_t len = (size_t)BIO_get_mem_data(bio, &data);
	const bool is_caller = cert_become_caller();
	int error = file_write_new(path, data, len, mode);
	const int reason = errno;

	if (is_caller && (seteuid(0) || setegid(0)))
		abort();
	if (error && is_caller && reason == EACCES)
		return file_write_new(path, data, len, mode);
	errno = reason;
	return error;
}

int cert_fail_path(const struct cli *cli, const char *verb, const char *path, int error)
{
	char what[PATH_MAX_LEN + 16];

	snprintf(what, sizeof(what), "%s %s", verb, path);
	return cli_fail_file(cli, what, error);
}

/* Both files or none: neither is of use alone. */
static int cert_write_files(const struct cli *cli, const char *base, const char *suffix, BIO *cert,
			    BIO *key)
{
	char cert_path[PATH_MAX_LEN], key_path[PATH_MAX_LEN];
	int error;

	if (snprintf(cert_path, sizeof(cert_path), "%s%s", base, suffix) >= PATH_MAX_LEN ||
	    snprintf(key_path, sizeof(key_path), "%s.key", base) >= PATH_MAX_LEN) {
		errno = ENAMETOOLONG;
		return cli_fail_file(cli, "write the key", BM_EIO);
	}
	error = cert_write_bio(key_path, key, 0600);
	if (error)
		return cert_fail_path(cli, "write", key_path, error);
	error = cert_write_bio(cert_path, cert, 0644);
	if (!error)
		return EXIT_DONE;
	error = cert_fail_path(cli, "write", cert_path, error);
	unlink(key_path);
	return error;
}

static int cert_write_pair(const struct cli *cli, const char *base, X509 *cert, EVP_PKEY *key)
{
	BIO *key_bio = BIO_new(BIO_s_secmem()), *cert_bio = BIO_new(BIO_s_mem());
	int result;

	if (key_bio && cert_bio &&
	    PEM_write_bio_PKCS8PrivateKey(key_bio, key, NULL, NULL, 0, NULL, NULL) == 1 &&
	    PEM_write_bio_X509(cert_bio, cert) == 1)
		result = cert_write_files(cli, base, ".pem", cert_bio, key_bio);
	else
		result = cert_fail_openssl(cli, "encode the certificate");
	BIO_free(key_bio);
	BIO_free(cert_bio);
	return result;
}

static int cert_tell(const struct cli *cli, const char *base, const char *suffix)
{
	if (cli->options.json)
		printf("{\n  \"written\": 2\n}\n");
	else
		printf("wrote %s%s and %s.key\n", base, suffix, base);
	return EXIT_DONE;
}

static int cert_make_pair(const struct cli *cli, const char *base, const struct issuer *by,
			  const struct request *request)
{
	EVP_PKEY *key = cert_make_key(cli->options.ed25519);
	X509 *cert = key ? cert_make_cert(key, by, request) : NULL;
	int result = cert ? cert_write_pair(cli, base, cert, key)
			  : cert_fail_openssl(cli, "make the certificate");

	X509_free(cert);
	EVP_PKEY_free(key);
	return result ? result : cert_tell(cli, base, ".pem");
}

/* Reads base + suffix into a memory BIO, which copies it. */
static BIO *cert_read_bio(const char *base, const char *suffix)
{
	char path[PATH_MAX_LEN];
	uint8_t *data = NULL;
	size_t len = 0;
	BIO *bio = NULL;

	if (snprintf(path, sizeof(path), "%s%s", base, suffix) >= (int)sizeof(path) ||
	    file_read(path, CERT_MAX, &data, &len))
		return NULL;
	bio = BIO_new(BIO_s_secmem());
	if (bio && BIO_write(bio, data, (int)len) != (int)len) {
		BIO_free(bio);
		bio = NULL;
	}
	bytes_wipe(data, len);
	free(data);
	return bio;
}

/* The certificate of this key: the next CA may be in the same file. NULL where it is not there. */
static X509 *cert_read_fitting(BIO *from, const EVP_PKEY *key)
{
	X509 *cert = NULL;

	while (key && (cert = PEM_read_bio_X509(from, NULL, pem_no_pass_phrase, NULL)) &&
	       X509_check_private_key(cert, key) != 1)
		X509_free(cert);
	return cert;
}

int cert_open_issuer(const struct cli *cli, const char *base, struct issuer *out)
{
	BIO *cert = cert_read_bio(base, ".pem"), *key = cert ? cert_read_bio(base, ".key") : NULL;
	char path[PATH_MAX_LEN];
	bool encrypted = false;
	int result = EXIT_DONE;

	*out = (struct issuer){NULL, NULL};
	if (!cert || !key) {
		snprintf(path, sizeof(path), "%s%s", base, cert ? ".key" : ".pem");
		result = cert_fail_path(cli, "read", path, BM_EIO);
		goto out;
	}
	out->key = PEM_read_bio_PrivateKey(key, NULL, pem_no_pass_phrase, &encrypted);
	out->cert = cert_read_fitting(cert, out->key);
	if (encrypted)
		result = cli_fail(
			cli, EXIT_LOCAL,
			&(struct failure){.message = "cannot use the CA: its key is encrypted"});
	else if (!out->cert)
		result = cert_fail_openssl(cli, "use the CA");
	else if (X509_check_ca(out->cert) != 1)
		result =
			cli_fail(cli, EXIT_LOCAL,
				 &(struct failure){
					 .message = "the first argument names no CA's certificate; "
						    "make one with 'cert ca'"});
out:
	BIO_free(cert);
	BIO_free(key);
	return result;
}

void cert_close_issuer(struct issuer *issuer)
{
	X509_free(issuer->cert);
	EVP_PKEY_free(issuer->key);
}

/* Characters that a common name may have. */
#define COMMON_NAME_MAX 64

/*
 * Browsers show it where a person chooses a certificate: "hall/admin/7" of
 * biomatch://example/hall/admin/7.
 */
static const char *cert_common_name(const char *name)
{
	static const char scheme[] = "biomatch://";
	const char *last = strncmp(name, scheme, strlen(scheme)) != 0
				   ? NULL
				   : strchr(name + strlen(scheme), '/');
	size_t len = last ? strlen(++last) : 0;

	if (!len)
		return "biomatch";
	return len > COMMON_NAME_MAX ? last + len - COMMON_NAME_MAX : last;
}

/* The arguments are CA OUT NAME... */
static int cert_make_signed(const struct cli *cli, const struct purpose *purpose)
{
	const struct options *o = &cli->options;
	const struct request request = {
		.purpose = purpose,
		.common_name = cert_common_name(o->args[2]),
		.names = o->args + 2,
		.n_names = o->n_args - 2,
		.days = o->days,
	};
	struct issuer issuer;
	int result = cert_open_issuer(cli, o->args[0], &issuer);

	if (!result)
		result = cert_make_pair(cli, o->args[1], &issuer, &request);
	cert_close_issuer(&issuer);
	return result;
}

int run_cert_ca(struct cli *cli)
{
	const struct request request = {
		.purpose = &ca_purpose, .common_name = "biomatch CA", .days = cli->options.days};

	return cert_make_pair(cli, cli->options.args[0], NULL, &request);
}

static bool cert_request_fill(X509_REQ *request, EVP_PKEY *key, char *const *texts, size_t n)
{
	GENERAL_NAMES *names = sk_GENERAL_NAME_new_null();
	STACK_OF(X509_EXTENSION) *extensions = NULL;
	bool done = names != NULL;

	for (size_t i = 0; done && i < n; i++)
		done = cert_add_name(names, cert_name_type(texts[i]), texts[i]);
	done = done &&
	       X509V3_add1_i2d(&extensions, NID_subject_alt_name, names, 0, X509V3_ADD_APPEND) ==
		       1 &&
	       X509_REQ_add_extensions(request, extensions) == 1 &&
	       X509_NAME_add_entry_by_NID(X509_REQ_get_subject_name(request), NID_commonName,
					  MBSTRING_UTF8, (const unsigned char *)texts[0], -1, -1,
					  0) == 1 &&
	       X509_REQ_set_pubkey(request, key) == 1 &&
	       X509_REQ_sign(request, key, cert_digest(key)) > 0;
	sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
	sk_GENERAL_NAME_pop_free(names, GENERAL_NAME_free);
	return done;
}

static bool cert_dns_name_valid(const char *s)
{
	size_t len = strlen(s);

	return len && len < 254 &&
	       !s[strspn(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-.*")];
}

/* Four parts of letters, digits, '-', '_' and '.', as the service reads them. */
static bool cert_endpoint_uri_valid(const char *uri)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789-_.";
	static const size_t longest[] = {63, 63, 63, 31};
	const char *p = uri + strlen(URI_PREFIX);

	if (strncmp(uri, URI_PREFIX, strlen(URI_PREFIX)))
		return false;
	for (int part = 0; part < 4; part++) {
		size_t len = strspn(p, allowed);

		if (!len || len > longest[part] || p[len] != (part < 3 ? '/' : '\0'))
			return false;
		p += len + 1;
	}
	return true;
}

/* The arguments from this one on are names of a server. */
static int cert_check_server_names(const struct cli *cli, size_t first)
{
	const struct options *o = &cli->options;

	for (size_t i = first; i < o->n_args; i++) {
		char message[320];

		if (cert_name_type(o->args[i]) == GEN_IPADD || cert_dns_name_valid(o->args[i]) ||
		    cert_endpoint_uri_valid(o->args[i]))
			continue;
		snprintf(message, sizeof(message),
			 "\"%.250s\" is neither a DNS name nor an IP address", o->args[i]);
		return cli_fail(cli, EXIT_USAGE, &(struct failure){.message = message});
	}
	return EXIT_DONE;
}

int run_cert_server(struct cli *cli)
{
	const struct options *o = &cli->options;
	const struct purpose *purpose = &server_purpose;
	int result = cert_check_server_names(cli, 2);

	for (size_t i = 2; i < o->n_args; i++) {
		if (cert_endpoint_uri_valid(o->args[i]))
			purpose = &node_purpose;
	}
	return result ? result : cert_make_signed(cli, purpose);
}

/* The arguments are OUT NAME... */
int run_cert_request(struct cli *cli)
{
	const struct options *o = &cli->options;
	BIO *key_bio = BIO_new(BIO_s_secmem()), *request_bio = BIO_new(BIO_s_mem());
	X509_REQ *request = X509_REQ_new();
	EVP_PKEY *key = cert_make_key(o->ed25519);
	int result = cert_check_server_names(cli, 1);

	if (result)
		goto out;
	if (key && request && key_bio && request_bio &&
	    cert_request_fill(request, key, o->args + 1, o->n_args - 1) &&
	    PEM_write_bio_PKCS8PrivateKey(key_bio, key, NULL, NULL, 0, NULL, NULL) == 1 &&
	    PEM_write_bio_X509_REQ(request_bio, request) == 1)
		result = cert_write_files(cli, o->args[0], ".csr", request_bio, key_bio);
	else
		result = cert_fail_openssl(cli, "make the request");
	if (!result)
		result = cert_tell(cli, o->args[0], ".csr");
out:
	EVP_PKEY_free(key);
	X509_REQ_free(request);
	BIO_free(request_bio);
	BIO_free(key_bio);
	return result;
}

int run_cert_endpoint(struct cli *cli)
{
	if (!cert_endpoint_uri_valid(cli->options.args[2]))
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){.message = "the endpoint's name is not as in "
							     "biomatch://example/hall/lane/1: "
							     "deployment, site, class, number"});
	return cert_make_signed(cli, &endpoint_purpose);
}

int run_cert_key(struct cli *cli)
{
	uint8_t key[32];
	int error = BM_EIO;

	if (getrandom(key, sizeof(key), 0) == (ssize_t)sizeof(key))
		error = file_write_new(cli->options.args[0], key, sizeof(key), 0600);
	bytes_wipe(key, sizeof(key));
	if (error)
		return cli_fail_file(cli, "write the store key", error);
	if (cli->options.json)
		printf("{\n  \"written\": 1\n}\n");
	else
		printf("wrote %s; keep a copy in a safe place\n", cli->options.args[0]);
	return EXIT_DONE;
}

/* Writes a seed's public half to a BIO as PEM; false where OpenSSL fails. */
static bool cert_write_public(BIO *out, const uint8_t *seed, size_t len)
{
	EVP_PKEY *key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, seed, len);
	bool done = key && PEM_write_bio_PUBKEY(out, key) == 1;

	EVP_PKEY_free(key);
	return done;
}

int run_cert_audit(struct cli *cli)
{
	BIO *secret = BIO_new(BIO_s_secmem()), *public = BIO_new(BIO_s_mem());
	const char *base = cli->options.args[0];
	uint8_t seed[32];
	int result;

	if (secret && public && getrandom(seed, sizeof(seed), 0) == (ssize_t)sizeof(seed) &&
	    BIO_write(secret, seed, sizeof(seed)) == (int)sizeof(seed) &&
	    cert_write_public(public, seed, sizeof(seed)))
		result = cert_write_files(cli, base, ".pem", public, secret);
	else
		result = cert_fail_openssl(cli, "make the key");
	bytes_wipe(seed, sizeof(seed));
	BIO_free(secret);
	BIO_free(public);
	return result ? result : cert_tell(cli, base, ".pem");
}
