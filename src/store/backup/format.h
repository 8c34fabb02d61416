/*
 * What a backup holds inside its envelope: a struct link_head, then steps. The steps turn the
 * records of the former link, in order, into those of this one. A whole backup starts from none.
 *
 * A record's key is the name of its table, a NUL, and its key there. Its value is cut into pieces
 * of PIECE_LEN bytes, so that a small change of a long value costs little. Numbers are LEB128.
 *
 *   STEP_KEEP   n            the next n former records stay
 *   STEP_DROP   n            the next n former records are gone
 *   STEP_PUT    key, value   a new record
 *   STEP_PATCH  key, value   a record in place of the next former one
 *   STEP_END    sum          the other former records are gone; record_sum of all that are there
 *
 *   key         the number of bytes shared with the last key of a step, the number of others, those
 *   value       its length, then runs until that is reached: 4 x pieces + enum run_kind, and bytes
 */
#ifndef STORE_BACKUP_FORMAT_H
#define STORE_BACKUP_FORMAT_H

#include <limits.h>
#include <xxhash.h>

#include "backup.h"

#define LINK_MAGIC  "biomatch-link-1\n"
#define LINK_ID_LEN 16
#define PIECE_LEN   256
/* Room for a table's name and LMDB's longest key. */
#define RECORD_KEY_MAX   576
#define RECORD_VALUE_MAX ((size_t)1 << 28)

enum step { STEP_END, STEP_KEEP, STEP_DROP, STEP_PUT, STEP_PATCH };
enum run_kind { RUN_BYTES, RUN_ZEROS, RUN_FORMER, RUN_KINDS = 4 };

/* Identifies a backup within its chain. The ids are random. */
struct link_place {
	uint8_t chain[LINK_ID_LEN], id[LINK_ID_LEN];
	uint64_t number; /* 0 for a whole backup */
	char name[NAME_MAX + 1];
};

struct link_head {
	char magic[sizeof(LINK_MAGIC) - 1];
	struct link_place own, former;
	int64_t time_ms;        /* 0 in earlier versions */
	uint8_t reserved[3480]; /* zeros, for later versions */
};

_Static_assert(sizeof(struct link_head) == 4096, "no padding in stored structs");

struct full_key {
	uint8_t data[RECORD_KEY_MAX];
	size_t len;
};

static inline size_t full_key_shared(const struct full_key *a, const struct full_key *b)
{
	size_t n = 0;

	while (n < a->len && n < b->len && a->data[n] == b->data[n])
		n++;
	return n;
}

static inline void full_key_copy(struct full_key *to, const struct full_key *from, size_t len)
{
	memcpy(to->data, from->data, len);
	to->len = len;
}

/* An empty value has one piece, too. */
static inline size_t pieces_in(size_t len)
{
	return len ? (len + PIECE_LEN - 1) / PIECE_LEN : 1;
}

/* Adds a record to the checksum of those before it. */
static inline uint64_t record_sum(uint64_t sum, const struct full_key *key, struct bytes value)
{
	return XXH3_64bits_withSeed(value.data, value.len,
				    XXH3_64bits_withSeed(key->data, key->len, sum));
}

#endif
