/* What --recogniser names: a file, a folder or a model on a hub; and the recipe that knows it. */
#include <ctype.h>
#include <fnmatch.h>
#include <glob.h>
#include <regex.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/conf/yaml.h"
#include "new.h"

#define ORIGIN_WORD             "[A-Za-z0-9_][A-Za-z0-9._-]*"
#define ORIGIN_SET(field, text) snprintf(field, sizeof(field), "%s", text)

static const char *origin_value(const struct yaml_tree *recipe, const char *key)
{
	return yaml_find_text(yaml_tree_root(recipe), key);
}

/* Before a download a recipe chooses and pins the file. Afterwards it is found by the digest. */
static void origin_apply(const struct yaml_tree *recipe, struct origin *o)
{
	if (!*o->file && !strcasecmp(o->repository, origin_value(recipe, "repository"))) {
		ORIGIN_SET(o->file, origin_value(recipe, "file"));
		ORIGIN_SET(o->sha256, *o->revision ? "" : origin_value(recipe, "sha256"));
		if (!*o->revision)
			ORIGIN_SET(o->revision, origin_value(recipe, "revision"));
	} else if (*o->sha256 && !strcmp(o->sha256, origin_value(recipe, "sha256"))) {
		ORIGIN_SET(o->name, origin_value(recipe, "name"));
		ORIGIN_SET(o->licence, origin_value(recipe, "licence"));
		ORIGIN_SET(o->note, origin_value(recipe, "note"));
	}
}

static int origin_read_recipes(struct origin *o)
{
	char dir[PATH_MAX], message[YAML_MESSAGE_LEN];
	struct yaml_tree *recipe;
	glob_t found = {0};
	int error = 0;

	path_of_own(dir, "../share/biomatch/recipes", "../../config/packs");
	if (glob(PATH_IN(dir, "*/recipe.yaml"), 0, NULL, &found) == GLOB_NOSPACE)
		error = BM_ENOMEM;
	for (size_t i = 0; !error && i < found.gl_pathc; i++) {
		error = yaml_tree_open(found.gl_pathv[i], &recipe, message);
		if (error)
			break;
		origin_apply(recipe, o);
		yaml_tree_close(recipe);
	}
	globfree(&found);
	return error == BM_ECONF ? complain(error, "%s", message) : error;
}

/* The one ONNX file in a folder or one level below it. */
static int origin_search(const char *dir, struct origin *o)
{
	char plain[2 * PATH_MAX] = "", *to = plain;
	glob_t found = {0};
	int error = 0;

	for (const char *from = dir; *from; *to++ = *from++) {
		if (strchr("*?[{},\\", *from))
			*to++ = '\\';
	}
	if (glob(PATH_IN(plain, "{,*/}*.onnx"), GLOB_BRACE, NULL, &found))
		error = complain(BM_EINVAL, "%s has no .onnx file; export the recogniser to ONNX",
				 dir);
	else if (found.gl_pathc > 1)
		error = complain(BM_EINVAL,
				 "%s has several networks; name the recogniser's file:", dir);
	else
		ORIGIN_SET(o->path, found.gl_pathv[0]);
	for (size_t i = 0; error && i < found.gl_pathc; i++)
		fprintf(stderr, "  %s\n", found.gl_pathv[i]);
	globfree(&found);
	return error;
}

static bool origin_copy_part(const char *text, regmatch_t part, char *to, size_t size)
{
	return part.rm_so < 0 ||
	       snprintf(to, size, "%.*s", part.rm_eo - part.rm_so, text + part.rm_so) < (int)size;
}

/* A mistyped path of a file is not sent to the hub. */
static bool origin_parse(const char *model, struct origin *o)
{
	regmatch_t parts[6];
	regex_t form;
	bool good;

	if (regcomp(&form, "^(" ORIGIN_WORD "/" ORIGIN_WORD ")(@([^:]+))?(:(.+))?$", REG_EXTENDED))
		return false;
	good = !regexec(&form, model, 6, parts, 0) &&
	       origin_copy_part(model, parts[1], o->repository, sizeof(o->repository)) &&
	       origin_copy_part(model, parts[3], o->revision, sizeof(o->revision)) &&
	       origin_copy_part(model, parts[5], o->file, sizeof(o->file));
	regfree(&form);
	return good && fnmatch("*.onnx", o->repository, 0);
}

/* After the repository, or after the file without its ending. */
static void origin_name(struct origin *o)
{
	const char *from = *o->repository ? basename(o->repository) : o->file;
	const size_t len = strlen(from) - (fnmatch("?*.onnx", from, 0) ? 0 : strlen(".onnx"));

	for (size_t i = 0; i < len && i < MAX_NAME; i++)
		o->name[i] = isalnum((unsigned char)from[i]) ? (char)tolower(from[i]) : '-';
}

static int origin_find_local(const char *model, const struct stat *st, struct origin *o)
{
	int error = 0;

	ORIGIN_SET(o->path, model);
	if (S_ISDIR(st->st_mode))
		error = origin_search(model, o);
	else if (!S_ISREG(st->st_mode))
		error = complain(BM_EINVAL, "%s is not a regular file; save it as one", model);
	ORIGIN_SET(o->file, basename(o->path));
	return error ? error : digest_file(o->path, o->sha256);
}

int origin_find(const char *model, struct origin *out)
{
	struct stat st;
	int error;

	*out = (struct origin){0};
	if (!stat(model, &st))
		error = origin_find_local(model, &st, out);
	else if (origin_parse(model, out))
		error = origin_read_recipes(out) ?: hub_fetch(out);
	else
		error = complain(BM_EINVAL,
				 "%s is not found; name an ONNX file, a folder, or "
				 "OWNER/NAME[@REVISION][:FILE] on a model hub",
				 model);
	if (error)
		return error;
	origin_name(out);
	return origin_read_recipes(out);
}
