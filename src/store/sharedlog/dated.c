/*
 * What can be erased lies in the log under a key of its own, which is sealed under a dated key of
 * the nodes (keys.h). The server keeps the bytes of what it has deleted for a while, in dead rows,
 * in its WAL and in backups. Once the dated key is forgotten, nothing opens them.
 */
#include <openssl/rand.h>
#include <stdlib.h>

#include "handle.h"

void dated_add(struct sharedlog *log, struct bytes name, struct bytes sealed,
	       struct pg_array *bodies, struct pg_array *wraps)
{
	uint64_t number = log->reading->view.dated.number;
	uint8_t key[KEYS_MASTER_LEN], wrap[DATED_WRAP_LEN];
	uint8_t *body;
	int error;

	if (!number || !sealed.len) {
		pg_array_add_maybe(bodies, sealed);
		pg_array_add_null(wraps);
		return;
	}
	body = malloc(sealed.len + KEYS_SEAL_OVERHEAD);
	error = body && RAND_bytes(key, sizeof(key)) == 1 ? 0 : BM_ENOMEM;
	if (!error)
		error = keys_seal_under(key, name, sealed, body);
	if (!error)
		error = keys_seal_dated(log->options.keys, number, name,
					(struct bytes){key, sizeof(key)}, wrap);
	bodies->failed |= error != 0;
	if (!error) {
		pg_array_add(bodies, (struct bytes){body, sealed.len + KEYS_SEAL_OVERHEAD});
		pg_array_add(wraps, (struct bytes){wrap, sizeof(wrap)});
	}
	bytes_wipe(key, sizeof(key));
	free(body);
}

int dated_open(struct sharedlog *log, const PGresult *rows, int i, const struct dated_columns *at)
{
	struct bytes wrap = pg_bytes(rows, i, at->wrap), sealed = pg_bytes(rows, i, at->sealed);
	uint8_t key[KEYS_MASTER_LEN];
	int error;

	if (!wrap.len || !sealed.len)
		return 0;
	if (wrap.len != DATED_WRAP_LEN || sealed.len < KEYS_SEAL_OVERHEAD)
		return BM_ECORRUPT;
	error = keys_unseal_dated(log->options.keys, pg_int(rows, i, at->number),
				  pg_bytes(rows, i, at->name), wrap, key);
	if (!error)
		error = keys_unseal_under(key, pg_bytes(rows, i, at->name), sealed,
					  (uint8_t *)(uintptr_t)sealed.data + KEYS_SEAL_NONCE);
	bytes_wipe(key, sizeof(key));
	return error;
}

struct bytes dated_opened(const PGresult *rows, int i, const struct dated_columns *at)
{
	struct bytes sealed = pg_bytes(rows, i, at->sealed);

	if (!PQgetisnull(rows, i, at->wrap) && sealed.len >= KEYS_SEAL_OVERHEAD)
		sealed = (struct bytes){sealed.data + KEYS_SEAL_NONCE,
					sealed.len - KEYS_SEAL_OVERHEAD};
	return sealed;
}

const char *dated_fault(int error)
{
	switch (error) {
	case BM_EKEY:
		return "the log is under a dated key that this node does not have";
	case BM_ETEMPLATE:
		return "the log is under other dated keys than this node's";
	case BM_ENOMEM:
		return "out of memory for what the log holds";
	default:
		return "the log holds what no daemon has written";
	}
}
