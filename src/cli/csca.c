/* csca import: what states publish about their signers becomes the service's trust in passports. */
#include "passport/csca.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cli.h"

/* Heard while the files are read, so that a long list does not hide what came before it. */
static void csca_note_skipped(void *context, const char *what)
{
	char clean[CSCA_MESSAGE_LEN];

	(void)context;
	text_clean(what, clean, sizeof(clean));
	fprintf(stderr, "biomatch: left out: %s\n", clean);
}

static void csca_add_row(struct table *table, const struct csca_country *country)
{
	const unsigned counts[] = {country->certificates, country->lists, country->added,
				   country->gone, country->expired};
	char cells[5][16];

	for (size_t i = 0; i < 5; i++)
		snprintf(cells[i], sizeof(cells[i]), "%u", counts[i]);
	table_add(table, country->country, cells[0], cells[1], cells[2], cells[3], cells[4], NULL);
}

static void csca_print_table(const struct csca_report *report)
{
	struct table *table = table_new(6);

	table_add(table, "country", "certificates", "lists", "new", "gone", "expired", NULL);
	for (size_t i = 0; i < report->n_countries; i++)
		csca_add_row(table, &report->countries[i]);
	table_print(table);
	table_free(table);
	if (report->signers)
		print_fact("passed over", "%u certificates of document signers", report->signers);
	if (report->skipped)
		print_fact("left out", "%u", report->skipped);
}

static int csca_print_json(const struct csca_report *report)
{
	json_t *countries = json_array(), *root;
	int result;

	for (size_t i = 0; i < report->n_countries; i++) {
		const struct csca_country *country = &report->countries[i];

		json_array_append_new(
			countries,
			json_pack("{s:s, s:i, s:i, s:i, s:i, s:i}", "country", country->country,
				  "certificates", (int)country->certificates, "lists",
				  (int)country->lists, "new", (int)country->added, "gone",
				  (int)country->gone, "expired", (int)country->expired));
	}
	root = json_pack("{s:o, s:i, s:i}", "countries", countries, "documentSigners",
			 (int)report->signers, "leftOut", (int)report->skipped);
	result = json_print(root, JSON_INDENT(2));
	json_decref(root);
	return result;
}

int run_csca_import(struct cli *cli)
{
	const struct csca_import import = {.files = (const char *const *)cli->options.args,
					   .n_files = cli->options.n_args,
					   .signer = cli->options.signer,
					   .out = cli->options.output,
					   .skipped = csca_note_skipped};
	char message[CSCA_MESSAGE_LEN];
	struct csca_report report;
	int error, result = EXIT_DONE;

	if (!import.out)
		return cli_fail(
			cli, EXIT_USAGE,
			&(struct failure){.message = "--out=DIR says which directory to write"});
	error = csca_import(&import, &report, message);
	if (error && !*message)
		return cli_fail_file(cli, "write the directory", error);
	if (error)
		return cli_fail(cli, EXIT_LOCAL, &(struct failure){.message = message});
	if (cli->options.json)
		result = csca_print_json(&report);
	else
		csca_print_table(&report);
	csca_report_free(&report);
	return result;
}
