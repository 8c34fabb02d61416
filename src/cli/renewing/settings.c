#include "settings.h"

#include <libgen.h>

#include "base/file.h"
#include "base/keysource.h"

const char *settings_text(const struct yaml_value *map, const char *key, const char *usual)
{
	return *yaml_find_text(map, key) ? yaml_find_text(map, key) : usual;
}

void settings_path(const char *folder, const char *name, char out[PATH_MAX])
{
	if (*name && *name != '/' && keysource_is_path(name))
		file_join(out, folder, name);
	else
		snprintf(out, PATH_MAX, "%s", name);
}

/* The defaults are those of base/conf/options.yaml, which have been released. */
int settings_read_daemon(const char *config, struct daemon_settings *out,
			 char message[YAML_MESSAGE_LEN])
{
	const int error = yaml_tree_open(config, &out->tree, message);
	const struct yaml_value *root, *server;
	char copy[PATH_MAX];

	if (error)
		return error;
	root = yaml_tree_root(out->tree);
	server = yaml_find(root, "server");
	snprintf(copy, sizeof(copy), "%s", config);
	snprintf(out->folder, PATH_MAX, "%s", dirname(copy));
	out->listen = settings_text(server, "listen", "0.0.0.0:8443");
	out->ops_listen = settings_text(yaml_find(root, "ops"), "listen", "127.0.0.1:8444");
	out->follow = yaml_find(root, "follow");
	settings_path(out->folder, settings_text(server, "certificate", "pki/server.pem"),
		      out->certificate);
	settings_path(out->folder, settings_text(server, "client_ca", "pki/ca.pem"),
		      out->client_ca);
	return 0;
}
