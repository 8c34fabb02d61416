/*
 * duplicates --open-cases. Only the service knows the scores, so it ranks the pairs: each call gets
 * the best ones so far, and as many further ones as fit.
 */
#include <stdio.h>
#include <stdlib.h>

#include "cli/command.h"
#include "cli/core/folder.h"
#include "duplicates.h"

#define PAIR(name) BIOMATCH__V1__PAIR_STATE__PAIR_STATE_##name
/* The pairs of one call. --open-cases allows half as many, so each call gets on. */
#define TWINS_RANKED 1000

struct twins_ranking {
	struct twins *pairs[TWINS_RANKED], *best[TWINS_RANKED];
	size_t n;
	Biomatch__V1__DuplicatePair messages[TWINS_RANKED], *list[TWINS_RANKED];
	Biomatch__V1__Candidate others[TWINS_RANKED];
};

static const struct method twins_rank_method = {WIRE_RPC(MatchingService, RankDuplicates)};

static int twins_ask_rank(struct cli *cli, Biomatch__V1__DuplicatePair **pairs, size_t n,
			  ProtobufCMessage **reply)
{
	Biomatch__V1__RankDuplicatesRequest request = BIOMATCH__V1__RANK_DUPLICATES_REQUEST__INIT;

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.gallery = cli->options.args[0];
	request.pairs = pairs;
	request.n_pairs = n;
	arena_reset(&cli->arena);
	return cli_call(cli, &twins_rank_method, &request.base, reply);
}

int twins_check_cases(struct duplicates *all)
{
	ProtobufCMessage *reply;

	return twins_ask_rank(all->cli, NULL, 0, &reply);
}

/* Sets the states of the ranking's pairs, and leaves only the best ones in it, in their order. */
static int twins_rank(struct cli *cli, struct twins_ranking *ranking)
{
	const Biomatch__V1__RankDuplicatesResponse *ranked;
	ProtobufCMessage *reply;
	size_t n = 0;
	int result;

	for (size_t i = 0; i < ranking->n; i++) {
		biomatch__v1__duplicate_pair__init(&ranking->messages[i]);
		biomatch__v1__candidate__init(&ranking->others[i]);
		ranking->messages[i].subject_id = ranking->pairs[i]->subject[0];
		ranking->messages[i].duplicate = &ranking->others[i];
		ranking->others[i].subject_id = ranking->pairs[i]->subject[1];
		ranking->list[i] = &ranking->messages[i];
	}
	result = twins_ask_rank(cli, ranking->list, ranking->n, &reply);
	if (result)
		return result;
	ranked = WIRE_AS(RankDuplicatesResponse, reply);
	for (size_t i = 0; i < ranking->n && i < ranked->n_states; i++)
		ranking->pairs[i]->state = ranked->states[i];
	for (size_t i = 0; i < ranked->n_best && n < cli->options.open_cases; i++) {
		if (ranked->best[i] < ranking->n)
			ranking->best[n++] = ranking->pairs[ranked->best[i]];
	}
	for (ranking->n = 0; ranking->n < n; ranking->n++)
		ranking->pairs[ranking->n] = ranking->best[ranking->n];
	return EXIT_DONE;
}

/* Two subjects with several encounters can be in several pairs, which follow each other. */
static bool twins_repeats_subjects(const struct duplicates *all, size_t i)
{
	return i && !strcmp(all->pairs[i].subject[0], all->pairs[i - 1].subject[0]) &&
	       !strcmp(all->pairs[i].subject[1], all->pairs[i - 1].subject[1]);
}

static int twins_find_best(struct duplicates *all, struct twins_ranking *ranking)
{
	int result = EXIT_DONE;

	for (size_t i = 0; !result && i < all->n; i++) {
		if (!twins_repeats_subjects(all, i))
			ranking->pairs[ranking->n++] = &all->pairs[i];
		if (ranking->n == TWINS_RANKED || i + 1 == all->n)
			result = folder_interrupted() ? EXIT_INTERRUPTED
						      : twins_rank(all->cli, ranking);
	}
	return result;
}

static int twins_open_case(struct cli *cli, struct twins *pair)
{
	static const struct method method = {WIRE_RPC(MatchingService, OpenDuplicateCase),
					     .missing_is_no = true};
	Biomatch__V1__OpenDuplicateCaseRequest request =
		BIOMATCH__V1__OPEN_DUPLICATE_CASE_REQUEST__INIT;
	const Biomatch__V1__OpenDuplicateCaseResponse *opened;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result = cli_request_id(cli, id, &request.request_id);

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.gallery = cli->options.args[0];
	request.subject_id = pair->subject[0];
	request.other_id = pair->subject[1];
	arena_reset(&cli->arena);
	if (!result)
		result = cli_call(cli, &method, &request.base, &reply);
	if (result)
		return result;
	opened = WIRE_AS(OpenDuplicateCaseResponse, reply);
	pair->state = opened->state;
	if (!*opened->case_id)
		return EXIT_DONE;
	pair->case_id = strdup(opened->case_id);
	return pair->case_id ? EXIT_DONE : cli_fail_file(cli, "keep the cases", BM_ENOMEM);
}

/* Counts the pairs of subjects by their states, and gives their further pairs the same state and
 * case. */
static int twins_count_states(struct duplicates *all, size_t counts[PAIR(NOT_ALIKE) + 1])
{
	for (size_t i = 0; i < all->n; i++) {
		struct twins *pair = &all->pairs[i];

		if (!twins_repeats_subjects(all, i)) {
			counts[(unsigned)pair->state <= PAIR(NOT_ALIKE) ? pair->state : 0]++;
			continue;
		}
		pair->state = pair[-1].state;
		if (pair[-1].case_id && !(pair->case_id = strdup(pair[-1].case_id)))
			return cli_fail_file(all->cli, "keep the cases", BM_ENOMEM);
	}
	return EXIT_DONE;
}

static void twins_report(const struct options *o, const size_t *counts)
{
	static const char *const texts[] = {
		[PAIR(NEEDS_CASE)] = "left for a later run",
		[PAIR(WAITING)] = "with a case that waits",
		[PAIR(DECIDED)] = "decided before",
		[PAIR(NO_PICTURE)] = "without both pictures, which officers cannot compare",
		[PAIR(NOT_ALIKE)] = "no longer alike, erased or merged",
	};
	const size_t opened = counts[PAIR(OPENED)];

	fprintf(stderr, "%zu case%s %sopened\n", opened, opened == 1 ? "" : "s",
		o->dry_run ? "would be " : "");
	for (size_t state = 0; state < sizeof(texts) / sizeof(*texts); state++) {
		if (texts[state] && counts[state])
			fprintf(stderr, "%zu pair%s %s\n", counts[state],
				counts[state] == 1 ? "" : "s", texts[state]);
	}
}

int twins_open_cases(struct duplicates *all, bool *has_more)
{
	struct cli *cli = all->cli;
	struct twins_ranking *ranking = calloc(1, sizeof(*ranking));
	size_t counts[PAIR(NOT_ALIKE) + 1] = {0};
	int result, uncounted;

	if (!ranking)
		return cli_fail_file(cli, "rank the pairs", BM_ENOMEM);
	result = twins_find_best(all, ranking);
	/* One after the other, so that the queue has them in this order. */
	for (size_t i = 0; !result && i < ranking->n; i++) {
		if (cli->options.dry_run)
			ranking->pairs[i]->state = PAIR(OPENED);
		else
			result = folder_interrupted() ? EXIT_INTERRUPTED
						      : twins_open_case(cli, ranking->pairs[i]);
	}
	free(ranking);
	uncounted = twins_count_states(all, counts);
	twins_report(&cli->options, counts);
	if (result || uncounted)
		return result ?: uncounted;
	if (counts[PAIR(NO_PICTURE)] &&
	    !(counts[PAIR(OPENED)] + counts[PAIR(WAITING)] + counts[PAIR(DECIDED)]))
		return cli_fail(
			cli, EXIT_REFER,
			&(struct failure){.message = "no pair has both pictures on file, so "
						     "officers would see no faces",
					  .hint = "give the purpose of the import `keep_image: "
						  "portrait`, and import the pictures again"});
	*has_more = counts[PAIR(NEEDS_CASE)] || (cli->options.dry_run && counts[PAIR(OPENED)]);
	if (*has_more && all->journal)
		fputs("biomatch: the file of --resume stays, so the next command opens cases "
		      "without a new search\n",
		      stderr);
	return EXIT_DONE;
}
