/* cert officers: personal certificates for a list of people. The CA's record says who has one. */
#include "staff.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/core/local.h"
#include "policy/needs.h"
#include "policy/posts.h"

#define STAFF_MAX_NUMBER 100000

/* Returns whether an entry is this CA's, and for the officers' class. */
static bool staff_concerns(const struct staff *staff, const struct cert_entry *entry,
			   struct policy_endpoint *out)
{
	return !policy_endpoint_parse(entry->name, out) && !strcmp(out->class, staff->class) &&
	       !strcmp(out->deployment, policy_deployment(staff->run.policy)) &&
	       !strcmp(entry->ca, staff->run.ca_key);
}

static bool staff_is_valid(const struct staff *staff, const struct cert_entry *entry)
{
	return entry->until_s > clock_wall_ms() / 1000 &&
	       !cert_entry_is_revoked(&staff->run.record, staff->run.ca.cert, entry);
}

/* An endpoint that may sit at any site owns its number at all of them. */
static int staff_note_taken(struct staff *staff, const char *uri, bool is_valid)
{
	const char *const keys[] = {uri, basename(uri)};

	for (size_t i = 0; i < 2; i++) {
		if ((is_valid || !json_object_get(staff->taken, keys[i])) &&
		    json_object_set_new(staff->taken, keys[i], json_boolean(is_valid)))
			return cli_fail_file(staff->run.cli, "list the officers", BM_ENOMEM);
	}
	return EXIT_DONE;
}

/* Looks for a free number of one group. reuses allows one whose certificates have all ended. */
static bool staff_try_post(const struct staff *staff, const struct policy_post *post, bool reuses,
			   struct staff_row *row)
{
	const struct policy *policy = staff->run.policy;
	char path[PATH_MAX];

	for (uint64_t number = post->first; number < post->first + post->count; number++) {
		const json_t *taken;

		snprintf(row->uri, sizeof(row->uri), CERTNAME_SCHEME "%s/%s/%s/%" PRIu64,
			 policy_deployment(policy), *row->site ? row->site : post->site,
			 staff->class, number);
		taken = json_object_get(staff->taken,
					post->any_site ? basename(row->uri) : row->uri);
		if (json_is_true(taken) || (taken && !reuses) ||
		    policy_why_unlisted(policy, row->uri))
			continue;
		/* A key that the record does not know belongs to somebody else. */
		if (json_object_get(staff->taken, row->uri) ||
		    access(staff_path(staff, row->uri, ".key", path), F_OK))
			return true;
	}
	*row->uri = '\0';
	return false;
}

/* New numbers come first, so that an endpoint in the audit log stays one person's. */
static void staff_choose_endpoint(const struct staff *staff, struct staff_row *row)
{
	struct policy_post post = {
		.site = "head-office", .first = 1, .count = STAFF_MAX_NUMBER, .any_site = true};
	const struct policy *policy = staff->run.policy;
	bool has_group = false;

	if (!policy_has_estate(policy) && staff_try_post(staff, &post, false, row))
		return;
	for (int reuses = 0; reuses < 2; reuses++) {
		for (size_t at = 0; policy_next_post(policy, clock_wall_ms(), &at, &post);) {
			if (strcmp(post.class, staff->class) != 0 ||
			    (*row->site && !post.any_site && strcmp(post.site, row->site) != 0))
				continue;
			has_group = true;
			if (staff_try_post(staff, &post, reuses, row))
				return;
		}
	}
	if (has_group || !*row->site)
		staff_refuse(row,
			     "the estate has no free number of class %s; raise its count, or "
			     "revoke certificates that nobody uses",
			     staff->class);
	else
		staff_refuse(
			row,
			"the estate lists no %s at %s; add `any_site: true` to that class's group",
			staff->class, row->site);
}

/* Returns the person's valid certificate that ends last, or else the latest one, or NULL. */
static const struct cert_entry *staff_find(const struct staff *staff,
					   const struct cert_person *person)
{
	const struct cert_record *record = &staff->run.record;
	const struct cert_entry *valid = NULL, *latest = NULL;
	struct policy_endpoint endpoint;

	for (size_t i = 0; i < record->n; i++) {
		const struct cert_entry *entry = &record->entries[i];

		if (!cert_same_person(person, &entry->person) ||
		    !staff_concerns(staff, entry, &endpoint))
			continue;
		if (!latest || entry->line > latest->line)
			latest = entry;
		if (staff_is_valid(staff, entry) && (!valid || entry->until_s > valid->until_s))
			valid = entry;
	}
	return valid ? valid : latest;
}

/* Returns what the row states differently from a certificate, or NULL. */
static const char *staff_difference(const struct staff_row *row, const struct cert_entry *entry)
{
	struct policy_endpoint endpoint;

	if (strcmp(row->person.title, entry->person.title) != 0)
		return "rank";
	if (strcasecmp(row->person.staff_id, entry->person.staff_id) != 0)
		return "staff id";
	if (strcmp(row->person.name, entry->person.name) != 0)
		return "name";
	if (*row->site && !policy_endpoint_parse(entry->name, &endpoint) &&
	    strcmp(row->site, endpoint.site) != 0)
		return "site";
	return NULL;
}

/* Handles an officer who has a valid certificate. Returns the list into which the row goes. */
static json_t *staff_plan_holder(const struct staff *staff, struct staff_row *row,
				 const struct cert_entry *held)
{
	const struct issuing *run = &staff->run;
	const char *differs = staff_difference(row, held);
	const char *unlisted = policy_why_unlisted(run->policy, held->name);
	const bool is_due = held->until_s < run->ca_until_s &&
			    cert_ends_soon(held->until_s - clock_wall_ms() / 1000,
					   held->until_s - held->from_s);

	snprintf(row->uri, sizeof(row->uri), "%s", held->name);
	if (differs || unlisted)
		staff_refuse(row,
			     "already certified, but %s%s; for a new certificate, first run: "
			     "biomatch cert revoke %s %s",
			     differs ? "with another " : "", differs ? differs : unlisted,
			     QUOTED(run->ca.base), QUOTED(held->name));
	return is_due || run->cli->options.renew ? run->renewed : staff->kept;
}

/* Gives the row its endpoint, or a fault. Returns the list into which a good row goes. */
static json_t *staff_plan(const struct staff *staff, struct staff_row *row)
{
	const struct issuing *run = &staff->run;
	const struct cert_entry *held = staff_find(staff, &row->person);

	if (held && staff_is_valid(staff, held))
		return staff_plan_holder(staff, row, held);
	if (held && cert_entry_is_revoked(&run->record, run->ca.cert, held) &&
	    !staff_difference(row, held) && !run->cli->options.replace)
		staff_refuse(row, "this officer's certificate was revoked; remove the row, or ask "
				  "for a new one with --replace");
	else
		staff_choose_endpoint(staff, row);
	return run->issued;
}

static int staff_certify(struct staff *staff, struct staff_row *row)
{
	struct issuing *run = &staff->run;
	json_t *list = *row->fault ? NULL : staff_plan(staff, row);
	char file[PATH_MAX];
	bool is_new;
	int result;

	if (strstr(row->uri, "/."))
		staff_refuse(
			row,
			"a site or class that begins with a dot cannot be a folder; rename it");
	if (*row->fault)
		list = run->remarks;
	is_new = list == run->issued || list == run->renewed;
	if (json_array_append_new(
		    list,
		    json_pack("{s:I,s:s,s:s,s:s,s:s,s:o*,s:s*}", "row", (json_int_t)row->number,
			      "officer", row->person.name, "staff_id", row->person.staff_id, "rank",
			      row->person.title, "name", row->uri, "file",
			      is_new ? text_json(staff_path(staff, row->uri, ".p12", file)) : NULL,
			      "why", *row->fault ? row->fault : NULL)))
		return cli_fail_file(run->cli, "list the officers", BM_ENOMEM);
	if (!is_new)
		return EXIT_DONE;
	result = run->cli->options.dry_run ? EXIT_DONE : staff_issue(staff, row);
	return result ? result : staff_note_taken(staff, row->uri, true);
}

static int staff_work(struct staff *staff)
{
	const struct cert_record *record = &staff->run.record;
	const struct options *o = &staff->run.cli->options;
	struct policy_endpoint endpoint;
	int result = o->dry_run ? EXIT_DONE : issuing_copy_ca(&staff->run, o->args[1]);

	for (size_t i = 0; !result && i < record->n; i++) {
		const struct cert_entry *entry = &record->entries[i];

		if (staff_concerns(staff, entry, &endpoint))
			result = staff_note_taken(staff, entry->name, staff_is_valid(staff, entry));
	}
	for (size_t i = 0; !result && i < staff->n; i++)
		result = staff_certify(staff, &staff->rows[i]);
	return result;
}

static bool staff_lists(const struct staff *staff, const struct cert_person *person)
{
	for (size_t i = 0; i < staff->n; i++) {
		if (cert_same_person(person, &staff->rows[i].person))
			return true;
	}
	return false;
}

/* A list may cover one site only, so the certified officers whom it lacks are only named. */
static int staff_find_others(struct staff *staff)
{
	struct policy_endpoint endpoint;

	for (size_t i = 0; i < staff->run.record.n; i++) {
		const struct cert_entry *entry = &staff->run.record.entries[i];
		const struct cert_person *person = &entry->person;

		if (!*person->name || !staff_concerns(staff, entry, &endpoint) ||
		    !staff_is_valid(staff, entry) || staff_lists(staff, person) ||
		    staff_find(staff, person) != entry)
			continue;
		if (json_array_append_new(staff->others,
					  json_pack("{s:s,s:s,s:s,s:s}", "officer", person->name,
						    "staff_id", person->staff_id, "rank",
						    person->title, "name", entry->name)))
			return cli_fail_file(staff->run.cli, "list the officers", BM_ENOMEM);
	}
	return EXIT_DONE;
}

static const char *staff_text(const json_t *list, size_t at, const char *key)
{
	const char *text = json_string_value(json_object_get(json_array_get(list, at), key));

	return text ? text : "";
}

static void staff_add_lines(struct table *table, const json_t *list, const char *state,
			    const char *place)
{
	for (size_t i = 0; i < json_array_size(list); i++)
		table_add(table, staff_text(list, i, "officer"), staff_text(list, i, "staff_id"),
			  staff_text(list, i, "rank"), state, staff_text(list, i, place), NULL);
}

static void staff_print(const struct staff *staff)
{
	const struct issuing *run = &staff->run;
	struct table *table = table_new(5);

	table_add(table, "officer", "staff id", "rank", "state", "certificate", NULL);
	staff_add_lines(table, staff->others, "not in the list", "name");
	staff_add_lines(table, staff->kept, "kept", "name");
	staff_add_lines(table, run->renewed, "renewed", "file");
	staff_add_lines(table, run->issued, "issued", "file");
	table_print(table);
	table_free(table);
	for (const struct staff_row *row = staff->rows; row < staff->rows + staff->n; row++) {
		if (*row->fault)
			printf("row %zu%s%s: %s\n", row->number, *row->person.name ? ", " : "",
			       row->person.name, row->fault);
	}
	printf("%s%zu issued, %zu renewed, %zu kept, %zu skipped\n",
	       run->cli->options.dry_run ? "without --dry-run: " : "", json_array_size(run->issued),
	       json_array_size(run->renewed), json_array_size(staff->kept),
	       json_array_size(run->remarks));
}

static int staff_report(const struct staff *staff)
{
	const struct issuing *run = &staff->run;

	if (!run->cli->options.classes.n &&
	    policy_lets(run->policy, staff_text(run->issued, 0, "name"), POLICY_ADMIN))
		fprintf(stderr, "warning: the policy lets class %s administer the service, too\n",
			staff->class);
	if (!run->cli->options.json)
		staff_print(staff);
	else if (json_tell(json_pack("{s:O,s:O,s:O,s:O,s:O}", "issued", run->issued, "renewed",
				     run->renewed, "kept", staff->kept, "not_listed", staff->others,
				     "remarks", run->remarks)))
		return EXIT_LOCAL;
	return json_array_size(run->remarks) ? EXIT_REFER : EXIT_DONE;
}

/* Returns a purpose of the class, if possible one with a senior_rank; or NULL. */
static const struct policy_purpose *staff_purpose_of(const struct policy *policy, const char *class)
{
	size_t n;
	const struct policy_purpose *all = policy_purposes(policy, &n), *found = NULL;

	for (size_t i = 0; i < n; i++) {
		if (policy_has_class(&all[i], class) &&
		    (!found || (!found->senior_rank && all[i].senior_rank)))
			found = &all[i];
	}
	return found;
}

static int staff_choose_class(struct staff *staff)
{
	const struct cli *cli = staff->run.cli;
	const struct policy *policy = staff->run.policy;
	const struct policy_purpose *purpose = policy_casework(policy, LOCAL_CASEWORK);

	staff->class = cli->options.classes.n ? cli->options.classes.items[0] : NULL;
	if (!staff->class && !purpose)
		return cert_fail(cli, staff->run.policy_path, "no purpose has the operation cases",
				 "add one, or name the people's class with --class");
	if (!staff->class)
		staff->class = policy_officers_class(purpose);
	else if (!purpose || !policy_has_class(purpose, staff->class))
		purpose = staff_purpose_of(policy, staff->class);
	if (!purpose || cli->options.classes.n > 1)
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){.message = "--class must name one class that a "
							     "purpose of the policy has"});
	/* Without senior_rank, a senior is whoever outranks the others. */
	staff->senior_rank = purpose->senior_rank ? purpose->senior_rank
						  : MAX(2u, policy_needed_staff(policy).rank);
	return EXIT_DONE;
}

int run_cert_officers(struct cli *cli)
{
	const struct options *o = &cli->options;
	struct staff staff = {.kept = json_array(), .others = json_array(), .taken = json_object()};
	int result = issuing_open(&staff.run, cli, o->args[1]);

	if (!result)
		result = staff_choose_class(&staff);
	if (!result)
		result = staff_read_list(&staff);
	if (!result)
		result = issuing_open_ca(&staff.run);
	if (!result)
		result = staff_work(&staff);
	if (!result)
		result = staff_find_others(&staff);
	if (!result)
		result = staff_report(&staff);
	json_decref(staff.kept);
	json_decref(staff.others);
	json_decref(staff.taken);
	free(staff.rows);
	issuing_close(&staff.run);
	return result;
}
