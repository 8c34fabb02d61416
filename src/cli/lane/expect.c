/* expect, expected: lists of expected travellers. */
#include <stdio.h>
#include <string.h>

#include "biomatch/v1/lane_service.pb-c.h"
#include "cli/core/roster.h"

/* Rows, and subjects who are not enrolled, that are named outside a dry run. */
#define EXPECT_NAMED 20
/* The most subjects that the service accepts in a list. */
#define EXPECT_MAX      5000
#define EXPECT_TOO_LONG "a list holds at most 5000 subjects; divide it"

static const struct method expect_method = {WIRE_RPC(LaneService, Expect), .missing_is_no = true};
static const struct method expected_method = {WIRE_RPC(LaneService, ListExpected),
					      .missing_is_no = true};

/* A carrier's table. */
struct expect_table {
	const char *path;
	struct roster *roster;
	size_t first, end;        /* its subjects among all */
	size_t refused, left_out; /* rows */
	size_t cut,
		last_cut; /* of those left out: all that end early, and those since a whole row */
	json_t *rows;     /* those, with their reasons */
};

/* The subjects of the command line, then those of each table. */
struct expect_subjects {
	const struct options *options;
	struct arena arena;
	struct expect_table *tables;
	size_t n_tables; /* the last one is being read */
	char *ids[EXPECT_MAX];
	size_t numbers[EXPECT_MAX]; /* the row of each id; 0 for an argument */
	size_t n;
	char message[768]; /* why a table cannot be used */
};

static int expect_refuse_table(struct expect_subjects *all, const struct roster_row *row,
			       const char *why)
{
	snprintf(all->message, sizeof(all->message), "%.256s, row %zu: %s",
		 all->tables[all->n_tables - 1].path, row->number, why);
	return BM_EINVAL;
}

static json_int_t expect_row_number(const json_t *row)
{
	return json_integer_value(json_object_get(row, "row"));
}

/* Keeps the rows in the order of their numbers. */
static int expect_note_row(struct expect_table *table, size_t number, const char *reason,
			   const char *message)
{
	json_t *row = json_pack("{s:I, s:s, s:o}", "row", (json_int_t)number, "reason", reason,
				"message", text_json(message));
	size_t at = json_array_size(table->rows);

	while (at && expect_row_number(json_array_get(table->rows, at - 1)) > (json_int_t)number)
		at--;
	return json_array_insert_new(table->rows, at, row) ? BM_ENOMEM : 0;
}

/* A row without a subject is a traveller who is not registered. */
static int expect_skip_row(struct expect_table *table, const struct roster_row *row)
{
	++*(row->fault == ROSTER_SUBJECT_MISSING ? &table->left_out : &table->refused);
	return expect_note_row(table, row->number, roster_reason(row->fault), row->message);
}

/* Notes the ids that the service has left out. Arguments count as row 0 of the first table. */
static int expect_note_bad_ids(struct expect_subjects *all,
			       const Biomatch__V1__ExpectResponse *response)
{
	char id[TEXT_ID_LEN], message[TEXT_ID_LEN + 64];
	int error = 0;

	for (size_t i = 0; !error && all->n_tables && i < response->n_bad_ids; i++) {
		const size_t at = response->bad_ids[i];
		struct expect_table *table = all->tables;

		if (at >= all->n)
			continue;
		while (at >= table->end)
			table++;
		snprintf(message, sizeof(message), "the id %s does not match the gallery's pattern",
			 text_id(all->ids[at], id));
		table->refused++;
		error = expect_note_row(table, all->numbers[at], bm_error_reason(BM_EIDPATTERN),
					message);
	}
	return error;
}

/* A row that ends early may have been a traveller, unless it is the title of the next table. */
static void expect_count_cut(struct expect_table *table, const struct csv_row *row)
{
	if (row->is_first) {
		table->cut -= table->last_cut;
		table->last_cut = 0;
	}
	table->cut += row->is_cut;
	table->last_cut = row->is_cut ? table->last_cut + 1 : 0;
}

static int expect_add_row(void *ctx, const struct roster_row *row)
{
	struct expect_subjects *all = ctx;
	const char *id = row->plain[ROSTER_SUBJECT];

	if (row->fault == ROSTER_ROW_INVALID)
		return expect_refuse_table(all, row, row->message);
	expect_count_cut(&all->tables[all->n_tables - 1], row->cells);
	if (row->fault)
		return expect_skip_row(&all->tables[all->n_tables - 1], row);
	if (all->n == EXPECT_MAX)
		return expect_refuse_table(all, row, EXPECT_TOO_LONG);
	all->numbers[all->n] = row->number;
	all->ids[all->n] = arena_strndup(&all->arena, id, strlen(id));
	return all->ids[all->n++] ? 0 : BM_ENOMEM;
}

static void expect_print_table(const struct expect_table *table, bool names_all)
{
	const size_t n = json_array_size(table->rows);
	size_t i;

	for (i = 0; i < n && (i < EXPECT_NAMED || names_all); i++) {
		const json_t *row = json_array_get(table->rows, i);

		if (expect_row_number(row))
			printf("row %lld: ", expect_row_number(row));
		printf("%s\n", json_string_value(json_object_get(row, "message")));
	}
	if (i < n)
		printf("and %zu more, which --dry-run names\n", n - i);
	if (n)
		putchar('\n');
	roster_print(table->roster);
	print_fact("rows", "%zu", roster_rows(table->roster));
	if (table->refused)
		print_fact("refused", "%zu: correct them, and run the command again",
			   table->refused);
	if (table->left_out)
		print_fact("left out", "%zu rows that have no subject", table->left_out);
}

static void expect_print_tables(const struct expect_subjects *all)
{
	const bool are_several = all->options->lists.n > 1;

	for (size_t i = 0; !all->options->json && i < all->n_tables; i++) {
		if (are_several)
			print_fact("table", "%s", all->tables[i].path);
		expect_print_table(&all->tables[i], all->options->dry_run);
		if (are_several)
			putchar('\n');
	}
}

static int expect_read_table(const struct cli *cli, const char *path, struct expect_subjects *all)
{
	struct expect_table *table = &all->tables[all->n_tables++];
	int error, result;

	*table = (struct expect_table){.path = path, .first = all->n, .rows = json_array()};
	result = roster_open(cli, path, ROSTER_OF_SUBJECTS, &table->roster);
	if (result)
		return result;
	error = roster_each(table->roster, expect_add_row, all);
	table->end = all->n;
	if (error == BM_EINVAL)
		return cli_fail(cli, EXIT_LOCAL, &(struct failure){.message = all->message});
	if (error)
		return cli_fail_file(cli, "read the list", error);
	if (table->end > table->first)
		return EXIT_DONE;
	/* Without subjects, --replace would erase the list. */
	expect_print_tables(all);
	return cli_fail(cli, table->refused ? EXIT_SERVICE : EXIT_LOCAL,
			&(struct failure){.message = "nothing was changed: the table names "
						     "no subject below its header"});
}

/* Whether none of the subjects from first up to end is enrolled. */
static bool expect_are_unknown(const Biomatch__V1__ExpectResponse *response, size_t first,
			       size_t end)
{
	size_t unknown = 0;

	for (size_t i = 0; i < response->n_not_enrolled; i++)
		unknown += response->not_enrolled[i] >= first && response->not_enrolled[i] < end;
	for (size_t i = 0; i < response->n_bad_ids; i++)
		unknown += response->bad_ids[i] >= first && response->bad_ids[i] < end;
	return end > first && unknown == end - first;
}

/*
 * Whether nobody is enrolled of a table or, without one, of the whole list. A single traveller
 * who is added to a list may be enrolled later.
 */
static bool expect_names_nobody(const struct expect_subjects *all,
				const Biomatch__V1__ExpectResponse *response)
{
	for (size_t i = 0; i < all->n_tables; i++) {
		if (expect_are_unknown(response, all->tables[i].first, all->tables[i].end))
			return true;
	}
	return !all->n_tables && expect_are_unknown(response, 0, all->n) &&
	       (!response->list || response->list->subjects <= all->n);
}

/* If the purpose hides who is enrolled, nothing shows that the right column was read. */
static bool expect_is_unproven(const struct expect_subjects *all,
			       const Biomatch__V1__ExpectResponse *response)
{
	for (size_t i = 0; response->not_enrolled_hidden && i < all->n_tables; i++) {
		if (roster_has_rival(all->tables[i].roster))
			return true;
	}
	return false;
}

static int expect_judge(const struct expect_subjects *all,
			const Biomatch__V1__ExpectResponse *response)
{
	size_t refused = response->n_bad_ids, cut = 0;

	for (size_t i = 0; i < all->n_tables; i++) {
		refused += all->tables[i].refused;
		cut += all->tables[i].cut;
	}
	if (refused)
		return EXIT_SERVICE;
	return cut || expect_names_nobody(all, response) || expect_is_unproven(all, response)
		       ? EXIT_REFER
		       : EXIT_DONE;
}

/* Whether the call would put a faulty list in place of another. */
static bool expect_would_harm(const struct expect_subjects *all,
			      const Biomatch__V1__ExpectResponse *response)
{
	return response->removed && expect_judge(all, response) != EXIT_DONE;
}

static void expect_print_strangers(const struct expect_subjects *all,
				   const Biomatch__V1__ExpectResponse *response)
{
	const size_t n = response->n_not_enrolled;
	char id[TEXT_ID_LEN];
	size_t i;

	for (i = 0; i < n && (i < EXPECT_NAMED || all->options->dry_run); i++) {
		if (response->not_enrolled[i] < all->n)
			print_fact(i ? "" : "not enrolled", "%s",
				   text_id(all->ids[response->not_enrolled[i]], id));
	}
	if (i < n)
		print_fact("", "and %zu more", n - i);
	if (response->not_enrolled_hidden)
		print_fact("not enrolled", "hidden by the purpose%s",
			   expect_is_unproven(all, response)
				   ? "; so name the column of the subjects with --column"
				   : "");
	if (expect_names_nobody(all, response))
		print_fact("enrolled", "nobody%s: check the gallery%s",
			   all->n_tables > 1 ? " of one table" : "",
			   all->n_tables ? " and the column of the subjects" : " and the ids");
}

static void expect_print(const struct expect_subjects *all,
			 const Biomatch__V1__ExpectResponse *response, bool stored)
{
	const bool harms = !stored && expect_would_harm(all, response);
	char until[32];

	if (!response->list)
		return;
	time_format(response->list->until, until);
	print_fact("list", "%s, in gallery %s", response->list->name, response->list->gallery);
	if (harms)
		print_fact("not replaced", "%u subjects would be taken off; nothing was changed",
			   response->removed);
	else if (response->list->subjects)
		print_fact("subjects", "%u, until %s", response->list->subjects, until);
	else
		print_fact("subjects", "none");
	if (response->removed && !harms)
		print_fact("taken off", "%u", response->removed);
	expect_print_strangers(all, response);
	if (*response->warning)
		print_fact("warning", "%s", response->warning);
	if (all->options->dry_run)
		print_fact("dry run", "nothing was changed");
	print_receipt(response->receipt);
}

/* Returns the skipped rows of all tables, or NULL. If there are several, each row names its table.
 */
static json_t *expect_join_rows(const struct expect_subjects *all)
{
	json_t *rows = json_array();
	bool failed = !rows;

	for (const struct expect_table *t = all->tables; t < all->tables + all->n_tables; t++) {
		for (size_t i = 0; all->n_tables > 1 && i < json_array_size(t->rows); i++)
			failed |= json_object_set_new(json_array_get(t->rows, i), "table",
						      text_json(t->path)) != 0;
		failed |= json_array_extend(rows, t->rows) != 0;
	}
	if (failed)
		json_decref(rows);
	return failed ? NULL : rows;
}

/* The reply, with what only the command knows. */
static int expect_print_json(const struct expect_subjects *all, const ProtobufCMessage *reply,
			     bool stored)
{
	json_t *root = message_json(reply);
	int result = EXIT_LOCAL;

	if (!json_object_set_new(root, "stored", json_boolean(stored)) &&
	    (!all->n_tables || !json_object_set_new(root, "skipped_rows", expect_join_rows(all))))
		result = json_print(root, 0);
	putchar('\n');
	json_decref(root);
	return result;
}

static int expect_call(struct cli *cli, struct expect_subjects *all, bool dry_run,
		       ProtobufCMessage **reply, struct biomatch_status *status)
{
	Biomatch__V1__ExpectRequest request = BIOMATCH__V1__EXPECT_REQUEST__INIT;
	Google__Protobuf__Timestamp until = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	const struct options *o = &cli->options;
	char id[REQUEST_ID_LEN + 1];
	int result = dry_run ? EXIT_DONE : cli_request_id(cli, id, &request.request_id);

	until.seconds = o->until_s;
	request.purpose = (char *)(uintptr_t)o->purpose;
	request.gallery = (char *)(uintptr_t)(o->gallery ? o->gallery : "");
	request.name = o->args[0];
	request.subject_ids = all->ids;
	request.n_subject_ids = all->n;
	request.until = o->until_s ? &until : NULL;
	request.replace = o->replace;
	request.dry_run = dry_run;
	request.skip_bad_ids = all->n_tables > 0;
	return result ? result : cli_try(cli, &expect_method, &request.base, reply, status);
}

/* A replacement is tried in a dry run first. */
static int expect_send(struct cli *cli, struct expect_subjects *all)
{
	const struct options *o = &cli->options;
	bool dry_run = o->dry_run || (o->replace && all->n);
	struct biomatch_status status = {0};
	ProtobufCMessage *reply = NULL;
	int result = expect_call(cli, all, dry_run, &reply, &status);

	if (!result && dry_run && !o->dry_run && status.code == GRPC_OK &&
	    !expect_would_harm(all, WIRE_AS(ExpectResponse, reply))) {
		dry_run = false;
		result = expect_call(cli, all, false, &reply, &status);
	}
	if (!result && status.code == GRPC_OK &&
	    expect_note_bad_ids(all, WIRE_AS(ExpectResponse, reply)))
		result = cli_fail_file(cli, "note the refused rows", BM_ENOMEM);
	expect_print_tables(all);
	if (result)
		return result;
	if (status.code != GRPC_OK)
		return cli_fail_status(cli, &expect_method, &status);
	if (o->json)
		result = expect_print_json(all, reply, !dry_run);
	else
		expect_print(all, WIRE_AS(ExpectResponse, reply), !dry_run);
	return result ? result : expect_judge(all, WIRE_AS(ExpectResponse, reply));
}

int run_expect(struct cli *cli)
{
	const struct options *o = &cli->options;
	struct expect_subjects all = {.options = o, .n = o->n_args - 1};
	int result = EXIT_DONE;

	if (all.n > EXPECT_MAX)
		return cli_fail(cli, EXIT_USAGE, &(struct failure){.message = EXPECT_TOO_LONG});
	all.tables = arena_alloc(&all.arena, o->lists.n * sizeof(*all.tables));
	if (!all.tables)
		return cli_fail_file(cli, "read the arguments", BM_ENOMEM);
	memcpy(all.ids, o->args + 1, all.n * sizeof(all.ids[0]));
	for (size_t i = 0; !result && i < o->lists.n; i++)
		result = expect_read_table(cli, o->lists.items[i], &all);
	if (!result)
		result = expect_send(cli, &all);
	for (size_t i = 0; i < all.n_tables; i++) {
		json_decref(all.tables[i].rows);
		roster_close(all.tables[i].roster);
	}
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
	response = WIRE_AS(ListExpectedResponse, reply);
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
