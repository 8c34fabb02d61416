/* A row of the list, with what became of it. */
#ifndef CLI_EVALUATE_PAIR_H
#define CLI_EVALUATE_PAIR_H

#include <limits.h>

#include "base/sorter.h"
#include "cli/core/roster.h"
#include "side.h"
#include "words.h"

/* Two cells behind those of the list: the references of a matched stranger and of a suspect. */
#define PAIR_STRANGER CSV_MAX_WANTED
#define PAIR_SUSPECT  (CSV_MAX_WANTED + 1)
#define PAIR_CELLS    (CSV_MAX_WANTED + 2)
#define PAIR_REASON   48

struct result {
	Biomatch__V1__Decision decision;
	Biomatch__V1__ScoreBand band; /* 0 if nothing was compared */
	char stop[PAIR_REASON];       /* "" for a match */
	float score, threshold;
	bool was_sent;                      /* the capture, which needs a usable reference */
	uint32_t strangers;                 /* whom the capture matched */
	uint64_t stranger_row, suspect_row; /* the first of each, or 0 */
};

struct pair {
	uint64_t row;
	uint64_t person, transaction; /* checksums; the latter is 0 for a traveller's only row */
	int age, reference_days;      /* at the capture; -1 if the list does not say */
	unsigned n_frames;
	enum word former;
	bool is_impostor;
	char fault[PAIR_REASON], message[256]; /* why the row is skipped; "" if it is played */
	struct result results[SIDES];
	const char *cells[PAIR_CELLS]; /* by enum roster_column; must be the last field */
};

static inline size_t pair_frame_cell(size_t frame)
{
	return frame ? ROSTER_FRAME_2 + frame - 1 : ROSTER_FILE;
}

static inline bool result_passes(const struct result *result)
{
	return result->decision == BIOMATCH__V1__DECISION__DECISION_MATCH;
}

/* Returns "MATCH", "NO_MATCH", or the reason of a referral. */
static inline const char *result_name(const struct result *result)
{
	return *result->stop ? result->stop : "MATCH";
}

/* Only the first fault of a row is kept. */
void pair_skip(struct pair *pair, const char *fault, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Reads the picture that a cell names. If that fails, it skips the row and returns false. */
bool pair_read_file(struct pair *pair, const char *folder, size_t cell, struct probe *out);

int pair_sort_by_person(struct sorter *sorter, const struct pair *pair) BM_MUST_CHECK;
int pair_sort_by_row(struct sorter *sorter, const struct pair *pair) BM_MUST_CHECK;
/* Reads a sorter's value. The cells point into that value. */
void pair_unpack(struct bytes value, struct pair *out);
/* The same with a copy in the arena. Returns NULL without memory. */
struct pair *pair_copy(struct bytes value, struct arena *arena);

#endif
