/*
 * The pages that a transaction has changed, before LMDB writes them.
 *
 * LMDB has no call that lists these pages. The beginning of its transaction is the same in all
 * versions below. With any other version, or if the known fields differ, nothing is touched.
 */
#include "dirty.h"

#include <stdint.h>
#include <string.h>

#include "env.h"
#include "scrub_state.h"

#define FIRST_PATCH 24
#define LAST_PATCH  33

/* The flags of a page that is written with the commit. A page that was given back has more. */
#define DIRTY_BRANCH 0x11
#define DIRTY_LEAF   0x12
/* The flag of a large value's first page. */
#define DIRTY_RUN 0x04
/* One page lists 509 freed ones. The rest is left for the last write and for the commit. */
#define DIRTY_FREED_ENOUGH 400

struct dirty_page {
	size_t number;
	uint16_t padding, flags;
	union {
		struct {
			uint16_t lower, upper;
		};
		uint32_t run; /* pages of a large value */
	};
};

struct dirty_entry {
	size_t number; /* in the first entry: how many follow */
	struct dirty_page *page;
};

struct dirty_txn {
	void *parent, *child;
	size_t next_page, id;
	MDB_env *env;
	size_t *freed; /* a count, and then the numbers of the pages */
	void *loose;
	int n_loose;
	void *spilled;
	struct dirty_entry *dirty;
};

/* Returns the list of the pages, which is empty if the transaction's layout is unknown. */
static const struct dirty_entry *dirty_list(const MDB_env *env, MDB_txn *txn, const void *parent)
{
	static const struct dirty_entry none;
	const struct dirty_txn *inside = (const void *)txn;
	int major, minor, patch;

	(void)mdb_version(&major, &minor, &patch);
	if (major != 0 || minor != 9 || patch < FIRST_PATCH || patch > LAST_PATCH)
		return &none;
	return inside->parent == parent && inside->id == mdb_txn_id(txn) && inside->env == env
		       ? inside->dirty
		       : &none;
}

uint64_t db_dirty_pages(const struct db_txn *txn)
{
	uint64_t pages = 0;

	for (; txn && txn->handle && txn->writes; txn = txn->parent) {
		const struct dirty_entry *list = dirty_list(
			txn->db->env, txn->handle, txn->parent ? txn->parent->handle : NULL);

		for (size_t i = 1; i <= list[0].number; i++)
			pages += list[i].page->flags & DIRTY_RUN ? list[i].page->run : 1;
	}
	return pages;
}

bool db_has_freed_enough(struct db_txn *txn)
{
	size_t freed = 0;

	for (const struct db_txn *at = txn; at && at->handle && at->writes; at = at->parent) {
		if (dirty_list(at->db->env, at->handle, at->parent ? at->parent->handle : NULL)
			    ->number)
			freed += ((const struct dirty_txn *)at->handle)->freed[0];
	}
	return freed >= DIRTY_FREED_ENOUGH && env_has_long_free_list(txn);
}

/*
 * Clears the unused parts of the pages. Otherwise scrub_commit would write nearly every page a
 * second time. That pass still follows, so this is only a saving.
 */
void scrub_dirty_pages(const struct scrub *s, MDB_txn *txn)
{
	const struct dirty_entry *list = dirty_list(s->env, txn, NULL);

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
