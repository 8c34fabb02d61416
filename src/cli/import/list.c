/* The items of a list: one for each row, then the files that no row names. */
#include <stdlib.h>

#include "cli/core/roster.h"
#include "cli/core/walk.h"
#include "source.h"

int list_open(struct source *source)
{
	char real[PATH_MAX];
	int result;

	if (!realpath(source->cli->options.args[1], real))
		return cli_fail_file(source->cli, "read the folder", BM_EIO);
	snprintf(source->folder, sizeof(source->folder), "/%s/", basename(real));
	result = roster_open(source->cli, source->cli->options.list, ROSTER_OF_PICTURES,
			     &source->list);
	if (!result)
		source->n = roster_rows(source->list);
	return result;
}

/* The inventory has each folder under one name, and a row may use that of a link to it. */
static int list_find_linked(struct source *source, const char *file, struct inventory_entry *entry,
			    size_t *n)
{
	const char *const folder = source->cli->options.args[1], *const name = strrchr(file, '/');
	char top[PATH_MAX], path[2 * PATH_MAX], real[PATH_MAX];
	size_t len;

	snprintf(path, sizeof(path), "%s%.*s", folder, (int)(name - file), file);
	if (name == file || !realpath(folder, top) || !realpath(path, real))
		return 0;
	len = strlen(top);
	if (strncmp(real, top, len) != 0 || real[len] != '/')
		return 0;
	snprintf(path, sizeof(path), "%s%s", real + len + 1, name);
	return inventory_find(&source->inventory, path, entry, n);
}

/* A row may have the path of another machine: C:\Scans\photos\a.jpg is a.jpg of the folder photos.
 */
static int list_find_file(struct source *source, const char *written, struct inventory_entry *entry,
			  size_t *n)
{
	char path[PATH_MAX];
	const char *folder;
	int error;

	snprintf(path, sizeof(path), "/%s", written);
	for (char *p = path; (p = strchr(p, '\\')); p++)
		*p = '/';
	error = inventory_find(&source->inventory, path + (strncmp(path, "/./", 3) ? 1 : 3), entry,
			       n);
	for (folder = path; !error && !*n && (folder = strcasestr(folder, source->folder));
	     folder++)
		error = inventory_find(&source->inventory, folder + strlen(source->folder), entry,
				       n);
	return error || *n || !source->inventory.has_links
		       ? error
		       : list_find_linked(source, path, entry, n);
}

/* Notes that the item's row names this file. */
static int list_claim_file(const struct source *source, struct inventory_entry *entry,
			   struct item *item)
{
	const uint64_t subject = bytes_checksum(item->subject, strlen(item->subject));

	item->file = entry->file;
	if (entry->head.fault)
		item_end_unreadable(item, entry->head.fault);
	if (!entry->head.row) {
		entry->head.row = item->row;
		entry->head.subject = subject;
		return inventory_update(&source->inventory, entry);
	}
	if (entry->head.subject != subject)
		item_end(item, OUTCOME_NOT_DONE, "FILE_SHARED",
			 "row %llu has the same file for another subject",
			 (unsigned long long)entry->head.row);
	return 0;
}

static void list_read_cells(const struct roster_row *row, struct item *item)
{
	item->row = row->number;
	item->subject = row->plain[ROSTER_SUBJECT];
	item->written_subject = row->written[ROSTER_SUBJECT];
	item->written_date = row->plain[ROSTER_CAPTURED];
	item->written_expiry = row->plain[ROSTER_EXPIRES];
	if (*item->written_expiry)
		item->expires_s = row->expires_s;
	if (*row->plain[ROSTER_TYPE])
		item->type = row->plain[ROSTER_TYPE];
	if (*row->plain[ROSTER_SITE])
		item->site = row->plain[ROSTER_SITE];
	if (*item->written_date) {
		item->captured_s = row->captured_s;
		item->dated = row->dated ? DATED_LIST : DATED_NOT_YET;
	}
	if (row->fault)
		item_end(item,
			 row->fault == ROSTER_SUBJECT_MISSING ? OUTCOME_LEFT_OUT : OUTCOME_REFUSED,
			 roster_reason(row->fault), "%s", row->message);
}

static int list_visit_row(void *ctx, const struct roster_row *row)
{
	struct source *source = ctx;
	struct inventory_entry entry;
	struct item item;
	size_t n;
	int error = list_find_file(source, row->written[ROSTER_FILE], &entry, &n);

	if (error)
		return error;
	item_init(&item, &source->cli->options, row->written[ROSTER_FILE]);
	list_read_cells(row, &item);
	if (n == 1)
		error = list_claim_file(source, &entry, &item);
	else if (!*item.file)
		item_end(&item, OUTCOME_REFUSED, "FILE_MISSING", "the row names no file");
	else if (n)
		item_end(&item, OUTCOME_REFUSED, "FILE_AMBIGUOUS",
			 "%zu files have this name in another letter case; write it exactly", n);
	else
		item_end(&item, OUTCOME_REFUSED, "FILE_MISSING", "the folder has no such file%s",
			 strchr(item.file, '.') ? "" : "; write its whole name, as in 123.jpg");
	return error ? error : source->take(source->ctx, &item);
}

static int list_visit_file(void *ctx, const struct inventory_entry *entry)
{
	const struct source *source = ctx;
	struct item item;

	if (entry->head.row || entry->head.fault == WALK_AGAIN || inventory_is_table(entry->file))
		return 0;
	item_init(&item, &source->cli->options, entry->file);
	if (entry->head.fault)
		item_end(&item, OUTCOME_LEFT_OUT, "FILE_UNREADABLE", "%s",
			 folder_fault_text(entry->head.fault));
	else
		item_end(&item, OUTCOME_LEFT_OUT, "ROW_MISSING", "no row names this file");
	return source->take(source->ctx, &item);
}

int list_each(struct source *source)
{
	int error = roster_each(source->list, list_visit_row, source);

	return error ? error : inventory_each(&source->inventory, list_visit_file, source);
}
