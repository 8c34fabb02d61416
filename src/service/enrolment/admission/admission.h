/*
 * Admission: the one way by which a face reaches a subject. An RPC describes its write, and only
 * this folder makes it. docs/decisions.md#admission.
 *
 * The checks are in the writer's transaction, so the second of two simultaneous writes meets the
 * first: the search for duplicates, the subject's own face, and its standing. A write that fails
 * one waits in a case (pending.h). After the verdict it passes the same checks again, and they find
 * that verdict in the subject's history.
 */
#ifndef SERVICE_ADMISSION_ADMISSION_H
#define SERVICE_ADMISSION_ADMISSION_H

#include "base/clock.h"
#include "service/matching/decide/search.h"
#include "service/matching/standing/history.h"
#include "store/gallery/faces.h"

/* A gallery that is to get the face. Only a copy has several targets. */
struct admission_target {
	char *gallery;
	struct policy_purpose rules;
	struct search search; /* for duplicates; it has no probe if none was planned */
	bool is_vouched;      /* the face is the subject's by a verdict alone */
	bool corrects_file;   /* a verdict has set the subject's pictures aside for this face */
	/* The subject's faces, cases and blocks, as read in the writer's transaction. */
	struct gallery_faces has;
	struct history *history;
	struct block *blocks;
	bool is_reserved, has_new_holder; /* of the id; the latter by a verdict (reserved.c) */
};

struct admission_result {
	char *case_id;    /* that has referred or allowed the write; "" for none */
	bool is_repeated; /* the verdict in that case has made the write already */
	bool is_final;    /* that case has refused the write, and is decided */
	bool faces_differ, is_barred;
	bool image_added; /* to `encounter`, which had this picture; nothing else was written */
	char *encounter;
	uint32_t encounters; /* left after a move, or moved by a merge */
	uint32_t superseded;
	Biomatch__V1__Candidate **candidates;
	char **added, **removed; /* galleries, by a copy */
	size_t n_candidates, n_added, n_removed;
};

struct admission {
	/* What is asked. */
	Biomatch__V1__WriteKind kind;
	char *gallery, *subject; /* the subject gets the face */
	char *source;            /* the subject who has the encounter now; NULL for an enrolment */
	struct gallery_encounter encounter; /* as it is to be; only its id for a move or a copy */
	struct probe *probe;                /* a new face; NULL for a stored one */
	bool asks_search;
	bool skips_known;           /* a picture that the subject has already is not stored again */
	bool may_outgrow;           /* the gallery may become too large for its searches */
	bool is_undated;            /* an import's picture of unknown age, which replaces none */
	bool needs_match;           /* the face must have matched a document (matched.h) */
	char **galleries, **others; /* in which a copy is to be, and which it is to leave */
	size_t n_galleries, n_others;
	const char *verdict; /* of the audit entry, if the write is made; NULL for DONE */

	/* The original caller. If a verdict resumes the write, the call itself is the officer's. */
	const struct policy_purpose *purpose;
	const char *endpoint, *method;

	struct admission_target *targets;
	size_t n_targets;
	struct probe searched;           /* the face, as the search for duplicates sees it */
	struct bytes picture;            /* that is kept with a new face */
	struct bytes document;           /* its picture, for a case that the write may open */
	struct gallery_faces from;       /* of the source */
	ProtobufCBinaryData face, asked; /* digests, by which cases know the face and the request */
	struct admission_result result;
};

/* The prepare stage, after the RPC has described the write. */
int admission_prepare(struct service_call *call, struct admission *write) BM_MUST_CHECK;
/* The face stage, after the probe was run. It plans the searches. */
int admission_face(struct service_call *call, struct faceworker *worker);
/* The scan stage. An RPC with one gallery may use search_galleries, to share a pass. */
void admission_scan(struct service *service, struct service_call *const *calls, size_t n,
		    int *errors);
/*
 * The apply stage: checks and makes the call's write. `finding` is why the RPC refers it anyway, or
 * 0. A request that was referred before gets the outcome of its case.
 */
int admission_apply(struct service_call *call, struct db_txn *txn, int finding) BM_MUST_CHECK;
/* Returns whether such a result refers the write. Nothing has been changed then. */
bool admission_refers(int error);
/* The settle stage. */
void admission_settle(struct service_call *call);

/*
 * Returns the change that deactivates a stored encounter. That adds no face, so it needs no checks.
 */
static inline struct gallery_change admission_deactivation(const char *gallery, const char *subject,
							   struct gallery_encounter stored)
{
	stored.inactive = true;
	return (struct gallery_change){.kind = GALLERY_REVISE,
				       .gallery = gallery,
				       .subject = subject,
				       .encounter = stored,
				       .now_ms = clock_wall_ms()};
}

#endif
