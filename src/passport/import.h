/* Inside the import: what is collected, and how a directory of it is written. */
#ifndef PASSPORT_IMPORT_H
#define PASSPORT_IMPORT_H

#include <openssl/x509.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "csca.h"

#define IMPORT_NAME 48

enum import_kind { IMPORT_CERTIFICATE, IMPORT_LIST, IMPORT_DEFECTS };

/* A file of the directory. Its name tells country and content: "DE-0123456789abcdef.pem". */
struct import_item {
	char name[IMPORT_NAME];
	char country[3];
	enum import_kind kind;
	bool expired;
	char *pem;
	size_t len;
};

struct import_items {
	struct import_item *all;
	size_t n, room;
};

/* Takes an object into the items as PEM. */
int items_add_certificate(struct import_items *items, X509 *certificate) BM_MUST_CHECK;
int items_add_list(struct import_items *items, X509_CRL *list) BM_MUST_CHECK;
int items_add_defects(struct import_items *items, struct bytes der) BM_MUST_CHECK;
/* Sorts them by name and leaves each once. */
void items_sort(struct import_items *items);
void items_free(struct import_items *items);

/*
 * Replaces a directory of such files by another in one step, and counts what changed. One with
 * files that no import wrote is refused.
 */
int directory_replace(const char *path, const struct import_items *items,
		      struct csca_report *report, char message[CSCA_MESSAGE_LEN]) BM_MUST_CHECK;

#endif
