/* renewals: who should get a new reference, as a table for the register. */
#include <stdio.h>

#include "base/text/csv.h"
#include "base/text/spelling.h"
#include "cli/cli.h"

static const struct method renewals_method = {WIRE_RPC(EnrolmentService, ListRenewals),
					      .missing_is_no = true};

static int renewals_print(const struct cli *cli, const Biomatch__V1__Renewal *renewal)
{
	char captured[32], noted[32];
	json_t *line;
	int result;

	if (cli->options.json) {
		line = message_json(&renewal->base);
		result = line ? json_print(line, JSON_COMPACT) : EXIT_LOCAL;
		json_decref(line);
		return result;
	}
	time_format(renewal->captured_at, captured);
	time_format(renewal->noted_at, noted);
	csv_write_text(stdout, renewal->subject_id, ',');
	csv_write_text(stdout, renewal->encounter_id, ',');
	printf("%s,%s\n", captured, noted);
	return EXIT_DONE;
}

/* Whether the table is not ASCII, or may not be on a later page. */
static bool renewals_need_mark(const Biomatch__V1__ListRenewalsResponse *first)
{
	bool is_ascii = !*first->next_page_token;

	for (size_t i = 0; is_ascii && i < first->n_renewals; i++)
		is_ascii = spelling_is_ascii(first->renewals[i]->subject_id) &&
			   spelling_is_ascii(first->renewals[i]->encounter_id);
	return !is_ascii;
}

int run_renewals(struct cli *cli)
{
	Biomatch__V1__ListRenewalsRequest request = BIOMATCH__V1__LIST_RENEWALS_REQUEST__INIT;
	const Biomatch__V1__ListRenewalsResponse *page;
	ProtobufCMessage *reply;
	char token[64] = "";
	int result;

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.gallery = cli->options.args[0];
	request.page_token = token;
	do {
		result = cli_call(cli, &renewals_method, &request.base, &reply);
		if (result)
			return result;
		page = WIRE_AS(ListRenewalsResponse, reply);
		if (!*token && !cli->options.json)
			printf("%ssubject,encounter,captured,noted\n",
			       renewals_need_mark(page) ? CSV_BYTE_ORDER_MARK : "");
		for (size_t i = 0; !result && i < page->n_renewals; i++)
			result = renewals_print(cli, page->renewals[i]);
		snprintf(token, sizeof(token), "%s", page->next_page_token);
		arena_reset(&cli->arena);
	} while (!result && *token);
	return result;
}
