/* The stored values of a segment, whatever its layout. */
#include "segment.h"

void segment_write_head(struct db_txn *txn, uint32_t gallery, const struct segment *segment)
{
	struct record_key key = plane_key(gallery, segment->head.last_row, PLANE_HEAD, 0);
	const size_t live_len = live_words(segment->head.rows) * sizeof(uint64_t);
	const size_t shape_len = segment_has_blocks(segment) ? sizeof(segment->shape) : 0;
	uint8_t value[sizeof(*segment)];

	memcpy(value, &segment->head, sizeof(segment->head));
	memcpy(value + sizeof(segment->head), segment->live, live_len);
	memcpy(value + sizeof(segment->head) + live_len, &segment->shape, shape_len);
	db_put_record(txn, DB_SEGMENTS, key_bytes(&key), value,
		      sizeof(segment->head) + live_len + shape_len);
}

const uint8_t *segment_value(struct db_txn *txn, struct record_key key, size_t len)
{
	struct bytes value;

	if (db_get(txn, DB_SEGMENTS, key_bytes(&key), &value) && value.len == len)
		return value.data;
	txn->error = txn->error ? txn->error : BM_ECORRUPT;
	return NULL;
}

uint8_t *segment_rewrite(struct db_txn *txn, struct record_key key, size_t len)
{
	const uint8_t *old = segment_value(txn, key, len);
	uint8_t *value;

	if (!old)
		return NULL;
	if (len > STORE_PAGE)
		db_prefetch((struct bytes){old, len});
	/* The old bytes stay readable: LMDB reuses no page within a transaction. */
	value = db_reserve(txn, DB_SEGMENTS, key_bytes(&key), len);
	if (value && value != old)
		memmove(value, old, len);
	db_release(txn, (struct bytes){old, len});
	return value;
}

bool segment_prefetch(struct db_txn *txn, const struct gallery_record *gallery,
		      const struct segment *segment, enum plane plane)
{
	const struct record_key key = plane_key(gallery->set, segment->head.last_row, plane, 0);
	struct db_fetch fetch = {0};
	struct db_each each;

	db_each_open(txn, DB_SEGMENTS, key_bytes(&key), key.len - sizeof(uint32_t), &each);
	while (db_each_next_key(&each))
		db_fetch_add(&fetch, &each);
	db_each_close(&each);
	return db_fetch_end(&fetch);
}
