/*
 * Clears the unused parts of a transaction's pages before LMDB writes them. Otherwise scrub_commit
 * would write nearly every page a second time. That pass still follows, so this is only a saving.
 *
 * LMDB has no call that lists these pages. The beginning of its transaction is the same in all
 * versions below. With any other version, or if the known fields differ, nothing is touched.
 */
#include <stdint.h>
#include <string.h>

#include "scrub_state.h"

#define FIRST_PATCH 24
#define LAST_PATCH  33

/* The flags of a page that is written with the commit. A page that was given back has more. */
#define DIRTY_BRANCH 0x11
#define DIRTY_LEAF   0x12

struct dirty_page {
	size_t number;
	uint16_t padding, flags, lower, upper;
};

struct dirty_entry {
	size_t number; /* in the first entry: how many follow */
	struct dirty_page *page;
};

struct dirty_txn {
	void *parent, *child;
	size_t next_page, id;
	MDB_env *env;
	void *freed, *loose;
	int n_loose;
	void *spilled;
	struct dirty_entry *dirty;
};

static bool dirty_is_known(const struct scrub *s, MDB_txn *txn)
{
	const struct dirty_txn *inside = (const void *)txn;
	int major, minor, patch;

	(void)mdb_version(&major, &minor, &patch);
	return major == 0 && minor == 9 && patch >= FIRST_PATCH && patch <= LAST_PATCH &&
	       !inside->parent && !inside->child && inside->id == mdb_txn_id(txn) &&
	       inside->env == s->env;
}

void scrub_dirty_pages(const struct scrub *s, MDB_txn *txn)
{
	const struct dirty_entry *list;

	if (!dirty_is_known(s, txn))
		return;
	list = ((const struct dirty_txn *)(const void *)txn)->dirty;
	for (size_t i = 1; i <= list[0].number; i++) {
		struct dirty_page *page = list[i].page;

		if (page->number == list[i].number &&
		    (page->flags == DIRTY_BRANCH || page->flags == DIRTY_LEAF) &&
		    page->lower >= sizeof(*page) && page->lower <= page->upper &&
		    page->upper <= s->page_size)
			memset((uint8_t *)page + page->lower, 0,
			       (size_t)(page->upper - page->lower));
	}
}
