/*
 * nation_fill GALLERY N EXPIRES_MS [portraits]: enrols drawn people into the store of bench/nation.
 * bench/bench.mk also builds it from the sources of a released commit, for an older store.
 */
#include <stdio.h>
#include <stdlib.h>

#include "match/score/score.h"
#include "nation.h"

/* The most that the daemon keeps. The store encrypts a portrait, and never looks at it. */
#define PORTRAIT_BYTES 24400

int main(int argc, char **argv)
{
	static uint8_t portrait[PORTRAIT_BYTES];

	if (argc != 4 && argc != 5) {
		fprintf(stderr, "usage: nation_fill GALLERY N EXPIRES_MS [portraits]\n");
		return 64;
	}
	must(score_init(NULL), "score");
	for (size_t i = 0; i < sizeof(portrait); i++)
		portrait[i] = (uint8_t)lrand48();
	nation_fill(argv[1], strtoull(argv[2], NULL, 10), strtoll(argv[3], NULL, 10),
		    (struct bytes){portrait, argc == 5 ? sizeof(portrait) : 0});
	return 0;
}
