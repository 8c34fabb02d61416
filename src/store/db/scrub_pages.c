/* The scrub's walks through LMDB's trees. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "guard.h"
#include "scrub_state.h"

/* A read stops before a bad sector, and only the next one fails. */
static int scrub_read_file(struct scrub *s, size_t number, uint8_t *page)
{
	size_t len = 0;

	for (ssize_t n = 1; n && len < s->page_size; len += (size_t)n) {
		n = pread(s->fd, page + len, s->page_size - len,
			  (off_t)(number * s->page_size + len));
		if (n < 0)
			return errno;
	}
	/* A page that was never written ends the file, and reads as zero. */
	memset(page + len, 0, s->page_size - len);
	return 0;
}

/* An unreadable page reads as zeros, so the walks treat it as lost, and write nothing to it. */
static int scrub_read(struct scrub *s, size_t number, uint8_t *page)
{
	const int rc = scrub_read_file(s, number, page);

	if (rc != EIO)
		return rc;
	memset(page, 0, s->page_size);
	return 0;
}

/* Zeroes part of a page in the file where it is not zero yet. */
static int scrub_zero(struct scrub *s, size_t number, const uint8_t *page, size_t from, size_t to)
{
	if (!memcmp(page + from, s->zeros, to - from))
		return 0;
	while (!page[from])
		from++;
	while (!page[to - 1])
		to--;
	s->wrote = true;
	if (pwrite(s->fd, s->zeros, to - from, (off_t)(number * s->page_size + from)) !=
	    (ssize_t)(to - from))
		return errno ? errno : EIO;
	return 0;
}

int scrub_clear_page(struct scrub *s, size_t number)
{
	int rc = scrub_read_file(s, number, s->value);

	/* The page is free and may hold erased data. A write of all its bytes needs no read. */
	if (rc == EIO) {
		log_warning("free_page_unreadable", "page=%zu next=%s", number, "test the disk");
		memset(s->value, UINT8_MAX, s->page_size);
		rc = 0;
	}
	return rc ? rc : scrub_zero(s, number, s->value, 0, s->page_size);
}

/* Finds the number of overflow pages of a value of len bytes. */
static int read_run(struct scrub *s, size_t first, size_t len, size_t *run)
{
	const int rc = scrub_read(s, first, s->value);

	if (rc)
		return rc;
	*run = page_run(s->value, first);
	return *run > s->pages - first || *run < page_run_for(len, s->page_size) ? MDB_CORRUPTED
										 : 0;
}

static int read_node_page(struct scrub *s, size_t number, unsigned depth, struct page *out)
{
	uint8_t *page;
	int rc;

	if (depth >= MAX_DEPTH)
		return MDB_CORRUPTED;
	if (!s->level[depth] && !(s->level[depth] = malloc(s->page_size)))
		return ENOMEM;
	page = s->level[depth];
	rc = scrub_read(s, number, page);
	if (rc)
		return rc;
	*out = (struct page){.bytes = page, .number = number, .size = s->page_size};
	return page_parse(out, page_header(page)) ? 0 : MDB_CORRUPTED;
}

/* The page that a node points to. */
struct node_link {
	size_t page;        /* PAGE_NONE for nothing */
	bool is_run;        /* overflow pages, and not a page of a tree */
	size_t len;         /* the length of the value in a run */
	struct bytes table; /* the name, if the page is the root of a table */
};

static int read_link(const struct page *page, size_t i, struct node_link *out)
{
	struct page_table table;
	struct page_node node;

	if (!page_node(page, i, &node))
		return MDB_CORRUPTED;
	*out = (struct node_link){node.page, !page->is_branch, node.value.len, {0}};
	if (node.is_table) {
		memcpy(&table, node.value.data, sizeof(table));
		*out = (struct node_link){.page = table.root, .table = node.key};
	}
	return 0;
}

/*
 * A link that leads out of the file is skipped, so that it stops no commit. Readers report the
 * damage.
 */
static bool is_page(const struct scrub *s, size_t number)
{
	return number >= META_PAGES && number < s->pages;
}

static void note_written(struct scrub *s, size_t first, size_t run)
{
	for (size_t page = first; page < first + run; page++) {
		page_set_remove(&s->sets[SET_DIRTY], page);
		page_set_remove(&s->sets[SET_SPARED], page);
		page_set_remove(&s->sets[SET_SWEEP], page);
	}
	page_set_add(&s->sets[SET_KNOWN], first);
	s->written++;
}

/*
 * What stands behind a value in its own pages, of which a value that was replaced by
 * a shorter one may have left more than are needed.
 */
static int clear_run(struct scrub *s, size_t first, size_t len)
{
	const size_t end = PAGE_HEADER + len;
	size_t run = 0;
	int rc = read_run(s, first, len, &run);

	for (size_t i = end / s->page_size; !rc && i < run; i++) {
		const size_t from = i == end / s->page_size ? end % s->page_size : 0;

		rc = scrub_read(s, first + i, s->value);
		if (!rc)
			rc = scrub_zero(s, first + i, s->value, from, s->page_size);
	}
	if (!rc)
		note_written(s, first, run);
	return rc;
}

/*
 * Pages that this process has just written are trusted. Those from before its start may be damaged.
 */
static bool scrub_trusts_run(const struct scrub *s, struct node_link link)
{
	return !s->opening || guard_judge_run(s->opening, link.page,
					      page_run_for(link.len, s->page_size)) == RUN_RIGHT;
}

/* Walks the new pages of a tree from a link down. A known page and all below it are unchanged. */
static int walk_written(struct scrub *s, struct node_link link, unsigned depth)
{
	struct node_link below;
	struct page page;
	int rc;

	if (!is_page(s, link.page))
		return 0;
	if (page_set_has(&s->sets[SET_KNOWN], link.page))
		return 0;
	if (link.is_run)
		return scrub_trusts_run(s, link) ? clear_run(s, link.page, link.len) : 0;
	rc = read_node_page(s, link.page, depth, &page);
	if (s->opening && (rc == MDB_CORRUPTED || (!rc && !page_is_whole(&page))))
		return 0;
	if (!rc)
		rc = scrub_zero(s, link.page, page.bytes, page_header(page.bytes).lower,
				page.upper);
	for (size_t i = 0; !rc && i < page.n; i++) {
		rc = read_link(&page, i, &below);
		if (!rc)
			rc = walk_written(s, below, depth + 1);
	}
	/* Last, so that a walk that failed comes back. */
	if (!rc)
		note_written(s, link.page, 1);
	return rc;
}

/* The sets for the freed pages of a tree. */
struct freed_sets {
	enum scrub_set branches, leaves, runs;
};

static struct freed_sets sets_of_table(const struct scrub *s, struct bytes table)
{
	/* Larger leaves hold long values, too. */
	const unsigned for_leaves = s->page_size <= 4096 ? SPARED_TREE : SPARED_ALL;

	for (const struct scrub_spared *one = s->options.spared; one && one->table; one++) {
		if (strlen(one->table) == table.len && !memcmp(one->table, table.data, table.len))
			return (struct freed_sets){
				SET_SPARED, one->pages >= for_leaves ? SET_SPARED : SET_DIRTY,
				one->pages == SPARED_ALL ? SET_SPARED : SET_DIRTY};
	}
	return (struct freed_sets){SET_DIRTY, SET_DIRTY, SET_DIRTY};
}

/* Only a page that LMDB lists as freed is ever cleared. */
static int note_freed(struct scrub *s, size_t first, size_t run, enum scrub_set set)
{
	for (size_t page = first; page < first + run; page++) {
		if (!page_set_has(&s->sets[SET_FREED], page))
			return MDB_CORRUPTED;
		page_set_remove(&s->sets[SET_FREED], page);
		page_set_remove(&s->sets[SET_KNOWN], page);
		page_set_add(&s->sets[set], page);
	}
	return 0;
}

static int walk_freed(struct scrub *s, struct node_link link, struct freed_sets sets,
		      unsigned depth)
{
	struct node_link below;
	struct page page;
	size_t run;
	int rc;

	if (!is_page(s, link.page))
		return 0;
	if (!page_set_has(&s->sets[SET_FREED], link.page)) {
		page_set_add(&s->sets[SET_KNOWN], link.page);
		return 0;
	}
	if (link.table.len)
		sets = sets_of_table(s, link.table);
	if (link.is_run) {
		rc = read_run(s, link.page, link.len, &run);
		return rc ? rc : note_freed(s, link.page, run, sets.runs);
	}
	rc = read_node_page(s, link.page, depth, &page);
	for (size_t i = 0; !rc && i < page.n; i++) {
		rc = read_link(&page, i, &below);
		if (!rc)
			rc = walk_freed(s, below, sets, depth + 1);
	}
	return rc ? rc : note_freed(s, link.page, 1, page.is_branch ? sets.branches : sets.leaves);
}

/* The roots that a transaction left. */
struct meta {
	bool found;
	struct node_link free, tables;
};

static int read_meta(struct scrub *s, size_t txn, struct meta *out)
{
	struct page_meta meta;
	const int rc = scrub_read(s, txn % META_PAGES, s->value);

	*out = (struct meta){0};
	if (rc)
		return rc;
	memcpy(&meta, s->value, sizeof(meta));
	*out = (struct meta){meta.txn == txn, {.page = meta.free.root}, {.page = meta.main.root}};
	return 0;
}

int scrub_has_state(struct scrub *s, size_t txn, bool *out)
{
	struct meta meta;
	const int rc = read_meta(s, txn, &meta);

	*out = meta.found;
	return rc;
}

int scrub_walk_freed(struct scrub *s, size_t txn_before)
{
	const struct freed_sets lmdb = {SET_SPARED, SET_SPARED, SET_SPARED};
	struct meta meta;
	int rc = read_meta(s, txn_before, &meta);

	if (!rc)
		rc = meta.found ? walk_freed(s, meta.free, lmdb, 0) : MDB_CORRUPTED;
	return rc ? rc : walk_freed(s, meta.tables, lmdb, 0);
}

int scrub_walk_written(struct scrub *s, size_t txn)
{
	struct meta meta;
	int rc = read_meta(s, txn, &meta);

	if (!rc)
		rc = meta.found ? walk_written(s, meta.free, 0) : MDB_CORRUPTED;
	return rc ? rc : walk_written(s, meta.tables, 0);
}

int scrub_sum_heads(struct scrub *s, uint64_t *out)
{
	uint8_t heads[META_PAGES][sizeof(struct page_meta)];

	for (size_t page = 0; page < META_PAGES; page++) {
		if (pread(s->fd, heads[page], sizeof(heads[page]), (off_t)(page * s->page_size)) !=
		    (ssize_t)sizeof(heads[page]))
			return EIO;
	}
	*out = bytes_checksum(heads, sizeof(heads));
	return 0;
}
