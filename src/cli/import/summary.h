/* What an import prints, and its exit code. */
#ifndef CLI_IMPORT_SUMMARY_H
#define CLI_IMPORT_SUMMARY_H

#include "people.h"
#include "plan.h"

#define SUMMARY_FIRST_IDS 3

struct summary {
	const struct folder *folder;
	const struct plan *plan;
	struct people *people;
	size_t counts[OUTCOMES], dated[DATED_SOURCES];
	size_t skipped;            /* those that exist and were not sent */
	size_t named;              /* items with a reason, other than ITEM_ERASED */
	size_t erased, returned;   /* items that were erased earlier; those of them that are new */
	size_t printed, unprinted; /* lines about items */
	size_t warnings, superseded, expired, images_added;
	size_t need_dates; /* outdated items with the reason ITEM_UNDATED */
	size_t alike;      /* items whose picture or face another subject has */
	json_t *pairs;     /* the first of those; NULL for none */
	char first_ids[SUMMARY_FIRST_IDS][ID_RULE_ID_MAX + 1];
	size_t n_first_ids;
	struct folder_tally tally;
};

/* Counts an item, and prints a line if it needs attention. Under the folder's lock. */
void summary_add(struct summary *summary, const struct item *item);
void summary_close(struct summary *summary);
/* Ends those lines. */
void summary_end_items(const struct summary *summary);
/* report is its path; "" for none. */
void summary_print(const struct summary *summary, const char *report);
/* Says what was stored under each name of several people. Returns an exit code. */
int summary_print_mixed(const struct summary *summary) BM_MUST_CHECK;
int summary_print_json(const struct summary *summary, const char *report) BM_MUST_CHECK;
int summary_exit(const struct summary *summary);

#endif
