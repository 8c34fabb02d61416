/*
 * Makes the intact records of a damaged snapshot readable. The file is not changed.
 *
 * The leaves below a lost branch are intact, and the census shows them as neither used nor free.
 * Their records show which table they belong to. Such a table is then read through a sorted list of
 * all its leaves.
 */
#include <errno.h>
#include <stdlib.h>

#include "census.h"
#include "env.h"
#include "tour.h"

struct rescue_leaf {
	size_t number, n;
	struct bytes first, last;
	bool is_reachable;
};

struct rescue_table {
	struct rescue_leaf *leaves;
	size_t n, room, orphans;
	bool has_astray;
};

struct rescue {
	struct db *db;
	struct pages_rescue *out;
	struct census census;
	struct rescue_table tables[ENV_TREES];
};

static int rescue_add(struct rescue_table *table, const struct page *page, bool is_reachable)
{
	struct rescue_leaf leaf = {
		.number = page->number, .n = page->n, .is_reachable = is_reachable};

	if (!page_key(page, 0, &leaf.first) || !page_key(page, page->n - 1, &leaf.last))
		return 0;
	if (table->n == table->room) {
		struct rescue_leaf *grown =
			reallocarray(table->leaves, 2 * table->room + 64, sizeof(leaf));

		if (!grown)
			return ENOMEM;
		table->leaves = grown;
		table->room = 2 * table->room + 64;
	}
	table->leaves[table->n++] = leaf;
	table->orphans += !is_reachable;
	return 0;
}

/* Returns a record's table. The tail's front is the only front that a dump needs. */
static MDB_dbi rescue_recognise(const struct rescue *rescue, struct bytes key, struct bytes value)
{
	const enum db_table table = rescue->out->recognise(key, value);

	if (table < DB_TABLES)
		return rescue->db->tables[table];
	if (pieces_has_tag(key, value))
		return rescue->db->pieces;
	if (key.data[0] == DB_TAIL &&
	    rescue->out->recognise((struct bytes){key.data + 1, key.len - 1}, value) == DB_TAIL)
		return rescue->db->fronts[FRONT_TAIL];
	return DB_NO_TABLE;
}

/* The page is read as a tree of one leaf. */
static int rescue_adopt(struct rescue *rescue, size_t number)
{
	struct tree_cursor cursor = {.forest = rescue->db->committed,
				     .tree.table = {.root = number, .depth = 1}};
	MDB_dbi dbi = DB_NO_TABLE;
	int rc = tree_seek(&cursor, (struct bytes){0});

	while (!rc &&
	       (dbi = rescue_recognise(rescue, cursor.node.key, cursor.node.value)) == DB_NO_TABLE)
		rc = tree_next(&cursor);
	return rc ? 0 : rescue_add(&rescue->tables[dbi], &cursor.path[0].page, false);
}

static int rescue_visit(struct tour *tour, const struct tour_stop *stop)
{
	struct rescue_table *table = tour->ctx;

	table->has_astray |= stop->is_astray;
	return stop->page && !stop->page->is_branch ? rescue_add(table, stop->page, true) : 0;
}

static int rescue_compare_keys(struct bytes a, struct bytes b)
{
	return tree_compare(&(struct tree){0}, a, b);
}

/* Of two copies of a leaf, the fuller one is most often the newer. */
static int rescue_compare(const void *one, const void *other)
{
	const struct rescue_leaf *a = one, *b = other;
	const int order = rescue_compare_keys(a->first, b->first);

	return order ? order : (a->n < b->n) - (a->n > b->n);
}

/* Without the free list, former copies of leaves look like orphans, too. They overlap others. */
static void rescue_drop_overlaps(struct rescue_table *table)
{
	size_t n = 1;

	for (size_t i = 1; i < table->n; i++) {
		const struct rescue_leaf *leaf = &table->leaves[i], *before = &table->leaves[n - 1];

		if (rescue_compare_keys(leaf->first, before->last) > 0 ||
		    (leaf->is_reachable && before->is_reachable))
			table->leaves[n++] = *leaf;
		else if (leaf->is_reachable)
			table->leaves[n - 1] = *leaf;
	}
	table->n = n;
}

static bool rescue_needs_list(const struct rescue_table *table, const struct tree *tree)
{
	size_t reachable = 0;

	for (size_t i = 0; i < table->n; i++)
		reachable += table->leaves[i].is_reachable ? table->leaves[i].n : 0;
	return table->has_astray ||
	       (table->orphans && (reachable != tree->table.entries || tree->is_lost));
}

static int rescue_list_leaves(struct rescue *rescue, struct rescue_table *table, struct tree *tree)
{
	struct tour tour = {.forest = rescue->census.forest,
			    .visit = rescue_visit,
			    .ctx = table,
			    .budget = SIZE_MAX,
			    .tree = *tree};
	const int rc = tour_tree(&tour);

	if (rc || !table->n || !rescue_needs_list(table, tree))
		return rc;
	qsort(table->leaves, table->n, sizeof(*table->leaves), rescue_compare);
	rescue_drop_overlaps(table);
	tree->leaves = calloc(table->n, sizeof(*tree->leaves));
	if (!tree->leaves)
		return ENOMEM;
	for (size_t i = 0; i < table->n; i++) {
		tree->leaves[i] = table->leaves[i].number;
		tree->table.entries += tree->is_lost ? table->leaves[i].n : 0;
	}
	tree->table.leaves = table->n;
	tree->table.depth = 2;
	rescue->out->may_be_outdated |= rescue->census.lacks_free_list;
	return 0;
}

static int rescue_find_orphans(struct rescue *rescue)
{
	const struct forest *forest = &rescue->census.forest;
	int rc = 0;

	for (size_t page = META_PAGES; !rc && page < MIN(forest->end, forest->in_file); page++) {
		if (!page_set_has(&rescue->census.claimed, page))
			rc = rescue_adopt(rescue, page);
	}
	for (MDB_dbi dbi = MAIN_TABLE + 1; dbi < ENV_TREES; dbi++) {
		if (!rc && (rescue->tables[dbi].orphans || rescue->census.has_astray))
			rc = rescue_list_leaves(rescue, &rescue->tables[dbi],
						&rescue->db->trees[dbi]);
		free(rescue->tables[dbi].leaves);
	}
	return rc;
}

bool pages_are_rescued(const struct db *db)
{
	return db->is_snapshot && db->committed.is_lax;
}

int pages_rescue(struct db *snapshot, struct pages_rescue *out)
{
	struct db_txn txn = {.db = snapshot, .top = &txn};
	struct rescue rescue = {snapshot, out, .census = {.txn = &txn, .check = &out->check}};
	struct forest *forest = &snapshot->committed;
	int rc;

	fault_watch(snapshot, (struct bytes){forest->map, forest->in_file * forest->page_size},
		    true);
	out->check.is_thorough = true;
	out->may_be_outdated = !snapshot->live;
	rc = census_take(&rescue.census);
	/* The meta page's count of pages may be wrong, too. */
	forest->end = forest->in_file;
	forest->is_lax = true;
	if (!rc && (out->check.lost || !snapshot->live))
		rc = rescue_find_orphans(&rescue);
	census_deinit(&rescue.census);
	return env_error(rc);
}
