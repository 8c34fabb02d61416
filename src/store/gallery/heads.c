#include "heads.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/priority.h"
#include "row.h"

#define HEADS_IDLE_NS (60 * CLOCK_NS_PER_SEC)
/* At most: enough for ten million templates. Other segments are searched without. */
#define HEADS_MAX_BYTES ((size_t)2 << 30)
/* Parts of segments that stand for all templates when the axes are found. */
#define SAMPLE_PARTS 32
#define PLACES       1024

/* What was made for one segment. Its rows are those of any segment with these numbers. */
struct heads_plane {
	struct heads_plane *next;
	uint64_t first_row, last_row;
	uint32_t rows;
	size_t len;
	_Alignas(CODE_ALIGN) uint8_t data[];
};

/* Codes of the tail's rows, in order. */
struct tail_codes {
	pthread_mutex_t lock;
	uint32_t n;
	uint32_t encoded; /* of them; the others' floats are in fresh */
	uint64_t rows[SEGMENT_ROWS], live[SEGMENT_ROWS / 64];
	struct bytes values[SEGMENT_ROWS];
	float *fresh; /* of PART_ROWS rows */
	uint8_t *signs, *nibbles, *heads;
};

struct heads {
	uint32_t set; /* of the gallery's templates */
	unsigned generation;
	atomic_uint users;      /* one of them the store */
	atomic_int_fast64_t at; /* when they were last opened */
	atomic_size_t bytes;    /* of all planes */
	pthread_mutex_t lock;   /* planes */
	struct heads_plane *planes[PLACES];
	struct tail_codes tail;
	struct code_axes axes;
};

static size_t tail_codes_len(const struct heads *heads)
{
	return code_sign_bytes(SEGMENT_ROWS, heads->axes.dim) +
	       code_nibble_bytes(SEGMENT_ROWS, heads->axes.dim) +
	       code_head_bytes(SEGMENT_ROWS, &heads->axes);
}

static void heads_free(struct heads *heads)
{
	for (size_t i = 0; i < PLACES; i++) {
		while (heads->planes[i]) {
			struct heads_plane *plane = heads->planes[i];

			heads->planes[i] = plane->next;
			bytes_wipe(plane->data, plane->len);
			free(plane);
		}
	}
	if (heads->tail.signs)
		bytes_wipe(heads->tail.signs, tail_codes_len(heads));
	if (heads->tail.fresh)
		bytes_wipe(heads->tail.fresh, PART_ROWS * heads->axes.dim * sizeof(float));
	free(heads->tail.signs);
	free(heads->tail.fresh);
	pthread_mutex_destroy(&heads->tail.lock);
	pthread_mutex_destroy(&heads->lock);
	bytes_wipe(&heads->axes, sizeof(heads->axes));
	free(heads);
}

void heads_close(struct heads *heads)
{
	if (heads && atomic_fetch_sub(&heads->users, 1) == 1)
		heads_free(heads);
}

/* Templates from all over the gallery; those of deleted rows are zero. */
static size_t heads_sample(struct db_txn *txn, const struct gallery_record *gallery, float *out)
{
	const uint64_t first = rows_first(txn, gallery), rows = gallery->next_row - first;
	struct segment segment;
	size_t n = 0;

	for (uint32_t i = 0; i < SAMPLE_PARTS; i++) {
		uint32_t parts, part, some;
		const float *floats;

		if (!segment_at_or_after(txn, gallery, first + rows * i / SAMPLE_PARTS, &segment))
			break;
		parts = (segment.head.rows + PART_ROWS - 1) / PART_ROWS;
		part = i * parts / SAMPLE_PARTS;
		some = segment.head.rows - part * PART_ROWS;
		some = some < PART_ROWS ? some : PART_ROWS;
		floats = segment_part(txn, gallery, &segment, part);
		if (!floats)
			break;
		memcpy(out + n * gallery->dim, floats, some * gallery->dim * sizeof(float));
		n += some;
	}
	return n;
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
	bytes_wipe(sample, len);
	free(sample);
	return error;
}

static void tail_restart(struct heads *heads)
{
	struct tail_codes *tail = &heads->tail;

	tail->n = tail->encoded = 0;
	memset(tail->live, 0, sizeof(tail->live));
	memset(tail->signs, 0, tail_codes_len(heads));
}

static int heads_make_tail(struct heads *heads)
{
	struct tail_codes *tail = &heads->tail;
	size_t dim = heads->axes.dim;

	tail->signs = aligned_alloc(CODE_ALIGN, tail_codes_len(heads));
	tail->fresh = malloc(PART_ROWS * dim * sizeof(float));
	if (!tail->signs || !tail->fresh)
		return BM_ENOMEM;
	tail->nibbles = tail->signs + code_sign_bytes(SEGMENT_ROWS, dim);
	tail->heads = tail->nibbles + code_nibble_bytes(SEGMENT_ROWS, dim);
	tail_restart(heads);
	return 0;
}

static struct heads *heads_make(struct db_txn *txn, const struct gallery_record *gallery)
{
	struct heads *heads = aligned_alloc(CODE_ALIGN, sizeof(*heads));

	if (!heads)
		return NULL;
	memset(heads, 0, sizeof(*heads));
	heads->set = gallery->set;
	heads->generation = row_generation(gallery->next_row);
	heads->users = 1;
	pthread_mutex_init(&heads->lock, NULL);
	pthread_mutex_init(&heads->tail.lock, NULL);
	if (heads_find_axes(heads, txn, gallery) || (heads->axes.n && heads_make_tail(heads))) {
		heads_free(heads);
		return NULL;
	}
	return heads;
}

/* Those that the store has, unless most of them are of segments that are gone. */
static struct heads *heads_kept(struct gallery_store *store, const struct gallery_record *gallery)
{
	struct heads *heads;

	pthread_mutex_lock(&store->lock);
	heads = store->heads;
	if (heads && heads->set == gallery->set &&
	    heads->generation == row_generation(gallery->next_row) &&
	    heads->bytes <= 4 * code_head_bytes(gallery->encounters + SEGMENT_ROWS, &heads->axes))
		atomic_fetch_add(&heads->users, 1);
	else
		heads = NULL;
	pthread_mutex_unlock(&store->lock);
	return heads;
}

static void heads_keep(struct gallery_store *store, struct heads *heads)
{
	struct heads *old;

	atomic_fetch_add(&heads->users, 1);
	pthread_mutex_lock(&store->lock);
	old = store->heads;
	store->heads = heads;
	pthread_mutex_unlock(&store->lock);
	heads_close(old);
}

struct heads *heads_open(struct gallery_store *store, struct db_txn *txn,
			 const struct gallery_record *gallery)
{
	struct heads *heads;

	if (row_generation(rows_first(txn, gallery)) != row_generation(gallery->next_row))
		return NULL;
	heads = heads_kept(store, gallery);
	if (!heads) {
		heads = heads_make(txn, gallery);
		if (!heads)
			return NULL;
		heads_keep(store, heads);
	}
	heads->at = clock_monotonic_ns();
	if (heads->axes.n)
		return heads;
	heads_close(heads);
	return NULL;
}

void heads_forget(struct gallery_store *store, bool all)
{
	struct heads *heads;

	pthread_mutex_lock(&store->lock);
	heads = store->heads;
	if (heads && (all || clock_monotonic_ns() - heads->at > HEADS_IDLE_NS))
		store->heads = NULL;
	else
		heads = NULL;
	pthread_mutex_unlock(&store->lock);
	heads_close(heads);
}

const struct code_axes *heads_axes(const struct heads *heads)
{
	return &heads->axes;
}

/* Under the lock. */
static struct heads_plane **heads_place(struct heads *heads, const struct segment *segment)
{
	struct heads_plane **at = &heads->planes[segment->head.last_row / SEGMENT_ROWS % PLACES];

	while (*at &&
	       ((*at)->last_row != segment->head.last_row ||
		(*at)->first_row != segment->head.first_row || (*at)->rows != segment->head.rows))
		at = &(*at)->next;
	return at;
}

static int heads_encode(const struct heads *heads, struct db_txn *txn,
			const struct gallery_record *gallery, const struct segment *segment,
			uint8_t *out)
{
	for (uint32_t first = 0; first < segment->head.rows; first += PART_ROWS) {
		uint32_t left = segment->head.rows - first;
		const float *floats = segment_part(txn, gallery, segment, first / PART_ROWS);

		if (!floats)
			return txn->error;
		code_head_encode(&heads->axes, floats, first, left < PART_ROWS ? left : PART_ROWS,
				 out);
		priority_offer();
	}
	return 0;
}

/* Of two threads that make the same plane, the second's is dropped. */
static const void *heads_add(struct heads *heads, const struct segment *segment,
			     struct heads_plane *made)
{
	struct heads_plane **at, *other;

	pthread_mutex_lock(&heads->lock);
	at = heads_place(heads, segment);
	other = *at;
	if (!other) {
		*at = made;
		heads->bytes += made->len;
	}
	pthread_mutex_unlock(&heads->lock);
	if (!other)
		return made->data;
	free(made);
	return other->data;
}

const void *heads_of_segment(struct heads *heads, struct db_txn *txn,
			     const struct gallery_record *gallery, const struct segment *segment)
{
	size_t len = code_head_bytes(segment->head.rows, &heads->axes);
	struct heads_plane *plane;

	pthread_mutex_lock(&heads->lock);
	plane = *heads_place(heads, segment);
	pthread_mutex_unlock(&heads->lock);
	if (plane)
		return plane->data;
	if (heads->bytes + len > HEADS_MAX_BYTES)
		return NULL;
	plane = aligned_alloc(CODE_ALIGN, sizeof(*plane) + len);
	if (!plane)
		return NULL;
	*plane = (struct heads_plane){.first_row = segment->head.first_row,
				      .last_row = segment->head.last_row,
				      .rows = segment->head.rows,
				      .len = len};
	if (!heads_encode(heads, txn, gallery, segment, plane->data))
		return heads_add(heads, segment, plane);
	free(plane);
	return NULL;
}

/* Makes the codes of rows that came since the last time. */
static void tail_encode(struct heads *heads)
{
	struct tail_codes *tail = &heads->tail;
	size_t n = tail->n - tail->encoded;

	code_encode(tail->fresh, tail->encoded, n, heads->axes.dim, tail->signs, tail->nibbles);
	code_head_encode(&heads->axes, tail->fresh, tail->encoded, n, tail->heads);
	tail->encoded = tail->n;
	priority_offer();
}

static int tail_append(struct heads *heads, uint64_t row, struct bytes value)
{
	struct tail_codes *tail = &heads->tail;
	size_t dim = heads->axes.dim;
	struct row parsed;
	int error = tail_row_parse(value, dim, &parsed);

	if (error)
		return error;
	memcpy(tail->fresh + (tail->n - tail->encoded) * dim, parsed.floats, dim * sizeof(float));
	tail->rows[tail->n++] = row;
	if (tail->n - tail->encoded == PART_ROWS)
		tail_encode(heads);
	return 0;
}

/*
 * Goes through the tail beside the rows that have codes. Those that are no longer in the tail stay
 * dead until there is no room for a new one, or until a row comes that belongs between them.
 */
static int tail_match(struct heads *heads, struct db_each *each, uint64_t *next_row)
{
	struct tail_codes *tail = &heads->tail;
	uint32_t at = 0;
	int error = 0;

	memset(tail->live, 0, sizeof(tail->live));
	for (; !error && db_each_next(each); at++) {
		uint64_t row = key_row(each->key);

		while (at < tail->n && tail->rows[at] < row)
			at++;
		if (at == SEGMENT_ROWS || (at < tail->n && tail->rows[at] > row)) {
			*next_row = row;
			return 0;
		}
		if (at == tail->n)
			error = tail_append(heads, row, each->value);
		tail->live[at / 64] |= UINT64_C(1) << (at % 64);
		tail->values[at] = each->value;
	}
	return error;
}

static int tail_read(struct heads *heads, struct db_txn *txn, const struct gallery_record *gallery,
		     uint64_t from, uint64_t *next_row)
{
	struct db_each each;
	int error;

	*next_row = UINT64_MAX;
	tail_from(txn, gallery->set, from, &each);
	error = tail_match(heads, &each, next_row);
	db_each_close(&each);
	if (heads->tail.encoded < heads->tail.n)
		tail_encode(heads);
	return error ? error : txn->error;
}

static bool tail_has_dead(const struct tail_codes *tail)
{
	uint32_t live = 0;

	for (size_t i = 0; i < SEGMENT_ROWS / 64; i++)
		live += (uint32_t)__builtin_popcountll(tail->live[i]);
	return live < tail->n;
}

int heads_lock_tail(struct heads *heads, struct db_txn *txn, const struct gallery_record *gallery,
		    uint64_t from, struct heads_tail *out)
{
	struct tail_codes *tail = &heads->tail;
	int error;

	pthread_mutex_lock(&tail->lock);
	error = tail_read(heads, txn, gallery, from, &out->next_row);
	if (!error && out->next_row != UINT64_MAX && tail_has_dead(tail)) {
		tail_restart(heads);
		error = tail_read(heads, txn, gallery, from, &out->next_row);
	}
	out->codes =
		(struct code_segment){tail->signs, tail->nibbles, tail->live, tail->n, tail->heads};
	out->values = tail->values;
	return error;
}

void heads_unlock_tail(struct heads *heads)
{
	pthread_mutex_unlock(&heads->tail.lock);
}
