/* cert estate: certificates for the endpoints that the policy lists. */
#include <libgen.h>
#include <string.h>

#include "base/clock.h"
#include "cli/core/local.h"
#include "cli/core/policy_file.h"
#include "issuing.h"

int issuing_open(struct issuing *run, const struct cli *cli, const char *folder)
{
	const struct options *o = &cli->options;
	char config[PATH_MAX];

	*run = (struct issuing){.cli = cli,
				.issued = json_array(),
				.renewed = json_array(),
				.remarks = json_array(),
				.skipped = o->requests ? json_array() : NULL};
	if (!*folder)
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){.message = "FOLDER is empty; name one"});
	snprintf(config, sizeof(config), "%s", local_config(o));
	snprintf(run->ca_base, PATH_MAX, "%.4000s/pki/ca", dirname(config));
	if (o->policy)
		snprintf(run->policy_path, PATH_MAX, "%s", o->policy);
	else
		policy_file_locate(local_config(o), run->policy_path);
	return policy_file_open(cli, run->policy_path, &run->policy);
}

static bool issuing_finds(const struct issuing *run, const char *name, bool is_site)
{
	struct policy_member member = {0};

	while (policy_next_member(run->policy, &member)) {
		if (issuing_chooses(run, &member) &&
		    !strcmp(name, is_site ? member.site : member.class))
			return true;
	}
	return false;
}

/* A mistyped name would silently leave its endpoints out. */
static int issuing_check_names(const struct issuing *run, const struct list *names, bool is_site)
{
	char message[256];

	for (size_t i = 0; i < names->n; i++) {
		if (issuing_finds(run, names->items[i], is_site))
			continue;
		snprintf(message, sizeof(message),
			 "the estate has no endpoint for --%s=%.100s with these options",
			 is_site ? "site" : "class", names->items[i]);
		return cli_fail(
			run->cli, EXIT_USAGE,
			&(struct failure){
				.message = message,
				.hint = "spell it as the policy does; offices need --class"});
	}
	return EXIT_DONE;
}

int issuing_open_ca(struct issuing *run)
{
	const struct cli *cli = run->cli;
	const char *base = cli->options.signer ? cli->options.signer : run->ca_base;
	struct cert_entry own;
	const int result =
		cert_open_issuer(cli, base, &run->ca)
			?: cert_record_open(cli, base, !cli->options.dry_run, &run->record);

	if (result)
		return result;
	if (!cert_entry_init(&own, run->ca.cert, run->ca.cert) ||
	    !cert_ledger_init(&run->ledger, &run->record, run->ca.cert))
		return cert_fail_path(cli, "read", run->record.path, BM_ENOMEM);
	memcpy(run->ca_key, own.key, sizeof(own.key));
	run->ca_until_s = own.until_s;
	if (own.until_s > clock_wall_ms() / 1000)
		return EXIT_DONE;
	return cert_fail(cli, base, "this CA has ended",
			 "make a new one with 'biomatch cert ca', and name it with --signer");
}

/* A renewed officer has a new key, and keeps the former one until its certificate ends. */
static bool issuing_has_one_holder(const struct issuing *run, const json_t *keys)
{
	const struct cert_person *first = NULL;

	for (size_t i = 0; i < run->record.n; i++) {
		const struct cert_entry *entry = &run->record.entries[i];

		if (!json_object_get(keys, entry->key))
			continue;
		first = first ? first : &entry->person;
		if (!cert_same_person(first, &entry->person))
			return false;
	}
	return true;
}

/* Checks an endpoint that the CA has certified earlier, for these keys. */
static int issuing_review(struct issuing *run, const char *uri, json_t *keys)
{
	const char *holder = json_string_value(
		json_object_get(run->ledger.keys, json_object_iter_key(json_object_iter(keys))));
	struct policy_member member;
	char why[CERTNAME_MAX + 128];

	if (!policy_find_member(run->policy, uri, &member))
		snprintf(why, sizeof(why), "certified, but %s; list it or revoke it",
			 issuing_why_unlisted(run, uri));
	else if (json_object_size(keys) > 1 && !issuing_has_one_holder(run, keys))
		snprintf(why, sizeof(why),
			 "the name is there twice: it is certified for %zu keys; revoke the others "
			 "by their serial numbers",
			 json_object_size(keys));
	else if (strcmp(holder, uri) != 0)
		snprintf(why, sizeof(why), "the key is there twice: %s has it, too; revoke it",
			 holder);
	else
		return EXIT_DONE;
	return issuing_remark(run, "", uri, why);
}

static int issuing_review_all(struct issuing *run)
{
	json_t *names = run->ledger.names;
	int result = EXIT_DONE;

	for (void *at = json_object_iter(names); !result && at;
	     at = json_object_iter_next(names, at))
		result = issuing_review(run, json_object_iter_key(at), json_object_iter_value(at));
	return result;
}

static int issuing_work(struct issuing *run)
{
	const struct options *o = &run->cli->options;
	struct policy_member member = {0};
	int result = o->dry_run ? EXIT_DONE : issuing_copy_ca(run, o->args[0]);

	while (!result && policy_next_member(run->policy, &member)) {
		if (!issuing_chooses(run, &member))
			continue;
		run->chosen++;
		run->lacking += !json_object_get(run->ledger.names, member.uri);
		if (!o->requests)
			result = issuing_provide(run, &member);
	}
	if (!result && o->requests)
		result = issuing_sign_requests(run);
	return result ?: issuing_review_all(run) ?: issuing_report(run);
}

void issuing_close(struct issuing *run)
{
	json_decref(run->issued);
	json_decref(run->renewed);
	json_decref(run->remarks);
	json_decref(run->skipped);
	cert_ledger_deinit(&run->ledger);
	cert_record_close(&run->record);
	cert_close_issuer(&run->ca);
	if (run->policy)
		policy_close(run->policy);
}

int run_cert_estate(struct cli *cli)
{
	const struct options *o = &cli->options;
	struct issuing run;
	int result = issuing_open(&run, cli, o->args[0]);

	if (!result && !policy_has_estate(run.policy))
		result = cert_fail(
			cli, run.policy_path, "has no estate",
			"list the endpoints there, or certify each with 'biomatch cert endpoint'");
	if (!result)
		result = issuing_check_names(&run, &o->classes, false)
				 ?: issuing_check_names(&run, &o->sites, true);
	if (!result)
		result = issuing_open_ca(&run) ?: issuing_work(&run);
	issuing_close(&run);
	return result;
}
