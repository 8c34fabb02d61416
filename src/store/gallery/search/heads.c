#include "heads.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/priority.h"
#include "outline.h"
#include "store/gallery/segments/heads_store.h"
#include "store/gallery/segments/narrow.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/segments/salvage.h"
#include "store/gallery/templates/staged.h"

#define HEADS_IDLE_NS (3600 * CLOCK_NS_PER_SEC)
/* Of all galleries: some 25 million templates. Other segments are searched without. */
#define HEADS_MAX_BYTES ((size_t)2 << 30)
/* A gallery of fewer segments is searched in well under a millisecond as it is. */
#define HEADS_MIN_SEGMENTS 8
/* Axes are found again once a gallery is so many times as large. */
#define HEADS_GROWTH 4
/* Planes that the writer stores in one transaction. */
#define HEADS_SAVED_AT_ONCE 4
/* Parts of segments that stand for all templates when the axes are found. */
#define SAMPLE_PARTS 32
/* Rows of such a part, and rows that are encoded at once. */
#define PART_ROWS 64

void heads_release(struct heads_plane *plane)
{
	if (!plane || atomic_fetch_sub(&plane->users, 1) != 1)
		return;
	bytes_wipe(plane->data, plane->len);
	free(plane);
}

/* Under the lock, or by the last user. */
static void heads_unlink(struct heads *heads, struct heads_plane **at)
{
	struct heads_plane *plane = *at;

	*at = plane->next;
	heads->bytes -= plane->len;
	heads_release(plane);
}

void heads_close(struct heads *heads)
{
	if (!heads || atomic_fetch_sub(&heads->users, 1) != 1)
		return;
	for (size_t i = 0; i < HEADS_PLACES; i++) {
		while (heads->planes[i])
			heads_unlink(heads, &heads->planes[i]);
	}
	pthread_mutex_destroy(&heads->lock);
	bytes_wipe(&heads->axes, sizeof(heads->axes));
	free(heads);
}

/* Copies the templates of a part of a segment, and returns their number. */
static uint32_t heads_read_part(struct segment_reader *reader, uint32_t first, float *out)
{
	const size_t dim = reader->gallery->dim;
	struct row row;
	uint32_t n = 0;

	for (; n < PART_ROWS && first + n < reader->segment->head.rows &&
	       segment_row(reader, first + n, &row);
	     n++) {
		/* One wrong value would spoil the axes for all rows. */
		if (segment_is_live(reader->segment, first + n))
			(void)salvage_row(reader->txn, reader->gallery,
					  segment_number(reader, first + n), &row);
		else
			row.floats = memset(row.copy, 0, dim * sizeof(float));
		memcpy(out + n * dim, row.floats, dim * sizeof(float));
	}
	bytes_wipe(&row, sizeof(row));
	return n;
}

/* Templates from all over the gallery; those of deleted rows are zero. */
static size_t heads_sample(struct db_txn *txn, const struct gallery_record *gallery, float *out)
{
	const uint64_t first = rows_first(txn, gallery), rows = gallery->next_row - first;
	struct segment segment;
	size_t n = 0;

	for (uint32_t i = 0; i < SAMPLE_PARTS; i++) {
		struct segment_reader reader = segment_reader(txn, gallery, &segment);
		uint32_t parts;

		if (!segment_at_or_after(txn, gallery, first + rows * i / SAMPLE_PARTS, &segment))
			break;
		parts = (segment.head.rows + PART_ROWS - 1) / PART_ROWS;
		n += heads_read_part(&reader, i * parts / SAMPLE_PARTS * PART_ROWS,
				     out + n * gallery->dim);
	}
	return n;
}

/*
 * The heads of short templates are as long as their nibbles, and would make the store a twelfth
 * larger. They are computed once after a start, and stay in memory.
 */
static bool heads_are_stored(const struct heads *heads)
{
	return heads->axes.dim > NARROW_MAX_DIM;
}

static int heads_find_axes(struct heads *heads, struct db_txn *txn,
			   const struct gallery_record *gallery)
{
	size_t len = (size_t)SAMPLE_PARTS * PART_ROWS * gallery->dim * sizeof(float), n;
	float *sample = malloc(len);
	int error;

	if (!sample)
		return BM_ENOMEM;
	n = heads_sample(txn, gallery, sample);
	error = n ? txn->error : BM_ENOREFERENCE;
	if (!error)
		error = code_axes_find(&heads->axes, sample, n, gallery->dim);
	if (!error && !heads_are_stored(heads))
		code_axes_split(&heads->axes);
	if (!error) {
		heads->encounters = gallery->encounters + 1;
		heads->axes_sum = heads_store_axes_sum(heads);
	}
	bytes_discard(sample, len);
	return error;
}

/* Returns heads without planes, with the stored axes if there are any. */
static struct heads *heads_new(struct db_txn *txn, const struct gallery_record *gallery)
{
	struct heads *heads = aligned_alloc(CODE_ALIGN, sizeof(*heads));

	if (!heads)
		return NULL;
	memset(heads, 0, offsetof(struct heads, axes.axes));
	text_load(heads->name, gallery->name, GALLERY_NAME_MAX);
	heads->set = gallery->set;
	heads->generation = row_generation(gallery->next_row);
	heads->users = 1;
	heads->at = clock_monotonic_ns();
	pthread_mutex_init(&heads->lock, NULL);
	(void)heads_store_read_axes(txn, gallery, heads);
	return heads;
}

/* Those of the next set that the store has, until heads_close; NULL after the last. */
static struct heads *heads_from(struct gallery_store *store, uint64_t set)
{
	struct heads *heads;

	pthread_mutex_lock(&store->lock);
	for (heads = store->heads; heads && heads->set < set;)
		heads = heads->next;
	if (heads)
		heads->users++;
	pthread_mutex_unlock(&store->lock);
	return heads;
}

/* Puts heads, or none, in the place of a set's, unless these are no longer the expected ones. */
static void heads_replace(struct gallery_store *store, uint32_t set, const struct heads *expected,
			  struct heads *heads)
{
	struct heads **at = &store->heads, *old;

	pthread_mutex_lock(&store->lock);
	while (*at && (*at)->set < set)
		at = &(*at)->next;
	old = *at && (*at)->set == set ? *at : NULL;
	if (old != expected)
		old = heads = NULL;
	if (old)
		*at = old->next;
	if (heads) {
		heads->users++;
		heads->next = *at;
		*at = heads;
	}
	pthread_mutex_unlock(&store->lock);
	heads_close(old);
}

static bool heads_suit(const struct heads *heads, const struct gallery_record *gallery)
{
	return heads->generation == row_generation(gallery->next_row) &&
	       gallery->encounters < HEADS_GROWTH * heads->encounters;
}

static bool heads_are_possible(struct db_txn *txn, const struct gallery_record *gallery)
{
	return gallery->segments &&
	       row_generation(rows_first(txn, gallery)) == row_generation(gallery->next_row);
}

/* New ones in place of the old, which are closed; NULL where none can be made. */
static struct heads *heads_renew(struct gallery_store *store, struct db_txn *txn,
				 const struct gallery_record *gallery, struct heads *old)
{
	struct heads *heads = heads_new(txn, gallery);

	if (heads && !heads_suit(heads, gallery) && heads_find_axes(heads, txn, gallery)) {
		heads_close(heads);
		heads = NULL;
	}
	heads_replace(store, gallery->set, old, heads);
	heads_close(old);
	return heads;
}

struct heads *heads_open(struct gallery_store *store, struct db_txn *txn,
			 const struct gallery_record *gallery, bool make)
{
	struct heads *heads;

	if ((!make && gallery->segments < HEADS_MIN_SEGMENTS) || !heads_are_possible(txn, gallery))
		return NULL;
	heads = heads_from(store, gallery->set);
	if (heads && heads->set != gallery->set) {
		heads_close(heads);
		heads = NULL;
	}
	if (make && (!heads || !heads_suit(heads, gallery)))
		heads = heads_renew(store, txn, gallery, heads);
	else if (!heads && (heads = heads_new(txn, gallery)))
		heads_replace(store, gallery->set, NULL, heads);
	if (heads)
		heads->at = clock_monotonic_ns();
	if (heads && heads->axes.n && heads->generation == row_generation(gallery->next_row))
		return heads;
	heads_close(heads);
	return NULL;
}

void heads_forget_all(struct gallery_store *store)
{
	while (store->heads)
		heads_replace(store, store->heads->set, store->heads, NULL);
}

/* Under the lock. Segments with these numbers have the same rows, but for deleted ones. */
static struct heads_plane **heads_place(struct heads *heads, const struct segment *segment)
{
	struct heads_plane **at =
		&heads->planes[segment->head.last_row / SEGMENT_ROWS % HEADS_PLACES];

	while (*at &&
	       ((*at)->last_row != segment->head.last_row ||
		(*at)->first_row != segment->head.first_row || (*at)->rows != segment->head.rows))
		at = &(*at)->next;
	return at;
}

/* Whether the first rows are all among the second. */
static bool heads_are_among(const uint64_t *these, const uint64_t *those, uint32_t rows)
{
	uint64_t others = 0;

	for (size_t i = 0; i < live_words(rows); i++)
		others |= these[i] & ~those[i];
	return !others;
}

struct heads_plane *heads_find(struct heads *heads, const struct segment *segment)
{
	struct heads_plane *plane;

	pthread_mutex_lock(&heads->lock);
	plane = *heads_place(heads, segment);
	if (plane && !heads_are_among(segment->live, plane->live, plane->rows))
		plane = NULL;
	if (plane) {
		plane->users++;
		plane->round = heads->round;
	}
	pthread_mutex_unlock(&heads->lock);
	return plane;
}

static int heads_encode(const struct heads *heads, struct db_txn *txn,
			const struct gallery_record *gallery, const struct segment *segment,
			uint8_t *out)
{
	const size_t len = (size_t)PART_ROWS * gallery->dim * sizeof(float);
	struct segment_reader reader = segment_reader(txn, gallery, segment);
	float *floats = malloc(len);

	if (!floats)
		return BM_ENOMEM;
	segment_prefetch_rows(txn, gallery, segment);
	for (uint32_t first = 0; !txn->error && first < segment->head.rows; first += PART_ROWS) {
		code_head_encode(&heads->axes, floats, first,
				 heads_read_part(&reader, first, floats), out);
		priority_offer();
	}
	bytes_discard(floats, len);
	/* The head of a lost row would be stored, and hide the row even if the disk reads it again.
	 */
	return !txn->error && segment_is_suspect(txn, gallery->set, segment) ? BM_ECORRUPT
									     : txn->error;
}

/* Returns an empty plane for the segment's live rows. */
static struct heads_plane *heads_plane_new(const struct heads *heads, const struct segment *segment)
{
	const size_t len = code_plane_bytes(&heads->axes, segment->head.rows);
	struct heads_plane *plane = aligned_alloc(CODE_ALIGN, sizeof(*plane) + len);

	if (!plane)
		return NULL;
	*plane = (struct heads_plane){.users = 1,
				      .first_row = segment->head.first_row,
				      .last_row = segment->head.last_row,
				      .rows = segment->head.rows,
				      .len = len};
	memcpy(plane->live, segment->live, live_words(plane->rows) * sizeof(*plane->live));
	return plane;
}

/* Erases the heads of deleted rows in a new plane, which then replaces the segment's plane. */
static struct heads_plane *heads_add(struct heads *heads, const struct segment *segment,
				     struct heads_plane *plane)
{
	struct heads_plane **at;

	for (uint32_t row = 0; row < plane->rows; row++) {
		if (!segment_is_live(segment, row))
			code_plane_erase(&heads->axes, row, plane->data);
	}
	pthread_mutex_lock(&heads->lock);
	at = heads_place(heads, segment);
	if (*at) {
		plane->is_saved |= (*at)->is_saved;
		heads_unlink(heads, at);
	}
	if (!plane->is_saved)
		heads->has_unsaved = true;
	plane->users++;
	plane->round = heads->round;
	plane->next = *at;
	*at = plane;
	heads->bytes += plane->len;
	pthread_mutex_unlock(&heads->lock);
	return plane;
}

/* Replaces a plane by one without the rows that were deleted since. */
static struct heads_plane *heads_reduce(struct heads *heads, const struct segment *segment,
					const struct heads_plane *from)
{
	struct heads_plane *plane = heads_plane_new(heads, segment);

	if (!plane)
		return NULL;
	memcpy(plane->data, from->data, plane->len);
	return heads_add(heads, segment, plane);
}

struct heads_plane *heads_provide(struct gallery_store *store, struct heads *heads,
				  struct db_txn *txn, const struct gallery_record *gallery,
				  const struct segment *segment, bool compute)
{
	struct heads_plane *plane = heads_find(heads, segment);

	if (plane || gallery_heads_bytes(store) >= HEADS_MAX_BYTES ||
	    segment_is_suspect(txn, gallery->set, segment) ||
	    (!compute && !heads_store_has(txn, gallery, segment)))
		return plane;
	plane = heads_plane_new(heads, segment);
	if (!plane)
		return NULL;
	plane->is_saved = !heads->axes.is_split &&
			  heads_store_read(txn, heads, gallery, segment, plane->data);
	if (plane->is_saved || (compute && !heads_encode(heads, txn, gallery, segment,
							 memset(plane->data, 0, plane->len))))
		return heads_add(heads, segment, plane);
	heads_release(plane);
	return NULL;
}

/* Returns a plane that is not stored yet, or NULL. The caller calls heads_release. */
static struct heads_plane *heads_take_unsaved(struct heads *heads)
{
	struct heads_plane *plane = NULL;

	pthread_mutex_lock(&heads->lock);
	for (size_t i = 0; !plane && i < HEADS_PLACES; i++) {
		for (plane = heads->planes[i]; plane && plane->is_saved;)
			plane = plane->next;
	}
	if (plane) {
		plane->is_saved = true;
		plane->users++;
	}
	heads->has_unsaved = plane != NULL;
	pthread_mutex_unlock(&heads->lock);
	return plane;
}

/* A plane whose segment is gone by now is left out. */
static void heads_save_plane(const struct heads *heads, struct db_txn *txn,
			     const struct gallery_record *gallery, const struct heads_plane *plane)
{
	struct segment segment;

	if (segment_at_or_after(txn, gallery, plane->last_row, &segment) &&
	    segment.head.first_row == plane->first_row &&
	    segment.head.last_row == plane->last_row && segment.head.rows == plane->rows &&
	    heads_are_among(segment.live, plane->live, plane->rows))
		heads_store_write(txn, heads, gallery, &segment, plane->data);
}

bool heads_next_unsaved(struct gallery_store *store, uint32_t *set,
			char gallery[GALLERY_NAME_MAX + 1])
{
	const struct heads *heads;

	pthread_mutex_lock(&store->lock);
	for (heads = store->heads; heads && (heads->set <= *set || !heads->has_unsaved);)
		heads = heads->next;
	if (heads) {
		*set = heads->set;
		strcpy(gallery, heads->name);
	}
	pthread_mutex_unlock(&store->lock);
	return heads;
}

int heads_save(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
	       bool *did)
{
	struct heads *heads = heads_from(store, gallery->set);
	struct heads_plane *plane;
	int error = 0;

	*did = heads && heads->set == gallery->set && heads->has_unsaved;
	/* If the gallery grows enough, the plane of its new segment asks again. */
	if (*did && !(heads_are_stored(heads) && heads_suit(heads, gallery) &&
		      gallery->segments >= HEADS_MIN_SEGMENTS)) {
		heads->has_unsaved = false;
		*did = false;
	}
	if (*did)
		error = heads_store_write_axes(txn, heads);
	for (int i = 0; *did && !error && i < (store->is_gentle ? 1 : HEADS_SAVED_AT_ONCE) &&
			(plane = heads_take_unsaved(heads));
	     i++) {
		heads_save_plane(heads, txn, gallery, plane);
		heads_release(plane);
	}
	heads_close(heads);
	return error ? error : txn->error;
}

/* The record of the heads' set; false where that is gone, or moves to another generation. */
static bool heads_read_gallery(const struct heads *heads, struct db_txn *txn,
			       struct gallery_record *out)
{
	return staged_find_set(txn, heads->name, heads->set, out) && heads_are_possible(txn, out);
}

/* Gives the next segment a plane of just its live rows. *row is behind it, or 0 at the end. */
static int heads_keep_segment(struct gallery_store *store, struct heads *heads, struct db_txn *txn,
			      const struct gallery_record *gallery, uint64_t *row)
{
	struct heads_plane *plane, *less;
	struct segment segment;

	if (!heads->axes.n || !segment_at_or_after(txn, gallery, *row, &segment)) {
		*row = 0;
		return txn->error;
	}
	*row = segment.head.last_row + 1;
	plane = heads_provide(store, heads, txn, gallery, &segment, true);
	less = plane && !heads_are_among(plane->live, segment.live, plane->rows)
		       ? heads_reduce(heads, &segment, plane)
		       : plane;
	if (less != plane)
		heads_release(less);
	heads_release(plane);
	return plane && !less ? BM_ENOMEM : txn->error;
}

/* In a transaction of its own: a long one would keep the writer from erasing pages. */
static int heads_keep_step(struct gallery_store *store, struct heads **heads, uint64_t *row)
{
	struct gallery_record gallery;
	struct db_txn txn;
	int error = db_begin_read(store->db, &txn);

	if (error)
		return error;
	if (!heads_read_gallery(*heads, &txn, &gallery)) {
		error = BM_ENOGALLERY;
	} else if (heads_suit(*heads, &gallery)) {
		error = heads_keep_segment(store, *heads, &txn, &gallery, row);
	} else {
		*heads = heads_renew(store, &txn, &gallery, *heads);
		*row = 1;
		error = *heads ? 0 : BM_ENOMEM;
	}
	db_abort(&txn);
	return error;
}

/* Drops the planes that nobody has asked for in this round, whose segments are gone. */
static void heads_end_round(struct heads *heads)
{
	pthread_mutex_lock(&heads->lock);
	for (size_t i = 0; i < HEADS_PLACES; i++) {
		for (struct heads_plane **at = &heads->planes[i]; *at;) {
			if ((*at)->round == heads->round)
				at = &(*at)->next;
			else
				heads_unlink(heads, at);
		}
	}
	heads->round++;
	pthread_mutex_unlock(&heads->lock);
}

/* Heads that cannot be kept true to their gallery are dropped: searches do without. */
void gallery_keep_heads(struct gallery_store *store, const atomic_bool *stop)
{
	int64_t outlined = clock_monotonic_ns();
	struct heads *heads;

	outlines_keep(store, stop);
	for (uint64_t set = 0; !*stop && (heads = heads_from(store, set)); set++) {
		bool keep = clock_monotonic_ns() - heads->at < HEADS_IDLE_NS ||
			    (heads->axes.n && !heads_are_stored(heads));
		uint64_t row = 1;

		set = heads->set;
		while (keep && row && !*stop) {
			keep = !heads_keep_step(store, &heads, &row);
			/* A first round takes long, and erased rows must not wait for its end. */
			if (clock_monotonic_ns() - outlined > CLOCK_NS_PER_SEC) {
				outlines_keep(store, stop);
				outlined = clock_monotonic_ns();
			}
		}
		if (keep)
			heads_end_round(heads);
		else if (heads)
			heads_replace(store, heads->set, heads, NULL);
		heads_close(heads);
	}
}

size_t gallery_heads_bytes(struct gallery_store *store)
{
	size_t bytes = 0;

	pthread_mutex_lock(&store->lock);
	for (const struct heads *heads = store->heads; heads; heads = heads->next)
		bytes += sizeof(*heads) + heads->bytes;
	pthread_mutex_unlock(&store->lock);
	return bytes;
}
