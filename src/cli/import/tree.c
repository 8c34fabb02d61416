/* The items of a folder that has a folder of pictures for each subject, or with --flat a file. */
#include "base/text/spelling.h"
#include "cli/core/subject_cell.h"
#include "flat.h"
#include "source.h"

/* Returns the length of SUBJECT in SUBJECT/FILE, or with --flat in SUBJECT.jpg; otherwise 0. */
static int tree_subject_len(const struct source *source, const char *file)
{
	const char *slash = strchr(file, '/');

	if (source->cli->options.flat)
		return slash ? 0 : flat_subject_len(file);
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
	bool is_copy = false;
	const int error = flat ? flat_is_copy(&source->inventory, entry->file, &is_copy) : 0;

	if (error || tree_ignores(source, entry))
		return error;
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
	else if (is_copy)
		item_end(&item, OUTCOME_REFUSED, "SUBJECT_INVALID",
			 "its name is that of a copy, and would become a second person; remove or "
			 "rename it, or say whose it is with --list");
	else
		item.subject = plain;
	return source->take(source->ctx, &item);
}

int tree_each(struct source *source)
{
	return inventory_each(&source->inventory, tree_visit, source);
}
