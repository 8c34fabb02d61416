/* duplicates: who is in a gallery under two names? */
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/text/csv.h"
#include "base/text/spelling.h"
#include "command.h"
#include "folder.h"
#include "journal.h"

#define TOKEN_LEN 32
/* Tries of one page once the search is under way: their pauses add up to half a minute. */
#define PAGE_TRIES 8
/* The interval between progress lines, if standard error is not a terminal. */
#define PROGRESS_NS (10 * CLOCK_NS_PER_SEC)

static const struct method find_method = {"/biomatch.v1.MatchingService/FindDuplicates",
					  &biomatch__v1__find_duplicates_response__descriptor,
					  false};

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

static void twin_free(struct twins *pair)
{
	for (int side = 0; side < 2; side++) {
		free(pair->subject[side]);
		free(pair->encounter[side]);
	}
}

static void twins_free(struct duplicates *all)
{
	for (size_t i = 0; i < all->n; i++)
		twin_free(&all->pairs[i]);
	free(all->pairs);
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
	page = (const Biomatch__V1__FindDuplicatesResponse *)reply;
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

static int twins_by_name(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static size_t twins_find_name(char *const *names, size_t n, const char *name)
{
	char *const *at = bsearch(&name, names, n, sizeof(*names), twins_by_name);

	return (size_t)(at - names);
}

/* The subject that stands for the group; the way to it is shortened. */
static size_t twins_root(size_t *above, size_t i)
{
	while (above[i] != i) {
		above[i] = above[above[i]];
		i = above[i];
	}
	return i;
}

/* Each name once; the number of names. */
static size_t twins_list_names(const struct duplicates *all, char **names)
{
	size_t n = 0;

	for (size_t i = 0; i < all->n; i++) {
		names[2 * i] = all->pairs[i].subject[0];
		names[2 * i + 1] = all->pairs[i].subject[1];
	}
	qsort(names, 2 * all->n, sizeof(*names), twins_by_name);
	for (size_t i = 0; i < 2 * all->n; i++) {
		if (!n || strcmp(names[n - 1], names[i]) != 0)
			names[n++] = names[i];
	}
	return n;
}

/* Groups are numbered in the order in which their first pairs were found. */
static int twins_group(struct duplicates *all)
{
	char **names = calloc(2 * all->n + 1, sizeof(*names));
	size_t *above = calloc(2 * all->n + 1, sizeof(*above));
	size_t *group = calloc(2 * all->n + 1, sizeof(*group));
	bool ok = names && above && group;
	size_t n = ok ? twins_list_names(all, names) : 0;

	for (size_t i = 0; i < n; i++)
		above[i] = i;
	for (size_t i = 0; ok && i < all->n; i++) {
		size_t a = twins_find_name(names, n, all->pairs[i].subject[0]);
		size_t b = twins_find_name(names, n, all->pairs[i].subject[1]);

		above[twins_root(above, a)] = twins_root(above, b);
	}
	for (size_t i = 0; ok && i < all->n; i++) {
		size_t a = twins_find_name(names, n, all->pairs[i].subject[0]);
		size_t *of = &group[twins_root(above, a)];

		if (!*of)
			*of = ++all->groups;
		all->pairs[i].group = *of;
	}
	free(group);
	free(above);
	free(names);
	return ok ? 0 : BM_ENOMEM;
}

static int twins_by_group(const void *a, const void *b)
{
	const struct twins *x = a, *y = b;
	int order = (x->group > y->group) - (x->group < y->group);

	for (int side = 0; !order && side < 2; side++)
		order = strcmp(x->subject[side], y->subject[side]);
	for (int side = 0; !order && side < 2; side++)
		order = strcmp(x->encounter[side], y->encounter[side]);
	return order;
}

static void twins_print_field(const char *text)
{
	char id[TEXT_ID_LEN];

	csv_write_text(stdout, text_id(text, id), ',');
}

/* Scripts do not expect a byte order mark, so there is one only where Excel needs it. */
static void twins_print_header(const struct duplicates *all)
{
	bool ascii = true;

	for (size_t i = 0; ascii && i < 2 * all->n; i++)
		ascii = spelling_is_ascii(all->pairs[i / 2].subject[i % 2]) &&
			spelling_is_ascii(all->pairs[i / 2].encounter[i % 2]);
	printf("%sgroup,subject,encounter,other_subject,other_encounter,band\n",
	       ascii ? "" : CSV_BYTE_ORDER_MARK);
}

static const char *twins_band(const struct twins *pair)
{
	return enum_text(&biomatch__v1__score_band__descriptor, pair->band, "SCORE_BAND_");
}

static int twins_print_json(const struct twins *pair)
{
	json_t *line = json_pack("{s:I,s:o,s:o,s:o,s:o,s:s}", "group", (json_int_t)pair->group,
				 "subject_id", text_json(pair->subject[0]), "encounter_id",
				 text_json(pair->encounter[0]), "other_subject_id",
				 text_json(pair->subject[1]), "other_encounter_id",
				 text_json(pair->encounter[1]), "band", twins_band(pair));

	if (!line)
		return BM_ENOMEM;
	json_dumpf(line, stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
	json_decref(line);
	putchar('\n');
	return 0;
}

static int twins_print_pair(const struct cli *cli, const struct twins *pair)
{
	if (cli->options.json)
		return twins_print_json(pair);
	printf("%zu,", pair->group);
	for (int side = 0; side < 2; side++) {
		twins_print_field(pair->subject[side]);
		twins_print_field(pair->encounter[side]);
	}
	printf("%s\n", twins_band(pair));
	return 0;
}

/* The pictures that are kept, side by side: 12-1 and 12-2 for the pair on the 12th line. */
static int twins_write_pictures(struct cli *cli, const struct twins *pair, size_t line)
{
	Biomatch__V1__GetImageRequest request = BIOMATCH__V1__GET_IMAGE_REQUEST__INIT;
	const Biomatch__V1__GetImageResponse *image;
	struct biomatch_status status;
	ProtobufCMessage *reply;
	char path[PATH_MAX];
	int error = 0;

	request.purpose = (char *)cli->options.purpose;
	request.gallery = cli->options.args[0];
	for (int side = 0; !error && side < 2; side++) {
		request.subject_id = pair->subject[side];
		request.encounter_id = pair->encounter[side];
		error = biomatch_client_call(cli->client, subject_image_method.path, &request.base,
					     subject_image_method.reply, cli->options.timeout_ms,
					     &cli->arena, &reply, &status);
		if (error || status.code == GRPC_NOT_FOUND)
			continue;
		if (status.code != GRPC_OK)
			return cli_fail_status(cli, &subject_image_method, &status);
		image = (const Biomatch__V1__GetImageResponse *)reply;
		snprintf(path, sizeof(path), "%s/%zu-%d", cli->options.output, line, side + 1);
		error = file_write_new(path, image->data.data, image->data.len, 0600);
		arena_reset(&cli->arena);
	}
	return error ? cli_fail_file(cli, "write the pictures", error) : EXIT_DONE;
}

static bool twins_are_equal(const struct twins *a, const struct twins *b)
{
	return !twins_by_group(a, b);
}

/* A pair may have come twice, where the service moved its references meanwhile. */
static void twins_drop_repeated(struct duplicates *all)
{
	size_t n = 0;

	for (size_t i = 0; i < all->n; i++) {
		struct twins repeated = all->pairs[i];

		if (n && twins_are_equal(&all->pairs[n - 1], &repeated)) {
			twin_free(&repeated);
			continue;
		}
		all->pairs[n++] = repeated;
	}
	all->n = n;
}

static int twins_print(struct duplicates *all)
{
	struct cli *cli = all->cli;
	int error = twins_group(all), result = EXIT_DONE;

	if (!error && all->n)
		qsort(all->pairs, all->n, sizeof(*all->pairs), twins_by_group);
	twins_drop_repeated(all);
	if (!error && !cli->options.json)
		twins_print_header(all);
	for (size_t i = 0; !error && i < all->n; i++)
		error = twins_print_pair(cli, &all->pairs[i]);
	if (error)
		return cli_fail_file(cli, "print the pairs", error);
	for (size_t i = 0; cli->options.output && !result && i < all->n; i++)
		result = twins_write_pictures(cli, &all->pairs[i], i + 1);
	return result;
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

int run_duplicates(struct cli *cli)
{
	struct duplicates all = {.cli = cli, .told_ns = clock_monotonic_ns()};
	const unsigned long long set = cli->options.first_set, row = cli->options.first;
	int result = cli->options.resume ? twins_open_journal(&all) : EXIT_DONE, printed;

	if (set)
		snprintf(all.token, sizeof(all.token), "%u.%llu", (unsigned)set, row);
	else if (row)
		snprintf(all.token, sizeof(all.token), "%llu", row);
	if (!result) {
		result = twins_search(&all);
		printed = twins_print(&all);
		result = result ? result : printed;
	}
	if (!result && all.journal)
		result = twins_remove_journal(cli);
	if (all.journal)
		fclose(all.journal);
	twins_free(&all);
	return result;
}
