/*
 * The one reader of lists of people, for the import, expect and evaluate: their columns, the checks
 * of each row, and the lines of the summary that say how a list was understood.
 */
#ifndef CLI_ROSTER_H
#define CLI_ROSTER_H

#include "base/text/csv.h"
#include "cli/cli.h"

/* A day begins so much earlier in the easternmost time zone than in UTC. */
#define ROSTER_ZONE_S (14 * 3600)

enum roster_column {
	ROSTER_SUBJECT,
	ROSTER_FILE,
	ROSTER_CAPTURED,
	ROSTER_TYPE,
	ROSTER_SITE,
	ROSTER_EXPIRES,
	ROSTER_COLUMNS,
	/* In a list of pairs, ROSTER_FILE is the capture. Its unknown columns follow these. */
	ROSTER_REFERENCE = ROSTER_COLUMNS,
	ROSTER_FRAME_2,
	ROSTER_FRAME_5 = ROSTER_FRAME_2 + 3,
	ROSTER_ISSUED,
	ROSTER_BORN,
	ROSTER_AGE,
	ROSTER_FORMER,
	ROSTER_IMPOSTOR,
	ROSTER_SAME,
	ROSTER_TRANSACTION,
	ROSTER_PAIR_COLUMNS
};

/* A list has only subjects, or their pictures, or captures with their references. */
enum roster_kind { ROSTER_OF_SUBJECTS, ROSTER_OF_PICTURES, ROSTER_OF_PAIRS };

enum roster_fault {
	ROSTER_GOOD,
	ROSTER_ROW_INVALID, /* its cells cannot be trusted, and it has no subject */
	ROSTER_SUBJECT_MISSING,
	ROSTER_SUBJECT_INVALID,
	ROSTER_DATE_INVALID,
	ROSTER_DATE_AMBIGUOUS,
};

struct roster_row {
	size_t number;
	const struct csv_row *cells;
	/* As written, and in plain spelling, except for the file; "" for none. */
	const char *written[CSV_MAX_WANTED], *plain[CSV_MAX_WANTED];
	bool dated;
	int64_t captured_s, issued_s, born_s;
	int64_t expires_s;       /* 0 if the row sets no expiry */
	enum roster_fault fault; /* the first */
	char message[256];
};

struct roster;

/*
 * Opens a list as --column, --dates and --encoding describe it. Prints what is wrong, and returns
 * an exit code. *out must be closed after a failure, too.
 */
int roster_open(const struct cli *cli, const char *path, enum roster_kind kind,
		struct roster **out) BM_MUST_CHECK;
void roster_close(struct roster *roster);
/* At least one. */
size_t roster_rows(const struct roster *roster);
/* Returns a column's heading as the list has it, or NULL if the list lacks the column. */
const char *roster_heading(const struct roster *roster, size_t column);
/* Returns our name for a column that the list has, as in "subject". */
const char *roster_name(const struct roster *roster, size_t column);
/* Whether --column has given one of our columns a heading, or has turned it off. */
bool roster_is_chosen(const struct roster *roster, size_t column);
bool roster_has_expiry(const struct roster *roster);
/* Whether the subjects have a vague heading, and another column may have them instead. */
bool roster_has_rival(const struct roster *roster);
/* Visits every row, whose texts last until visit returns. Returns the error of visit, or BM_EIO. */
int roster_each(struct roster *roster, int (*visit)(void *ctx, const struct roster_row *row),
		void *ctx) BM_MUST_CHECK;
/* The name of a fault in reports: "SUBJECT_INVALID". */
const char *roster_reason(enum roster_fault fault);
/* Prints how the list was understood. */
void roster_print(const struct roster *roster);

#endif
