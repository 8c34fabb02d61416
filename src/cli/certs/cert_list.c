/* cert list: shows when each certificate of a CA expires. */
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/pem.h"
#include "base/utc.h"
#include "cert.h"
#include "cert_record.h"

struct listed {
	const struct cert_entry *entry;
	const char *state;
};

static int list_by_end(const void *one, const void *other)
{
	const struct cert_entry *a = ((const struct listed *)one)->entry;
	const struct cert_entry *b = ((const struct listed *)other)->entry;

	if (a->until_s != b->until_s)
		return a->until_s < b->until_s ? -1 : 1;
	return (a->line > b->line) - (a->line < b->line);
}

/* An endpoint's latest certificate comes first. */
static int list_by_name(const void *one, const void *other)
{
	const int order = strcmp(((const struct listed *)one)->entry->name,
				 ((const struct listed *)other)->entry->name);

	return order ? order : list_by_end(other, one);
}

static void list_judge(struct listed *rows, size_t n, const struct cert_record *record,
		       const X509 *ca)
{
	const int64_t now_s = clock_wall_ms() / 1000;
	const char *renewed = ""; /* the last name that has a valid certificate */

	qsort(rows, n, sizeof(*rows), list_by_name);
	for (struct listed *row = rows; row < rows + n; row++) {
		const struct cert_entry *entry = row->entry;

		if (entry->revoked_s ||
		    cert_record_lists(record, X509_get_subject_name(ca), entry)) {
			row->state = "revoked";
		} else if (entry->until_s <= now_s) {
			row->state = "expired";
		} else if (!strcmp(renewed, entry->name)) {
			row->state = "replaced";
		} else {
			row->state = cert_ends_soon(entry->until_s - now_s,
						    entry->until_s - entry->from_s)
					     ? "expiring"
					     : "valid";
			renewed = entry->name;
		}
	}
	qsort(rows, n, sizeof(*rows), list_by_end);
}

static int list_print(const struct cli *cli, const struct listed *rows, size_t n)
{
	const int64_t before_s = cli->options.before_s;
	json_t *all = json_array(), *root = json_pack("{s:o}", "certificates", all);
	struct table *table = table_new(4);
	int result = EXIT_DONE;

	if (!root || !table)
		result = cli_fail_file(cli, "list the certificates", BM_ENOMEM);
	else
		table_add(table, "ends", "state", "name", "serial", NULL);
	for (size_t i = 0; !result && i < n && (!before_s || rows[i].entry->until_s < before_s);
	     i++) {
		const struct cert_entry *entry = rows[i].entry;
		char ends[32];

		time_format(&(Google__Protobuf__Timestamp){.seconds = entry->until_s}, ends);
		table_add(table, ends, rows[i].state, entry->name, entry->serial, NULL);
		utc_format_time(entry->until_s, ends);
		json_array_append_new(all, json_pack("{s:s,s:s,s:s,s:s}", "ends", ends, "state",
						     rows[i].state, "name", entry->name, "serial",
						     entry->serial));
	}
	if (!result && cli->options.json)
		result = json_print(root, JSON_INDENT(2));
	else if (!result)
		table_print(table);
	if (table)
		table_free(table);
	json_decref(root);
	return result;
}

/* The CA is listed, too, because all its certificates expire with it. */
static int list_all(const struct cli *cli, const struct cert_record *record, const X509 *ca)
{
	struct listed *rows = calloc(record->n + 1, sizeof(*rows));
	struct cert_entry own;
	int result;

	if (!rows || !cert_entry_init(&own, ca, ca)) {
		free(rows);
		return cert_fail_openssl(cli, "list the certificates");
	}
	strcpy(own.name, "the CA");
	own.line = SIZE_MAX;
	rows[record->n].entry = &own;
	for (size_t i = 0; i < record->n; i++)
		rows[i].entry = &record->entries[i];
	list_judge(rows, record->n + 1, record, ca);
	result = list_print(cli, rows, record->n + 1);
	free(rows);
	return result;
}

int run_cert_list(struct cli *cli)
{
	struct cert_record record = {0};
	char path[PATH_MAX];
	FILE *file;
	X509 *ca;
	int result;

	snprintf(path, sizeof(path), "%.4000s.pem", cli->options.args[0]);
	file = fopen(path, "re");
	if (!file)
		return cert_fail_path(cli, "read", path, BM_EIO);
	ca = PEM_read_X509(file, NULL, pem_no_pass_phrase, NULL);
	fclose(file);
	result = ca ? cert_record_open(cli, cli->options.args[0], false, &record)
		    : cert_fail(cli, path, "is not a certificate in PEM",
				"name a CA without its suffix");
	if (!result)
		result = list_all(cli, &record, ca);
	cert_record_close(&record);
	X509_free(ca);
	return result;
}
