/* cert fetch --all: finds the certificates of this machine's daemon, gateways, doors and profiles.
 */
#include <errno.h>
#include <glob.h>
#include <libgen.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/keysource.h"
#include "base/parse.h"
#include "cli/certs/cert_record.h"
#include "cli/certs/cert_served.h"
#include "cli/core/door_settings.h"
#include "cli/core/local.h"
#include "fetching.h"
#include "seen.h"
#include "settings.h"

#define FETCHING_LINE 4096

/* An endpoint as a configuration names it. An empty server_name is the target's host. */
struct local_endpoint {
	char target[FETCHING_LINE], server_name[FETCHING_LINE];
	char certificate[PATH_MAX], key[PATH_MAX], ca[PATH_MAX];
};

/* A file that this user may not see counts, so that its fault is reported. */
static bool fetching_exists(const char *path)
{
	return !access(path, F_OK) || errno == EACCES;
}

static bool fetching_is_personal(const char *file)
{
	X509 *cert = cert_read_file(file);
	struct cert_entry entry;
	const bool is_personal =
		cert && cert_entry_init(&entry, cert, cert) && cert_entry_is_personal(&entry);

	X509_free(cert);
	return is_personal;
}

/* `server` is a server's certificate on the same machine, or NULL. */
static void fetching_local(struct fetching *run, const struct local_endpoint *one, char *server)
{
	struct biomatch_options options = cli_client_options(&run->cli->options);

	options.target = one->target;
	options.server_name = *one->server_name ? one->server_name : NULL;
	options.certificate = one->certificate;
	options.private_key = one->key;
	options.ca = one->ca;
	if (fetching_exists(one->certificate) && !fetching_is_personal(one->certificate))
		fetching_endpoint(run, &options, &server, server != NULL);
}

static void fetching_tell_unit(struct fetching *run, const char *verb, const char *unit)
{
	if (!local_run((const char *[]){"systemctl", verb, "--", unit, NULL}))
		fetching_fail(run, EXIT_LOCAL, unit, "it may still use its former files",
			      "systemctl failed; restart it yourself");
}

/* The operators' port needs no certificate, so this works for any node, even after an expiry. */
static void fetching_daemon_server(struct fetching *run, const struct daemon_settings *conf,
				   const X509 *own)
{
	const char *file = conf->certificate;
	struct seen seen = {0};
	const char *fault = seen_ask(conf->ops_listen, &seen);
	const struct seen_machine *machine = fault ? NULL : seen_find(&seen, own);
	char host[PARSE_HOST_MAX + 1];
	uint16_t port;

	if (fault)
		fetching_fail(run, EXIT_CONNECTION, file, "cannot ask for its renewal", fault);
	if (machine && !machine->is_revoked && seen_is_renewal(machine->cert, own)) {
		fetching_install_server(run, file, machine->cert, conf->client_ca);
		if (fetching_has_replaced(run, file) &&
		    !parse_address(conf->ops_listen, host, &port) &&
		    !cert_await_served(host, port, machine->cert))
			fetching_fail(run, EXIT_LOCAL, file, "the service does not use it",
				      CERT_NOT_SERVED);
	}
	seen_deinit(&seen);
}

/* The daemon's certificate need not name localhost, so the call expects one of its own names. */
static void fetching_address_daemon(const struct daemon_settings *conf, const X509 *own,
				    struct local_endpoint *out)
{
	GENERAL_NAMES *names = X509_get_ext_d2i(own, NID_subject_alt_name, NULL, NULL);
	STACK_OF(CONF_VALUE) *texts = names ? i2v_GENERAL_NAMES(NULL, names, NULL) : NULL;
	const char *listen = conf->listen, *port = strrchr(listen, ':');
	const bool is_any = port && (port == listen || !strncmp(listen, "0.0.0.0:", 8) ||
				     !strncmp(listen, "[::]:", 5));

	snprintf(out->target, sizeof(out->target), "%s%s", is_any ? "localhost" : "",
		 is_any ? port : listen);
	for (int i = 0; !*out->server_name && i < sk_CONF_VALUE_num(texts); i++) {
		const CONF_VALUE *text = sk_CONF_VALUE_value(texts, i);

		if (text->value &&
		    (!strcmp(text->name, "DNS") || !strcmp(text->name, "IP Address")))
			snprintf(out->server_name, sizeof(out->server_name), "%s", text->value);
	}
	if (*out->server_name == '*')
		*out->server_name = 'a';
	sk_CONF_VALUE_pop_free(texts, X509V3_conf_free);
	GENERAL_NAMES_free(names);
}

static void fetching_daemon_clients(struct fetching *run, const struct daemon_settings *conf,
				    const X509 *own)
{
	static const char *const names[] = {"standby", "promote", "archive", "siem", "admin"};
	struct local_endpoint follower = {0}, one;

	fetching_address_daemon(conf, own, &follower);
	one = follower;
	settings_path(conf->folder, yaml_find_text(conf->follow, "certificate"),
		      follower.certificate);
	settings_path(conf->folder, yaml_find_text(conf->follow, "private_key"), follower.key);
	settings_path(conf->folder, yaml_find_text(conf->follow, "ca"), follower.ca);
	fetching_local(run, &follower, NULL);
	if (!fetching_exists(file_join(one.ca, conf->folder, "pki/ca.pem")))
		memcpy(one.ca, conf->client_ca, PATH_MAX);
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		snprintf(one.certificate, PATH_MAX, "%.4000s/pki/%s.pem", conf->folder, names[i]);
		snprintf(one.key, PATH_MAX, "%.4000s/pki/%s.key", conf->folder, names[i]);
		if (keyfile_exists(one.key) && strcmp(one.certificate, follower.certificate) != 0)
			fetching_local(run, &one, NULL);
	}
}

/* A daemon that is not installed, or not set up, is no fault. */
static void fetching_daemon(struct fetching *run, const char *config)
{
	char message[YAML_MESSAGE_LEN] = "";
	struct daemon_settings conf;
	X509 *own;

	if (settings_read_daemon(config, &conf, message)) {
		if (fetching_exists(config))
			fetching_fail(run, EXIT_LOCAL, config, "cannot be used", message);
		return;
	}
	if (!realpath(conf.client_ca, run->kept_ca))
		*run->kept_ca = '\0';
	own = cert_read_file(conf.certificate);
	if (own) {
		fetching_daemon_server(run, &conf, own);
		fetching_daemon_clients(run, &conf, own);
	} else if (fetching_exists(conf.certificate)) {
		fetching_fail(run, EXIT_LOCAL, conf.certificate, "cannot ask for its renewal",
			      "it cannot be read as a certificate in PEM");
	}
	X509_free(own);
	yaml_tree_close(conf.tree);
}

/* Returns NULL if there is no such file, or after a fault. */
static struct yaml_tree *fetching_open_yaml(struct fetching *run, const char *path)
{
	char message[YAML_MESSAGE_LEN] = "";
	struct yaml_tree *tree;

	if (!fetching_exists(path))
		return NULL;
	if (!yaml_tree_open(path, &tree, message))
		return tree;
	fetching_fail(run, EXIT_LOCAL, path, "cannot be used", message);
	return NULL;
}

/* `unit` is NULL for a gateway that is no server. The defaults are those of gateway/options.yaml.
 */
static void fetching_gateway(struct fetching *run, const char *folder, const char *config,
			     const char *unit)
{
	struct yaml_tree *tree = fetching_open_yaml(run, PATH_IN(folder, config));
	const struct yaml_value *map;
	struct local_endpoint one;
	char server[PATH_MAX];

	if (!tree)
		return;
	map = yaml_find(yaml_tree_root(tree), "service");
	snprintf(one.target, FETCHING_LINE, "%s", settings_text(map, "target", "localhost:8443"));
	snprintf(one.server_name, FETCHING_LINE, "%s", yaml_find_text(map, "server_name"));
	settings_path(folder, settings_text(map, "certificate", "client.pem"), one.certificate);
	settings_path(folder, settings_text(map, "private_key", "client.key"), one.key);
	settings_path(folder, settings_text(map, "ca", "ca.pem"), one.ca);
	map = yaml_find(yaml_tree_root(tree), "server");
	settings_path(folder, settings_text(map, "certificate", "server.pem"), server);
	fetching_local(run, &one, unit ? server : NULL);
	if (unit && fetching_has_replaced(run, server))
		fetching_tell_unit(run, "try-reload-or-restart", unit);
	yaml_tree_close(tree);
}

static void fetching_profiles(struct fetching *run, const char *folder)
{
	struct yaml_tree *tree = fetching_open_yaml(run, PATH_IN(folder, "profiles.yaml"));
	struct local_endpoint one;

	if (!tree)
		return;
	for (const struct yaml_value *map = yaml_tree_root(tree)->first; map; map = map->next) {
		snprintf(one.target, FETCHING_LINE, "%s", yaml_find_text(map, "target"));
		snprintf(one.server_name, FETCHING_LINE, "%s", yaml_find_text(map, "server_name"));
		settings_path(folder, yaml_find_text(map, "cert"), one.certificate);
		settings_path(folder, yaml_find_text(map, "key"), one.key);
		settings_path(folder, yaml_find_text(map, "ca"), one.ca);
		if (*one.certificate && !fetching_exists(one.certificate))
			fetching_fail(run, EXIT_LOCAL, one.certificate, "a profile names it",
				      strerror(errno));
		fetching_local(run, &one, NULL);
	}
	yaml_tree_close(tree);
}

/* systemd copies a door's files when it starts, so the door needs a restart. */
static void fetching_door(struct fetching *run, const char *folder, const char *config)
{
	const char *name = config + strlen(folder) + 1;
	const int len = (int)(strlen(name) - strlen(".conf"));
	struct local_endpoint one = {0};
	char line[FETCHING_LINE];
	uint8_t *text;
	size_t size;
	const int error = file_read(config, DOOR_SETTINGS_MAX, &text, &size);

	if (error) {
		fetching_fail(run, EXIT_LOCAL, config, "cannot be used",
			      error == BM_EIO ? strerror(errno) : bm_error_text(error));
		return;
	}
	door_settings_find((char *)text, "BIOMATCH_TARGET", "--target", one.target, FETCHING_LINE);
	door_settings_find((char *)text, "BIOMATCH_SERVER_NAME", "--server-name", one.server_name,
			   FETCHING_LINE);
	bytes_discard(text, size);
	snprintf(one.certificate, PATH_MAX, "%.3000s/%.*s.pem", folder, len, name);
	snprintf(one.key, PATH_MAX, "%.3000s/%.*s.key", folder, len, name);
	file_join(one.ca, folder, "ca.pem");
	fetching_local(run, &one, NULL);
	snprintf(line, sizeof(line), "biomatch-door@%.*s.service", len, name);
	if (fetching_has_replaced(run, one.certificate) || fetching_has_replaced(run, one.ca))
		fetching_tell_unit(run, "try-restart", line);
}

static void fetching_doors(struct fetching *run, const char *folder)
{
	glob_t found = {0};

	if (glob(PATH_IN(folder, "*.conf"), GLOB_ERR, NULL, &found) == GLOB_ABORTED &&
	    fetching_exists(folder))
		fetching_fail(run, EXIT_LOCAL, folder, "cannot be read", "run this with sudo");
	for (size_t i = 0; i < found.gl_pathc; i++)
		fetching_door(run, folder, found.gl_pathv[i]);
	globfree(&found);
}

void fetching_all(struct fetching *run)
{
	char config[PATH_MAX] = LOCAL_CONFIG, copy[PATH_MAX];
	const char *etc, *named = run->cli->options.config;

	if (named && !realpath(named, config)) {
		fetching_fail(run, EXIT_LOCAL, named, "cannot be used", strerror(errno));
		return;
	}
	etc = dirname(dirname(memcpy(copy, config, sizeof(copy))));
	fetching_daemon(run, config);
	fetching_gateway(run, PATH_IN(etc, "biomatch-osia"), "osia.yaml", "biomatch-osia.service");
	fetching_gateway(run, PATH_IN(etc, "biomatch-mosip"), "mosip.yaml", NULL);
	fetching_profiles(run, PATH_IN(etc, "biomatch"));
	fetching_doors(run, PATH_IN(etc, "biomatch/doors"));
}
