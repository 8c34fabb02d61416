/* Which endpoints a run is about, and what it says of them. */
#include <string.h>

#include "issuing.h"

static bool issuing_names(const struct list *list, const char *name)
{
	for (size_t i = 0; i < list->n; i++) {
		if (!strcmp(list->items[i], name))
			return true;
	}
	return false;
}

/* A device must not get an administrator's name by asking for it, so offices need --class. */
bool issuing_chooses(const struct issuing *run, const struct policy_member *member)
{
	const struct options *o = &run->cli->options;

	return (!o->sites.n || issuing_names(&o->sites, member->site)) &&
	       (o->classes.n ? issuing_names(&o->classes, member->class)
			     : member->serves_travellers);
}

const char *issuing_why_unlisted(const struct issuing *run, const char *uri)
{
	return policy_why_unlisted(run->policy, uri) ?: "the estate writes this number differently";
}

int issuing_remark(struct issuing *run, const char *file, const char *uri, const char *why)
{
	char name[PATH_MAX];

	text_clean(file, name, sizeof(name));
	if (!run->cli->options.json)
		printf("%s%s%s: %s\n", name, *file && *uri ? ": " : "", uri, why);
	if (json_array_append_new(run->remarks, json_pack("{s:o,s:s,s:s}", "file", text_json(file),
							  "name", uri, "why", why)))
		return cli_fail_file(run->cli, "list the endpoints", BM_ENOMEM);
	return EXIT_DONE;
}

int issuing_skip(struct issuing *run, const char *file)
{
	char name[PATH_MAX];

	text_clean(file, name, sizeof(name));
	if (!run->cli->options.json)
		printf("%s: skipped, because it has no certificate request in PEM or DER\n", name);
	if (json_array_append_new(run->skipped, text_json(file)))
		return cli_fail_file(run->cli, "list the files", BM_ENOMEM);
	return EXIT_DONE;
}

static int issuing_report_json(const struct issuing *run)
{
	json_t *root = json_pack("{s:I,s:I,s:O,s:O,s:O,s:O*}", "endpoints", (json_int_t)run->chosen,
				 "certified", (json_int_t)(run->chosen - run->lacking), "issued",
				 run->issued, "renewed", run->renewed, "remarks", run->remarks,
				 "skipped", run->skipped);
	const int result = root ? json_print(root, JSON_INDENT(2))
				: cli_fail_file(run->cli, "list the endpoints", BM_ENOMEM);

	json_decref(root);
	return result;
}

int issuing_report(const struct issuing *run)
{
	const struct options *o = &run->cli->options;
	const int result = json_array_size(run->remarks) ? EXIT_REFER : EXIT_DONE;

	if (o->json)
		return issuing_report_json(run) ?: result;
	printf("%s%zu issued, %zu renewed, in %s; %zu of %zu endpoints are certified\n",
	       o->dry_run ? "without --dry-run: " : "", json_array_size(run->issued),
	       json_array_size(run->renewed), o->args[0], run->chosen - run->lacking, run->chosen);
	return result;
}
