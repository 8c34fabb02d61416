/*
 *   requests        request -> struct request_record, sealed reply; nothing behind the
 *                              record of one that was erased
 *   request_age     time, request -> the keys of the answer's owners, one behind another
 *   request_owners  owner, request -> tag
 */
#include "requests.h"

#include <stdlib.h>

#include "mend.h"
#include "store/db/damage.h"

/* Removed with one commit at most, so that none is delayed by many. */
#define FORGOTTEN_AT_ONCE 64
#define AGE_KEY_LEN       (8 + KEYS_PSEUDONYM_LEN)
#define OWNER_KEY_LEN     (REQUESTS_OWNER_LEN + KEYS_PSEUDONYM_LEN)

struct request_record {
	uint64_t sum; /* of all that follows, the sealed reply included */
	int64_t answered_ms;
	uint8_t digest[REQUESTS_DIGEST_LEN];
	/* sealed reply */
};

static struct bytes request_key(const uint8_t request[KEYS_PSEUDONYM_LEN])
{
	return (struct bytes){request, KEYS_PSEUDONYM_LEN};
}

static struct bytes age_key(int64_t answered_ms, const uint8_t *request, uint8_t out[AGE_KEY_LEN])
{
	bytes_put_be64(out, (uint64_t)answered_ms);
	memcpy(out + 8, request, KEYS_PSEUDONYM_LEN);
	return (struct bytes){out, AGE_KEY_LEN};
}

static struct bytes owner_key(const uint8_t *owner, const uint8_t *request,
			      uint8_t out[OWNER_KEY_LEN])
{
	memcpy(out, owner, REQUESTS_OWNER_LEN);
	memcpy(out + REQUESTS_OWNER_LEN, request, KEYS_PSEUDONYM_LEN);
	return (struct bytes){out, OWNER_KEY_LEN};
}

static int request_parse(struct bytes value, struct request_record *out)
{
	if (value.len != sizeof(*out) && value.len < sizeof(*out) + KEYS_SEAL_OVERHEAD)
		return BM_ECORRUPT;
	memcpy(out, value.data, sizeof(*out));
	return db_record_check(value, sizeof(*out));
}

static int unseal_reply(const struct keys *keys, const uint8_t *request, struct bytes sealed,
			struct bytes *out)
{
	size_t len = sealed.len - KEYS_SEAL_OVERHEAD;
	uint8_t *reply = malloc(len + 1);
	int error;

	if (!reply)
		return BM_ENOMEM;
	error = keys_unseal(keys, KEYS_REQUEST, request_key(request), sealed, reply);
	if (error) {
		free(reply);
		return error == BM_ETEMPLATE ? BM_ECORRUPT : error;
	}
	*out = (struct bytes){reply, len};
	return 0;
}

/* Takes the owners out of both orders; the answer's place in the one stays. */
static void forget_owners(struct db_txn *txn, const uint8_t *request, int64_t answered_ms)
{
	uint8_t keys[REQUESTS_MAX_OWNERS][REQUESTS_OWNER_LEN], key[OWNER_KEY_LEN], age[AGE_KEY_LEN];
	struct bytes place = age_key(answered_ms, request, age), owners;
	size_t n;

	if (!db_get(txn, DB_REQUEST_AGE, place, &owners) || owners.len < REQUESTS_OWNER_LEN)
		return;
	/* The next write may move what the map has. */
	n = owners.len / REQUESTS_OWNER_LEN;
	n = n < REQUESTS_MAX_OWNERS ? n : REQUESTS_MAX_OWNERS;
	memcpy(keys, owners.data, n * REQUESTS_OWNER_LEN);
	for (size_t i = 0; i < n; i++)
		db_delete(txn, DB_REQUEST_OWNERS, owner_key(keys[i], request, key));
	db_put(txn, DB_REQUEST_AGE, place, (struct bytes){0});
}

/* With its places in the orders, or they would take the next answer under its id with them. */
static void request_forget(struct db_txn *txn, const uint8_t *request, int64_t answered_ms)
{
	uint8_t age[AGE_KEY_LEN];

	db_want_scrub(txn->db);
	forget_owners(txn, request, answered_ms);
	db_delete(txn, DB_REQUEST_AGE, age_key(answered_ms, request, age));
	db_delete(txn, DB_REQUESTS, request_key(request));
}

static bool request_is_over(const struct requests_record *record, int64_t now_ms)
{
	return record->answered_ms <= now_ms - REQUESTS_REMEMBERED_MS;
}

int requests_answer(const struct keys *keys, const struct requests_record *record,
		    const struct requests_id *id, int64_t now_ms, struct bytes *reply, bool *found)
{
	*found = !request_is_over(record, now_ms);
	if (!*found)
		return 0;
	if (memcmp(record->id.digest, id->digest, sizeof(id->digest)))
		return BM_EREUSED;
	if (!record->sealed.len)
		return BM_EERASED;
	if (record->sealed.len < KEYS_SEAL_OVERHEAD)
		return BM_ECORRUPT;
	return unseal_reply(keys, id->request, record->sealed, reply);
}

static int request_read(struct bytes request, struct bytes value, struct requests_record *out)
{
	struct request_record record;

	if (request.len != KEYS_PSEUDONYM_LEN || request_parse(value, &record))
		return BM_ECORRUPT;
	out->answered_ms = record.answered_ms;
	out->sealed = (struct bytes){value.data + sizeof(record), value.len - sizeof(record)};
	memcpy(out->id.request, request.data, KEYS_PSEUDONYM_LEN);
	memcpy(out->id.digest, record.digest, sizeof(record.digest));
	return 0;
}

bool requests_get(struct db_txn *txn, const uint8_t request[KEYS_PSEUDONYM_LEN],
		  struct requests_record *out)
{
	struct bytes value;

	if (!db_get(txn, DB_REQUESTS, request_key(request), &value))
		return false;
	if (!txn->error)
		txn->error = request_read(request_key(request), value, out);
	return !txn->error;
}

int requests_recall(struct db_txn *txn, const struct keys *keys, const struct requests_id *id,
		    int64_t now_ms, struct bytes *reply, bool *found)
{
	struct requests_record record;
	struct bytes value;

	*found = db_get(txn, DB_REQUESTS, request_key(id->request), &value);
	if (!*found)
		return txn->error;
	if (request_read(request_key(id->request), value, &record)) {
		damage_note(txn, &(struct damage){.kind = "request",
						  .table = DB_REQUESTS,
						  .key = request_key(id->request)});
		return BM_ECORRUPT;
	}
	if (request_is_over(&record, now_ms)) {
		*found = false;
		request_forget(txn, id->request, record.answered_ms);
		return txn->error;
	}
	return requests_answer(keys, &record, id, now_ms, reply, found);
}

static void add_owners(struct db_txn *txn, const struct requests_id *id, struct bytes age,
		       const struct requests_owner *owners, size_t n)
{
	uint8_t *list = db_reserve(txn, DB_REQUEST_AGE, age, n * REQUESTS_OWNER_LEN);
	uint8_t key[OWNER_KEY_LEN];

	if (!list)
		return;
	for (size_t i = 0; i < n; i++)
		memcpy(list + i * REQUESTS_OWNER_LEN, owners[i].key, REQUESTS_OWNER_LEN);
	for (size_t i = 0; i < n; i++)
		db_put(txn, DB_REQUEST_OWNERS, owner_key(owners[i].key, id->request, key),
		       (struct bytes){(const uint8_t *)owners[i].tag, strlen(owners[i].tag)});
}

int requests_remember(struct db_txn *txn, const struct keys *keys, const struct requests_id *id,
		      int64_t now_ms, struct bytes reply, const struct requests_owner *owners,
		      size_t n_owners)
{
	struct request_record record = {.answered_ms = now_ms};
	size_t len = sizeof(record) + reply.len + KEYS_SEAL_OVERHEAD;
	uint8_t age[AGE_KEY_LEN], *value;
	int error;

	if (n_owners > REQUESTS_MAX_OWNERS)
		return BM_EINVAL;
	value = malloc(len);
	if (!value)
		return BM_ENOMEM;
	error = keys_seal(keys, KEYS_REQUEST, request_key(id->request), reply,
			  value + sizeof(record));
	if (!error) {
		memcpy(record.digest, id->digest, sizeof(record.digest));
		memcpy(value, &record, sizeof(record));
		db_put_record(txn, DB_REQUESTS, request_key(id->request), value, len);
		add_owners(txn, id, age_key(now_ms, id->request, age), owners, n_owners);
		error = txn->error;
	}
	free(value);
	return error;
}

/* Looks for the time of a damaged answer in the whole order of forgetting. */
static void request_find_age(struct db_txn *txn, const uint8_t *request, int64_t *answered_ms)
{
	struct db_each each;
	bool found = false;

	db_each_open_all(txn, DB_REQUEST_AGE, &each);
	while (!found && db_each_next(&each))
		found = each.key.len == AGE_KEY_LEN &&
			!memcmp(each.key.data + 8, request, KEYS_PSEUDONYM_LEN);
	if (found)
		*answered_ms = (int64_t)bytes_get_be64(each.key.data);
	db_each_close(&each);
}

/* What is left says that it was asked, and not of whom. */
static int erase_reply(struct db_txn *txn, const uint8_t *request)
{
	struct request_record record = {0};
	struct bytes value;

	if (!db_get(txn, DB_REQUESTS, request_key(request), &value))
		return txn->error;
	if (request_parse(value, &record))
		request_find_age(txn, request, &record.answered_ms);
	forget_owners(txn, request, record.answered_ms);
	db_put_record(txn, DB_REQUESTS, request_key(request), &record, sizeof(record));
	return txn->error;
}

int requests_erase(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN], struct bytes tag)
{
	uint8_t key[OWNER_KEY_LEN + 1] = {0}, request[KEYS_PSEUDONYM_LEN];
	struct bytes at = {key, REQUESTS_OWNER_LEN}, found, value;
	struct db_cursor cursor;
	int error = 0;

	memcpy(key, owner, REQUESTS_OWNER_LEN);
	db_cursor_open(txn, DB_REQUEST_OWNERS, &cursor);
	while (!error && db_cursor_seek(&cursor, at, &found, &value)) {
		if (found.len != OWNER_KEY_LEN || memcmp(found.data, owner, REQUESTS_OWNER_LEN))
			break;
		/* The next one sorts just behind this key with a zero added. */
		memcpy(key, found.data, OWNER_KEY_LEN);
		at.len = sizeof(key);
		memcpy(request, found.data + REQUESTS_OWNER_LEN, sizeof(request));
		if (tag.len && (tag.len != value.len || memcmp(tag.data, value.data, tag.len)))
			continue;
		db_want_scrub(txn->db);
		db_cursor_delete(&cursor);
		error = erase_reply(txn, request);
	}
	db_cursor_close(&cursor);
	return error ? error : txn->error;
}

int requests_forget_old(struct db_txn *txn, int64_t now_ms)
{
	uint8_t request[KEYS_PSEUDONYM_LEN];
	int64_t answered_ms;

	for (int i = 0; i < FORGOTTEN_AT_ONCE; i++) {
		struct db_each oldest;
		bool any;

		db_each_open_all(txn, DB_REQUEST_AGE, &oldest);
		any = db_each_next(&oldest);
		db_each_close(&oldest);
		if (!any)
			break;
		if (oldest.key.len != AGE_KEY_LEN)
			return BM_ECORRUPT;
		answered_ms = (int64_t)bytes_get_be64(oldest.key.data);
		if (answered_ms > now_ms - REQUESTS_REMEMBERED_MS)
			break;
		memcpy(request, oldest.key.data + 8, sizeof(request));
		request_forget(txn, request, answered_ms);
	}
	return txn->error;
}

/* The owners of an answer, with their tags. */
static int read_owners(struct db_txn *txn, const struct requests_record *record,
		       struct requests_owner owners[REQUESTS_MAX_OWNERS], size_t *n)
{
	uint8_t age[AGE_KEY_LEN], key[OWNER_KEY_LEN];
	struct bytes list, tag;

	*n = 0;
	if (!db_get(txn, DB_REQUEST_AGE, age_key(record->answered_ms, record->id.request, age),
		    &list))
		return BM_ECORRUPT;
	for (size_t at = 0; at < list.len && *n < REQUESTS_MAX_OWNERS; at += REQUESTS_OWNER_LEN) {
		struct requests_owner *owner = &owners[(*n)++];

		if (!db_get(txn, DB_REQUEST_OWNERS,
			    owner_key(list.data + at, record->id.request, key), &tag) ||
		    tag.len > REQUESTS_TAG_MAX)
			return BM_ECORRUPT;
		memcpy(owner->key, list.data + at, REQUESTS_OWNER_LEN);
		memcpy(owner->tag, tag.data, tag.len);
		owner->tag[tag.len] = '\0';
	}
	return 0;
}

int requests_each(struct db_txn *txn,
		  int (*visit)(void *ctx, const struct requests_record *record,
			       const struct requests_owner *owners, size_t n_owners),
		  void *ctx)
{
	struct requests_owner *owners = malloc(REQUESTS_MAX_OWNERS * sizeof(*owners));
	struct requests_record record;
	struct db_each each;
	int error = owners ? 0 : BM_ENOMEM;
	size_t n;

	db_each_open_all(txn, DB_REQUESTS, &each);
	while (!error && db_each_next(&each)) {
		error = request_read(each.key, each.value, &record);
		if (!error)
			error = read_owners(txn, &record, owners, &n);
		if (!error)
			error = visit(ctx, &record, owners, n);
	}
	db_each_close(&each);
	free(owners);
	return error ? error : txn->error;
}

static uint64_t requests_key_sum(struct bytes key)
{
	return bytes_checksum(key.data, key.len);
}

/* Subtracts the age index's keys from *ages, and adds the owner keys that it names to *owners. */
static void requests_sum_ages(struct db_txn *txn, uint64_t *ages, uint64_t *owners)
{
	uint8_t key[OWNER_KEY_LEN];
	struct db_each each;

	for (db_each_open_all(txn, DB_REQUEST_AGE, &each); db_each_next(&each);) {
		if (each.key.len != AGE_KEY_LEN || each.value.len % REQUESTS_OWNER_LEN) {
			++*ages;
			continue;
		}
		*ages -= requests_key_sum(each.key);
		for (size_t at = 0; at < each.value.len; at += REQUESTS_OWNER_LEN)
			*owners += requests_key_sum(
				owner_key(each.value.data + at, each.key.data + 8, key));
	}
	db_each_close(&each);
}

/*
 * Checks that requests and their index entries match. Each table is read in its own order. The
 * checksums of the keys that one table refers to must cancel those that the next table has.
 */
int requests_check(struct db_txn *txn, uint64_t *faults)
{
	uint64_t ages = 0, owners = 0, damaged = 0;
	struct request_record record;
	uint8_t age[AGE_KEY_LEN];
	struct db_each each;

	for (db_each_open_all(txn, DB_REQUESTS, &each); db_each_next(&each);) {
		if (each.key.len != KEYS_PSEUDONYM_LEN || request_parse(each.value, &record))
			damaged++;
		else
			ages += requests_key_sum(age_key(record.answered_ms, each.key.data, age));
	}
	db_each_close(&each);
	requests_sum_ages(txn, &ages, &owners);
	for (db_each_open_all(txn, DB_REQUEST_OWNERS, &each); db_each_next(&each);)
		owners -= requests_key_sum(each.key);
	db_each_close(&each);
	*faults += damaged ? damaged : ages || owners;
	return txn->error;
}

static bool request_age_is_stray(struct db_txn *txn, struct bytes key)
{
	struct requests_record record;

	return key.len != AGE_KEY_LEN || !requests_get(txn, key.data + 8, &record) ||
	       (uint64_t)record.answered_ms != bytes_get_be64(key.data);
}

static bool request_owner_is_stray(struct db_txn *txn, struct bytes key)
{
	struct requests_record record;
	uint8_t age[AGE_KEY_LEN];
	struct bytes owners;

	return key.len != OWNER_KEY_LEN ||
	       !requests_get(txn, key.data + REQUESTS_OWNER_LEN, &record) ||
	       !db_get(txn, DB_REQUEST_AGE, age_key(record.answered_ms, record.id.request, age),
		       &owners) ||
	       !memmem(owners.data, owners.len, key.data, REQUESTS_OWNER_LEN);
}

/* Erases an answer that is damaged, or that its owners do not lead to. Returns whether it did. */
static bool request_mend(struct db_txn *txn, const struct db_each *each, int64_t now_ms)
{
	struct requests_owner owners[REQUESTS_MAX_OWNERS];
	struct request_record left = {.answered_ms = now_ms};
	struct requests_record record = {0};
	uint8_t age[AGE_KEY_LEN];
	size_t n;

	if (!request_read(each->key, each->value, &record) &&
	    !read_owners(txn, &record, owners, &n))
		return false;
	memcpy(left.digest, record.id.digest, sizeof(left.digest));
	db_put_record(txn, DB_REQUESTS, request_key(each->cursor.key), &left, sizeof(left));
	db_put(txn, DB_REQUEST_AGE, age_key(now_ms, each->cursor.key, age), (struct bytes){0});
	return true;
}

int requests_mend(struct db_txn *txn, int64_t now_ms, uint64_t *n)
{
	struct db_each each;

	*n = 0;
	for (db_each_open_all(txn, DB_REQUESTS, &each); db_each_next(&each);)
		*n += request_mend(txn, &each, now_ms);
	db_each_close(&each);
	(void)damage_sweep(txn, DB_REQUEST_AGE, request_age_is_stray);
	(void)damage_sweep(txn, DB_REQUEST_OWNERS, request_owner_is_stray);
	return txn->error;
}
