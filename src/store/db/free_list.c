#include "free_list.h"

#include "fault.h"

/* A value has the count, and then the pages. LMDB may leave unused room behind them. */
static int free_list_parse(struct tree_cursor *cursor, size_t first, struct free_entry *out)
{
	const struct bytes key = cursor->node.key, value = cursor->node.value;

	if (key.len != sizeof(size_t) || value.len < sizeof(size_t))
		return MDB_CORRUPTED;
	*out = (struct free_entry){page_get(key.data, sizeof(size_t)),
				   page_get(value.data, sizeof(size_t)),
				   value.data + sizeof(size_t), cursor};
	if (out->txn < first)
		return FREE_LIST_ENOUGH;
	if (!out->n && cursor->node.page != PAGE_NONE &&
	    fault_has_hole(&cursor->forest, cursor->node.page, 1))
		return MDB_CORRUPTED;
	return out->n < value.len / sizeof(size_t) ? 0 : MDB_CORRUPTED;
}

static int free_list_check_pages(const struct free_entry *entry)
{
	size_t above = entry->cursor->forest.end;

	for (size_t i = 0; i < entry->n; i++) {
		const size_t page = free_entry_page(entry, i);

		if (page >= above || page < META_PAGES)
			return MDB_CORRUPTED;
		above = page;
	}
	return 0;
}

int free_list_each(const struct forest *forest, size_t first, enum free_order order,
		   int (*visit)(void *ctx, const struct free_entry *entry), void *ctx)
{
	struct tree_cursor cursor = {.forest = *forest, .tree = tree_free_list(forest)};
	const bool forwards = order != FREE_NEWEST_FIRST;
	struct free_entry entry;
	int rc = forwards ? tree_seek(&cursor,
				      (struct bytes){(const uint8_t *)&first, sizeof(first)})
			  : tree_last(&cursor);

	while (!rc) {
		rc = free_list_parse(&cursor, first, &entry);
		if (!rc && order != FREE_ONLY_COUNTS)
			rc = free_list_check_pages(&entry);
		if (!rc)
			rc = visit(ctx, &entry);
		if (!rc)
			rc = forwards ? tree_next(&cursor) : tree_previous(&cursor);
	}
	return rc == MDB_NOTFOUND ? 0 : rc;
}
