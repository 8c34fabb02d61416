/*
 * The page format of LMDB 0.9. LMDB believes whatever a page says, so this module reads the pages
 * itself. These functions check every number before they use it.
 *
 * A page begins with its own number (8 bytes), padding (2) and flags (2). A branch or leaf
 * continues with the bounds of its unused part (2 each), and the offset of each node (2 each). A
 * long value has a *run* of pages, whose first one continues with their count (4).
 *
 * A leaf's node has the value's length (4), flags (2), the key's length (2), the key, and the value
 * or the number of its run. A branch's node has its child's number (6), the key's length and the
 * key. Pages 0 and 1 are the meta pages, which commits write in turn.
 *
 * Thread: any.  Errors: false for bytes that LMDB cannot have written.
 */
#ifndef STORE_DB_PAGE_H
#define STORE_DB_PAGE_H

#include "base/bytes.h"
#include "page_set.h"

#define PAGE_HEADER      16
#define PAGE_NODE_HEADER 8
#define PAGE_SIZE_MIN    4096
#define PAGE_SIZE_MAX    32768
#define META_PAGES       2
#define META_BOTH        3 /* as page_read_metas returns it */
#define MAX_DEPTH        32

enum page_kind { PAGE_BRANCH = 1, PAGE_LEAF = 2, PAGE_RUN = 4, PAGE_META = 8 };
/* A transaction has changed the page in memory. */
#define PAGE_DIRTY 0x10

struct page_header {
	size_t number;
	uint16_t padding, flags;
	union {
		struct {
			uint16_t lower, upper;
		};
		uint32_t run;
	};
};

/* LMDB's record of a table. */
struct page_table {
	uint32_t page_size; /* only in the record of the free list */
	uint16_t flags, depth;
	size_t branches, leaves, run_pages, entries;
	size_t root; /* PAGE_NONE for an empty table */
};

struct page_meta {
	struct page_header header;
	uint32_t magic, format;
	size_t address, map_size;
	struct page_table free, main; /* the main table has the records of the others */
	size_t last_page, txn;
};

/* A branch or a leaf. */
struct page {
	const uint8_t *bytes;
	size_t number, size;
	size_t n;     /* nodes */
	size_t upper; /* the nodes begin here */
	bool is_branch;
};

struct page_node {
	struct bytes key, value; /* a value in a run has only its length here */
	size_t page;             /* the child or the run; PAGE_NONE for neither */
	size_t size;             /* the bytes that the node takes in its page */
	bool is_table;           /* the value is a struct page_table */
};

/* Reads a number of up to 8 bytes. LMDB stores as the machine does: little-endian. */
static inline size_t page_get(const uint8_t *from, size_t len)
{
	size_t value = 0;

	memcpy(&value, from, len);
	return value;
}

static inline struct page_header page_header(const uint8_t *bytes)
{
	struct page_header header;

	memcpy(&header, bytes, sizeof(header));
	return header;
}

/* Returns the pages of a run that a value needs. */
static inline size_t page_run_for(size_t len, size_t page_size)
{
	return (PAGE_HEADER + len - 1) / page_size + 1;
}

/* Checks a header for a page whose bytes, number and size are set, and sets the other fields. */
bool page_parse(struct page *page, struct page_header header);
/* Reads node i, which is below page->n. */
bool page_node(const struct page *page, size_t i, struct page_node *out);
/* Reads only the key of node i. */
static inline bool page_key(const struct page *page, size_t i, struct bytes *out)
{
	const size_t at = page_get(page->bytes + PAGE_HEADER + 2 * i, 2);

	if (at < page->upper || at + PAGE_NODE_HEADER > page->size)
		return false;
	*out = (struct bytes){page->bytes + at + PAGE_NODE_HEADER,
			      page_get(page->bytes + at + 6, 2)};
	return at + PAGE_NODE_HEADER + out->len <= page->size;
}
/* Returns whether the nodes fill the used part exactly, so that none is hidden or overlaps. */
bool page_is_whole(const struct page *page);
/* Returns the count in the header of a run, or 0 if the page does not begin that run. */
size_t page_run(const uint8_t *bytes, size_t number);
/* Reads both meta pages of a file. Returns a bit for each one that is valid. */
unsigned page_read_metas(int fd, struct page_meta out[META_PAGES]);

#endif
