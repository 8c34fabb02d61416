#include "pieces.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "damage.h"
#include "env.h"

#define PIECES_MARK UINT64_C(0xff00c1a5fe00c05a)
/* A block of a segment has at most this many bytes. */
#define PIECES_BLOCK_MAX ((size_t)32 << 10)
/* A value of fewer pieces is read from disk without a hint, which would cost a system call. */
#define PIECES_HINTED 5

struct pieces_value {
	struct pieces_value *next;
	struct pieces_stub stub;
	_Alignas(max_align_t) uint8_t data[];
};

bool pieces_find_stub(struct bytes stored, struct pieces_stub *out)
{
	if (stored.len != sizeof(*out))
		return false;
	memcpy(out, stored.data, sizeof(*out));
	return __builtin_popcountll(out->mark ^ PIECES_MARK) <= 1 &&
	       damage_correct(out, sizeof(*out), sizeof(*out));
}

bool pieces_has_tag(struct bytes key, struct bytes value)
{
	return key.len == sizeof(uint64_t) && value.len > PIECES_TAG_LEN &&
	       !memcmp(value.data, key.data + PIECES_TAG_AT, PIECES_TAG_LEN);
}

static size_t pieces_room(const struct db_txn *txn)
{
	return txn->db->page_size - PAGE_HEADER;
}

/*
 * Searches read segments in the map, and a template of 512 values needs blocks of a few pages. So
 * these stay whole while runs are easy to find. Longer values of that table belong to the layout
 * before version 12, which upkeep replaces.
 */
bool pieces_are_due(struct db_txn *txn, enum db_table table, size_t len)
{
	return len > pieces_room(txn) &&
	       (table != DB_SEGMENTS || (len <= PIECES_BLOCK_MAX && env_lacks_runs(txn)));
}

static size_t pieces_offset(const struct pieces_stub *stub, uint32_t i)
{
	return (size_t)((uint64_t)stub->len * i / stub->n);
}

static size_t pieces_len(const struct pieces_stub *stub, uint32_t i)
{
	return pieces_offset(stub, i + 1) - pieces_offset(stub, i);
}

static MDB_val pieces_key(const struct pieces_stub *stub, uint32_t i, uint8_t room[8])
{
	bytes_put_be64(room, stub->first + i);
	return (MDB_val){8, room};
}

/* It reads the last two keys, so that a wrong bit in one cannot lead to a number that is in use. */
static uint64_t pieces_next_number(struct db_txn *txn)
{
	struct tree_cursor cursor;
	MDB_val key = {0}, piece;
	uint64_t next = 0;
	int rc = 0;

	for (uint64_t back = 1; !rc && back <= 2; back++) {
		rc = back == 1 ? env_seek(txn, txn->db->pieces, &cursor, MDB_LAST, &key, &piece)
			       : env_step(txn, &cursor, MDB_PREV, &key, &piece);
		if (!rc && key.mv_size == sizeof(next) && bytes_get_be64(key.mv_data) + back > next)
			next = bytes_get_be64(key.mv_data) + back;
	}
	if (rc && rc != MDB_NOTFOUND)
		txn_fail(txn, rc, "put");
	return next;
}

static struct pieces_stub pieces_new_stub(struct db_txn *txn, size_t len)
{
	struct pieces_stub stub = {
		.mark = PIECES_MARK,
		.first = pieces_next_number(txn),
		.n = (uint32_t)((len - 1) / (pieces_room(txn) - PIECES_TAG_LEN) + 1),
		.len = (uint32_t)len};

	if (stub.len != len)
		txn_fail(txn, MDB_BAD_VALSIZE, "put");
	db_record_stamp(&stub, sizeof(stub));
	return stub;
}

static void pieces_write(struct db_txn *txn, const struct pieces_stub *stub, const uint8_t *data)
{
	for (uint32_t i = 0; i < stub->n && !txn->error; i++) {
		uint8_t room[8];
		MDB_val key = pieces_key(stub, i, room);
		MDB_val piece = {PIECES_TAG_LEN + pieces_len(stub, i), NULL};
		const int rc =
			env_put(txn, txn->db->pieces, &key, &piece, MDB_APPEND | MDB_RESERVE);

		if (rc)
			txn_fail(txn, rc, "put");
		else
			memcpy(mempcpy(piece.mv_data, room + PIECES_TAG_AT, PIECES_TAG_LEN),
			       data + pieces_offset(stub, i), pieces_len(stub, i));
	}
}

struct pieces_stub pieces_put(struct db_txn *txn, struct bytes value)
{
	const struct pieces_stub stub = pieces_new_stub(txn, value.len);

	pieces_write(txn, &stub, value.data);
	return stub;
}

static struct pieces_value *pieces_new_value(struct db_txn *txn, const struct pieces_stub *stub)
{
	struct pieces_value *value = txn->error ? NULL : malloc(sizeof(*value) + stub->len);

	if (value)
		*value = (struct pieces_value){.stub = *stub};
	else
		txn_fail(txn, ENOMEM, "pieces");
	return value;
}

/* Takes the first value off a list, and frees it. */
static void pieces_pop(struct pieces_value **list)
{
	struct pieces_value *value = *list;

	*list = value->next;
	bytes_discard(value, sizeof(*value) + value->stub.len);
}

void *pieces_reserve(struct db_txn *txn, size_t len, struct pieces_stub *out)
{
	*out = pieces_new_stub(txn, len);
	txn->top->reserved = pieces_new_value(txn, out);
	return txn->top->reserved ? txn->top->reserved->data : NULL;
}

void pieces_flush(struct db_txn *txn)
{
	if (txn->error || !txn->handle || !txn->top->reserved)
		return;
	pieces_write(txn, &txn->top->reserved->stub, txn->top->reserved->data);
	pieces_pop(&txn->top->reserved);
}

/* Returns no bytes if the piece is missing, or has a wrong length. */
static struct bytes pieces_find(struct db_txn *txn, const struct pieces_stub *stub, uint32_t i)
{
	uint8_t room[8];
	MDB_val key = pieces_key(stub, i, room), piece = {0};
	const int rc = txn->error ? MDB_NOTFOUND : env_get(txn, txn->db->pieces, &key, &piece);

	if (rc && rc != MDB_NOTFOUND)
		txn_fail(txn, rc, "get");
	if (rc || piece.mv_size != PIECES_TAG_LEN + pieces_len(stub, i))
		return (struct bytes){0};
	return (struct bytes){env_bytes(piece).data + PIECES_TAG_LEN, pieces_len(stub, i)};
}

void pieces_fetch(struct db_txn *txn, const struct pieces_stub *stub, struct db_fetch *fetch)
{
	for (uint32_t i = 0; i < stub->n; i++)
		resident_add(fetch, pieces_find(txn, stub, i));
}

/* The pieces are always read together, so the first one shows whether they are in memory. */
static void pieces_hint(struct db_txn *txn, const struct pieces_stub *stub)
{
	struct db_fetch fetch = {0};

	if (stub->n < PIECES_HINTED || db_is_resident(pieces_find(txn, stub, 0)))
		return;
	pieces_fetch(txn, stub, &fetch);
	(void)db_fetch_end(&fetch);
}

void pieces_delete(struct db_txn *txn, const struct pieces_stub *stub)
{
	/* LMDB reads the header of each page that it frees. */
	pieces_hint(txn, stub);
	for (uint32_t i = 0; i < stub->n && !txn->error; i++) {
		uint8_t room[8];
		MDB_val key = pieces_key(stub, i, room);
		const int rc = env_delete(txn, txn->db->pieces, &key);

		if (rc && rc != MDB_NOTFOUND)
			txn_fail(txn, rc, "delete");
	}
}

static void pieces_read(struct db_txn *txn, const struct pieces_stub *stub, uint8_t *out)
{
	pieces_hint(txn, stub);
	for (uint32_t i = 0; i < stub->n; i++) {
		const struct bytes piece = pieces_find(txn, stub, i);

		if (piece.len) {
			db_read_ahead(txn, piece);
			memcpy(out + pieces_offset(stub, i), piece.data, piece.len);
		} else {
			memset(out + pieces_offset(stub, i), 0, pieces_len(stub, i));
		}
	}
}

struct bytes pieces_join(struct db_txn *txn, const struct pieces_stub *stub)
{
	struct pieces_value *value = pieces_new_value(txn, stub);

	if (!value)
		return (struct bytes){0};
	value->next = txn->top->joined;
	txn->top->joined = value;
	if (txn->top->reserved && txn->top->reserved->stub.sum == stub->sum)
		memcpy(value->data, txn->top->reserved->data, stub->len);
	else
		pieces_read(txn, stub, value->data);
	return (struct bytes){value->data, stub->len};
}

/* Returns the link that points to a joined value, or the end of the list. */
static struct pieces_value **pieces_link_to(struct db_txn *txn, const void *data)
{
	struct pieces_value **link = &txn->top->joined;

	while (*link && (*link)->data != data)
		link = &(*link)->next;
	return link;
}

bool db_is_copy(struct db_txn *txn, struct bytes value)
{
	return value.len > pieces_room(txn) && *pieces_link_to(txn, value.data);
}

void db_release(struct db_txn *txn, struct bytes value)
{
	struct pieces_value **link =
		value.len > pieces_room(txn) ? pieces_link_to(txn, value.data) : NULL;

	if (link && *link)
		pieces_pop(link);
}

void db_forget(struct db_txn *txn)
{
	while (txn->top->joined)
		pieces_pop(&txn->top->joined);
}

/* A snapshot's transaction has no handle, and neither has one that has ended already. */
void pieces_end(struct db_txn *txn)
{
	if (txn->handle && txn->top->reserved)
		pieces_pop(&txn->top->reserved);
	if (txn->top == txn)
		db_forget(txn);
}
