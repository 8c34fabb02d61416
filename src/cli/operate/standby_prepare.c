/* standby prepare: the second machine's /etc/biomatchd, in a folder that is carried there. */
#include <errno.h>
#include <libgen.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/conf/conf.h"
#include "base/file.h"
#include "base/keyfile.h"
#include "cli/certs/cert_files.h"
#include "cli/certs/cert_record.h"
#include "cli/core/local.h"
#include "cli/core/policy_file.h"
#include "init_settings.h"
#include "policy/members.h"
#include "policy/needs.h"

#define TWIN_BY_HAND        "standby.md of the manual has the single steps"
#define TWIN_MAX_KEYS_BYTES ((size_t)64 << 10)

/* The endpoints of one purpose: the leader's first, and the standby's last. */
struct twin_names {
	char uris[2][POLICY_URI_LEN];
	size_t n;
};

struct twin {
	const struct cli *cli;
	struct conf *conf;
	char config[PATH_MAX], from[PATH_MAX]; /* the leader's configuration, and its folder */
	char to[PATH_MAX];                     /* FOLDER/etc */
	char purpose[128];
	struct twin_names followers, promoters, archivers;
	struct cert_entry leader; /* its server certificate */
};

static void twin_find_names(const struct policy *policy, const struct policy_purpose *purpose,
			    enum policy_operation operation, const char *usual,
			    struct twin_names *out)
{
	const char *class = policy_has_class(purpose, usual) ? usual : purpose->classes[0];
	const struct policy_purpose *found;
	struct policy_member member = {0};

	while (out->n < 2 && policy_next_member(policy, &member)) {
		if (!policy_decide(policy, member.uri, purpose->name, operation, NULL, &found))
			memcpy(out->uris[out->n++], member.uri, POLICY_URI_LEN);
	}
	for (; out->n < 2 && !policy_has_estate(policy); out->n++)
		snprintf(out->uris[out->n], POLICY_URI_LEN, CERTNAME_SCHEME "%s/head-office/%s/%zu",
			 policy_deployment(policy), class, out->n + 1);
}

static bool twin_only_promote(const struct policy *policy, const struct twin_names *names)
{
	for (size_t i = 0; i < names->n; i++) {
		if (!policy_lets_only(policy, names->uris[i], POLICY_PROMOTE))
			return false;
	}
	return true;
}

static void twin_find_promoters(struct twin *t, const struct policy *policy)
{
	const struct policy_purpose *purpose = policy_promotion(policy);

	if (purpose)
		twin_find_names(policy, purpose, POLICY_PROMOTE, "promoter", &t->promoters);
	if (!twin_only_promote(policy, &t->promoters))
		t->promoters.n = 0;
	if (!t->promoters.n)
		fputs("warning: the policy has no endpoint that may only promote, so the standby "
		      "gets no key for its promotion; add the purpose promotion of standby.md, and "
		      "run this again\n",
		      stderr);
}

static void twin_find_archivers(struct twin *t, const struct policy *policy)
{
	const struct policy_purpose *purpose = policy_first_user(policy, POLICY_ARCHIVE);
	struct twin_names *names = &t->archivers;

	if (purpose && !access(PATH_IN(t->from, INIT_ARCHIVE_KEYS), F_OK))
		twin_find_names(policy, purpose, POLICY_ARCHIVE, "archiver", names);
	if (names->n && !policy_lets_only(policy, names->uris[names->n - 1], POLICY_ARCHIVE))
		names->n = 0;
}

static int twin_read_policy(struct twin *t)
{
	const struct policy_purpose *purpose;
	struct policy *policy;

	if (policy_file_open(t->cli, t->conf->policy.file, &policy))
		return EXIT_LOCAL;
	purpose = policy_first_user(policy, POLICY_FOLLOW);
	if (purpose) {
		snprintf(t->purpose, sizeof(t->purpose), "%s", purpose->name);
		twin_find_names(policy, purpose, POLICY_FOLLOW, "standby", &t->followers);
		twin_find_promoters(t, policy);
		twin_find_archivers(t, policy);
	}
	policy_close(policy);
	if (t->followers.n)
		return EXIT_DONE;
	return cert_fail(t->cli, t->conf->policy.file, "no endpoint has the operation follow",
			 "add the purpose of standby.md, and its class to the estate");
}

/* The copy of the configuration has to name the keys that are made here. */
static int twin_check_leader(struct twin *t)
{
	const struct conf *c = t->conf;
	X509 *cert = cert_read_file(c->server.certificate);
	const bool has_host =
		cert && cert_entry_init(&t->leader, cert, cert) && !strpbrk(t->leader.name, "/*");

	X509_free(cert);
	if (c->follow.leader || !strcmp(c->store.log, "postgresql"))
		return cert_fail(t->cli, t->config, "has the section follow, or a shared log",
				 TWIN_BY_HAND);
	if (strcmp(c->store.key, PATH_IN(t->from, "store.key")) != 0 ||
	    strcmp(c->audit.key, PATH_IN(t->from, "audit.key")) != 0 ||
	    strcmp(c->server.private_key, PATH_IN(t->from, "pki/server.key")) != 0 ||
	    strcmp(c->server.certificate, PATH_IN(t->from, "pki/server.pem")) != 0 ||
	    !keyfile_exists(PATH_IN(t->from, "pki/ca.key")))
		return cert_fail(t->cli, t->from,
				 "does not have the keys and the CA that init makes", TWIN_BY_HAND);
	return has_host ? EXIT_DONE
			: cert_fail(t->cli, c->server.certificate,
				    "its first name is not that of one host", TWIN_BY_HAND);
}

/* Copies a file or folder that the configuration names. path may be NULL. */
static int twin_copy(const struct twin *t, const char *path)
{
	const size_t len = strlen(t->from);
	char to[PATH_MAX];

	if (!path || access(path, F_OK))
		return EXIT_DONE;
	if (strncmp(path, t->from, len) != 0 || path[len] != '/' || strstr(path, "/../")) {
		fprintf(stderr, "warning: the standby needs %s, too; copy it yourself\n", path);
		return EXIT_DONE;
	}
	if (cert_make_folders(t->cli, file_join(to, t->to, path + len + 1)))
		return EXIT_LOCAL;
	if (local_run((const char *[]){"cp", "-RLT", "--", path, to, NULL}))
		return EXIT_DONE;
	return cert_fail(t->cli, path, "cannot be copied", NULL);
}

static int twin_copy_files(const struct twin *t)
{
	const struct conf *c = t->conf;
	const char *const paths[] = {t->config,
				     c->policy.file,
				     PATH_IN(t->from, "pki/ca.pem"),
				     c->server.client_ca,
				     c->own_crl,
				     c->server.crl,
				     c->documents.csca,
				     c->documents.crl,
				     c->officers.oidc.client_secret,
				     c->officers.oidc.ca,
				     PATH_IN(t->from, "backup.pub")};
	int result = EXIT_DONE;

	for (size_t i = 0; !result && i < sizeof(paths) / sizeof(paths[0]); i++)
		result = twin_copy(t, paths[i]);
	return result;
}

/* A key that systemd has encrypted for this machine is copied in plain form. */
static int twin_copy_store_key(const struct twin *t)
{
	const char *to = PATH_IN(t->to, "store.key");
	struct keyfile key;
	const int error = keyfile_read(t->conf->store.key, &key);
	int result = error ? cert_fail_key(t->cli, t->conf->store.key, error) : EXIT_DONE;

	if (!error && file_write_new(to, key.data, key.len, 0600))
		result = cert_fail_path(t->cli, "write", to, BM_EIO);
	bytes_wipe(&key, sizeof(key));
	return result;
}

/* The first copy of the store is sealed to a key of its own, so the backups' key stays away. */
static int twin_make_copy_key(const struct cli *cli)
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
static int twin_certify_leader(const struct twin *t, const char *ca)
{
	const char *key = PATH_IN(t->from, "pki/standby.key");
	struct stat pki;
	int result;

	if (t->followers.n < 2 || keyfile_exists(key))
		return EXIT_DONE;
	result = cert_run(
		t->cli, run_cert_endpoint,
		(const char *[]){ca, PATH_IN(t->from, "pki/standby"), t->followers.uris[0]}, 3);
	/* The service reads root's keys through the group that init has given the folder. */
	if (result || stat(PATH_IN(t->from, "pki"), &pki) || pki.st_uid || !pki.st_gid)
		return result;
	if (chown(key, 0, pki.st_gid) || chmod(key, 0640))
		return cert_fail_path(t->cli, "give the service", key, BM_EIO);
	return EXIT_DONE;
}

/* Makes a certificate that lasts ten years, unless --days says otherwise. */
static int twin_certify_lasting(const struct twin *t, const char *ca, const char *base,
				const char *uri)
{
	struct cli cli = {.options = t->cli->options};

	if (!cli.options.days)
		cli.options.days = INIT_LONG_DAYS;
	return cert_run(&cli, run_cert_endpoint, (const char *[]){ca, base, uri}, 3);
}

/* Nothing uses this certificate before an emergency, so nobody would notice that it has ended. */
static int twin_certify_promoter(const struct twin *t, const char *ca, const char *folder,
				 const char *uri)
{
	if (keyfile_exists(PATH_IN(folder, INIT_PROMOTER ".key")))
		return EXIT_DONE;
	return twin_certify_lasting(t, ca, PATH_IN(folder, INIT_PROMOTER), uri);
}

/* The standby's log begins as a copy of the leader's, so its timer has to trust both keys. */
static int twin_write_archive_keys(const struct twin *t)
{
	const char *to = PATH_IN(t->to, INIT_ARCHIVE_KEYS);
	uint8_t *leaders = NULL, *own = NULL;
	char *both;
	size_t len;
	int error =
		file_read(PATH_IN(t->from, INIT_ARCHIVE_KEYS), TWIN_MAX_KEYS_BYTES, &leaders, &len)
			?: file_read(PATH_IN(t->to, "audit.pem"), TWIN_MAX_KEYS_BYTES, &own, &len);

	if (!error && asprintf(&both, "%s%s", (char *)own, (char *)leaders) < 0)
		error = BM_ENOMEM;
	if (!error) {
		error = file_write_new(to, both, strlen(both), 0644);
		free(both);
	}
	free(leaders);
	free(own);
	return error ? cert_fail_path(t->cli, "write", to, error) : EXIT_DONE;
}

static int twin_make_keys(const struct twin *t)
{
	const char *ca = PATH_IN(t->from, "pki/ca");
	const struct cli *cli = t->cli;
	int result = cert_run(cli, run_cert_server,
			      (const char *[]){ca, PATH_IN(t->to, "pki/server"),
					       cli->options.args[1], "localhost"},
			      4);

	if (!result)
		result =
			cert_run(cli, run_cert_audit, (const char *[]){PATH_IN(t->to, "audit")}, 1);
	if (!result)
		result = cert_run(cli, run_cert_endpoint,
				  (const char *[]){ca, PATH_IN(t->to, "pki/standby"),
						   t->followers.uris[t->followers.n - 1]},
				  3);
	if (!result)
		result = twin_certify_leader(t, ca);
	if (!result && t->promoters.n)
		result = twin_certify_promoter(t, ca, t->to, t->promoters.uris[t->promoters.n - 1]);
	if (!result && t->promoters.n > 1)
		result = twin_certify_promoter(t, ca, t->from, t->promoters.uris[0]);
	if (!result && t->archivers.n)
		result = twin_certify_lasting(t, ca, PATH_IN(t->to, INIT_ARCHIVER),
					      t->archivers.uris[t->archivers.n - 1])
				 ?: twin_write_archive_keys(t);
	return result ? result : twin_make_copy_key(cli);
}

static void twin_print_steps(const struct twin *t)
{
	const struct options *o = &t->cli->options;
	const char *folder = QUOTED(o->args[0]);

	printf("Next, on this machine:\n"
	       "  biomatchd --backup=%s/copy.backup --key=%s/copy.pub%s%s\n"
	       "  scp -rp %s root@%s:standby\n",
	       folder, folder, o->config ? " --config=" : "", o->config ? QUOTED(t->config) : "",
	       folder, o->args[1]);
	printf("Then as root on %s, which needs the packages and this machine's pack:\n%s",
	       o->args[1], strstr(t->conf->face.pack, "/sface-") ? "  biomatch packs sface\n" : "");
	puts("  cp -r standby/etc/. /etc/biomatchd\n"
	     "  chgrp -R biomatch /etc/biomatchd/pki && chmod -R g+rX /etc/biomatchd/pki");
	if (t->promoters.n)
		puts("  chmod 600 /etc/biomatchd/" INIT_PROMOTER ".key");
	if (t->archivers.n)
		puts("  chmod 600 /etc/biomatchd/" INIT_ARCHIVER ".key");
	puts("  biomatchd --restore=standby/copy.backup --key=standby/copy.key\n"
	     "  systemctl start biomatchd\n"
	     "The folder has the store key. Delete it on both machines afterwards.\n"
	     "The standby gets neither the CA's key nor the administrator's, so keep an offline "
	     "copy of them.");
}

static int twin_make(const struct twin *t)
{
	const struct options *o = &t->cli->options;
	int result;

	if (mkdir(o->args[0], 0700))
		return cert_fail(t->cli, o->args[0], strerror(errno), "name a new folder");
	result = twin_copy_files(t);
	if (!result)
		result = init_add_follow(t->cli, PATH_IN(t->to, t->config + strlen(t->from) + 1),
					 t->leader.name, t->purpose);
	if (!result)
		result = twin_make_keys(t);
	if (!result)
		result = twin_copy_store_key(t);
	if (!result)
		result = init_write_profile(t->cli, t->config, t->to, &(bool){false});
	if (result)
		fprintf(stderr, "%s is incomplete; delete it before you try again\n", o->args[0]);
	else if (o->json)
		result = json_tell(json_pack("{s:o}", "folder", text_json(o->args[0])));
	else
		twin_print_steps(t);
	return result;
}

/* The arguments are FOLDER HOST. */
int run_standby_prepare(struct cli *cli)
{
	char message[CONF_MESSAGE_LEN], copy[PATH_MAX];
	struct twin t = {.cli = cli};
	int result;

	cli->options.is_step = true;
	umask(022);
	if (!realpath(local_config(&cli->options), t.config))
		return cert_fail_path(cli, "read", local_config(&cli->options), BM_EIO);
	if (conf_open(t.config, &t.conf, message))
		return cli_fail(cli, EXIT_LOCAL, &(struct failure){.message = message});
	snprintf(t.from, sizeof(t.from), "%s", dirname(memcpy(copy, t.config, sizeof(copy))));
	file_join(t.to, cli->options.args[0], "etc");
	result = twin_check_leader(&t);
	if (!result)
		result = twin_read_policy(&t);
	if (!result)
		result = twin_make(&t);
	conf_close(t.conf);
	return result;
}
