/* cert ca, server, endpoint, request: new certificates and their keys. */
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

#include "base/keysource.h"
#include "base/lineage.h"
#include "base/pem.h"
#include "base/utc.h"
#include "cert.h"
#include "cert_files.h"
#include "cert_ledger.h"

/* Thirty years, so that the CA outlasts an installation. */
#define CA_DAYS 10958

#define SERIAL_LEN   16
#define DEFAULT_DAYS 365
#define SOON_S       (45 * 86400) /* as in the service's list of ends */
#define URI_PREFIX   CERTNAME_SCHEME

unsigned cert_days(const struct options *options)
{
	return options->days ? options->days : DEFAULT_DAYS;
}

bool cert_ends_soon(int64_t left_s, int64_t lifetime_s)
{
	return left_s < SOON_S && left_s < lifetime_s / 5;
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

static bool cert_add_upn(GENERAL_NAMES *names, const char *upn)
{
	char text[CERTNAME_MAX + 32];
	GENERAL_NAME *name;

	snprintf(text, sizeof(text), SN_ms_upn ";UTF8:%s", upn);
	name = a2i_GENERAL_NAME(NULL, NULL, NULL, GEN_OTHERNAME, text, 0);
	if (name && sk_GENERAL_NAME_push(names, name))
		return true;
	GENERAL_NAME_free(name);
	return false;
}

static bool cert_add_names(X509 *cert, char *const *texts, size_t n, const char *upn)
{
	GENERAL_NAMES *names = sk_GENERAL_NAME_new_null();
	bool done = names != NULL;

	for (size_t i = 0; done && i < n; i++)
		done = cert_add_name(names, cert_name_type(texts[i]), texts[i]);
	done = done && (!upn || cert_add_upn(names, upn));
	done = done && X509_add1_ext_i2d(cert, NID_subject_alt_name, names, 0, 0) == 1;
	sk_GENERAL_NAME_pop_free(names, GENERAL_NAME_free);
	return done;
}

struct request {
	const struct purpose *purpose;
	const char *common_name;
	const char *title;    /* the rank of a person; NULL for a machine */
	const char *staff_id; /* NULL for none */
	char *const *names;
	size_t n_names;
	unsigned days;
	EVP_PKEY *endorser; /* the key of the CA that a new CA will replace; or NULL */
};

static bool cert_fill_in(X509 *cert, EVP_PKEY *key, const struct issuer *by,
			 const struct request *r)
{
	X509_NAME *subject = X509_get_subject_name(cert);

	return X509_set_version(cert, X509_VERSION_3) == 1 && cert_set_random_serial(cert) &&
	       X509_gmtime_adj(X509_getm_notBefore(cert), CERT_BACKDATE_S) &&
	       X509_time_adj_ex(X509_getm_notAfter(cert), (int)r->days, 0, NULL) &&
	       X509_set_pubkey(cert, key) == 1 &&
	       X509_NAME_add_entry_by_NID(subject, NID_commonName, MBSTRING_UTF8,
					  (const unsigned char *)r->common_name, -1, -1, 0) == 1 &&
	       (!r->title ||
		X509_NAME_add_entry_by_NID(subject, NID_title, MBSTRING_UTF8,
					   (const unsigned char *)r->title, -1, -1, 0) == 1) &&
	       X509_set_issuer_name(cert, X509_get_subject_name(by->cert)) == 1 &&
	       cert_add_extensions(cert, by->cert, r->purpose) &&
	       (!r->n_names || cert_add_names(cert, r->names, r->n_names, r->staff_id));
}

const EVP_MD *cert_digest(const EVP_PKEY *key)
{
	return EVP_PKEY_is_a(key, "ED25519") || EVP_PKEY_is_a(key, "ED448") ||
			       EVP_PKEY_is_a(key, "RSA-PSS")
		       ? NULL
		       : EVP_sha256();
}

static void cert_drop_extension(X509 *cert, int nid)
{
	int place = X509_get_ext_by_NID(cert, nid, -1);

	if (place >= 0)
		X509_EXTENSION_free(X509_delete_ext(cert, place));
}

/* The beginning tells which of a key's certificates is the newest, also within one second. */
static int64_t cert_next_beginning(const X509 *cert)
{
	const int64_t now_s = time(NULL), former_s = utc_from_asn1(X509_get0_notBefore(cert));

	return former_s >= now_s + CERT_BACKDATE_S && former_s < now_s + CERT_BACKDATE_S / 2
		       ? former_s + 1
		       : now_s + CERT_BACKDATE_S;
}

bool cert_sign_again(X509 *cert, const struct issuer *by, long seconds)
{
	const int64_t from_s = cert_next_beginning(cert);

	cert_drop_extension(cert, NID_subject_key_identifier);
	cert_drop_extension(cert, NID_authority_key_identifier);
	return cert_set_random_serial(cert) &&
	       ASN1_TIME_set(X509_getm_notBefore(cert), (time_t)from_s) &&
	       (!seconds || X509_gmtime_adj(X509_getm_notAfter(cert), seconds)) &&
	       X509_set_issuer_name(cert, X509_get_subject_name(by->cert)) == 1 &&
	       cert_add_extension(cert, by->cert, NID_subject_key_identifier, "hash") &&
	       cert_add_extension(cert, by->cert, NID_authority_key_identifier, "keyid:always") &&
	       X509_sign(cert, by->key, cert_digest(by->key)) > 0;
}

/* A signed certificate; by is NULL for one that signs itself. */
static X509 *cert_make_cert(EVP_PKEY *key, const struct issuer *by, const struct request *r)
{
	X509 *cert = X509_new();
	struct issuer self = {.cert = cert, .key = key};
	const struct issuer *issuer = by ? by : &self;

	if (cert && cert_fill_in(cert, key, issuer, r) &&
	    (!r->endorser || lineage_endorse(cert, r->endorser)) &&
	    X509_sign(cert, issuer->key, cert_digest(issuer->key)) > 0)
		return cert;
	X509_free(cert);
	return NULL;
}

/* Loads the key of --use-key, or makes a new one. */
static int cert_choose_key(const struct cli *cli, const struct cert_files *files, bool is_ca,
			   EVP_PKEY **out)
{
	const char *name = cli->options.use_key;

	if (name) {
		const int error = keysource_open_private(name, NULL, out);
		char shown[KEYSOURCE_SHOWN_MAX];

		if (error)
			return cert_fail_key(cli, name, error);
		return cert_refuse(cli, keysource_shown(name, shown),
				   is_ca ? cert_judge_ca_key(*out) : cert_judge_key(*out))
			       ?: cert_refer_to_token(cli, files);
	}
	*out = cert_make_key(cli->options.ed25519);
	if (*out &&
	    PEM_write_bio_PKCS8PrivateKey(files->secret, *out, NULL, NULL, 0, NULL, NULL) == 1)
		return EXIT_DONE;
	return cert_fail_openssl(cli, "make the key");
}

/* A certificate is handed out only if the CA's record has it. */
static int cert_write_recorded(const struct cli *cli, const struct cert_files *files,
			       const X509 *cert, const struct issuer *by)
{
	struct cert_record record;
	int result = cert_record_open(cli, by->base, true, &record);

	if (!result && cert_record_revokes(&record, cert))
		result = cert_fail(cli, files->public_path, "this key has been revoked",
				   "make a new key on the device");
	if (!result)
		result = cert_files_write(cli, files);
	if (!result) {
		result = cert_record_add(cli, &record, cert, by->cert);
		if (result) {
			unlink(files->public_path);
			cert_files_remove_secret(files);
		}
	}
	if (!result)
		cert_ledger_warn(&record, cert, by);
	cert_record_close(&record);
	return result;
}

/* Writes base.pem for `given`, or for the key of cert_choose_key. by is NULL for a new CA. */
static int cert_issue(const struct cli *cli, const char *base, const struct issuer *by,
		      const struct request *request, EVP_PKEY *given)
{
	struct cert_files files;
	EVP_PKEY *chosen = NULL;
	X509 *cert = NULL;
	int result = cert_files_init(cli, &files, base, ".pem");

	if (!result && !given)
		result = cert_choose_key(cli, &files, !by, &chosen);
	if (result)
		goto out;
	cert = cert_make_cert(given ? given : chosen, by, request);
	if (!cert || PEM_write_bio_X509(files.public, cert) != 1)
		result = cert_fail_openssl(cli, "make the certificate");
	else
		result = by ? cert_write_recorded(cli, &files, cert, by)
			    : cert_files_write(cli, &files);
out:
	X509_free(cert);
	EVP_PKEY_free(chosen);
	return cert_files_finish(cli, &files, result);
}

X509 *cert_read_file(const char *path)
{
	FILE *file = fopen(path, "re");
	X509 *cert = file ? PEM_read_X509(file, NULL, pem_no_pass_phrase, NULL) : NULL;

	if (file)
		fclose(file);
	return cert;
}

/* The certificate of this key: the next CA may be in the same file. NULL where it is not there. */
static X509 *cert_read_fitting(FILE *from, const EVP_PKEY *key)
{
	X509 *cert;

	while ((cert = PEM_read_X509(from, NULL, pem_no_pass_phrase, NULL)) &&
	       X509_check_private_key(cert, key) != 1)
		X509_free(cert);
	return cert;
}

int cert_read_issuer(const struct cli *cli, const char *base, struct issuer *out)
{
	char path[PATH_MAX], key[PATH_MAX];
	FILE *file;
	int error;

	*out = (struct issuer){.base = base};
	snprintf(path, sizeof(path), "%.4000s.pem", base);
	snprintf(key, sizeof(key), "%.4000s.key", base);
	file = fopen(path, "re");
	if (!file)
		return cert_fail_path(cli, "read", path, BM_EIO);
	error = keysource_open_private(key, NULL, &out->key);
	out->cert = error ? NULL : cert_read_fitting(file, out->key);
	fclose(file);
	if (error)
		return cert_fail_key(cli, key, error);
	if (!out->cert)
		return cert_fail(cli, "cannot use the CA", "its certificate and its key do not fit",
				 NULL);
	if (X509_check_ca(out->cert) == 1)
		return EXIT_DONE;
	return cli_fail(cli, EXIT_LOCAL,
			&(struct failure){.message =
						  "the first argument names no CA's certificate; "
						  "make one with 'cert ca'"});
}

int cert_open_issuer(const struct cli *cli, const char *base, struct issuer *out)
{
	return cert_read_issuer(cli, base, out)
		       ?: cert_refuse(cli, base, cert_judge_ca_key(X509_get0_pubkey(out->cert)));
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

X509 *cert_make_endpoint(EVP_PKEY *key, const struct issuer *by, const char *uri,
			 const struct cert_person *person, unsigned days)
{
	const ASN1_TIME *last = X509_get0_notAfter(by->cert);
	const struct request request = {
		.purpose = &endpoint_purpose,
		.common_name = person ? person->name : cert_common_name(uri),
		.title = person ? person->title : NULL,
		.staff_id = person && *person->staff_id ? person->staff_id : NULL,
		.names = (char *[]){(char *)uri},
		.n_names = 1,
		.days = days};
	X509 *cert = X509_new();

	if (cert && cert_fill_in(cert, key, by, &request) &&
	    (ASN1_TIME_compare(X509_get0_notAfter(cert), last) <= 0 ||
	     X509_set1_notAfter(cert, last)) &&
	    X509_sign(cert, by->key, cert_digest(by->key)) > 0)
		return cert;
	X509_free(cert);
	return NULL;
}

int cert_run(const struct cli *cli, int (*run)(struct cli *), const char *const *args, size_t n)
{
	struct cli one = {.options = cli->options};

	one.options.n_args = n;
	one.options.args = (char **)args;
	return run(&one);
}

int run_cert_ca(struct cli *cli)
{
	const struct options *o = &cli->options;
	struct issuer former = {0};
	int result = o->signer ? cert_read_issuer(cli, o->signer, &former) : EXIT_DONE;
	const struct request request = {.purpose = &ca_purpose,
					.common_name = "biomatch CA",
					.days = o->days ? o->days : CA_DAYS,
					.endorser = former.key};

	if (!result)
		result = cert_issue(cli, o->args[0], NULL, &request, NULL);
	cert_close_issuer(&former);
	return result;
}

static bool cert_request_fill(X509_REQ *request, EVP_PKEY *key, char *const *texts, size_t n)
{
	GENERAL_NAMES *names = sk_GENERAL_NAME_new_null();
	const char *common_name =
		certname_is_endpoint(texts[0]) || strlen(texts[0]) > COMMON_NAME_MAX
			? cert_common_name(texts[0])
			: texts[0];
	STACK_OF(X509_EXTENSION) *extensions = NULL;
	bool done = names != NULL;

	for (size_t i = 0; done && i < n; i++)
		done = cert_add_name(names, cert_name_type(texts[i]), texts[i]);
	done = done &&
	       X509V3_add1_i2d(&extensions, NID_subject_alt_name, names, 0, X509V3_ADD_APPEND) ==
		       1 &&
	       X509_REQ_add_extensions(request, extensions) == 1 &&
	       X509_NAME_add_entry_by_NID(X509_REQ_get_subject_name(request), NID_commonName,
					  MBSTRING_UTF8, (const unsigned char *)common_name, -1, -1,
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

bool cert_staff_id_valid(const char *id)
{
	size_t len = 0;

	while (id[len] > ' ' && id[len] <= '~' && !strchr("$/", id[len]))
		len++;
	return len && len < CERTNAME_MAX && !id[len];
}

/* The arguments from this one on are names of a server. */
static int cert_check_server_names(const struct cli *cli, size_t first)
{
	const struct options *o = &cli->options;

	for (size_t i = first; i < o->n_args; i++) {
		char message[400];

		if (cert_name_type(o->args[i]) == GEN_IPADD || cert_dns_name_valid(o->args[i]) ||
		    certname_is_endpoint(o->args[i]))
			continue;
		snprintf(message, sizeof(message),
			 "\"%.250s\" is neither a DNS name nor an IP address, nor an endpoint like "
			 "biomatch://example/hall/lane/1",
			 o->args[i]);
		return cli_fail(cli, EXIT_USAGE, &(struct failure){.message = message});
	}
	return EXIT_DONE;
}

/* Issues a certificate for the names from argument first_name on. key is NULL for a new key. */
static int cert_make_signed(const struct cli *cli, const char *ca, const char *base, EVP_PKEY *key,
			    size_t first_name, const struct purpose *purpose)
{
	const struct options *o = &cli->options;
	char rank[16];
	const struct request request = {
		.purpose = purpose,
		.common_name = o->officer ? o->officer : cert_common_name(o->args[first_name]),
		.title = o->officer ? rank : NULL,
		.staff_id = o->staff_id,
		.names = o->args + first_name,
		.n_names = o->n_args - first_name,
		.days = cert_days(o),
	};
	struct issuer issuer;
	int result;

	if (o->officer ? !*o->officer || strlen(o->officer) > ub_common_name
		       : o->rank || o->staff_id)
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){.message = "a personal certificate needs "
							     "--officer=NAME, of 1 to 64 bytes"});
	if (o->staff_id && !cert_staff_id_valid(o->staff_id))
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){.message = "--staff-id takes 1 to 255 characters "
							     "of ASCII, without spaces, $ and /"});
	snprintf(rank, sizeof(rank), "%u", o->rank);
	result = cert_open_issuer(cli, ca, &issuer);
	if (!result)
		result = cert_issue(cli, base, &issuer, &request, key);
	cert_close_issuer(&issuer);
	return result;
}

static size_t cert_count_endpoints(const struct options *o, size_t first)
{
	size_t n = 0;

	for (size_t i = first; i < o->n_args; i++)
		n += certname_is_endpoint(o->args[i]);
	return n;
}

int cert_certify(const struct cli *cli, const char *ca, const char *base, EVP_PKEY *key,
		 size_t first_name)
{
	const size_t endpoints = cert_count_endpoints(&cli->options, first_name);
	const struct purpose *purpose = endpoints ? &node_purpose : &server_purpose;
	int result = cert_check_server_names(cli, first_name);

	if (!result && endpoints > 1)
		result = cli_fail(
			cli, EXIT_USAGE,
			&(struct failure){.message = "a certificate names one endpoint at most"});
	if (endpoints == cli->options.n_args - first_name)
		purpose = &endpoint_purpose;
	return result ? result : cert_make_signed(cli, ca, base, key, first_name, purpose);
}

/* The arguments are CA OUT NAME... */
int run_cert_server(struct cli *cli)
{
	const struct options *o = &cli->options;
	const struct purpose *purpose =
		cert_count_endpoints(o, 2) ? &node_purpose : &server_purpose;
	int result = cert_check_server_names(cli, 2);

	return result ? result : cert_make_signed(cli, o->args[0], o->args[1], NULL, 2, purpose);
}

/* The arguments are OUT NAME... */
int run_cert_request(struct cli *cli)
{
	const struct options *o = &cli->options;
	X509_REQ *request = X509_REQ_new();
	struct cert_files files;
	EVP_PKEY *key = NULL;
	int result = cert_files_init(cli, &files, o->args[0], ".csr");

	if (!result)
		result = cert_check_server_names(cli, 1);
	if (!result)
		result = cert_choose_key(cli, &files, false, &key);
	if (result)
		goto out;
	if (request && cert_request_fill(request, key, o->args + 1, o->n_args - 1) &&
	    PEM_write_bio_X509_REQ(files.public, request) == 1)
		result = cert_files_write(cli, &files);
	else
		result = cert_fail_openssl(cli, "make the request");
out:
	EVP_PKEY_free(key);
	X509_REQ_free(request);
	return cert_files_finish(cli, &files, result);
}

int run_cert_endpoint(struct cli *cli)
{
	const struct options *o = &cli->options;

	if (!certname_is_endpoint(o->args[2]))
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){.message = "the endpoint's name is not as in "
							     "biomatch://example/hall/lane/1: "
							     "deployment, site, class, number"});
	return cert_make_signed(cli, o->args[0], o->args[1], NULL, 2, &endpoint_purpose);
}
