/*
 * Comparisons of a probe with one subject, with a sample, and with a whole gallery.
 * Threads, errors and ownership are as gallery.h states them.
 */
#ifndef STORE_GALLERY_GALLERY_SEARCH_H
#define STORE_GALLERY_GALLERY_SEARCH_H

#include "gallery_subjects.h"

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

/*
 * The threshold of a search for the nearest subjects. Every score reaches it with any pack_margin.
 * It is an ordinary number, so nodes of every release search by it, and write it to their logs.
 */
#define GALLERY_NO_THRESHOLD (-1000.0f)

/* One search and what came of it. */
struct gallery_search {
	const float *probe;      /* unit length, as the model gave it */
	uint64_t from_reference; /* the row whose embedding is the probe instead; 0 for none */
	size_t dim;
	float recognisability;               /* of the probe, 0..1 */
	float threshold;                     /* candidates reach it, with pack_margin */
	size_t max_candidates;               /* 1 or more */
	int64_t now_ms;                      /* encounters expired by then are left out */
	const struct gallery_filter *filter; /* NULL for none */
	const char *other_than; /* leaves out this subject, and its look-alikes; NULL for none */
	bool with_lookalikes;   /* these may be found */
	/* Only these rows (named.h); NULL for all. Such a search has a pass of its own. */
	const struct gallery_named *named;
	/* Leaves out the references that have a template in this staged set; NULL for none. */
	const struct gallery_info *without;
	uint64_t from_row; /* only rows at or above it; 0 for all */
	bool by_cosine;    /* scores are not lowered for the pack's crowds */
	bool fast;         /* CODE_FAST instead of CODE_CERTIFIED */
	/*
	 * One of so many searches of this gallery that it pays to make its heads first. All of a
	 * pass or none.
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

#define GALLERY_MAX_REFERENCES 16
/* Which of a subject's references a probe is compared with, and how. */
struct gallery_references {
	const char *const *types; /* encounter types that count; all where there are none */
	size_t n_types;
	unsigned max;   /* the newest so many by time of capture; 1 to GALLERY_MAX_REFERENCES */
	bool fused;     /* one score, with their sum scaled to unit length, not the best of each */
	bool set_aside; /* inactive ones count, too */
	const char *except;    /* an encounter that does not count; or NULL */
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

#endif
