/* estate: the endpoints that are expected, certified and connected, from the operators' port. */
#include "roll.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/parse.h"
#include "cli/cli.h"
#include "cli/core/fetch.h"

#define ROLL_DEFAULT_AT "127.0.0.1:8444"
#define ROLL_WAIT_MS    10000
#define ROLL_CELL       64

static int roll_refuse(const struct cli *cli, enum exit_code code, const char *what,
		       const char *why)
{
	char message[320];

	snprintf(message, sizeof(message), "%.100s: %s", what, why);
	return cli_fail(cli, code, &(struct failure){.message = message});
}

static int roll_fetch(const struct cli *cli, json_t **out)
{
	const char *at = cli->options.n_args ? cli->options.args[0] : ROLL_DEFAULT_AT;
	char host[PARSE_HOST_MAX + 1], *text;
	uint16_t port;
	bool ok;

	if (parse_address(at, host, &port) || !*host)
		return roll_refuse(cli, EXIT_USAGE, at,
				   "not of the form host:port; name a site with --site");
	if (fetch_page(host, port, "/estate", ROLL_WAIT_MS, &text, &ok))
		return roll_refuse(cli, EXIT_CONNECTION, at,
				   "no operators' port answers; name the ops.listen of a running "
				   "biomatchd");
	*out = ok ? json_loads(text, 0, NULL) : NULL;
	free(text);
	if (json_is_array(json_object_get(*out, "sites")))
		return EXIT_DONE;
	return roll_refuse(cli, EXIT_SERVICE, at,
			   "the page /estate is not served; check the daemon's version, its "
			   "ops.names and its log");
}

static json_t *roll_find_site(const json_t *sites, const char *name)
{
	for (size_t i = 0; i < json_array_size(sites); i++) {
		if (!strcmp(roll_text(json_array_get(sites, i), "site"), name))
			return json_array_get(sites, i);
	}
	return NULL;
}

/* Keeps the sites of --site. The totals stay those of the whole estate. */
static int roll_choose_sites(const struct cli *cli, json_t *root)
{
	const struct list *names = &cli->options.sites;
	json_t *chosen = json_array();
	int result = EXIT_DONE;

	for (size_t i = 0; !result && i < names->n; i++) {
		json_t *site = roll_find_site(json_object_get(root, "sites"), names->items[i]);

		if (!site)
			result = roll_refuse(cli, EXIT_NO, names->items[i],
					     "no such site; `biomatch estate` lists them");
		else if (json_array_append(chosen, site))
			result = cli_fail_file(cli, "list the sites", BM_ENOMEM);
	}
	if (json_object_set_new(root, "sites", chosen) && !result)
		result = cli_fail_file(cli, "list the sites", BM_ENOMEM);
	return result;
}

static void roll_row_of_group(struct table *table, const char *site, const json_t *group)
{
	char connected[ROLL_CELL], certified[ROLL_CELL], waiting[ROLL_CELL] = "-";
	char missing[ROLL_CELL] = "-";

	snprintf(connected, ROLL_CELL, "%lld of %lld", roll_number(group, "connected"),
		 roll_number(group, "expected"));
	snprintf(certified, ROLL_CELL, "%lld", roll_number(group, "certified"));
	if (roll_number(group, "waiting"))
		snprintf(waiting, ROLL_CELL, "%lld, up to %lld s", roll_number(group, "waiting"),
			 roll_number(group, "longest_wait"));
	if (roll_number(group, "missing") &&
	    snprintf(missing, ROLL_CELL, "%s", roll_text(group, "absent")) >= ROLL_CELL)
		snprintf(missing, ROLL_CELL, "many; --site lists them");
	table_add(table, site, roll_text(group, "class"), roll_text(group, "state"), connected,
		  certified, waiting, missing, NULL);
}

static const char *roll_time(const json_t *row, const char *name, char out[32])
{
	const Google__Protobuf__Timestamp at = {.seconds = roll_number(row, name)};

	if (!at.seconds)
		return "-";
	time_format(&at, out);
	return out;
}

static void roll_rows_of_endpoints(struct table *table, const char *site, const json_t *group)
{
	const json_t *endpoints = json_object_get(group, "endpoints");
	const char *absent = roll_number(group, "missing") ? "missing" : "off";
	char number[ROLL_CELL], seen[32], until[32];

	for (size_t i = 0; i < json_array_size(endpoints); i++) {
		const json_t *one = json_array_get(endpoints, i);

		snprintf(number, ROLL_CELL, "%lld", roll_number(one, "number"));
		table_add(table, site, roll_text(group, "class"), number,
			  json_is_true(json_object_get(one, "connected")) ? "connected" : absent,
			  roll_time(one, "seen", seen), roll_text(one, "certificate"),
			  roll_time(one, "until", until), NULL);
	}
}

static void roll_print_sites(const json_t *sites, bool lists_endpoints)
{
	struct table *table = table_new(7);

	if (lists_endpoints)
		table_add(table, "SITE", "CLASS", "NUMBER", "STATE", "LAST SEEN", "CERTIFICATE",
			  "UNTIL", NULL);
	else
		table_add(table, "SITE", "CLASS", "STATE", "CONNECTED", "CERTIFIED", "WAITING",
			  "MISSING", NULL);
	for (size_t s = 0; s < json_array_size(sites); s++) {
		const json_t *site = json_array_get(sites, s);
		const json_t *groups = json_object_get(site, "classes");

		for (size_t g = 0; g < json_array_size(groups); g++)
			(lists_endpoints ? roll_rows_of_endpoints : roll_row_of_group)(
				table, roll_text(site, "site"), json_array_get(groups, g));
	}
	table_print(table);
	table_free(table);
}

static void roll_print(const json_t *root, bool lists_endpoints)
{
	const json_t *sites = json_object_get(root, "sites");

	if (json_array_size(sites))
		roll_print_sites(sites, lists_endpoints);
	if (!roll_number(root, "expected"))
		puts("No endpoint for travellers is expected: the policy's `estate` lists none.");
	else if (!lists_endpoints)
		printf("%lld endpoints for travellers: %lld certified, %lld connected, %lld "
		       "missing\n",
		       roll_number(root, "expected"), roll_number(root, "certified"),
		       roll_number(root, "connected"), roll_number(root, "missing"));
	if (json_is_true(json_object_get(root, "partial")))
		puts("Another daemon does not report its endpoints; see `biomatch doctor`.");
}

int run_estate(struct cli *cli)
{
	json_t *root = NULL;
	int result = roll_fetch(cli, &root);

	if (!result && cli->options.sites.n)
		result = roll_choose_sites(cli, root);
	if (!result && cli->options.json) {
		result = json_print(root, JSON_INDENT(2) | JSON_REAL_PRECISION(9));
		putchar('\n');
	} else if (!result) {
		roll_print(root, cli->options.sites.n > 0);
	}
	json_decref(root);
	return result;
}
