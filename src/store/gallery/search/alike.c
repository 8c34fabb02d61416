#include "store/gallery/alike.h"

#include <stdlib.h>

#include "base/priority.h"
#include "match/product/product.h"
#include "match/score/score.h"
#include "match/score/screen.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/segments/inspect.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/segments/salvage.h"
#include "store/gallery/segments/segment_codes.h"

/* Rows that are compared at once from their floats. */
#define ALIKE_ROWS PRODUCT_ROWS

struct alike_pass {
	struct gallery_alike *alike;
	struct gallery_record gallery;
	float *probes; /* the references' templates */
	struct screen *screen;
	struct db_txn *view; /* the state of the store that all threads read */

	pthread_mutex_t lock; /* guards the fields below, and the results */
	struct arena *arena;
	struct db_txn *txn; /* the first thread takes view from here, and reads the tail */
	uint64_t next_row;  /* segments from here on are still to be compared */
	int error;
};

/* One thread's part. */
struct alike_part {
	struct alike_pass *pass;
	struct db_txn *txn;
	int error;
	uint64_t later;
	struct segment segment;
	struct segment_reader reader;
	bool by_product;
	/* Rows without codes are copied and encoded here. A product needs copies of all rows. */
	size_t n_loose;
	uint64_t loose_rows[ALIKE_ROWS];
	float loose[ALIKE_ROWS * SCREEN_MAX_DIM];
	_Alignas(CODE_ALIGN) uint8_t planes[2][ALIKE_ROWS * SCREEN_MAX_DIM];
};

bool gallery_alike_suits(struct gallery_snapshot *snapshot, const struct gallery_info *gallery)
{
	const struct gallery_record record = catalog_record(gallery);

	return record.dim <= SCREEN_MAX_DIM &&
	       row_generation(rows_first(&snapshot->txn, &record)) ==
		       row_generation(record.next_row);
}

/* Lists a row for a reference if their exact cosine reaches the threshold. */
static void alike_consider(struct alike_part *part, size_t probe, uint64_t row, const float *floats)
{
	struct alike_pass *pass = part->pass;
	const struct gallery_reference *reference = &pass->alike->references[probe];
	struct gallery_named *found = &pass->alike->found[probe];

	if (row <= reference->row ||
	    score_dot(floats, reference->embedding, pass->gallery.dim) < pass->alike->threshold)
		return;
	pthread_mutex_lock(&pass->lock);
	if (!found->rows)
		found->rows = arena_alloc(pass->arena, GALLERY_MAX_ALIKE * sizeof(*found->rows));
	if (!found->rows)
		part->error = BM_ENOMEM;
	else if (found->n++ < GALLERY_MAX_ALIKE)
		found->rows[found->n - 1] = row;
	pthread_mutex_unlock(&pass->lock);
}

static void alike_found_loose(void *ctx, size_t probe, size_t i)
{
	struct alike_part *part = ctx;

	alike_consider(part, probe, part->loose_rows[i], part->loose + i * part->pass->gallery.dim);
}

static void alike_screen_loose(struct alike_part *part)
{
	const struct code_segment codes = {.nibbles = part->planes[1], .rows = part->n_loose};

	memset(part->planes, 0, sizeof(part->planes));
	code_encode(part->loose, 0, part->n_loose, part->pass->gallery.dim, part->planes[0],
		    part->planes[1]);
	screen_scan(part->pass->screen, &codes, alike_found_loose, part);
}

static void alike_multiply_loose(struct alike_part *part)
{
	const struct alike_pass *pass = part->pass;
	const size_t n = part->n_loose, all = pass->alike->n, dim = pass->gallery.dim;
	const float bar = pass->alike->threshold - product_error(dim);

	for (size_t first = 0; first < all; first += PRODUCT_PROBES) {
		const size_t m = all - first < PRODUCT_PROBES ? all - first : PRODUCT_PROBES;
		const float *estimates =
			product_tile(part->loose, n, pass->probes + first * dim, m);

		for (size_t i = 0; i < m * n; i++) {
			if (estimates[i] >= bar)
				alike_found_loose(part, first + i / n, i % n);
		}
	}
}

static void alike_compare_loose(struct alike_part *part)
{
	if (!part->n_loose)
		return;
	if (part->by_product)
		alike_multiply_loose(part);
	else
		alike_screen_loose(part);
	part->n_loose = 0;
	priority_offer();
}

static void alike_add_loose(struct alike_part *part, const struct row *row)
{
	const size_t dim = part->pass->gallery.dim;

	memcpy(part->loose + part->n_loose * dim, row->floats, dim * sizeof(float));
	part->loose_rows[part->n_loose++] = row->facts.row;
	part->later++;
	if (part->n_loose == ALIKE_ROWS)
		alike_compare_loose(part);
}

static void alike_compare_tail(struct alike_part *part)
{
	const struct alike_pass *pass = part->pass;
	struct db_each tail;
	struct row row;

	tail_from(part->txn, pass->gallery.set, pass->alike->references[0].row + 1, &tail);
	while (!part->error && db_each_next(&tail)) {
		part->error = tail_row_parse(tail.value, pass->gallery.dim, &row);
		if (!part->error && row_is_intact(&row, key_row(tail.key), pass->gallery.dim))
			alike_add_loose(part, &row);
		else
			row_note_damage(part->txn, &pass->gallery, key_row(tail.key));
	}
	db_each_close(&tail);
}

/* A damaged row is noted, and compared by its estimate. */
static bool alike_read_row(struct alike_part *part, uint32_t at, struct row *row)
{
	if (!segment_row(&part->reader, at, row))
		return false;
	(void)salvage_row(part->txn, &part->pass->gallery, segment_number(&part->reader, at), row);
	return true;
}

static void alike_found_in_segment(void *ctx, size_t probe, size_t at)
{
	struct alike_part *part = ctx;
	struct row row;

	if (alike_read_row(part, (uint32_t)at, &row))
		alike_consider(part, probe, row.facts.row, row.floats);
}

/* Leaves out the rows up to the first reference. */
static void alike_trim_segment(struct alike_part *part)
{
	const uint64_t first_row = part->pass->alike->references[0].row;
	struct segment *segment = &part->segment;
	const uint32_t end = segment->head.first_row <= first_row
				     ? segment_position(&part->reader, first_row + 1)
				     : 0;

	for (uint32_t at = 0; at < end; at++) {
		segment->head.live -= segment_is_live(segment, at);
		segment->live[at / 64] &= ~(UINT64_C(1) << at % 64);
	}
}

static void alike_loosen_segment(struct alike_part *part)
{
	struct row row;

	for (uint32_t at = 0; at < part->segment.head.rows; at++) {
		if (segment_is_live(&part->segment, at) && alike_read_row(part, at, &row))
			alike_add_loose(part, &row);
	}
}

static bool alike_lacks_codes(struct alike_part *part, const struct segment_codes *codes)
{
	const struct code_parts *parts = &codes->parts;

	for (size_t row = 0; row < codes->scan.rows; row += parts->nibble_rows)
		(void)parts->nibbles(parts->ctx, row);
	if (!segment_codes_are_lost(codes))
		return false;
	inspect_note_codes(part->txn, &part->pass->gallery, &part->segment);
	return true;
}

static void alike_compare_segment(struct alike_part *part)
{
	const struct gallery_record *gallery = &part->pass->gallery;
	const struct segment *segment = &part->segment;
	struct segment_codes codes;

	part->reader = segment_reader(part->txn, gallery, segment);
	alike_trim_segment(part);
	if (part->by_product || segment_is_suspect(part->txn, gallery->set, segment)) {
		(void)segment_prefetch(part->txn, gallery, segment, PLANE_ROWS);
		alike_loosen_segment(part);
		return;
	}
	(void)segment_prefetch(part->txn, gallery, segment,
			       segment_has_blocks(segment) ? PLANE_NIBBLES : PLANE_CODES);
	if (segment_codes_open(part->txn, gallery, segment, &codes) &&
	    !alike_lacks_codes(part, &codes)) {
		screen_scan(part->pass->screen, &codes.scan, alike_found_in_segment, part);
		part->later += segment->head.live;
		/* The disk has failed meanwhile. A second comparison would list rows twice. */
		if (alike_lacks_codes(part, &codes))
			part->error = BM_ECORRUPT;
	} else {
		alike_loosen_segment(part);
	}
	segment_codes_close(&codes);
}

/* The next segment that no thread has taken yet. */
static bool alike_take_segment(struct alike_part *part)
{
	struct alike_pass *pass = part->pass;
	bool ok;

	if (pass->alike->stop && pass->alike->stop(pass->alike->stop_ctx))
		part->error = BM_ECANCELLED;
	pthread_mutex_lock(&pass->lock);
	ok = !part->error && !pass->error &&
	     segment_at_or_after(part->txn, &pass->gallery, pass->next_row, &part->segment);
	if (ok)
		pass->next_row = part->segment.head.last_row + 1;
	pthread_mutex_unlock(&pass->lock);
	return ok;
}

static void alike_compare(struct alike_pass *pass, struct db_txn *txn)
{
	struct alike_part *part = aligned_alloc(CODE_ALIGN, sizeof(*part));
	int error = BM_ENOMEM;

	if (part) {
		memset(part, 0, sizeof(*part));
		part->pass = pass;
		part->txn = txn;
		part->by_product = pass->alike->n >= PRODUCT_PROBES &&
				   product_begin(PRODUCT_DUPLICATES, pass->gallery.dim);
		if (txn == pass->view)
			alike_compare_tail(part);
		while (alike_take_segment(part))
			alike_compare_segment(part);
		alike_compare_loose(part);
		if (part->by_product)
			product_end();
		error = part->error ? part->error : txn->error;
	}
	pthread_mutex_lock(&pass->lock);
	pass->alike->later += part ? part->later : 0;
	pass->error = pass->error ? pass->error : error;
	pthread_mutex_unlock(&pass->lock);
	bytes_discard(part, sizeof(*part));
}

static void alike_take_part(void *arg)
{
	struct alike_pass *pass = arg;
	struct db_txn *txn, own;

	pthread_mutex_lock(&pass->lock);
	txn = pass->txn;
	pass->txn = NULL;
	pthread_mutex_unlock(&pass->lock);
	if (txn) {
		alike_compare(pass, txn);
	} else if (!db_begin_beside(pass->view, &own)) {
		alike_compare(pass, &own);
		db_abort(&own);
	}
}

static float *alike_join_probes(const struct gallery_alike *alike, size_t dim, struct arena *arena)
{
	float *probes = arena_alloc(arena, alike->n * dim * sizeof(*probes));

	for (size_t i = 0; probes && i < alike->n; i++)
		memcpy(probes + i * dim, alike->references[i].embedding, dim * sizeof(*probes));
	return probes;
}

int gallery_alike_find(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		       struct gallery_alike *alike, struct arena *arena)
{
	struct alike_pass pass = {.alike = alike,
				  .gallery = catalog_record(gallery),
				  .view = &snapshot->txn,
				  .lock = PTHREAD_MUTEX_INITIALIZER,
				  .arena = arena,
				  .txn = &snapshot->txn,
				  .next_row = alike->references[0].row + 1};

	alike->later = 0;
	alike->found = arena_alloc(arena, alike->n * sizeof(*alike->found));
	pass.probes = alike_join_probes(alike, gallery->dim, arena);
	if (alike->found && pass.probes)
		pass.screen = screen_new(pass.probes, alike->n, gallery->dim, alike->threshold);
	if (!pass.screen)
		return BM_ENOMEM;
	if (alike->crew)
		alike->crew->share(alike->crew->ctx, alike_take_part, &pass);
	else
		alike_take_part(&pass);
	screen_free(pass.screen);
	pthread_mutex_destroy(&pass.lock);
	return pass.error;
}
