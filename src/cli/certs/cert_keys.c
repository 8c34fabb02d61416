/* cert key, audit: new keys for the store and the audit log, which have no certificate. */
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <sys/random.h>

#include "base/bytes.h"
#include "base/file.h"
#include "base/keyfile.h"
#include "base/pkcs11.h"
#include "cert.h"
#include "cert_files.h"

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
		return json_tell(json_pack("{s:i}", "written", 1));
	/* This command cannot know the key's use. A kept dated key would open erased data. */
	printf("wrote %s; a store key needs an offline copy, and a dated key must have none\n",
	       cli->options.args[0]);
	return EXIT_DONE;
}

#define AUDIT_KEY_BYTES 32

/* A token returns the point by itself, or at the end of an OCTET STRING. */
static int cert_read_audit_token(const char *uri, EVP_PKEY **out)
{
	uint8_t point[2 * AUDIT_KEY_BYTES];
	size_t len = sizeof(point);
	struct pkcs11_key *key;
	int error = pkcs11_is_uri(uri)
			    ? pkcs11_open(uri, false, &key)
			    : keyfile_fail("for an audit key, --use-key needs a PKCS#11 URI");

	if (error)
		return error;
	if (pkcs11_type(key) != PKCS11_ED25519)
		error = keyfile_fail("the audit key must be an Ed25519 key");
	else
		error = pkcs11_read_public(key, PKCS11_POINT, point, &len);
	pkcs11_close(key);
	if (!error && len >= AUDIT_KEY_BYTES)
		*out = EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL,
						   point + len - AUDIT_KEY_BYTES, AUDIT_KEY_BYTES);
	return error;
}

/* *out stays NULL if OpenSSL fails. */
static int cert_choose_audit_key(const struct cli *cli, const struct cert_files *files,
				 EVP_PKEY **out)
{
	const char *name = cli->options.use_key;
	uint8_t seed[AUDIT_KEY_BYTES];

	if (name) {
		const int error = cert_read_audit_token(name, out);

		return error ? cert_fail_key(cli, name, error) : cert_refer_to_token(cli, files);
	}
	if (getrandom(seed, sizeof(seed), 0) == (ssize_t)sizeof(seed) &&
	    BIO_write(files->secret, seed, sizeof(seed)) == (int)sizeof(seed))
		*out = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, seed, sizeof(seed));
	bytes_wipe(seed, sizeof(seed));
	return EXIT_DONE;
}

int run_cert_audit(struct cli *cli)
{
	struct cert_files files;
	EVP_PKEY *key = NULL;
	int result = cert_files_init(cli, &files, cli->options.args[0], ".pem");

	if (!result)
		result = cert_choose_audit_key(cli, &files, &key);
	if (!result)
		result = key && PEM_write_bio_PUBKEY(files.public, key) == 1
				 ? cert_files_write(cli, &files)
				 : cert_fail_openssl(cli, "make the key");
	EVP_PKEY_free(key);
	return cert_files_finish(cli, &files, result);
}
