#include "internals.h"

struct internals_env {
	int fd, lock_fd, meta_fd;
	uint32_t flags;
	unsigned page_size, kernel_page_size, max_readers;
	int own_readers;
	MDB_dbi tables, max_tables;
	pid_t pid;
	const char *path;
	const uint8_t *map;
	void *readers;
	const uint8_t *first_meta;
};

struct internals_dirty {
	size_t number; /* in the first entry: how many follow */
	struct page_header *page;
};

struct internals_txn {
	const struct internals_txn *parent, *child;
	size_t next_page, id;
	const struct internals_env *env;
	const size_t *freed; /* a count, and then the numbers of the pages */
	void *loose;
	int n_loose;
	/* Pages that were written early: their count, then twice their numbers, descending. */
	const size_t *spilled;
	const struct internals_dirty *dirty; /* ascending */
	void *names;
	const struct page_table *tables;
};

static const struct internals_txn *internals_of(MDB_txn *txn)
{
	return (const void *)txn;
}

bool internals_are_known(MDB_txn *txn)
{
	const struct internals_txn *inside = internals_of(txn);
	MDB_env *env = mdb_txn_env(txn);
	const char *path;
	MDB_stat stat;

	if (mdb_env_get_path(env, &path) || mdb_stat(txn, MAIN_TABLE, &stat) ||
	    inside->id != mdb_txn_id(txn) || (const void *)inside->env != env)
		return false;
	return inside->env->path == path && inside->env->page_size == stat.ms_psize &&
	       inside->env->first_meta == inside->env->map + PAGE_HEADER && inside->tables &&
	       inside->tables[FREE_TABLE].page_size == stat.ms_psize &&
	       inside->tables[MAIN_TABLE].entries == stat.ms_entries;
}

const uint8_t *internals_map(const MDB_env *env)
{
	return ((const struct internals_env *)(const void *)env)->map;
}

struct forest internals_forest(MDB_txn *txn)
{
	const struct internals_txn *inside = internals_of(txn);

	return (struct forest){.map = inside->env->map,
			       .page_size = inside->env->page_size,
			       .end = inside->next_page,
			       .fd = inside->env->fd,
			       .free = inside->tables[FREE_TABLE],
			       .main = inside->tables[MAIN_TABLE]};
}

struct page_table internals_table(MDB_txn *txn, MDB_dbi dbi)
{
	return internals_of(txn)->tables[dbi];
}

static bool internals_is_spilled(const size_t *list, size_t number)
{
	for (size_t low = 1, high = list ? list[0] + 1 : 0; low < high;) {
		const size_t i = (low + high) / 2;

		if (list[i] == 2 * number)
			return true;
		if (list[i] > 2 * number)
			low = i + 1;
		else
			high = i;
	}
	return false;
}

static const void *internals_find_dirty(const struct internals_dirty *list, size_t number)
{
	for (size_t low = 1, high = list[0].number + 1; low < high;) {
		const size_t i = (low + high) / 2;

		if (list[i].number == number)
			return list[i].page;
		if (list[i].number < number)
			low = i + 1;
		else
			high = i;
	}
	return NULL;
}

const uint8_t *internals_own_page(const struct forest *forest, size_t number)
{
	const uint8_t *page = NULL;

	for (const struct internals_txn *txn = internals_of(forest->writer);
	     txn && !page && number < forest->end; txn = txn->parent)
		page = internals_is_spilled(txn->spilled, number)
			       ? forest->map + number * forest->page_size
			       : internals_find_dirty(txn->dirty, number);
	return page;
}

uint64_t internals_count_dirty(MDB_txn *txn)
{
	uint64_t pages = 0;

	for (const struct internals_txn *at = internals_of(txn); at; at = at->parent) {
		for (size_t i = 1; i <= at->dirty[0].number; i++)
			pages += at->dirty[i].page->flags & PAGE_RUN ? at->dirty[i].page->run : 1;
	}
	return pages;
}

uint64_t internals_count_freed(MDB_txn *txn)
{
	uint64_t pages = 0;

	for (const struct internals_txn *at = internals_of(txn); at; at = at->parent)
		pages += at->freed[0];
	return pages;
}

const size_t *internals_freed(MDB_txn *txn)
{
	return internals_of(txn)->freed;
}

/* A page that the transaction has freed again has further flags, so page_parse skips it. */
void internals_clear_dirty(MDB_txn *txn)
{
	const struct internals_txn *inside = internals_of(txn);

	for (size_t i = 1; i <= inside->dirty[0].number; i++) {
		uint8_t *bytes = (uint8_t *)inside->dirty[i].page;
		struct page_header header = page_header(bytes);
		struct page page = {.bytes = bytes,
				    .number = inside->dirty[i].number,
				    .size = inside->env->page_size};

		header.flags ^= PAGE_DIRTY;
		if (page_parse(&page, header))
			memset(bytes + header.lower, 0, (size_t)(header.upper - header.lower));
	}
}
