/*
 * nation_fill GALLERY N EXPIRES_MS: enrols drawn people into the store of bench/nation.
 * bench/bench.mk also builds it from the sources of a released commit, for an older store.
 */
#include <stdio.h>
#include <stdlib.h>

#include "match/score/score.h"
#include "nation.h"

int main(int argc, char **argv)
{
	if (argc != 4) {
		fprintf(stderr, "usage: nation_fill GALLERY N EXPIRES_MS\n");
		return 64;
	}
	must(score_init(NULL), "score");
	nation_fill(argv[1], strtoull(argv[2], NULL, 10), strtoll(argv[3], NULL, 10));
	return 0;
}
