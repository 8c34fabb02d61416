/*
 * Searching galleries with one probe: Identify, and the duplicate check of
 * Enrol.
 */
#ifndef SERVICE_DECIDE_SEARCH_H
#define SERVICE_DECIDE_SEARCH_H

#include "biomatch/v1/matching_service.pb-c.h"
#include "match.h"
#include "probe.h"
#include "store/gallery/named.h"

/* Bytes in the name of a list of expected travellers. */
#define SEARCH_LIST_MAX 64

/* So many near misses of one search are kept. */
#define SEARCH_NEAR_MAX 4

/* What one model does in a search (search_plan.h). */
struct search_part {
	struct model_view view; /* its pack is NULL if the model takes no part */
	struct strictness how;
	int error; /* why the model has no threshold; it counts only if the model is needed */
	struct gallery_info *galleries; /* by its templates; `set` is 0 if it leaves one out */
	struct gallery_named *named;    /* of each gallery, if the search is_named */
	uint64_t unseen_row;            /* search_catch_up begins here */
	float dropped; /* the best score that the sieve kept from matching; 0 for none */
};
enum search_model { SEARCH_FIRST, SEARCH_SECOND, SEARCH_MODELS };

/* One candidate and the gallery it came from. */
struct found {
	const char *gallery;
	struct gallery_candidate *candidate;
	const struct search_part *by;
};

/* The galleries to search and what came of it. */
struct search {
	char **names;
	size_t n_names;
	const char *field; /* of the names in the request */
	const struct probe *probe;
	size_t max_candidates;
	unsigned attempts; /* that this face has had, with this one; 0 for those of the probe alone
			    */
	struct gallery_filter *filter;
	const char *other_than;
	bool with_lookalikes; /* of that subject */
	bool is_named;        /* among the call's subjects, or those of its expected_list */
	bool is_for_rivals;   /* of other_than; they count by the pack's score */
	bool gives_name;      /* its first candidate goes to naming_decide_found */
	bool is_for_entry;    /* see search_for_entry */
	/* Searches something else afterwards, or NULL. With it there may be no names. */
	int (*further)(struct service_call *call, struct gallery_snapshot *snapshot, void *ctx);
	void *further_ctx;

	struct gallery_info *galleries; /* of the names, by the first model */
	struct search_part *parts;      /* by enum search_model */
	/* These two are of the first candidate's model, or else of the preferred one. */
	struct strictness how;
	struct model_view view;
	struct found *found; /* best first */
	size_t n_found;
	/* The subjects whom only the rule for small galleries has kept from being found. */
	char *near[SEARCH_NEAR_MAX];
	size_t n_near;
	struct search *rivals; /* that followed it for a better fit; NULL for none */
	uint64_t compared;
};

/* The search of a whole gallery for the one who fits a probe best, beside a subject. */
struct search search_for_rivals(char **gallery, const char *field, const struct probe *probe,
				const char *subject);
/*
 * Replaces the search of a call whose face is refused already. Under record_refused, the scan stage
 * then finds the subject for the audit entry alone. In any case, call->search is NULL when the call
 * is decided. The face may have no embedding.
 */
int search_for_entry(struct service_call *call, const struct search *asked,
		     struct model_view face) BM_MUST_CHECK;
/* Returns whether somebody else comes too close to the first candidate for a name. */
bool search_has_close_second(const struct search *search);
/* A `further` step of a search for two: the second must not be another id of the first. */
int search_past_links(struct service_call *call, struct gallery_snapshot *snapshot, void *unused);
/* What the score of the first candidate means. */
struct judgement search_judge_first(const struct search *search);
/* Returns the subjects whom the call names in a gallery, or BM_ENOLIST. */
int search_name_subjects(struct service_call *call, struct db_txn *txn, const char *gallery,
			 uint8_t (**out)[REQUESTS_OWNER_LEN], size_t *n) BM_MUST_CHECK;
/* Whether two searches are of the same galleries, and may go through them together. */
bool search_alike(const struct search *a, const struct search *b);
/*
 * The scan stage: makes the searches of calls that are alike, in one pass over a snapshot, on
 * this thread and those of the scan pool that are free.
 */
void search_galleries(struct service *service, struct service_call *const *calls, size_t n,
		      int *errors);
/* The same for a call that is like no other, with a search of its own. */
int search_alone(struct service_call *call,
		 int (*search)(struct service_call *call, struct gallery_snapshot *snapshot));
/* Has the scan pool's free threads help with a pass: a gallery_crew's, with the pool. */
void search_share(void *ctx, void (*part)(void *arg), void *arg);
/*
 * In the writer's transaction: adds what was stored since a search of one gallery. With `anew`, the
 * whole gallery is searched again. This may be repeated after a transaction that was undone.
 */
int search_catch_up(struct service_call *call, struct db_txn *txn, struct search *search,
		    bool anew) BM_MUST_CHECK;
/*
 * A candidate as it is answered to a probe that is so recognisable; it borrows the texts. NULL when
 * memory is out.
 */
Biomatch__V1__Candidate *search_candidate(struct service_call *call, const struct strictness *rate,
					  float recognisability, const char *gallery,
					  const struct gallery_candidate *from);
/*
 * The candidates as they are answered; search->n_found. The outcome gets their scores, and room for
 * one more.
 */
int search_candidates(struct service_call *call, const struct search *search,
		      struct outcome *outcome, Biomatch__V1__Candidate ***out) BM_MUST_CHECK;

#endif
