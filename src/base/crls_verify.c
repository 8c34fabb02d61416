/* The revocation lists as a part of OpenSSL's check of a chain. */
#include <pthread.h>

#include "crls.h"

static pthread_mutex_t crls_index_lock = PTHREAD_MUTEX_INITIALIZER;
static int crls_index = -1;

static void crls_release(void *store, void *crls, CRYPTO_EX_DATA *data, int index, long number,
			 void *pointer)
{
	(void)store, (void)data, (void)index, (void)number, (void)pointer;
	crls_unref(crls);
}

/* If memory is out, the next call tries again. */
static bool crls_find_index(void)
{
	bool found;

	pthread_mutex_lock(&crls_index_lock);
	if (crls_index < 0)
		crls_index = X509_STORE_get_ex_new_index(0, NULL, NULL, NULL, crls_release);
	found = crls_index >= 0;
	pthread_mutex_unlock(&crls_index_lock);
	return found;
}

int crls_replace(struct crls *crls, X509_STORE *store)
{
	struct crls *former = crls_attached(store);

	if (X509_STORE_set_ex_data(store, crls_index, crls) != 1)
		return BM_ENOMEM;
	crls_ref(crls);
	crls_unref(former);
	return 0;
}

int crls_attach(struct crls *crls, X509_STORE *store)
{
	if (!crls_find_index())
		return BM_ENOMEM;
	X509_STORE_set_check_revocation(store, crls_check);
	return crls_replace(crls, store);
}

struct crls *crls_attached(const X509_STORE *store)
{
	return X509_STORE_get_ex_data(store, crls_index);
}

int crls_check(X509_STORE_CTX *at)
{
	if (!crls_revoke(crls_attached(X509_STORE_CTX_get0_store(at)),
			 X509_STORE_CTX_get0_chain(at)))
		return 1;
	X509_STORE_CTX_set_error(at, X509_V_ERR_CERT_REVOKED);
	return 0;
}
