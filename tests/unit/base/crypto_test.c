/* OpenSSL's memory: whether it ran out is known to the thread concerned, once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <pthread.h>
#include <string.h>

#include "base/crypto.h"

/* More than any machine has. */
#define TOO_MUCH (SIZE_MAX / 4)

/* The sanitizer ends the process otherwise. */
const char *__asan_default_options(void);
const char *__asan_default_options(void)
{
	return "allocator_may_return_null=1";
}

const char *__tsan_default_options(void);
const char *__tsan_default_options(void)
{
	return "allocator_may_return_null=1";
}

static void test_told_once(void **state)
{
	void *p = OPENSSL_malloc(16);

	(void)state;
	assert_non_null(p);
	assert_false(crypto_ran_out());
	assert_null(OPENSSL_malloc(TOO_MUCH));
	assert_true(crypto_ran_out());
	assert_false(crypto_ran_out());
	OPENSSL_free(p);
}

/* What could not grow is still there; what is made empty is freed, and nothing failed. */
static void test_growing(void **state)
{
	char *p = OPENSSL_malloc(8);

	(void)state;
	assert_non_null(p);
	strcpy(p, "kept");
	assert_null(OPENSSL_realloc(p, TOO_MUCH));
	assert_true(crypto_ran_out());
	assert_string_equal(p, "kept");
	assert_null(OPENSSL_realloc(p, 0));
	assert_null(OPENSSL_malloc(0));
	assert_false(crypto_ran_out());
}

static void *run_out(void *arg)
{
	bool *told = arg;

	*told = !OPENSSL_malloc(TOO_MUCH) && crypto_ran_out();
	(void)!OPENSSL_malloc(TOO_MUCH);
	return NULL;
}

static void test_each_thread_knows_of_its_own(void **state)
{
	bool told = false;
	pthread_t thread;

	(void)state;
	assert_int_equal(pthread_create(&thread, NULL, run_out, &told), 0);
	assert_int_equal(pthread_join(thread, NULL), 0);
	assert_true(told);
	assert_false(crypto_ran_out());
}

/* A key that is encrypted is refused; nobody at a terminal is asked for its pass phrase. */
static void test_no_pass_phrase_is_asked_for(void **state)
{
	static char pass[] = "pass phrase";
	EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
	BIO *file = BIO_new(BIO_s_mem());

	(void)state;
	assert_non_null(key);
	assert_int_equal(PEM_write_bio_PKCS8PrivateKey(file, key, EVP_aes_256_cbc(), pass,
						       (int)strlen(pass), NULL, NULL),
			 1);
	assert_null(PEM_read_bio_PrivateKey(file, NULL, NULL, NULL));
	EVP_PKEY_free(key);
	BIO_free(file);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_told_once),
		cmocka_unit_test(test_growing),
		cmocka_unit_test(test_each_thread_knows_of_its_own),
		cmocka_unit_test(test_no_pass_phrase_is_asked_for),
	};

	crypto_init();
	return cmocka_run_group_tests_name("crypto", tests, NULL, NULL);
}
