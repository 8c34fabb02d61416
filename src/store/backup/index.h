/*
 * The index of a backup: a checksum for each piece of each record, in the records' order.
 *
 * The file has a random id, then chunks: a length (4 bytes, big-endian) and what keys_seal makes of
 * the chunk, with the id and the chunk's number as its context. The chunks hold a struct index_head
 * and the entries. An entry has the shortest start of its key that sorts after the key before, the
 * number of its pieces, and their checksums. An empty key ends the entries.
 *
 * The chain's files follow, beginning in the chunk of that key: has_unchecked, their number, and a
 * struct backup_file for each. Earlier versions neither write nor read this part.
 */
#ifndef STORE_BACKUP_INDEX_H
#define STORE_BACKUP_INDEX_H

#include "codec.h"

struct index_head {
	struct link_place place;
	uint64_t recipient; /* envelope_key_sum */
	uint64_t seed;      /* seeds the checksums; secret, so nobody can craft a collision */
};

struct index_links {
	bool has_unchecked; /* the first links got no checksum when they were written */
	size_t n;
	struct backup_file files[BACKUP_MOST_LINKS + 1];
};

struct index_file {
	const struct keys *keys;
	int fd;
	struct {
		uint8_t id[LINK_ID_LEN];
		uint64_t chunk;
	} context;
	uint8_t sealed[4 + CODEC_CHUNK + KEYS_SEAL_OVERHEAD];
};

struct backup_index {
	struct index_head head;
	struct index_file file;
	struct decoder in;  /* its key is that of the next entry */
	struct buffer sums; /* the checksums of the entry that was read last */
	size_t pieces;
	uint8_t chunk[CODEC_CHUNK];
};

/*
 * Reads the next entry, unless its record sorts after the key. The last entry that is read this way
 * is the only one that can belong to that key.
 */
bool index_advance(struct backup_index *index, const struct full_key *key);
/* Skips the remaining entries. *links begins zeroed, and keeps room for one more file. */
int index_read_links(struct backup_index *index, struct index_links *links) BM_MUST_CHECK;

struct index_writer {
	struct index_file file;
	struct encoder out;
	struct full_key last;
};

int index_begin(struct index_writer *writer, int fd, const struct keys *keys,
		const struct index_head *head) BM_MUST_CHECK;
void index_add(struct index_writer *writer, const struct full_key *key, const uint64_t *sums,
	       size_t pieces);
int index_end(struct index_writer *writer, const struct index_links *links) BM_MUST_CHECK;

#endif
