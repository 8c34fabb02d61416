/*
 * Profiles: where a service is and which certificate asks it, under a name. They
 * fill in what neither the command line nor the environment says.
 */
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/conf/yaml.h"
#include "base/keysource.h"
#include "cli/command.h"

#define PATH_LEN        4096
#define PROFILE_OF_INIT "/etc/biomatchd/profiles.yaml"

static const struct field {
	const char *key;
	size_t offset; /* of a const char * in struct options */
	bool is_file;  /* relative to the profiles' own directory */
} fields[] = {
	{"target", offsetof(struct options, target), false},
	{"cert", offsetof(struct options, certificate), true},
	{"key", offsetof(struct options, private_key), true},
	{"ca", offsetof(struct options, ca), true},
	{"server_name", offsetof(struct options, server_name), false},
	{"purpose", offsetof(struct options, purpose), false},
};

#define FIELDS (sizeof(fields) / sizeof(fields[0]))

/* Finds the named file, or else the user's, the machine's, or that of init. */
static bool profile_path(char path[PATH_LEN])
{
	const char *home = getenv("HOME"), *config = getenv("XDG_CONFIG_HOME");
	const char *named = getenv("BIOMATCH_PROFILES");

	if (named && *named) {
		snprintf(path, PATH_LEN, "%s%s", strchr(named, '/') ? "" : "./", named);
		return true;
	}
	if (config && *config)
		snprintf(path, PATH_LEN, "%s/biomatch/profiles.yaml", config);
	else
		snprintf(path, PATH_LEN, "%s/.config/biomatch/profiles.yaml", home ? home : "");
	if (!access(path, F_OK))
		return true;
	snprintf(path, PATH_LEN, "/etc/biomatch/profiles.yaml");
	if (access(path, F_OK) && !access(PROFILE_OF_INIT, R_OK))
		snprintf(path, PATH_LEN, PROFILE_OF_INIT);
	return !access(path, F_OK);
}

/* What the options do not say yet; the texts live as long as the program. */
static int profile_apply(const struct yaml_tree *tree, const struct yaml_value *profile,
			 const char *path, struct options *o, char message[YAML_MESSAGE_LEN])
{
	static char files[FIELDS][PATH_LEN];
	int dir = (int)(strrchr(path, '/') - path);

	if (profile->kind != YAML_MAP)
		return yaml_fail(tree, profile, message, "a profile has target, cert, key and ca");
	for (const struct yaml_value *v = profile->first; v; v = v->next) {
		size_t i = 0;
		const char **to;

		while (i < FIELDS && strcmp(fields[i].key, v->key))
			i++;
		if (i == FIELDS || v->kind != YAML_SCALAR)
			return yaml_fail(tree, v, message,
					 "a profile has target, cert, key, ca, server_name and "
					 "purpose, not \"%s\"",
					 v->key);
		to = (const char **)(void *)((char *)o + fields[i].offset);
		if (*to)
			continue;
		*to = v->text;
		if (fields[i].is_file && *v->text != '/' && keysource_is_path(v->text)) {
			snprintf(files[i], PATH_LEN, "%.*s/%s", dir, path, v->text);
			*to = files[i];
		}
	}
	return 0;
}

int profile_read(struct options *o, char message[YAML_MESSAGE_LEN])
{
	static struct yaml_tree *tree;
	const char *name = o->profile ? o->profile : "default";
	const struct yaml_value *profile;
	char path[PATH_LEN];
	int error;

	if (!profile_path(path)) {
		snprintf(message, YAML_MESSAGE_LEN, "there is no profile %s: %.400s does not exist",
			 name, path);
		return o->profile ? BM_ECONF : 0;
	}
	/* A script that names its own service and certificate gets nothing of the administrator. */
	if (!o->profile && o->target && o->certificate && !strcmp(path, PROFILE_OF_INIT))
		return 0;
	error = tree ? 0 : yaml_tree_open(path, &tree, message);
	if (error)
		return error;
	profile = yaml_find(yaml_tree_root(tree), name);
	if (profile)
		return profile_apply(tree, profile, path, o, message);
	snprintf(message, YAML_MESSAGE_LEN, "%.400s has no profile %s", path, name);
	return o->profile ? BM_ECONF : 0;
}
