#include "twin.h"

#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/conf/yaml.h"
#include "base/file.h"
#include "base/keyfile.h"
#include "base/policy_in_force.h"
#include "cli/certs/cert_files.h"
#include "cli/certs/cert_record.h"
#include "cli/core/local.h"
#include "init_settings.h"
#include "policy/needs.h"

#define TWIN_MAX_KEYS_BYTES ((size_t)64 << 10)

/* A first start compares its policy with nothing, so a refused file would be in force there. */
static int twin_check_policy(const struct twin *t)
{
	const struct conf *c = t->conf;
	uint8_t *kept = NULL, *file = NULL;
	const char *text;
	bool differs;
	size_t len;

	differs = !strcmp(c->policy.activation, "file") &&
		  !file_read(PATH_IN(c->store.path, POLICY_IN_FORCE_FILE), 2 * YAML_MAX_BYTES,
			     &kept, &len) &&
		  !file_read(c->policy.file, YAML_MAX_BYTES, &file, &len) &&
		  (text = strchr((const char *)kept, '\n')) &&
		  strcmp(text + 1, (const char *)file) != 0;
	free(kept);
	free(file);
	return differs ? cert_fail(t->cli, c->policy.file, "is not the policy in force",
				   "run 'biomatch reload' until it accepts the file, and then "
				   "repeat this")
		       : EXIT_DONE;
}

int twin_open(struct cli *cli, struct twin *t)
{
	const struct options *o = &cli->options;
	char message[CONF_MESSAGE_LEN], copy[PATH_MAX];
	int result;

	*t = (struct twin){.cli = cli};
	cli->options.is_step = true;
	umask(022);
	if (!realpath(local_config(o), t->config))
		return cert_fail_path(cli, "read", local_config(o), BM_EIO);
	if (conf_open(t->config, &t->conf, message))
		return cli_fail(cli, EXIT_LOCAL, &(struct failure){.message = message});
	snprintf(t->from, sizeof(t->from), "%s", dirname(memcpy(copy, t->config, sizeof(copy))));
	snprintf(t->ca, sizeof(t->ca), "%s", o->signer ?: PATH_IN(t->from, "pki/ca"));
	file_join(t->to, o->args[0], "etc");
	file_join(t->new_config, t->to, strrchr(t->config, '/') + 1);
	result = twin_check_policy(t);
	if (result)
		conf_close(t->conf);
	return result;
}

/* The copy of the configuration has to name the keys that are made here. */
int twin_check_keys(struct twin *t, const char *by_hand)
{
	const struct conf *c = t->conf;
	X509 *cert = cert_read_file(c->server.certificate);
	char ca_key[PATH_MAX + 8];

	if (cert)
		cert_first_name(cert, t->host);
	X509_free(cert);
	snprintf(ca_key, sizeof(ca_key), "%s.key", t->ca);
	if (strcmp(c->store.key, PATH_IN(t->from, "store.key")) != 0 ||
	    strcmp(c->audit.key, PATH_IN(t->from, "audit.key")) != 0 ||
	    strcmp(c->server.private_key, PATH_IN(t->from, "pki/server.key")) != 0 ||
	    strcmp(c->server.certificate, PATH_IN(t->from, "pki/server.pem")) != 0)
		return cert_fail(t->cli, t->from, "does not have the keys that init makes",
				 by_hand);
	if (!keyfile_exists(ca_key))
		return cert_fail(t->cli, ca_key,
				 "is missing; run this on the machine that has the CA", by_hand);
	if (!*t->host || strpbrk(t->host, "/*"))
		return cert_fail(t->cli, c->server.certificate,
				 "its first name is not that of one host", by_hand);
	return EXIT_DONE;
}

void twin_find_names(const struct policy *policy, const struct policy_purpose *purpose,
		     enum policy_operation operation, const char *usual, struct twin_names *out)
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

const char *twin_inside(const struct twin *t, const char *path)
{
	const size_t len = strlen(t->from);

	return strncmp(path, t->from, len) != 0 || path[len] != '/' || strstr(path, "/../")
		       ? NULL
		       : path + len + 1;
}

int twin_copy(const struct twin *t, const char *path)
{
	char to[PATH_MAX];

	if (!path || access(path, F_OK))
		return EXIT_DONE;
	if (!twin_inside(t, path)) {
		fprintf(stderr, "warning: the new machine needs %s, too; copy it yourself\n", path);
		return EXIT_DONE;
	}
	if (cert_make_folders(t->cli, file_join(to, t->to, twin_inside(t, path))))
		return EXIT_LOCAL;
	if (local_run((const char *[]){"cp", "-RLT", "--", path, to, NULL}))
		return EXIT_DONE;
	return cert_fail(t->cli, path, "cannot be copied", NULL);
}

static int twin_copy_files(const struct twin *t)
{
	const struct conf *c = t->conf;
	const char *const paths[] = {
		t->config,           c->policy.file,   PATH_IN(t->from, "pki/ca.pem"),
		c->server.client_ca, c->own_crl,       c->server.crl,
		c->documents.csca,   c->documents.crl, c->officers.oidc.client_secret,
		c->officers.oidc.ca};
	int result = EXIT_DONE;

	for (size_t i = 0; !result && i < sizeof(paths) / sizeof(paths[0]); i++)
		result = twin_copy(t, paths[i]);
	return result;
}

int twin_copy_key(const struct twin *t, const char *name, const char *to)
{
	struct keyfile key;
	const int error = keyfile_read(name, &key);
	int result = error ? cert_fail_key(t->cli, name, error) : EXIT_DONE;

	if (!error && file_write_new(to, key.data, key.len, 0600))
		result = cert_fail_path(t->cli, "write", to, BM_EIO);
	bytes_wipe(&key, sizeof(key));
	return result;
}

static int twin_certify_server(const struct twin *t, size_t first_host)
{
	const struct options *o = &t->cli->options;
	const char **args = calloc(o->n_args + 3, sizeof(*args));
	size_t n = 0;
	int result;

	if (!args)
		return cli_fail_file(t->cli, "read the arguments", BM_ENOMEM);
	args[n++] = t->ca;
	args[n++] = PATH_IN(t->to, "pki/server");
	for (size_t i = first_host; i < o->n_args; i++)
		args[n++] = o->args[i];
	args[n++] = "localhost";
	result = cert_run(t->cli, run_cert_server, args, n);
	free(args);
	return result;
}

int twin_make(const struct twin *t, size_t first_host, int (*fill)(void *ctx), void *ctx)
{
	const struct options *o = &t->cli->options;
	int result;

	if (mkdir(o->args[0], 0700))
		return cert_fail(t->cli, o->args[0], strerror(errno), "name a new folder");
	result = twin_copy_files(t) ?: twin_certify_server(t, first_host);
	if (!result)
		result = cert_run(t->cli, run_cert_audit, (const char *[]){PATH_IN(t->to, "audit")},
				  1);
	if (!result)
		result = twin_copy_key(t, t->conf->store.key, PATH_IN(t->to, "store.key"));
	if (!result)
		result = fill(ctx);
	if (result)
		fprintf(stderr, "%s is incomplete; delete it before you try again\n", o->args[0]);
	else if (o->json)
		result = json_tell(json_pack("{s:o}", "folder", text_json(o->args[0])));
	return result;
}

int twin_join_archive_keys(const struct twin *t, char **out)
{
	uint8_t *former = NULL, *own = NULL;
	size_t len;
	int error =
		file_read(PATH_IN(t->from, INIT_ARCHIVE_KEYS), TWIN_MAX_KEYS_BYTES, &former, &len)
			?: file_read(PATH_IN(t->to, "audit.pem"), TWIN_MAX_KEYS_BYTES, &own, &len);

	if (!error && asprintf(out, "%s%s", (char *)own, (char *)former) < 0)
		error = BM_ENOMEM;
	free(former);
	free(own);
	return error;
}

void twin_print_move(const struct twin *t, const char *host, const char *there)
{
	printf("  scp -rp %s root@%s:%s\n", QUOTED(t->cli->options.args[0]), host, there);
	printf("Then as root on %s, which needs the packages and this machine's pack:\n%s", host,
	       strstr(t->conf->face.pack, "/sface-") ? "  biomatch packs sface\n" : "");
	printf("  cp -r %s/etc/. " TWIN_ETC "\n"
	       "  chgrp -R biomatch " TWIN_ETC "/pki && chmod -R g+rX " TWIN_ETC "/pki\n",
	       there);
}
