#include <openssl/evp.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "import.h"
#include "source.h"

/* Bytes of a digest in a name. */
#define HASH 8

static int items_add(struct import_items *items, const struct import_item *item)
{
	if (items->n == items->room) {
		size_t room = items->room ? 2 * items->room : 256;
		struct import_item *all = reallocarray(items->all, room, sizeof(*all));

		if (!all)
			return BM_ENOMEM;
		items->all = all;
		items->room = room;
	}
	items->all[items->n++] = *item;
	return 0;
}

/* Names an item by what is in it, and takes its text out of the stream. */
static int items_finish(struct import_items *items, struct import_item *item, BIO *pem)
{
	static const char *const suffixes[] = {[IMPORT_CERTIFICATE] = ".pem",
					       [IMPORT_LIST] = "-crl.pem",
					       [IMPORT_DEFECTS] = "-defects.pem"};
	unsigned char digest[EVP_MAX_MD_SIZE];
	char hash[2 * HASH + 1], *text;
	long len = BIO_get_mem_data(pem, &text);

	if (len <= 0 || !EVP_Digest(text, (size_t)len, digest, NULL, EVP_sha256(), NULL))
		return BM_ENOMEM;
	bytes_to_hex(digest, HASH, hash);
	snprintf(item->name, sizeof(item->name), "%s-%s%s", *item->country ? item->country : "XX",
		 hash, suffixes[item->kind]);
	item->len = (size_t)len;
	item->pem = malloc(item->len);
	if (!item->pem)
		return BM_ENOMEM;
	memcpy(item->pem, text, item->len);
	if (!items_add(items, item))
		return 0;
	free(item->pem);
	return BM_ENOMEM;
}

static bool items_is_past(const ASN1_TIME *end)
{
	time_t now = time(NULL);

	return end && X509_cmp_time(end, &now) < 0;
}

int items_add_certificate(struct import_items *items, X509 *certificate)
{
	struct import_item item = {.kind = IMPORT_CERTIFICATE,
				   .expired = items_is_past(X509_get0_notAfter(certificate))};
	BIO *pem = BIO_new(BIO_s_mem());
	int error = BM_ENOMEM;

	source_country(X509_get_subject_name(certificate), item.country);
	if (pem && PEM_write_bio_X509(pem, certificate))
		error = items_finish(items, &item, pem);
	BIO_free(pem);
	return error;
}

int items_add_list(struct import_items *items, X509_CRL *list)
{
	struct import_item item = {.kind = IMPORT_LIST,
				   .expired = items_is_past(X509_CRL_get0_nextUpdate(list))};
	BIO *pem = BIO_new(BIO_s_mem());
	int error = BM_ENOMEM;

	source_country(X509_CRL_get_issuer(list), item.country);
	if (pem && PEM_write_bio_X509_CRL(pem, list))
		error = items_finish(items, &item, pem);
	BIO_free(pem);
	return error;
}

int items_add_defects(struct import_items *items, struct bytes der)
{
	struct import_item item = {.kind = IMPORT_DEFECTS};
	BIO *pem = BIO_new(BIO_s_mem());
	int error = BM_ENOMEM;

	if (pem && PEM_write_bio(pem, PEM_STRING_CMS, "", der.data, (long)der.len))
		error = items_finish(items, &item, pem);
	BIO_free(pem);
	return error;
}

static int items_compare(const void *a, const void *b)
{
	return strcmp(((const struct import_item *)a)->name, ((const struct import_item *)b)->name);
}

void items_sort(struct import_items *items)
{
	size_t kept = 0;

	if (items->n)
		qsort(items->all, items->n, sizeof(*items->all), items_compare);
	for (size_t i = 0; i < items->n; i++) {
		if (kept && !strcmp(items->all[kept - 1].name, items->all[i].name))
			free(items->all[i].pem);
		else
			items->all[kept++] = items->all[i];
	}
	items->n = kept;
}

void items_free(struct import_items *items)
{
	for (size_t i = 0; i < items->n; i++)
		free(items->all[i].pem);
	free(items->all);
	*items = (struct import_items){0};
}
