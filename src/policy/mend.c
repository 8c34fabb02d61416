/* Chooses the smallest change that may make a refused value acceptable. */
#include "mend.h"

#include <string.h>

#include "base/names.h"
#include "base/text/spelling.h"

#define MEND_MAX_KEYS 128

static bool mend_is_gallery(const struct yaml_value *v)
{
	const struct yaml_value *all = v->parent;

	return v->key && all && all->parent && !all->parent->parent &&
	       !strcmp(all->key, "galleries");
}

/* Returns the name under which examples.c lists the keys of a map. */
static const char *mend_kind_of(const struct yaml_value *map)
{
	const char *key;

	if (!map->parent)
		return "";
	if (mend_is_gallery(map))
		return "gallery";
	key = map->key ?: map->parent->key ?: "?";
	return strcmp(key, "groups") != 0 ? key : "estate";
}

static bool mend_find_example(const struct yaml_value *v, struct policy_example *out)
{
	for (size_t at = 0; policy_next_example(mend_kind_of(v->parent), &at, out);) {
		if (!strcmp(out->key, v->key) || !strcmp(out->key, "*"))
			return true;
	}
	return false;
}

static void mend_set(struct policy_mend *out, enum policy_mend_kind kind, const char *text)
{
	out->kind = kind;
	snprintf(out->text, sizeof(out->text), "%s", text);
}

/* An unknown key becomes the nearest known one, unless the map has that already. */
static bool mend_rename(const struct yaml_value *v, struct policy_mend *out)
{
	const char *keys[MEND_MAX_KEYS + 1] = {0}, *meant;
	struct policy_example example;
	char name[POLICY_MEND_LEN];
	size_t at = 0, n = 0;

	while (n < MEND_MAX_KEYS && policy_next_example(mend_kind_of(v->parent), &at, &example))
		keys[n++] = example.key;
	meant = spelling_nearest(v->key, keys);
	if (mend_is_gallery(v) && policy_respell("galleries", v->key, name) &&
	    name_is_of_gallery(name))
		meant = name;
	if (!meant || yaml_find(v->parent, meant))
		return false;
	mend_set(out, POLICY_MEND_RENAME, meant);
	return true;
}

/* Adds the first required key that a map lacks. */
static bool mend_complete(const struct yaml_value *map, struct policy_mend *out)
{
	struct policy_example example;

	for (size_t at = 0; policy_next_example(mend_kind_of(map), &at, &example);) {
		if (example.is_required && !yaml_find(map, example.key)) {
			out->key = example.key;
			mend_set(out, POLICY_MEND_ADD, example.value);
			return true;
		}
	}
	return false;
}

/* Keeps what a scalar says: in the brackets of a list, or in another spelling. */
static bool mend_respell(const struct yaml_value *v, const char *example, struct policy_mend *out)
{
	static const char plain[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
	const size_t len = strlen(v->text);

	out->kind = POLICY_MEND_REPLACE;
	if (!example || *example != '[' || example[1] == '{')
		return policy_respell(v->key ?: v->parent->key ?: "", v->text, out->text) &&
		       strcmp(out->text, v->text) != 0;
	snprintf(out->text, sizeof(out->text), "[\"%.64s\"]", v->text);
	return !strcmp(v->text, "*") || (len && strspn(v->text, plain) == len);
}

void policy_guess_mend(const struct yaml_value *at, unsigned tries, struct policy_mend *out)
{
	struct policy_example example = {0};

	*out = (struct policy_mend){.at = at};
	if (at->key && !mend_find_example(at, &example)) {
		if (mend_rename(at, out))
			return;
		example.value = NULL;
	} else if (at->kind == YAML_MAP && (!example.value || *example.value != '[') &&
		   mend_complete(at, out)) {
		return;
	} else if (at->text && !tries && mend_respell(at, example.value, out)) {
		return;
	}
	if (!at->parent)
		out->kind = POLICY_MEND_NONE;
	else if (example.value && tries < 2)
		mend_set(out, POLICY_MEND_REPLACE, example.value);
	else
		out->kind = POLICY_MEND_REMOVE;
}
