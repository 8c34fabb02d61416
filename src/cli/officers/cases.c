/* The commands `cases`: what officers decide in place of the service. */
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/file.h"
#include "biomatch/v1/case_service.pb-c.h"
#include "cli/command.h"
#include "cli/core/print_step.h"
#include "net/wire/wire.h"

#define CASES_PAGE         1000
#define CASES_WRITE(state) BIOMATCH__V1__WRITE_STATE__WRITE_STATE_##state
/* A wait outlasts an outage of this length, and pauses between its tries. */
#define CASES_OUTAGE_MS 600000
#define CASES_PAUSE_MS  200

#define CASES_METHOD(Name)                                                                         \
	(&(const struct method){WIRE_RPC(CaseService, Name), .missing_is_no = true})

/* The findings as an officer types them, in the order of CaseFinding. */
static const char *const cases_words[] = {"",          "same",         "different",
					  "undecided", "enrol",        "turned-away",
					  "attack",    "new-document", "file-wrong"};
#define CASES_WORDS (sizeof(cases_words) / sizeof(*cases_words))

static const char *cases_state(const Biomatch__V1__Case *found)
{
	return enum_text(&biomatch__v1__case_state__descriptor, (int)found->state, "CASE_STATE_");
}

static const char *cases_finding_text(Biomatch__V1__CaseFinding finding)
{
	return enum_text(&biomatch__v1__case_finding__descriptor, (int)finding, "CASE_FINDING_");
}

static const char *cases_reason(const Biomatch__V1__Case *found)
{
	return !found->reason ? "DUPLICATE"
			      : enum_text(&biomatch__v1__reason__descriptor, (int)found->reason,
					  "REASON_");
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
	struct options *o = &cli->options;
	char token[64] = "";
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.state = state;
	request.queue = o->queue;
	request.sites = o->sites.items;
	request.n_sites = o->sites.n;
	request.opened_for = o->opened_for.items;
	request.n_opened_for = o->opened_for.n;
	if (o->n_args > 0)
		request.gallery = o->args[0];
	if (o->n_args > 1)
		request.subject_id = o->args[1];
	request.page_size = CASES_PAGE;
	request.page_token = token;
	do {
		result = cli_call(cli, CASES_METHOD(ListCases), &request.base, &reply);
		if (result)
			return result;
		page = WIRE_AS(ListCasesResponse, reply);
		for (size_t i = 0; !result && i < page->n_cases; i++) {
			if (cli->options.json)
				result = print_json_line(cli, &page->cases[i]->base);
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

static void cases_print_pair(const char *name, const char *who, Biomatch__V1__CaseFinding finding)
{
	char clean[4 * 256 + 1];

	text_clean(who, clean, sizeof(clean));
	print_fact(name, "%s: %s", clean, finding ? cases_finding_text(finding) : "hidden");
}

/* A single opinion of a decided case is its finding, which is printed anyway. */
static void cases_print_opinions(const Biomatch__V1__Case *found)
{
	for (size_t i = 0; i < found->n_opinions; i++) {
		const Biomatch__V1__CaseOpinion *opinion = found->opinions[i];

		if (found->n_opinions > 1 || !found->decided_at)
			cases_print_pair(opinion->is_review ? "review" : "opinion",
					 opinion->officer, opinion->finding);
		for (size_t k = 0; k < opinion->n_candidate_findings && k < found->n_candidates;
		     k++)
			cases_print_pair("candidate", found->candidates[k],
					 opinion->candidate_findings[k]);
		if (found->is_pair && found->n_candidates &&
		    opinion->finding == BIOMATCH__V1__CASE_FINDING__CASE_FINDING_SAME)
			cases_print_text("id to bar", opinion->bars_candidate ? found->candidates[0]
									      : found->subject_id);
	}
}

static void cases_print_write(const Biomatch__V1__CaseWrite *write)
{
	if (!write)
		return;
	print_fact(
		"write", "%s %s",
		enum_text(&biomatch__v1__write_kind__descriptor, (int)write->kind, "WRITE_KIND_"),
		enum_text(&biomatch__v1__write_state__descriptor, (int)write->state,
			  "WRITE_STATE_"));
	cases_print_text("encounter", write->encounter_id);
	if (*write->cause)
		print_fact("cause", "%s: %s", write->cause, reason_text(write->cause));
	cases_print_text("next case", write->next_case_id);
}

/* Returns the reason of a suspicion or a bar, and otherwise the officer's finding. */
static const char *cases_referral_cause(const Biomatch__V1__StandingReferral *referral)
{
	if (referral->reason == BIOMATCH__V1__REASON__REASON_FACES_DIFFER)
		return "RESERVED";
	if (!referral->reason && !referral->finding)
		return "WAITING";
	return referral->reason ? enum_text(&biomatch__v1__reason__descriptor,
					    (int)referral->reason, "REASON_")
				: cases_finding_text(referral->finding);
}

static const char *cases_referral_scope(const Biomatch__V1__StandingReferral *referral)
{
	return enum_text(&biomatch__v1__referral_stops__descriptor, (int)referral->stops,
			 "REFERRAL_STOPS_");
}

static void cases_print_standing(const Biomatch__V1__StandingReferral *referral)
{
	const bool is_bar = referral->reason == BIOMATCH__V1__REASON__REASON_DUPLICATE;

	if (referral->reason == BIOMATCH__V1__REASON__REASON_FACES_DIFFER) {
		cases_print_time("reserved until", referral->until);
		return;
	}
	if (referral->reason && !is_bar)
		print_fact("suspicion", "%s", cases_referral_cause(referral));
	cases_print_time(is_bar ? "barred until" : "referred until", referral->until);
	if (is_bar)
		cases_print_text("barred in", referral->gallery);
	if (is_bar && referral->n_candidates)
		cases_print_text("first id", referral->candidates[0]);
	if (referral->stops >= BIOMATCH__V1__REFERRAL_STOPS__REFERRAL_STOPS_WRITES)
		print_fact("stops", "%s", cases_referral_scope(referral));
}

static void cases_print_capture(const Biomatch__V1__CaseCapture *capture, bool is_latest_face)
{
	const char *answer = capture->reason ? enum_text(&biomatch__v1__reason__descriptor,
							 (int)capture->reason, "REASON_")
					     : "NO_MATCH";
	char taken[32];

	time_format(capture->taken_at, taken);
	print_fact("capture", "%u: %s at %s, %s%s%s", capture->number, answer, capture->endpoint,
		   taken, capture->face_differs ? ", another face" : "",
		   is_latest_face ? ", to be judged" : "");
}

static void cases_print_attempt(const Biomatch__V1__Case *found)
{
	if (found->joined)
		print_fact("captures", "%u", found->joined + 1);
	for (size_t i = 0; found->joined && i < found->n_captures; i++)
		cases_print_capture(found->captures[i],
				    found->captures[i]->number == found->latest_face);
	if (found->retrying)
		print_fact("in queue", "no: nobody has asked for an officer");
	cases_print_time("passed", found->passed_at);
	cases_print_text("passed at", found->passed_endpoint);
}

static void cases_print_question(const Biomatch__V1__Case *found)
{
	char words[128] = "";

	cases_print_text("question", found->question_text);
	for (size_t i = 0; i < found->n_findings; i++) {
		const size_t len = strlen(words), finding = found->findings[i];

		if (finding < CASES_WORDS)
			snprintf(words + len, sizeof(words) - len, "%s%s", len ? ", " : "",
				 cases_words[finding]);
	}
	cases_print_text("answers", words);
}

static void cases_print_register(const Biomatch__V1__Case *found)
{
	char id[TEXT_ID_LEN];

	if (found->bars_subject)
		cases_print_text("barred", found->subject_id);
	for (size_t i = 0; i < found->n_linked_ids; i++)
		cases_print_text("linked id", found->linked_ids[i]);
	for (size_t i = 0; i < found->n_set_aside; i++)
		print_fact("set aside", "%s in %s", text_id(found->set_aside[i]->encounter_id, id),
			   found->set_aside[i]->gallery);
	for (size_t i = 0; i < found->n_earlier_case_ids; i++)
		cases_print_text("earlier case", found->earlier_case_ids[i]);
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
	cases_print_text("on file in", found->gallery_on_file);
	cases_print_time("opened", found->opened_at);
	cases_print_time("decide by", found->decide_by);
	if (found->min_rank)
		print_fact("least rank", "%u", found->min_rank);
	if (found->revision)
		print_fact("revision", "%u", found->revision);
	cases_print_attempt(found);
	if (!found->decided_at && found->state != BIOMATCH__V1__CASE_STATE__CASE_STATE_CLOSED)
		cases_print_question(found);
	cases_print_opinions(found);
	cases_print_text("officer", found->officer);
	if (found->decided_at)
		print_fact("finding", "%s", cases_finding_text(found->finding));
	else
		cases_print_time("claimed until", found->claimed_until);
	cases_print_text("note", found->note);
	cases_print_time("decided", found->decided_at);
	cases_print_time("closed", found->closed_at);
	cases_print_write(found->write);
	cases_print_register(found);
	if (found->referral)
		cases_print_standing(found->referral);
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

static int cases_write_on_file(struct cli *cli, const Biomatch__V1__Case *found)
{
	Biomatch__V1__GetCasePictureRequest request = BIOMATCH__V1__GET_CASE_PICTURE_REQUEST__INIT;
	Biomatch__V1__Image image = BIOMATCH__V1__IMAGE__INIT;
	const struct options *o = &cli->options;
	const bool is_duplicate = !found->reason && !found->is_application && found->n_candidates;
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)(uintptr_t)o->purpose;
	request.case_id = found->case_id;
	request.picture = BIOMATCH__V1__CASE_PICTURE__CASE_PICTURE_ON_FILE;
	request.subject_id = is_duplicate ? found->candidates[0] : found->subject_id;
	if (o->subjects.n)
		request.subject_id = o->subjects.items[0];
	result = cli_call(cli, CASES_METHOD(GetCasePicture), &request.base, &reply);
	if (result)
		return result;
	image.data = WIRE_AS(GetCasePictureResponse, reply)->data;
	return cases_write_image(cli, o->on_file, &image, true, "picture");
}

int run_cases_show(struct cli *cli)
{
	Biomatch__V1__GetCaseRequest request = BIOMATCH__V1__GET_CASE_REQUEST__INIT;
	const Biomatch__V1__GetCaseResponse *response;
	const struct options *o = &cli->options;
	ProtobufCMessage *reply;
	int result;

	if (o->subjects.n > (o->on_file != NULL))
		return cli_fail(
			cli, EXIT_USAGE,
			&(struct failure){
				.message =
					"give one --subject, with --on-file=FILE for its picture"});
	request.purpose = (char *)(uintptr_t)o->purpose;
	request.case_id = o->args[0];
	result = cli_call(cli, CASES_METHOD(GetCase), &request.base, &reply);
	if (result)
		return result;
	response = WIRE_AS(GetCaseResponse, reply);
	if (o->n_args > 1)
		result = cases_write_image(cli, o->args[1], response->image,
					   response->found->has_image, "picture");
	if (!result && o->n_args > 2)
		result = cases_write_image(cli, o->args[2], response->photograph,
					   response->found->has_photograph, "photograph");
	if (!result && o->on_file)
		result = cases_write_on_file(cli, response->found);
	if (result)
		return result;
	if (o->json)
		return print_json(&response->found->base);
	cases_print_case(response->found);
	for (size_t i = 1; i < o->n_args; i++)
		print_fact("wrote", "%s", o->args[i]);
	if (o->on_file)
		print_fact("wrote", "%s", o->on_file);
	print_receipt(response->receipt);
	return EXIT_DONE;
}

/* Adds purpose, request id and case to a write, and makes the call. Returns an exit code. */
static int cases_write(struct cli *cli, const struct method *method, ProtobufCMessage *request,
		       ProtobufCMessage **reply)
{
	char *room = arena_alloc(&cli->arena, REQUEST_ID_LEN + 1), *id = NULL;
	const int result = room ? cli_request_id(cli, room, &id)
				: cli_fail_file(cli, "make the request", BM_ENOMEM);

	if (result)
		return result;
	cli_set_text(request, "request_id", id);
	cli_set_text(request, "purpose", cli->options.purpose);
	if (cli->options.n_args)
		cli_set_text(request, "case_id", cli->options.args[0]);
	if (cli->options.note)
		cli_set_text(request, "note", cli->options.note);
	return cli_call(cli, method, request, reply);
}

static int cases_print_reply(const struct cli *cli, const ProtobufCMessage *reply,
			     const Biomatch__V1__Case *found, const Biomatch__V1__Receipt *receipt)
{
	if (cli->options.json)
		return print_json(reply);
	cases_print_case(found);
	print_receipt(receipt);
	return EXIT_DONE;
}

int run_cases_claim(struct cli *cli)
{
	Biomatch__V1__ClaimCaseRequest request = BIOMATCH__V1__CLAIM_CASE_REQUEST__INIT;
	const Biomatch__V1__ClaimCaseResponse *response;
	ProtobufCMessage *reply = NULL;
	int result;

	request.rank = cli->options.rank;
	request.take_over = cli->options.take_over;
	request.review = cli->options.review;
	result = cases_write(cli, CASES_METHOD(ClaimCase), &request.base, &reply);
	response = WIRE_AS(ClaimCaseResponse, reply);
	return result ? result
		      : cases_print_reply(cli, reply, response->claimed, response->receipt);
}

int run_cases_next(struct cli *cli)
{
	Biomatch__V1__NextCaseRequest request = BIOMATCH__V1__NEXT_CASE_REQUEST__INIT;
	const Biomatch__V1__NextCaseResponse *response;
	struct options *o = &cli->options;
	ProtobufCMessage *reply = NULL;
	int result;

	request.rank = o->rank;
	request.sites = o->sites.items;
	request.n_sites = o->sites.n;
	request.opened_for = o->opened_for.items;
	request.n_opened_for = o->opened_for.n;
	result = cases_write(cli, CASES_METHOD(NextCase), &request.base, &reply);
	response = WIRE_AS(NextCaseResponse, reply);
	if (!result && !response->claimed)
		return cli_fail(cli, EXIT_NO,
				&(struct failure){.message = "no case waits for this officer"});
	return result ? result
		      : cases_print_reply(cli, reply, response->claimed, response->receipt);
}

int run_cases_release(struct cli *cli)
{
	Biomatch__V1__ReleaseCaseRequest request = BIOMATCH__V1__RELEASE_CASE_REQUEST__INIT;
	const Biomatch__V1__ReleaseCaseResponse *response;
	ProtobufCMessage *reply = NULL;
	int result;

	request.rank = cli->options.rank;
	result = cases_write(cli, CASES_METHOD(ReleaseCase), &request.base, &reply);
	response = WIRE_AS(ReleaseCaseResponse, reply);
	return result ? result
		      : cases_print_reply(cli, reply, response->released, response->receipt);
}

/* Returns 0 for a word that is no finding. */
static Biomatch__V1__CaseFinding cases_finding(const char *text)
{
	size_t at = CASES_WORDS - 1;

	while (at && strcmp(text, cases_words[at]) != 0)
		at--;
	return (Biomatch__V1__CaseFinding)at;
}

/* The arguments after the case: one finding, or one for each candidate. */
struct cases_findings {
	Biomatch__V1__CaseFinding finding;
	Biomatch__V1__CandidateFinding *candidates, **list; /* in the arena of the replies */
	size_t n;
};

/* Returns an exit code. */
static int cases_read_findings(struct cli *cli, struct cases_findings *out)
{
	const struct options *o = &cli->options;

	*out = (struct cases_findings){.finding = cases_finding(o->n_args == 2 ? o->args[1] : "")};
	out->candidates = arena_alloc(&cli->arena, o->n_args * sizeof(*out->candidates));
	out->list = arena_alloc(&cli->arena, o->n_args * sizeof(*out->list));
	if (!out->candidates || !out->list)
		return cli_fail_file(cli, "read the arguments", BM_ENOMEM);
	for (; !out->finding && out->n + 1 < o->n_args; out->n++) {
		Biomatch__V1__CandidateFinding *one = &out->candidates[out->n];
		char *text = o->args[out->n + 1], *sign = strrchr(text, '=');

		if (!sign || !cases_finding(sign + 1))
			return cli_fail(
				cli, EXIT_USAGE,
				&(struct failure){
					.message = "FINDING is same, different or undecided; with "
						   "nobody on file enrol, turned-away or "
						   "undecided; at a gate also attack; if the case "
						   "offers it, new-document or file-wrong",
					.hint = "for a duplicate, write CANDIDATE=FINDING for each "
						"candidate"});
		*sign = '\0';
		biomatch__v1__candidate_finding__init(one);
		one->subject_id = text;
		one->finding = cases_finding(sign + 1);
		out->list[out->n] = one;
	}
	return EXIT_DONE;
}

int run_cases_decide(struct cli *cli)
{
	Biomatch__V1__DecideCaseRequest request = BIOMATCH__V1__DECIDE_CASE_REQUEST__INIT;
	const Biomatch__V1__DecideCaseResponse *response;
	struct cases_findings findings;
	ProtobufCMessage *reply = NULL;
	int result = cases_read_findings(cli, &findings);

	request.rank = cli->options.rank;
	request.revision = cli->options.revision;
	request.barred_id = cli->options.bar ?: request.barred_id;
	request.finding = findings.finding;
	request.candidates = findings.list;
	request.n_candidates = findings.n;
	if (!result)
		result = cases_write(cli, CASES_METHOD(DecideCase), &request.base, &reply);
	response = WIRE_AS(DecideCaseResponse, reply);
	return result ? result
		      : cases_print_reply(cli, reply, response->decided, response->receipt);
}

int run_cases_review(struct cli *cli)
{
	Biomatch__V1__ReviewCaseRequest request = BIOMATCH__V1__REVIEW_CASE_REQUEST__INIT;
	const Biomatch__V1__ReviewCaseResponse *response;
	struct cases_findings findings;
	ProtobufCMessage *reply = NULL;
	int result = cases_read_findings(cli, &findings);

	request.rank = cli->options.rank;
	request.revision = cli->options.revision;
	request.barred_id = cli->options.bar ?: request.barred_id;
	request.finding = findings.finding;
	request.candidates = findings.list;
	request.n_candidates = findings.n;
	if (!result)
		result = cases_write(cli, CASES_METHOD(ReviewCase), &request.base, &reply);
	if (result || cli->options.json)
		return result ? result : print_json(reply);
	response = WIRE_AS(ReviewCaseResponse, reply);
	cases_print_case(response->reviewed);
	for (size_t i = 0; i < response->n_encounters_since; i++)
		cases_print_text("stored since", response->encounters_since[i]);
	print_receipt(response->receipt);
	return EXIT_DONE;
}

static int cases_print_verdict(const struct cli *cli,
			       const Biomatch__V1__AwaitCaseResponse *response)
{
	if (cli->options.json)
		return print_json(&response->base);
	print_fact("state", "%s",
		   enum_text(&biomatch__v1__case_state__descriptor, (int)response->state,
			     "CASE_STATE_"));
	if (response->finding) {
		print_fact("finding", "%s", cases_finding_text(response->finding));
		cases_print_write(response->write);
		print_receipt(response->receipt);
		print_step(response->next);
	}
	return EXIT_DONE;
}

static int cases_write_exit(const Biomatch__V1__CaseWrite *write)
{
	if (write && write->state == CASES_WRITE(APPLIED))
		return EXIT_DONE;
	return write && write->state == CASES_WRITE(DROPPED) ? EXIT_NO : EXIT_REFER;
}

static int cases_verdict_exit(const Biomatch__V1__AwaitCaseResponse *verdict)
{
	switch (verdict->finding) {
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_SAME:
		return EXIT_DONE;
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_NEW_DOCUMENT:
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_FILE_WRONG:
		return cases_write_exit(verdict->write);
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_DIFFERENT:
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_TURNED_AWAY:
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_ATTACK:
		return EXIT_NO;
	default:
		return EXIT_REFER;
	}
}

/*
 * Repeats AwaitCase while the service is away. Before its first answer, the address or a
 * certificate may be wrong, so the command gives up sooner. Returns an exit code.
 */
static int cases_ask(struct cli *cli, const ProtobufCMessage *request, bool has_answered,
		     ProtobufCMessage **reply)
{
	/*
	 * NOT_FOUND must not exit with 1 here, since scripts read that status as an adverse
	 * finding.
	 */
	static const struct method method = {WIRE_RPC(CaseService, AwaitCase)};
	const uint32_t timeout_ms = cli->options.timeout_ms;
	const int64_t end_ns = clock_monotonic_ns() +
			       (has_answered ? CASES_OUTAGE_MS : timeout_ms) * CLOCK_NS_PER_MS;
	struct biomatch_status status;
	int error;

	for (;;) {
		bool may_pass;

		arena_reset(&cli->arena);
		error = biomatch_client_call(cli->client, method.path, request, method.reply,
					     timeout_ms, &cli->arena, reply, &status);
		may_pass = error ? error == BM_ENET || error == BM_EDEADLINE ||
					   (error == BM_ETLS && has_answered)
				 : biomatch_status_is_retryable(&status);
		if (!may_pass || clock_monotonic_ns() >= end_ns)
			break;
		(void)poll(NULL, 0,
			   (int)backoff_jitter_ms(CASES_PAUSE_MS + (error ? 0 : status.retry_ms)));
	}
	if (error)
		return cli_fail_connection(cli, error);
	return status.code == GRPC_OK ? EXIT_DONE : cli_fail_status(cli, &method, &status);
}

/* Waits until one case has ended, and copies the answer into kept. Returns an exit code. */
static int cases_await(struct cli *cli, char *case_id, struct arena *kept,
		       Biomatch__V1__AwaitCaseResponse **out)
{
	Biomatch__V1__AwaitCaseRequest request = BIOMATCH__V1__AWAIT_CASE_REQUEST__INIT;
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.case_id = case_id;
	/* The first answer comes at once, and shows that the service is there. */
	request.wait_ms = 1;
	do {
		result = cases_ask(cli, &request.base, !request.wait_ms, &reply);
		request.wait_ms = 0;
		if (result)
			return result;
		*out = WIRE_AS_MUTABLE(AwaitCaseResponse, reply);
	} while ((*out)->state == BIOMATCH__V1__CASE_STATE__CASE_STATE_OPEN ||
		 (*out)->state == BIOMATCH__V1__CASE_STATE__CASE_STATE_CLAIMED);
	*out = wire_copy(reply, kept);
	return *out ? EXIT_DONE : cli_fail_file(cli, "keep the verdict", BM_ENOMEM);
}

/*
 * Prints the verdict of the named case. If its write moves on to further cases, this waits for
 * them, too, and reports the write's final state.
 */
static int cases_follow(struct cli *cli, struct arena *kept)
{
	Biomatch__V1__AwaitCaseResponse *verdict = NULL, *further = NULL;
	int result = cases_await(cli, cli->options.args[0], kept, &verdict);

	while (!result && verdict->write && verdict->write->state == CASES_WRITE(REFERRED)) {
		result = cases_await(cli, verdict->write->next_case_id, kept, &further);
		if (!result)
			verdict->next = further->next;
		if (result || !further->write)
			break;
		verdict->write = further->write;
	}
	if (!result)
		result = cases_print_verdict(cli, verdict);
	if (result)
		return result;
	return cli->options.stored ? cases_write_exit(verdict->write) : cases_verdict_exit(verdict);
}

int run_cases_wait(struct cli *cli)
{
	struct arena kept = {0};
	const int result = cases_follow(cli, &kept);

	arena_deinit(&kept);
	return result;
}

static int cases_print_referral(const struct cli *cli,
				const Biomatch__V1__StandingReferral *referral)
{
	char subject[TEXT_ID_LEN], until[32];

	if (cli->options.json)
		return print_json_line(cli, &referral->base);
	time_format(referral->until, until);
	printf("%s\t%s\t%s\t%s\t%s", referral->gallery, text_id(referral->subject_id, subject),
	       until, cases_referral_cause(referral), referral->case_id);
	if (cli->options.wide)
		printf("\t%s\t%s", cases_referral_scope(referral), referral->endpoint);
	putchar('\n');
	return EXIT_DONE;
}

static void cases_add_referral(struct table *table, const Biomatch__V1__StandingReferral *referral)
{
	char until[32];

	time_format(referral->until, until);
	table_add(table, referral->gallery, referral->subject_id, until,
		  cases_referral_cause(referral), referral->case_id, cases_referral_scope(referral),
		  referral->endpoint, NULL);
}

/* Adds the referrals or the bars to the table, or without one prints them at once. */
static int cases_list_referrals(struct cli *cli, bool barred, struct table *table)
{
	Biomatch__V1__ListReferralsRequest request = BIOMATCH__V1__LIST_REFERRALS_REQUEST__INIT;
	const Biomatch__V1__ListReferralsResponse *page;
	char token[64] = "";
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.page_token = token;
	request.barred = barred;
	if (cli->options.n_args > 0)
		request.gallery = cli->options.args[0];
	if (cli->options.n_args > 1)
		request.subject_id = cli->options.args[1];
	do {
		result = cli_call(cli, CASES_METHOD(ListReferrals), &request.base, &reply);
		if (result)
			return result;
		page = WIRE_AS(ListReferralsResponse, reply);
		for (size_t i = 0; !result && i < page->n_referrals; i++) {
			if (table)
				cases_add_referral(table, page->referrals[i]);
			else
				result = cases_print_referral(cli, page->referrals[i]);
		}
		snprintf(token, sizeof(token), "%s", page->next_page_token);
		arena_reset(&cli->arena);
	} while (!result && *token);
	return result;
}

/* The list of one subject has its bars anyway. */
static int cases_list_all_referrals(struct cli *cli, struct table *table)
{
	const int result = cases_list_referrals(cli, false, table);

	if (result || cli->options.n_args > 1)
		return result;
	if (table || cli->options.barred)
		return cases_list_referrals(cli, true, table);
	if (isatty(STDERR_FILENO))
		fputs("biomatch: add --barred for the ids that are barred as second identities\n",
		      stderr);
	return EXIT_DONE;
}

/* Scripts rely on the released rows and columns, so only a person gets the table. */
int run_cases_referrals(struct cli *cli)
{
	struct table *table;
	int result;

	if (cli->options.json || !isatty(STDOUT_FILENO))
		return cases_list_all_referrals(cli, NULL);
	table = table_new(cli->options.wide ? 7 : 6);
	if (!table)
		return cli_fail_file(cli, "print the referrals", BM_ENOMEM);
	table_add(table, "gallery", "subject", "until", "cause", "case", "stops", "endpoint", NULL);
	result = cases_list_all_referrals(cli, table);
	if (!result)
		table_print(table);
	table_free(table);
	return result;
}

int run_cases_lift(struct cli *cli)
{
	Biomatch__V1__LiftReferralRequest request = BIOMATCH__V1__LIFT_REFERRAL_REQUEST__INIT;
	ProtobufCMessage *reply = NULL;
	int result;

	request.rank = cli->options.rank;
	request.gallery = cli->options.args[0];
	request.subject_id = cli->options.args[1];
	result = cases_write(cli, CASES_METHOD(LiftReferral), &request.base, &reply);
	if (result || cli->options.json)
		return result ? result : print_json(reply);
	print_fact("referral", "lifted");
	print_receipt(WIRE_AS(LiftReferralResponse, reply)->receipt);
	return EXIT_DONE;
}

int run_cases_look_alikes(struct cli *cli)
{
	static const struct method method = {WIRE_RPC(CaseService, SetLookAlikes),
					     .missing_is_no = true};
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
	print_receipt(WIRE_AS(SetLookAlikesResponse, reply)->receipt);
	return EXIT_DONE;
}
