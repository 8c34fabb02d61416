#include "page.h"

#include <lmdb.h>
#include <unistd.h>

#include "db.h"

_Static_assert(MDB_VERSION_MAJOR == 0 && MDB_VERSION_MINOR == 9, "only LMDB 0.9 is supported");
_Static_assert(sizeof(struct page_header) == PAGE_HEADER && sizeof(struct page_table) == 48,
	       "LMDB's structures on a machine of 64 bits");

#define NODE_HAS_RUN  0x01
#define NODE_IS_TABLE 0x02
#define META_MAGIC    0xBEEFC0DE
#define META_FORMAT   1
/* No map has this many bytes. */
#define META_FILE_MAX ((size_t)1 << 46)

bool page_parse(struct page *page, struct page_header header)
{
	if (header.number != page->number ||
	    (header.flags != PAGE_BRANCH && header.flags != PAGE_LEAF) ||
	    header.lower <= PAGE_HEADER || header.lower % 2 || header.lower > header.upper ||
	    header.upper > page->size)
		return false;
	page->n = (size_t)(header.lower - PAGE_HEADER) / 2;
	page->upper = header.upper;
	page->is_branch = header.flags == PAGE_BRANCH;
	return true;
}

/* Completes a leaf's node. `room` bytes of the page follow the key. */
static bool page_value(const uint8_t *node, size_t room, struct page_node *out)
{
	const size_t len = page_get(node, 4), flags = page_get(node + 4, 2);
	const size_t stored = flags == NODE_HAS_RUN ? sizeof(size_t) : len;
	const uint8_t *data = out->key.data + out->key.len;

	out->is_table = flags == NODE_IS_TABLE;
	if (!out->key.len || flags > NODE_IS_TABLE || stored > room ||
	    (out->is_table && len != sizeof(struct page_table)))
		return false;
	out->size += stored;
	out->value = (struct bytes){flags == NODE_HAS_RUN ? NULL : data, len};
	out->page = flags == NODE_HAS_RUN ? page_get(data, sizeof(size_t)) : PAGE_NONE;
	return out->value.data || out->page != PAGE_NONE;
}

bool page_node(const struct page *page, size_t i, struct page_node *out)
{
	const uint8_t *node;
	struct bytes key;

	if (!page_key(page, i, &key) || key.len > DB_KEY_MAX)
		return false;
	node = key.data - PAGE_NODE_HEADER;
	*out = (struct page_node){.key = key, .size = PAGE_NODE_HEADER + key.len};
	if (page->is_branch)
		out->page = page_get(node, 4) | page_get(node + 4, 2) << 32;
	else if (!page_value(node, (size_t)(page->bytes + page->size - key.data) - key.len, out))
		return false;
	out->size += out->size % 2;
	return true;
}

/*
 * In an intact page, the nodes' beginnings and ends are the same set of offsets. The sets are
 * compared by their sums of squares.
 */
__attribute__((flatten)) bool page_is_whole(const struct page *page)
{
	size_t begins = page->size * page->size, ends = page->upper * page->upper;
	struct page_node node;

	for (size_t i = 0; i < page->n; i++) {
		size_t at;

		if (!page_node(page, i, &node))
			return false;
		at = (size_t)(node.key.data - page->bytes) - PAGE_NODE_HEADER;
		begins += at * at;
		ends += (at + node.size) * (at + node.size);
	}
	return begins == ends;
}

size_t page_run(const uint8_t *bytes, size_t number)
{
	const struct page_header header = page_header(bytes);

	return header.number == number && header.flags == PAGE_RUN ? header.run : 0;
}

static bool page_read_meta(int fd, size_t number, size_t size, struct page_meta *out)
{
	return pread(fd, out, sizeof(*out), (off_t)(number * size)) == (ssize_t)sizeof(*out) &&
	       out->header.flags & PAGE_META && out->magic == META_MAGIC &&
	       out->format == META_FORMAT && out->free.page_size == size && !out->main.flags &&
	       out->last_page && out->last_page < META_FILE_MAX / size &&
	       (!out->txn || out->txn % META_PAGES == number);
}

/* Either page may be lost, so the size is found by trying. */
unsigned page_read_metas(int fd, struct page_meta out[META_PAGES])
{
	for (size_t size = PAGE_SIZE_MIN; size <= PAGE_SIZE_MAX; size *= 2) {
		if (page_read_meta(fd, 1, size, &out[1]))
			return page_read_meta(fd, 0, size, &out[0]) ? META_BOTH : 2;
	}
	for (size_t size = PAGE_SIZE_MIN; size <= PAGE_SIZE_MAX; size *= 2) {
		if (page_read_meta(fd, 0, size, &out[0]))
			return 1;
	}
	return 0;
}
