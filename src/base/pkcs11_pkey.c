/*
 * A token's key as a key of OpenSSL. Key methods are deprecated, but they are the only way that
 * needs neither an engine nor a provider, and Debian 12 has no provider for PKCS#11.
 */
#define OPENSSL_SUPPRESS_DEPRECATED

#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>
#include <pthread.h>

#include "keyfile.h"
#include "pkcs11.h"

/* The modulus of RSA with 8192 bits. */
#define PKEY_PART_MAX 1024

static pthread_once_t pkey_once = PTHREAD_ONCE_INIT;
static EC_KEY_METHOD *pkey_ec_method;
static RSA_METHOD *pkey_rsa_method;
static int pkey_ec_index = -1, pkey_rsa_index = -1;

/* OpenSSL reports only that the operation failed, so the cause goes to the log. */
static bool pkey_run(struct pkcs11_key *key, enum pkcs11_operation operation, struct bytes in,
		     uint8_t *out, size_t *len)
{
	return !pkcs11_use(key, operation, 0, in, out, len);
}

static ECDSA_SIG *pkey_sign_ec(const unsigned char *digest, int digest_len, const BIGNUM *inverse,
			       const BIGNUM *precomputed, EC_KEY *ec)
{
	uint8_t both[PKEY_PART_MAX];
	size_t len = sizeof(both);
	ECDSA_SIG *signature;
	BIGNUM *r, *s;

	(void)inverse, (void)precomputed;
	if (!pkey_run(EC_KEY_get_ex_data(ec, pkey_ec_index), PKCS11_SIGN_ECDSA,
		      (struct bytes){digest, (size_t)digest_len}, both, &len))
		return NULL;
	signature = ECDSA_SIG_new();
	r = BN_bin2bn(both, (int)len / 2, NULL);
	s = BN_bin2bn(both + len / 2, (int)len / 2, NULL);
	if (signature && ECDSA_SIG_set0(signature, r, s) == 1)
		return signature;
	ECDSA_SIG_free(signature);
	BN_free(r);
	BN_free(s);
	return NULL;
}

static int pkey_derive_ec(unsigned char **out, size_t *len, const EC_POINT *peer, const EC_KEY *ec)
{
	const EC_GROUP *group = EC_KEY_get0_group(ec);
	uint8_t point[PKEY_PART_MAX];
	const size_t point_len = EC_POINT_point2oct(group, peer, POINT_CONVERSION_UNCOMPRESSED,
						    point, sizeof(point), NULL);

	*len = ((size_t)EC_GROUP_get_degree(group) + 7) / 8;
	*out = point_len ? OPENSSL_malloc(*len) : NULL;
	if (*out && pkey_run(EC_KEY_get_ex_data(ec, pkey_ec_index), PKCS11_DERIVE_ECDH,
			     (struct bytes){point, point_len}, *out, len))
		return 1;
	OPENSSL_free(*out);
	*out = NULL;
	return 0;
}

static int pkey_run_rsa(RSA *rsa, enum pkcs11_operation operation, struct bytes in, uint8_t *out)
{
	size_t len = (size_t)RSA_size(rsa);

	return pkey_run(RSA_get_ex_data(rsa, pkey_rsa_index), operation, in, out, &len) ? (int)len
											: -1;
}

/* OpenSSL pads for PSS and removes the padding of OAEP by itself. */
static int pkey_sign_rsa(int len, const unsigned char *in, unsigned char *out, RSA *rsa,
			 int padding)
{
	if (padding != RSA_PKCS1_PADDING && padding != RSA_NO_PADDING)
		return -1;
	return pkey_run_rsa(rsa, padding == RSA_NO_PADDING ? PKCS11_SIGN_RSA_RAW : PKCS11_SIGN_RSA,
			    (struct bytes){in, (size_t)len}, out);
}

static int pkey_decrypt_rsa(int len, const unsigned char *in, unsigned char *out, RSA *rsa,
			    int padding)
{
	if (padding != RSA_NO_PADDING)
		return -1;
	return pkey_run_rsa(rsa, PKCS11_DECRYPT_RSA_RAW, (struct bytes){in, (size_t)len}, out);
}

static void pkey_release(void *parent, void *key, CRYPTO_EX_DATA *data, int index, long number,
			 void *pointer)
{
	(void)parent, (void)data, (void)index, (void)number, (void)pointer;
	pkcs11_close(key);
}

static void pkey_make_methods(void)
{
	int (*sign)(int, const unsigned char *, int, unsigned char *, unsigned *, const BIGNUM *,
		    const BIGNUM *, EC_KEY *);

	pkey_ec_method = EC_KEY_METHOD_new(EC_KEY_OpenSSL());
	pkey_rsa_method = RSA_meth_dup(RSA_PKCS1_OpenSSL());
	if (!pkey_ec_method || !pkey_rsa_method ||
	    RSA_meth_set_priv_enc(pkey_rsa_method, pkey_sign_rsa) != 1 ||
	    RSA_meth_set_priv_dec(pkey_rsa_method, pkey_decrypt_rsa) != 1)
		return;
	EC_KEY_METHOD_get_sign(pkey_ec_method, &sign, NULL, NULL);
	EC_KEY_METHOD_set_sign(pkey_ec_method, sign, NULL, pkey_sign_ec);
	EC_KEY_METHOD_set_compute_key(pkey_ec_method, pkey_derive_ec);
	pkey_ec_index = EC_KEY_get_ex_new_index(0, NULL, NULL, NULL, pkey_release);
	pkey_rsa_index = RSA_get_ex_new_index(0, NULL, NULL, NULL, pkey_release);
}

static EC_KEY *pkey_read_ec(struct pkcs11_key *key)
{
	uint8_t curve[PKEY_PART_MAX], point[PKEY_PART_MAX];
	size_t curve_len = sizeof(curve), point_len = sizeof(point);
	const uint8_t *curve_at = curve, *point_at = point;
	ASN1_OCTET_STRING *octets;
	EC_KEY *ec;

	if (pkcs11_read_public(key, PKCS11_CURVE, curve, &curve_len) ||
	    pkcs11_read_public(key, PKCS11_POINT, point, &point_len))
		return NULL;
	ec = d2i_ECParameters(NULL, &curve_at, (long)curve_len);
	octets = d2i_ASN1_OCTET_STRING(NULL, &point_at, (long)point_len);
	if (!ec || !octets || EC_KEY_oct2key(ec, octets->data, (size_t)octets->length, NULL) != 1) {
		EC_KEY_free(ec);
		ec = NULL;
	}
	ASN1_OCTET_STRING_free(octets);
	return ec;
}

static BIGNUM *pkey_read_number(struct pkcs11_key *key, enum pkcs11_part part)
{
	uint8_t number[PKEY_PART_MAX];
	size_t len = sizeof(number);

	return pkcs11_read_public(key, part, number, &len) ? NULL
							   : BN_bin2bn(number, (int)len, NULL);
}

/* On success the result owns *key, which becomes NULL. */
static bool pkey_bind_rsa(EVP_PKEY *out, struct pkcs11_key **key)
{
	BIGNUM *n = pkey_read_number(*key, PKCS11_MODULUS);
	BIGNUM *e = pkey_read_number(*key, PKCS11_EXPONENT);
	RSA *rsa = RSA_new();
	bool done = rsa && RSA_set_method(rsa, pkey_rsa_method) == 1 &&
		    RSA_set0_key(rsa, n, e, NULL) == 1;

	if (!done) {
		BN_free(n);
		BN_free(e);
	}
	done = done && EVP_PKEY_set1_RSA(out, rsa) == 1 &&
	       RSA_set_ex_data(rsa, pkey_rsa_index, *key) == 1;
	RSA_free(rsa);
	if (done)
		*key = NULL;
	return done;
}

/* A smart card may have no public key, but only the certificate. */
static bool pkey_bind_ec(EVP_PKEY *out, struct pkcs11_key **key, EVP_PKEY *public)
{
	const EC_KEY *known =
		public && EVP_PKEY_is_a(public, "EC") ? EVP_PKEY_get0_EC_KEY(public) : NULL;
	EC_KEY *ec = pkey_read_ec(*key);
	bool done;

	if (!ec && known)
		ec = EC_KEY_dup(known);
	done = ec && EC_KEY_set_method(ec, pkey_ec_method) == 1 &&
	       EVP_PKEY_set1_EC_KEY(out, ec) == 1 &&
	       EC_KEY_set_ex_data(ec, pkey_ec_index, *key) == 1;
	EC_KEY_free(ec);
	if (done)
		*key = NULL;
	return done;
}

/* The token may have gone away meanwhile. */
static int pkey_fail_public(struct pkcs11_key *key)
{
	const int error = pkcs11_find(key);

	return error ? error
		     : keyfile_fail("the token has no public key for it; store one with the same "
				    "label and id");
}

int pkcs11_open_pkey(const char *uri, EVP_PKEY *public, EVP_PKEY **out)
{
	struct pkcs11_key *key;
	enum pkcs11_type type;
	EVP_PKEY *made;
	int error = pkcs11_open(uri, false, &key);

	if (error)
		return error;
	pthread_once(&pkey_once, pkey_make_methods);
	type = pkcs11_type(key);
	made = EVP_PKEY_new();
	if (!made || pkey_ec_index < 0 || pkey_rsa_index < 0)
		error = BM_ENOMEM;
	else if (type != PKCS11_EC && type != PKCS11_RSA)
		error = keyfile_fail("in a token, this key must be an EC or RSA key");
	else if (type == PKCS11_EC ? !pkey_bind_ec(made, &key, public) : !pkey_bind_rsa(made, &key))
		error = pkey_fail_public(key);
	pkcs11_close(key);
	if (error)
		EVP_PKEY_free(made);
	else
		*out = made;
	return error;
}

int pkcs11_try_pkey(EVP_PKEY *key)
{
	/* No known text has this digest, and it is no valid padding. */
	static const uint8_t trial[PKEY_PART_MAX] = {[31] = 2};
	uint8_t signature[PKEY_PART_MAX];
	size_t len = sizeof(signature);
	struct pkcs11_key *held;
	bool is_rsa;

	if (EVP_PKEY_get0_provider(key))
		return 0;
	pthread_once(&pkey_once, pkey_make_methods);
	is_rsa = EVP_PKEY_is_a(key, "RSA");
	if (!is_rsa && !EVP_PKEY_is_a(key, "EC"))
		return 0;
	held = is_rsa ? RSA_get_ex_data(EVP_PKEY_get0_RSA(key), pkey_rsa_index)
		      : EC_KEY_get_ex_data(EVP_PKEY_get0_EC_KEY(key), pkey_ec_index);
	if (!held)
		return 0;
	return pkcs11_use(held, is_rsa ? PKCS11_SIGN_RSA_RAW : PKCS11_SIGN_ECDSA, 0,
			  (struct bytes){trial, is_rsa ? (size_t)EVP_PKEY_get_size(key) : 32},
			  signature, &len);
}
