/*
 * Galleries: subjects, their encounters and reference templates, kept in LMDB
 * and scored where they lie.
 *
 * A template is a row. Fresh rows stand one by one in the tail; the writer
 * seals full runs of them into segments of SIMD-friendly planes. A row's number
 * never changes meaning, and it is the same in every store that follows the same log; only its
 * highest bits change, when the gallery moves to another generation of the key.
 * Templates are stored under the gallery's keyed rotation, which keeps every
 * score; subject ids as a keyed pseudonym and a sealed copy.
 *
 * Thread: the store from any; a snapshot from one thread at a time; apply and
 * maintain only from the writer, inside its transaction.
 * Errors: BM_EINVAL for a vector that is not of unit length, BM_ENOGALLERY, BM_ENOREFERENCE,
 * BM_EEXPIRED, BM_ENOENCOUNTER, BM_EHELD, BM_ENOHOLD, BM_ENOIMAGE, BM_EIMGSIZE, BM_EKEYNEWEST,
 * BM_EREENCODING, BM_EEXISTS, BM_ENOTEMPTY, BM_ELIMIT, BM_EMODEL, BM_ECORRUPT, and those of db.
 * Owns: results are copied into the caller's arena or structs.
 */
#ifndef STORE_GALLERY_GALLERY_H
#define STORE_GALLERY_GALLERY_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/id_rule.h"
#include "biomatch/arena.h"
#include "biomatch/error.h"
#include "face/pack/pack.h"
#include "store/changes/changes.h"
#include "store/changes/requests.h"
#include "store/db/db.h"
#include "store/keys/keys.h"

#define GALLERY_NAME_MAX      64
#define GALLERY_SUBJECT_MAX   128
#define GALLERY_ENCOUNTER_MAX 64
#define GALLERY_TYPE_MAX      32
#define GALLERY_SITE_MAX      64
#define GALLERY_MODEL_MAX     96
/* What a legal hold is for. */
#define GALLERY_MATTER_MAX 128
/* Of a picture that is kept, so that with all around it it fits what clients take at once. */
#define GALLERY_IMAGE_MAX ((size_t)2 << 20)
/* Holds that may stand on one subject. */
#define GALLERY_MAX_HOLDS 8
/* Encounters one subject may have. */
#define GALLERY_MAX_ENCOUNTERS 64
/* Candidates that one search may return to a client or to another node. */
#define GALLERY_MAX_CANDIDATES 256
#define GALLERY_NEVER          INT64_MAX
/* How long it is remembered that a subject was there, of whom all has expired and is erased. */
#define GALLERY_MARK_MS (INT64_C(90) * 24 * 3600 * 1000)

struct gallery_store;
struct gallery_snapshot;
struct gallery_named;

/* A gallery's facts at one moment. */
struct gallery_info {
	uint32_t id;
	char name[GALLERY_NAME_MAX + 1];
	char model[GALLERY_MODEL_MAX + 1];
	uint8_t digest[PACK_SHA256_LEN]; /* of the models that its templates are from */
	uint32_t dim;
	int64_t created_ms;
	uint64_t subjects, encounters, segments, tail_rows;
	uint64_t held;           /* subjects under legal hold */
	uint32_t set;            /* of templates; see gallery_staged */
	bool is_staged;          /* it is about the staged templates */
	uint64_t next_row;       /* rows at or above it came later than this snapshot */
	uint64_t rows_sum;       /* over all rows, their numbers and model: equal where these are */
	unsigned key_generation; /* of the store's key, for its rotation; the first is 0 */
	struct id_rule id_rule;
};

/* The facts of one encounter; strings end with NUL. */
struct gallery_encounter {
	char id[GALLERY_ENCOUNTER_MAX + 1];
	char type[GALLERY_TYPE_MAX + 1];
	char site[GALLERY_SITE_MAX + 1];
	int64_t captured_ms, expires_ms, enrolled_ms;
	float recognisability; /* of its template, 0..1; 0 where it is not known */
	bool inactive;         /* set aside: neither compared nor found */
	bool has_image;        /* its picture is kept; told, not taken */
};

/* A subject's encounters, oldest first. */
struct gallery_subject {
	size_t n;
	struct gallery_encounter *encounters;
	bool is_held; /* a legal hold stands: nothing of it is erased */
};

/* A legal hold. */
struct gallery_hold {
	char matter[GALLERY_MATTER_MAX + 1]; /* the case or order that it is for */
	int64_t placed_ms;
};

/* Narrows a search; empty lists and open times do not narrow. */
struct gallery_filter {
	const char *const *types;
	size_t n_types;
	const char *const *sites;
	size_t n_sites;
	const char *const *subjects;
	size_t n_subjects;
	int64_t captured_from_ms, captured_before_ms; /* INT64_MIN, INT64_MAX for open */
};

/* A subject found by a search, at its best encounter. */
struct gallery_candidate {
	float score;
	float recognisability; /* of the reference; of fused ones, on average */
	char subject[GALLERY_SUBJECT_MAX + 1];
	char encounter[GALLERY_ENCOUNTER_MAX + 1];
	uint64_t row;        /* of the reference */
	int64_t captured_ms; /* after gallery_verify: the same */
	float deduction;     /* 0; for a caller that corrects the score */
};

struct gallery_result {
	struct gallery_candidate *candidates; /* best first; ties by older row first */
	size_t n;
	uint64_t compared; /* rows scored */
};

/* One search and what came of it. */
struct gallery_search {
	const float *probe;      /* unit length, as the model gave it */
	uint64_t from_reference; /* the row whose embedding is the probe instead; 0 for none */
	size_t dim;
	const uint8_t *digest; /* of the probe's pack: BM_EMODEL for another; NULL: it is known */
	float recognisability; /* of the probe, 0..1 */
	float threshold;       /* candidates reach it, with pack_margin */
	size_t max_candidates; /* 1 or more */
	int64_t now_ms;        /* encounters expired by then are left out */
	const struct gallery_filter *filter; /* NULL for none */
	const char *other_than; /* leaves out this subject, and its look-alikes; NULL for none */
	bool with_lookalikes;   /* these may be found */
	/* Only these rows (named.h); NULL for all. Such a search has a pass of its own. */
	const struct gallery_named *named;
	uint64_t from_row; /* only rows at or above it; 0 for all */
	bool by_cosine;    /* nothing is taken off for the pack's crowds */
	bool fast;         /* CODE_FAST instead of CODE_CERTIFIED */
	/*
	 * One of so many searches of this gallery that it pays to make its heads first, and codes
	 * of its newest templates. All of a pass or none.
	 */
	bool bulk;
	/* Polled between segments, from any thread; a true ends the search with BM_ECANCELLED. */
	bool (*stop)(void *ctx);
	void *stop_ctx;
	struct arena *arena; /* its own: of the result and what is worked out for it */

	int error;
	struct gallery_result result; /* where error is 0 */
};

/* Searches that may go through a gallery in one pass. */
#define GALLERY_MAX_SEARCHES 16

/*
 * Threads that help with a pass: share runs part(arg) on this thread and on any others,
 * at the same time, and returns when all have returned.
 */
struct gallery_crew {
	void (*share)(void *ctx, void (*part)(void *arg), void *arg);
	void *ctx;
};

/*
 * Opens or makes the store in a database; an older one is brought up to this version and
 * repaired. keys and pack are borrowed for the store's life. BM_ESTOREVER, BM_ESTORENEW, BM_EKEY
 * when the store was made otherwise. The pack is that of the model in use, unless the store says
 * otherwise: see gallery_serving_model.
 */
int gallery_store_open(struct db *db, const struct keys *keys, const struct pack *pack,
		       struct gallery_store **out) BM_MUST_CHECK;
/* Whether it had an earlier version when it was opened. */
bool gallery_store_was_upgraded(const struct gallery_store *store);
/* Another pack, of a second model, before there are calls; borrowed for the store's life. */
void gallery_store_set_staged(struct gallery_store *store, const struct pack *pack);
void gallery_store_close(struct gallery_store *store);
/*
 * Loads or computes the heads that searches have asked for, wipes those of deleted templates, and
 * frees those of galleries that nobody has searched for an hour. It takes seconds for a million new
 * templates, and ends early at stop. One thread calls it every second while gallery_heads_bytes is
 * not 0.
 */
void gallery_keep_heads(struct gallery_store *store, const atomic_bool *stop);
size_t gallery_heads_bytes(struct gallery_store *store);
/* Whether the change log keeps the changes that are applied from now on; it does at first. */
void gallery_store_keep_changes(struct gallery_store *store, bool keep);
/*
 * Between the two, the rows of followed changes are kept in memory as long as nothing needs them,
 * and most become segments without having been written one by one. For many changes in one
 * transaction; the second call writes the rest, and is due after an error, too.
 */
int gallery_gather(struct gallery_store *store) BM_MUST_CHECK;
int gallery_gathered(struct gallery_store *store, struct db_txn *txn) BM_MUST_CHECK;
/*
 * A function that is called for each owner, or tag of an owner, that a change erases from logs and
 * answers, so that copies elsewhere can be erased too. NULL for none. Its error is the change's.
 */
void gallery_store_set_erased(struct gallery_store *store,
			      int (*erased)(void *ctx, const uint8_t owner[REQUESTS_OWNER_LEN],
					    struct bytes tag),
			      void *ctx);
/*
 * Says, before the writer starts, that the store follows a shared log. gallery_maintain then leaves
 * gallery_erase_deleted to a job of a round, so that the log's copies are erased, too.
 */
void gallery_store_set_shared(struct gallery_store *store, bool shares_log);
bool gallery_store_is_shared(const struct gallery_store *store);
/* Says whether a node of the shared log does not know GALLERY_DROP_ALL. The writer's thread. */
void gallery_store_set_older_nodes(struct gallery_store *store, bool has_older_nodes);
/* Rows of the segments sealed from here on, 2 to 4096; for tests. */
void gallery_store_set_segment_rows(struct gallery_store *store, uint32_t rows);

/* A consistent view; keep it for one call at most. */
int gallery_snapshot_open(struct gallery_store *store, struct gallery_snapshot **out) BM_MUST_CHECK;
void gallery_snapshot_close(struct gallery_snapshot *snapshot);
/* Its transaction, for items. */
struct db_txn *gallery_snapshot_txn(struct gallery_snapshot *snapshot);

/* How far the change log had come. */
int gallery_place(struct gallery_snapshot *snapshot, struct changes_place *out) BM_MUST_CHECK;
int gallery_find(struct gallery_snapshot *snapshot, const char *name,
		 struct gallery_info *out) BM_MUST_CHECK;
/* Up to max galleries whose names sort after the given one ("" for the first). */
int gallery_list(struct gallery_snapshot *snapshot, const char *after, struct gallery_info *out,
		 size_t max, size_t *n) BM_MUST_CHECK;

/*
 * The digest of the model that the galleries' templates are from: of either pack, or of one that is
 * not here. It changes with GALLERY_DROP_MODEL. A store without galleries uses the first pack, or
 * the one that was in use last.
 */
int gallery_serving_model(struct gallery_snapshot *snapshot,
			  uint8_t digest[PACK_SHA256_LEN]) BM_MUST_CHECK;

/* Whether a second model is staged, and which. */
enum gallery_models_state { GALLERY_ONE_MODEL, GALLERY_MODEL_STAGED, GALLERY_MODEL_SERVES };
struct gallery_models {
	enum gallery_models_state state;
	uint32_t dim; /* of the second model, as all below; 0 for none */
	int64_t staged_ms;
	uint8_t digest[PACK_SHA256_LEN];
	char model[GALLERY_MODEL_MAX + 1];
};
int gallery_models(struct gallery_snapshot *snapshot, struct gallery_models *out) BM_MUST_CHECK;
/*
 * A gallery as it is by its staged templates, so that gallery_verify, gallery_identify and
 * gallery_sample compare with these: encounters that have none are not there, and gallery_verify
 * says BM_ENOREFERENCE where it would compare with one of them. False where no model is staged.
 */
bool gallery_staged(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		    struct gallery_info *out);

/*
 * Whether a template of another picture would do for an encounter: it has no staged one, and its
 * own picture is not kept.
 */
bool gallery_wants_staged(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			  const char *subject, const char *encounter);

/* An encounter whose picture is kept and that has no staged template yet; to be wiped. */
struct gallery_unstaged {
	char gallery[GALLERY_NAME_MAX + 1];
	char subject[GALLERY_SUBJECT_MAX + 1];
	char encounter[GALLERY_ENCOUNTER_MAX + 1];
	uint64_t row;         /* of its reference */
	struct bytes picture; /* in the arena */
};
/* Where a walk through kept pictures stands; zeroed at its beginning. */
struct gallery_place_in_images {
	uint8_t key[4 + KEYS_PSEUDONYM_LEN + GALLERY_ENCOUNTER_MAX];
	size_t len;
};
/*
 * The next one of the walk. BM_ENOIMAGE at its end; BM_EBUSY after some that were passed over, and
 * there may be more behind them.
 */
int gallery_next_unstaged(struct gallery_snapshot *snapshot, struct gallery_place_in_images *place,
			  struct arena *arena, struct gallery_unstaged *out) BM_MUST_CHECK;

int gallery_subject(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		    const char *subject, struct arena *arena,
		    struct gallery_subject *out) BM_MUST_CHECK;

/* A subject by its ids, in an arena: to be wiped. */
struct gallery_listed {
	char *id, **encounters; /* oldest first */
	size_t n;
};
/*
 * Up to max subjects that come after the given one ("" for the first), whether that is still there
 * or not. Their order is the gallery's own.
 */
int gallery_list_subjects(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			  const char *after, struct arena *arena, struct gallery_listed *out,
			  size_t max, size_t *n) BM_MUST_CHECK;

/* The template of an encounter as the model gave it, also of one that is inactive or expired. */
int gallery_template(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		     const char *subject, const char *encounter, float *out,
		     struct gallery_encounter *facts) BM_MUST_CHECK;
/*
 * The templates of a subject that are in use, fused into one, which is as recognisable as they are
 * on average. BM_ENOREFERENCE; BM_EEXPIRED where all have expired.
 */
int gallery_template_fused(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			   const char *subject, int64_t now_ms, float *out,
			   float *recognisability) BM_MUST_CHECK;

/* A reference to search with; to be wiped. */
struct gallery_reference {
	char subject[GALLERY_SUBJECT_MAX + 1];
	char encounter[GALLERY_ENCOUNTER_MAX + 1];
	uint64_t row;
	float recognisability;
	float *embedding; /* as it is stored, in the arena: for a search with from_reference */
};
/*
 * Up to max references that are in use, GALLERY_MAX_SEARCHES at most, from a row on, in the order
 * of their rows; fewer at the gallery's end. A reference that is moved gets a later row, so a walk
 * in steps meets each one that was there from its beginning to its end.
 */
int gallery_references_from(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			    uint64_t row, int64_t now_ms, struct arena *arena,
			    struct gallery_reference *out, size_t max, size_t *n) BM_MUST_CHECK;

/* The legal holds on a subject, oldest first; their matters are to be wiped. BM_ENOREFERENCE. */
int gallery_holds(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		  const char *subject, struct gallery_hold out[GALLERY_MAX_HOLDS],
		  size_t *n) BM_MUST_CHECK;

/*
 * The picture that is kept of an encounter, in the arena. BM_ENOREFERENCE, BM_ENOENCOUNTER,
 * BM_ENOIMAGE.
 */
int gallery_image(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		  const char *subject, const char *encounter, struct arena *arena,
		  struct bytes *out) BM_MUST_CHECK;

/* A subject with what is held of it but its pictures, its templates as the model gave them. */
struct gallery_dumped {
	char id[GALLERY_SUBJECT_MAX + 1];
	size_t n, n_holds;
	const struct gallery_encounter *encounters; /* oldest first */
	const float *templates;                     /* n x dim */
	struct gallery_hold holds[GALLERY_MAX_HOLDS];
};
/*
 * Shows every subject of a gallery, until visit gives an error, which is given back. What
 * it is shown is wiped behind it. Marks of subjects that have expired are not shown: nobody
 * knows their ids.
 */
int gallery_dump(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		 int (*visit)(void *ctx, const struct gallery_dumped *subject),
		 void *ctx) BM_MUST_CHECK;

/* The references that are still under an older generation of the key than the gallery. */
int gallery_rows_to_reencode(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			     uint64_t *rows) BM_MUST_CHECK;

#define GALLERY_MAX_REFERENCES 16
/* Which of a subject's references a probe is compared with, and how. */
struct gallery_references {
	const char *const *types; /* encounter types that count; all where there are none */
	size_t n_types;
	unsigned max; /* the newest so many by time of capture; 1 to GALLERY_MAX_REFERENCES */
	bool fused;   /* one score, with their sum scaled to unit length, not the best of each */
	int64_t max_age_ms;    /* older ones, by time of capture, do not count; 0 for no limit */
	float recognisability; /* of the probe; 0 for not known */
	float *template;       /* gets the one that was scored, as the model gave it; or NULL */
};

/*
 * Scores a probe against a subject's references that count and have not expired.
 * best names the one that is most like the probe by itself, with its score or, where
 * they are fused, with that of all. BM_ENOREFERENCE; BM_EEXPIRED where all that
 * count have, or all have and were erased. BM_ETOOOLD if the others are older than max_age_ms; best
 * then names the newest of them, without a score.
 */
int gallery_verify(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		   const char *subject, const struct gallery_references *references,
		   const float *probe, int64_t now_ms, struct gallery_candidate *best,
		   uint64_t *compared) BM_MUST_CHECK;

#define GALLERY_MAX_SAMPLE 64
struct gallery_stranger {
	float score, recognisability; /* the latter of the reference, as a candidate's */
	uint64_t person;              /* a number for the subject, which depends on the key */
	uint64_t row;
	float deduction; /* as a candidate's */
};
/*
 * Scores a probe against up to max references of other subjects, drawn at random
 * from the seed: what strangers score. Each of another person, as far as they are found
 * in twice as many draws; a small gallery has fewer. Who is enrolled under
 * several ids may meet themselves.
 */
int gallery_sample(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		   const char *other_than, const float *probe, float recognisability, uint64_t seed,
		   struct gallery_stranger *out, size_t max, size_t *n) BM_MUST_CHECK;
/* The same with given rows, in place of some that are drawn. Those that are gone are left out. */
int gallery_sample_rows(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			const char *other_than, const float *probe, float recognisability,
			const uint64_t *rows, size_t max, struct gallery_stranger *out,
			size_t *n) BM_MUST_CHECK;

/* A person in a sample of a gallery. */
struct gallery_member {
	uint8_t subject[KEYS_PSEUDONYM_LEN];
	uint64_t row;    /* of the newest reference in use */
	uint64_t number; /* of that row, whatever the generation of the key */
	uint64_t likeness;
};
/*
 * Up to max people. They come in the order of their pseudonyms, which makes them a random sample,
 * and the same one on every node.
 */
int gallery_sample_people(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			  int64_t now_ms, struct gallery_member *out, size_t max,
			  size_t *n) BM_MUST_CHECK;
/* 0 while a member's reference is in use, else BM_ENOREFERENCE. */
int gallery_sample_check(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			 const struct gallery_member *member, int64_t now_ms) BM_MUST_CHECK;
/* A number that only a subject and their look-alikes share. The subject need not be enrolled. */
int gallery_sample_likeness(const struct gallery_store *store, struct db_txn *txn,
			    const struct gallery_info *gallery, const char *subject,
			    uint64_t *likeness) BM_MUST_CHECK;
/*
 * A row's template as the model gave it, and the likeness of its subject. BM_ENOREFERENCE where it
 * is gone or not in use.
 */
int gallery_sample_template(struct gallery_store *store, struct db_txn *txn,
			    const struct gallery_info *gallery, uint64_t row, int64_t now_ms,
			    float *out, float *recognisability, uint64_t *likeness) BM_MUST_CHECK;

/*
 * Exhaustive searches of one gallery in one pass: for each exactly the subjects
 * whose best reference reaches its threshold, the best max_candidates of them. crew is NULL
 * for this thread alone. What came of each is in its error and result.
 */
void gallery_identify(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		      struct gallery_search *const *searches, size_t m,
		      const struct gallery_crew *crew);

/*
 * The same in parts, where other stores have the same rows (gallery_info.rows_sum) and each
 * searches some of them. What comes of it is what one of them finds alone.
 */
struct gallery_pass;

/* Numbers of rows, without the generation of the key in them. */
struct gallery_rows {
	uint64_t from, before;
};
/* All numbers in n parts with about as many rows in each. */
void gallery_split(struct gallery_snapshot *snapshot, const struct gallery_info *gallery, size_t n,
		   struct gallery_rows *out);

/* A row that a search has found: the best of its subject. */
struct gallery_hit {
	float score;
	uint64_t row;
	int64_t captured_ms;
	uint8_t subject[KEYS_PSEUDONYM_LEN];
};

/* NULL, with the searches' errors, when memory is out. What is given is borrowed until the end. */
struct gallery_pass *gallery_pass_open(struct gallery_snapshot *snapshot,
				       const struct gallery_info *gallery,
				       struct gallery_search *const *searches, size_t m,
				       const struct gallery_crew *crew);
/* Searches some rows; once for each. */
void gallery_pass_scan(struct gallery_pass *pass, const struct gallery_rows *rows);
/* What the i-th search has found so far, best first; borrowed until the next call. */
size_t gallery_pass_hits(const struct gallery_pass *pass, size_t i, const struct gallery_hit **hits,
			 uint64_t *compared);
/* Adds what the i-th search found in another store, in rows that are not searched here. */
void gallery_pass_add(struct gallery_pass *pass, size_t i, const struct gallery_hit *hits, size_t n,
		      uint64_t compared);
/* Gives every search its error or result. */
void gallery_pass_close(struct gallery_pass *pass);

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
	/*
	 * gallery, with all its subjects. BM_EHELD under a legal hold; BM_ENOTEMPTY while the
	 * shared log has an older node.
	 */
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
	uint64_t row;                              /* after PUT: of the new reference */
};

/*
 * The only function that changes stored galleries; appends the change to the change
 * log. Deletions of what a legal hold keeps are refused: BM_EHELD.
 */
int gallery_apply(struct gallery_store *store, struct db_txn *txn,
		  const struct gallery_change *change,
		  struct gallery_outcome *outcome) BM_MUST_CHECK;
/* The rule for a gallery's subject ids, as the transaction has it. */
int gallery_id_rule(struct db_txn *txn, const char *gallery, struct id_rule *out) BM_MUST_CHECK;
/* A gallery as the transaction has it. */
int gallery_find_in(struct db_txn *txn, const char *name, struct gallery_info *out) BM_MUST_CHECK;
/* One encounter as the transaction has it. BM_ENOREFERENCE, BM_ENOENCOUNTER. */
int gallery_encounter_in(struct gallery_store *store, struct db_txn *txn, const char *gallery,
			 const char *subject, const char *encounter,
			 struct gallery_encounter *out) BM_MUST_CHECK;
/*
 * The name by which what tells of a subject goes with it: for requests_remember, whose
 * tag is then an encounter's id. Without a subject, the gallery's own.
 */
int gallery_owner(const struct gallery_store *store, struct db_txn *txn, const char *gallery,
		  const char *subject, uint8_t out[REQUESTS_OWNER_LEN]) BM_MUST_CHECK;

/* A note about a subject: who has approved an export. */
#define GALLERY_NOTE_MAX 256
struct gallery_note {
	uint64_t sum;
	int64_t at_ms;
	char text[GALLERY_NOTE_MAX];
};
/* The last one under a name; BM_EAPPROVAL for none. */
int gallery_note(struct db_txn *txn, const uint8_t name[KEYS_PSEUDONYM_LEN],
		 struct gallery_note *out) BM_MUST_CHECK;

/* What the service keeps beside the galleries, under a name. */
#define GALLERY_ITEM_MAX 64
/* Subjects that one may be about. kinds.c says what becomes of it with them. */
#define GALLERY_ITEM_OWNERS 32
/* The content of an item, in the arena; of no length where there is none. */
int gallery_item(const struct gallery_store *store, struct db_txn *txn, const char *name,
		 struct arena *arena, struct bytes *out) BM_MUST_CHECK;
/*
 * Replaces a name by that of the next item, if that begins with the prefix; else false. *is_held
 * tells whether a legal hold keeps it.
 */
bool gallery_next_item(struct db_txn *txn, const char *prefix, char name[GALLERY_ITEM_MAX + 1],
		       bool *is_held);
/* The number of items whose names begin with the prefix. */
size_t gallery_count_items(struct db_txn *txn, const char *prefix);
/* Their first owners, up to max. */
int gallery_item_owners(struct db_txn *txn, const char *prefix, uint8_t (*out)[REQUESTS_OWNER_LEN],
			size_t max, size_t *n) BM_MUST_CHECK;
/* As gallery_next_item, among the items that one owner has. */
bool gallery_next_item_of(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN],
			  const char *prefix, char name[GALLERY_ITEM_MAX + 1]);

/* A sum over all items; 0 after an error. Stores at the same place in the change log have the same
 * one. */
uint64_t gallery_tally(struct db_txn *txn);
/*
 * Whether this store had the tally of the store that made the last followed change of an item. That
 * says something only at the end of the log: before it, items that are erased later are missing.
 */
enum gallery_agreement { GALLERY_UNCOMPARED, GALLERY_AGREES, GALLERY_DIFFERS };
enum gallery_agreement gallery_agreement(struct db_txn *txn);
/* The writer's thread: logs the tally, by a change that changes nothing. */
int gallery_state_tally(struct gallery_store *store, struct db_txn *txn,
			int64_t now_ms) BM_MUST_CHECK;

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
/* Whether gallery_next_expired has anything to do. */
bool gallery_has_expired(struct gallery_snapshot *snapshot, int64_t now_ms);
/*
 * The encounter that has expired first and is still there, for GALLERY_EXPIRE.
 * Forgets, on the way, subjects of whom nothing is left: after some of them BM_EBUSY, and
 * there may be more behind them. BM_ENOREFERENCE for none.
 */
int gallery_next_expired(struct gallery_store *store, struct db_txn *txn, int64_t now_ms,
			 struct gallery_expired *out) BM_MUST_CHECK;

/*
 * Searches inside the write transaction, for the duplicate check: sees every
 * change applied before. Same contract as gallery_identify.
 */
void gallery_identify_in(struct gallery_store *store, struct db_txn *txn, const char *gallery,
			 struct gallery_search *search);

/* Counts the deleted galleries whose subjects are not erased yet. */
size_t gallery_count_deleted(struct gallery_snapshot *snapshot);
/* Erases some records of such a gallery. *more is false if there is none. */
int gallery_erase_deleted(struct gallery_store *store, struct db_txn *txn,
			  bool *more) BM_MUST_CHECK;

/* Counts the templates of both models that still have the layout of a store before version 12. */
int gallery_rows_to_convert(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			    uint64_t *rows) BM_MUST_CHECK;

/*
 * One bounded step of upkeep: seals a full run of tail rows, joins a sparse segment with a
 * neighbour, moves rows to the generation of the key that their gallery was given, erases a part of
 * a dropped gallery or model, converts a segment, or stores heads. *more tells that there is more
 * to do.
 */
int gallery_maintain(struct gallery_store *store, struct db_txn *txn, bool *more) BM_MUST_CHECK;

/* The writer's thread: whether gallery_maintain takes smaller steps, because decisions wait. */
void gallery_store_set_gentle(struct gallery_store *store, bool gentle);

/*
 * Checks every record, row and count; calls report for each fault found. It also reports a gallery
 * that gallery_store_open would repair, but does not count that as a fault.
 */
int gallery_check(struct gallery_snapshot *snapshot, void (*report)(void *ctx, const char *fault),
		  void *ctx, uint64_t *faults) BM_MUST_CHECK;

#endif
