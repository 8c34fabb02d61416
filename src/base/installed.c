#include "installed.h"

#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "file.h"

bool installed_find(const char *place, const char *name, char out[PATH_MAX])
{
	char self[PATH_MAX] = "";

	return readlink("/proc/self/exe", self, sizeof(self) - 1) > 0 &&
	       realpath(PATH_IN(dirname(self), PATH_IN(place, name)), out);
}

bool installed_find_program(const char *name, char out[PATH_MAX])
{
	static const char *const places[] = {".", "../libexec", "../sbin", "../lib/biomatch",
					     "../bin"};

	for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
		if (installed_find(places[i], name, out) && !access(out, X_OK))
			return true;
	}
	if (!installed_find(".", ".", out))
		strcpy(out, "/proc/self/exe");
	return false;
}
