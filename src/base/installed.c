#include "installed.h"

#include <libgen.h>
#include <stdlib.h>
#include <unistd.h>

#include "file.h"

bool installed_find(const char *place, const char *name, char out[PATH_MAX])
{
	char self[PATH_MAX] = "";

	return readlink("/proc/self/exe", self, sizeof(self) - 1) > 0 &&
	       realpath(PATH_IN(dirname(self), PATH_IN(place, name)), out);
}
