#include "store/gallery/suspicions.h"

#include "catalog.h"
#include "store/db/damage.h"
#include "subjects.h"

#define SUSPICIONS_PREFIX     "suspicion-"
#define SUSPICIONS_PREFIX_LEN (sizeof(SUSPICIONS_PREFIX) - 1)
#define SUSPICIONS_KEY_LEN    (SUSPICIONS_PREFIX_LEN + REQUESTS_OWNER_LEN)

_Static_assert(sizeof(struct suspicion) == 136, "it is stored, and has no padding");

static struct bytes suspicions_key(const uint8_t *owner, uint8_t room[SUSPICIONS_KEY_LEN])
{
	memcpy(mempcpy(room, SUSPICIONS_PREFIX, SUSPICIONS_PREFIX_LEN), owner, REQUESTS_OWNER_LEN);
	return (struct bytes){room, SUSPICIONS_KEY_LEN};
}

static void suspicions_load(struct db_txn *txn, struct bytes key, struct bytes value,
			    struct suspicion *out)
{
	if (value.len != sizeof(*out) || !damage_read(txn, "suspicion", DB_META, key, value, out))
		*out = (struct suspicion){0};
	memcpy(out->owner, key.data + SUSPICIONS_PREFIX_LEN, REQUESTS_OWNER_LEN);
}

bool suspicions_get(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN],
		    struct suspicion *out)
{
	uint8_t room[SUSPICIONS_KEY_LEN];
	const struct bytes key = suspicions_key(owner, room);
	struct bytes value;

	if (!db_get(txn, DB_META, key, &value))
		return false;
	suspicions_load(txn, key, value, out);
	return true;
}

void suspicions_put(struct db_txn *txn, struct suspicion *suspicion)
{
	uint8_t room[SUSPICIONS_KEY_LEN];
	struct suspicion former, *kept = suspicion;

	if (suspicions_get(txn, suspicion->owner, &former)) {
		if (former.until_ms >= suspicion->until_ms)
			kept = &former;
		if (memcmp(former.endpoint_sum, suspicion->endpoint_sum, SUSPICION_SUM_LEN) != 0)
			memset(kept->endpoint_sum, 0, SUSPICION_SUM_LEN);
	}
	db_put_record(txn, DB_META, suspicions_key(kept->owner, room), kept, sizeof(*kept));
}

void suspicions_remove(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN])
{
	uint8_t room[SUSPICIONS_KEY_LEN];

	if (db_delete(txn, DB_META, suspicions_key(owner, room)))
		db_want_scrub(txn->db);
}

size_t suspicions_list(struct db_txn *txn, struct suspicion *out, size_t max)
{
	struct db_each each;
	size_t n = 0;

	db_each_open(txn, DB_META, bytes_of_text(SUSPICIONS_PREFIX), SUSPICIONS_PREFIX_LEN, &each);
	while (n < max && db_each_next(&each)) {
		if (each.key.len != SUSPICIONS_KEY_LEN)
			continue;
		if (out)
			suspicions_load(txn, each.key, each.value, &out[n]);
		n++;
	}
	db_each_close(&each);
	return n;
}

int gallery_find_person(const struct gallery_store *store, struct db_txn *txn, const char *gallery,
			const uint8_t owner[REQUESTS_OWNER_LEN], struct gallery_person *out)
{
	const uint8_t *pseudonym = owner + sizeof(uint32_t);
	struct gallery_record record;
	struct subject subject;
	int error = catalog_find(txn, gallery, &record);

	*out = (struct gallery_person){0};
	if (error || record.id != bytes_get_be32(owner))
		return error == BM_ENOGALLERY ? 0 : error;
	error = subject_recover(txn, record.id, pseudonym, &subject);
	if (error)
		return error == BM_ENOREFERENCE ? 0 : error;
	out->has_expired = !subject.n;
	for (uint16_t i = 0; i < subject.n; i++)
		out->has_active |= !enrolment_is_inactive(subject.encounters[i].enrolment);
	return subject.n ? subject_name(store, txn, record.id, pseudonym, out->id) : 0;
}

static uint64_t suspicions_name_move(const struct gallery_change *change)
{
	return bytes_checksum(change->encounter.id, strlen(change->encounter.id)) ^
	       (uint64_t)change->now_ms;
}

void suspicions_see_put(struct gallery_store *store, const uint8_t owner[REQUESTS_OWNER_LEN],
			const struct gallery_change *change)
{
	memcpy(store->last_put.owner, owner, REQUESTS_OWNER_LEN);
	store->last_put.move = suspicions_name_move(change);
}

/* A follower sees a merge only as an encounter that is put there, and then withdrawn here. */
void suspicions_see_end(const struct gallery_store *store, struct db_txn *txn,
			const uint8_t owner[REQUESTS_OWNER_LEN],
			const struct gallery_change *change)
{
	struct suspicion suspicion;

	if (!suspicions_get(txn, owner, &suspicion))
		return;
	suspicions_remove(txn, owner);
	if (change->kind != GALLERY_WITHDRAW ||
	    store->last_put.move != suspicions_name_move(change) ||
	    bytes_get_be32(store->last_put.owner) != bytes_get_be32(owner))
		return;
	memcpy(suspicion.owner, store->last_put.owner, REQUESTS_OWNER_LEN);
	suspicions_put(txn, &suspicion);
}
