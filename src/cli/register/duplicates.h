/*
 * The state of `biomatch duplicates`. duplicates.c searches, duplicates_cases.c opens cases, and
 * duplicates_report.c prints.
 */
#ifndef CLI_DUPLICATES_H
#define CLI_DUPLICATES_H

#include <stdio.h>

#include "cli/cli.h"

#define TOKEN_LEN 32

/* Two encounters that look alike. */
struct twins {
	char *subject[2], *encounter[2];
	int band;
	size_t group; /* from 1 on: subjects that hang together by their pairs */
	/* With --open-cases. The pairs of the same two subjects share these. */
	Biomatch__V1__PairState state;
	char *case_id; /* NULL for none */
};

struct duplicates {
	struct cli *cli;
	struct twins *pairs;
	size_t n, room, groups;
	char token[TOKEN_LEN]; /* where the next page begins */
	bool is_done;
	uint64_t searched, pages; /* pages of this run alone */
	int64_t told_ns;
	FILE *journal; /* NULL without --resume */
};

/* The next four return an exit code. This one groups and sorts the pairs, and drops repeated ones.
 */
int twins_sort(struct duplicates *all) BM_MUST_CHECK;
/* Finds out before the search whether the service would open cases. */
int twins_check_cases(struct duplicates *all) BM_MUST_CHECK;
/* Opens the cases of sorted pairs, and reports the sums. *has_more says that pairs are left. */
int twins_open_cases(struct duplicates *all, bool *has_more) BM_MUST_CHECK;
/* Prints sorted pairs, and writes their pictures on request. */
int twins_print(struct duplicates *all) BM_MUST_CHECK;
void twins_free(struct duplicates *all);

#endif
