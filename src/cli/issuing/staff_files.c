/* An officer's files: .pem and .key for commands, and .p12 with its .password for a browser. */
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/rand.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "cli/certs/cert_files.h"
#include "staff.h"

#define STAFF_PASSWORD_BYTES 10

struct staff_files {
	struct cert_files plain, browser;
};

const char *staff_path(const struct staff *staff, const char *uri, const char *suffix,
		       char out[PATH_MAX])
{
	snprintf(out, PATH_MAX, "%s%s%s", staff->run.cli->options.args[1],
		 strchrnul(uri + strlen(CERTNAME_SCHEME), '/'), suffix);
	return out;
}

static bool staff_pack(const char *name, EVP_PKEY *key, X509 *cert, const struct cert_files *files)
{
	char password[2 * STAFF_PASSWORD_BYTES + 1];
	uint8_t secret[STAFF_PASSWORD_BYTES];
	PKCS12 *bundle;
	bool done;

	if (RAND_priv_bytes(secret, sizeof(secret)) != 1)
		return false;
	bytes_to_hex(secret, sizeof(secret), password);
	bundle = PKCS12_create(password, name, key, cert, NULL, 0, 0, 0, PKCS12_DEFAULT_ITER, 0);
	done = bundle && i2d_PKCS12_bio(files->public, bundle) == 1 &&
	       BIO_printf(files->secret, "%s\n", password) > 0;
	PKCS12_free(bundle);
	OPENSSL_cleanse(secret, sizeof(secret));
	OPENSSL_cleanse(password, sizeof(password));
	return done;
}

/* The label in a .p12 is a BMPString, which has no character that needs four bytes in UTF-8. */
static const char *staff_label(const struct staff_row *row)
{
	return strpbrk(row->person.name, "\xf0\xf1\xf2\xf3\xf4") ? row->uri : row->person.name;
}

/* Browsers do not accept Ed25519, so the key is always P-256. Returns NULL if OpenSSL fails. */
static X509 *staff_make(const struct issuing *run, const struct staff_row *row,
			const struct staff_files *files)
{
	EVP_PKEY *key = cert_make_key(false);
	X509 *cert = key ? cert_make_endpoint(key, &run->ca, row->uri, &row->person,
					      cert_days(&run->cli->options))
			 : NULL;
	const bool done = cert && PEM_write_bio_X509(files->plain.public, cert) == 1 &&
			  PEM_write_bio_PKCS8PrivateKey(files->plain.secret, key, NULL, NULL, 0,
							NULL, NULL) == 1 &&
			  staff_pack(staff_label(row), key, cert, &files->browser);

	EVP_PKEY_free(key);
	if (done)
		return cert;
	X509_free(cert);
	return NULL;
}

static void staff_remove(const struct staff_files *files)
{
	unlink(files->plain.public_path);
	unlink(files->plain.secret_path);
	unlink(files->browser.public_path);
	unlink(files->browser.secret_path);
}

/* The files stay only if the record has their certificate. Ctrl-C waits for both. */
static int staff_write(struct issuing *run, const struct staff_files *files, const X509 *cert)
{
	const struct cli *cli = run->cli;
	const char *path = files->plain.public_path;
	sigset_t all, before;
	int result = cert_make_folders(cli, path);

	if (result)
		return result;
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, &before);
	staff_remove(files);
	result = cert_files_write(cli, &files->plain);
	if (!result)
		result = cert_files_write(cli, &files->browser);
	if (!result && file_sync_directory(path))
		result = cert_fail_path(cli, "write", path, BM_EIO);
	if (!result)
		result = cert_record_add(cli, &run->record, cert, run->ca.cert);
	if (result)
		staff_remove(files);
	sigprocmask(SIG_SETMASK, &before, NULL);
	return result;
}

int staff_issue(struct staff *staff, const struct staff_row *row)
{
	const struct cli *cli = staff->run.cli;
	struct staff_files files = {0};
	char base[PATH_MAX];
	int result =
		cert_files_init(cli, &files.plain, staff_path(staff, row->uri, "", base), ".pem");

	if (!result)
		result = cert_files_init(cli, &files.browser, base, ".p12");
	if (!result) {
		X509 *cert = staff_make(&staff->run, row, &files);

		staff_path(staff, row->uri, ".password", files.browser.secret_path);
		result = cert ? staff_write(&staff->run, &files, cert)
			      : cert_fail_openssl(cli, "make the certificate");
		X509_free(cert);
	}
	cert_files_deinit(&files.plain);
	cert_files_deinit(&files.browser);
	return result;
}
