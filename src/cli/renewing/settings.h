/*
 * Options of the programs on this machine. Their files are not checked as a whole, because the
 * timers may not see the stores and keys that these files name.
 */
#ifndef CLI_RENEWING_SETTINGS_H
#define CLI_RENEWING_SETTINGS_H

#include <limits.h>

#include "base/conf/yaml.h"

struct daemon_settings {
	struct yaml_tree *tree; /* owns the texts */
	const char *listen, *ops_listen;
	const struct yaml_value *follow; /* NULL if there is no such section */
	char folder[PATH_MAX], certificate[PATH_MAX], client_ca[PATH_MAX];
};

/* Returns the error of yaml_tree_open. Otherwise the caller closes the tree. */
int settings_read_daemon(const char *config, struct daemon_settings *out,
			 char message[YAML_MESSAGE_LEN]) BM_MUST_CHECK;
/* Returns an option of a section, or its default. */
const char *settings_text(const struct yaml_value *map, const char *key, const char *usual);
/* Resolves the name of a file or key, which may be relative to its configuration's folder. */
void settings_path(const char *folder, const char *name, char out[PATH_MAX]);

#endif
