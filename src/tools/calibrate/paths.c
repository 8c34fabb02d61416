/* Paths, and the files that are installed with this program. */
#include <libgen.h>
#include <unistd.h>

#include "calibrate.h"

char *path_join(char out[PATH_MAX], const char *dir, const char *name)
{
	if (snprintf(out, PATH_MAX, "%s/%s", dir, name) >= PATH_MAX)
		*out = '\0';
	return out;
}

char *path_of_own(char out[PATH_MAX], const char *installed, const char *built)
{
	char self[PATH_MAX] = "";
	const char *dir =
		readlink("/proc/self/exe", self, sizeof(self) - 1) > 0 ? dirname(self) : ".";
	const bool is_built =
		access(PATH_IN(dir, installed), F_OK) && !access(PATH_IN(dir, built), F_OK);

	return path_join(out, dir, is_built ? built : installed);
}
