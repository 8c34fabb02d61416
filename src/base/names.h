/*
 * What a gallery can be called, for the service and for the files that name one.
 *
 * Thread: any.  Owns: nothing.
 */
#ifndef BASE_NAMES_H
#define BASE_NAMES_H

#include <stdbool.h>
#include <string.h>

#define NAME_OF_GALLERY_RULE                                                                       \
	"a gallery's name is in lower case: a letter followed by a-z, 0-9, '-', '_' or '.'"

static inline bool name_is_of_gallery(const char *name)
{
	return *name >= 'a' && *name <= 'z' &&
	       !name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.")];
}

#endif
