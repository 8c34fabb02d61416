/* policy close: turns purposes of the policy's file into comments, so that they can be restored. */
#include <stdlib.h>
#include <string.h>

#include "base/memstream.h"
#include "cli/certs/cert.h"
#include "cli/core/local.h"
#include "cli/core/policy_file.h"
#include "policy/members.h"

/* Returns the line on which a purpose begins, or 0. */
static unsigned shut_find_line(const char *text, const char *name)
{
	char message[YAML_MESSAGE_LEN];
	struct yaml_tree *tree;
	unsigned line = 0;

	if (yaml_tree_parse("", (struct bytes){(const uint8_t *)text, strlen(text)}, &tree,
			    message))
		return 0;
	for (const struct yaml_value *p = yaml_find(yaml_tree_root(tree), "purposes")->first; p;
	     p = p->next) {
		if (!strcmp(yaml_find_text(p, "name"), name))
			line = p->line;
	}
	yaml_tree_close(tree);
	return line;
}

/* An item of a list ends before the next line that is not indented further than its dash. */
static void shut_comment_item(const char *text, unsigned first, FILE *out)
{
	bool is_inside = false;
	size_t dash = 0;

	for (unsigned line = 1; *text; line++, text = local_next_line(text)) {
		const size_t indent = strspn(text, " ");
		const bool has_content = !strchr("#\r\n", text[indent]);

		if (line == first)
			dash = indent;
		if (has_content)
			is_inside = line == first || (is_inside && indent > dash);
		fprintf(out, "%s%.*s", is_inside && has_content ? "#" : "",
			(int)(local_next_line(text) - text), text);
	}
}

/* Returns the policy without exactly this purpose, or NULL. */
static struct policy *shut_leave_out(const struct policy *policy, const char *name)
{
	char message[POLICY_MESSAGE_LEN], *text = NULL;
	size_t len, before, after;
	struct policy *rest;
	FILE *out = memstream_open(&text, &len);
	int error;

	if (!out)
		return NULL;
	shut_comment_item(policy_yaml(policy), shut_find_line(policy_yaml(policy), name), out);
	if (fclose(out))
		return NULL;
	error = policy_parse((struct bytes){(uint8_t *)text, len}, NULL, &rest, message);
	free(text);
	if (error)
		return NULL;
	policy_purposes(policy, &before);
	policy_purposes(rest, &after);
	if (after + 1 == before && !policy_find(rest, name))
		return rest;
	policy_close(rest);
	return NULL;
}

/* Replaces *policy by the one without this purpose. */
static int shut_purpose(const struct cli *cli, const char *name, struct policy **policy)
{
	const struct policy_purpose *purpose = policy_find(*policy, name);
	char administrator[POLICY_URI_LEN];
	struct policy *rest;
	bool locks_out;

	if (!purpose)
		return cert_fail(cli, name, "the policy has no such purpose",
				 "nothing was changed");
	rest = shut_leave_out(*policy, name);
	if (!rest)
		return cert_fail(cli, name, "the file would not be valid without these lines",
				 "nothing was changed; remove the purpose with an editor");
	locks_out = policy_has_operation(purpose, POLICY_ADMIN) &&
		    !policy_find_administrator(rest, administrator);
	policy_close(*policy);
	*policy = rest;
	if (locks_out)
		return cert_fail(cli, name, "without it, no endpoint has the operation admin",
				 "nothing was changed");
	return EXIT_DONE;
}

static int shut_report(const struct options *o, const char *path)
{
	if (o->json)
		return json_tell(json_pack("{s:I,s:o}", "closed", (json_int_t)o->n_args, "file",
					   text_json(path)));
	for (size_t i = 0; i < o->n_args; i++)
		printf("%s is now a comment in %s\n", o->args[i], path);
	puts("The service keeps its policy until you reload it, or propose this file.");
	return EXIT_DONE;
}

int run_policy_close(struct cli *cli)
{
	const struct options *o = &cli->options;
	char own[PATH_MAX];
	const char *path = o->policy ? o->policy : own;
	struct policy *policy;
	int result;

	policy_file_locate(local_config(o), own);
	result = policy_file_open(cli, path, &policy);
	if (result)
		return result;
	for (size_t i = 0; !result && i < o->n_args; i++)
		result = shut_purpose(cli, o->args[i], &policy);
	if (!result && local_rewrite(path, policy_yaml(policy)))
		result = cert_fail_path(cli, "write", path, BM_EIO);
	policy_close(policy);
	return result ? result : shut_report(o, path);
}
