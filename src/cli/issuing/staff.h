/* One run of `cert officers`. Functions that return an int return an exit code. */
#ifndef CLI_ISSUING_STAFF_H
#define CLI_ISSUING_STAFF_H

#include "issuing.h"

/* A row of the list. */
struct staff_row {
	size_t number; /* as a spreadsheet shows it */
	struct cert_person person;
	char site[64];            /* empty if the list names none */
	char uri[POLICY_URI_LEN]; /* empty until the officer has a certificate */
	char fault[768];          /* why the row is skipped; empty for a good row */
};

struct staff {
	struct issuing run;
	const char *class;
	unsigned senior_rank;
	struct staff_row *rows;
	size_t n;
	json_t *kept, *others; /* arrays of certified officers: in the list, and not in it */
	/* The class's names and numbers that were ever certified; true while one is valid. */
	json_t *taken;
};

/* staff_list.c */
int staff_read_list(struct staff *staff) BM_MUST_CHECK;
/* Only the first fault of a row is kept. */
void staff_refuse(struct staff_row *row, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* staff_files.c */
/* Returns FOLDER/SITE/CLASS/NUMBER with a suffix. */
const char *staff_path(const struct staff *staff, const char *uri, const char *suffix,
		       char out[PATH_MAX]);
/* Makes and records a key and its certificate. It replaces the endpoint's files in the folder. */
int staff_issue(struct staff *staff, const struct staff_row *row) BM_MUST_CHECK;

#endif
