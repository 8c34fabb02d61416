/* cert sign: a certificate for a key that a device has made, and keeps. */
#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/pem.h"
#include "cert.h"

/* The minimum security strength, which is that of RSA with 2048 bits. */
#define SIGN_LEAST_BITS 112

static int sign_read_request(const struct cli *cli, const char *path, X509_REQ **out)
{
	FILE *file = fopen(path, "re");

	if (!file)
		return cert_fail_path(cli, "read", path, BM_EIO);
	*out = PEM_read_X509_REQ(file, NULL, pem_no_pass_phrase, NULL);
	if (!*out && !fseek(file, 0, SEEK_SET))
		*out = d2i_X509_REQ_fp(file, NULL);
	fclose(file);
	ERR_clear_error();
	if (*out)
		return EXIT_DONE;
	return cert_fail(cli, path, "is not a certificate request in PEM or DER",
			 "make one on the device, with 'biomatch cert request' or 'openssl req'");
}

static int sign_check_request(const struct cli *cli, const char *path, X509_REQ *request)
{
	EVP_PKEY *key = X509_REQ_get0_pubkey(request);

	if (!key || X509_REQ_verify(request, key) != 1)
		return cert_fail(cli, path, "its signature is not valid",
				 "copy it from the device again");
	if (EVP_PKEY_get_security_bits(key) < SIGN_LEAST_BITS)
		return cert_fail(
			cli, path, "its key is too weak",
			"make a new key on the device: P-256, or RSA with 2048 bits or more");
	return EXIT_DONE;
}

/* The arguments are CA REQUEST OUT NAME... Only the key is taken from the request. */
int run_cert_sign(struct cli *cli)
{
	const struct options *o = &cli->options;
	X509_REQ *request = NULL;
	int result = sign_read_request(cli, o->args[1], &request);

	if (!result)
		result = sign_check_request(cli, o->args[1], request);
	if (!result)
		result =
			cert_certify(cli, o->args[0], o->args[2], X509_REQ_get0_pubkey(request), 3);
	X509_REQ_free(request);
	return result;
}
