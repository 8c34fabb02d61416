/* The items of a folder that has a folder of pictures for each subject, or with --flat a file. */
#include <fnmatch.h>

#include "base/text/spelling.h"
#include "cli/core/subject_cell.h"
#include "source.h"

#define TREE_PICTURE "?*.@(jpg|jpeg|jfif|png|webp|bmp|tif|tiff|heic|heif|avif|jp2)"

/*
 * Returns the length of a name without its extension. E1001.jpg.jpg loses both. A hidden file never
 * gets here, so something remains.
 */
static int tree_flat_len(const char *file)
{
	char name[PATH_MAX];

	snprintf(name, sizeof(name), "%s", file);
	do {
		char *dot = strrchr(name, '.');

		if (dot)
			*dot = '\0';
	} while (!fnmatch(TREE_PICTURE, name, FNM_EXTMATCH | FNM_CASEFOLD));
	return (int)strlen(name);
}

/* Returns the length of SUBJECT in SUBJECT/FILE, or with --flat in SUBJECT.jpg; otherwise 0. */
static int tree_subject_len(const struct source *source, const char *file)
{
	const char *slash = strchr(file, '/');

	if (source->cli->options.flat)
		return slash ? 0 : tree_flat_len(file);
	return slash && !strchr(slash + 1, '/') ? (int)(slash - file) : 0;
}

static bool tree_ignores(const struct source *source, const struct inventory_entry *entry)
{
	return source->cli->options.flat && inventory_is_table(entry->file);
}

static int tree_count(void *ctx, const struct inventory_entry *entry)
{
	struct source *source = ctx;

	source->n += !tree_ignores(source, entry) &&
		     (entry->head.fault || tree_subject_len(source, entry->file));
	return 0;
}

int tree_open(struct source *source)
{
	const bool flat = source->cli->options.flat;
	int error = inventory_each(&source->inventory, tree_count, source);
	char message[160];

	if (error)
		return cli_fail_file(source->cli, "read a temporary file", error);
	if (source->n)
		return EXIT_DONE;
	snprintf(message, sizeof(message), "nothing was enrolled: %s; %zu elsewhere",
		 flat ? "no picture is in the folder itself, as in FOLDER/SUBJECT.jpg"
		      : "no file is in a subject's folder, as in FOLDER/SUBJECT/PICTURE",
		 source->inventory.n);
	return cli_fail(
		source->cli, EXIT_LOCAL,
		&(struct failure){.message = message,
				  .hint = flat ? "name the folder that holds the pictures"
					       : "if each file is named after its person, add "
						 "--flat; or say who is who with --list=FILE"});
}

static int tree_visit(void *ctx, const struct inventory_entry *entry)
{
	struct source *source = ctx;
	const bool flat = source->cli->options.flat;
	const char *named = flat ? "its name" : "the name of its folder";
	char written[PATH_MAX], plain[PATH_MAX];
	struct item item;
	char message[sizeof(item.message)];

	if (tree_ignores(source, entry))
		return 0;
	item_init(&item, &source->cli->options, entry->file);
	snprintf(written, sizeof(written), "%.*s", tree_subject_len(source, entry->file),
		 entry->file);
	item.written_subject = written;
	if (entry->head.fault)
		item_end_unreadable(&item, entry->head.fault);
	else if (!*written)
		item_end(&item, OUTCOME_LEFT_OUT, "MISPLACED", "move it to %s",
			 flat ? "FOLDER/SUBJECT.jpg" : "FOLDER/SUBJECT/PICTURE");
	else if (spelling_plain(written, plain, sizeof(plain)) || !*plain)
		item_end(&item, OUTCOME_REFUSED, "SUBJECT_INVALID",
			 "%s is blank or not UTF-8; rename it, for example with convmv", named);
	else if (subject_cell_is_spoilt(plain, true, message, sizeof(message)))
		item_end(&item, OUTCOME_REFUSED, "SUBJECT_INVALID",
			 "%s stands for a missing or changed id; rename it", named);
	else
		item.subject = plain;
	return source->take(source->ctx, &item);
}

int tree_each(struct source *source)
{
	return inventory_each(&source->inventory, tree_visit, source);
}
