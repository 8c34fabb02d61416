/*
 * `biomatch evaluate` (docs/import.md#evaluate-your-own-traffic). The rows of a list are sorted by
 * person (pairs.c) and cut into lots (lot.c). A new private daemon plays each lot (play.c). Each
 * traveller's results are followed as by a gate (tries.c), counted (tally.c), and sorted back into
 * the list's order (rows.c). So memory does not grow with the list.
 *
 * Thread: the main one, unless a function says otherwise.
 * Errors: a function that returns an exit code has printed why. Others return BM_E*.
 */
#ifndef CLI_EVALUATE_EVALUATION_H
#define CLI_EVALUATE_EVALUATION_H

#include "cli/report/funnel.h"
#include "pair.h"
#include "side.h"

#define EVALUATION_COLUMNS 12
/* A column shows its most frequent values. All other values form one more group. */
#define COLUMN_GROUPS 40
/* The page and the JSON have the first rows of each listing. The CSV file has all rows. */
#define LISTING_ROWS 200
/* The chart of scores has this many steps, from MARGIN_BELOW steps below the threshold. */
#define MARGIN_STEPS 24
#define MARGIN_BELOW 10
#define MARGIN_STEP  0.05

/* What one side has done with all rows, or with those of a group. */
struct counts {
	struct funnel funnel;
	struct rates_cell rates;  /* a genuine trial is a traveller, and an error is a stop */
	uint64_t crossed, visits; /* crossed pairs, and the sum of their persons' rows */
	uint64_t cases, impostors, impostors_through;
	uint64_t impostors_later; /* stopped, but a further try in the list matches */
	uint64_t out_of_tries; /* stopped, because the list lacks the try that the gate asks for */
	uint64_t tries;        /* that the gate asks for */
	uint64_t captures;     /* that were sent */
	double busy_ms;        /* the daemon's processor time for these; only for all rows */
};

struct group {
	char key[128]; /* the value without letter case */
	struct counts of[SIDES];
};

/* A column by whose values the results are shown. */
struct column {
	const char *heading;
	size_t cell;
	bool is_asked;
	json_t *values; /* while the list is read: the key of each value, to [count, spelling] */
	size_t numbers, texts;
	double least, most, band; /* band is the width of a group of numbers, or 0 */
	struct group *groups;
	size_t n;
};

enum listing_kind {
	LISTING_FORMER,
	LISTING_SECOND,
	LISTING_IMPOSTORS,
	LISTING_STRANGERS,
	LISTING_MISLABELLED,
	LISTING_SUSPECTS,
	LISTING_STOPPED,
	LISTING_SKIPPED,
	LISTINGS
};

struct listing {
	struct pair *rows[LISTING_ROWS];
	size_t n;
	uint64_t all;
};

/* People, by whether the other system or side lets them through, and then whether the first side
 * does. */
struct agreement {
	uint64_t travellers[2][2], impostors[2][2];
};

struct evaluation {
	struct cli *cli;
	struct roster *roster;
	char folder[PATH_MAX], page[PATH_MAX], table[PATH_MAX]; /* absolute */
	struct side sides[SIDES];
	size_t n_sides;
	struct column columns[CSV_MAX_WANTED];
	size_t n_columns;
	struct sorter *waiting, *done; /* by person, and by row */
	uint64_t n_waiting, played;
	uint64_t unlabelled;  /* rows that wait, and do not say whether they show an impostor */
	char assumption[400]; /* what is assumed about these rows; "" if nothing has to be said */
	uint64_t answered;    /* the played rows without an error */

	struct counts all[SIDES];
	struct counts sound[SIDES];  /* the same without what is probably mislabelled */
	uint64_t mislabelled[SIDES]; /* rows */
	uint64_t suspects[SIDES];    /* crossed pairs that are taken for one person */
	uint64_t margins[MARGIN_STEPS];
	uint64_t unnamed, undated, ageless, unsent_frames, unplaced, unknown_former; /* rows */
	char unknown_word[64];
	uint64_t people; /* whose reference could be enrolled */
	struct agreement former, second;
	struct listing listings[LISTINGS];
	struct arena arena; /* the rows of the listings */
};

/* pairs.c: reads the list into `waiting`, and its bad rows into `done`. */
int pairs_read(struct evaluation *e) BM_MUST_CHECK;

/* columns.c */
/* Finds the columns of --by, or else all that may be worth showing. Returns an exit code. */
int columns_choose(struct evaluation *e) BM_MUST_CHECK;
int columns_survey(struct evaluation *e, const struct pair *pair) BM_MUST_CHECK;
/* Makes the groups after the last row, and leaves at most EVALUATION_COLUMNS columns. */
int columns_settle(struct evaluation *e) BM_MUST_CHECK;
struct group *column_find(const struct column *column, const struct pair *pair);
void columns_free(struct evaluation *e);

/* play.c: plays all rows that wait. Returns an exit code. */
int play_list(struct evaluation *e) BM_MUST_CHECK;

/* rows.c: writes the CSV file, and fills the listings. */
int rows_write(struct evaluation *e, FILE *out) BM_MUST_CHECK;

/* findings.c: what the terminal, the JSON and the page have in common. */
extern const struct listing_words {
	const char *key, *title, *text;
} listing_words[LISTINGS];
/* Returns the other row that a listed row has matched, or 0. Sets the cell of the reference. */
uint64_t listing_other_row(enum listing_kind kind, const struct pair *pair, size_t *cell);
struct rates_figure counts_stopped(const struct counts *counts);
struct rates_figure counts_strangers(const struct counts *counts);
/* Returns the mean time of a capture, and the cores that per_hour captures keep half busy. */
double counts_capture_ms(const struct counts *counts);
unsigned counts_cores(const struct counts *counts, unsigned per_hour);
/* Sets the assumption, once the list is read. */
void findings_assume(struct evaluation *e);
/* Returns an array of sentences on what this run does not show, or NULL without memory. */
json_t *findings_notes(const struct evaluation *e);

/* outcome.c and outcome_json.c. The latter returns NULL without memory. */
void outcome_print(const struct evaluation *e, const json_t *notes);
void outcome_print_listing(const struct evaluation *e, enum listing_kind kind);
json_t *outcome_json(const struct evaluation *e, json_t *notes);

/* sheet.c and sheet_rows.c: the page. */
void sheet_write(const struct evaluation *e, const json_t *notes, FILE *out);
void sheet_listing(const struct evaluation *e, enum listing_kind kind, FILE *out);

#endif
