/* Groups the pairs that a search for duplicates has found, and prints them as CSV or JSON. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/ascending.h"
#include "base/file.h"
#include "base/text/csv.h"
#include "base/text/spelling.h"
#include "cli/command.h"
#include "duplicates.h"

static void twin_free(struct twins *pair)
{
	for (int side = 0; side < 2; side++) {
		free(pair->subject[side]);
		free(pair->encounter[side]);
	}
	free(pair->case_id);
}

void twins_free(struct duplicates *all)
{
	for (size_t i = 0; i < all->n; i++)
		twin_free(&all->pairs[i]);
	free(all->pairs);
}

static size_t twins_find_name(char *const *names, size_t n, const char *name)
{
	char *const *at = bsearch(&name, names, n, sizeof(*names), ascending_text);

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
	qsort(names, 2 * all->n, sizeof(*names), ascending_text);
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
	printf("%sgroup,subject,encounter,other_subject,other_encounter,band%s\n",
	       ascii ? "" : CSV_BYTE_ORDER_MARK, all->cli->options.open_cases ? ",state,case" : "");
}

static const char *twins_band(const struct twins *pair)
{
	return enum_text(&biomatch__v1__score_band__descriptor, pair->band, "SCORE_BAND_");
}

static const char *twins_state(const struct cli *cli, const struct twins *pair)
{
	if (pair->state == BIOMATCH__V1__PAIR_STATE__PAIR_STATE_OPENED && cli->options.dry_run)
		return "WOULD_OPEN";
	return pair->state ? enum_text(&biomatch__v1__pair_state__descriptor, (int)pair->state,
				       "PAIR_STATE_")
			   : "";
}

static int twins_print_json(const struct cli *cli, const struct twins *pair)
{
	json_t *line = json_pack(
		"{s:I,s:o,s:o,s:o,s:o,s:s,s:s*,s:s*}", "group", (json_int_t)pair->group,
		"subject_id", text_json(pair->subject[0]), "encounter_id",
		text_json(pair->encounter[0]), "other_subject_id", text_json(pair->subject[1]),
		"other_encounter_id", text_json(pair->encounter[1]), "band", twins_band(pair),
		"state", pair->state ? twins_state(cli, pair) : NULL, "case_id", pair->case_id);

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
		return twins_print_json(cli, pair);
	printf("%zu,", pair->group);
	for (int side = 0; side < 2; side++) {
		twins_print_field(pair->subject[side]);
		twins_print_field(pair->encounter[side]);
	}
	fputs(twins_band(pair), stdout);
	if (cli->options.open_cases)
		printf(",%s,%s", twins_state(cli, pair), pair->case_id ?: "");
	putchar('\n');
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
		image = WIRE_AS(GetImageResponse, reply);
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

int twins_sort(struct duplicates *all)
{
	const int error = twins_group(all);

	if (error)
		return cli_fail_file(all->cli, "sort the pairs", error);
	if (all->n)
		qsort(all->pairs, all->n, sizeof(*all->pairs), twins_by_group);
	twins_drop_repeated(all);
	return EXIT_DONE;
}

int twins_print(struct duplicates *all)
{
	struct cli *cli = all->cli;
	int error = 0, result = EXIT_DONE;

	if (!cli->options.json)
		twins_print_header(all);
	for (size_t i = 0; !error && i < all->n; i++)
		error = twins_print_pair(cli, &all->pairs[i]);
	if (error)
		return cli_fail_file(cli, "print the pairs", error);
	for (size_t i = 0; cli->options.output && !result && i < all->n; i++)
		result = twins_write_pictures(cli, &all->pairs[i], i + 1);
	return result;
}
