#include "signed_out.h"

#include <endian.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "items.h"
#include "officer.h"
#include "store/keys/keys.h"

#define SIGNED_OUT_SESSION "sign-out/"
#define SIGNED_OUT_OFFICER "sign-in-ended/"
#define SIGNED_OUT_KEPT_MS (INT64_C(24) * 3600 * 1000)
#define SIGNED_OUT_SUM_LEN 16
/* Each new item erases at most this many old ones. */
#define SIGNED_OUT_ERASED 8

/* Appends the pseudonym of a text, without case, to an item's name. */
static int signed_out_append(struct service_call *call, const char *text,
			     char name[GALLERY_ITEM_MAX + 1])
{
	const char *lower = officer_copy_lower(call, text);
	const struct bytes parts[] = {bytes_of_text(name), bytes_of_text(lower ? lower : "")};
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	int error =
		lower ? keys_pseudonym(call->service->options.keys, KEYS_ITEM, parts, 2, pseudonym)
		      : BM_ENOMEM;

	if (!error)
		bytes_to_hex(pseudonym, SIGNED_OUT_SUM_LEN, name + strlen(name));
	return error;
}

static void signed_out_name_time(int64_t ms, char name[GALLERY_ITEM_MAX + 1])
{
	snprintf(name, GALLERY_ITEM_MAX + 1, SIGNED_OUT_SESSION "%012" PRIx64, (uint64_t)ms);
}

static int signed_out_name_session(struct service_call *call,
				   const Biomatch__V1__OfficerSession *session,
				   char name[GALLERY_ITEM_MAX + 1])
{
	signed_out_name_time(session->ends_ms, name);
	return signed_out_append(call, session->officer->id, name);
}

/* Adds the officer's count to *sum. `name` gets the item's name. */
static int signed_out_count(struct service_call *call, struct db_txn *txn, const char *officer,
			    char name[GALLERY_ITEM_MAX + 1], uint64_t *sum)
{
	struct bytes item = {0};
	uint64_t count;
	int error;

	snprintf(name, GALLERY_ITEM_MAX + 1, SIGNED_OUT_OFFICER);
	error = signed_out_append(call, officer, name);
	if (!error)
		error = gallery_item(call->service->options.store, txn, name, &call->arena, &item);
	if (error || !item.len)
		return error;
	if (item.len != sizeof(count))
		return BM_ECORRUPT;
	memcpy(&count, item.data, sizeof(count));
	*sum += be64toh(count);
	return 0;
}

int signed_out_read(struct service_call *call, const Biomatch__V1__OfficerSession *session,
		    struct signed_out *out)
{
	const Biomatch__V1__Officer *officer = session->officer;
	const char *const texts[] = {officer->staff_id, officer->id, officer->name};
	char name[GALLERY_ITEM_MAX + 1];
	struct bytes item = {0};
	struct db_txn txn;
	int error = db_begin_read(call->service->options.db, &txn);

	if (error)
		return error;
	error = signed_out_name_session(call, session, name);
	if (!error)
		error = gallery_item(call->service->options.store, &txn, name, &call->arena, &item);
	*out = (struct signed_out){.by_officer = item.len != 0};
	for (size_t i = 0; !error && i < sizeof(texts) / sizeof(texts[0]); i++)
		error = signed_out_count(call, &txn, texts[i], name, &out->endings);
	db_abort(&txn);
	return error;
}

static int signed_out_erase_old(struct service_call *call, struct db_txn *txn)
{
	char name[GALLERY_ITEM_MAX + 1] = SIGNED_OUT_SESSION, limit[GALLERY_ITEM_MAX + 1];
	bool is_held;
	int error = 0;

	signed_out_name_time(clock_earliest_ms() - SIGNED_OUT_KEPT_MS, limit);
	for (int i = 0; !error && i < SIGNED_OUT_ERASED; i++) {
		if (!gallery_next_item(txn, SIGNED_OUT_SESSION, name, &is_held) ||
		    strcmp(name, limit) > 0)
			break;
		error = items_put_unlogged(call->service, txn, name, NULL, 0, (struct bytes){0});
	}
	return error;
}

int signed_out_add_session(struct service_call *call, struct db_txn *txn,
			   const Biomatch__V1__OfficerSession *session)
{
	char name[GALLERY_ITEM_MAX + 1];
	int error = signed_out_name_session(call, session, name);

	if (!error)
		error = signed_out_erase_old(call, txn);
	return error ? error : items_put(call->service, txn, name, NULL, 0, bytes_of_text("1"));
}

int signed_out_add_officer(struct service_call *call, struct db_txn *txn, const char *officer)
{
	char name[GALLERY_ITEM_MAX + 1];
	const uint64_t now_ms = (uint64_t)clock_wall_ms();
	uint64_t count = 1;
	int error = signed_out_count(call, txn, officer, name, &count);

	/* After a restore, a plain count would return to a value that sessions already have. */
	count = htobe64(MAX(count, now_ms));
	return error ? error
		     : items_put(call->service, txn, name, NULL, 0,
				 (struct bytes){(const uint8_t *)&count, sizeof(count)});
}
