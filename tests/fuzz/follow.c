/*
 * A change log as it comes from elsewhere. First byte 0: the rest is the sealed change as it was
 * sent; 1: the proof that it was erased; else a body that was sealed under the store's own key.
 */
#include "filled.h"

#include "store/changes/record.h"

static struct changes_place head;

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	struct db_txn txn;

	(void)argc;
	(void)argv;
	filled_open();
	REQUIRE(!db_begin_read(filled.db, &txn));
	REQUIRE(!changes_head(&txn, &head));
	db_abort(&txn);
	return 0;
}

static struct bytes seal(const struct changes_entry *entry, struct bytes body, uint8_t *out)
{
	struct seal_context facts;
	const struct bytes context =
		seal_context(entry->place.sequence, entry->place.epoch, entry->time_ms, &facts);

	REQUIRE(!keys_seal(filled.keys, KEYS_CHANGE, context, body, out));
	return (struct bytes){out, body.len + KEYS_SEAL_OVERHEAD};
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct changes_entry entry = {.place = head, .time_ms = 3000};
	struct fuzz_input in = {data, data + size};
	uint8_t what = fuzz_byte(&in), *sealed = malloc(size + KEYS_SEAL_OVERHEAD + 1);
	const struct bytes rest = {in.p, (size_t)(in.end - in.p)};
	struct db_txn txn;

	REQUIRE(sealed);
	entry.place.sequence++;
	entry.place.hash[0] ^= 1;
	if (what == 0)
		entry.sealed = rest;
	else if (what == 1)
		entry.proof = rest;
	else if (rest.len <= CHANGES_BODY_MAX)
		entry.sealed = seal(&entry, rest, sealed);
	REQUIRE(!db_begin_write(filled.db, &txn));
	/* Nothing leads to a hash that was made up. */
	REQUIRE(gallery_follow(filled.store, &txn, &entry));
	db_abort(&txn);
	free(sealed);
	return 0;
}
