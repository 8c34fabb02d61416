#include "tally.h"

#include "store/db/damage.h"

struct tally_record {
	uint64_t sum;
	uint64_t names;               /* their checksums, added up */
	uint32_t agreement, reserved; /* enum gallery_agreement */
};

static struct bytes tally_key(void)
{
	return bytes_of_text("items");
}

static uint64_t tally_add_up(struct db_txn *txn)
{
	struct db_each items;
	uint64_t names = 0;

	for (db_each_open_all(txn, DB_ITEMS, &items); db_each_next_key(&items);)
		names += bytes_checksum(items.key.data, items.key.len);
	db_each_close(&items);
	return names;
}

/* A store that never had an item has no record. */
static struct tally_record tally_read(struct db_txn *txn)
{
	struct tally_record record = {0};
	struct bytes value;

	if (!db_get(txn, DB_META, tally_key(), &value))
		return record;
	if (value.len != sizeof(record) ||
	    !damage_read(txn, "tally", DB_META, tally_key(), value, &record))
		record = (struct tally_record){.names = tally_add_up(txn)};
	return record;
}

static void tally_write(struct db_txn *txn, struct tally_record *record)
{
	db_put_record(txn, DB_META, tally_key(), record, sizeof(*record));
}

void tally_count(struct db_txn *txn, struct bytes name, bool is_written)
{
	const uint64_t checksum = bytes_checksum(name.data, name.len);
	struct tally_record record = tally_read(txn);

	record.names += is_written ? checksum : -checksum;
	tally_write(txn, &record);
}

uint64_t gallery_tally(struct db_txn *txn)
{
	const struct tally_record record = tally_read(txn);

	return txn->error ? 0 : record.names | 1;
}

void tally_compare(struct db_txn *txn, uint64_t theirs)
{
	const enum gallery_agreement found = !theirs                        ? GALLERY_UNCOMPARED
					     : theirs == gallery_tally(txn) ? GALLERY_AGREES
									    : GALLERY_DIFFERS;
	struct tally_record record = tally_read(txn);

	if (record.agreement == found)
		return;
	record.agreement = found;
	tally_write(txn, &record);
}

enum gallery_agreement gallery_agreement(struct db_txn *txn)
{
	return (enum gallery_agreement)tally_read(txn).agreement;
}

void tally_build(struct db_txn *txn)
{
	struct tally_record record = {.names = tally_add_up(txn)};

	tally_write(txn, &record);
}

bool tally_is_right(struct db_txn *txn)
{
	return tally_read(txn).names == tally_add_up(txn);
}
