/* What an import prints, and its exit code. */
#ifndef CLI_IMPORT_SUMMARY_H
#define CLI_IMPORT_SUMMARY_H

#include "people.h"

struct summary {
	const struct folder *folder;
	struct people *people;
	size_t counts[OUTCOMES], dated[DATED_SOURCES];
	size_t skipped;            /* those that exist and were not sent */
	size_t named;              /* items with a reason, other than ITEM_ERASED */
	size_t erased, returned;   /* items that were erased earlier; those of them that are new */
	size_t printed, unprinted; /* lines about items */
	size_t warnings, superseded, expired;
	struct folder_tally tally;
};

/* Counts an item, and prints a line if it needs attention. Under the folder's lock. */
void summary_add(struct summary *summary, const struct item *item);
/* Ends those lines. */
void summary_end_items(const struct summary *summary);
/* report is its path; "" for none. */
void summary_print(const struct summary *summary, const char *report);
/* Says what was stored under each name of several people. Returns an exit code. */
int summary_print_mixed(const struct summary *summary) BM_MUST_CHECK;
int summary_print_json(const struct summary *summary, const char *report) BM_MUST_CHECK;
int summary_exit(const struct summary *summary);

#endif
