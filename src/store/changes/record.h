/*
 * The stored format: little-endian structs without padding, each with an XXH3
 * checksum over everything behind it.
 *
 *   meta           "changes"         -> struct state_record
 *   meta           "standing"        -> struct standing_record
 *   changes        sequence          -> struct change_record, sealed body
 *   change_owners  owner, sequence   -> tag
 */
#ifndef STORE_CHANGES_RECORD_H
#define STORE_CHANGES_RECORD_H

#include "changes.h"

struct state_record {
	uint64_t sum;
	uint32_t role;      /* enum changes_role */
	uint32_t is_proven; /* every erased change has its proof */
	struct changes_place base;
};

struct standing_record {
	uint64_t sum;
	int64_t in_step_ms, promoted_ms;
	uint32_t refusal; /* enum changes_refusal */
	uint32_t was_followed;
};

struct change_record {
	uint64_t sum;
	uint64_t epoch;
	int64_t time_ms;
	uint8_t hash[CHANGES_HASH_LEN];
	/* The change's place in change_owners; zero where it has none. */
	uint8_t owner[CHANGES_OWNER_LEN];
	uint8_t has_owner;
	uint8_t generation; /* of the key; 0 before store version 14 */
	uint8_t is_erased, continues;
	/* sealed body; of one erased the proof of it */
};

_Static_assert(sizeof(struct state_record) == 64, "no padding in stored structs");
_Static_assert(sizeof(struct standing_record) == 32, "no padding in stored structs");
_Static_assert(sizeof(struct change_record) == 96, "no padding in stored structs");

/* A key that sorts as the number it is. */
struct change_key {
	uint8_t data[8];
};
struct bytes change_key(uint64_t sequence, struct change_key *key);

struct owner_key {
	uint8_t data[CHANGES_OWNER_LEN + 8];
};
struct bytes owner_key(const uint8_t owner[CHANGES_OWNER_LEN], uint64_t sequence,
		       struct owner_key *key);

int state_read(struct db_txn *txn, struct state_record *out) BM_MUST_CHECK;
/* state_read corrects one wrong bit, so a check has to ask. */
bool state_is_damaged(struct db_txn *txn);
void state_write(struct db_txn *txn, struct state_record *state);

/* A stored change taken apart; the checksum is verified. */
int change_parse(uint64_t sequence, struct bytes value, struct change_record *record,
		 struct changes_entry *out) BM_MUST_CHECK;
/*
 * The same for a caller that needs no body, so that a damaged change stops no write. If its hash is
 * beyond correction, a follower finds that the logs differ.
 */
int change_parse_place(struct db_txn *txn, uint64_t sequence, struct bytes value,
		       struct change_record *record, struct changes_entry *out) BM_MUST_CHECK;
void change_note_damage(struct db_txn *txn, uint64_t sequence);
/* Returns whether a key of change_owners names no change of its owner. */
bool change_entry_is_stray(struct db_txn *txn, struct bytes key);
/* Works like changes_erase, on the changes from first to last. */
int changes_erase_between(struct db_txn *txn, const struct keys *keys,
			  const uint8_t owner[CHANGES_OWNER_LEN], struct bytes tag, uint64_t first,
			  uint64_t last) BM_MUST_CHECK;
/* Whether it has that proof. */
bool change_is_proven(const struct keys *keys, const struct changes_entry *entry);
/* The hash of the place that a body leads to. */
int change_hash(const struct changes_place *before, uint64_t epoch, int64_t time_ms,
		struct bytes body, uint8_t out[CHANGES_HASH_LEN]) BM_MUST_CHECK;
/* What the seal authenticates beside the body. */
struct seal_context {
	uint8_t data[24];
};
struct bytes seal_context(uint64_t sequence, uint64_t epoch, int64_t time_ms,
			  struct seal_context *context);

#endif
