/* cert sign: a certificate for a key that a device has made, and keeps. */
#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/pem.h"
#include "cert.h"

/* The minimum security strength, which is that of RSA with 2048 bits. */
#define SIGN_LEAST_BITS 112

X509_REQ *cert_read_request(FILE *file)
{
	X509_REQ *request = PEM_read_X509_REQ(file, NULL, pem_no_pass_phrase, NULL);

	if (!request && !fseek(file, 0, SEEK_SET))
		request = d2i_X509_REQ_fp(file, NULL);
	ERR_clear_error();
	return request;
}

const struct failure *cert_judge_request(X509_REQ *request)
{
	static const struct failure none = {
		.message = "is not a certificate request in PEM or DER",
		.hint = "make one on the device, with 'biomatch cert request' or 'openssl req'"};
	static const struct failure damaged = {.message = "its signature is not valid",
					       .hint = "copy it from the device again"};
	static const struct failure weak = {
		.message = "its key is too weak",
		.hint = "make a new key on the device: P-256, or RSA with 2048 bits or more"};
	EVP_PKEY *key;

	if (!request)
		return &none;
	key = X509_REQ_get0_pubkey(request);
	if (!key || X509_REQ_verify(request, key) != 1)
		return &damaged;
	return EVP_PKEY_get_security_bits(key) < SIGN_LEAST_BITS ? &weak : NULL;
}

/* The arguments are CA REQUEST OUT NAME... Only the key is taken from the request. */
int run_cert_sign(struct cli *cli)
{
	const struct options *o = &cli->options;
	FILE *file = fopen(o->args[1], "re");
	const struct failure *fault;
	X509_REQ *request;
	int result;

	if (!file)
		return cert_fail_path(cli, "read", o->args[1], BM_EIO);
	request = cert_read_request(file);
	fclose(file);
	fault = cert_judge_request(request);
	result =
		fault ? cert_fail(cli, o->args[1], fault->message, fault->hint)
		      : cert_certify(cli, o->args[0], o->args[2], X509_REQ_get0_pubkey(request), 3);
	X509_REQ_free(request);
	return result;
}
