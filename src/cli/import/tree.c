/* The items of a folder that has a folder of pictures for each subject. */
#include "base/text/spelling.h"
#include "cli/core/subject_cell.h"
#include "source.h"

/* The length of SUBJECT in SUBJECT/FILE; 0 for any other path. */
static int tree_subject_len(const char *file)
{
	const char *slash = strchr(file, '/');

	return slash && !strchr(slash + 1, '/') ? (int)(slash - file) : 0;
}

static int tree_count(void *ctx, const struct inventory_entry *entry)
{
	((struct source *)ctx)->n += entry->head.fault || tree_subject_len(entry->file);
	return 0;
}

int tree_open(struct source *source)
{
	int error = inventory_each(&source->inventory, tree_count, source);
	char message[160];

	if (error)
		return cli_fail_file(source->cli, "read a temporary file", error);
	if (source->n)
		return EXIT_DONE;
	snprintf(message, sizeof(message),
		 "nothing was enrolled: no file is in a subject's folder, as in "
		 "FOLDER/SUBJECT/PICTURE; %zu elsewhere",
		 source->inventory.n);
	return cli_fail(source->cli, EXIT_LOCAL,
			&(struct failure){.message = message,
					  .hint = "or say who is who with --list=FILE"});
}

static int tree_visit(void *ctx, const struct inventory_entry *entry)
{
	const struct source *source = ctx;
	char written[PATH_MAX], plain[PATH_MAX];
	struct item item;
	char message[sizeof(item.message)];

	item_init(&item, &source->cli->options, entry->file);
	snprintf(written, sizeof(written), "%.*s", tree_subject_len(entry->file), entry->file);
	item.written_subject = written;
	if (entry->head.fault)
		item_end_unreadable(&item, entry->head.fault);
	else if (!*written)
		item_end(&item, OUTCOME_LEFT_OUT, "MISPLACED", "move it to FOLDER/SUBJECT/PICTURE");
	else if (spelling_plain(written, plain, sizeof(plain)) || !*plain)
		item_end(&item, OUTCOME_REFUSED, "SUBJECT_INVALID",
			 "the name of its folder is blank or not UTF-8; rename it, for example "
			 "with convmv");
	else if (subject_cell_is_spoilt(plain, true, message, sizeof(message)))
		item_end(&item, OUTCOME_REFUSED, "SUBJECT_INVALID",
			 "the name of its folder stands for a missing or changed id; rename it");
	else
		item.subject = plain;
	return source->take(source->ctx, &item);
}

int tree_each(struct source *source)
{
	return inventory_each(&source->inventory, tree_visit, source);
}
