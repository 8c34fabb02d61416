/*
 * Whether a gallery that was measured is searched as strictly as was asked: strangers whom the
 * measurement has not seen are searched for, and those that somebody is found for are counted. The
 * script `serve` starts the daemon and measures.
 *
 *   strict TARGET PKI KEY PACK N STRANGERS FPIR
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "match/accuracy/accuracy.h"
#include "match/score/score.h"
#include "remote.h"
#include "set.h"

#define FIRST_STRANGER (UINT64_C(1) << 40)

int main(int argc, char **argv)
{
	struct set set = {.spread = SET_SPREAD};
	size_t strangers, found = 0;
	struct accuracy_rate rate;
	struct biomatch_client *client;
	struct remote remote;
	int64_t began;
	double target;

	if (argc != 8) {
		fprintf(stderr, "usage: see bench/serve\n");
		return 64;
	}
	must(score_init(NULL), "score");
	remote_init(&remote, argv[1], argv[2], argv[3], argv[4]);
	client = remote_dial(&remote);
	set.dim = remote.pack->dim;
	strangers = strtoul(argv[6], NULL, 10);
	target = strtod(argv[7], NULL);
	began = clock_monotonic_ns();
	for (size_t i = 0; i < strangers; i++) {
		Biomatch__V1__Template template;
		float face[CODE_MAX_DIM];
		struct arena arena;

		arena_init(&arena, 1 << 20);
		set_draw(&set, FIRST_STRANGER + i, face);
		remote_template(&remote, face, &arena, &template);
		found += remote_identify(client, "measured", "bench", 1, &template, &arena)
				 ->n_candidates > 0;
		arena_deinit(&arena);
	}
	rate = accuracy_exact_share(found, strangers);
	printf("somebody was found for %zu of %zu strangers among %s: %.2f %% (%.2f to %.2f), at "
	       "most %.2f %% were asked for; %.1f ms each\n",
	       found, strangers, argv[5], 100 * rate.rate, 100 * rate.low, 100 * rate.high,
	       100 * target,
	       (double)(clock_monotonic_ns() - began) / CLOCK_NS_PER_MS / (double)strangers);
	biomatch_client_close(client);
	remote_deinit(&remote);
	/* Only what chance does not explain is wrong. */
	return rate.low > target;
}
