#include "guard.h"

#include <errno.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/log.h"
#include "env.h"
#include "free_list.h"
#include "internals.h"

/* No release has stored a value of this many bytes. */
#define GUARD_VALUE_MAX ((size_t)32 << 20)
/*
 * The number of the oldest free pages that are checked ahead. It is twice a transaction's budget.
 */
#define GUARD_FREE_AHEAD 32768

/* The free pages next to a page. */
struct guard_gap {
	size_t page;
	size_t below, from; /* the highest one below it, and the lowest one that is not */
};

static int guard_narrow_gap(void *ctx, const struct free_entry *entry)
{
	struct guard_gap *gap = ctx;

	for (size_t i = 0; i < entry->n; i++) {
		const size_t page = free_entry_page(entry, i);

		if (page < gap->page)
			gap->below = MAX(gap->below, page);
		else
			gap->from = MIN(gap->from, page);
	}
	return 0;
}

/* Only the inner pages of a run do not begin with their own number. */
static bool guard_is_inner(const struct forest *forest, size_t number)
{
	const uint8_t *bytes = tree_pages(forest, number, 1);

	return bytes && page_header(bytes).number != number && !fault_has_hole(forest, number, 1);
}

/* Returns whether a page is a branch, a leaf, or inside a run that begins before it. */
static bool guard_is_taken(const struct forest *forest, const struct guard_gap *gap)
{
	struct page page = {.bytes = tree_pages(forest, gap->page, 1),
			    .number = gap->page,
			    .size = forest->page_size};
	size_t before = gap->page - 1;

	if (page_parse(&page, page_header(page.bytes)))
		return true;
	while (before > gap->below && (gap->page - before) * page.size < GUARD_VALUE_MAX &&
	       guard_is_inner(forest, before))
		before--;
	return guard_is_inner(forest, gap->page) && before > gap->below &&
	       before + page_run(forest->map + before * page.size, before) > gap->page;
}

/*
 * If header and leaf disagree, the neighbours decide: a run ends before the next page that is free
 * or has a header. A run may be longer than its value needs, since LMDB shortens values in place.
 */
enum guard_verdict guard_judge_run(const struct forest *forest, size_t first, size_t n)
{
	struct guard_gap gap = {first, META_PAGES - 1, forest->end};
	const uint8_t *bytes = tree_pages(forest, first, n);
	const size_t said = bytes ? page_run(bytes, first) : 0;
	size_t extent = 1;

	if (fault_has_hole(forest, first, n))
		return RUN_MISPLACED;
	if (said == n)
		return RUN_RIGHT;
	if (!bytes || free_list_each(forest, 0, FREE_OLDEST_FIRST, guard_narrow_gap, &gap) ||
	    gap.from == first || guard_is_taken(forest, &gap))
		return RUN_MISPLACED;
	while (extent < MAX(said, n) && first + extent < gap.from &&
	       guard_is_inner(forest, first + extent))
		extent++;
	if (extent < n)
		return RUN_MISPLACED;
	return extent == said ? RUN_RIGHT : RUN_WRONG_HEADER;
}

int guard_rewrite_header(struct db *db, const char *table, struct bytes key, size_t first, size_t n)
{
	const struct page_header header = {.number = first, .flags = PAGE_RUN, .run = (uint32_t)n};
	const bool is_piece = !strcmp(table, PIECES_TABLE) && key.len == sizeof(uint64_t);
	const size_t len = sizeof(header) + (is_piece ? PIECES_TAG_LEN : 0);
	uint8_t bytes[sizeof(header) + sizeof(uint64_t)];
	ssize_t written;

	memcpy(mempcpy(bytes, &header, sizeof(header)), key.data + (is_piece ? PIECES_TAG_AT : 0),
	       len - sizeof(header));
	written = pwrite(db->committed.fd, bytes, len, (off_t)(first * db->page_size));
	if (written != (ssize_t)len)
		return written < 0 ? errno : EIO;
	log_warning("page_mended", "table=%s page=%zu", table, first);
	fault_forget(db, first);
	return fdatasync(db->committed.fd) ? errno : 0;
}

/*
 * Returns whether the leaf points to another value's piece. Each piece begins with its key, which
 * shows that.
 */
static bool guard_is_anothers(struct db_txn *txn, const struct tree_cursor *cursor)
{
	const struct page_node *node = &cursor->node;
	uint8_t number[sizeof(uint64_t)] = {0};
	const struct bytes tag = {number, sizeof(number)};
	const size_t run = page_run(node->value.data - PAGE_HEADER, node->page);
	struct tree_cursor pieces;

	memcpy(number + PIECES_TAG_AT, node->value.data, PIECES_TAG_LEN);
	if (!strcmp(cursor->tree.name, PIECES_TABLE) && node->key.len == tag.len) {
		const uint64_t found = bytes_get_be64(tag.data);
		const int wrong_bits = __builtin_popcountll(found ^ bytes_get_be64(node->key.data));

		if (!wrong_bits || !run)
			return false;
		if (wrong_bits > 1 || !found)
			return true;
	}
	return run == 1 && !number[PIECES_TAG_AT] &&
	       !env_open_tree(txn, txn->db->pieces, &pieces) && !tree_find(&pieces, tag) &&
	       pieces.node.page == node->page;
}

/*
 * Checks a value's overflow pages. A wrong header is rewritten from the leaf, so that an erasure
 * does not fail.
 */
static int guard_run(struct db_txn *txn, struct tree_cursor *cursor)
{
	struct db *db = txn->db;
	const size_t first = cursor->node.page;
	const size_t n = page_run_for(cursor->node.value.len, cursor->forest.page_size);
	enum guard_verdict verdict;

	if (first == PAGE_NONE || internals_own_page(&cursor->forest, first))
		return 0;
	verdict = guard_judge_run(&db->committed, first, n);
	if (verdict == RUN_MISPLACED || guard_is_anothers(txn, cursor))
		return tree_fail(cursor, first);
	return verdict == RUN_RIGHT
		       ? 0
		       : guard_rewrite_header(db, cursor->tree.name, cursor->node.key, first, n);
}

static int guard_page(struct tree_cursor *cursor, const struct tree_level *level,
		      struct tree_bounds bounds)
{
	if (level->is_own ||
	    (page_is_whole(&level->page) && tree_fits(&cursor->tree, &level->page, bounds)))
		return 0;
	return tree_fail(cursor, level->page.number);
}

/* LMDB refills a page from its left neighbour, or from the right one if it is the first child. */
static int guard_neighbour(struct tree_cursor *cursor, unsigned level, struct tree_bounds bounds)
{
	const struct page *parent = &cursor->path[level].page;
	const size_t at = cursor->path[level].at, i = at ? at - 1 : 1;
	struct tree_level neighbour;
	struct page_node node;

	if (i >= parent->n)
		return 0;
	if (!page_node(parent, i, &node))
		return tree_fail(cursor, parent->number);
	if (!tree_load(&cursor->forest, &cursor->tree, node.page, level + 1, &neighbour))
		return tree_fail(cursor, node.page);
	return guard_page(cursor, &neighbour, tree_narrow(parent, i, bounds));
}

/* LMDB refills a leaf that is less than a quarter full, and a branch with a single child. */
static bool guard_may_refill(const struct tree_cursor *cursor, const struct page *page)
{
	const size_t used = page->size - page->upper + 2 * page->n;

	return page->is_branch ? page->n <= 2 : used <= page->size / 4 + cursor->node.size + 2;
}

static int guard_path(struct tree_cursor *cursor, enum guard_write write)
{
	struct tree_bounds bounds = {0};
	int rc = 0;

	for (unsigned i = 0; !rc && i < cursor->depth; i++) {
		const struct tree_level *level = &cursor->path[i];

		rc = guard_page(cursor, level, bounds);
		if (rc || !level->page.is_branch)
			break;
		if (write == GUARD_DELETE && guard_may_refill(cursor, &level[1].page))
			rc = guard_neighbour(cursor, i, bounds);
		bounds = tree_narrow(&level->page, level->at, bounds);
	}
	return rc;
}

int guard_entry(struct db_txn *txn, struct tree_cursor *cursor, enum guard_write write)
{
	const int rc = guard_path(cursor, write);

	return fault_of_cursor(txn->db, cursor, rc ? rc : guard_run(txn, cursor));
}

int guard_put(struct db_txn *txn, MDB_dbi dbi, struct bytes key, bool *is_last)
{
	struct tree_cursor cursor;
	int rc = env_open_tree(txn, dbi, &cursor);

	if (rc)
		return rc;
	rc = tree_find(&cursor, key);
	*is_last = rc == MDB_NOTFOUND;
	if (!rc)
		return guard_entry(txn, &cursor, GUARD_PUT);
	for (unsigned i = 0; i < cursor.depth; i++)
		*is_last &=
			cursor.path[i].at + cursor.path[i].page.is_branch == cursor.path[i].page.n;
	return fault_of_cursor(txn->db, &cursor,
			       rc == MDB_NOTFOUND ? guard_path(&cursor, GUARD_PUT) : rc);
}

int guard_delete(struct db_txn *txn, MDB_dbi dbi, struct bytes key)
{
	struct tree_cursor cursor;
	int rc = env_open_tree(txn, dbi, &cursor);

	if (!rc)
		rc = fault_of_cursor(txn->db, &cursor, tree_find(&cursor, key));
	return rc ? rc : guard_entry(txn, &cursor, GUARD_DELETE);
}

static int guard_free_entry(void *ctx, const struct free_entry *entry)
{
	struct db_txn *txn = ctx;
	struct db *db = txn->db;
	struct tree_cursor *cursor = entry->cursor;
	int rc = cursor->path[cursor->depth - 1].at ? 0 : guard_path(cursor, GUARD_DELETE);

	if (!rc)
		rc = guard_run(txn, cursor);
	db->free_checked += entry->n;
	return rc || db->free_checked < GUARD_FREE_AHEAD ? rc : FREE_LIST_ENOUGH;
}

/* LMDB takes pages from the oldest entries of the free list. db_commit counts them down. */
static int guard_oldest_free(struct db_txn *txn)
{
	struct db *db = txn->db;
	int rc;

	if (db->free_checked > GUARD_FREE_AHEAD / 2)
		return 0;
	db->free_checked = 0;
	rc = free_list_each(&db->committed, 0, FREE_OLDEST_FIRST, guard_free_entry, txn);
	db->free_checked = rc ? 0 : GUARD_FREE_AHEAD;
	return fault_of_free_list(db, rc);
}

/* Checks the pages on the path to a tree's last entry, as tree_last does. */
static int guard_last(struct db *db, struct tree tree)
{
	struct tree_cursor cursor = {.forest = db->committed, .tree = tree};

	fault_enter(tree.name);
	return tree_last(&cursor) == MDB_CORRUPTED
		       ? fault_note(db, FAULT_UNSAFE, tree.name, cursor.fault)
		       : 0;
}

static int guard_close_listed(void *ctx, const struct free_entry *entry)
{
	int rc = 0;

	for (size_t i = 0; !rc && i < entry->n; i++)
		rc = fault_close_holes(ctx, free_entry_page(entry, i));
	return rc;
}

/* An old reader may have met a page that is free by now. Its hole would hide the next write there.
 */
static int guard_close_free_holes(struct db *db)
{
	const size_t holes = fault_count_holes(&db->committed);
	int rc = 0;

	if (holes != db->holes_checked)
		rc = free_list_each(&db->committed, 0, FREE_OLDEST_FIRST, guard_close_listed,
				    &db->committed);
	if (!rc)
		db->holes_checked = holes;
	return fault_of_free_list(db, rc);
}

int guard_begin(struct db_txn *txn)
{
	struct db *db = txn->db;
	int rc;

	db->committed = env_forest(db, txn->handle);
	rc = guard_last(db, tree_main(&db->committed));
	if (!rc)
		rc = guard_last(db, tree_free_list(&db->committed));
	if (!rc)
		rc = guard_close_free_holes(db);
	return rc ? rc : guard_oldest_free(txn);
}

int guard_commit(struct db_txn *txn)
{
	const struct forest *state = &txn->db->committed;
	const size_t *freed = internals_freed(txn->handle);

	for (size_t i = fault_count_holes(state) ? freed[0] : 0; i; i--) {
		if (fault_has_hole(state, freed[i], 1))
			return MDB_CORRUPTED;
	}
	return 0;
}
