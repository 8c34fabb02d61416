/* Paths, and the files that are installed with this program. */
#include <unistd.h>

#include "base/installed.h"
#include "calibrate.h"

char *path_of_own(char out[PATH_MAX], const char *installed, const char *built)
{
	char own[PATH_MAX];
	const char *dir = installed_find(".", ".", own) ? own : ".";
	const bool is_built =
		access(PATH_IN(dir, installed), F_OK) && !access(PATH_IN(dir, built), F_OK);

	return file_join(out, dir, is_built ? built : installed);
}
