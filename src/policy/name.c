#include <string.h>

#include "loaded.h"

int policy_check_name(const char *s, size_t len, size_t max)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyz"
				      "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789-_.";

	return len && len <= max && strspn(s, letters) >= len ? 0 : BM_EINVAL;
}
