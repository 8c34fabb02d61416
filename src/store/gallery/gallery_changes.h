/*
 * Changes of galleries: those made here, those of a followed log, and expiry.
 * Threads, errors and ownership are as gallery.h states them.
 */
#ifndef STORE_GALLERY_GALLERY_CHANGES_H
#define STORE_GALLERY_GALLERY_CHANGES_H

#include "gallery_subjects.h"

enum gallery_change_kind {
	/*
	 * gallery, of the model in use. The first one may have a digest, to be of either pack;
	 * BM_EMODEL for another than it can have, BM_ENOPACK where only the second one's is here.
	 */
	GALLERY_CREATE,
	GALLERY_DROP,             /* gallery */
	GALLERY_PUT,              /* gallery, subject, encounter, embedding, digest; BM_EMODEL */
	GALLERY_DELETE_ENCOUNTER, /* gallery, subject, encounter.id */
	GALLERY_DELETE_SUBJECT,   /* gallery, subject, who may have items alone */
	GALLERY_ROTATE,           /* gallery: to the newest generation of the key */
	GALLERY_EXPIRE,           /* gallery, subject, encounter.id; BM_EINVAL before its time */
	/* gallery, subject, matter; BM_EEXISTS where it stands. From encounter.enrolled_ms, or now
	 */
	GALLERY_HOLD,
	GALLERY_RELEASE,    /* gallery, subject, matter; BM_ENOHOLD */
	GALLERY_KEEP_IMAGE, /* gallery, subject, encounter.id, image; BM_EEXISTS, BM_EIMGSIZE */
	/*
	 * gallery, subject, encounter: all its facts as they are to be. Of a held subject only
	 * whether it is inactive may change, else BM_EHELD.
	 */
	GALLERY_REVISE,
	/*
	 * The same with a new embedding and its digest; what was kept of the former one is erased.
	 * BM_EHELD, BM_EMODEL
	 */
	GALLERY_REPLACE,
	/* gallery, subject, encounter.id: it is elsewhere now. Part of the changes below alone. */
	GALLERY_WITHDRAW,
	/*
	 * gallery, subject, image: the name of a note and its text, for a day. All daemons that
	 * share a log have it.
	 */
	GALLERY_NOTE,
	/*
	 * matter, image, owners: the name of an item and its content, which replaces the former
	 * one; none removes it. BM_EINVAL for a name of no kind (kinds.h).
	 */
	GALLERY_ITEM,
	/*
	 * A second model, that of the store's pack that is not in use: every encounter may have a
	 * template of it beside the first. BM_ENOPACK, BM_ESTAGED.
	 */
	GALLERY_STAGE_MODEL,
	/*
	 * digest; NULL for the second model: ends one of two models, and erases its templates by
	 * and by. It is the one that does not decide. BM_ENOTSTAGED, BM_EMODEL for neither, and
	 * - the second one: BM_ESERVES while it decides.
	 * - the first one: BM_ENOTSERVES while it decides, BM_ECOVERAGE while an encounter has no
	 *   template of the second, which is the one in use from then on, in all galleries.
	 */
	GALLERY_DROP_MODEL,
	/*
	 * gallery, subject, encounter.id, encounter.recognisability, embedding and digest: the
	 * template of the second model. BM_EEXISTS, BM_EMODEL, BM_ENOTSTAGED. With a row only
	 * beside the reference that had it: BM_ENOENCOUNTER where another has taken its place.
	 */
	GALLERY_STAGE,
	/* The second model decides from now on. BM_ENOTSTAGED, BM_ESERVES */
	GALLERY_CUT_OVER,
	/* The first one decides again. BM_ENOTSERVES */
	GALLERY_ROLL_BACK,
	GALLERY_SET_ID_RULE, /* gallery, image: a struct id_rule */
	/* gallery, with all its subjects. BM_EHELD under a legal hold. */
	GALLERY_DROP_ALL,
	GALLERY_CHANGE_KINDS, /* that the change log has */

	/*
	 * These are logged as the changes above that they consist of. What is moved or copied keeps
	 * its facts and its picture, and brings along the legal holds of its subject. Within a
	 * gallery, the subject's items follow a merge, and a move of the last encounter.
	 */
	GALLERY_MOVE = 1000, /* gallery, subject, encounter.id, to; BM_EEXISTS, BM_ELIMIT */
	GALLERY_COPY,        /* the same; the encounter stays where it is, too */
	GALLERY_MERGE, /* gallery, subject, to: every encounter is moved, or none; BM_EEXISTS */
};

/* Where an encounter is moved or copied to. */
struct gallery_target {
	const char *gallery, *subject;
};

struct gallery_replica;

/* One change; strings and the embedding are borrowed while it is applied. */
struct gallery_change {
	enum gallery_change_kind kind;
	const char *gallery;
	const char *subject;
	const char *matter; /* of a hold or its release; an item's name; else NULL */
	struct gallery_encounter encounter;
	const float *embedding; /* unit length, dim elements */
	const float *stored;    /* in its place: as this gallery stores it; for the module itself */
	size_t dim;
	const uint8_t *digest; /* of the pack that made the embedding; of a model */
	uint64_t row;          /* of the reference that is staged; 0 for whichever is there */
	struct gallery_target to;
	struct bytes image; /* the picture as it came; a note; an item */
	/* Of an item about subjects or galleries: their gallery_owner, one behind the other. */
	const uint8_t *owners;
	size_t n_owners;
	int64_t now_ms;
	/*
	 * A put deletes the subject's other encounters of its type, unless a hold keeps them. The
	 * caller has found it to be the newest (faces.h).
	 */
	bool supersede;
	const struct gallery_replica *replica; /* gallery_follow's; NULL for a change made here */
};

/* What a change did. */
struct gallery_outcome {
	/* Deleted; left after DELETE_ENCOUNTER and MOVE; superseded by PUT; moved by MERGE. */
	uint32_t encounters;
	uint32_t holds;                            /* that stand after HOLD and RELEASE */
	struct gallery_info gallery;               /* after CREATE and ROTATE; before DROP */
	char encounter[GALLERY_ENCOUNTER_MAX + 1]; /* after PUT: the id given or made */
};

/*
 * The only function that changes stored galleries; appends the change to the change
 * log. Deletions of what a legal hold keeps are refused: BM_EHELD.
 */
int gallery_apply(struct gallery_store *store, struct db_txn *txn,
		  const struct gallery_change *change,
		  struct gallery_outcome *outcome) BM_MUST_CHECK;
/* The rule for a gallery's subject ids, and how the subjects from before that rule are spelt. */
struct gallery_ids {
	struct id_rule rule;
	struct bytes spellings; /* texts that end with a NUL, borrowed from the transaction */
	/* Spellings may be missing: upkeep has not read every id yet, or their room is full. */
	bool is_being_read, has_too_many;
};
int gallery_ids(struct db_txn *txn, const char *gallery, struct gallery_ids *out) BM_MUST_CHECK;
/* The writer: reads some of a gallery's ids ahead of the upkeep. That completes a small gallery. */
int gallery_read_ids(const struct gallery_store *store, struct db_txn *txn,
		     const char *gallery) BM_MUST_CHECK;
/* Finds a gallery inside a transaction. */
int gallery_find_in(struct db_txn *txn, const char *name, struct gallery_info *out) BM_MUST_CHECK;
/* One encounter as the transaction has it. BM_ENOREFERENCE, BM_ENOENCOUNTER. */
int gallery_encounter_in(struct gallery_store *store, struct db_txn *txn, const char *gallery,
			 const char *subject, const char *encounter,
			 struct gallery_encounter *out) BM_MUST_CHECK;
/* When a subject's last encounter expired, if the store still has its mark; else 0. */
int gallery_expired_at(struct gallery_store *store, struct db_txn *txn, const char *gallery,
		       const char *subject, int64_t *out) BM_MUST_CHECK;
/* As gallery_holds, inside a transaction. A subject that is not enrolled has none. */
int gallery_holds_in(const struct gallery_store *store, struct db_txn *txn, const char *gallery,
		     const char *subject, struct gallery_hold out[GALLERY_MAX_HOLDS],
		     size_t *n) BM_MUST_CHECK;
/* Finds out whether a subject has an encounter. A subject whose record is damaged counts. */
int gallery_is_enrolled(struct gallery_store *store, struct db_txn *txn, const char *gallery,
			const char *subject, bool *out) BM_MUST_CHECK;
/*
 * Returns the key that links cached replies to a subject, so that they are erased with it. The tag
 * in requests_remember is then an encounter's id. Without a subject, returns the gallery's own key.
 */
int gallery_owner(const struct gallery_store *store, struct db_txn *txn, const char *gallery,
		  const char *subject, uint8_t out[REQUESTS_OWNER_LEN]) BM_MUST_CHECK;

/*
 * Applies the next change of a followed log. BM_EDIVERGED when it does not come next,
 * or leads elsewhere than it did there: the store must not be used further.
 */
int gallery_follow(struct gallery_store *store, struct db_txn *txn,
		   const struct changes_entry *entry) BM_MUST_CHECK;

/* An encounter whose time is over; the subject's id is to be wiped. */
struct gallery_expired {
	char gallery[GALLERY_NAME_MAX + 1];
	char subject[GALLERY_SUBJECT_MAX + 1];
	char encounter[GALLERY_ENCOUNTER_MAX + 1];
};
/* Counts the entries that are due, max at most. Those that damage holds up are among them. */
uint64_t gallery_count_expired(struct db_txn *txn, int64_t now_ms, uint64_t max);
/* Counts the encounters among all those entries. */
uint64_t gallery_count_expired_encounters(struct db_txn *txn, int64_t now_ms);
/* Returns whether gallery_next_expired would forget a subject before it finds an encounter. */
bool gallery_has_old_mark(struct gallery_store *store, struct db_txn *txn, int64_t now_ms);
/* Whether gallery_next_expired has anything to do. */
bool gallery_has_expired(struct gallery_store *store, struct db_txn *txn, int64_t now_ms);
/*
 * The encounter that has expired first and is still there, for GALLERY_EXPIRE.
 * Forgets, on the way, subjects of whom nothing is left: after some of them BM_EBUSY, and
 * there may be more behind them. BM_ENOREFERENCE for none. It skips damaged subjects.
 */
int gallery_next_expired(struct gallery_store *store, struct db_txn *txn, int64_t now_ms,
			 struct gallery_expired *out) BM_MUST_CHECK;

#endif
