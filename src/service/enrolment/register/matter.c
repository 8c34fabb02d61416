#include "matter.h"

#include <string.h>

#define MATTER_PREFIX "sha256:"

_Static_assert(sizeof(MATTER_PREFIX) + 2 * AUDIT_HASH_LEN <= GALLERY_MATTER_MAX, "a hash fits");

void matter_of_hash(const uint8_t hash[AUDIT_HASH_LEN], char out[GALLERY_MATTER_MAX + 1])
{
	bytes_to_hex(hash, AUDIT_HASH_LEN, stpcpy(out, MATTER_PREFIX));
}

int matter_stands_for(const char *hashed, const char *name, bool *out)
{
	char text[GALLERY_MATTER_MAX + 1];
	uint8_t hash[AUDIT_HASH_LEN];
	const int error = audit_hash(bytes_of_text(name), hash);

	if (error)
		return error;
	matter_of_hash(hash, text);
	*out = !strcmp(hashed, text);
	return 0;
}

int matter_compare(const char *a, const char *b, bool *is_same)
{
	int error = 0;

	*is_same = !strcmp(a, b);
	if (!*is_same)
		error = matter_stands_for(a, b, is_same);
	return error || *is_same ? error : matter_stands_for(b, a, is_same);
}
