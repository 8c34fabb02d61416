/* cases list, show, claim, decide: what officers decide in place of the service. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "biomatch/v1/case_service.pb-c.h"
#include "command.h"

#define CASES_PAGE 1000

static const struct method list_method = {"/biomatch.v1.CaseService/ListCases",
					  &biomatch__v1__list_cases_response__descriptor, true};
static const struct method get_method = {"/biomatch.v1.CaseService/GetCase",
					 &biomatch__v1__get_case_response__descriptor, true};
static const struct method claim_method = {"/biomatch.v1.CaseService/ClaimCase",
					   &biomatch__v1__claim_case_response__descriptor, true};
static const struct method decide_method = {"/biomatch.v1.CaseService/DecideCase",
					    &biomatch__v1__decide_case_response__descriptor, true};

static const char *cases_state(const Biomatch__V1__Case *found)
{
	return enum_text(&biomatch__v1__case_state__descriptor, (int)found->state, "CASE_STATE_");
}

static const char *cases_reason(const Biomatch__V1__Case *found)
{
	return !found->reason ? "DUPLICATE"
			      : enum_text(&biomatch__v1__reason__descriptor, (int)found->reason,
					  "REASON_");
}

static int cases_print_json(const struct cli *cli, const Biomatch__V1__Case *found)
{
	json_t *line = message_json(&found->base);

	if (!line)
		return cli_fail_file(cli, "print the cases", BM_ENOMEM);
	json_dumpf(line, stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
	json_decref(line);
	putchar('\n');
	return EXIT_DONE;
}

/* For a program, which gets a line for each case, with tabs: there may be many. */
static void cases_print_line(const Biomatch__V1__Case *found)
{
	char subject[4 * 128 + 1], by[32];

	text_clean(found->subject_id, subject, sizeof(subject));
	time_format(found->decide_by, by);
	printf("%s\t%s\t%s\t%s\t%s\t%s\n", found->case_id, cases_state(found), by,
	       cases_reason(found), found->gallery, subject);
}

static void cases_add_row(struct table *table, const Biomatch__V1__Case *found)
{
	char by[32];

	time_format(found->decide_by, by);
	table_add(table, found->case_id, cases_state(found), by, cases_reason(found),
		  found->gallery, found->subject_id, NULL);
}

/* The cases in one state, or 0 for all: rows of the table, or without one printed at once. */
static int cases_list_state(struct cli *cli, Biomatch__V1__CaseState state, struct table *table)
{
	Biomatch__V1__ListCasesRequest request = BIOMATCH__V1__LIST_CASES_REQUEST__INIT;
	const Biomatch__V1__ListCasesResponse *page;
	char token[64] = "";
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.state = state;
	request.page_size = CASES_PAGE;
	request.page_token = token;
	do {
		result = cli_call(cli, &list_method, &request.base, &reply);
		if (result)
			return result;
		page = (const Biomatch__V1__ListCasesResponse *)reply;
		for (size_t i = 0; !result && i < page->n_cases; i++) {
			if (cli->options.json)
				result = cases_print_json(cli, page->cases[i]);
			else if (table)
				cases_add_row(table, page->cases[i]);
			else
				cases_print_line(page->cases[i]);
		}
		snprintf(token, sizeof(token), "%s", page->next_page_token);
		arena_reset(&cli->arena);
	} while (!result && *token);
	return result;
}

/* For a person: those that wait for an officer come first. */
static int cases_list_table(struct cli *cli)
{
	static const Biomatch__V1__CaseState states[] = {
		BIOMATCH__V1__CASE_STATE__CASE_STATE_OPEN,
		BIOMATCH__V1__CASE_STATE__CASE_STATE_CLAIMED,
		BIOMATCH__V1__CASE_STATE__CASE_STATE_EXPIRED,
		BIOMATCH__V1__CASE_STATE__CASE_STATE_DECIDED,
		BIOMATCH__V1__CASE_STATE__CASE_STATE_CLOSED};
	struct table *table = table_new(6);
	int result = table ? EXIT_DONE : cli_fail_file(cli, "print the cases", BM_ENOMEM);

	table_add(table, "case", "state", "decide by", "reason", "gallery", "subject", NULL);
	for (size_t i = 0; !result && i < sizeof(states) / sizeof(states[0]); i++)
		result = cases_list_state(cli, states[i], table);
	if (!result)
		table_print(table);
	table_free(table);
	return result;
}

int run_cases_list(struct cli *cli)
{
	return cli->options.json || !isatty(STDOUT_FILENO) ? cases_list_state(cli, 0, NULL)
							   : cases_list_table(cli);
}

static void cases_print_text(const char *name, const char *text)
{
	char clean[4 * 512 + 1];

	text_clean(text, clean, sizeof(clean));
	if (*text)
		print_fact(name, "%s", clean);
}

static void cases_print_time(const char *name, const Google__Protobuf__Timestamp *at)
{
	char text[32];

	time_format(at, text);
	if (at)
		print_fact(name, "%s", text);
}

static void cases_print_case(const Biomatch__V1__Case *found)
{
	print_fact("case", "%s", found->case_id);
	print_fact("state", "%s", cases_state(found));
	print_fact("reason", "%s", cases_reason(found));
	print_fact("gallery", "%s", found->gallery);
	cases_print_text("subject", found->subject_id);
	for (size_t i = 0; i < found->n_candidates; i++)
		cases_print_text(found->is_application ? "partner" : "looks like",
				 found->candidates[i]);
	print_fact("opened for", "%s", found->opened_for);
	print_fact("opened by", "%s", found->endpoint);
	if (found->nobody_on_file)
		print_fact("on file", "nobody");
	cases_print_time("opened", found->opened_at);
	cases_print_time("decide by", found->decide_by);
	if (found->min_rank)
		print_fact("least rank", "%u", found->min_rank);
	cases_print_text("officer", found->officer);
	if (found->decided_at)
		print_fact("finding", "%s",
			   enum_text(&biomatch__v1__case_finding__descriptor, (int)found->finding,
				     "CASE_FINDING_"));
	else
		cases_print_time("claimed until", found->claimed_until);
	cases_print_text("note", found->note);
	cases_print_time("decided", found->decided_at);
	cases_print_time("closed", found->closed_at);
}

/* is_kept says whether the case has it. what is "picture" or "photograph". */
static int cases_write_image(struct cli *cli, const char *path, const Biomatch__V1__Image *image,
			     bool is_kept, const char *what)
{
	char message[64];
	int error;

	snprintf(message, sizeof(message), "no %s is kept of the case", what);
	if (!image)
		return cli_fail(
			cli, EXIT_NO,
			&(struct failure){.message = is_kept ? "claim the case first" : message});
	error = file_write_new(path, image->data.data, image->data.len, 0600);
	return error ? cli_fail_file(cli, "write the picture", error) : EXIT_DONE;
}

int run_cases_show(struct cli *cli)
{
	Biomatch__V1__GetCaseRequest request = BIOMATCH__V1__GET_CASE_REQUEST__INIT;
	const Biomatch__V1__GetCaseResponse *response;
	const struct options *o = &cli->options;
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)(uintptr_t)o->purpose;
	request.case_id = o->args[0];
	result = cli_call(cli, &get_method, &request.base, &reply);
	if (result)
		return result;
	response = (const Biomatch__V1__GetCaseResponse *)reply;
	if (o->n_args > 1)
		result = cases_write_image(cli, o->args[1], response->image,
					   response->found->has_image, "picture");
	if (!result && o->n_args > 2)
		result = cases_write_image(cli, o->args[2], response->photograph,
					   response->found->has_photograph, "photograph");
	if (result)
		return result;
	if (o->json)
		return print_json(&response->found->base);
	cases_print_case(response->found);
	for (size_t i = 1; i < o->n_args; i++)
		print_fact("wrote", "%s", o->args[i]);
	print_receipt(response->receipt);
	return EXIT_DONE;
}

int run_cases_claim(struct cli *cli)
{
	Biomatch__V1__ClaimCaseRequest request = BIOMATCH__V1__CLAIM_CASE_REQUEST__INIT;
	const Biomatch__V1__ClaimCaseResponse *response;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result = cli_request_id(cli, id, &request.request_id);

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.case_id = cli->options.args[0];
	request.rank = cli->options.rank;
	if (!result)
		result = cli_call(cli, &claim_method, &request.base, &reply);
	if (result)
		return result;
	if (cli->options.json)
		return print_json(reply);
	response = (const Biomatch__V1__ClaimCaseResponse *)reply;
	cases_print_case(response->claimed);
	print_receipt(response->receipt);
	return EXIT_DONE;
}

static int cases_finding(const char *text, Biomatch__V1__CaseFinding *out)
{
	static const char *const names[] = {"same", "different", "undecided", "enrol",
					    "turned-away"};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (strcmp(text, names[i]) != 0)
			continue;
		*out = (Biomatch__V1__CaseFinding)(i + 1);
		return 0;
	}
	return BM_EINVAL;
}

int run_cases_decide(struct cli *cli)
{
	Biomatch__V1__DecideCaseRequest request = BIOMATCH__V1__DECIDE_CASE_REQUEST__INIT;
	const Biomatch__V1__DecideCaseResponse *response;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result;

	if (cases_finding(cli->options.args[1], &request.finding))
		return cli_fail(
			cli, EXIT_USAGE,
			&(struct failure){.message = "FINDING is same, different or undecided; "
						     "with nobody on file enrol, turned-away or "
						     "undecided"});
	result = cli_request_id(cli, id, &request.request_id);
	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.case_id = cli->options.args[0];
	request.rank = cli->options.rank;
	if (cli->options.note)
		request.note = cli->options.note;
	if (!result)
		result = cli_call(cli, &decide_method, &request.base, &reply);
	if (result)
		return result;
	if (cli->options.json)
		return print_json(reply);
	response = (const Biomatch__V1__DecideCaseResponse *)reply;
	cases_print_case(response->decided);
	print_receipt(response->receipt);
	return EXIT_DONE;
}

int run_cases_look_alikes(struct cli *cli)
{
	static const struct method method = {"/biomatch.v1.CaseService/SetLookAlikes",
					     &biomatch__v1__set_look_alikes_response__descriptor,
					     true};
	Biomatch__V1__SetLookAlikesRequest request = BIOMATCH__V1__SET_LOOK_ALIKES_REQUEST__INIT;
	const struct options *o = &cli->options;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result = cli_request_id(cli, id, &request.request_id);

	request.purpose = (char *)(uintptr_t)o->purpose;
	request.gallery = o->args[0];
	request.subject_id = o->args[1];
	request.other_id = o->args[2];
	request.withdraw = o->withdraw;
	if (!result)
		result = cli_call(cli, &method, &request.base, &reply);
	if (result)
		return result;
	if (o->json)
		return print_json(reply);
	print_fact("look-alikes", "%s",
		   o->withdraw ? "forgotten" : "remembered as different people");
	print_receipt(((const Biomatch__V1__SetLookAlikesResponse *)reply)->receipt);
	return EXIT_DONE;
}
