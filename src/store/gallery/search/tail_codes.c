#include "tail_codes.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/priority.h"
#include "store/gallery/segments/row.h"

#define TAIL_IDLE_NS (60 * CLOCK_NS_PER_SEC)
/* Rows that are encoded at once. */
#define FRESH_ROWS 64

/* Codes of the tail's rows, in order. */
struct tail_codes {
	int64_t at; /* when they were last used */
	uint32_t n;
	uint32_t encoded; /* of them; the others' floats are in fresh */
	uint64_t rows[SEGMENT_ROWS], live[SEGMENT_ROWS / 64];
	struct bytes values[SEGMENT_ROWS];
	float *fresh; /* room for FRESH_ROWS rows */
	uint8_t *signs, *nibbles, *heads;
};

static size_t tail_codes_len(const struct heads *heads)
{
	return code_sign_bytes(SEGMENT_ROWS, heads->axes.dim) +
	       code_nibble_bytes(SEGMENT_ROWS, heads->axes.dim) +
	       code_head_bytes(SEGMENT_ROWS, heads->axes.n);
}

static void tail_free(struct heads *heads)
{
	struct tail_codes *tail = heads->tail;

	if (tail->signs)
		bytes_wipe(tail->signs, tail_codes_len(heads));
	if (tail->fresh)
		bytes_wipe(tail->fresh, FRESH_ROWS * heads->axes.dim * sizeof(float));
	free(tail->signs);
	free(tail->fresh);
	free(tail);
	heads->tail = NULL;
}

void tail_codes_forget(struct heads *heads, bool at_once)
{
	pthread_mutex_lock(&heads->tail_lock);
	if (heads->tail && (at_once || clock_monotonic_ns() - heads->tail->at > TAIL_IDLE_NS))
		tail_free(heads);
	pthread_mutex_unlock(&heads->tail_lock);
}

static void tail_restart(struct heads *heads)
{
	struct tail_codes *tail = heads->tail;

	tail->n = tail->encoded = 0;
	memset(tail->live, 0, sizeof(tail->live));
	memset(tail->signs, 0, tail_codes_len(heads));
}

static int tail_make(struct heads *heads)
{
	struct tail_codes *tail = heads->tail = malloc(sizeof(*tail));
	size_t dim = heads->axes.dim;

	if (!tail)
		return BM_ENOMEM;
	tail->signs = aligned_alloc(CODE_ALIGN, tail_codes_len(heads));
	tail->fresh = malloc(FRESH_ROWS * dim * sizeof(float));
	if (!tail->signs || !tail->fresh) {
		tail_free(heads);
		return BM_ENOMEM;
	}
	tail->nibbles = tail->signs + code_sign_bytes(SEGMENT_ROWS, dim);
	tail->heads = tail->nibbles + code_nibble_bytes(SEGMENT_ROWS, dim);
	tail_restart(heads);
	return 0;
}

/* Makes the codes of rows that came since the last time. */
static void tail_encode(struct heads *heads)
{
	struct tail_codes *tail = heads->tail;
	size_t n = tail->n - tail->encoded;

	code_encode(tail->fresh, tail->encoded, n, heads->axes.dim, tail->signs, tail->nibbles);
	code_head_encode(&heads->axes, tail->fresh, tail->encoded, n, tail->heads);
	tail->encoded = tail->n;
	priority_offer();
}

/* Returns false for a damaged row, whose codes could hide it. */
static bool tail_append(struct heads *heads, uint64_t row, struct bytes value)
{
	struct tail_codes *tail = heads->tail;
	size_t dim = heads->axes.dim;
	struct row parsed;

	if (tail_row_parse(value, dim, &parsed) || !row_is_intact(&parsed, row, dim))
		return false;
	memcpy(tail->fresh + (tail->n - tail->encoded) * dim, parsed.floats, dim * sizeof(float));
	tail->rows[tail->n++] = row;
	if (tail->n - tail->encoded == FRESH_ROWS)
		tail_encode(heads);
	return true;
}

/*
 * Goes through the tail beside the rows that have codes. Those that are no longer in the tail stay
 * dead until there is no room for a new one, or until a row comes that belongs between them.
 */
static void tail_match(struct heads *heads, struct db_each *each, uint64_t *next_row)
{
	struct tail_codes *tail = heads->tail;
	uint32_t at = 0;

	memset(tail->live, 0, sizeof(tail->live));
	for (; db_each_next(each); at++) {
		uint64_t row = key_row(each->key);

		while (at < tail->n && tail->rows[at] < row)
			at++;
		if (at == SEGMENT_ROWS || (at < tail->n && tail->rows[at] > row) ||
		    (at == tail->n && !tail_append(heads, row, each->value))) {
			*next_row = row;
			return;
		}
		tail->live[at / 64] |= UINT64_C(1) << (at % 64);
		tail->values[at] = each->value;
	}
}

static int tail_read(struct heads *heads, struct db_txn *txn, const struct gallery_record *gallery,
		     uint64_t from, uint64_t *next_row)
{
	struct db_each each;

	*next_row = UINT64_MAX;
	tail_from(txn, gallery->set, from, &each);
	tail_match(heads, &each, next_row);
	db_each_close(&each);
	if (heads->tail->encoded < heads->tail->n)
		tail_encode(heads);
	return txn->error;
}

static bool tail_has_dead(const struct tail_codes *tail)
{
	uint32_t live = 0;

	for (size_t i = 0; i < SEGMENT_ROWS / 64; i++)
		live += (uint32_t)__builtin_popcountll(tail->live[i]);
	return live < tail->n;
}

int tail_codes_lock(struct heads *heads, struct db_txn *txn, const struct gallery_record *gallery,
		    uint64_t from, struct tail_segment *out)
{
	struct tail_codes *tail;
	int error;

	pthread_mutex_lock(&heads->tail_lock);
	if (!heads->tail && tail_make(heads))
		return BM_ENOMEM;
	tail = heads->tail;
	tail->at = clock_monotonic_ns();
	error = tail_read(heads, txn, gallery, from, &out->next_row);
	if (!error && out->next_row != UINT64_MAX && tail_has_dead(tail)) {
		tail_restart(heads);
		error = tail_read(heads, txn, gallery, from, &out->next_row);
	}
	out->codes = (struct code_segment){tail->signs, tail->nibbles, tail->live,
					   tail->n,     tail->heads,   NULL};
	out->rows = tail->rows;
	out->values = tail->values;
	return error;
}

void tail_codes_unlock(struct heads *heads)
{
	pthread_mutex_unlock(&heads->tail_lock);
}
