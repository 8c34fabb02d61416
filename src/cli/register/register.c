/* subject list, identify, merge: what concerns more subjects than one. */
#include <stdio.h>

#include "cli/command.h"

#define PAGE_SIZE 1000

static const struct method list_method = {WIRE_RPC(EnrolmentService, ListSubjects),
					  .missing_is_no = true};
static const struct method identify_subject_method = {WIRE_RPC(MatchingService, IdentifySubject),
						      .missing_is_no = true};
static const struct method identify_encounter_method = {
	WIRE_RPC(MatchingService, IdentifyEncounter), .missing_is_no = true};

/* A line for each subject: there may be millions. */
static int register_print_page(const struct cli *cli,
			       const Biomatch__V1__ListSubjectsResponse *page)
{
	char id[TEXT_ID_LEN];

	for (size_t i = 0; i < page->n_subjects; i++) {
		const Biomatch__V1__ListedSubject *subject = page->subjects[i];

		if (cli->options.json) {
			if (print_json_line(cli, &subject->base))
				return EXIT_LOCAL;
			continue;
		}
		fputs(text_id(subject->subject_id, id), stdout);
		for (size_t j = 0; j < subject->n_encounter_ids; j++)
			printf("%s%s", j ? " " : "\t", text_id(subject->encounter_ids[j], id));
		putchar('\n');
	}
	return EXIT_DONE;
}

int run_subject_list(struct cli *cli)
{
	Biomatch__V1__ListSubjectsRequest request = BIOMATCH__V1__LIST_SUBJECTS_REQUEST__INIT;
	const Biomatch__V1__ListSubjectsResponse *page;
	char token[129] = "";
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)cli->options.purpose;
	request.gallery = cli->options.args[0];
	request.page_size = PAGE_SIZE;
	request.page_token = token;
	do {
		result = cli_call(cli, &list_method, &request.base, &reply);
		if (result)
			return result;
		page = WIRE_AS(ListSubjectsResponse, reply);
		result = register_print_page(cli, page);
		snprintf(token, sizeof(token), "%s", page->next_page_token);
		/* The reply is done with: the next one gets its memory. */
		arena_reset(&cli->arena);
	} while (!result && *token);
	return result;
}

static void register_print_merged(const ProtobufCMessage *reply)
{
	const Biomatch__V1__MergeSubjectsResponse *r = WIRE_AS(MergeSubjectsResponse, reply);

	print_fact("moved", "%u encounter%s", r->encounters_moved,
		   r->encounters_moved == 1 ? "" : "s");
	print_further(r->faces_differ, r->superseded);
	print_receipt(r->receipt);
}

const struct call subject_merge = {
	.method = {WIRE_RPC(EnrolmentService, MergeSubjects), .missing_is_no = true},
	.arguments = {"gallery", "subject_id", "target_subject_id"},
	.print = register_print_merged,
};

/* Who was found, from either reply. */
struct alike {
	Biomatch__V1__Decision decision;
	Biomatch__V1__Candidate **candidates;
	size_t n;
	const Biomatch__V1__MatchBasis *basis;
	const Biomatch__V1__StageTimes *times;
	const Biomatch__V1__Receipt *receipt;
};

static int register_print_alike(const struct cli *cli, const ProtobufCMessage *reply,
				const struct alike *alike)
{
	if (cli->options.json)
		return print_json(reply) ? EXIT_LOCAL : decision_exit(alike->decision);
	print_decision(alike->decision);
	print_basis(alike->basis, "FPIR");
	print_times(alike->times, cli->elapsed_us);
	print_receipt(alike->receipt);
	if (alike->n)
		putchar('\n');
	print_candidates(alike->candidates, alike->n);
	return decision_exit(alike->decision);
}

static int register_identify_encounter(struct cli *cli, struct filter *filter)
{
	Biomatch__V1__IdentifyEncounterRequest request =
		BIOMATCH__V1__IDENTIFY_ENCOUNTER_REQUEST__INIT;
	const Biomatch__V1__IdentifyEncounterResponse *r;
	struct options *o = &cli->options;
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)o->purpose;
	request.gallery = o->args[0];
	request.subject_id = o->args[1];
	request.encounter_id = o->encounter;
	request.galleries = o->args + 2;
	request.n_galleries = o->n_args - 2;
	request.max_candidates = o->max_candidates;
	request.nearest = o->nearest;
	request.filter = &filter->message;
	result = cli_call(cli, &identify_encounter_method, &request.base, &reply);
	if (result)
		return result;
	r = WIRE_AS(IdentifyEncounterResponse, reply);
	if (o->nearest && !r->decision)
		return print_nearest(cli, reply, r->nearest, r->n_nearest, r->basis, r->receipt);
	return register_print_alike(cli, reply,
				    &(struct alike){r->decision, r->candidates, r->n_candidates,
						    r->basis, r->times, r->receipt});
}

int run_subject_identify(struct cli *cli)
{
	Biomatch__V1__IdentifySubjectRequest request = BIOMATCH__V1__IDENTIFY_SUBJECT_REQUEST__INIT;
	const Biomatch__V1__IdentifySubjectResponse *r;
	struct options *o = &cli->options;
	ProtobufCMessage *reply;
	struct filter filter;
	int result;

	filter_init(&filter, o);
	if (o->encounter)
		return register_identify_encounter(cli, &filter);
	request.purpose = (char *)o->purpose;
	request.gallery = o->args[0];
	request.subject_id = o->args[1];
	request.galleries = o->args + 2;
	request.n_galleries = o->n_args - 2;
	request.max_candidates = o->max_candidates;
	request.nearest = o->nearest;
	request.filter = &filter.message;
	result = cli_call(cli, &identify_subject_method, &request.base, &reply);
	if (result)
		return result;
	r = WIRE_AS(IdentifySubjectResponse, reply);
	if (o->nearest && !r->decision)
		return print_nearest(cli, reply, r->nearest, r->n_nearest, r->basis, r->receipt);
	return register_print_alike(cli, reply,
				    &(struct alike){r->decision, r->candidates, r->n_candidates,
						    r->basis, r->times, r->receipt});
}
