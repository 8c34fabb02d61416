/* The command `subject history`: the decisions, failed calls and verdicts about one person. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "biomatch/v1/officer_service.pb-c.h"
#include "cli/cli.h"

#define EVENTS_GAP(name) BIOMATCH__V1__HISTORY_GAP__HISTORY_GAP_##name

static const char *const events_gaps[] = {
	[EVENTS_GAP(UNSPECIFIED)] = "the history is incomplete",
	[EVENTS_GAP(OTHER_NODES)] = "calls that another daemon has answered may be missing",
	[EVENTS_GAP(ARCHIVED)] = "older entries are archived; see 'biomatch audit find'",
	[EVENTS_GAP(ERASED)] = "events before the person's erasure or merge are not listed",
	[EVENTS_GAP(RESTORED)] = "a store was restored or lost, and its last entries with it",
	[EVENTS_GAP(DAMAGED)] = "an entry that may be about this person is damaged",
	[EVENTS_GAP(FORMER_IDS)] = "events under some former ids are missing",
};

static void events_print_line(const Biomatch__V1__HistoryEvent *event)
{
	const char *const cells[] = {event->method,   event->outcome, event->reason, event->gallery,
				     event->endpoint, event->officer, event->case_id};
	const time_t seconds = event->time ? (time_t)event->time->seconds : 0;
	struct tm local;
	char text[512];

	if (localtime_r(&seconds, &local) && strftime(text, sizeof(text), "%F %T %z", &local))
		fputs(text, stdout);
	for (size_t i = 0; i < sizeof(cells) / sizeof(*cells); i++) {
		text_clean(*cells[i] ? cells[i] : "-", text, sizeof(text));
		printf("\t%s", text);
	}
	putchar('\n');
}

static int events_print_page(const struct cli *cli, const Biomatch__V1__ListHistoryResponse *page)
{
	int result = EXIT_DONE;

	for (size_t i = 0; !result && i < page->n_events; i++) {
		if (cli->options.json)
			result = print_json_line(cli, &page->events[i]->base);
		else
			events_print_line(page->events[i]);
	}
	for (size_t i = 0; !*page->next_page_token && i < page->n_gaps; i++) {
		const size_t gap = (size_t)page->gaps[i];

		fprintf(stderr, "biomatch: %s\n",
			events_gaps[gap < sizeof(events_gaps) / sizeof(*events_gaps) ? gap : 0]);
		if (gap == EVENTS_GAP(ARCHIVED))
			print_complete_from("history", page->log_begins_at);
	}
	return result;
}

int run_subject_history(struct cli *cli)
{
	static const struct method method = {WIRE_RPC(OfficerService, ListHistory),
					     .missing_is_no = true};
	Biomatch__V1__ListHistoryRequest request = BIOMATCH__V1__LIST_HISTORY_REQUEST__INIT;
	const Biomatch__V1__ListHistoryResponse *page;
	ProtobufCMessage *reply;
	char *token = NULL;
	int result;

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.gallery = cli->options.args[0];
	request.subject_id = cli->options.args[1];
	request.await_nodes = true;
	do {
		result = cli_call(cli, &method, &request.base, &reply);
		if (result)
			break;
		page = WIRE_AS(ListHistoryResponse, reply);
		free(token);
		request.page_token = token = strdup(page->next_page_token);
		if (!token)
			return cli_fail_file(cli, "print the history", BM_ENOMEM);
		result = events_print_page(cli, page);
		if (page->coverage && page->coverage->n_missing_nodes)
			print_coverage(cli, page->coverage);
		arena_reset(&cli->arena);
	} while (!result && *token);
	free(token);
	return result;
}
