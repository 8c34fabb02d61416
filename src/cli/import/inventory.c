#include "inventory.h"

#include <fnmatch.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/scratch.h"
#include "base/text/spelling.h"
#include "cli/core/walk.h"

struct inventory_slot {
	uint64_t hash; /* 0 for a free slot */
	off_t place;
};

static int inventory_add(void *ctx, const char *file, int fault)
{
	const struct inventory_head head = {.fault = fault,
					    .len = (uint32_t)strnlen(file, PATH_MAX - 1)};
	struct inventory *inventory = ctx;

	inventory->n++;
	inventory->has_links |= fault == WALK_AGAIN;
	if (!fwrite(&head, sizeof(head), 1, inventory->entries))
		return BM_EIO;
	return fwrite(file, head.len, 1, inventory->entries) ? 0 : BM_EIO;
}

int inventory_open(struct inventory *inventory, const char *folder)
{
	int error;

	*inventory = (struct inventory){.entries = scratch_open()};
	error = inventory->entries ? walk_folder(folder, inventory_add, inventory) : BM_EIO;
	return !error && fflush(inventory->entries) ? BM_EIO : error;
}

void inventory_close(struct inventory *inventory)
{
	if (inventory->entries)
		fclose(inventory->entries);
	if (inventory->index)
		fclose(inventory->index);
}

static int inventory_get(const struct inventory *inventory, off_t place,
			 struct inventory_entry *out)
{
	int error = scratch_read(inventory->entries, &out->head, sizeof(out->head), place);

	if (error || out->head.len >= sizeof(out->file))
		return BM_EIO;
	out->place = place;
	out->file[out->head.len] = '\0';
	return scratch_read(inventory->entries, out->file, out->head.len,
			    place + (off_t)sizeof(out->head));
}

int inventory_update(const struct inventory *inventory, const struct inventory_entry *entry)
{
	return scratch_write(inventory->entries, &entry->head, sizeof(entry->head), entry->place);
}

int inventory_each(const struct inventory *inventory,
		   int (*visit)(void *ctx, const struct inventory_entry *entry), void *ctx)
{
	struct inventory_entry entry;
	off_t place = 0;

	for (size_t i = 0; i < inventory->n; i++) {
		int error = inventory_get(inventory, place, &entry);

		if (!error)
			error = visit(ctx, &entry);
		if (error)
			return error;
		place += (off_t)(sizeof(entry.head) + entry.head.len);
	}
	return 0;
}

static uint64_t inventory_hash(const char *file, char folded[PATH_MAX])
{
	if (spelling_fold(file, folded, PATH_MAX))
		snprintf(folded, PATH_MAX, "%s", file);
	return bytes_checksum(folded, strlen(folded)) | UINT64_C(1) << 63;
}

static off_t inventory_slot_place(const struct inventory *inventory, uint64_t at)
{
	return (off_t)(at % inventory->slots * sizeof(struct inventory_slot));
}

static int inventory_insert(void *ctx, const struct inventory_entry *entry)
{
	const struct inventory *inventory = ctx;
	char folded[PATH_MAX];
	const struct inventory_slot fresh = {inventory_hash(entry->file, folded), entry->place};

	for (uint64_t at = fresh.hash;; at++) {
		const off_t place = inventory_slot_place(inventory, at);
		struct inventory_slot slot;

		if (scratch_read(inventory->index, &slot, sizeof(slot), place))
			return BM_EIO;
		if (!slot.hash)
			return scratch_write(inventory->index, &fresh, sizeof(fresh), place);
	}
}

static int inventory_make_index(struct inventory *inventory)
{
	inventory->slots = 2 * inventory->n + 1;
	inventory->index = scratch_open();
	if (!inventory->index ||
	    ftruncate(fileno(inventory->index),
		      (off_t)(inventory->slots * sizeof(struct inventory_slot))))
		return BM_EIO;
	return inventory_each(inventory, inventory_insert, inventory);
}

int inventory_find(struct inventory *inventory, const char *file, struct inventory_entry *out,
		   size_t *n)
{
	char wanted[PATH_MAX], folded[PATH_MAX];
	const uint64_t hash = inventory_hash(file, wanted);
	int error = inventory->index ? 0 : inventory_make_index(inventory);

	*n = 0;
	for (uint64_t at = hash; !error; at++) {
		struct inventory_entry entry;
		struct inventory_slot slot;

		error = scratch_read(inventory->index, &slot, sizeof(slot),
				     inventory_slot_place(inventory, at));
		if (error || !slot.hash)
			break;
		if (slot.hash != hash)
			continue;
		error = inventory_get(inventory, slot.place, &entry);
		if (error || inventory_hash(entry.file, folded) != hash ||
		    strcmp(folded, wanted) != 0)
			continue;
		*out = entry;
		++*n;
		if (!strcmp(entry.file, file)) {
			*n = 1;
			break;
		}
	}
	return error;
}

bool inventory_is_table(const char *file)
{
	return !fnmatch("*.@(csv|tsv|txt|xls|xlsx|ods|jsonl)", file, FNM_EXTMATCH | FNM_CASEFOLD);
}
