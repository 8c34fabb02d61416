/*
 * The change log: every change of the stored galleries in order, in the same
 * transaction as the change itself, so that another daemon can follow this one. A shared log has
 * the same changes, and a store that follows it gets them from there. The log knows no galleries: a
 * change is a body of bytes, sealed under the store key, and may belong to an owner, with whom it
 * can be erased.
 *
 * Sequence numbers have no gap. Each place carries the SHA-256 of the place before it
 * and of its body, so that two logs which agree on one place agree on all before
 * it. The epoch grows when another daemon takes the lead; what is written under an
 * old epoch after that is of another history.
 *
 * A change that was erased keeps its place and has a proof in place of its body: an HMAC
 * under the store key. Without that key nobody who carries or stores the log can empty a
 * change unseen.
 *
 * Thread: what changes the log only from the writer, inside its transaction; the rest from any.
 * Errors: BM_EPRUNED, BM_EDIVERGED, BM_ECORRUPT, BM_ENOMEM, BM_EKEY, and those of db.
 * Owns: what is read is borrowed from the transaction.
 */
#ifndef STORE_CHANGES_CHANGES_H
#define STORE_CHANGES_CHANGES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "biomatch/arena.h"
#include "biomatch/error.h"
#include "store/db/db.h"
#include "store/keys/keys.h"

#define CHANGES_HASH_LEN  32
#define CHANGES_PROOF_LEN 32
#define CHANGES_OWNER_LEN 36
#define CHANGES_TAG_MAX   64
/* An owner begins with the number of its gallery, or else with this number. */
#define CHANGES_NO_GALLERY UINT32_MAX
/* No body is longer: a kept picture or a template of the largest model, and the facts around it. */
#define CHANGES_BODY_MAX (((size_t)2 << 20) + ((size_t)32 << 10))

/* A place in the log: behind the change of this number; 0 is before the first. */
struct changes_place {
	uint64_t sequence, epoch;
	uint8_t hash[CHANGES_HASH_LEN];
};

/* A change as it is stored. */
struct changes_entry {
	struct changes_place place;
	int64_t time_ms;
	struct bytes sealed; /* for changes_unseal; empty once it was erased */
	struct bytes proof;  /* that it was erased; empty before */
	bool continues;      /* it was written in the same transaction as the change before it */
	unsigned generation; /* of the key that seals it; 0 outside its store */
};

/* Copies of changes that wait until their write is whole. Empty when all zeros. */
struct changes_batch {
	struct changes_entry *entries;
	size_t n, room;
	size_t bytes; /* that the entries use */
};
int changes_batch_add(struct changes_batch *batch, const struct changes_entry *entry) BM_MUST_CHECK;
/* Removes the first n entries. A batch that becomes empty holds no memory. */
void changes_batch_drop(struct changes_batch *batch, size_t n);

/* A change to be appended. */
struct changes_new {
	int64_t time_ms;
	struct bytes body;
	/* Whom it goes with when they are erased, and what of theirs it is; NULL for nobody. */
	const uint8_t *owner; /* CHANGES_OWNER_LEN bytes */
	struct bytes tag;
	/* The log begins behind it: neither it nor what was there before is kept. */
	bool is_passed;
	unsigned generation; /* of the key that seals it */
};

/* What the log has been told of its daemon's role; it outlives restarts. */
enum changes_role {
	CHANGES_AS_CONFIGURED,
	CHANGES_PROMOTED,   /* leads, though it is configured to follow */
	CHANGES_SUPERSEDED, /* another daemon has taken the lead */
};

/* Why the leader last refused to continue this log. */
enum changes_refusal { CHANGES_NOT_REFUSED, CHANGES_PRUNED, CHANGES_DIVERGED };

/* What a store remembers of the other daemon of its pair. All zeros if it never had one. */
struct changes_standing {
	int64_t in_step_ms;  /* when it last had all changes of its leader */
	int64_t promoted_ms; /* when it was last promoted */
	enum changes_refusal refusal;
	bool was_followed; /* a standby has called it */
};

/* Why a store may lack changes that were acknowledged. */
enum changes_doubt {
	CHANGES_NO_DOUBT,
	CHANGES_RESTORED_ALONE,  /* from a backup that knew no peer */
	CHANGES_RESTORED_PAIRED, /* from a backup of one of a pair */
	CHANGES_WENT_BACK,       /* its peer has shown changes that it lacks */
};

/* Where the end of a store's log came from. All zeros in the stores of earlier versions. */
struct changes_origin {
	uint64_t followed; /* the last change that is known to be a leader's */
	uint64_t promoter; /* identifies the daemon that promoted this store */
	enum changes_doubt doubt;
};

/* When a store last had all changes of its shared log or its leader. */
struct changes_contact {
	uint64_t sum;
	int64_t written_ms, age_ms; /* the time of this record, and the contact's age then */
	int64_t extended_ms;        /* the age that an administrator has allowed; 0 for none */
	uint64_t shipped;           /* an audit entry that the shared log is known to have */
};
/* Returns false if the record is missing or damaged. A restored store has none. */
bool changes_contact(struct db_txn *txn, struct changes_contact *out);
/* NULL removes the record. */
void changes_set_contact(struct db_txn *txn, struct changes_contact *contact);

/* Makes an empty log in a store that has none. */
int changes_begin(struct db_txn *txn) BM_MUST_CHECK;
/* Has an empty log begin at another log's place, to follow that from there. BM_EDIVERGED for one
 * that holds changes. */
int changes_adopt(struct db_txn *txn, const struct changes_place *base) BM_MUST_CHECK;
/* Gives their proofs to the erased changes of a log from before there were any. */
int changes_prove(struct db_txn *txn, const struct keys *keys) BM_MUST_CHECK;

/* The end of the log. */
int changes_head(struct db_txn *txn, struct changes_place *out) BM_MUST_CHECK;
/* The place before the oldest change that is left. */
int changes_base(struct db_txn *txn, struct changes_place *out) BM_MUST_CHECK;
/* BM_EPRUNED for one before the oldest, BM_EDIVERGED for one behind the end. */
int changes_get(struct db_txn *txn, uint64_t sequence, struct changes_entry *out) BM_MUST_CHECK;
/*
 * 0 when the log has passed through this place, so that what follows it can be handed
 * out. BM_EPRUNED when that is not known any more.
 */
int changes_find(struct db_txn *txn, const struct changes_place *place) BM_MUST_CHECK;
/* Whose an entry is, and what of theirs; false for nobody's, and for one that was erased. */
bool changes_owner(struct db_txn *txn, uint64_t sequence, uint8_t owner[CHANGES_OWNER_LEN],
		   struct bytes *tag);
/* The proof that the change of an entry was erased. */
int changes_proof(const struct keys *keys, const struct changes_entry *entry,
		  uint8_t out[CHANGES_PROOF_LEN]) BM_MUST_CHECK;
/* The body of an entry; out has room for sealed.len - KEYS_SEAL_OVERHEAD. */
int changes_unseal(const struct keys *keys, const struct changes_entry *entry,
		   uint8_t *out) BM_MUST_CHECK;
/* Applies keys_reseal to a copy of a stored change, and leaves its checksum to the caller. */
int changes_reseal(const struct keys *keys, unsigned generation, struct bytes key, uint8_t *value,
		   size_t len) BM_MUST_CHECK;
/*
 * Prepares an entry for a standby or a shared log. Followers of every version read the first
 * generation of the key, so a body under a later one is copied to the arena and sealed again.
 */
int changes_export(const struct keys *keys, struct arena *arena,
		   struct changes_entry *entry) BM_MUST_CHECK;

int changes_append(struct db_txn *txn, const struct keys *keys,
		   const struct changes_new *change) BM_MUST_CHECK;
/*
 * Appends a change of a followed log that was erased there. BM_EDIVERGED when it does not
 * follow, BM_ECORRUPT without the proof that it was erased.
 */
int changes_append_erased(struct db_txn *txn, const struct keys *keys,
			  const struct changes_entry *entry) BM_MUST_CHECK;
/* Begins the next epoch with a change that has no body. */
int changes_raise_epoch(struct db_txn *txn, const struct keys *keys, int64_t now_ms) BM_MUST_CHECK;
/* Gives an owner to a change that has a body and no owner. Other changes stay as they are. */
int changes_set_owner(struct db_txn *txn, uint64_t sequence, const uint8_t owner[CHANGES_OWNER_LEN],
		      struct bytes tag) BM_MUST_CHECK;
/* Removes the bodies of an owner's changes, those of this tag alone unless it is empty. */
int changes_erase(struct db_txn *txn, const struct keys *keys,
		  const uint8_t owner[CHANGES_OWNER_LEN], struct bytes tag) BM_MUST_CHECK;

/* A change stays until one of the two is exceeded. */
struct changes_limits {
	int64_t age_ms;
	uint64_t entries;
};
/* Removes the oldest changes that are beyond the limits, at most max. */
int changes_prune(struct db_txn *txn, const struct changes_limits *limits, int64_t now_ms,
		  unsigned max) BM_MUST_CHECK;

/* Errors stick to the transaction. */
enum changes_role changes_role(struct db_txn *txn);
void changes_set_role(struct db_txn *txn, enum changes_role role);
struct changes_standing changes_standing(struct db_txn *txn);
void changes_set_standing(struct db_txn *txn, const struct changes_standing *standing);
struct changes_origin changes_origin(struct db_txn *txn);
void changes_set_origin(struct db_txn *txn, const struct changes_origin *origin);
/*
 * Returns when a leader that stopped has handed over the change at which this log still ends. It is
 * 0 if none has, or if the record is damaged.
 */
int64_t changes_handover_ms(struct db_txn *txn);
/* Stores that for the present end of the log. 0 removes the record. */
int changes_set_handover(struct db_txn *txn, int64_t at_ms) BM_MUST_CHECK;
/* Returns whether this store, or the one that it is a copy of, was ever one of a pair. */
bool changes_had_peer(struct db_txn *txn);
/* A restored store forgets its role, and remembers that it may have gone back. */
void changes_mark_restored(struct db_txn *txn);

/* Checks every change: number, hash, seal or proof, index; *faults is raised by those that are
 * damaged. */
int changes_check(struct db_txn *txn, const struct keys *keys, uint64_t *entries,
		  uint64_t *faults) BM_MUST_CHECK;

#endif
