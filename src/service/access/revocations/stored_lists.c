#include "stored_lists.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/log.h"
#include "service/core/items.h"

#define STORED_PREFIX "crl/"
#define STORED_DIGITS (2 * sizeof(struct crl_id))
#define STORED_PARTS  (CRL_SHARED_MAX / STORED_LISTS_PART)

static const char *stored_lists_name(const struct crl_id *id, size_t part, char out[ITEM_NAME_LEN])
{
	char hex[STORED_DIGITS + 1];

	bytes_to_hex(id->bytes, sizeof(id->bytes), hex);
	snprintf(out, ITEM_NAME_LEN, STORED_PREFIX "%s/%u", hex, (unsigned)part);
	return out;
}

/* Finds the next item whose list is in this state. The name is the prefix at first. */
static bool stored_lists_next(const struct service *service, struct db_txn *txn,
			      enum crls_state state, char name[ITEM_NAME_LEN], struct crl_id *id)
{
	char hex[STORED_DIGITS + 1];
	size_t len;

	while (service->options.crls && items_next(txn, STORED_PREFIX, name)) {
		snprintf(hex, sizeof(hex), "%.*s", (int)STORED_DIGITS,
			 name + strlen(STORED_PREFIX));
		if (OPENSSL_hexstr2buf_ex(id->bytes, sizeof(id->bytes), &len, hex, '\0') == 1 &&
		    len == sizeof(id->bytes) && crls_state(service->options.crls, id) == state)
			return true;
	}
	return false;
}

static int stored_lists_read(const struct service *service, struct db_txn *txn,
			     const struct crl_id *id, uint8_t *der, size_t *len)
{
	char name[ITEM_NAME_LEN];
	struct arena arena;
	struct bytes part;
	int error = 0;

	arena_init(&arena, 2 * CRL_SHARED_MAX);
	for (size_t i = 0; i < STORED_PARTS; i++) {
		error = gallery_item(service->options.store, txn, stored_lists_name(id, i, name),
				     &arena, &part);
		if (error || !part.len || part.len > STORED_LISTS_PART)
			break;
		memcpy(der + *len, part.data, part.len);
		*len += part.len;
	}
	arena_deinit(&arena);
	return error;
}

/* A list that is damaged, or of a CA that only other nodes trust, does not hold up the others. */
static int stored_lists_take(const struct service *service, struct db_txn *txn,
			     const struct crl_id *id)
{
	uint8_t *der = malloc(CRL_SHARED_MAX);
	size_t len = 0;
	int error = der ? stored_lists_read(service, txn, id, der, &len) : BM_ENOMEM;

	if (!error)
		error = crls_add(service->options.crls, (struct bytes){der, len});
	free(der);
	if (error == BM_ECORRUPT || error == BM_ETLS)
		crls_set_unusable(service->options.crls, id);
	if (error == BM_ECORRUPT)
		log_error("revocation_list_damaged", "hint=%s",
			  "give this node the file of the list");
	else if (!error)
		log_notice("revocation_list_taken", "from=%s", "store");
	/* A node that catches up may have only the first parts so far, which is BM_EINVAL. */
	return error == BM_ENOMEM ? error : 0;
}

int stored_lists_load(struct service *service)
{
	char name[ITEM_NAME_LEN] = STORED_PREFIX;
	struct db_txn txn;
	struct crl_id id;
	bool more = service->options.crls;
	int error = 0;

	/* Each list has its own transaction, since a damaged record ends one. */
	while (more && !error && !(error = db_begin_read(service->options.db, &txn))) {
		more = stored_lists_next(service, &txn, CRLS_UNSEEN, name, &id);
		if (more)
			error = stored_lists_take(service, &txn, &id);
		db_abort(&txn);
	}
	return error;
}

bool stored_lists_next_missing(const struct service *service, struct db_txn *txn, struct crl_id *id)
{
	char name[ITEM_NAME_LEN];

	while (service->options.crls && crls_next_shared(service->options.crls, id)) {
		if (!items_have(txn, stored_lists_name(id, 0, name)))
			return true;
	}
	return false;
}

static int stored_lists_write(const struct service *service, struct db_txn *txn,
			      const struct crl_id *id)
{
	char name[ITEM_NAME_LEN];
	uint8_t *der;
	size_t len;
	int error = crls_copy(service->options.crls, id, &der, &len);

	if (error)
		return error;
	for (size_t at = 0; !error && at < len; at += STORED_LISTS_PART)
		error = items_put(service, txn, stored_lists_name(id, at / STORED_LISTS_PART, name),
				  NULL, 0,
				  (struct bytes){der + at, MIN(len - at, STORED_LISTS_PART)});
	free(der);
	return error;
}

static bool stored_lists_differ(void *ctx, struct db_txn *txn)
{
	char name[ITEM_NAME_LEN] = STORED_PREFIX;
	struct crl_id id = {{0}};

	return stored_lists_next_missing(ctx, txn, &id) ||
	       stored_lists_next(ctx, txn, CRLS_REPLACED, name, &id);
}

static int stored_lists_update(struct job_step *step)
{
	const struct service *service = step->ctx;
	const uint64_t version = crls_version(service->options.crls);
	char name[ITEM_NAME_LEN] = STORED_PREFIX;
	struct crl_id id = {{0}};
	int error = 0;

	while (!error && stored_lists_next_missing(service, step->txn, &id))
		error = stored_lists_write(service, step->txn, &id);
	while (!error && stored_lists_next(service, step->txn, CRLS_REPLACED, name, &id))
		error = items_remove(service, step->txn, name);
	/* A list that came meanwhile may have replaced one without being stored. */
	return version == crls_version(service->options.crls) ? error : BM_EBUSY;
}

const struct job stored_lists_job = {
	.name = "revocations",
	.place = JOB_SHARED,
	.is_due = stored_lists_differ,
	.step = stored_lists_update,
};
