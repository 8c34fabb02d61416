#include "option.h"

#include <string.h>

const struct policy_option *policy_find_option(const char *key)
{
	for (const struct policy_option *o = policy_options; o->key; o++) {
		if (!strcmp(o->key, key))
			return o;
	}
	return NULL;
}
