#include "index.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"

static struct bytes index_context(const struct index_file *file)
{
	return (struct bytes){(const uint8_t *)&file->context, sizeof(file->context)};
}

static int index_put_chunk(void *ctx, struct bytes chunk)
{
	struct index_file *file = ctx;
	const size_t len = chunk.len + KEYS_SEAL_OVERHEAD;
	int error =
		keys_seal(file->keys, KEYS_BACKUP, index_context(file), chunk, file->sealed + 4);

	file->context.chunk++;
	bytes_put_be32(file->sealed, (uint32_t)len);
	return error ? error : file_write_part(file->fd, file->sealed, 4 + len);
}

int index_begin(struct index_writer *writer, int fd, const struct keys *keys,
		const struct index_head *head)
{
	writer->file.keys = keys;
	writer->file.fd = fd;
	memcpy(writer->file.context.id, head->place.id, LINK_ID_LEN);
	writer->out.put = index_put_chunk;
	writer->out.ctx = &writer->file;
	encode_bytes(&writer->out, head, sizeof(*head));
	return file_write_full(fd, head->place.id, LINK_ID_LEN);
}

void index_add(struct index_writer *writer, const struct full_key *key, const uint64_t *sums,
	       size_t pieces)
{
	const size_t shared = full_key_shared(&writer->last, key);

	encode_key(&writer->out, key, shared < key->len ? shared + 1 : shared);
	encode_number(&writer->out, pieces);
	encode_bytes(&writer->out, sums, pieces * sizeof(*sums));
	full_key_copy(&writer->last, key, key->len);
}

int index_end(struct index_writer *writer, const struct index_links *links)
{
	const int error = encode_end(&writer->out);

	if (error)
		return error;
	encode_key(&writer->out, &writer->last, 0);
	encode_number(&writer->out, links->has_unchecked);
	encode_number(&writer->out, links->n);
	encode_bytes(&writer->out, links->files, links->n * sizeof(*links->files));
	return encode_end(&writer->out);
}

/* The entries have an end mark, so the file never ends where a chunk is wanted. */
static int index_get_chunk(void *ctx, struct bytes *chunk)
{
	struct backup_index *index = ctx;
	struct index_file *file = &index->file;
	size_t len;
	int error;

	if (file_read_full(file->fd, file->sealed, 4))
		return BM_EBACKUP;
	len = bytes_get_be32(file->sealed);
	if (len < KEYS_SEAL_OVERHEAD || len > CODEC_CHUNK + KEYS_SEAL_OVERHEAD ||
	    file_read_full(file->fd, file->sealed, len))
		return BM_EBACKUP;
	error = keys_unseal(file->keys, KEYS_BACKUP, index_context(file),
			    (struct bytes){file->sealed, len}, index->chunk);
	file->context.chunk++;
	*chunk = (struct bytes){index->chunk, len - KEYS_SEAL_OVERHEAD};
	return error == BM_ETEMPLATE ? BM_EBACKUP : error;
}

static int index_read_head(struct backup_index *index, const struct envelope_key *recipient,
			   const char **why)
{
	*why = "is damaged, or no index of a store with this key";
	if (file_read_full(index->file.fd, index->file.context.id, LINK_ID_LEN))
		return BM_EBACKUP;
	decode_bytes(&index->in, &index->head, sizeof(index->head));
	decode_key(&index->in);
	if (index->in.error)
		return index->in.error;
	*why = "is of a chain that is encrypted for another key";
	if (index->head.recipient != envelope_key_sum(recipient))
		return BM_EBACKUP;
	*why = "is of a chain that has the most links that a chain may have";
	return index->head.place.number < BACKUP_MOST_LINKS ? 0 : BM_EBACKUP;
}

int backup_index_open(int fd, const struct keys *keys, const struct envelope_key *recipient,
		      struct backup_index **out, const char **why)
{
	struct backup_index *index = calloc(1, sizeof(*index));
	int error;

	if (!index) {
		close(fd);
		return BM_ENOMEM;
	}
	index->file.keys = keys;
	index->file.fd = fd;
	index->in.get = index_get_chunk;
	index->in.ctx = index;
	error = index_read_head(index, recipient, why);
	if (error)
		backup_index_close(index);
	else
		*out = index;
	return error;
}

const char *backup_index_name(const struct backup_index *index)
{
	return index->head.place.name;
}

void backup_index_close(struct backup_index *index)
{
	if (!index)
		return;
	close(index->file.fd);
	buffer_deinit(&index->sums);
	bytes_discard(index, sizeof(*index));
}

bool index_advance(struct backup_index *index, const struct full_key *key)
{
	struct decoder *in = &index->in;
	const size_t shared = full_key_shared(&in->key, key);

	if (in->error || !in->key.len ||
	    (shared < in->key.len &&
	     (shared == key->len || in->key.data[shared] > key->data[shared])))
		return false;
	index->pieces = decode_number(in, pieces_in(RECORD_VALUE_MAX));
	if (!in->error)
		in->error = buffer_reserve(&index->sums, index->pieces * sizeof(uint64_t));
	if (!in->error)
		decode_bytes(in, index->sums.data, index->pieces * sizeof(uint64_t));
	decode_key(in);
	return !in->error;
}

int index_read_links(struct backup_index *index, struct index_links *links)
{
	struct decoder *in = &index->in;

	while (index_advance(index, &in->key))
		continue;
	if (in->left.len) {
		links->has_unchecked = decode_number(in, 1);
		links->n = decode_number(in, BACKUP_MOST_LINKS);
		decode_bytes(in, links->files, links->n * sizeof(*links->files));
	} else {
		links->has_unchecked = true;
		links->n = 1;
		memcpy(links->files[0].name, index->head.place.name, NAME_MAX);
	}
	return in->error;
}
