/*
 * A lot is the rows that one private daemon plays. All rows of a person are in one lot, unless they
 * overfill it. A person is one subject, so that their own references are not their neighbours.
 */
#ifndef CLI_EVALUATE_LOT_H
#define CLI_EVALUATE_LOT_H

#include "cli/core/folder.h"
#include "evaluation.h"
#include "rules.h"

/* A lot ends with the person of this row at the latest. All its people fit a gallery's sample. */
#define LOT_ROWS     4000
#define LOT_MAX_ROWS 4096

/* What a side has learnt about a row. */
struct turn_state {
	struct turn *owner; /* the first row with this reference, which enrols it */
	size_t subject;
	unsigned slot, frames;
	bool is_enrolled;
	bool is_stale; /* the daemon may have seen the capture's pixels in another row's file */
	ProtobufCBinaryData capture, reference; /* templates, from malloc */
};

/* A row while it is played. */
struct turn {
	struct pair *pair;
	uint64_t reference, frames[POLICY_MAX_FRAMES]; /* checksums of the files */
	bool is_shared;                                /* another row has one of its frames */
	struct group *groups[EVALUATION_COLUMNS];
	struct turn_state on;
};

struct lot {
	struct folder folder; /* first, for lot_of; its lock also guards the evaluation's counts */
	struct evaluation *e;
	size_t side;
	struct turn turns[LOT_MAX_ROWS];
	size_t n;
	size_t subjects[LOT_MAX_ROWS + 1], n_subjects; /* the first turn of each, and then n */
	unsigned slots;
	bool repeats; /* only the stale rows */
	int64_t now_s;
	struct bytes next; /* the first row of the next lot, if the sorter has returned it */
	uint64_t loaded;   /* rows, with those of earlier lots */
	struct arena arena;
};

static inline struct lot *lot_of(const struct folder_worker *worker)
{
	return (struct lot *)(void *)worker->folder;
}

static inline const struct side *lot_side(const struct lot *lot)
{
	return &lot->e->sides[lot->side];
}

static inline struct result *lot_result(const struct lot *lot, const struct turn *turn)
{
	return &turn->pair->results[lot->side];
}

/* lot.c */
int lot_load(struct lot *lot) BM_MUST_CHECK;
/* Reads the files of a row for their checksums. Any thread. */
void lot_read_files(struct folder_worker *worker, size_t at);
/* Hands the skipped rows on, and removes them. */
int lot_drop_skipped(struct lot *lot) BM_MUST_CHECK;
/* Also sorts the other rows, and finds the shared pictures. */
int lot_arrange(struct lot *lot) BM_MUST_CHECK;
/* Gives each row its subject and slot on a side. */
void lot_plan(struct lot *lot, size_t side);
/* Wipes the templates. */
void lot_forget(struct lot *lot);
/* Returns whether a file of this checksum is a frame of the row. */
bool turn_has_frame(const struct turn *turn, uint64_t file);

/* crew.c */
/* Calls work for 0 to n - 1 on all cores. The workers connect on request. Returns an exit code. */
int crew_run(struct lot *lot, size_t n, bool connects,
	     void (*work)(struct folder_worker *worker, size_t at)) BM_MUST_CHECK;
/* Shows progress. Each row takes CREW_STEPS steps on each side. Any thread. */
#define CREW_STEPS 2
void crew_advance(struct lot *lot, size_t steps);

/* questions.c: any thread. A failure skips the row, or stops the folder. */
/* Enrols a row's reference, from its template if the row has that. */
void questions_enrol(struct folder_worker *worker, struct turn *turn);
/* Sends the row's pictures, as an endpoint would. */
void questions_play(struct folder_worker *worker, struct turn *turn, enum rules_use use);
/* Stops the row if the purpose would not enrol its capture. */
void questions_store(struct folder_worker *worker, struct turn *turn);
/* Returns whether a row's capture matches the reference of an owner, by their templates. */
bool questions_judge(struct folder_worker *worker, const struct turn *turn,
		     const struct turn *owner, float *score);
/* Sets is_near for each of the owners whose reference may match the capture. */
void questions_screen(struct folder_worker *worker, const struct turn *turn,
		      const struct turn *const *owners, size_t n, bool *is_near);

/* cross.c: compares a row's capture with the references of strangers. Any thread. */
void cross_turn(struct folder_worker *worker, const struct turn *turn);

/* tries.c */
/* Notes the facts of an answer from which the next step follows. Any thread. */
void tries_note(const struct side *side, const Biomatch__V1__CompareResponse *reply,
		struct result *out);
/* Sets the steps of one traveller's n rows. Returns how many of them the gate asks for. */
size_t tries_follow(const struct side *side, size_t at, const struct turn *tries, size_t n);

/* tally.c */
/* Counts a crossed pair. The caller holds the lock. */
void tally_crossed(const struct lot *lot, const struct turn *turn, const struct turn *stranger,
		   bool matches, bool is_mislabelled);
/* Counts the travellers after the last side, and hands the rows on. */
int tally_lot(struct lot *lot) BM_MUST_CHECK;
void tally_finish(struct evaluation *e);

#endif
