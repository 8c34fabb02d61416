/* Which keys get a certificate: only those that can complete a handshake of TLS 1.3. */
#include <openssl/err.h>
#include <openssl/rsa.h>
#include <openssl/ssl.h>

#include "cert.h"

/* The minimum security strength, which is that of RSA with 2048 bits. */
#define JUDGE_LEAST_BITS 112
#define JUDGE_HINT       "make a new key: P-256, P-384, P-521, or RSA with 2048 bits or more"

static const struct failure judge_weak = {.message = "its key is too weak", .hint = JUDGE_HINT};
static const struct failure judge_kind = {
	.message = "its key cannot connect, because TLS does not accept this algorithm or curve",
	.hint = JUDGE_HINT};
static const struct failure judge_explicit = {
	.message = "its key cannot connect, because it has explicit parameters instead of a "
		   "curve's name",
	.hint = "make a new key with the named curve P-256"};

/* Returns the curve that a certificate would name, or NID_undef. This works for keys in tokens,
 * too. */
static int cert_named_curve(EVP_PKEY *key)
{
	int type = V_ASN1_UNDEF, curve;
	X509_PUBKEY *encoded = NULL;
	const void *name = NULL;
	X509_ALGOR *algorithm;

	if (X509_PUBKEY_set(&encoded, key) == 1 &&
	    X509_PUBKEY_get0_param(NULL, NULL, NULL, &algorithm, encoded) == 1)
		X509_ALGOR_get0(NULL, &type, &name, algorithm);
	curve = type == V_ASN1_OBJECT ? OBJ_obj2nid(name) : NID_undef;
	X509_PUBKEY_free(encoded);
	return curve;
}

/* A key for RSA-PSS can prescribe its hash and its salt. In TLS, the salt is as long as the hash.
 */
static bool cert_pss_allows(EVP_PKEY *key, const EVP_MD *hash)
{
	EVP_MD_CTX *check = EVP_MD_CTX_new();
	EVP_PKEY_CTX *options;
	const bool allows = check && EVP_DigestVerifyInit(check, &options, hash, NULL, key) == 1 &&
			    EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) > 0;

	EVP_MD_CTX_free(check);
	ERR_clear_error();
	return allows;
}

/* The server has no certificate, so the handshake fails once it has read the client's offer. */
static bool cert_pass_hello(SSL *client, SSL *server)
{
	BIO *near, *far;

	if (BIO_new_bio_pair(&near, 0, &far, 0) != 1)
		return false;
	SSL_set_bio(client, near, near);
	SSL_set_bio(server, far, far);
	(void)SSL_connect(client);
	(void)SSL_accept(server);
	return true;
}

/* Returns whether this system's OpenSSL offers a signature scheme. Only a handshake shows that. */
static bool cert_system_offers(int scheme)
{
	SSL_CTX *tls = SSL_CTX_new(TLS_method());
	SSL *client = tls ? SSL_new(tls) : NULL, *server = tls ? SSL_new(tls) : NULL;
	const bool has_hello = client && server && cert_pass_hello(client, server);
	unsigned char high, low;
	bool offers = false;

	for (int i = 0; has_hello && SSL_get_sigalgs(server, i, NULL, NULL, NULL, &low, &high); i++)
		offers |= (high << 8 | low) == scheme;
	SSL_free(client);
	SSL_free(server);
	SSL_CTX_free(tls);
	ERR_clear_error();
	return offers;
}

static bool cert_signs_handshakes(EVP_PKEY *key)
{
	/* A system's cryptographic policy may switch these off. The numbers are TLS's
	 * SignatureScheme. */
	static const struct {
		const char *name;
		int scheme;
	} kinds[] = {{"ED25519", 0x0807},
		     {"ED448", 0x0808},
		     {"ML-DSA-44", 0x0904},
		     {"ML-DSA-65", 0x0905},
		     {"ML-DSA-87", 0x0906}};

	if (EVP_PKEY_is_a(key, "EC")) {
		const int curve = cert_named_curve(key);

		return curve == NID_X9_62_prime256v1 || curve == NID_secp384r1 ||
		       curve == NID_secp521r1;
	}
	if (EVP_PKEY_is_a(key, "RSA-PSS"))
		return cert_pss_allows(key, EVP_sha256()) || cert_pss_allows(key, EVP_sha384()) ||
		       cert_pss_allows(key, EVP_sha512());
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		if (EVP_PKEY_is_a(key, kinds[i].name))
			return cert_system_offers(kinds[i].scheme);
	}
	return EVP_PKEY_is_a(key, "RSA");
}

const struct failure *cert_judge_ca_key(EVP_PKEY *key)
{
	if (!key || EVP_PKEY_is_a(key, "SM2"))
		return &judge_kind;
	if (EVP_PKEY_get_security_bits(key) < JUDGE_LEAST_BITS)
		return &judge_weak;
	return EVP_PKEY_is_a(key, "EC") && cert_named_curve(key) == NID_undef ? &judge_explicit
									      : NULL;
}

const struct failure *cert_judge_key(EVP_PKEY *key)
{
	const struct failure *fault = cert_judge_ca_key(key);

	return fault || cert_signs_handshakes(key) ? fault : &judge_kind;
}

const struct failure *cert_judge_request(X509_REQ *request)
{
	static const struct failure none = {
		.message = "is not a certificate request in PEM or DER",
		.hint = "make one on the device, with 'biomatch cert request' or 'openssl req', "
			"and save it as UTF-8"};
	static const struct failure damaged = {.message = "its signature is not valid",
					       .hint = "copy it from the device again"};
	EVP_PKEY *key = request ? X509_REQ_get0_pubkey(request) : NULL;
	const struct failure *fault = request ? cert_judge_key(key) : &none;

	return fault || X509_REQ_verify(request, key) == 1 ? fault : &damaged;
}
