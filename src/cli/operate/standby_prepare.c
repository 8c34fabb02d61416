/* standby prepare: the second machine's /etc/biomatchd, in a folder that is carried there. */
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/keyfile.h"
#include "cli/certs/cert.h"
#include "cli/certs/cert_files.h"
#include "cli/core/local.h"
#include "cli/core/policy_file.h"
#include "init_settings.h"
#include "policy/needs.h"
#include "twin.h"

#define STANDBY_BY_HAND "see docs/runbook.md#a-machines-files-by-hand"

struct standby {
	struct twin twin;
	char purpose[128];
	struct twin_names followers, promoters, archivers;
};

static bool standby_only_promote(const struct policy *policy, const struct twin_names *names)
{
	for (size_t i = 0; i < names->n; i++) {
		if (!policy_lets_only(policy, names->uris[i], POLICY_PROMOTE))
			return false;
	}
	return true;
}

static void standby_find_promoters(struct standby *s, const struct policy *policy)
{
	const struct policy_purpose *purpose = policy_sole_user(policy, POLICY_PROMOTE);

	if (purpose)
		twin_find_names(policy, purpose, POLICY_PROMOTE, "promoter", &s->promoters);
	if (!standby_only_promote(policy, &s->promoters))
		s->promoters.n = 0;
	if (!s->promoters.n)
		fputs("warning: the policy has no endpoint that may only promote, so the standby "
		      "gets no key for its promotion; add the purpose promotion of runbook.md, and "
		      "run this again\n",
		      stderr);
}

static void standby_find_archivers(struct standby *s, const struct policy *policy)
{
	const struct twin *t = &s->twin;
	const struct policy_purpose *purpose = policy_first_user(policy, POLICY_ARCHIVE);
	struct twin_names *names = &s->archivers;

	if (purpose && !access(PATH_IN(t->from, INIT_ARCHIVE_KEYS), F_OK))
		twin_find_names(policy, purpose, POLICY_ARCHIVE, "archiver", names);
	if (names->n && !policy_lets_only(policy, names->uris[names->n - 1], POLICY_ARCHIVE))
		names->n = 0;
}

static int standby_read_policy(struct standby *s)
{
	const struct twin *t = &s->twin;
	const struct policy_purpose *purpose;
	struct policy *policy;

	if (policy_file_open(t->cli, t->conf->policy.file, &policy))
		return EXIT_LOCAL;
	purpose = policy_first_user(policy, POLICY_FOLLOW);
	if (purpose) {
		snprintf(s->purpose, sizeof(s->purpose), "%s", purpose->name);
		twin_find_names(policy, purpose, POLICY_FOLLOW, "standby", &s->followers);
		standby_find_promoters(s, policy);
		standby_find_archivers(s, policy);
	}
	policy_close(policy);
	if (s->followers.n)
		return EXIT_DONE;
	return cert_fail(t->cli, t->conf->policy.file, "no endpoint has the operation follow",
			 "add the purpose standby of runbook.md, and its class to the estate");
}

/* The first copy of the store is sealed to a key of its own, so the backups' key stays away. */
static int standby_make_copy_key(const struct cli *cli)
{
	EVP_PKEY *key = cert_make_key(false);
	struct cert_files files;
	int result = cert_files_init(cli, &files, PATH_IN(cli->options.args[0], "copy"), ".pub");

	if (!result &&
	    (!key || PEM_write_bio_PUBKEY(files.public, key) != 1 ||
	     PEM_write_bio_PKCS8PrivateKey(files.secret, key, NULL, NULL, 0, NULL, NULL) != 1))
		result = cert_fail_openssl(cli, "make the key");
	if (!result)
		result = cert_files_write(cli, &files);
	EVP_PKEY_free(key);
	return cert_files_finish(cli, &files, result);
}

/* The leader gets a certificate, too, since the roles change after a failure. */
static int standby_certify_leader(const struct standby *s)
{
	const struct twin *t = &s->twin;
	const char *key = PATH_IN(t->from, "pki/standby.key");
	struct stat pki;
	int result;

	if (s->followers.n < 2 || keyfile_exists(key))
		return EXIT_DONE;
	result = cert_run(
		t->cli, run_cert_endpoint,
		(const char *[]){t->ca, PATH_IN(t->from, "pki/standby"), s->followers.uris[0]}, 3);
	/* The service reads root's keys through the group that init has given the folder. */
	if (result || stat(PATH_IN(t->from, "pki"), &pki) || pki.st_uid || !pki.st_gid)
		return result;
	if (chown(key, 0, pki.st_gid) || chmod(key, 0640))
		return cert_fail_path(t->cli, "give the service", key, BM_EIO);
	return EXIT_DONE;
}

/* Makes a certificate that lasts ten years, unless --days says otherwise. */
static int standby_certify_lasting(const struct twin *t, const char *base, const char *uri)
{
	struct cli cli = {.options = t->cli->options};

	if (!cli.options.days)
		cli.options.days = INIT_LONG_DAYS;
	return cert_run(&cli, run_cert_endpoint, (const char *[]){t->ca, base, uri}, 3);
}

/* Nothing uses this certificate before an emergency, so nobody would notice that it has ended. */
static int standby_certify_promoter(const struct twin *t, const char *folder, const char *uri)
{
	if (keyfile_exists(PATH_IN(folder, INIT_PROMOTER ".key")))
		return EXIT_DONE;
	return standby_certify_lasting(t, PATH_IN(folder, INIT_PROMOTER), uri);
}

/* The standby's log begins as a copy of the leader's, so its timer has to trust both keys. */
static int standby_write_archive_keys(const struct twin *t)
{
	const char *to = PATH_IN(t->to, INIT_ARCHIVE_KEYS);
	char *both;
	int error = twin_join_archive_keys(t, &both);

	if (!error) {
		error = file_write_new(to, both, strlen(both), 0644);
		free(both);
	}
	return error ? cert_fail_path(t->cli, "write", to, error) : EXIT_DONE;
}

static int standby_make_keys(const struct standby *s)
{
	const struct twin *t = &s->twin;
	const struct cli *cli = t->cli;
	int result = cert_run(cli, run_cert_endpoint,
			      (const char *[]){t->ca, PATH_IN(t->to, "pki/standby"),
					       s->followers.uris[s->followers.n - 1]},
			      3);
	if (!result)
		result = standby_certify_leader(s);
	if (!result && s->promoters.n)
		result = standby_certify_promoter(t, t->to, s->promoters.uris[s->promoters.n - 1]);
	if (!result && s->promoters.n > 1)
		result = standby_certify_promoter(t, t->from, s->promoters.uris[0]);
	if (!result && s->archivers.n)
		result = standby_certify_lasting(t, PATH_IN(t->to, INIT_ARCHIVER),
						 s->archivers.uris[s->archivers.n - 1])
				 ?: standby_write_archive_keys(t);
	return result ? result : standby_make_copy_key(cli);
}

static void standby_print_steps(const struct standby *s)
{
	const struct twin *t = &s->twin;
	const struct options *o = &t->cli->options;
	const char *folder = QUOTED(o->args[0]);

	printf("Next, on this machine:\n"
	       "  biomatchd --backup=%s/copy.backup --key=%s/copy.pub%s%s\n",
	       folder, folder, o->config ? " --config=" : "", o->config ? QUOTED(t->config) : "");
	twin_print_move(t, o->args[1], "standby");
	if (s->promoters.n)
		puts("  chmod 600 /etc/biomatchd/" INIT_PROMOTER ".key");
	if (s->archivers.n)
		puts("  chmod 600 /etc/biomatchd/" INIT_ARCHIVER ".key");
	puts("  biomatchd --restore=standby/copy.backup --key=standby/copy.key\n"
	     "  systemctl start biomatchd\n"
	     "The folder has the store key. Delete it on both machines afterwards.\n"
	     "The standby gets neither the CA's key nor the administrator's, so keep an offline "
	     "copy of them.");
}

static int standby_fill(void *ctx)
{
	const struct standby *s = ctx;
	const struct twin *t = &s->twin;
	int result = twin_copy(t, PATH_IN(t->from, "backup.pub"));

	if (!result)
		result = init_add_follow(t->cli, t->new_config, t->host, s->purpose);
	if (!result)
		result = standby_make_keys(s);
	return result ?: init_write_profile(t->cli, t->config, t->to, &(bool){false});
}

/* The arguments are FOLDER HOST. */
int run_standby_prepare(struct cli *cli)
{
	struct standby s = {0};
	struct twin *t = &s.twin;
	int result = twin_open(cli, t);

	if (result)
		return result;
	if (t->conf->follow.leader || !strcmp(t->conf->store.log, "postgresql"))
		result = cert_fail(cli, t->config, "has the section follow, or a shared log",
				   "run this on the leader of a pair; for a cluster, use "
				   "'biomatch node prepare'");
	if (!result)
		result = twin_check_keys(t, STANDBY_BY_HAND) ?: standby_read_policy(&s);
	if (!result)
		result = twin_make(t, 1, standby_fill, &s);
	if (!result && !cli->options.json)
		standby_print_steps(&s);
	conf_close(t->conf);
	return result;
}
