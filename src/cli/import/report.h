/*
 * The outcome of each item of an import, for people: it never decides what is sent. That of a list
 * is a list itself, written anew by each run. That of a folder has a JSON object a line, and each
 * run appends to it. Both name subjects, so only their owner may read them.
 */
#ifndef CLI_IMPORT_REPORT_H
#define CLI_IMPORT_REPORT_H

#include <limits.h>

#include "item.h"

struct report {
	FILE *file; /* NULL for a dry run without --report */
	bool is_list;
	bool is_former; /* version 0.1.0 began it */
	char path[PATH_MAX];
	bool has_expiry; /* the list has that column */
};

/* list is NULL for a folder without one. Prints what is wrong, and returns an exit code. */
int report_open(struct report *report, const struct cli *cli,
		const struct roster *list) BM_MUST_CHECK;
/* BM_EIO with errno, BM_ENOMEM. */
int report_add(const struct report *report, const struct item *item) BM_MUST_CHECK;
int report_flush(const struct report *report) BM_MUST_CHECK;
int report_close(struct report *report) BM_MUST_CHECK;

#endif
