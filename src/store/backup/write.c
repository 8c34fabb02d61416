/* Writes a backup by scanning the store and the previous index side by side. */
#include <openssl/rand.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "files.h"
#include "index.h"
#include "store/db/pages.h"

struct link_writer {
	struct backup_plan *plan;
	struct index_head head;
	struct encoder out;
	struct index_writer index;
	struct index_links links;
	uint64_t sum;
	XXH3_state_t *file_sum;

	/* The current record. */
	struct full_key key;
	struct bytes value;
	struct buffer sums;

	bool has_candidate; /* the last entry of the former index is neither kept nor dropped yet */
	enum step counted;  /* STEP_KEEP or STEP_DROP, still to be written */
	uint64_t count;
};

static void link_flush_count(struct link_writer *w)
{
	if (!w->count)
		return;
	encode_number(&w->out, w->counted);
	encode_number(&w->out, w->count);
	w->count = 0;
}

static void link_count(struct link_writer *w, enum step step)
{
	if (w->counted != step)
		link_flush_count(w);
	w->counted = step;
	w->count++;
}

static struct bytes link_pieces(const struct link_writer *w, size_t first, size_t end)
{
	const size_t to = end * PIECE_LEN < w->value.len ? end * PIECE_LEN : w->value.len;

	return (struct bytes){w->value.data + first * PIECE_LEN, to - first * PIECE_LEN};
}

/* A piece's checksum covers the record's key, too. */
static int link_sum_pieces(struct link_writer *w)
{
	const uint64_t seed = XXH3_64bits_withSeed(w->key.data, w->key.len, w->head.seed);
	const size_t pieces = pieces_in(w->value.len);
	int error = buffer_reserve(&w->sums, pieces * sizeof(uint64_t));

	for (size_t i = 0; !error && i < pieces; i++) {
		const struct bytes piece = link_pieces(w, i, i + 1);
		const uint64_t sum = XXH3_64bits_withSeed(piece.data, piece.len, seed);

		memcpy(w->sums.data + i * sizeof(sum), &sum, sizeof(sum));
	}
	return error;
}

static bool link_piece_is_former(const struct link_writer *w, size_t i)
{
	const size_t at = i * sizeof(uint64_t);

	return w->has_candidate && i < w->plan->former->pieces &&
	       !memcmp(w->sums.data + at, w->plan->former->sums.data + at, sizeof(uint64_t));
}

static enum run_kind link_kind_of(const struct link_writer *w, size_t i)
{
	static const uint8_t zeros[PIECE_LEN];
	const struct bytes piece = link_pieces(w, i, i + 1);

	if (link_piece_is_former(w, i))
		return RUN_FORMER;
	return memcmp(piece.data, zeros, piece.len) != 0 ? RUN_BYTES : RUN_ZEROS;
}

static void link_put_record(struct link_writer *w, enum step step)
{
	const size_t pieces = pieces_in(w->value.len);

	link_flush_count(w);
	encode_number(&w->out, step);
	encode_key(&w->out, &w->key, w->key.len);
	encode_number(&w->out, w->value.len);
	for (size_t first = 0, end; w->value.len && first < pieces; first = end) {
		const enum run_kind kind = link_kind_of(w, first);
		struct bytes run;

		for (end = first + 1; end < pieces && link_kind_of(w, end) == kind;)
			end++;
		run = link_pieces(w, first, end);
		encode_number(&w->out, (end - first) * RUN_KINDS + kind);
		if (kind == RUN_BYTES)
			encode_bytes(&w->out, run.data, run.len);
	}
}

/* A candidate that shares no piece with the record is kept: it may belong to a later record. */
static void link_compare(struct link_writer *w)
{
	struct backup_index *former = w->plan->former;
	const size_t pieces = pieces_in(w->value.len);
	size_t same = 0;

	while (former && index_advance(former, &w->key)) {
		if (w->has_candidate)
			link_count(w, STEP_DROP);
		w->has_candidate = true;
	}
	if (former && former->in.error)
		return;
	for (size_t i = 0; former && i < pieces; i++)
		same += link_piece_is_former(w, i);
	if (former && same == pieces && pieces == former->pieces)
		link_count(w, STEP_KEEP);
	else
		link_put_record(w, same ? STEP_PATCH : STEP_PUT);
	w->has_candidate = w->has_candidate && !same;
}

static int link_take_record(struct link_writer *w)
{
	const struct backup_plan *plan = w->plan;
	int error = w->value.len > RECORD_VALUE_MAX ? BM_ECORRUPT : 0;

	if (!error && (plan->keys || plan->former))
		error = link_sum_pieces(w);
	if (error)
		return error;
	w->sum = record_sum(w->sum, &w->key, w->value);
	link_compare(w);
	if (plan->keys)
		index_add(&w->index, &w->key, (const void *)w->sums.data, pieces_in(w->value.len));
	if (plan->former && plan->former->in.error)
		return plan->former->in.error;
	return w->out.error ? w->out.error : w->index.out.error;
}

static int link_take_table(struct link_writer *w, struct db_txn *txn, enum db_table table)
{
	const size_t prefix = strlen(db_table_name(table)) + 1;
	struct db_each each;
	int error = 0;

	memcpy(w->key.data, db_table_name(table), prefix);
	db_each_open_all(txn, table, &each);
	while (!error && db_each_next(&each)) {
		if (each.key.len > RECORD_KEY_MAX - prefix) {
			error = BM_ECORRUPT;
			break;
		}
		memcpy(w->key.data + prefix, each.key.data, each.key.len);
		w->key.len = prefix + each.key.len;
		w->value = each.value;
		if (!db_is_copy(txn, each.value))
			db_read_ahead(txn, each.value);
		error = link_take_record(w);
	}
	db_each_close(&each);
	return error ? error : txn->error;
}

static int link_by_name(const void *a, const void *b)
{
	return strcmp(db_table_name(*(const enum db_table *)a),
		      db_table_name(*(const enum db_table *)b));
}

static int link_take_tables(struct link_writer *w, struct db *snapshot)
{
	enum db_table tables[DB_TABLES];
	struct db_txn txn;
	int error = db_begin_read(snapshot, &txn);

	for (int i = 0; i < DB_TABLES; i++)
		tables[i] = (enum db_table)i;
	qsort(tables, DB_TABLES, sizeof(*tables), link_by_name);
	for (int i = 0; !error && i < DB_TABLES; i++)
		error = link_take_table(w, &txn, tables[i]);
	db_abort(&txn);
	return error;
}

static int link_begin(struct link_writer *w)
{
	const struct backup_plan *plan = w->plan;
	struct link_place *own = &w->head.place;
	struct link_head head = {.time_ms = clock_wall_ms()};

	if (plan->former) {
		w->head = plan->former->head;
		head.former = *own;
		own->number++;
	} else if (RAND_bytes(own->chain, LINK_ID_LEN) != 1 ||
		   RAND_bytes((uint8_t *)&w->head.seed, sizeof(w->head.seed)) != 1) {
		return BM_ENOMEM;
	}
	if (RAND_bytes(own->id, LINK_ID_LEN) != 1)
		return BM_ENOMEM;
	memset(own->name, 0, sizeof(own->name));
	snprintf(own->name, sizeof(own->name), "%s", plan->keys ? plan->name : "");
	w->head.recipient = envelope_key_sum(plan->recipient);
	memcpy(head.magic, LINK_MAGIC, sizeof(head.magic));
	head.own = *own;
	encode_bytes(&w->out, &head, sizeof(head));
	return plan->keys ? index_begin(&w->index, plan->index_fd, plan->keys, &w->head) : 0;
}

/* This comes last, because the files' checksums are at the end of the former index. */
static int link_check_former(struct link_writer *w)
{
	struct backup_plan *plan = w->plan;
	int error = index_read_links(plan->former, &w->links);

	for (size_t i = 0; !error && i < w->links.n; i++)
		error = files_check_link(plan->dir, &w->links.files[i], plan->broken);
	plan->has_unchecked_links = w->links.has_unchecked;
	return error;
}

static int link_end(struct link_writer *w, struct envelope *envelope)
{
	struct backup_file *written = &w->plan->written;
	int error;

	link_flush_count(w);
	encode_number(&w->out, STEP_END);
	encode_number(&w->out, w->sum);
	error = encode_end(&w->out);
	if (!error)
		error = envelope_end_writing(envelope);
	files_sum_end(w->file_sum, written);
	w->links.files[w->links.n++] = *written;
	return error || !w->plan->keys ? error : index_end(&w->index, &w->links);
}

static int link_put_chunk(void *envelope, struct bytes chunk)
{
	return envelope_write(envelope, chunk.data, chunk.len);
}

static int link_put_sealed(void *ctx, const void *data, size_t len)
{
	struct link_writer *w = ctx;

	(void)XXH3_128bits_update(w->file_sum, data, len);
	w->plan->written.size += len;
	return w->plan->put(w->plan->ctx, data, len);
}

static int link_write(struct link_writer *w, struct db *snapshot)
{
	struct envelope *envelope;
	int error = envelope_begin_writing(w->plan->recipient, link_put_sealed, w, &envelope);

	w->out.put = link_put_chunk;
	w->out.ctx = envelope;
	if (!error)
		error = link_begin(w);
	if (!error)
		error = link_take_tables(w, snapshot);
	if (!error && w->plan->former)
		error = link_check_former(w);
	if (!error)
		error = link_end(w, envelope);
	envelope_free(envelope);
	return error;
}

int backup_write(struct db *snapshot, struct backup_plan *plan)
{
	struct link_writer *w = calloc(1, sizeof(*w));
	int error;

	if (!w)
		return BM_ENOMEM;
	plan->has_unchecked_links = false;
	plan->written = (struct backup_file){0};
	snprintf(plan->written.name, sizeof(plan->written.name), "%s",
		 plan->name ? plan->name : "");
	w->plan = plan;
	w->file_sum = files_sum_new();
	error = w->file_sum ? link_write(w, snapshot) : BM_ENOMEM;
	/* A page may have become unreadable since the check of the snapshot. */
	if (!error && !plan->salvages && pages_report_unreadable(snapshot, NULL, NULL))
		error = BM_ECORRUPT;
	if (plan->former && plan->former->in.error)
		snprintf(plan->broken, sizeof(plan->broken), "the chain's index is damaged");
	(void)XXH3_freeState(w->file_sum);
	buffer_deinit(&w->sums);
	bytes_discard(w, sizeof(*w));
	return error;
}
