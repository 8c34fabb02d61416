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

#include "base/certname.h"
#include "base/keyfile.h"
#include "cli/certs/cert.h"
#include "cli/core/local.h"
#include "init_backup.h"
#include "init_policy.h"
#include "init_settings.h"
#include "packs.h"
#include "policy/needs.h"

#define SERVICE_GROUP "biomatch"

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
	const char *hint =
		cli->options.policy
			? "runbook.md of the manual says how a running service gets this policy"
			: "'biomatch doctor' says what a service lacks";

	for (size_t i = 0; i < ALL_MADE; i++) {
		if (init_makes(cli, &all_made[i]) && keyfile_exists(all_made[i].name))
			return init_fail(cli, all_made[i].name, "exists; nothing was changed",
					 hint);
	}
	return EXIT_DONE;
}

/* The names by which endpoints reach the service: those given, or this machine's. */
static int init_server(const struct cli *cli, int (*run)(struct cli *), const char *const *before,
		       size_t n_before)
{
	const struct options *o = &cli->options;
	char host[HOST_NAME_MAX + 1] = "";
	const char **args = calloc(n_before + o->n_args + 2, sizeof(*args));
	size_t n = n_before;
	int result;

	if (!args)
		return cli_fail_file(cli, "read the arguments", BM_ENOMEM);
	memcpy(args, before, n_before * sizeof(*before));
	for (size_t i = 0; i < o->n_args; i++)
		args[n++] = o->args[i];
	if (!o->n_args && !gethostname(host, sizeof(host) - 1) && strcmp(host, "localhost"))
		args[n++] = host;
	args[n++] = "localhost";
	result = cert_run(cli, run, args, n);
	free(args);
	return result;
}

/* --days is about the certificates. The CA gets its own default, and outlives them. */
static int init_ca(const struct cli *cli)
{
	struct cli one = {.options = cli->options};

	one.options.days = 0;
	return cert_run(&one, run_cert_ca, (const char *[]){"pki/ca"}, 1);
}

static int init_make_service(const struct cli *given)
{
	struct cli cli = {.options = given->options};
	int result;

	/* These are about the administrator alone. */
	cli.options.officer = cli.options.staff_id = NULL;
	cli.options.rank = 0;
	result = cert_run(&cli, run_cert_key, (const char *[]){"store.key"}, 1);
	if (!result)
		result = cert_run(&cli, run_cert_audit, (const char *[]){"audit"}, 1);
	if (result)
		return result;
	if (cli.options.request)
		return init_server(&cli, run_cert_request, (const char *[]){"pki/server"}, 1);
	return init_ca(&cli)
		       ?: init_server(&cli, run_cert_server,
				      (const char *[]){"pki/ca", "pki/server"}, 2);
}

static int init_make(const struct cli *cli, const char *administrator)
{
	const struct options *o = &cli->options;
	int result = init_make_service(cli);

	if (!result && !o->request)
		result = cert_run(cli, run_cert_endpoint,
				  (const char *[]){"pki/ca", "pki/admin", administrator}, 3);
	if (!result && o->policy && !o->json)
		printf("the administrator %s %s\n", o->request ? "needs a certificate for" : "is",
		       administrator);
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
	char profiles[PATH_MAX];

	if (cli->options.json)
		return;
	if (!is_unit && realpath(INIT_PROFILES, profiles))
		printf("To use the profile: export BIOMATCH_PROFILES=%s\n", QUOTED(profiles));
	if (cli->options.request)
		puts("Have your CA sign pki/server.csr for serverAuth. Write that certificate to "
		     "pki/server.pem and the\nCA's own to pki/ca.pem.");
	printf("%s: %s%s\n", cli->options.request ? "Then" : "Next",
	       is_unit ? "systemctl start biomatchd" : "biomatchd --config=",
	       is_unit ? "" : config);
	puts("'biomatch doctor' says what the service still lacks before it goes live.");
}

/* Without --officer, the administrator's certificate names nobody, and so decides no case. */
static void init_warn_of_officer(const struct cli *cli, const char *config,
				 const struct init_policy *p)
{
	const struct policy_purpose *casework = policy_casework(p->policy, LOCAL_CASEWORK), *found;
	const bool is_unit = !strcmp(config, LOCAL_CONFIG);

	if (cli->options.officer || cli->options.request || !casework ||
	    !casework->authenticates_officers ||
	    policy_decide(p->policy, p->administrator, casework->name, POLICY_CASES, NULL, &found))
		return;
	fprintf(cli->options.json ? stderr : stdout,
		"To decide cases, put your name into pki/admin.pem: biomatch init --update "
		"--officer='YOUR NAME' --rank=1%s%s\n",
		is_unit ? "" : " --config=", is_unit ? "" : QUOTED(config));
}

/*
 * Makes all or nothing. The pack comes first, since a download fails most often. The store comes
 * last, since it is never removed.
 */
static int init_make_all(const struct cli *cli, const char *config, struct init_policy *policy)
{
	const struct options *o = &cli->options;
	char message[LOCAL_MESSAGE], pack[PATH_MAX], *before = NULL;
	struct init_backup backup = {0};
	bool has_profile = false;
	int result = packs_choose(cli, config, policy->policy, pack);

	if (result)
		return result;
	if (mkdir("pki", 0750) && errno != EEXIST)
		return init_fail(cli, "pki", strerror(errno), NULL);
	result = o->policy ? init_policy_install(cli, policy) : EXIT_DONE;
	if (!result)
		result = init_make(cli, policy->administrator) ?: init_hand_over(cli);
	if (!result)
		result = init_backup_make(cli, config, &backup);
	if (!result)
		result = packs_configure(cli, config, pack, &before);
	if (!result)
		result = init_switch_on(cli, config, policy->policy, &before);
	if (!result)
		result = init_write_profile(cli, config, ".", &has_profile);
	if (!result && !o->request && !local_check(config, message))
		result = cli_fail(cli, EXIT_LOCAL, &(struct failure){.message = message});
	if (!result && o->policy)
		result = init_policy_galleries(cli, config, policy);
	for (size_t i = 0; result && i < ALL_MADE; i++) {
		if (init_makes(cli, &all_made[i]))
			unlink(all_made[i].name);
	}
	if (result && has_profile)
		unlink(INIT_PROFILES);
	if (result) {
		init_backup_undo(&backup);
		packs_undo(config, before);
	}
	if (result && !o->json)
		puts("None of these files was kept.");
	free(before);
	return result;
}

/* Makes the administrator's certificate a personal one, for the same endpoint and key. */
static int init_name_administrator(const struct cli *cli)
{
	struct cli one = {.options = cli->options};
	X509 *cert = cert_read_file("pki/admin.pem");
	char uri[CERTNAME_MAX], *names[] = {uri};
	int result;

	one.options.is_step = true;
	one.options.args = names;
	one.options.n_args = 1;
	if (!cert || certname_endpoint(cert, NULL, uri) || !*uri) {
		result = init_fail(cli, "pki/admin.pem", "is no certificate of an endpoint", NULL);
	} else if (rename("pki/admin.pem", "pki/admin.pem.before")) {
		result = init_fail(cli, "pki/admin.pem", strerror(errno), NULL);
	} else {
		result = cert_certify(&one, "pki/ca", "pki/admin", X509_get0_pubkey(cert), 0);
		if (result && rename("pki/admin.pem.before", "pki/admin.pem"))
			perror("pki/admin.pem.before cannot be put back");
	}
	X509_free(cert);
	return result;
}

/* With a key of its own, each further machine would need an offline copy, too. */
static int init_update_backup(const struct cli *cli, const char *config, struct init_backup *made)
{
	if (!init_backup_is_elsewhere(config))
		return init_backup_make(cli, config, made);
	if (!cli->options.json && access(INIT_BACKUP_PUBLIC, F_OK))
		puts("For backups on this machine, copy " INIT_BACKUP_PUBLIC
		     " from the first one.");
	return EXIT_DONE;
}

/* init --update: gives an existing service what its policy needs, and a key for its backups. */
static int init_update(const struct cli *cli, const char *config, const struct policy *policy)
{
	const struct options *o = &cli->options;
	char message[LOCAL_MESSAGE], *before = NULL;
	struct init_backup backup = {0};
	bool has_profile = false;
	int result = init_switch_on(cli, config, policy, &before);

	if (!result && before && !local_check(config, message))
		result = cli_fail(
			cli, EXIT_LOCAL,
			&(struct failure){.message = message, .hint = "nothing was changed"});
	if (!result)
		result = init_update_backup(cli, config, &backup);
	if (!result && (o->officer || o->rank || o->staff_id))
		result = init_name_administrator(cli);
	if (!result)
		result = init_write_profile(cli, config, ".", &has_profile);
	if (result) {
		init_backup_undo(&backup);
		packs_undo(config, before);
	} else if (o->json) {
		result = json_tell(json_pack("{s:b,s:b,s:b}", "restart", before != NULL, "profile",
					     has_profile, "backup_key", backup.has_public));
	} else {
		puts(before ? "The service uses the new options after a restart."
			    : "The configuration stays as it is.");
	}
	free(before);
	return result;
}

/* Changes to the configuration's directory. A new service must have none of the files yet. */
static int init_enter(const struct cli *cli, const char *config)
{
	char place[PATH_MAX];
	const char *directory;
	int result;

	snprintf(place, sizeof(place), "%s", config);
	directory = dirname(place);
	if (chdir(directory) || access(".", W_OK))
		return init_fail(cli, directory, strerror(errno), "run this with sudo");
	if (cli->options.update)
		return EXIT_DONE;
	result = init_refuse_existing(cli);
	if (!result && !cli->options.json)
		printf("in %s:\n", directory);
	return result;
}

int run_init(struct cli *cli)
{
	const struct options *o = &cli->options;
	struct init_policy policy;
	char config[PATH_MAX], pack[PATH_MAX];
	int result;

	if (o->update && (o->n_args || o->policy || o->pack || o->request))
		return cli_fail(
			cli, EXIT_USAGE,
			&(struct failure){
				.message =
					"--update keeps the service's names, policy, pack and CA",
				.hint = "leave out NAME, --policy, --pack and --request"});
	umask(022);
	/* A relative path must outlive the change of directory. */
	if (!realpath(local_config(&cli->options), config))
		return init_fail(cli, local_config(&cli->options), strerror(errno),
				 errno == EACCES ? "run this with sudo"
						 : "install the package biomatchd first, or name "
						   "its configuration with --config");
	if (o->pack && strchr(o->pack, '/')) {
		if (!realpath(o->pack, pack))
			return init_fail(
				cli, o->pack, strerror(errno),
				"name a pack's folder, or one that 'biomatch packs' lists");
		cli->options.pack = pack;
	}
	result = init_policy_begin(cli, config, &policy) ?: init_enter(cli, config);
	if (!result)
		result = o->update ? init_update(cli, config, policy.policy)
				   : init_make_all(cli, config, &policy);
	if (!result && !o->update) {
		init_policy_warn(cli, &policy);
		init_warn_of_officer(cli, config, &policy);
	}
	init_policy_end(&policy, result);
	if (!result && !o->update)
		init_tell_next(cli, config);
	return result;
}
