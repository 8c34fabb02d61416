#include "tour.h"

#include <ctype.h>
#include <sys/param.h>

#include "fault.h"

static int tour_visit_runs(struct tour *tour, const struct page *leaf)
{
	struct page_node node;
	int rc = 0;

	for (size_t i = 0; !rc && i < leaf->n; i++) {
		struct tour_stop stop = {.kind = TOUR_RUN};

		if (!page_node(leaf, i, &node) || node.page == PAGE_NONE)
			continue;
		stop.key = node.key;
		stop.first = node.page;
		stop.n = page_run_for(node.value.len, leaf->size);
		if (!tree_pages(&tour->forest, stop.first, stop.n))
			stop = (struct tour_stop){.kind = TOUR_LOST, .first = node.page, .n = 1};
		rc = tour->visit(tour, &stop);
	}
	return rc;
}

static bool tour_is_ahead(const struct tour *tour, struct bytes key)
{
	return tree_compare(&tour->tree, key,
			    (struct bytes){tour->place.key, tour->place.key_len}) > 0;
}

static int tour_page(struct tour *tour, size_t number, unsigned level, struct tree_bounds bounds);

static int tour_children(struct tour *tour, const struct page *branch, unsigned level,
			 struct tree_bounds bounds)
{
	struct page_node node;
	int rc = 0;

	for (size_t i = 0; !rc && i < branch->n; i++) {
		const struct tree_bounds child = tree_narrow(branch, i, bounds);

		if (!page_node(branch, i, &node) ||
		    (tour->place.key_len && child.high.len && !tour_is_ahead(tour, child.high)))
			continue;
		if (i && !tour->budget && tour_is_ahead(tour, node.key)) {
			tour->place.key_len = node.key.len;
			memcpy(tour->place.key, node.key.data, node.key.len);
			return TOUR_PAUSED;
		}
		rc = tour_page(tour, node.page, level + 1, child);
	}
	return rc;
}

static int tour_page(struct tour *tour, size_t number, unsigned level, struct tree_bounds bounds)
{
	const struct page_table *table = &tour->tree.table;
	struct tour_stop stop = {.kind = TOUR_PAGE, .first = number, .n = 1};
	struct tree_level loaded;
	int rc;

	if (tour->skips_plain_leaves && !table->run_pages && level && level + 1 == table->depth &&
	    tree_pages(&tour->forest, number, 1))
		return tour->visit(tour, &stop);
	tour->budget -= tour->budget > 0;
	if (tree_load(&tour->forest, &tour->tree, number, level, &loaded) &&
	    page_is_whole(&loaded.page) && tree_fits(&tour->tree, &loaded.page, bounds))
		stop.page = &loaded.page;
	else
		stop.kind = TOUR_LOST;
	stop.is_astray = stop.page && !stop.page->is_branch &&
			 (!tree_key_fits(&tour->tree, stop.page, 0, bounds) ||
			  !tree_key_fits(&tour->tree, stop.page, stop.page->n - 1, bounds));
	rc = tour->visit(tour, &stop);
	if (rc || !stop.page)
		return rc;
	return stop.page->is_branch ? tour_children(tour, stop.page, level, bounds)
				    : tour_visit_runs(tour, stop.page);
}

int tour_tree(struct tour *tour)
{
	const struct page_table *table = &tour->tree.table;
	int rc = 0;

	fault_enter(tour->tree.name);
	if (table->root != PAGE_NONE || table->depth)
		rc = tour_page(tour, table->root, 0, (struct tree_bounds){0});
	fault_enter(TREE_MAIN);
	return rc ? rc : tour->visit(tour, &(struct tour_stop){.kind = TOUR_END});
}

/* Finds the tree of the place. Damage of the main table was reported with that table. */
static bool tour_choose(struct tour *tour)
{
	struct tree_cursor tables = {.forest = tour->forest, .tree = tree_main(&tour->forest)};
	const struct page_node *node = &tables.node;
	int rc;

	tour->tree = tour->place.tree == FREE_TABLE ? tree_free_list(&tour->forest) : tables.tree;
	if (tour->place.tree <= MAIN_TABLE)
		return true;
	rc = tree_seek(&tables, (struct bytes){0});
	for (size_t i = MAIN_TABLE + 1; !rc && i < tour->place.tree; i++)
		rc = tree_next(&tables);
	if (rc)
		return false;
	memset(tour->name, 0, sizeof(tour->name));
	for (size_t i = 0; i < MIN(node->key.len, sizeof(tour->name) - 1); i++)
		tour->name[i] = (char)(isgraph(node->key.data[i]) ? node->key.data[i] : '?');
	tour->tree = (struct tree){.name = tour->name, .table.root = PAGE_NONE};
	if (node->is_table)
		memcpy(&tour->tree.table, node->value.data, sizeof(tour->tree.table));
	return true;
}

int tour_forest(struct tour *tour)
{
	int rc = 0;

	while (tour_choose(tour) && !(rc = tour_tree(tour))) {
		tour->place.tree++;
		tour->place.key_len = 0;
	}
	return rc;
}
