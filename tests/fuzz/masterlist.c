/* Master lists and defect lists: without a signer of the anchor nothing passes. */
#include <openssl/pem.h>

#include "fuzz.h"
#include "passport/defects.h"
#include "passport/signed_list.h"

static STACK_OF(X509) * anchors;

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	BIO *file = BIO_new_file("tests/fuzz/csca.pem", "r");

	(void)argc, (void)argv;
	anchors = sk_X509_new_null();
	REQUIRE(file && anchors &&
		sk_X509_push(anchors, PEM_read_bio_X509(file, NULL, NULL, NULL)));
	BIO_free(file);
	return 0;
}

static int refuse_certificate(void *context, X509 *certificate)
{
	(void)context, (void)certificate;
	REQUIRE(false);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct source_sink sink = {.certificate = refuse_certificate};
	const struct bytes file = {data, size};
	struct defects signers = {0};
	bool is_defects;
	int error;

	REQUIRE(signed_list_read(file, anchors, &sink, &is_defects, &error) != SIGNED_LIST_HOLDS);
	REQUIRE(!error);
	error = defects_read(&signers, file);
	REQUIRE(!error || error == BM_EINVAL);
	REQUIRE(defects_find(&signers, sk_X509_value(anchors, 0)) <= DEFECTS_REVOKED);
	defects_free(&signers);
	return 0;
}
