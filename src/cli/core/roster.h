/*
 * The one reader of lists of people, for the import and for expect: their columns, the checks of
 * each row, and the lines of the summary that say how a list was understood.
 */
#ifndef CLI_ROSTER_H
#define CLI_ROSTER_H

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
	ROSTER_COLUMNS
};

/* A list has only subjects, or all columns. */
enum roster_kind { ROSTER_OF_SUBJECTS, ROSTER_OF_PICTURES };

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
	/* As written, and in plain spelling, except for the file; "" for none. */
	const char *written[ROSTER_COLUMNS], *plain[ROSTER_COLUMNS];
	bool dated;
	int64_t captured_s;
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
