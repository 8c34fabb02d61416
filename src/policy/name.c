#include <string.h>

#include "loaded.h"

int policy_check_name(const char *s, size_t len, size_t max)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyz"
				      "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789-_.";

	return len && len <= max && strspn(s, letters) >= len ? 0 : BM_EINVAL;
}

bool policy_lists(const char *const *list, size_t n, const char *name)
{
	for (size_t i = 0; i < n; i++) {
		if (!strcmp(list[i], name) || !strcmp(list[i], "*"))
			return true;
	}
	return false;
}

bool policy_is_for(const struct policy_purpose *purpose, const char *class, const char *supplier)
{
	return policy_lists(purpose->classes, purpose->n_classes, class) &&
	       (!purpose->n_suppliers ||
		policy_lists(purpose->suppliers, purpose->n_suppliers, supplier));
}
