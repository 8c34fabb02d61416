#include "flat.h"

#include <fnmatch.h>
#include <string.h>

#define FLAT_PICTURE "?*.@(jpg|jpeg|jfif|png|webp|bmp|tif|tiff|heic|heif|avif|jp2)"
#define FLAT_NUMBER  "\\(+([0-9])\\)"
#define FLAT_COPY    "@(copy|kopie|copie|copia|副本|複製|複本|拷貝|拷贝)"

static bool flat_fits(const char *pattern, const char *name)
{
	return !fnmatch(pattern, name, FNM_EXTMATCH | FNM_CASEFOLD);
}

/* Removes the extensions. A hidden file never gets here, so something remains. */
static void flat_cut(const char *file, char out[PATH_MAX])
{
	char *dot;

	snprintf(out, PATH_MAX, "%s", file);
	do {
		dot = strrchr(out, '.');
		if (dot)
			*dot = '\0';
	} while (flat_fits(FLAT_PICTURE, out));
}

int flat_subject_len(const char *file)
{
	char name[PATH_MAX];

	flat_cut(file, name);
	return (int)strlen(name);
}

int flat_is_copy(struct inventory *inventory, const char *file, bool *out)
{
	char name[PATH_MAX], original[PATH_MAX];
	struct inventory_entry entry;
	size_t n;
	int error;

	flat_cut(file, name);
	*out = flat_fits("* " FLAT_NUMBER, name) || flat_fits("copy of *", name) ||
	       flat_fits("*[ _-]" FLAT_COPY "?( +([0-9]))", name);
	if (*out || !flat_fits("?*" FLAT_NUMBER, name))
		return 0;
	/* A123456(7) is an id with its check digit, unless the folder has A123456, too. */
	snprintf(original, sizeof(original), "%.*s%s", (int)(strrchr(name, '(') - name), name,
		 file + strlen(name));
	error = inventory_find(inventory, original, &entry, &n);
	*out = !error && n;
	return error;
}
