/* LDIF, PEM and DER of the PKD: every value is given on once, or named with its line. */
#include "passport/ldif.h"
#include "fuzz.h"

static size_t given, skipped;

static int take_certificate(void *context, X509 *certificate)
{
	char name[SOURCE_NAME_KEY], country[3];

	(void)context;
	source_name_key(X509_get_subject_name(certificate), name);
	source_country(X509_get_subject_name(certificate), country);
	REQUIRE(strlen(name) >= 1 && strlen(country) <= 2);
	(void)source_is_authority(certificate);
	X509_free(certificate);
	given++;
	return 0;
}

static int take_list(void *context, X509_CRL *list)
{
	(void)context;
	X509_CRL_free(list);
	given++;
	return 0;
}

static int take_message(void *context, struct bytes message)
{
	(void)context;
	REQUIRE(message.len);
	given++;
	return 0;
}

static void skip(void *context, const char *what, unsigned number)
{
	(void)context;
	REQUIRE(*what && number);
	skipped++;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct source_sink sink = {.certificate = take_certificate,
						.list = take_list,
						.cms = take_message,
						.skip = skip};
	const struct bytes file = {data, size};
	int error;

	given = skipped = 0;
	error = ldif_recognise(file) ? ldif_read(file, &sink) : source_read(file, &sink);
	REQUIRE(!error || error == BM_EINVAL);
	REQUIRE(given + skipped <= size);
	return 0;
}
