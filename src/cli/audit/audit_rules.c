/*
 * The galleries' rules for ids, in a file beside the archives. With them, audit find turns any
 * spelling of an id into those under which the log can know the subject.
 */
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "audit.h"
#include "base/file.h"
#include "base/text/id_form.h"
#include "base/text/spelling.h"

#define RULES_FILE "id-rules.json"

/* An archive is a folder, or a file in a folder. */
static void rules_path(const char *archive, char out[PATH_MAX])
{
	const char *slash = strrchr(archive, '/');
	struct stat file;

	if (!stat(archive, &file) && S_ISDIR(file.st_mode))
		snprintf(out, PATH_MAX, "%s/" RULES_FILE, archive);
	else
		snprintf(out, PATH_MAX, "%.*s" RULES_FILE, slash ? (int)(slash + 1 - archive) : 0,
			 archive);
}

static int rules_fail(const struct cli *cli, const char *path)
{
	return audit_failf(cli, EXIT_LOCAL, 0,
			   "%s is damaged or cannot be read; use another copy of it", path);
}

/* A missing file has no rules. The caller releases *out, also after a failure. */
static int rules_load(const struct cli *cli, const char *path, json_t **out)
{
	struct stat file;

	*out = stat(path, &file) && errno == ENOENT ? json_array() : json_load_file(path, 0, NULL);
	return json_is_array(*out) ? EXIT_DONE : rules_fail(cli, path);
}

static bool rules_have(const json_t *rules, const json_t *rule)
{
	for (size_t i = 0; i < json_array_size(rules); i++) {
		if (json_equal(json_array_get(rules, i), rule))
			return true;
	}
	return false;
}

static int rules_add_new(json_t *rules, const Biomatch__V1__GalleryIdRule *from)
{
	json_t *rule = json_pack("{s:s, s:b, s:b, s:s, s:[]}", "gallery", from->gallery, "upper",
				 from->letter_case == BIOMATCH__V1__LETTER_CASE__LETTER_CASE_UPPER,
				 "lower",
				 from->letter_case == BIOMATCH__V1__LETTER_CASE__LETTER_CASE_LOWER,
				 "ignored", from->ignored, "spellings");
	bool failed = !rule;

	for (size_t i = 0; !failed && i < from->n_spellings; i++)
		failed = json_array_append_new(json_object_get(rule, "spellings"),
					       json_string(from->spellings[i]));
	if (!failed && !rules_have(rules, rule))
		failed = json_array_append(rules, rule);
	json_decref(rule);
	return failed ? BM_ENOMEM : 0;
}

static int rules_store(const char *path, const json_t *rules)
{
	char *text = json_dumps(rules, JSON_INDENT(2));
	const int error = text ? file_replace(path, text, strlen(text), 0600) : BM_ENOMEM;

	free(text);
	return error;
}

int audit_rules_keep(const struct cli *cli, const Biomatch__V1__ExportAuditResponse *page)
{
	char path[PATH_MAX];
	json_t *rules;
	size_t before;
	int error = 0, result;

	rules_path(cli->options.args[0], path);
	result = rules_load(cli, path, &rules);
	before = json_array_size(rules);
	for (size_t i = 0; !result && !error && i < page->n_id_rules; i++)
		error = rules_add_new(rules, page->id_rules[i]);
	if (!result && !error && json_array_size(rules) > before)
		error = rules_store(path, rules);
	if (error)
		result = cli_fail_file(cli, "write " RULES_FILE, error);
	json_decref(rules);
	return result;
}

static int rules_name(const struct keys *keys, const char *gallery, const char *id,
		      struct audit_names *names)
{
	uint8_t(*grown)[KEYS_PSEUDONYM_LEN] = reallocarray(names->at, names->n + 1, sizeof(*grown));

	if (!grown)
		return BM_ENOMEM;
	names->at = grown;
	return audit_pseudonym(keys, gallery, id, NULL, names->at[names->n++]);
}

/* Adds the normal form of an id under one rule, and each of its older spellings. */
static int rules_name_under(json_t *from, const struct keys *keys, const char *gallery,
			    const char *id, struct audit_names *names)
{
	char normal[ID_RULE_ID_MAX + 1], spelt[ID_RULE_ID_MAX + 1], fault[ID_RULE_FAULT_LEN];
	const char *its, *ignored;
	struct id_rule rule;
	json_t *spellings;
	int upper, lower, error;

	if (json_unpack(from, "{s:s, s:b, s:b, s:s, s:o}", "gallery", &its, "upper", &upper,
			"lower", &lower, "ignored", &ignored, "spellings", &spellings) ||
	    id_rule_init(&rule, "", (unsigned)(upper * ID_RULE_UPPER + lower * ID_RULE_LOWER),
			 ignored, fault))
		return BM_ECORRUPT;
	if (strcmp(its, gallery) != 0)
		return 0;
	names->has_rule = true;
	error = spelling_plain(id, normal, sizeof(normal));
	if (error || !id_rule_apply(&rule, normal))
		return error == BM_EINVAL ? 0 : error;
	error = rules_name(keys, gallery, normal, names);
	for (size_t i = 0; !error && i < json_array_size(spellings); i++) {
		const char *spelling = json_string_value(json_array_get(spellings, i));

		if (!spelling)
			return BM_ECORRUPT;
		if (id_spell(spelling, normal, spelt))
			error = rules_name(keys, gallery, spelt, names);
	}
	return error;
}

int audit_rules_name(const struct cli *cli, const struct keys *keys, struct audit_names *out)
{
	const char *gallery = cli->options.args[1], *id = cli->options.args[2];
	char path[PATH_MAX];
	json_t *rules;
	int error, result;

	rules_path(cli->options.args[0], path);
	result = rules_load(cli, path, &rules);
	error = result ? 0 : rules_name(keys, gallery, id, out);
	for (size_t i = 0; !result && !error && i < json_array_size(rules); i++)
		error = rules_name_under(json_array_get(rules, i), keys, gallery, id, out);
	json_decref(rules);
	if (error == BM_ECORRUPT)
		return rules_fail(cli, path);
	return error ? cli_fail_file(cli, "compute the pseudonym", error) : result;
}
