/* The state of `biomatch duplicates`. duplicates.c searches, and duplicates_report.c prints. */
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

/* Groups and prints the pairs, and writes their pictures on request. Returns an exit code. */
int twins_print(struct duplicates *all) BM_MUST_CHECK;
void twins_free(struct duplicates *all);

#endif
