#include "outline.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/partition.h"
#include "base/priority.h"
#include "match/score/code.h"
#include "store/gallery/templates/staged.h"

#define OUTLINE_IDLE_NS (3600 * CLOCK_NS_PER_SEC)
/*
 * On a busy machine, this thread gets little time. Further rows then wait for the next round, since
 * the former outline may have the codes of an erased row.
 */
#define OUTLINE_ENCODE_NS CLOCK_NS_PER_SEC

struct outline {
	struct outline *next; /* under the store's lock */
	int64_t opened_ns;    /* the same */
	atomic_uint users;    /* one of them is the store */
	char name[GALLERY_NAME_MAX + 1];
	uint32_t set;
	uint64_t state;     /* db_state; 0 while the outline is only asked for */
	uint64_t tail_rows; /* in that state, with or without codes */
	bool is_unfinished; /* there was no time for all codes */
	size_t n_segments, n_coded, nibble_bytes;
	struct segment *segments;
	uint64_t *coded; /* the numbers of the first rows of the tail */
	uint8_t *nibbles;
};

static struct outline *outline_new(const struct gallery_record *gallery)
{
	struct outline *outline = calloc(1, sizeof(*outline));

	if (!outline)
		return NULL;
	text_load(outline->name, gallery->name, GALLERY_NAME_MAX);
	outline->set = gallery->set;
	outline->users = 1;
	return outline;
}

void outline_close(struct outline *outline)
{
	if (!outline || atomic_fetch_sub(&outline->users, 1) != 1)
		return;
	bytes_discard(outline->nibbles, outline->nibble_bytes);
	free(outline->coded);
	free(outline->segments);
	free(outline);
}

/* Returns the place of a list's first outline from a set on. The caller has the store's lock. */
static struct outline **outline_place(struct gallery_store *store, size_t bucket, uint64_t set)
{
	struct outline **at = &store->outlines[bucket];

	while (*at && (*at)->set < set)
		at = &(*at)->next;
	return at;
}

struct outline *outline_open(struct gallery_store *store, const struct gallery_record *gallery)
{
	char name[GALLERY_NAME_MAX + 1];
	struct outline **at, *outline;
	size_t bucket;

	text_load(name, gallery->name, GALLERY_NAME_MAX);
	bucket = changed_bucket(name);
	pthread_mutex_lock(&store->lock);
	/* Also if the gallery is unchanged: db_is_unchanged may have begun to doubt that. */
	store->outlines_due[bucket] = true;
	at = outline_place(store, bucket, gallery->set);
	outline = *at && (*at)->set == gallery->set ? *at : outline_new(gallery);
	if (outline && outline != *at) {
		outline->next = *at;
		*at = outline;
	}
	if (outline)
		outline->opened_ns = clock_monotonic_ns();
	if (outline && outline->state)
		outline->users++;
	else
		outline = NULL;
	pthread_mutex_unlock(&store->lock);
	return outline;
}

bool outline_find_segment(const struct outline *outline, struct db_txn *txn,
			  const struct gallery_record *gallery, uint64_t row, struct segment *out)
{
	size_t at;

	if (!outline || !db_is_unchanged(txn, DB_SEGMENTS, outline->set, outline->state))
		return segment_at_or_after(txn, gallery, row, out);
	at = PARTITION_POINT(i, 0, outline->n_segments, outline->segments[i].head.last_row < row);
	if (at == outline->n_segments || txn->error)
		return false;
	*out = outline->segments[at];
	return true;
}

/* Returns the number of coded rows below a row. */
static size_t outline_count_below(const struct outline *outline, uint64_t row)
{
	return PARTITION_POINT(i, 0, outline->n_coded, outline->coded[i] < row);
}

/*
 * Returns whether the transaction's tail begins with exactly the coded rows. Without a deletion
 * between the two states, one has all rows of the other, and so equal numbers mean equal rows.
 */
static bool outline_has_tail(const struct outline *outline, struct db_txn *txn,
			     const struct gallery_record *gallery)
{
	uint64_t rows = outline->n_coded;
	struct db_each newer;

	if (!db_is_unchanged(txn, DB_TAIL, outline->set, outline->state))
		return false;
	tail_from(txn, gallery->set, outline->coded[outline->n_coded - 1] + 1, &newer);
	while (db_each_next_key(&newer))
		rows++;
	db_each_close(&newer);
	return rows == gallery->tail_rows;
}

/* Marks the coded rows that the tail has from a row on. Returns the first row without codes. */
static uint64_t outline_match_tail(const struct outline *outline, struct db_txn *txn, uint64_t row,
				   uint64_t *live)
{
	size_t at = outline_count_below(outline, row);
	struct db_each tail;

	memset(live, 0, SEGMENT_ROWS / 8);
	tail_from(txn, outline->set, row, &tail);
	for (; db_each_next_key(&tail); row++) {
		row = key_row(tail.key);
		while (at < outline->n_coded && outline->coded[at] < row)
			at++;
		if (at == outline->n_coded || outline->coded[at] != row)
			break;
		live[at / 64] |= UINT64_C(1) << at % 64;
	}
	db_each_close(&tail);
	return row;
}

/* Returns the bits of a word of `live` that stand for positions below `end`. */
static uint64_t outline_bits_below(size_t word, size_t end)
{
	if (word != end / 64)
		return word < end / 64 ? UINT64_MAX : 0;
	return (UINT64_C(1) << end % 64) - 1;
}

int outline_find_tail(const struct outline *outline, struct db_txn *txn,
		      const struct gallery_record *gallery, const struct gallery_rows *part,
		      uint64_t *next, struct outline_tail *out)
{
	const uint64_t last =
		outline && outline->n_coded ? outline->coded[outline->n_coded - 1] : 0;
	const unsigned generation = row_generation(last);
	size_t first;

	out->n = 0;
	if (!last || last < *next)
		return 0;
	first = outline_count_below(outline, MAX(*next, row_under(part->from, generation)));
	out->n = outline_count_below(outline, row_under(part->before, generation));
	out->numbers = outline->coded;
	out->nibbles = outline->nibbles;
	if (outline_has_tail(outline, txn, gallery)) {
		memset(out->live, UINT8_MAX, sizeof(out->live));
		*next = last + 1;
	} else {
		*next = outline_match_tail(outline, txn, *next, out->live);
	}
	for (size_t word = 0; word < SEGMENT_ROWS / 64; word++)
		out->live[word] &= ~outline_bits_below(word, first);
	return txn->error;
}

static int outline_read_segments(struct outline *outline, struct db_txn *txn,
				 const struct gallery_record *gallery)
{
	struct segment *segment = malloc((gallery->segments + 1) * sizeof(*segment));

	outline->segments = segment;
	if (!segment)
		return BM_ENOMEM;
	for (uint64_t row = 0; segment_at_or_after(txn, gallery, row, segment); segment++) {
		if (outline->n_segments++ == gallery->segments)
			return BM_ECORRUPT;
		row = segment->head.last_row + 1;
		(void)priority_work(sizeof(*segment));
	}
	return txn->error;
}

/* Returns false for a damaged row, because its codes could hide it. */
static bool outline_encode(struct outline *outline, const struct db_each *tail, size_t dim)
{
	struct row row;
	const bool is_intact = !tail_row_parse(tail->value, dim, &row) &&
			       row_is_intact(&row, key_row(tail->key), dim);

	if (is_intact)
		code_encode_nibbles(row.floats, outline->n_coded, dim, outline->nibbles);
	bytes_wipe(row.copy, dim * sizeof(float));
	(void)priority_work(dim * sizeof(float));
	return is_intact;
}

/* A row never changes under its number, so the former outline's codes are copied. */
static int outline_read_tail(struct outline *outline, const struct outline *former,
			     struct db_txn *txn, const struct gallery_record *gallery)
{
	const size_t room = MIN(gallery->tail_rows, SEGMENT_ROWS), dim = gallery->dim;
	const int64_t until = clock_monotonic_ns() + OUTLINE_ENCODE_NS;
	struct db_each tail;
	size_t at = 0;

	outline->tail_rows = gallery->tail_rows;
	if (!room)
		return 0;
	outline->nibble_bytes = code_nibble_bytes(room, dim);
	outline->nibbles = calloc(1, outline->nibble_bytes);
	outline->coded = calloc(room, sizeof(*outline->coded));
	if (!outline->nibbles || !outline->coded)
		return BM_ENOMEM;
	tail_from(txn, gallery->set, 0, &tail);
	while (outline->n_coded < room && db_each_next(&tail)) {
		const uint64_t row = key_row(tail.key);

		if (outline->n_coded && row_generation(row) != row_generation(*outline->coded))
			break;
		while (at < former->n_coded && former->coded[at] < row)
			at++;
		if (at < former->n_coded && former->coded[at] == row) {
			code_copy_nibbles(former->nibbles, at, dim, outline->n_coded,
					  outline->nibbles);
		} else {
			outline->is_unfinished = clock_monotonic_ns() > until;
			if (outline->is_unfinished || !outline_encode(outline, &tail, dim))
				break;
		}
		outline->coded[outline->n_coded++] = row;
	}
	db_each_close(&tail);
	return txn->error;
}

static bool outline_is_current(const struct outline *outline, const struct db_txn *txn,
			       const struct gallery_record *gallery)
{
	return outline->state && !outline->is_unfinished &&
	       outline->tail_rows == gallery->tail_rows &&
	       db_is_unchanged(txn, DB_SEGMENTS, outline->set, outline->state) &&
	       db_is_unchanged(txn, DB_TAIL, outline->set, outline->state);
}

/* Returns the outline of the transaction's state: the former one, a new one, or NULL. */
static struct outline *outline_renew(struct outline *former, struct db_txn *txn)
{
	struct gallery_record gallery;
	struct outline *outline;

	if (!staged_find_set(txn, former->name, former->set, &gallery))
		return NULL;
	if (outline_is_current(former, txn, &gallery))
		return former;
	outline = outline_new(&gallery);
	if (!outline || outline_read_segments(outline, txn, &gallery) ||
	    outline_read_tail(outline, former, txn, &gallery)) {
		outline_close(outline);
		return NULL;
	}
	outline->state = db_state(txn);
	return outline;
}

/* Puts an outline, or none, in the place of the former one. */
static void outline_replace(struct gallery_store *store, struct outline *former,
			    struct outline *outline)
{
	pthread_mutex_lock(&store->lock);
	if (outline) {
		outline->next = former->next;
		outline->opened_ns = former->opened_ns;
	}
	*outline_place(store, changed_bucket(former->name), former->set) =
		outline ? outline : former->next;
	pthread_mutex_unlock(&store->lock);
	outline_close(former);
}

/* An outline that cannot be renewed is dropped, so it never keeps the codes of an erased row. */
static void outlines_keep_list(struct gallery_store *store, size_t bucket, const atomic_bool *stop)
{
	for (uint64_t set = 0; !*stop; set++) {
		struct outline *former, *outline = NULL;
		struct db_txn txn;
		bool is_used;

		/* Only this thread removes outlines, so it needs no reference. */
		pthread_mutex_lock(&store->lock);
		former = *outline_place(store, bucket, set);
		is_used = former && clock_monotonic_ns() - former->opened_ns < OUTLINE_IDLE_NS;
		pthread_mutex_unlock(&store->lock);
		if (!former)
			return;
		set = former->set;
		if (is_used && !db_begin_read(store->db, &txn)) {
			outline = outline_renew(former, &txn);
			db_abort(&txn);
		}
		if (outline && outline->is_unfinished)
			store->outlines_due[bucket] = true;
		if (outline != former)
			outline_replace(store, former, outline);
	}
	store->outlines_due[bucket] = true;
}

static int outlines_mark_due(void *ctx, const char *gallery, bool has_changed)
{
	(void)has_changed;
	((struct gallery_store *)ctx)->outlines_due[changed_bucket(gallery)] = true;
	return 0;
}

void outlines_keep(struct gallery_store *store, const atomic_bool *stop)
{
	struct changed_walk *walk = &store->outlines_walk;
	struct db_txn txn;
	int error = db_begin_read(store->db, &txn);

	if (!error)
		error = changed_visit(walk, &txn, CHANGED_IN_TURN, outlines_mark_due, store);
	db_abort(&txn);
	for (size_t i = 0; i < CHANGED_BUCKETS; i++) {
		if (atomic_exchange(&store->outlines_due[i], false) || error || walk->has_gap)
			outlines_keep_list(store, i, stop);
	}
	walk->has_gap = false;
}

void outlines_forget_all(struct gallery_store *store)
{
	for (size_t i = 0; i < CHANGED_BUCKETS; i++) {
		while (store->outlines[i])
			outline_replace(store, store->outlines[i], NULL);
	}
}
