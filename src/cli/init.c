/* init: the keys and certificates of a new service, from nothing to a configuration that starts. */
#include <errno.h>
#include <grp.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/conf/yaml.h"
#include "base/keyfile.h"
#include "cli.h"
#include "local.h"
#include "packs.h"

#define SERVICE_GROUP "biomatch"
#define CA_DAYS       3650

/* What is made, below the configuration's directory; whose group "service" is the daemon's user
 * reads too. */
struct made {
	const char *name;
	mode_t mode;
	bool service, with_ca, with_request;
};

static const struct made all_made[] = {
	{"store.key", 0600, false, true, true},       {"audit.key", 0600, false, true, true},
	{"audit.pem", 0644, false, true, true},       {"pki/server.key", 0600, true, true, true},
	{"pki/server.csr", 0644, false, false, true}, {"pki/server.pem", 0644, false, true, false},
	{"pki/ca.key", 0600, false, true, false},     {"pki/ca.pem", 0644, false, true, false},
	{"pki/admin.key", 0600, false, true, false},  {"pki/admin.pem", 0644, false, true, false},
	{"pki/ca.issued", 0644, false, true, false},
};

#define ALL_MADE (sizeof(all_made) / sizeof(all_made[0]))

static bool init_makes(const struct cli *cli, const struct made *made)
{
	return cli->options.request ? made->with_request : made->with_ca;
}

static int init_fail(const struct cli *cli, const char *file, const char *why, const char *hint)
{
	char message[PATH_MAX + 128];

	snprintf(message, sizeof(message), "%s: %s", file, why);
	return cli_fail(cli, EXIT_LOCAL, &(struct failure){.message = message, .hint = hint});
}

/* Nothing that is there is touched, and nothing is made where a part is there. */
static int init_refuse_existing(const struct cli *cli)
{
	for (size_t i = 0; i < ALL_MADE; i++) {
		if (init_makes(cli, &all_made[i]) && keyfile_exists(all_made[i].name))
			return init_fail(cli, all_made[i].name, "exists; nothing was changed",
					 "'biomatch doctor' says what a service lacks");
	}
	return EXIT_DONE;
}

/* The deployment that the policy names, which every certificate of an endpoint names too. */
static int init_read_deployment(const struct cli *cli, char out[64])
{
	char message[YAML_MESSAGE_LEN];
	struct yaml_tree *tree;
	const struct yaml_value *value;

	*out = '\0';
	if (yaml_tree_open("policy.yaml", &tree, message))
		return cli_fail(cli, EXIT_LOCAL,
				&(struct failure){.message = message,
						  .hint = "install the package biomatchd first, or "
							  "name its configuration with --config"});
	for (value = yaml_tree_root(tree)->first; value; value = value->next) {
		if (!strcmp(value->key, "deployment") && value->text)
			snprintf(out, 64, "%s", value->text);
	}
	yaml_tree_close(tree);
	return *out ? EXIT_DONE : init_fail(cli, "policy.yaml", "names no deployment", NULL);
}

/* One of the commands of `biomatch cert`, with these arguments. */
static int init_cert(const struct cli *cli, int (*run)(struct cli *), const char *const *args,
		     size_t n)
{
	struct cli one = {.options = cli->options};

	one.options.n_args = n;
	for (size_t i = 0; i < n; i++)
		one.options.args[i] = (char *)args[i];
	return run(&one);
}

/* The names by which endpoints reach the service: those given, or this machine's. */
static int init_server(const struct cli *cli, int (*run)(struct cli *), const char *const *before,
		       size_t n_before)
{
	const struct options *o = &cli->options;
	char host[HOST_NAME_MAX + 1] = "";
	const char *args[CLI_MAX_ARGS];
	size_t n = n_before;

	memcpy(args, before, n_before * sizeof(*before));
	for (size_t i = 0; i < o->n_args && n < CLI_MAX_ARGS - 2; i++)
		args[n++] = o->args[i];
	if (!o->n_args && !gethostname(host, sizeof(host) - 1) && strcmp(host, "localhost"))
		args[n++] = host;
	args[n++] = "localhost";
	return init_cert(cli, run, args, n);
}

/* The CA outlives what it signs. */
static int init_ca(const struct cli *cli)
{
	struct cli one = {.options = cli->options};

	one.options.days = CA_DAYS;
	return init_cert(&one, run_cert_ca, (const char *[]){"pki/ca"}, 1);
}

static int init_make(const struct cli *cli, const char *deployment)
{
	char uri[128];
	int result = init_cert(cli, run_cert_key, (const char *[]){"store.key"}, 1);

	snprintf(uri, sizeof(uri), "biomatch://%s/head-office/admin/1", deployment);
	if (!result)
		result = init_cert(cli, run_cert_audit, (const char *[]){"audit"}, 1);
	if (!result && cli->options.request)
		return init_server(cli, run_cert_request, (const char *[]){"pki/server"}, 1);
	if (!result)
		result = init_ca(cli);
	if (!result)
		result = init_server(cli, run_cert_server, (const char *[]){"pki/ca", "pki/server"},
				     2);
	if (!result)
		result = init_cert(cli, run_cert_endpoint,
				   (const char *[]){"pki/ca", "pki/admin", uri}, 3);
	return result;
}

/* Modes, and the service's group, which reads the directory and the TLS key. */
static int init_hand_over(const struct cli *cli)
{
	/* Only root may give a file away; an unprivileged trial keeps everything its own. */
	const struct group *group = geteuid() ? NULL : getgrnam(SERVICE_GROUP);
	const gid_t service = group ? group->gr_gid : (gid_t)-1;

	if (chown(".", (uid_t)-1, service) || chown("pki", (uid_t)-1, service) ||
	    chmod(".", 0750) || chmod("pki", 0750))
		return init_fail(cli, "pki", strerror(errno), NULL);
	for (size_t i = 0; i < ALL_MADE; i++) {
		const struct made *made = &all_made[i];

		if (init_makes(cli, made) &&
		    (chmod(made->name, made->mode | (group && made->service ? 0040 : 0)) ||
		     (made->service && chown(made->name, (uid_t)-1, service))))
			return init_fail(cli, made->name, strerror(errno), NULL);
	}
	return EXIT_DONE;
}

/* The unit starts the packages' configuration and no other. */
static void init_tell_next(const struct cli *cli, const char *config)
{
	bool is_unit = !strcmp(config, LOCAL_CONFIG);

	if (cli->options.json)
		return;
	if (cli->options.request)
		puts("Have your CA sign pki/server.csr for serverAuth. Write that certificate to "
		     "pki/server.pem and the\nCA's own to pki/ca.pem.");
	printf("%s: %s%s\n", cli->options.request ? "Then" : "Next",
	       is_unit ? "systemctl start biomatchd" : "biomatchd --config=",
	       is_unit ? "" : config);
	puts("'biomatch doctor' says what is wrong where something is.");
}

int run_init(struct cli *cli)
{
	char config[PATH_MAX], place[PATH_MAX], deployment[64], message[LOCAL_MESSAGE];
	const char *directory;
	char *before = NULL;
	int result;

	umask(022);
	/* A relative path must outlive the change of directory. */
	if (!realpath(local_config(&cli->options), config))
		return init_fail(cli, local_config(&cli->options), strerror(errno),
				 errno == EACCES ? "run this with sudo"
						 : "install the package biomatchd first, or name "
						   "its configuration with --config");
	snprintf(place, sizeof(place), "%s", config);
	directory = dirname(place);
	if (chdir(directory) || access(".", W_OK))
		return init_fail(cli, directory, strerror(errno), "run this with sudo");
	result = init_refuse_existing(cli);
	if (!result)
		result = init_read_deployment(cli, deployment);
	if (!result && mkdir("pki", 0750) && errno != EEXIST)
		result = init_fail(cli, "pki", strerror(errno), NULL);
	if (result)
		return result;
	if (!cli->options.json)
		printf("in %s:\n", directory);
	result = init_make(cli, deployment);
	if (!result)
		result = init_hand_over(cli);
	if (!result)
		result = packs_choose(cli, config, &before);
	if (!result && !cli->options.request && !local_check(config, message))
		result = cli_fail(cli, EXIT_LOCAL, &(struct failure){.message = message});
	/* All of it or nothing: none of these files was there before. */
	for (size_t i = 0; result && i < ALL_MADE; i++) {
		if (init_makes(cli, &all_made[i]))
			unlink(all_made[i].name);
	}
	if (result)
		packs_undo(config, before);
	else
		init_tell_next(cli, config);
	free(before);
	return result;
}
