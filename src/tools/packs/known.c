/* The list of known packs. */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/installed.h"
#include "packs.h"

#define KNOWN_ROW "%-11s %-19s %5s  %-13s %-13s %-13s %s\n"

/* The program is in PREFIX/libexec, or in build/MODE of a checkout. */
static void known_locate(struct known *known)
{
	char found[PATH_MAX];
	const char *above = installed_find("..", ".", found) ? found : ".";

	known->is_installed = !access(PATH_IN(above, "share/biomatch/recipes"), F_OK);
	if (known->is_installed) {
		file_join(known->recipes, above, "share/biomatch/recipes");
		file_join(known->packs_dir, above, "share/biomatch/packs");
		file_join(known->models, above, "share/biomatch/models");
		file_join(known->fetcher, above, "sbin/biomatch-fetch-models");
	} else {
		file_join(known->recipes, above, "../config/packs");
		file_join(known->packs_dir, above, "packs");
		file_join(known->fetcher, above, "../scripts/fetch-models");
	}
}

int known_open(struct known *known)
{
	char message[YAML_MESSAGE_LEN] = "out of memory";
	const struct yaml_value *root;
	int error;

	*known = (struct known){0};
	known_locate(known);
	error = yaml_tree_open(PATH_IN(known->recipes, "known.yaml"), &known->tree, message);
	if (error)
		return packs_fail(error, "%s; install the package biomatchd again", message);
	root = yaml_tree_root(known->tree);
	known->packs = yaml_find(root, "packs");
	known->preferred = yaml_find_text(root, "default");
	known->base = yaml_find_text(root, "base");
	return 0;
}

void known_close(struct known *known)
{
	yaml_tree_close(known->tree);
}

char *known_place(const struct known *known, const char *name, const char *dir, char out[PATH_MAX])
{
	return file_join(out, dir, yaml_find_text(yaml_find(known->packs, name), "directory"));
}

bool known_is_whole(const char *dir)
{
	char message[PACK_MESSAGE_LEN];
	struct pack *pack;

	if (pack_open(dir, true, &pack, message))
		return false;
	pack_close(pack);
	return true;
}

static const char *known_state(const struct known *known, const struct yaml_value *pack,
			       const char *dir)
{
	char path[PATH_MAX];

	if (!yaml_find(pack, "directory"))
		return "needs calibration";
	return known_is_whole(known_place(known, pack->key, dir, path)) ? "installed"
									: "not installed";
}

static void known_print(const struct known *known, const char *dir)
{
	printf(KNOWN_ROW, "pack", "licence", "MB", "missed, 1e-3", "missed, 1e-4", "women, 1e-4",
	       "state");
	for (const struct yaml_value *v = known->packs ? known->packs->first : NULL; v;
	     v = v->next) {
		const char *const keys[] = {"fnmr_1e-3", "fnmr_1e-4", "fnmr_1e-4_women"};
		char rates[3][16] = {"-", "-", "-"};

		for (size_t i = 0; i < 3; i++) {
			if (yaml_find(v, keys[i]))
				snprintf(rates[i], sizeof(rates[i]), "%.1f %%",
					 100 * strtod(yaml_find_text(v, keys[i]), NULL));
		}
		printf(KNOWN_ROW, v->key, yaml_find_text(v, "licence"),
		       yaml_find_text(v, "megabytes"), rates[0], rates[1], rates[2],
		       known_state(known, v, dir));
	}
	printf("\n%s\nNew installations get %s. 'biomatch packs NAME' fetches a pack.\n",
	       yaml_find_text(yaml_tree_root(known->tree), "measured"), known->preferred);
}

/* Returns NULL if memory runs out. */
static json_t *known_describe(const struct known *known, const struct yaml_value *pack,
			      const char *dir)
{
	json_t *object = json_pack("{s:s,s:b,s:s}", "name", pack->key, "default",
				   !strcmp(pack->key, known->preferred), "state",
				   known_state(known, pack, dir));

	for (const struct yaml_value *v = pack->first; object && v; v = v->next) {
		const char *text = v->text ?: "";

		if (json_object_set_new(object, v->key,
					json_loads(text, JSON_DECODE_ANY, NULL)
						?: json_string(text))) {
			json_decref(object);
			return NULL;
		}
	}
	return object;
}

int known_list(const struct known *known, const char *dir, bool json)
{
	json_t *root;
	bool failed;

	if (!json) {
		known_print(known, dir);
		return 0;
	}
	root = json_pack("{s:[],s:s}", "packs", "measured",
			 yaml_find_text(yaml_tree_root(known->tree), "measured"));
	failed = !root;
	for (const struct yaml_value *v = known->packs ? known->packs->first : NULL; !failed && v;
	     v = v->next)
		failed = json_array_append_new(json_object_get(root, "packs"),
					       known_describe(known, v, dir));
	failed = failed || json_dumpf(root, stdout, JSON_INDENT(2) | JSON_REAL_PRECISION(6)) ||
		 putchar('\n') == EOF;
	json_decref(root);
	return failed ? packs_fail(BM_EIO, "the list cannot be printed") : 0;
}
