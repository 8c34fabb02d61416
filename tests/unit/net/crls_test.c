/* Which revocation list replaces which, in either order of arrival. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/crls.h"
#include "certs.h"

#define EPOCH_S INT64_C(1800000000)
/* The number that `biomatch cert revoke` gives a list of this date. */
#define OWN(date) ((EPOCH_S + (date) + 300) * 1000)

struct made {
	int64_t number, date; /* the number is 0 for none */
	unsigned serials;     /* a bit for each of 1 and 2 */
	int scope;            /* the NID of a further extension, or 0 */
};

static struct test_ca ca;

static void add_entry(X509_CRL *list, ASN1_INTEGER *number, long serial, ASN1_TIME *at)
{
	X509_REVOKED *entry = X509_REVOKED_new();

	assert_true(
		ASN1_INTEGER_set(number, serial) && X509_REVOKED_set_serialNumber(entry, number) &&
		X509_REVOKED_set_revocationDate(entry, at) && X509_CRL_add0_revoked(list, entry));
}

/* Adds the list twice. It must be verified only once. */
static int add_list(struct crls *crls, struct made made, EVP_PKEY *key)
{
	ASN1_TIME *at = ASN1_TIME_set(NULL, EPOCH_S + made.date);
	ISSUING_DIST_POINT users = {.onlyuser = 0xff};
	ASN1_INTEGER *number = ASN1_INTEGER_new();
	X509_CRL *list = X509_CRL_new();
	const uint64_t version = crls_version(crls);
	uint8_t *der = NULL;
	int len, error;

	for (unsigned serial = 1; serial <= 2; serial++) {
		if (made.serials & serial)
			add_entry(list, number, serial, at);
	}
	assert_true(X509_CRL_set_version(list, X509_CRL_VERSION_2) &&
		    X509_CRL_set1_lastUpdate(list, at) &&
		    X509_CRL_set_issuer_name(list, X509_get_subject_name(ca.certificate)) &&
		    ASN1_INTEGER_set_int64(number, made.number));
	assert_true(!made.number || X509_CRL_add1_ext_i2d(list, NID_crl_number, number, 0, 0));
	assert_true(!made.scope ||
		    X509_CRL_add1_ext_i2d(list, made.scope,
					  made.scope == NID_delta_crl ? (void *)number : &users, 1,
					  0));
	assert_true(X509_CRL_sign(list, key, EVP_sha256()) > 0);
	len = i2d_X509_CRL(list, &der);
	error = crls_add(crls, (struct bytes){der, (size_t)len});
	assert_int_equal(crls_add(crls, (struct bytes){der, (size_t)len}), error);
	assert_int_equal(crls_version(crls), version + !error);
	OPENSSL_free(der);
	X509_CRL_free(list);
	ASN1_INTEGER_free(number);
	ASN1_TIME_free(at);
	return error;
}

static unsigned revoked(struct crls *crls, unsigned serial)
{
	X509 *leaf = certs_sign(&ca, ca.key, "gate", serial, NULL);
	STACK_OF(X509) *chain = sk_X509_new_null();
	bool is_revoked;

	assert_true(sk_X509_push(chain, leaf) && sk_X509_push(chain, ca.certificate));
	is_revoked = crls_revoke(crls, chain);
	sk_X509_free(chain);
	X509_free(leaf);
	return is_revoked ? serial : 0;
}

static void test_order(void **state)
{
	static const struct {
		const char *name;
		struct made lists[2];
		unsigned revoked, shared;
	} cases[] = {
		{"a later number", {{1, 0, 1, 0}, {2, 0, 2, 0}}, 2, 1},
		{"a hold ends", {{1, 0, 1, 0}, {2, 9, 0, 0}}, 0, 1},
		{"dates alone", {{0, 0, 1, 0}, {0, 9, 2, 0}}, 2, 1},
		{"the same second", {{0, 0, 1, 0}, {0, 0, 3, 0}}, 3, 1},
		{"a restored CA", {{7, 0, 1, 0}, {1, 9, 2, 0}}, 3, 2},
		{"a delta", {{1, 0, 1, 0}, {2, 9, 2, NID_delta_crl}}, 3, 2},
		{"a partition", {{1, 0, 1, 0}, {2, 9, 2, NID_issuing_distribution_point}}, 3, 2},
		{"two copies of our CA", {{OWN(0), 0, 1, 0}, {OWN(9), 9, 2, 0}}, 3, 2},
		{"its clock went back", {{OWN(9), 9, 1, 0}, {OWN(0), 0, 3, 0}}, 3, 1},
		{"two programs", {{1, 0, 1, 0}, {OWN(9), 9, 2, 0}}, 3, 2},
	};

	(void)state;
	for (size_t i = 0; i < 2 * (sizeof(cases) / sizeof(cases[0])); i++) {
		struct crls *crls = crls_new();
		struct crl_id id = {{0}};
		unsigned shared = 0;

		assert_int_equal(crls_add_ca(crls, ca.certificate), 0);
		assert_int_equal(add_list(crls, cases[i / 2].lists[i % 2], ca.key), 0);
		assert_int_equal(add_list(crls, cases[i / 2].lists[1 - i % 2], ca.key), 0);
		while (crls_next_shared(crls, &id))
			shared++;
		if ((revoked(crls, 1) | revoked(crls, 2)) != cases[i / 2].revoked ||
		    shared != cases[i / 2].shared)
			fail_msg("%s, order %zu", cases[i / 2].name, i % 2);
		crls_unref(crls);
	}
}

static void test_another_key_changes_nothing(void **state)
{
	EVP_PKEY *other = EVP_EC_gen("P-256");
	struct crls *crls = crls_new();

	(void)state;
	assert_int_equal(crls_add_ca(crls, ca.certificate), 0);
	assert_int_equal(add_list(crls, (struct made){1, 0, 1, 0}, ca.key), 0);
	assert_int_equal(add_list(crls, (struct made){2, 9, 2, 0}, other), BM_ETLS);
	assert_int_equal(crls_add(crls, bytes_of_text("no list")), BM_EINVAL);
	assert_int_equal(revoked(crls, 1) | revoked(crls, 2), 1);
	crls_unref(crls);
	EVP_PKEY_free(other);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_order),
		cmocka_unit_test(test_another_key_changes_nothing),
	};
	int failed;

	ca.key = EVP_EC_gen("P-256");
	ca.certificate = certs_sign(&ca, ca.key, "ca", 9, NULL);
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	certs_free_ca(&ca);
	return failed;
}
