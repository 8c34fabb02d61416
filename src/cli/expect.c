/* expect, expected: lists of expected travellers. */
#include <stdio.h>
#include <string.h>

#include "base/text/csv.h"
#include "base/text/spelling.h"
#include "biomatch/v1/lane_service.pb-c.h"
#include "cli.h"

/* Subjects who are not enrolled that are named. */
#define EXPECT_NAMED 20

static const struct method expect_method = {"/biomatch.v1.LaneService/Expect",
					    &biomatch__v1__expect_response__descriptor, true};
static const struct method expected_method = {"/biomatch.v1.LaneService/ListExpected",
					      &biomatch__v1__list_expected_response__descriptor,
					      true};

/* The subjects of the command line and of a carrier's table. */
struct expect_subjects {
	struct arena arena;
	char *ids[CLI_MAX_EXPECTED];
	size_t n;
	const char *path;
	char message[CSV_MESSAGE_LEN];
};

static int expect_refuse_row(struct expect_subjects *all, const struct csv_row *row,
			     const char *why)
{
	snprintf(all->message, sizeof(all->message), "%s, row %zu: %s", all->path, row->number,
		 why);
	return BM_EINVAL;
}

/* A row without a subject is a traveller who is not registered. */
static int expect_add_row(void *ctx, const struct csv_row *row)
{
	struct expect_subjects *all = ctx;
	char id[SPELLING_MAX];

	if (row->overfull)
		return expect_refuse_row(all, row,
					 "it has more cells than the header; put texts "
					 "with the separator in quotes");
	if (spelling_plain(row->cells[0], id, sizeof(id)))
		return expect_refuse_row(all, row, "the subject is not a text that can be an id");
	if (!*id)
		return 0;
	_Static_assert(CLI_MAX_EXPECTED == 5000, "as the message says");
	if (all->n == CLI_MAX_EXPECTED)
		return expect_refuse_row(all, row, "a list holds at most 5000 subjects; divide it");
	all->ids[all->n] = arena_strndup(&all->arena, id, strlen(id));
	return all->ids[all->n++] ? 0 : BM_ENOMEM;
}

static int expect_read_table(const struct cli *cli, struct expect_subjects *all)
{
	static const char *const usual[] = {CLI_SUBJECT_HEADINGS, NULL};
	const struct options *o = &cli->options;
	const char *const chosen[] = {
		o->columns.n ? o->columns.items[0] + strlen("subject=") : NULL, NULL};
	const struct csv_format format = {
		.columns = {{chosen[0] ? chosen : usual, true}}, .n = 1, .encoding = o->encoding};
	const size_t before = all->n;
	struct failure failure = {.message = all->message};
	struct csv *csv;
	int error = csv_open(all->path = o->list, &format, &csv, all->message);

	if (error == BM_EINVAL)
		failure.hint = "--column=subject=HEADING and --encoding=NAME describe other lists";
	if (!error) {
		error = csv_each(csv, expect_add_row, all);
		csv_close(csv);
	}
	if (error == BM_ENOMEM)
		failure.message = bm_error_text(error);
	if (!error && all->n == before)
		failure.message =
			"nothing was changed: the table names no subject below its header";
	return error || all->n == before ? cli_fail(cli, EXIT_LOCAL, &failure) : EXIT_DONE;
}

static void expect_print(const Biomatch__V1__ExpectResponse *response,
			 const struct expect_subjects *all)
{
	char until[32], id[TEXT_ID_LEN];

	if (!response->list)
		return;
	time_format(response->list->until, until);
	print_fact("list", "%s, in gallery %s", response->list->name, response->list->gallery);
	if (response->list->subjects)
		print_fact("subjects", "%u, until %s", response->list->subjects, until);
	else
		print_fact("subjects", "none");
	for (size_t i = 0; i < response->n_not_enrolled && i < EXPECT_NAMED; i++) {
		if (response->not_enrolled[i] < all->n)
			print_fact(i ? "" : "not enrolled", "%s",
				   text_id(all->ids[response->not_enrolled[i]], id));
	}
	if (response->n_not_enrolled > EXPECT_NAMED)
		print_fact("", "and %zu more", response->n_not_enrolled - EXPECT_NAMED);
	if (response->not_enrolled_hidden)
		print_fact("not enrolled", "hidden by the purpose");
	if (*response->warning)
		print_fact("warning", "%s", response->warning);
	print_receipt(response->receipt);
}

static int expect_call(struct cli *cli, struct expect_subjects *all)
{
	Biomatch__V1__ExpectRequest request = BIOMATCH__V1__EXPECT_REQUEST__INIT;
	Google__Protobuf__Timestamp until = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	const struct options *o = &cli->options;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result = cli_request_id(cli, id, &request.request_id);

	until.seconds = o->until_s;
	request.purpose = (char *)(uintptr_t)o->purpose;
	request.gallery = (char *)(uintptr_t)(o->gallery ? o->gallery : "");
	request.name = o->args[0];
	request.subject_ids = all->ids;
	request.n_subject_ids = all->n;
	request.until = o->until_s ? &until : NULL;
	request.replace = o->replace;
	if (!result)
		result = cli_call(cli, &expect_method, &request.base, &reply);
	if (result)
		return result;
	if (o->json)
		return print_json(reply);
	expect_print((const Biomatch__V1__ExpectResponse *)reply, all);
	return EXIT_DONE;
}

int run_expect(struct cli *cli)
{
	const struct options *o = &cli->options;
	struct expect_subjects all = {.n = o->n_args - 1};
	int result;

	if (o->columns.n > 1 || (o->columns.n && strncmp(o->columns.items[0], "subject=", 8) != 0))
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){.message = "--column is subject=HEADING"});
	memcpy(all.ids, o->args + 1, all.n * sizeof(all.ids[0]));
	result = o->list ? expect_read_table(cli, &all) : EXIT_DONE;
	if (!result)
		result = expect_call(cli, &all);
	arena_deinit(&all.arena);
	return result;
}

int run_expected(struct cli *cli)
{
	Biomatch__V1__ListExpectedRequest request = BIOMATCH__V1__LIST_EXPECTED_REQUEST__INIT;
	const Biomatch__V1__ListExpectedResponse *response;
	ProtobufCMessage *reply;
	struct table *table;
	int result;

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.gallery = (char *)(uintptr_t)(cli->options.gallery ? cli->options.gallery : "");
	result = cli_call(cli, &expected_method, &request.base, &reply);
	if (result)
		return result;
	if (cli->options.json)
		return print_json(reply);
	response = (const Biomatch__V1__ListExpectedResponse *)reply;
	table = table_new(3);
	table_add(table, "list", "subjects", "until", NULL);
	for (size_t i = 0; i < response->n_lists; i++) {
		char count[16], until[32];

		snprintf(count, sizeof(count), "%u", response->lists[i]->subjects);
		time_format(response->lists[i]->until, until);
		table_add(table, response->lists[i]->name, count, until, NULL);
	}
	table_print(table);
	table_free(table);
	return EXIT_DONE;
}
