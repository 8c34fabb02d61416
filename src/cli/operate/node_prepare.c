/* node prepare: a further node's /etc/biomatchd, and what it needs for biomatchd --join. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/parse.h"
#include "cli/certs/cert_record.h"
#include "cli/core/fetch.h"
#include "cli/core/local.h"
#include "cli/core/policy_file.h"
#include "init_settings.h"
#include "policy/needs.h"
#include "roll.h"
#include "twin.h"

#define NEWCOMER_BY_HAND "see docs/runbook.md#a-machines-files-by-hand"
#define NEWCOMER_WAIT_MS 10000
/* The folder's name on the new machine. */
#define NEWCOMER_THERE "node"

/* The options of conninfo that name files. libpq ignores a secret that others may read. */
static const struct {
	const char *option;
	bool is_secret;
} newcomer_files[] = {{"sslrootcert", false},
		      {"sslcrl", false},
		      {"sslcert", false},
		      {"sslkey", true},
		      {"passfile", true}};
#define NEWCOMER_FILES (sizeof(newcomer_files) / sizeof(newcomer_files[0]))

struct newcomer {
	struct twin twin;
	const char *name;
	struct twin_names joiners;
	struct cert_entry joiner; /* the certificate for --join */
};

/* Returns the value of an option in conninfo, which may be a URI, or NULL if it is not there. */
static const char *newcomer_find_file(const char *conninfo, const char *option, char out[PATH_MAX])
{
	for (const char *at = conninfo; (at = strstr(at, option)); at++) {
		const char *value = at + strlen(option);
		bool is_quoted;

		value += strspn(value, " ");
		if ((at > conninfo && !strchr(" \t\n?&", at[-1])) || *value++ != '=')
			continue;
		value += strspn(value, " ");
		is_quoted = *value == '\'';
		value += is_quoted;
		snprintf(out, PATH_MAX, "%.*s", (int)strcspn(value, is_quoted ? "'" : " \t\n&"),
			 value);
		return out;
	}
	return NULL;
}

/* Returns the daemon's page /status, or NULL. */
static json_t *newcomer_fetch_status(const struct conf *conf)
{
	char host[PARSE_HOST_MAX + 1], *text;
	json_t *status;
	uint16_t port;
	bool ok;

	if (parse_address(conf->ops.listen, host, &port) ||
	    fetch_page(*host ? host : "localhost", port, "/status", NEWCOMER_WAIT_MS, &text, &ok))
		return NULL;
	status = ok ? json_loads(text, 0, NULL) : NULL;
	free(text);
	return status;
}

/* If this machine's daemon does not answer, --join still refuses a running node's name. */
static int newcomer_check_name(const struct newcomer *n)
{
	const struct twin *t = &n->twin;
	bool is_valid = *n->name && strlen(n->name) <= CONF_NODE_MAX, is_known = false;
	bool is_used = !strcmp(n->name, t->conf->store.postgresql.node);
	json_t *status, *node;
	size_t i;

	for (const char *c = n->name; *c; c++)
		is_valid &= (unsigned char)*c >= ' ' && !strchr("\"\\\177", *c);
	if (!is_valid)
		return cli_fail(t->cli, EXIT_USAGE,
				&(struct failure){.message = "NAME must have 1 to 64 bytes, and no "
							     "control character, \" or \\",
						  .hint = "choose a name such as hall-2"});
	status = newcomer_fetch_status(t->conf);
	json_array_foreach(json_object_get(status, "nodes"), i, node)
	{
		if (strcmp(roll_text(node, "name"), n->name) != 0)
			continue;
		is_known = true;
		is_used |= strcmp(roll_text(node, "state"), "silent") != 0;
	}
	json_decref(status);
	if (is_used)
		return cert_fail(
			t->cli, n->name, "this node's name is in use",
			"choose a new name; to rebuild that node, stop it, and run this at "
			"another node when 'biomatch top' lists it as silent");
	if (is_known)
		fprintf(stderr,
			"warning: the new machine will replace the silent node %s, and lock the "
			"former machine out\n",
			n->name);
	return EXIT_DONE;
}

/* The certificate travels to another machine, so it must allow nothing but the copy. */
static int newcomer_find_joiner(struct newcomer *n)
{
	const struct twin *t = &n->twin;
	const struct policy_purpose *purpose;
	struct policy *policy;
	bool is_found;

	if (policy_file_open(t->cli, t->conf->policy.file, &policy))
		return EXIT_LOCAL;
	purpose = policy_sole_user(policy, POLICY_BACKUP);
	if (purpose)
		twin_find_names(policy, purpose, POLICY_BACKUP, "backup", &n->joiners);
	is_found = n->joiners.n && policy_lets_only(policy, n->joiners.uris[0], POLICY_BACKUP);
	policy_close(policy);
	if (is_found)
		return EXIT_DONE;
	return cert_fail(t->cli, t->conf->policy.file,
			 "no endpoint has the operation backup and no other",
			 "add the purpose backup of the shipped policy.yaml, and its class to the "
			 "estate");
}

static int newcomer_certify_joiner(struct newcomer *n)
{
	const struct twin *t = &n->twin;
	const char *folder = t->cli->options.args[0];
	int result =
		cert_run(t->cli, run_cert_endpoint,
			 (const char *[]){t->ca, PATH_IN(folder, "join"), n->joiners.uris[0]}, 3);
	X509 *cert = result ? NULL : cert_read_file(PATH_IN(folder, "join.pem"));

	if (!result && (!cert || !cert_entry_init(&n->joiner, cert, cert)))
		result = cert_fail_openssl(t->cli, "read the new certificate");
	X509_free(cert);
	return result;
}

/* One node's timer archives the audit logs of all, so it has to trust the new key. */
static int newcomer_add_archive_key(const struct twin *t)
{
	const char *path = PATH_IN(t->from, INIT_ARCHIVE_KEYS);
	char *both;
	int error;

	if (access(path, F_OK))
		return EXIT_DONE;
	error = twin_join_archive_keys(t, &both);
	if (!error) {
		error = local_rewrite(path, both);
		free(both);
	}
	if (error)
		return cert_fail_path(t->cli, "write", path, error);
	if (!t->cli->options.json)
		printf("added the new audit key to %s\n", path);
	return EXIT_DONE;
}

static int newcomer_fill(void *ctx)
{
	struct newcomer *n = ctx;
	const struct twin *t = &n->twin;
	const struct options *o = &t->cli->options;
	const struct conf *c = t->conf;
	int result = init_name_node(t->cli, t->new_config, n->name);
	bool has_endpoint = false;
	char path[PATH_MAX];

	for (size_t i = 2; i < o->n_args; i++)
		has_endpoint |= certname_is_endpoint(o->args[i]);
	if (c->store.postgresql.peers && !has_endpoint)
		fputs("warning: the nodes search together, but no HOST is an endpoint such as "
		      "biomatch://example/hall/node/2, so the new node cannot ask the others\n",
		      stderr);
	for (size_t i = 0; !result && i < NEWCOMER_FILES; i++)
		result = twin_copy(t, newcomer_find_file(c->store.postgresql.conninfo,
							 newcomer_files[i].option, path));
	if (!result && c->store.postgresql.dated_key)
		result = twin_copy_key(t, c->store.postgresql.dated_key,
				       PATH_IN(o->args[0], "dated.key"));
	if (!result)
		result = newcomer_certify_joiner(n);
	return result ?: newcomer_add_archive_key(t);
}

/* Prints the step that gives the daemon a secret. source is in the folder. */
static void newcomer_print_install(const struct twin *t, const char *source, const char *path)
{
	const char *inside = twin_inside(t, path);

	printf("  install -o biomatch -m 600 %s %s\n", QUOTED(PATH_IN(NEWCOMER_THERE, source)),
	       QUOTED(inside ? PATH_IN(TWIN_ETC, inside) : path));
}

static void newcomer_print_steps(const struct newcomer *n)
{
	const struct twin *t = &n->twin;
	const struct conf *c = t->conf;
	const bool is_ipv6 = strchr(t->host, ':');
	char path[PATH_MAX];

	puts("Next, on this machine:");
	twin_print_move(t, t->cli->options.args[2], NEWCOMER_THERE);
	for (size_t i = 0; i < NEWCOMER_FILES; i++) {
		if (newcomer_files[i].is_secret &&
		    newcomer_find_file(c->store.postgresql.conninfo, newcomer_files[i].option,
				       path) &&
		    twin_inside(t, path) && !access(path, F_OK))
			newcomer_print_install(t, PATH_IN("etc", twin_inside(t, path)), path);
	}
	if (c->store.postgresql.dated_key)
		newcomer_print_install(t, "dated.key", c->store.postgresql.dated_key);
	printf("  biomatchd --join=%s%s%s%s --cert=" NEWCOMER_THERE
	       "/join.pem --key=" NEWCOMER_THERE "/join.key\n"
	       "  systemctl start biomatchd\n"
	       "  rm -r " NEWCOMER_THERE "\n",
	       is_ipv6 ? "[" : "", t->host, is_ipv6 ? "]" : "", strrchr(c->server.listen, ':'));
	printf("Then on this machine, because the folder's keys can fetch and open the store:\n"
	       "  rm -r %s\n"
	       "  biomatch cert revoke %s %s\n"
	       "Give your auditors the new node's " TWIN_ETC "/audit.pem.\n",
	       QUOTED(t->cli->options.args[0]), QUOTED(t->ca), n->joiner.serial);
}

/* The arguments are FOLDER NAME HOST... */
int run_node_prepare(struct cli *cli)
{
	struct newcomer n = {.name = cli->options.args[1]};
	struct twin *t = &n.twin;
	int result = twin_open(cli, t);

	if (result)
		return result;
	if (strcmp(t->conf->store.log, "postgresql") != 0)
		result = cert_fail(cli, t->config,
				   "is not of a cluster, because store.log is not postgresql",
				   "set the first node up as in machines.md; for a pair, use "
				   "'biomatch standby prepare'");
	if (!result)
		result = newcomer_check_name(&n) ?: twin_check_keys(t, NEWCOMER_BY_HAND);
	if (!result)
		result = newcomer_find_joiner(&n) ?: twin_make(t, 2, newcomer_fill, &n);
	if (!result && !cli->options.json)
		newcomer_print_steps(&n);
	conf_close(t->conf);
	return result;
}
