/* The patrol of pages, and the repair of wrong overflow headers and of stray pieces. */
#include "pages.h"

#include "env.h"
#include "guard.h"
#include "tour.h"

static int pages_patrol_stop(struct tour *tour, const struct tour_stop *stop)
{
	enum fault_kind kind = tour->tree.is_free_list ? FAULT_UNSAFE : FAULT_LOST;
	enum guard_verdict verdict = RUN_RIGHT;

	if (stop->kind == TOUR_RUN) {
		tour->budget -= tour->budget > 0;
		/* A wrong header takes long to judge, and the list of faults may be full. */
		if (pages_damaged(tour->ctx) < FAULTS_MAX)
			verdict = guard_judge_run(&tour->forest, stop->first, stop->n);
	}
	if (verdict == RUN_WRONG_HEADER)
		kind = FAULT_HEADER;
	if (verdict != RUN_RIGHT || stop->kind == TOUR_LOST)
		(void)fault_note(tour->ctx, kind, tour->tree.name, stop->first);
	return 0;
}

bool pages_patrol(struct db_txn *txn, struct pages_place *place, size_t n)
{
	struct tour tour = {.forest = env_forest(txn->db, txn->handle),
			    .visit = pages_patrol_stop,
			    .ctx = txn->db,
			    .budget = n,
			    .place = *place};
	const bool more = tour_forest(&tour) == TOUR_PAUSED;

	*place = tour.place;
	return more;
}

struct pages_mend {
	struct db *db;
	uint64_t n;
};

static bool pages_has_wrong_header(const struct tour *tour, const struct tour_stop *run)
{
	const enum guard_verdict verdict = guard_judge_run(&tour->forest, run->first, run->n);
	const uint8_t *value = tour->forest.map + run->first * tour->forest.page_size + PAGE_HEADER;

	if (verdict == RUN_RIGHT && !strcmp(tour->tree.name, PIECES_TABLE))
		return !pieces_has_tag(run->key,
				       (struct bytes){value, tour->forest.page_size - PAGE_HEADER});
	return verdict == RUN_WRONG_HEADER;
}

static int pages_mend_stop(struct tour *tour, const struct tour_stop *stop)
{
	struct pages_mend *mend = tour->ctx;

	if (stop->kind != TOUR_RUN || !pages_has_wrong_header(tour, stop))
		return 0;
	mend->n++;
	return guard_rewrite_header(mend->db, tour->tree.name, stop->key, stop->first, stop->n);
}

uint64_t pages_mend_headers(struct db_txn *txn)
{
	struct pages_mend mend = {.db = txn->db};
	struct tour tour = {.forest = txn->db->committed,
			    .visit = pages_mend_stop,
			    .ctx = &mend,
			    .skips_plain_leaves = true,
			    .budget = SIZE_MAX};
	const int rc = txn->error ? 0 : tour_forest(&tour);

	if (rc)
		txn_fail(txn, rc, "mend");
	return mend.n;
}

/* The numbers of the pieces that stubs name. */
struct pages_owned {
	struct page_set set;
	size_t end;
};

static void pages_find_owned(struct db_txn *txn, enum db_table table, struct pages_owned *owned)
{
	struct pieces_stub stub;
	struct db_each each;

	for (db_each_open_all(txn, table, &each); db_each_next_key(&each);) {
		if (!pieces_find_stub(each.cursor.stored, &stub))
			continue;
		owned->end = MAX(owned->end, stub.first + stub.n);
		txn->error = env_error(page_set_reserve(&owned->set, owned->end));
		for (size_t i = 0; !txn->error && i < stub.n; i++)
			page_set_add(&owned->set, stub.first + i);
	}
	db_each_close(&each);
}

static bool pages_is_owned(const struct pages_owned *owned, MDB_val key)
{
	return key.mv_size == sizeof(uint64_t) && bytes_get_be64(key.mv_data) < owned->end &&
	       page_set_has(&owned->set, bytes_get_be64(key.mv_data));
}

static uint64_t pages_delete_stray(struct db_txn *txn, const struct pages_owned *owned)
{
	struct tree_cursor cursor;
	uint8_t copy[DB_KEY_MAX];
	MDB_val key = {0}, value;
	uint64_t n = 0;
	int rc = 0;

	while (!rc && !(rc = env_seek(txn, txn->db->pieces, &cursor, MDB_NEXT, &key, &value))) {
		key.mv_data = memcpy(copy, key.mv_data, key.mv_size);
		if (pages_is_owned(owned, key))
			continue;
		rc = env_delete(txn, txn->db->pieces, &key);
		n += !rc;
	}
	if (rc != MDB_NOTFOUND)
		txn_fail(txn, rc, "mend");
	return n;
}

uint64_t pages_mend_pieces(struct db_txn *txn)
{
	struct pages_owned owned = {0};
	uint64_t n;

	pieces_flush(txn);
	for (enum db_table table = 0; table < DB_TABLES; table++)
		pages_find_owned(txn, table, &owned);
	n = txn->error ? 0 : pages_delete_stray(txn, &owned);
	page_set_deinit(&owned.set);
	return n;
}
