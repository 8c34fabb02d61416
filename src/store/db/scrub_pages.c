/* The scrub's walks through LMDB's trees. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "scrub_state.h"

/*
 * The page format of LMDB 0.9, which has not changed since 0.9.0: a header of 16
 * bytes, with the page's number in 8, padding in 2, flags
 * in 2, then where the unused bytes begin and end in 2 each, or the number of pages
 * of an overflow run in 4. Behind the header stands the offset of each node, in 2
 * bytes. A leaf's node has the value's length in 4, flags in 2, the key's length in 2, the
 * key, and the value or the number of the overflow page where that begins; a
 * branch's node the child's number in 6, the key's length and the key. A table is 48
 * bytes that end with the number of its root. Pages 0 and 1 take turns as the head of
 * the file: behind the header a magic number and the format's version in 4 each, 16 more
 * bytes, the tables of free pages and of tables, the last page, and the transaction that
 * wrote it all.
 */
_Static_assert(MDB_VERSION_MAJOR == 0 && MDB_VERSION_MINOR == 9, "the page format of LMDB 0.9");

#define NODE_HEADER 8
#define IS_BRANCH   0x01
#define IS_LEAF     0x02
#define IS_OVERFLOW 0x04
#define IS_BIG_DATA 0x01
#define IS_TABLE    0x02
#define TABLE_LEN   48
#define TABLE_ROOT  40
#define MAGIC       0xBEEFC0DE
#define FORMAT      1
#define META_TABLES (PAGE_HEADER + 24)
#define META_LAST   (META_TABLES + 2 * TABLE_LEN)
#define META_TXN    (META_LAST + 8)
#define NO_ROOT     SIZE_MAX

static size_t page_get(const uint8_t *from, size_t len)
{
	size_t value = 0;

	memcpy(&value, from, len); /* LMDB stores as the machine does: little-endian */
	return value;
}

static int scrub_read(struct scrub *s, size_t number, uint8_t *page)
{
	ssize_t n = pread(s->fd, page, s->page_size, (off_t)(number * s->page_size));

	if (n < 0)
		return errno;
	/* A page that was never written ends the file, and reads as zero. */
	memset(page + n, 0, s->page_size - (size_t)n);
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
	const int rc = scrub_read(s, number, s->value);

	return rc ? rc : scrub_zero(s, number, s->value, 0, s->page_size);
}

/* Finds the number of overflow pages of a value of len bytes. */
static int read_run(struct scrub *s, size_t first, size_t len, size_t *run)
{
	const int rc = scrub_read(s, first, s->value);

	if (rc)
		return rc;
	*run = page_get(s->value + 12, 4);
	return page_get(s->value, sizeof(size_t)) != first ||
			       page_get(s->value + 10, 2) != IS_OVERFLOW ||
			       *run > s->pages - first || PAGE_HEADER + len > *run * s->page_size
		       ? MDB_CORRUPTED
		       : 0;
}

/* A page of a tree. */
struct node_page {
	const uint8_t *bytes;
	size_t lower, upper; /* where the unused part begins and ends */
	bool branch;
};

static int read_node_page(struct scrub *s, size_t number, unsigned depth, struct node_page *out)
{
	size_t flags;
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
	flags = page_get(page + 10, 2);
	*out = (struct node_page){page, page_get(page + 12, 2), page_get(page + 14, 2),
				  flags == IS_BRANCH};
	if (page_get(page, sizeof(size_t)) != number || (flags != IS_LEAF && flags != IS_BRANCH) ||
	    out->lower < PAGE_HEADER || out->lower > out->upper || out->upper > s->page_size)
		return MDB_CORRUPTED;
	return 0;
}

/* The page that a node points to. */
struct node_link {
	size_t page;        /* NO_ROOT for nothing */
	bool is_run;        /* overflow pages, and not a page of a tree */
	size_t len;         /* the length of the value in a run */
	struct bytes table; /* the name, if the page is the root of a table */
};

static int read_link(const struct scrub *s, const struct node_page *page, size_t at,
		     struct node_link *out)
{
	const size_t node = page_get(page->bytes + at, 2);
	size_t flags, key, data;

	*out = (struct node_link){.page = NO_ROOT};
	if (node < page->upper || node + NODE_HEADER > s->page_size)
		return MDB_CORRUPTED;
	flags = page_get(page->bytes + node + 4, 2);
	key = page_get(page->bytes + node + 6, 2);
	data = node + NODE_HEADER + key;
	if (page->branch) {
		out->page = page_get(page->bytes + node, 6);
	} else if (!key ||
		   (flags & (IS_BIG_DATA | IS_TABLE) &&
		    data + (flags & IS_TABLE ? TABLE_LEN : sizeof(size_t)) > s->page_size)) {
		return MDB_CORRUPTED;
	} else if (flags & IS_TABLE) {
		out->page = page_get(page->bytes + data + TABLE_ROOT, sizeof(size_t));
		out->table = (struct bytes){page->bytes + node + NODE_HEADER, key};
	} else if (flags & IS_BIG_DATA) {
		out->page = page_get(page->bytes + data, sizeof(size_t));
		out->is_run = true;
		out->len = page_get(page->bytes + node, 4);
	}
	return 0;
}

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

/* Walks the new pages of a tree from a link down. A known page and all below it are unchanged. */
static int walk_written(struct scrub *s, struct node_link link, unsigned depth)
{
	struct node_link below;
	struct node_page page;
	int rc;

	if (!is_page(s, link.page))
		return link.page == NO_ROOT ? 0 : MDB_CORRUPTED;
	if (page_set_has(&s->sets[SET_KNOWN], link.page))
		return 0;
	if (link.is_run)
		return clear_run(s, link.page, link.len);
	rc = read_node_page(s, link.page, depth, &page);
	if (!rc)
		rc = scrub_zero(s, link.page, page.bytes, page.lower, page.upper);
	for (size_t at = PAGE_HEADER; !rc && at < page.lower; at += 2) {
		rc = read_link(s, &page, at, &below);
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
	struct node_page page;
	size_t run;
	int rc;

	if (!is_page(s, link.page))
		return link.page == NO_ROOT ? 0 : MDB_CORRUPTED;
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
	for (size_t at = PAGE_HEADER; !rc && at < page.lower; at += 2) {
		rc = read_link(s, &page, at, &below);
		if (!rc)
			rc = walk_freed(s, below, sets, depth + 1);
	}
	return rc ? rc : note_freed(s, link.page, 1, page.branch ? sets.branches : sets.leaves);
}

/* The roots that a transaction left. */
struct meta {
	bool found;
	struct node_link free, tables;
};

static int read_meta(struct scrub *s, size_t txn, struct meta *out)
{
	*out = (struct meta){0};
	for (size_t page = 0; page < META_PAGES; page++) {
		const uint8_t *meta = s->value;
		int rc = scrub_read(s, page, s->value);

		if (rc)
			return rc;
		if (page_get(meta + PAGE_HEADER, 4) != MAGIC ||
		    page_get(meta + PAGE_HEADER + 4, 4) != FORMAT)
			return MDB_VERSION_MISMATCH;
		if (page_get(meta + META_TXN, sizeof(size_t)) != txn)
			continue;
		out->found = true;
		out->free.page = page_get(meta + META_TABLES + TABLE_ROOT, sizeof(size_t));
		out->tables.page =
			page_get(meta + META_TABLES + TABLE_LEN + TABLE_ROOT, sizeof(size_t));
	}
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
	uint8_t heads[META_PAGES][META_TXN + sizeof(size_t)];

	for (size_t page = 0; page < META_PAGES; page++) {
		if (pread(s->fd, heads[page], sizeof(heads[page]), (off_t)(page * s->page_size)) !=
		    (ssize_t)sizeof(heads[page]))
			return EIO;
	}
	*out = bytes_checksum(heads, sizeof(heads));
	return 0;
}
