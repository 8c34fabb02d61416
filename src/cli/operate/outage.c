/* The commands `outage extend` and `outage passes`. */
#include <inttypes.h>

#include "base/parse.h"
#include "cli/command.h"

static void outage_print_extension(const Biomatch__V1__ExtendOutageResponse *extension)
{
	char when[32];

	time_format(extension->cut_off_since, when);
	print_fact("cut off", "since %s", when);
	time_format(extension->answers_until, when);
	print_fact("answers", "until %s", when);
	print_receipt(extension->receipt);
}

int run_outage_extend(struct cli *cli)
{
	static const struct method method = {WIRE_RPC(AdminService, ExtendOutage)};
	Biomatch__V1__ExtendOutageRequest request = BIOMATCH__V1__EXTEND_OUTAGE_REQUEST__INIT;
	ProtobufCMessage *reply;
	uint64_t hours;
	int result;

	if (parse_uint(cli->options.args[0], 1, UINT32_MAX, &hours))
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){.message = "HOURS is not a number from 1 to 12"});
	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	request.hours = (uint32_t)hours;
	result = cli_call(cli, &method, &request.base, &reply);
	if (result)
		return result;
	if (cli->options.json)
		return print_json(reply);
	outage_print_extension(WIRE_AS(ExtendOutageResponse, reply));
	return EXIT_DONE;
}

static void outage_print_line(const Biomatch__V1__DoubtfulPass *pass)
{
	const ProtobufCEnumValue *doubt = protobuf_c_enum_descriptor_get_value(
		&biomatch__v1__pass_doubt__descriptor, (int)pass->doubt);
	const char *const cells[] = {doubt ? doubt->name + strlen("PASS_DOUBT_") : "OTHER",
				     pass->endpoint, pass->gallery, pass->subject_id};
	char text[512];

	time_format(pass->time, text);
	printf("%s\t%" PRIu64, text, pass->sequence);
	for (size_t i = 0; i < sizeof(cells) / sizeof(*cells); i++) {
		text_clean(*cells[i] ? cells[i] : "-", text, sizeof(text));
		printf("\t%s", text);
	}
	putchar('\n');
}

static int outage_print_page(const struct cli *cli,
			     const Biomatch__V1__ListDoubtfulPassesResponse *page)
{
	if (cli->options.json)
		return print_json(&page->base);
	for (size_t i = 0; i < page->n_passes; i++)
		outage_print_line(page->passes[i]);
	return EXIT_DONE;
}

int run_outage_passes(struct cli *cli)
{
	static const struct method method = {WIRE_RPC(AdminService, ListDoubtfulPasses)};
	Biomatch__V1__ListDoubtfulPassesRequest request =
		BIOMATCH__V1__LIST_DOUBTFUL_PASSES_REQUEST__INIT;
	Google__Protobuf__Timestamp since = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	const Biomatch__V1__ListDoubtfulPassesResponse *page;
	uint64_t checked = 0, listed = 0, missing = 0;
	bool is_incomplete = false;
	ProtobufCMessage *reply;

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	since.seconds = cli->options.from_s;
	request.since = since.seconds ? &since : NULL;
	do {
		const int result =
			cli_call(cli, &method, &request.base, &reply)
				?: outage_print_page(cli,
						     WIRE_AS(ListDoubtfulPassesResponse, reply));

		if (result)
			return result;
		page = WIRE_AS(ListDoubtfulPassesResponse, reply);
		print_coverage(cli, page->coverage);
		checked += page->checked;
		listed += page->n_passes;
		for (size_t i = 0; i < page->n_passes; i++)
			missing += page->passes[i]->doubt ==
				   BIOMATCH__V1__PASS_DOUBT__PASS_DOUBT_NOT_STORED;
		is_incomplete |= page->incomplete;
		request.first = page->next;
		arena_reset(&cli->arena);
	} while (request.first);
	fprintf(stderr,
		"biomatch: %" PRIu64 " of %" PRIu64 " passes during outages are doubtful%s\n",
		listed - missing, checked,
		is_incomplete ? "; pruned or damaged records were not checked" : "");
	if (missing)
		fprintf(stderr,
			"biomatch: arrivals that are still not stored: %" PRIu64
			"; have their counters send them\n",
			missing);
	return EXIT_DONE;
}
