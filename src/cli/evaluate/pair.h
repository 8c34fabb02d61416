/* A row of the list, with what became of it. */
#ifndef CLI_EVALUATE_PAIR_H
#define CLI_EVALUATE_PAIR_H

#include <limits.h>

#include "base/sorter.h"
#include "cli/core/roster.h"
#include "side.h"
#include "words.h"

/* How a match with another row's reference is taken. */
enum crossing {
	CROSSING_STRANGER,
	CROSSING_MISLABELLED, /* so close that a subject is probably wrong; it is a stranger's, too
			       */
	CROSSING_SUSPECT,     /* as close, and a row has no subject; it is left out */
	CROSSINGS
};

/* Behind the cells of the list is the matched reference of each kind of crossing. */
#define PAIR_CROSSED CSV_MAX_WANTED
#define PAIR_CELLS   (CSV_MAX_WANTED + CROSSINGS)
#define PAIR_REASON  48

struct result {
	Biomatch__V1__Decision decision; /* 0 after an error */
	Biomatch__V1__ScoreBand band;    /* 0 if nothing was compared */
	char stop[PAIR_REASON];          /* "" for a match */
	float score, threshold;
	unsigned sent;                    /* times that the daemon has read the capture */
	uint32_t strangers;               /* whom the capture matched */
	uint64_t crossed_rows[CROSSINGS]; /* the first of each kind, or 0 */
	bool is_mislabelled;              /* probably */

	/* The facts for the next step. */
	Biomatch__V1__Reason reason;
	Biomatch__V1__HintKind hint;
	bool is_error, uses_attempt, is_clear_attack, has_bad_chip, has_case;

	Biomatch__V1__Step step;     /* 0 if the gate does not ask for this try */
	char traveller[PAIR_REASON]; /* result_name of the traveller's last try at the gate */
};

struct pair {
	uint64_t row;
	uint64_t person, transaction; /* checksums; the latter is 0 for a traveller's only row */
	int age, reference_days;      /* at the capture; -1 if the list does not say */
	unsigned n_frames;
	enum word former;
	bool is_impostor;
	bool former_differs; /* with this row, only one of the systems lets the traveller through */
	char fault[PAIR_REASON], message[256]; /* why the row is skipped; fault is "" if not */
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

/* Returns "MATCH", "NO_MATCH", or the reason of a referral or an error. */
static inline const char *result_name(const struct result *result)
{
	return *result->stop ? result->stop : "MATCH";
}

static inline bool result_ends_through(const struct result *result)
{
	return !strcmp(result->traveller, "MATCH");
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
