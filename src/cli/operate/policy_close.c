/* policy close: turns purposes of the policy's file into comments, so that they can be restored. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/conf/conf.h"
#include "base/memstream.h"
#include "base/parse.h"
#include "cli/certs/cert.h"
#include "cli/core/fetch.h"
#include "cli/core/local.h"
#include "cli/core/policy_file.h"
#include "policy/members.h"
#include "waiting.h"

#define SHUT_WAIT_MS 30000
/* A new version is the beginning of the former one, this mark, and a checksum of the text. */
#define SHUT_MARK     "-closed-"
#define SHUT_STEM_MAX 40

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

/* Returns the number of the purpose's cases that wait, or -1 if the service cannot be asked. */
static double shut_count_cases(const struct cli *cli, const char *name)
{
	char message[CONF_MESSAGE_LEN], host[PARSE_HOST_MAX + 1];
	struct reading metrics;
	struct conf *conf;
	uint16_t port;
	double n = -1;

	if (conf_open(local_config(&cli->options), &conf, message))
		return n;
	if (!parse_address(conf->ops.listen, host, &port) &&
	    !fetch_reading(*host ? host : "localhost", port, SHUT_WAIT_MS, &metrics)) {
		n = waiting_cases(&metrics, name);
		reading_deinit(&metrics);
	}
	conf_close(conf);
	return n;
}

/* A verdict stores a waiting face only if the policy still allows that write. */
static int shut_check_cases(const struct cli *cli, const struct policy_purpose *purpose)
{
	const bool writes = policy_has_operation(purpose, POLICY_ENROL) ||
			    policy_has_operation(purpose, POLICY_UPDATE);
	const double n = writes && purpose->cases.open && !cli->options.force
				 ? shut_count_cases(cli, purpose->name)
				 : 0;
	char why[128];

	if (n < 0)
		fprintf(stderr,
			"warning: no service answers on this machine; have the cases of %s decided "
			"before you use this policy, or their faces are dropped\n",
			purpose->name);
	if (n < 1)
		return EXIT_DONE;
	snprintf(why, sizeof(why),
		 "cases still wait for an officer, and their faces would be dropped: %.0f", n);
	return cert_fail(
		cli, purpose->name, why,
		"nothing was changed; have them decided first, or accept the loss with --force");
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
	if (shut_check_cases(cli, purpose))
		return EXIT_LOCAL;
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

/* Replaces the version's text at one place. Returns NULL unless that is where the file states it.
 */
static struct policy *shut_try_version(const struct policy *policy, const char *at,
				       const char *version)
{
	const char *former = policy_yaml(policy);
	char message[POLICY_MESSAGE_LEN], *text;
	struct policy *next;
	int error;

	if (asprintf(&text, "%.*s%s%s", (int)(at - former), former, version,
		     at + strlen(policy_version(policy))) < 0)
		return NULL;
	error = policy_parse(bytes_of_text(text), NULL, &next, message);
	free(text);
	if (error)
		return NULL;
	if (!strcmp(policy_version(next), version))
		return next;
	policy_close(next);
	return NULL;
}

/* A version names one text in the audit log, so a proposal under the former one is refused. */
static void shut_rename(struct policy **policy)
{
	const char *text = policy_yaml(*policy), *former = policy_version(*policy);
	const char *mark = strstr(former, SHUT_MARK);
	const size_t stem = mark ? (size_t)(mark - former) : strlen(former);
	struct policy *next = NULL;
	char version[64];

	snprintf(version, sizeof(version), "%.*s" SHUT_MARK "%08x", (int)MIN(stem, SHUT_STEM_MAX),
		 former, (unsigned)bytes_checksum(text, strlen(text)));
	for (const char *at = strstr(text, former); at && !next; at = strstr(at + 1, former))
		next = shut_try_version(*policy, at, version);
	if (!next) {
		fputs("warning: the version cannot be changed; give the file a new one\n", stderr);
		return;
	}
	policy_close(*policy);
	*policy = next;
}

static int shut_report(const struct options *o, const char *path, const char *version)
{
	if (o->json)
		return json_tell(json_pack("{s:I,s:o,s:s}", "closed", (json_int_t)o->n_args, "file",
					   text_json(path), "version", version));
	for (size_t i = 0; i < o->n_args; i++)
		printf("%s is now a comment in %s\n", o->args[i], path);
	printf("The file's version is %s.\n", version);
	puts("The service keeps its policy until you reload it, or propose this file.");
	return EXIT_DONE;
}

int run_policy_close(struct cli *cli)
{
	const struct options *o = &cli->options;
	char own[PATH_MAX], found[PATH_MAX];
	const char *path = o->policy ? o->policy : own;
	struct policy *policy;
	int result;

	policy_file_locate(local_config(o), own);
	if (policy_file_resolve(cli, path, found))
		return EXIT_LOCAL;
	if (strcmp(found, path) != 0)
		return cert_fail(cli, found, "a shipped policy is not changed",
				 "copy it, and name the copy with --policy");
	result = policy_file_open(cli, path, &policy);
	if (result)
		return result;
	for (size_t i = 0; !result && i < o->n_args; i++)
		result = shut_purpose(cli, o->args[i], &policy);
	if (!result)
		shut_rename(&policy);
	if (!result && local_rewrite(path, policy_yaml(policy)))
		result = cert_fail_path(cli, "write", path, BM_EIO);
	if (!result)
		result = shut_report(o, path, policy_version(policy));
	policy_close(policy);
	return result;
}
