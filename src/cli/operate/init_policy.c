#include "init_policy.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/conf/conf.h"
#include "base/file.h"
#include "cli/certs/cert.h"
#include "cli/core/local.h"
#include "cli/core/policy_file.h"
#include "policy/galleries.h"
#include "policy/review.h"

#define INIT_POLICY_MAX ((size_t)1 << 20)

int init_policy_begin(const struct cli *cli, const char *config, struct init_policy *out)
{
	const struct options *o = &cli->options;
	int result;

	*out = (struct init_policy){0};
	policy_file_locate(config, out->path);
	snprintf(out->kept, sizeof(out->kept), "%s.before", out->path);
	if (!o->policy && !o->update && access(out->path, F_OK) && errno == ENOENT)
		return cli_fail(
			cli, EXIT_USAGE,
			&(struct failure){
				.message = "a new service needs a policy, and none is in place",
				.hint = "add --policy=doors for an office, --policy=cards for "
					"identity cards, --policy=hongkong for "
					"a border, or --policy=FILE; --policy=example is only "
					"for the tutorials"});
	result = policy_file_open(cli, o->policy ?: out->path, &out->policy);
	if (result || policy_find_administrator(out->policy, out->administrator))
		return result;
	snprintf(out->administrator, sizeof(out->administrator),
		 "biomatch://%s/head-office/admin/1", policy_deployment(out->policy));
	if (!o->policy || o->force)
		return EXIT_DONE;
	return cert_fail(cli, o->policy,
			 "no endpoint has the operation admin, so it would lock you out",
			 "add a purpose with that operation, and its class to the estate; or ask "
			 "for this with --force");
}

/* Owns `before`. */
static int init_policy_replace(const struct cli *cli, struct init_policy *p, char *before)
{
	if (file_write_new(p->kept, before, strlen(before), 0640)) {
		const int result =
			cert_fail(cli, p->kept, strerror(errno),
				  errno == EEXIST ? "move that earlier policy away" : NULL);

		free(before);
		return result;
	}
	p->before = before;
	if (local_rewrite(p->path, policy_yaml(p->policy)))
		return cert_fail_path(cli, "write", p->path, BM_EIO);
	if (!cli->options.json)
		printf("wrote %s; the former one is %s\n", basename(p->path), basename(p->kept));
	return EXIT_DONE;
}

int init_policy_install(const struct cli *cli, struct init_policy *p)
{
	const char *text = policy_yaml(p->policy);
	uint8_t *before;
	size_t len;
	int error = file_read(p->path, INIT_POLICY_MAX, &before, &len);

	if (error == BM_EIO && errno == ENOENT) {
		error = file_write_new(p->path, text, strlen(text), 0644);
		p->is_new = !error;
		return error ? cert_fail_path(cli, "write", p->path, error) : EXIT_DONE;
	}
	if (error)
		return cert_fail_path(cli, "read", p->path, error);
	if (strcmp((char *)before, text) != 0)
		return init_policy_replace(cli, p, (char *)before);
	free(before);
	return EXIT_DONE;
}

/* The configuration cannot be opened while the server's certificate is only requested. */
static bool init_policy_has_own_store(const char *config)
{
	char message[CONF_MESSAGE_LEN];
	struct conf *conf;
	bool is_own;

	if (conf_open(config, &conf, message))
		return false;
	is_own = !conf->follow.leader && strcmp(conf->store.log, "postgresql") != 0;
	conf_close(conf);
	return is_own;
}

int init_policy_galleries(const struct cli *cli, const char *config, const struct init_policy *p)
{
	struct policy_gallery gallery = {0};
	char message[LOCAL_MESSAGE];

	if (!init_policy_has_own_store(config)) {
		fprintf(cli->options.json ? stderr : stdout,
			"Once the service runs, make its galleries: biomatch gallery create "
			"--policy=%s\n",
			p->path);
		return EXIT_DONE;
	}
	if (!local_ask_daemon("--create-store", config, message))
		return cli_fail(cli, EXIT_LOCAL, &(struct failure){.message = message});
	while (!cli->options.json && policy_next_gallery(p->policy, &gallery))
		printf("made the gallery %s%s\n", gallery.name,
		       id_rule_is_set(&gallery.rule) ? ", with its rule for ids" : "");
	return EXIT_DONE;
}

void init_policy_warn(const struct cli *cli, const struct init_policy *p)
{
	struct policy_review review;
	const int error = policy_file_review(local_config(&cli->options), p->policy, NULL, &review);

	if (error)
		fprintf(stderr, "the policy cannot be reviewed: %s\n", bm_error_text(error));
	else
		fputs(review.text, cli->options.json ? stderr : stdout);
	free(review.text);
}

void init_policy_end(struct init_policy *p, int result)
{
	if (result && p->before && (local_rewrite(p->path, p->before) || unlink(p->kept)))
		fprintf(stderr, "%s cannot be restored: %m; its former text is %s\n", p->path,
			p->kept);
	if (result && p->is_new)
		unlink(p->path);
	free(p->before);
	if (p->policy)
		policy_close(p->policy);
}
