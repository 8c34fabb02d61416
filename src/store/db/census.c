/*
 * A tour claims the pages of the trees, and then the free list claims its own. The headers of runs
 * are read afterwards, in the order of the file. Only if something is wrong does a second tour find
 * the tables that it belongs to.
 */
#include "census.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "env.h"
#include "free_list.h"
#include "guard.h"
#include "tour.h"

/* A file that is cut off may have millions of faults. */
#define CENSUS_LINES 200
/* The census runs at the start only if it has to read at most this many pages. */
#define CENSUS_SMALL 4096

__attribute__((format(printf, 2, 3))) static void census_say(struct census *census,
							     const char *format, ...)
{
	const struct pages_check *check = census->check;
	char line[200];
	va_list values;

	if (!check->report || census->lines > CENSUS_LINES)
		return;
	va_start(values, format);
	vsnprintf(line, sizeof(line), format, values);
	va_end(values);
	check->report(check->ctx,
		      census->lines++ < CENSUS_LINES ? line : "further pages are not listed");
}

static void census_fault(struct census *census, enum fault_kind kind, const char *table,
			 size_t page, const char *what)
{
	census->check->mendable += kind == FAULT_HEADER;
	census->check->lost += kind == FAULT_LOST;
	census->check->misfiled += kind == FAULT_UNSAFE;
	(void)fault_note(census->txn->db, kind, table, page);
	census_say(census, "table %s: page %zu %s", table, page, what);
}

static void census_claim(struct census *census, size_t page)
{
	page_set_add(page_set_has(&census->claimed, page) ? &census->suspect : &census->claimed,
		     page);
}

static void census_lose(struct census *census, const struct tree *tree, size_t page)
{
	const struct forest *forest = &census->forest;

	census->tree.lost++;
	census->lacks_free_list |= tree->is_free_list;
	census_fault(census, tree->is_free_list ? FAULT_UNSAFE : FAULT_LOST, tree->name, page,
		     tree_pages(forest, page, 1) ? "is damaged" : "is missing");
	/* The meta page's count of pages may be too low. The next commit would write there. */
	if (page >= forest->end && page < forest->in_file)
		census_fault(census, FAULT_UNSAFE, tree->name, page, "counts as unused");
}

static void census_count_leaf(struct census *census, const struct tree *tree,
			      const struct page *leaf)
{
	struct pieces_stub stub;
	struct page_node node;

	census->tree.entries += leaf->n;
	for (size_t i = 0; census->check->is_thorough && i < leaf->n; i++) {
		if (!page_node(leaf, i, &node))
			continue;
		census->tree.has_disorder |=
			tree_compare(tree, census->tree.last_key, node.key) >= 0;
		census->tree.last_key = node.key;
		if (node.value.data && pieces_find_stub(node.value, &stub))
			census->owned_pieces += stub.n;
	}
}

/* After a lost write, a stale page looks valid. It most often shows as a wrong count of entries. */
static void census_end_tree(struct census *census, const struct tree *tree)
{
	/*
	 * If the leaves' keys are in order, a misplaced leaf means that a branch has a wrong key.
	 */
	if (census->tree.astray && !census->tree.has_disorder) {
		census->has_astray = true;
		census_fault(census, FAULT_LOST, tree->name, census->tree.astray,
			     "is damaged, or the key that leads to it is");
	}
	if (!strcmp(tree->name, PIECES_TABLE))
		census->pieces = census->tree.entries;
	if (census->check->is_thorough && !tree->is_free_list &&
	    census->tree.entries != tree->table.entries) {
		if (!census->tree.lost)
			census_fault(census, FAULT_LOST, tree->name, tree->table.root,
				     "leads to a wrong number of records");
		census_say(census, "table %s: %" PRIu64 " of %zu records can be reached",
			   tree->name, census->tree.entries, tree->table.entries);
	}
	census->tree = (struct census_tree){0};
}

static int census_visit(struct tour *tour, const struct tour_stop *stop)
{
	struct census *census = tour->ctx;

	if (stop->kind == TOUR_END)
		census_end_tree(census, &tour->tree);
	if (stop->kind == TOUR_LOST)
		census_lose(census, &tour->tree, stop->first);
	for (size_t i = 0; stop->kind != TOUR_LOST && i < stop->n; i++) {
		census_claim(census, stop->first + i);
		if (stop->kind == TOUR_RUN && census->check->is_thorough)
			page_set_add(i ? &census->inner : &census->firsts, stop->first + i);
	}
	if (stop->page)
		db_read_ahead(census->txn, (struct bytes){stop->page->bytes, stop->page->size});
	if (stop->page && !stop->page->is_branch)
		census_count_leaf(census, &tour->tree, stop->page);
	if (stop->is_astray && census->check->is_thorough)
		census->tree.astray = stop->first;
	return census->txn->error ? ECANCELED : 0;
}

static int census_tour(struct census *census, int (*visit)(struct tour *, const struct tour_stop *))
{
	struct tour tour = {.forest = census->forest,
			    .visit = visit,
			    .ctx = census,
			    .skips_plain_leaves = !census->check->is_thorough,
			    .budget = SIZE_MAX};

	return tour_forest(&tour);
}

static int census_claim_free(void *ctx, const struct free_entry *entry)
{
	struct census *census = ctx;

	for (size_t i = 0; i < entry->n; i++) {
		const size_t page = free_entry_page(entry, i);

		if (page_set_has(&census->claimed, page))
			census_fault(census, FAULT_UNSAFE, TREE_FREE, page,
				     "is listed although it is in use, or is listed twice");
		census_claim(census, page);
	}
	return 0;
}

static void census_read_free_list(struct census *census)
{
	const struct forest *forest = &census->forest;

	if (!free_list_each(forest, 0, FREE_OLDEST_FIRST, census_claim_free, census))
		return;
	if (!census->lacks_free_list)
		census_fault(census, FAULT_UNSAFE, TREE_FREE, forest->free.root,
			     "leads to a damaged list");
	census->lacks_free_list = true;
}

static int census_name_shared(struct tour *tour, const struct tour_stop *stop)
{
	struct census *census = tour->ctx;

	for (size_t i = 0; stop->kind != TOUR_LOST && i < stop->n; i++) {
		if (!page_set_has(&census->suspect, stop->first + i))
			continue;
		census_fault(census, FAULT_UNSAFE, tour->tree.name, stop->first + i,
			     "is claimed twice");
		break;
	}
	return 0;
}

/* A run may be longer than its value needs, if nobody else claims those pages. */
static bool census_accepts_header(struct census *census, size_t first)
{
	const struct forest *forest = &census->forest;
	const uint8_t *bytes = forest->map + first * forest->page_size;
	size_t n = 1, said;

	db_read_ahead(census->txn, (struct bytes){bytes, forest->page_size});
	said = page_run(bytes, first);
	/* pages_report_unreadable names such a page. */
	if (fault_has_hole(forest, first, 1))
		return true;
	while (page_set_has(&census->inner, first + n))
		n++;
	if (said < n || !tree_pages(forest, first, said))
		return false;
	for (; n < said && !page_set_has(&census->claimed, first + n); n++)
		census_claim(census, first + n);
	return n == said;
}

static int census_name_header(struct tour *tour, const struct tour_stop *stop)
{
	struct census *census = tour->ctx;

	if (stop->kind == TOUR_RUN && page_set_has(&census->suspect, stop->first))
		census_fault(census, FAULT_HEADER, tour->tree.name, stop->first,
			     "has a wrong header");
	return 0;
}

static int census_read_headers(struct census *census)
{
	size_t page = 0;

	page_set_move(&census->suspect, NULL);
	while (!census->txn->error &&
	       (page = page_set_next(&census->firsts, NULL, page + 1)) != PAGE_NONE) {
		if (!census_accepts_header(census, page))
			page_set_add(&census->suspect, page);
	}
	return census->suspect.count ? census_tour(census, census_name_header) : 0;
}

static void census_find_leaks(struct census *census)
{
	struct pages_check *check = census->check;

	check->leaked = census->forest.end - META_PAGES - census->claimed.count;
	if (check->leaked)
		census_say(census, "table %s: %" PRIu64 " pages are neither used nor free",
			   TREE_FREE, check->leaked);
	if (census->pieces <= census->owned_pieces)
		return;
	check->mendable++;
	census_say(census, "table %s: %" PRIu64 " pieces belong to no record", PIECES_TABLE,
		   census->pieces - census->owned_pieces);
}

static int census_init(struct census *census)
{
	struct page_set *sets[] = {&census->claimed, &census->firsts, &census->inner,
				   &census->suspect};
	int rc = 0;

	census->forest = env_forest(census->txn->db, census->txn->handle);
	census->forest.is_lax = false;
	for (size_t i = 0; !rc && i < sizeof(sets) / sizeof(*sets); i++)
		rc = page_set_reserve(sets[i], census->forest.end + 1);
	return rc;
}

int census_take(struct census *census)
{
	const struct pages_check *check = census->check;
	int rc = census_init(census);

	if (!rc)
		rc = census_tour(census, census_visit);
	if (!rc)
		census_read_free_list(census);
	if (!rc && census->suspect.count)
		rc = census_tour(census, census_name_shared);
	if (rc || !check->is_thorough || check->lost || check->misfiled)
		return rc;
	rc = census_read_headers(census);
	if (!rc && !census->txn->error)
		census_find_leaks(census);
	return rc;
}

void census_deinit(struct census *census)
{
	page_set_deinit(&census->claimed);
	page_set_deinit(&census->firsts);
	page_set_deinit(&census->inner);
	page_set_deinit(&census->suspect);
}

int pages_check(struct db_txn *txn, struct pages_check *check)
{
	struct census census = {.txn = txn, .check = check};
	const int rc = census_take(&census);

	census_deinit(&census);
	return txn->error ? txn->error : env_error(rc);
}

int census_take_if_small(struct db_txn *txn, bool *is_taken)
{
	struct census census = {.txn = txn, .check = &(struct pages_check){0}};
	size_t pages = env_stat_table(txn, FREE_TABLE).ms_overflow_pages;
	int rc;

	for (MDB_dbi dbi = 0; dbi < ENV_TREES && txn->db->trees[dbi].name; dbi++) {
		const MDB_stat stat = env_stat_table(txn, dbi);

		pages += stat.ms_branch_pages + (stat.ms_overflow_pages ? stat.ms_leaf_pages : 0);
	}
	*is_taken = pages <= CENSUS_SMALL;
	rc = *is_taken ? census_take(&census) : 0;
	census_deinit(&census);
	return rc;
}
