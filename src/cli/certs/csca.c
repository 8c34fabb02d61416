/* csca import: what states publish about their signers becomes the service's trust in passports. */
#include "passport/csca.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/cli.h"
#include "cli/core/walk.h"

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

/* The arguments, with the files of each folder in its place. */
struct csca_files {
	char **paths;
	size_t n;
	const char *folder; /* "" for none */
};

/* A file that cannot be read fails the import, which names it. */
static int csca_add_file(void *ctx, const char *file, int fault)
{
	struct csca_files *files = ctx;
	char **more;

	if (fault == WALK_AGAIN)
		return 0;
	more = reallocarray(files->paths, files->n + 1, sizeof(*more));
	if (!more)
		return BM_ENOMEM;
	files->paths = more;
	if (asprintf(&more[files->n], "%s%s%s", files->folder, *files->folder ? "/" : "", file) < 0)
		return BM_ENOMEM;
	files->n++;
	return 0;
}

static int csca_import_files(const struct cli *cli, const struct csca_files *files)
{
	const struct csca_import import = {.files = (const char *const *)files->paths,
					   .n_files = files->n,
					   .signers =
						   (const char *const *)cli->options.signers.items,
					   .n_signers = cli->options.signers.n,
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

int run_csca_import(struct cli *cli)
{
	struct csca_files files = {0};
	int result = 0;

	for (size_t i = 0; !result && i < cli->options.n_args; i++) {
		const char *path = cli->options.args[i];
		struct stat st;

		files.folder = !stat(path, &st) && S_ISDIR(st.st_mode) ? path : "";
		result = *files.folder ? walk_folder(path, csca_add_file, &files)
				       : csca_add_file(&files, path, 0);
	}
	result = result ? cli_fail_file(cli, "read the folder", result)
			: csca_import_files(cli, &files);
	for (size_t i = 0; i < files.n; i++)
		free(files.paths[i]);
	free(files.paths);
	return result;
}
