#include "gather.h"

#include <assert.h>
#include <stdlib.h>

#include "store/gallery/segments/row.h"
#include "store/gallery/segments/seal.h"

struct gather {
	uint32_t set, dim;
	/* The segment that comes next: it begins with the rows that the tail has. */
	struct seal seal;
	uint32_t in_tail, n;
};

int gallery_gather(struct gallery_store *store)
{
	assert(!store->gather);
	store->gather = calloc(1, sizeof(*store->gather));
	return store->gather ? 0 : BM_ENOMEM;
}

int gallery_gathered(struct gallery_store *store, struct db_txn *txn)
{
	int error = gather_flush(store, txn);

	if (store->gather)
		seal_deinit(&store->gather->seal, store->gather->dim);
	free(store->gather);
	store->gather = NULL;
	return error;
}

int gather_flush(struct gallery_store *store, struct db_txn *txn)
{
	struct gather *gather = store->gather;

	if (!gather)
		return 0;
	for (uint32_t i = gather->in_tail; i < gather->in_tail + gather->n; i++)
		row_write(txn, gather->set, gather->dim, &gather->seal.facts[i],
			  gather->seal.floats + (size_t)i * gather->dim);
	gather->n = 0;
	return txn->error;
}

/* Whether the gallery's next rows can make a segment with those of the tail. */
static bool gather_fits(const struct gallery_store *store, struct db_txn *txn,
			const struct gallery_record *gallery)
{
	return gallery->tail_rows < store->segment_rows &&
	       row_generation(rows_first(txn, gallery)) == row_generation(gallery->next_row);
}

static int gather_begin(const struct gallery_store *store, const struct gallery_record *gallery)
{
	struct gather *gather = store->gather;

	gather->set = gallery->set;
	gather->in_tail = (uint32_t)gallery->tail_rows;
	if (gather->dim == gallery->dim)
		return 0;
	seal_deinit(&gather->seal, gather->dim);
	gather->dim = gallery->dim;
	return seal_init(&gather->seal, store->segment_rows, gallery->dim);
}

static int gather_seal(struct gather *gather, struct db_txn *txn, struct gallery_record *gallery)
{
	struct seal *seal = &gather->seal;
	int error;

	seal->n = 0;
	error = seal_take_tail(txn, gallery, seal, gather->in_tail);
	seal->n = seal->room;
	if (!error)
		error = seal_write(txn, gallery, seal);
	gallery->tail_rows -= seal->room;
	gather->n = 0;
	return error;
}

int gather_add(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
	       struct row_facts *facts, const float *floats)
{
	struct gather *gather = store->gather;
	uint32_t at;
	int error = 0;

	if (gather && gather->n && gather->set != gallery->set)
		error = gather_flush(store, txn);
	if (!error && (!gather || (!gather->n && !gather_fits(store, txn, gallery)))) {
		row_append(txn, gallery, facts, floats);
		return txn->error;
	}
	if (!error && !gather->n)
		error = gather_begin(store, gallery);
	if (error)
		return error;
	if (!row_is_unit(floats, gallery->dim))
		return BM_ECORRUPT;
	row_number(gallery, gallery->next_row++, facts, floats);
	at = gather->in_tail + gather->n++;
	gather->seal.facts[at] = *facts;
	memcpy(gather->seal.floats + (size_t)at * gallery->dim, floats,
	       gallery->dim * sizeof(float));
	return at + 1 == gather->seal.room ? gather_seal(gather, txn, gallery) : txn->error;
}
