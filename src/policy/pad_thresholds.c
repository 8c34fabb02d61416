/* The option pad_thresholds of a purpose: [{class: kiosk, supplier: supplier-c, threshold: 0.3}].
 */
#include <string.h>

#include "base/parse.h"
#include "option.h"

#define THRESHOLDS_EXAMPLE "as in [{class: kiosk, threshold: 0.3}]"

static bool thresholds_same_name(const char *a, const char *b)
{
	return a && b ? !strcmp(a, b) : a == b;
}

static int thresholds_load_entry(struct policy_loader *l, const struct yaml_value *map,
				 struct policy_pad_threshold *out)
{
	int error = 0;

	*out = (struct policy_pad_threshold){0};
	for (const struct yaml_value *v = map->first; !error && v && map->kind == YAML_MAP;
	     v = v->next) {
		if (!strcmp(v->key, "class"))
			error = policy_read_name(l, v, &out->class);
		else if (!strcmp(v->key, "supplier"))
			error = policy_read_name(l, v, &out->supplier);
		else if (POLICY_MISSPELT(l, v, "pad_thresholds", "class", "supplier", "threshold"))
			error = BM_ECONF;
		else if (strcmp(v->key, "threshold") != 0)
			error = POLICY_FAIL(
				l, v,
				"pad_thresholds has class, supplier and threshold, not \"%s\"",
				v->key);
		else if (v->kind != YAML_SCALAR ||
			 parse_double(v->text, 0.001, 0.999, &out->threshold))
			error = POLICY_FAIL(l, v, "threshold needs a number from 0.001 to 0.999");
	}
	if (!error && (!out->threshold || (!out->class && !out->supplier)))
		error = POLICY_FAIL(l, map,
				    "each of pad_thresholds needs a threshold, and a class or a "
				    "supplier, " THRESHOLDS_EXAMPLE);
	return error;
}

static bool thresholds_have(const struct policy_pad_thresholds *all,
			    const struct policy_pad_threshold *entry)
{
	for (size_t i = 0; i < all->n; i++) {
		if (thresholds_same_name(all->list[i].class, entry->class) &&
		    thresholds_same_name(all->list[i].supplier, entry->supplier))
			return true;
	}
	return false;
}

static int thresholds_load(struct policy_loader *l, const struct policy_option *o,
			   const struct yaml_value *list, struct policy_purpose *p)
{
	struct policy_pad_thresholds *all = &p->pad_thresholds;
	struct policy_pad_threshold *entries;
	size_t n = 0;

	for (const struct yaml_value *v = list->first; v; v = v->next)
		n++;
	if (list->kind != YAML_LIST || !n)
		return POLICY_FAIL(l, list, "%s needs a list, " THRESHOLDS_EXAMPLE, o->key);
	all->list = entries = arena_alloc(&l->policy->arena, n * sizeof(*entries));
	if (!entries)
		return BM_ENOMEM;
	for (const struct yaml_value *v = list->first; v; v = v->next, all->n++) {
		int error = thresholds_load_entry(l, v, &entries[all->n]);

		if (error)
			return error;
		if (thresholds_have(all, &entries[all->n]))
			return POLICY_FAIL(l, v, "%s names these endpoints twice", o->key);
	}
	return 0;
}

static bool thresholds_put(const struct policy_option *o, const struct policy_purpose *p, FILE *out)
{
	const struct policy_pad_thresholds *all = &p->pad_thresholds;

	(void)o;
	for (size_t i = 0; i < all->n; i++) {
		fprintf(out, "%s%.12g for", i ? ", " : "", all->list[i].threshold);
		if (all->list[i].class)
			fprintf(out, " class %s", all->list[i].class);
		if (all->list[i].supplier)
			fprintf(out, " supplier %s", all->list[i].supplier);
	}
	return all->n;
}

const struct policy_kind policy_kind_pad_thresholds = {thresholds_load, thresholds_put};
