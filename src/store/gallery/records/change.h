/*
 * Changes as they stand in the change log.
 */
#ifndef STORE_GALLERY_CHANGE_H
#define STORE_GALLERY_CHANGE_H

#include "handle.h"
#include "store/changes/changes.h"

/* What the removal of an encounter left of its subject. Versions before 11 do not say. */
enum change_left { CHANGE_LEFT_UNKNOWN, CHANGE_LEFT_SOME, CHANGE_LEFT_NONE };

/* What a change that was made elsewhere brings along: what was decided there. */
struct gallery_replica {
	uint32_t gallery, dim;
	unsigned generation;  /* of the key that the gallery is under by then */
	uint64_t next_row;    /* of the gallery behind the change; 0 of older software */
	uint64_t next_staged; /* the same of its staged templates; 0 where it has none */
	uint64_t result;      /* as in struct logged */
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	uint8_t digest[PACK_SHA256_LEN];
	char model[GALLERY_MODEL_MAX + 1];
};

bool change_removes(uint32_t kind);
bool change_has_template(uint32_t kind);

/* A change that was made. */
struct logged {
	const struct gallery_change *change;
	const struct gallery_record *gallery;
	const uint8_t *pseudonym; /* NULL for a change of the gallery */
	const char *encounter;    /* "" for none */
	const float *stored;      /* of a put, the floats as they are stored; else NULL */
	uint64_t result;   /* of a removal an enum change_left, of an item the tally; else 0 */
	bool is_own_owner; /* it stores an item that has no owner, and is erased by that name */
};
/* Returns the owner of such changes. It is no part of their bodies, so their hashes do not have it.
 */
struct record_key change_owner_of_name(struct bytes name);
int change_log(const struct gallery_store *store, struct db_txn *txn,
	       const struct logged *l) BM_MUST_CHECK;

/* A body taken apart; text with a NUL behind it, the picture borrowed from it. */
struct parsed {
	struct gallery_change change;
	struct gallery_replica replica;
	char name[GALLERY_NAME_MAX + 1], text[GALLERY_SUBJECT_MAX + 1];
	float stored[PACK_MAX_DIM];
};
/* BM_ECORRUPT; a kind that is not known here is left to the caller. */
int change_read(struct bytes body, struct parsed *out) BM_MUST_CHECK;

#endif
