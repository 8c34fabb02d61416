/* gallery check: subjects that need attention, as a table for the register. */
#include <inttypes.h>
#include <stdio.h>

#include "base/id_rule.h"
#include "base/text/csv.h"
#include "base/text/spelling.h"
#include "cli/cli.h"

static const struct method check_method = {WIRE_RPC(EnrolmentService, CheckSubjects),
					   .missing_is_no = true};

static void check_print_line(const char *subject, const char *finding, const char *encounter,
			     const char *normal)
{
	char id[TEXT_ID_LEN];

	csv_write_text(stdout, text_id(subject, id), ',');
	printf("%s,", finding);
	csv_write_text(stdout, *encounter ? text_id(encounter, id) : "", ',');
	csv_write_text(stdout, normal, '\n');
}

static int check_print(const struct cli *cli, const Biomatch__V1__CheckedSubject *found)
{
	json_t *line;
	int result;

	if (cli->options.json) {
		line = message_json(&found->base);
		result = line ? json_print(line, JSON_COMPACT) : EXIT_LOCAL;
		json_decref(line);
		return result;
	}
	for (size_t i = 0; i < found->n_differing_encounter_ids; i++)
		check_print_line(found->subject_id, bm_error_reason(BM_EFACESDIFFER),
				 found->differing_encounter_ids[i], "");
	for (size_t i = 0; i < found->n_misdated_encounter_ids; i++)
		check_print_line(found->subject_id, "MISDATED", found->misdated_encounter_ids[i],
				 "");
	if (found->breaks_id_rule)
		check_print_line(found->subject_id, bm_error_reason(BM_EIDPATTERN), "",
				 found->normal_id);
	return EXIT_DONE;
}

/* Excel needs a byte order mark if the table is not ASCII. The first page has to decide that. */
static void check_print_header(const Biomatch__V1__CheckSubjectsResponse *first)
{
	bool is_ascii = spelling_is_ascii(first->next_page_token);

	for (size_t i = 0; is_ascii && i < first->n_subjects; i++)
		is_ascii = spelling_is_ascii(first->subjects[i]->subject_id);
	printf("%ssubject,finding,encounter,normal_id\n", is_ascii ? "" : CSV_BYTE_ORDER_MARK);
}

int run_gallery_check(struct cli *cli)
{
	Biomatch__V1__CheckSubjectsRequest request = BIOMATCH__V1__CHECK_SUBJECTS_REQUEST__INIT;
	const Biomatch__V1__CheckSubjectsResponse *page;
	char token[ID_RULE_ID_MAX + 1] = "";
	uint64_t checked = 0, found = 0;
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)cli->options.purpose;
	request.gallery = cli->options.args[0];
	request.page_token = cli->options.after ? cli->options.after : token;
	do {
		result = cli_call(cli, &check_method, &request.base, &reply);
		if (result)
			return result;
		page = WIRE_AS(CheckSubjectsResponse, reply);
		if (!checked && !cli->options.json)
			check_print_header(page);
		for (size_t i = 0; !result && i < page->n_subjects; i++)
			result = check_print(cli, page->subjects[i]);
		if (!result && fflush(stdout))
			result = cli_fail_file(cli, "print the findings", BM_EIO);
		checked += page->checked;
		found += page->n_subjects;
		snprintf(token, sizeof(token), "%s", page->next_page_token);
		request.page_token = token;
		arena_reset(&cli->arena);
	} while (!result && *token);
	if (result)
		return result;
	fprintf(stderr, "biomatch: subjects checked: %" PRIu64 ", with findings: %" PRIu64 "\n",
		checked, found);
	return found ? EXIT_REFER : EXIT_DONE;
}
