#include "stretch.h"

#include <stdlib.h>

#include "base/ascending.h"
#include "entry.h"

/* With its checksum and LMDB's header, a record of this many postings fills a page of 4 KiB. */
#define RECORD_POSTINGS 509
/* Only this many bytes of a text are hashed into its term. */
#define TERM_MAX 255

/* The first byte of a key. Summaries and postings add their level. */
enum { KIND_PROGRESS = 0x00, KIND_SUMMARY = 0x10, KIND_POSTINGS = 0x20 };

/* A record of postings has the last of them in its key, so that a seek finds the right record. */
struct stretch_key {
	uint8_t kind, number[8], last[8];
};

static struct bytes stretch_key(unsigned kind, struct stretch stretch, uint64_t last,
				struct stretch_key *key)
{
	key->kind = (uint8_t)(kind + stretch.level);
	bytes_put_be64(key->number, stretch.number);
	bytes_put_be64(key->last, last);
	return (struct bytes){&key->kind, sizeof(*key)};
}

uint64_t stretch_term(enum term_kind kind, struct bytes value)
{
	const struct bytes name = kind == TERM_OPERATION ? entry_method(value) : value;
	const size_t len = name.len < TERM_MAX ? name.len : TERM_MAX;
	uint8_t text[1 + TERM_MAX];

	text[0] = (uint8_t)kind;
	memcpy(text + 1, name.data, len);
	for (size_t i = 1; kind == TERM_ENDPOINT && i <= len; i++) {
		if (text[i] >= 'A' && text[i] <= 'Z')
			text[i] += 'a' - 'A';
	}
	return bytes_checksum(text, 1 + len) & ~POSTING_PART;
}

static const struct stretch_progress stretch_no_progress = {
	.shape = {AUDIT_INDEX_STRETCH, 64, 8192}};

int stretch_read_progress(struct db_txn *txn, struct stretch_progress *out)
{
	const struct audit_index_shape *shape = &out->shape;
	struct stretch_key key;
	struct bytes value;

	*out = stretch_no_progress;
	if (!db_get(txn, DB_AUDIT_INDEX, stretch_key(KIND_PROGRESS, (struct stretch){0}, 0, &key),
		    &value))
		return txn->error;
	if (db_record_check(value, sizeof(*out)))
		return BM_ECORRUPT;
	memcpy(out, value.data, sizeof(*out));
	return shape->stretch && shape->stretch <= AUDIT_INDEX_STRETCH && shape->parts >= 2 &&
			       shape->parts <= STRETCH_PARTS && shape->step
		       ? 0
		       : BM_ECORRUPT;
}

int stretch_use_progress(struct db_txn *txn, struct stretch_progress *out)
{
	if (stretch_read_progress(txn, out))
		*out = stretch_no_progress;
	return txn->error;
}

void stretch_write_progress(struct db_txn *txn, struct stretch_progress *progress)
{
	struct stretch_key key;

	db_put_record(txn, DB_AUDIT_INDEX, stretch_key(KIND_PROGRESS, (struct stretch){0}, 0, &key),
		      progress, sizeof(*progress));
}

uint64_t stretch_span(const struct audit_index_shape *shape, unsigned level)
{
	uint64_t span = shape->stretch;

	while (level--)
		span *= shape->parts;
	return span;
}

uint64_t stretch_part_span(const struct audit_index_shape *shape, unsigned level)
{
	return level ? stretch_span(shape, level - 1)
		     : (shape->stretch + STRETCH_PARTS - 1) / STRETCH_PARTS;
}

uint64_t stretch_first_whole(const struct audit_index_shape *shape, unsigned level, uint64_t first)
{
	return first > 1 ? (first - 2) / stretch_span(shape, level) + 1 : 0;
}

bool stretch_read_summary(struct db_txn *txn, struct stretch stretch, struct stretch_summary *out)
{
	struct stretch_key key;
	struct bytes value;

	if (!db_get(txn, DB_AUDIT_INDEX, stretch_key(KIND_SUMMARY, stretch, 0, &key), &value) ||
	    db_record_check(value, sizeof(*out)))
		return false;
	memcpy(out, value.data, sizeof(*out));
	return true;
}

void stretch_write_summary(struct db_txn *txn, struct stretch stretch,
			   struct stretch_summary *summary)
{
	struct stretch_key key;

	db_put_record(txn, DB_AUDIT_INDEX, stretch_key(KIND_SUMMARY, stretch, 0, &key), summary,
		      sizeof(*summary));
}

int postings_add(struct postings *postings, uint64_t posting)
{
	if (postings->n == postings->room) {
		const size_t room = postings->room ? 2 * postings->room : 4096;
		uint64_t *grown = reallocarray(postings->at, room, sizeof(*grown));

		if (!grown)
			return BM_ENOMEM;
		postings->at = grown;
		postings->room = room;
	}
	postings->at[postings->n++] = posting;
	return 0;
}

void postings_sort(struct postings *postings)
{
	size_t kept = 1;

	if (!postings->n)
		return;
	qsort(postings->at, postings->n, sizeof(*postings->at), ascending_uint64);
	for (size_t i = 1; i < postings->n; i++) {
		if (postings->at[i] != postings->at[kept - 1])
			postings->at[kept++] = postings->at[i];
	}
	postings->n = kept;
}

struct stretch_terms {
	struct postings *postings;
	uint64_t part;
	uint64_t last[TERM_KINDS]; /* neighbours often have the same term; it is added once */
};

static int stretch_add_term(struct stretch_terms *terms, enum term_kind kind, struct bytes value)
{
	const uint64_t posting = stretch_term(kind, value) | terms->part;

	if (posting == terms->last[kind])
		return 0;
	terms->last[kind] = posting;
	return postings_add(terms->postings, posting);
}

static int stretch_add_pseudonym(void *ctx, const uint8_t *pseudonym)
{
	return stretch_add_term(ctx, TERM_PSEUDONYM, (struct bytes){pseudonym, KEYS_PSEUDONYM_LEN});
}

static int stretch_add_entry(struct stretch_terms *terms, struct bytes packed,
			     struct stretch_summary *summary)
{
	struct audit_facts facts;
	const int damaged = audit_read_facts(packed, &facts);
	int error = stretch_add_term(terms, TERM_OPERATION, facts.operation);

	if (!damaged && facts.time_ms < summary->min_ms)
		summary->min_ms = facts.time_ms;
	if (!damaged && facts.time_ms > summary->max_ms)
		summary->max_ms = facts.time_ms;
	if (!error)
		error = stretch_add_term(terms, TERM_OUTCOME, facts.outcome);
	if (!error)
		error = stretch_add_term(terms, TERM_ENDPOINT, facts.endpoint);
	if (!error)
		error = entry_each_pseudonym(packed, stretch_add_pseudonym, terms);
	return error == BM_EAUDIT ? 0 : error;
}

int stretch_from_entries(struct db_txn *txn, const struct audit_index_shape *shape, uint64_t number,
			 struct postings *postings, struct stretch_summary *summary)
{
	const uint64_t first = number * shape->stretch + 1;
	struct stretch_terms terms = {.postings = postings};
	struct db_each each;
	uint8_t key[8];
	int error = 0;

	*summary = (struct stretch_summary){.min_ms = INT64_MAX, .max_ms = INT64_MIN};
	bytes_put_be64(key, first);
	db_each_open(txn, DB_AUDIT, (struct bytes){key, sizeof(key)}, 0, &each);
	while (!error && db_each_next(&each) && each.key.len == sizeof(key)) {
		const uint64_t offset = bytes_get_be64(each.key.data) - first;

		if (offset >= shape->stretch)
			break;
		terms.part = offset / stretch_part_span(shape, 0);
		error = stretch_add_entry(&terms, each.value, summary);
	}
	db_each_close(&each);
	postings_sort(postings);
	summary->postings = postings->n;
	return error ? error : txn->error;
}

void stretch_write_postings(struct db_txn *txn, struct stretch stretch,
			    const struct postings *postings)
{
	uint64_t record[1 + RECORD_POSTINGS];
	struct stretch_key key;

	for (size_t at = 0; at < postings->n; at += RECORD_POSTINGS) {
		const size_t left = postings->n - at;
		const size_t n = left < RECORD_POSTINGS ? left : RECORD_POSTINGS;

		memcpy(record + 1, postings->at + at, n * sizeof(*record));
		db_put_record(txn, DB_AUDIT_INDEX,
			      stretch_key(KIND_POSTINGS, stretch, record[n], &key), record,
			      (1 + n) * sizeof(*record));
	}
}

static uint64_t stretch_posting_at(struct bytes record, size_t offset)
{
	uint64_t posting;

	memcpy(&posting, record.data + offset, sizeof(posting));
	return posting;
}

static bool stretch_record_is_whole(const struct db_each *each)
{
	const struct bytes record = each->value;

	return each->key.len == sizeof(struct stretch_key) && record.len % sizeof(uint64_t) == 0 &&
	       !db_record_check(record, 2 * sizeof(uint64_t)) &&
	       stretch_posting_at(record, record.len - sizeof(uint64_t)) ==
		       bytes_get_be64(each->key.data + offsetof(struct stretch_key, last));
}

int stretch_each_posting(struct db_txn *txn, struct stretch stretch, uint64_t low, uint64_t high,
			 int (*take)(void *ctx, uint64_t posting), void *ctx)
{
	struct stretch_key key;
	struct db_each each;
	uint64_t posting = 0;
	int error = 0;

	db_each_open(txn, DB_AUDIT_INDEX, stretch_key(KIND_POSTINGS, stretch, low, &key),
		     offsetof(struct stretch_key, last), &each);
	while (!error && posting <= high && db_each_next(&each)) {
		if (!stretch_record_is_whole(&each))
			error = BM_ECORRUPT;
		for (size_t at = sizeof(uint64_t); !error && posting <= high && at < each.value.len;
		     at += sizeof(uint64_t)) {
			posting = stretch_posting_at(each.value, at);
			if (posting >= low && posting <= high)
				error = take(ctx, posting);
		}
	}
	db_each_close(&each);
	return error ? error : txn->error;
}

/* Deletes the first record of a kind, if it belongs to a stretch before this one. */
static bool stretch_delete_first(struct db_txn *txn, unsigned kind, struct stretch stretch)
{
	struct stretch_key key, limit;
	struct db_each each;
	bool is_due;

	stretch_key(kind, stretch, 0, &limit);
	db_each_open(txn, DB_AUDIT_INDEX, (struct bytes){&limit.kind, 1}, 1, &each);
	is_due = db_each_next(&each) && each.key.len == sizeof(key) &&
		 memcmp(each.key.data, &limit, sizeof(limit)) < 0;
	if (is_due)
		memcpy(&key, each.key.data, sizeof(key));
	db_each_close(&each);
	return is_due && db_delete(txn, DB_AUDIT_INDEX, (struct bytes){&key.kind, sizeof(key)});
}

unsigned stretch_delete_before(struct db_txn *txn, struct stretch stretch, unsigned max)
{
	unsigned n = 0;

	while (n < max && (stretch_delete_first(txn, KIND_SUMMARY, stretch) ||
			   stretch_delete_first(txn, KIND_POSTINGS, stretch)))
		n++;
	return n;
}
