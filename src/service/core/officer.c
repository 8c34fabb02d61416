#include "officer.h"

#include <ctype.h>

#define OFFICER_MAX 64

int officer_take(struct service_call *call, const char *officer)
{
	int error = call_check_text(call, "officer", officer, 1, OFFICER_MAX);

	if (!error)
		call->request.officer = officer;
	return error;
}

bool officer_is_same(const char *a, const char *b)
{
	for (;; a++, b++) {
		while (isascii((unsigned char)*a) && *a && !isalnum((unsigned char)*a))
			a++;
		while (isascii((unsigned char)*b) && *b && !isalnum((unsigned char)*b))
			b++;
		if (tolower((unsigned char)*a) != tolower((unsigned char)*b))
			return false;
		if (!*a)
			return true;
	}
}
