#include "tree.h"

#include <sys/param.h>
#include <sys/stat.h>

#include "internals.h"

struct tree tree_free_list(const struct forest *forest)
{
	return (struct tree){.name = TREE_FREE, .table = forest->free, .is_free_list = true};
}

struct tree tree_main(const struct forest *forest)
{
	return (struct tree){.name = TREE_MAIN, .table = forest->main};
}

const uint8_t *tree_pages(const struct forest *forest, size_t first, size_t n)
{
	struct stat file;

	if (first < META_PAGES || first >= forest->end || n > forest->end - first)
		return NULL;
	if (first + n > forest->in_file &&
	    (fstat(forest->fd, &file) || first + n > (size_t)file.st_size / forest->page_size))
		return NULL;
	return forest->map + first * forest->page_size;
}

int tree_fail(struct tree_cursor *cursor, size_t page)
{
	cursor->fault = page;
	return MDB_CORRUPTED;
}

/* A lax reader tolerates one wrong bit in the number or the flags, and ignores the upper bound. */
static struct page_header tree_forgive(struct page_header header, size_t number, uint16_t kind)
{
	if (__builtin_popcountl(header.number ^ number) + __builtin_popcount(header.flags ^ kind) >
	    1)
		return header;
	header.number = number;
	header.flags = kind;
	header.upper = header.lower;
	return header;
}

bool tree_load(const struct forest *forest, const struct tree *tree, size_t number, unsigned level,
	       struct tree_level *out)
{
	const uint16_t kind = level + 1 < tree->table.depth ? PAGE_BRANCH : PAGE_LEAF;
	const uint8_t *own = forest->writer ? internals_own_page(forest, number) : NULL;
	struct page_header header;

	out->is_own = own;
	out->page = (struct page){.bytes = own ? own : tree_pages(forest, number, 1),
				  .number = number,
				  .size = forest->page_size};
	if (!out->page.bytes || level >= tree->table.depth || tree->table.depth > MAX_DEPTH)
		return false;
	header = page_header(out->page.bytes);
	if (own)
		header.flags &= PAGE_BRANCH | PAGE_LEAF;
	if (forest->is_lax)
		header = tree_forgive(header, number, kind);
	return header.flags == kind && page_parse(&out->page, header);
}

bool tree_key_fits(const struct tree *tree, const struct page *page, size_t i,
		   struct tree_bounds bounds)
{
	struct bytes key;

	return page_key(page, i, &key) && tree_compare(tree, key, bounds.low) >= 0 &&
	       (!bounds.high.len || tree_compare(tree, key, bounds.high) < 0);
}

/* The first node of a branch has no key. */
bool tree_fits(const struct tree *tree, const struct page *page, struct tree_bounds bounds)
{
	const size_t first = page->is_branch;

	return page->n == first || tree_key_fits(tree, page, first, bounds) ||
	       tree_key_fits(tree, page, page->n - 1, bounds);
}

struct tree_bounds tree_narrow(const struct page *branch, size_t i, struct tree_bounds bounds)
{
	struct bytes key;

	if (i && page_key(branch, i, &key))
		bounds.low = key;
	if (i + 1 < branch->n && page_key(branch, i + 1, &key))
		bounds.high = key;
	return bounds;
}

static struct tree_level *tree_top(struct tree_cursor *cursor)
{
	return &cursor->path[cursor->depth - 1];
}

/*
 * Checks the pages of the cursor's path as a whole. A search checks only the nodes that it reads.
 */
static int tree_verify(struct tree_cursor *cursor)
{
	struct tree_bounds bounds = {0};

	for (unsigned i = 0; !cursor->is_verified && !cursor->tree.leaves && i < cursor->depth;
	     i++) {
		const struct tree_level *level = &cursor->path[i];
		const struct page *page = &level->page;
		/* A branch with a wrong count hides the children after its last one. */
		const bool may_hide = !page->is_branch || level->at + 1 >= page->n;

		if (!level->is_own &&
		    (!tree_fits(&cursor->tree, page, bounds) ||
		     (may_hide && !cursor->forest.is_lax && !page_is_whole(page))))
			return tree_fail(cursor, page->number);
		if (page->is_branch)
			bounds = tree_narrow(page, level->at, bounds);
	}
	cursor->is_verified = true;
	return 0;
}

static int tree_push(struct tree_cursor *cursor, size_t number)
{
	if (!tree_load(&cursor->forest, &cursor->tree, number, cursor->depth,
		       &cursor->path[cursor->depth]))
		return tree_fail(cursor, number);
	cursor->is_verified = false;
	cursor->path[cursor->depth++].at = 0;
	return 0;
}

/* In a rescued table, the list of leaves replaces the root. Its `bytes` is NULL. */
static int tree_push_root(struct tree_cursor *cursor)
{
	const struct page_table *table = &cursor->tree.table;

	cursor->depth = 0;
	if (!cursor->tree.leaves)
		return table->root == PAGE_NONE && !table->depth ? MDB_NOTFOUND
								 : tree_push(cursor, table->root);
	cursor->path[cursor->depth++] =
		(struct tree_level){.page = {.n = table->leaves, .is_branch = true}};
	return 0;
}

static int tree_push_child(struct tree_cursor *cursor)
{
	const struct tree_level *top = tree_top(cursor);
	struct page_node node;

	if (!top->page.bytes)
		return tree_push(cursor, cursor->tree.leaves[top->at]);
	return page_node(&top->page, top->at, &node) ? tree_push(cursor, node.page)
						     : tree_fail(cursor, top->page.number);
}

static bool tree_key(const struct tree_cursor *cursor, const struct page *page, size_t i,
		     struct bytes *out)
{
	struct tree_level leaf;

	if (page->bytes)
		return page_key(page, i, out);
	return tree_load(&cursor->forest, &cursor->tree, cursor->tree.leaves[i], 1, &leaf) &&
	       page_key(&leaf.page, 0, out);
}

/*
 * Finds a key's place in the top page. It probes the same nodes as LMDB, so both arrive at the same
 * place even if a damaged key is out of order.
 */
static int tree_search(struct tree_cursor *cursor, struct bytes key, bool *is_exact)
{
	struct tree_level *top = tree_top(cursor);
	size_t low = top->page.is_branch, high = top->page.n;
	struct bytes found = {0};

	for (*is_exact = false; low < high && !*is_exact;) {
		const size_t middle = (low + high - 1) / 2;
		size_t i = middle;
		int order;

		while (i < high && !tree_key(cursor, &top->page, i, &found))
			i++;
		if (i != middle && !cursor->forest.is_lax)
			return tree_fail(cursor, top->page.number);
		order = i < high ? tree_compare(&cursor->tree, key, found) : -1;
		*is_exact = !order;
		if (order < 0)
			high = middle;
		else
			low = i + (order > 0);
	}
	top->at = low - (top->page.is_branch && !*is_exact);
	return 0;
}

/* Reads the entry at the end of the path. */
static int tree_read(struct tree_cursor *cursor)
{
	const struct forest *forest = &cursor->forest;
	const struct tree_level *top = tree_top(cursor);
	struct page_node *node = &cursor->node;
	const uint8_t *run;
	size_t pages;

	if (!page_node(&top->page, top->at, node))
		return tree_fail(cursor, top->page.number);
	if (node->page == PAGE_NONE)
		return 0;
	pages = page_run_for(node->value.len, forest->page_size);
	run = internals_own_page(forest, node->page);
	if (!run)
		run = tree_pages(forest, node->page, pages);
	else if (!(page_header(run).flags & PAGE_RUN) || page_header(run).run < pages)
		run = NULL;
	if (!run)
		return tree_fail(cursor, node->page);
	node->value.data = run + PAGE_HEADER;
	return 0;
}

/* Every read of the store runs this loop, so its calls are inlined. */
__attribute__((flatten)) static int tree_descend(struct tree_cursor *cursor, struct bytes key,
						 bool *is_exact)
{
	int rc = tree_push_root(cursor);

	while (!rc && !(rc = tree_search(cursor, key, is_exact)) &&
	       tree_top(cursor)->page.is_branch)
		rc = tree_push_child(cursor);
	return rc;
}

/* A step back from a page's first node wraps around, and so leaves the page, too. */
static void tree_shift(struct tree_cursor *cursor, bool forwards)
{
	if (cursor->depth)
		tree_top(cursor)->at += forwards ? 1 : SIZE_MAX;
}

/* Goes one level up or down. */
static int tree_climb(struct tree_cursor *cursor, bool forwards)
{
	const struct tree_level *top = tree_top(cursor);
	int rc;

	if (top->at >= top->page.n) {
		cursor->depth--;
		tree_shift(cursor, forwards);
		return 0;
	}
	rc = tree_push_child(cursor);
	if (!rc && !forwards)
		tree_top(cursor)->at = tree_top(cursor)->page.n - 1;
	return rc;
}

/* Moves from the end of the path to the nearest entry in one direction. */
static int tree_settle(struct tree_cursor *cursor, bool forwards)
{
	while (cursor->depth) {
		const struct tree_level *top = tree_top(cursor);
		const bool is_inside = top->at < top->page.n;
		const bool is_entry = is_inside && !top->page.is_branch;
		int rc = top->page.is_branch ? 0 : tree_verify(cursor);

		if (!rc || (cursor->forest.is_lax && !is_inside))
			rc = is_entry ? tree_read(cursor) : tree_climb(cursor, forwards);
		if (rc ? !cursor->forest.is_lax : is_entry)
			return rc;
		if (rc)
			tree_shift(cursor, forwards);
	}
	return MDB_NOTFOUND;
}

int tree_find(struct tree_cursor *cursor, struct bytes key)
{
	bool is_exact = false;
	int rc = tree_descend(cursor, key, &is_exact);

	if (!rc)
		rc = is_exact ? tree_read(cursor) : tree_verify(cursor);
	return (rc ? cursor->forest.is_lax : !is_exact) ? MDB_NOTFOUND : rc;
}

int tree_seek(struct tree_cursor *cursor, struct bytes key)
{
	bool is_exact = false;
	const int rc = tree_descend(cursor, key, &is_exact);

	if (cursor->forest.is_lax || (!rc && !is_exact))
		return tree_settle(cursor, true);
	return rc ? rc : tree_read(cursor);
}

int tree_last(struct tree_cursor *cursor)
{
	const int rc = tree_push_root(cursor);

	if (rc)
		return cursor->forest.is_lax ? MDB_NOTFOUND : rc;
	tree_top(cursor)->at = tree_top(cursor)->page.n - 1;
	return tree_settle(cursor, false);
}

int tree_next(struct tree_cursor *cursor)
{
	tree_shift(cursor, true);
	return tree_settle(cursor, true);
}

int tree_previous(struct tree_cursor *cursor)
{
	tree_shift(cursor, false);
	return tree_settle(cursor, false);
}

/* Counts the bytes in which a key differs from a name. */
static size_t tree_misspelt(struct bytes key, const char *name)
{
	const size_t len = strlen(name);
	size_t n = MAX(key.len, len) - MIN(key.len, len);

	for (size_t i = 0; i < MIN(key.len, len); i++)
		n += key.data[i] != (uint8_t)name[i];
	return n;
}

/* A table with a damaged name must not look absent, since an empty one would take its place. */
int tree_of_table(const struct forest *forest, const char *name, struct tree *out)
{
	struct tree_cursor cursor = {.forest = *forest, .tree = tree_main(forest)};
	const struct page_node *node = &cursor.node;
	int rc = tree_seek(&cursor, (struct bytes){0});

	*out = (struct tree){.name = name, .table.root = PAGE_NONE};
	while (!rc && tree_misspelt(node->key, name) > 1)
		rc = tree_next(&cursor);
	if (rc || !node->is_table)
		return rc ? rc : MDB_CORRUPTED;
	memcpy(&out->table, node->value.data, sizeof(out->table));
	return tree_misspelt(node->key, name) || out->table.flags ? MDB_CORRUPTED : 0;
}
