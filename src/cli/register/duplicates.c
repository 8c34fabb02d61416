/* duplicates: who is in a gallery under two names? */
#include "duplicates.h"

#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/command.h"
#include "cli/core/folder.h"
#include "cli/core/journal.h"

/* Tries of one page once the search is under way: their pauses add up to half a minute. */
#define PAGE_TRIES 8
/* The interval between progress lines, if standard error is not a terminal. */
#define PROGRESS_NS (10 * CLOCK_NS_PER_SEC)

static const struct method find_method = {WIRE_RPC(MatchingService, FindDuplicates)};

static int twins_copy(const char *text, char **out)
{
	*out = strdup(text);
	return *out ? 0 : BM_ENOMEM;
}

static int twins_make_room(struct duplicates *all)
{
	const size_t room = all->room ? 2 * all->room : 64;
	struct twins *larger;

	if (all->n < all->room)
		return 0;
	larger = reallocarray(all->pairs, room, sizeof(*larger));
	if (!larger)
		return BM_ENOMEM;
	all->pairs = larger;
	all->room = room;
	return 0;
}

static int twins_add(struct duplicates *all, json_t *pair)
{
	const char *subject[2], *encounter[2];
	struct twins *to;
	int error, first, band;

	if (json_unpack(pair, "[ssssi]", &subject[0], &encounter[0], &subject[1], &encounter[1],
			&band))
		return BM_EINVAL;
	error = twins_make_room(all);
	if (error)
		return error;
	to = &all->pairs[all->n++];
	*to = (struct twins){.band = band};
	/* A pair that comes again may come the other way round. */
	first = strcmp(subject[0], subject[1]) > 0;
	for (int side = 0; !error && side < 2; side++) {
		error = twins_copy(subject[side], &to->subject[side ^ first]);
		if (!error)
			error = twins_copy(encounter[side], &to->encounter[side ^ first]);
	}
	return error;
}

/* Each reference is compared with the later ones only, so the first ones are most of the work. */
static void twins_draw_progress(struct duplicates *all, uint64_t references)
{
	const bool is_terminal = isatty(STDERR_FILENO);
	const double left =
		all->searched < references ? 1 - (double)all->searched / (double)references : 0;

	if (!is_terminal && clock_monotonic_ns() - all->told_ns < PROGRESS_NS)
		return;
	all->told_ns = clock_monotonic_ns();
	fprintf(stderr, "%s%llu of %llu references searched", is_terminal ? "\r" : "",
		(unsigned long long)all->searched, (unsigned long long)references);
	/* The number of references before --first is unknown. */
	if (!all->cli->options.first)
		fprintf(stderr, ", %.1f %% of the work", 100 * (1 - left * left));
	fprintf(stderr, ", %zu pairs%s", all->n, is_terminal ? "" : "\n");
}

/* Returns a page as a step of the journal, or NULL if memory runs out. */
static json_t *twins_make_step(const Biomatch__V1__FindDuplicatesResponse *page)
{
	json_t *pairs = json_array(), *crowded = json_array();
	json_t *step = json_pack("{s:s,s:I,s:o,s:o}", "next", page->next_page_token, "searched",
				 (json_int_t)page->searched, "pairs", pairs, "crowded", crowded);
	bool ok = step;

	for (size_t i = 0; ok && i < page->n_pairs; i++) {
		const Biomatch__V1__DuplicatePair *pair = page->pairs[i];
		const Biomatch__V1__Candidate *other = pair->duplicate;

		ok = other && !json_array_append_new(
				      pairs, json_pack("[ssssi]", pair->subject_id,
						       pair->encounter_id, other->subject_id,
						       other->encounter_id, (int)other->band));
	}
	for (size_t i = 0; ok && i < page->n_more_than_listed; i++)
		ok = !json_array_append_new(crowded, json_string(page->more_than_listed[i]));
	if (!ok)
		json_decref(step);
	return ok ? step : NULL;
}

static int twins_take_step(void *ctx, const json_t *step)
{
	const char *next = json_string_value(json_object_get(step, "next"));
	struct duplicates *all = ctx;
	char clean[4 * 128 + 1];
	json_t *one;
	size_t i;

	if (!next || strlen(next) >= TOKEN_LEN)
		return BM_EINVAL;
	json_array_foreach(json_object_get(step, "pairs"), i, one)
	{
		const int error = twins_add(all, one);

		if (error)
			return error;
	}
	json_array_foreach(json_object_get(step, "crowded"), i, one)
	{
		text_clean(json_is_string(one) ? json_string_value(one) : "", clean, sizeof(clean));
		fprintf(stderr, "biomatch: %s looks like more subjects than are listed\n", clean);
	}
	all->searched += (uint64_t)json_integer_value(json_object_get(step, "searched"));
	strcpy(all->token, next);
	all->is_done = !*next;
	return 0;
}

/* A search that is under way outlasts a restart of the service. The last try reports its failure.
 */
static int twins_ask(struct duplicates *all, const ProtobufCMessage *request,
		     ProtobufCMessage **reply)
{
	struct cli *cli = all->cli;

	for (unsigned tries = 0; all->pages && tries + 1 < PAGE_TRIES && !folder_interrupted();
	     tries++) {
		struct folder_answer a = {0};

		a.error = biomatch_client_call(cli->client, find_method.path, request,
					       find_method.reply, cli->options.timeout_ms,
					       &cli->arena, reply, &a.status);
		if (!a.error && a.status.code == GRPC_OK)
			return EXIT_DONE;
		if (!a.error && !folder_worth_a_retry(&a))
			return cli_fail_status(cli, &find_method, &a.status);
		if (!tries)
			fputs("biomatch: the service does not answer; trying again for half a "
			      "minute\n",
			      stderr);
		folder_wait_before_retry(&a, tries);
	}
	return cli_call(cli, &find_method, request, reply);
}

static int twins_page(struct duplicates *all)
{
	Biomatch__V1__FindDuplicatesRequest request = BIOMATCH__V1__FIND_DUPLICATES_REQUEST__INIT;
	const Biomatch__V1__FindDuplicatesResponse *page;
	struct cli *cli = all->cli;
	ProtobufCMessage *reply;
	json_t *step;
	int error, result;

	request.purpose = (char *)cli->options.purpose;
	request.gallery = cli->options.args[0];
	request.page_token = all->token;
	result = twins_ask(all, &request.base, &reply);
	if (result)
		return result;
	page = WIRE_AS(FindDuplicatesResponse, reply);
	step = twins_make_step(page);
	error = step ? twins_take_step(all, step) : BM_ENOMEM;
	if (!error && all->journal)
		error = journal_add(all->journal, step);
	json_decref(step);
	if (error)
		return cli_fail_file(cli, "keep the pairs", error);
	all->pages++;
	twins_draw_progress(all, page->references);
	arena_reset(&cli->arena);
	return EXIT_DONE;
}

static int twins_open_journal(struct duplicates *all)
{
	const struct options *o = &all->cli->options;
	char work[512], message[PATH_MAX + 128];
	int error;

	snprintf(work, sizeof(work), "duplicates %.64s --purpose=%.64s --target=%.256s", o->args[0],
		 o->purpose, o->target);
	error = journal_open(o->resume, work, twins_take_step, all, &all->journal);
	if (error != BM_EINVAL && error != BM_EBUSY)
		return error ? cli_fail_file(all->cli, "use the file of --resume", error)
			     : EXIT_DONE;
	snprintf(message, sizeof(message), "%s %s", o->resume,
		 error == BM_EBUSY
			 ? "is in use by another search"
			 : "is not the progress of a search with this gallery, purpose and "
			   "target; name a new file");
	return cli_fail(all->cli, EXIT_LOCAL, &(struct failure){.message = message});
}

static int twins_search(struct duplicates *all)
{
	int result = EXIT_DONE;

	if (folder_catch_signal(SIGINT) || folder_catch_signal(SIGTERM))
		return cli_fail_file(all->cli, "start", BM_EINTERNAL);
	while (!result && !all->is_done)
		result = all->pages && folder_interrupted() ? EXIT_INTERRUPTED : twins_page(all);
	if (isatty(STDERR_FILENO))
		fputc('\n', stderr);
	if (result && all->journal)
		fputs("biomatch: the pairs found so far follow; repeat the command to go on\n",
		      stderr);
	else if (result && *all->token)
		fprintf(stderr, "biomatch: the pairs found so far follow; go on with --first=%s\n",
			all->token);
	return result;
}

/* The progress is kept until the pairs have been written. */
static int twins_remove_journal(struct cli *cli)
{
	if (fflush(stdout) || ferror(stdout))
		return cli_fail_file(cli, "print the pairs", BM_EIO);
	return unlink(cli->options.resume)
		       ? cli_fail_file(cli, "remove the file of --resume", BM_EIO)
		       : EXIT_DONE;
}

/* What was found is printed after any failure. Only a whole search has the best pairs. */
static int twins_conclude(struct duplicates *all, int result, bool *has_more)
{
	const int unsorted = twins_sort(all);
	int printed;

	if (unsorted)
		return unsorted;
	if (!result && all->cli->options.open_cases)
		result = twins_open_cases(all, has_more);
	printed = twins_print(all);
	return result ?: printed;
}

int run_duplicates(struct cli *cli)
{
	struct duplicates all = {.cli = cli, .told_ns = clock_monotonic_ns()};
	const unsigned long long set = cli->options.first_set, row = cli->options.first;
	int result = cli->options.open_cases ? twins_check_cases(&all) : EXIT_DONE;
	bool has_more = false;

	if (!result && cli->options.resume)
		result = twins_open_journal(&all);
	if (set)
		snprintf(all.token, sizeof(all.token), "%u.%llu", (unsigned)set, row);
	else if (row)
		snprintf(all.token, sizeof(all.token), "%llu", row);
	if (!result)
		result = twins_conclude(&all, twins_search(&all), &has_more);
	if (!result && cli->options.resume && !has_more)
		result = twins_remove_journal(cli);
	if (all.journal)
		fclose(all.journal);
	twins_free(&all);
	return result;
}
