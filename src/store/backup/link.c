#include "link.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static int link_get_chunk(void *envelope, struct bytes *chunk)
{
	return envelope_read(envelope, chunk);
}

static int link_read_head(struct link *link)
{
	struct link_head *head = &link->head;
	const char *former = head->former.name;
	int error = envelope_read(link->envelope, &link->in.left);

	if (error)
		return error;
	/* LMDB's file begins with the number of its first page. */
	link->is_data_file = link->in.left.len && !link->in.left.data[0];
	if (link->is_data_file)
		return 0;
	decode_bytes(&link->in, head, sizeof(*head));
	(void)decode_require(&link->in, !memcmp(head->magic, LINK_MAGIC, sizeof(head->magic)) &&
						head->own.number <= BACKUP_MOST_LINKS &&
						!former[NAME_MAX] && !strchr(former, '/'));
	return link->in.error;
}

int link_reader_open(const char *path, const struct envelope_key *key, struct link **out)
{
	struct link *link = calloc(1, sizeof(*link));
	int error;

	*out = link;
	if (!link)
		return BM_ENOMEM;
	snprintf(link->path, sizeof(link->path), "%s", path);
	link->fd = open(path, O_RDONLY | O_CLOEXEC);
	error = link->fd < 0 ? BM_EIO : envelope_begin_reading(link->fd, key, &link->envelope);
	link->in.get = link_get_chunk;
	link->in.ctx = link->envelope;
	return error ? error : link_read_head(link);
}

void link_reader_close(struct link *link)
{
	const int before = errno;

	while (link) {
		struct link *former = link->former;

		if (link->fd >= 0)
			close(link->fd);
		envelope_free(link->envelope);
		buffer_deinit(&link->buffer);
		bytes_discard(link, sizeof(*link));
		link = former;
	}
	errno = before;
}

/* NOLINTBEGIN(misc-no-recursion): a chain has BACKUP_MOST_LINKS at most. */

/* Reads a former record that has to be there. */
static bool link_next_former(struct link *link)
{
	return decode_require(&link->in, link->former && link_reader_next(link->former));
}

static void link_read_value(struct link *link, struct bytes former)
{
	struct decoder *in = &link->in;
	const size_t len = decode_number(in, RECORD_VALUE_MAX);

	if (!in->error)
		in->error = buffer_reserve(&link->buffer, len);
	for (size_t at = 0, n; !in->error && at < len; at += n) {
		const uint64_t run = decode_number(in, (pieces_in(len - at) + 1) * RUN_KINDS - 1);
		uint8_t *to = link->buffer.data + at;

		n = run / RUN_KINDS * PIECE_LEN < len - at ? run / RUN_KINDS * PIECE_LEN : len - at;
		if (!decode_require(in, n))
			break;
		if (run % RUN_KINDS == RUN_BYTES)
			decode_bytes(in, to, n);
		else if (run % RUN_KINDS == RUN_ZEROS)
			memset(to, 0, n);
		else if (decode_require(in, run % RUN_KINDS == RUN_FORMER && at + n <= former.len))
			memcpy(to, former.data + at, n);
	}
	link->key = &in->key;
	link->value = (struct bytes){link->buffer.data, len};
}

/* The former links are read to their ends, so that all damage is found. */
static void link_read_end(struct link *link)
{
	struct decoder *in = &link->in;

	while (link->former && link_reader_next(link->former))
		continue;
	(void)decode_require(in, !link->former || link->former->has_ended);
	(void)decode_require(in, decode_number(in, UINT64_MAX) == link->sum);
	decode_end(in);
	link->has_ended = !in->error;
}

/* Returns whether the step has made a record. */
static bool link_read_step(struct link *link)
{
	struct decoder *in = &link->in;
	const enum step step = (enum step)decode_number(in, STEP_PATCH);

	if (in->error)
		return false;
	if (step == STEP_END) {
		link_read_end(link);
	} else if (step == STEP_KEEP) {
		link->to_keep = decode_number(in, UINT64_MAX);
	} else if (step == STEP_DROP) {
		for (uint64_t n = decode_number(in, UINT64_MAX); n && link_next_former(link);)
			n--;
	} else if (step == STEP_PUT || link_next_former(link)) {
		const struct bytes nothing = bytes_of_text("");

		decode_key(in);
		link_read_value(link, step == STEP_PUT ? nothing : link->former->value);
		return !in->error;
	}
	return false;
}

static bool link_keep(struct link *link)
{
	link->to_keep--;
	if (!link_next_former(link))
		return false;
	link->key = link->former->key;
	link->value = link->former->value;
	return true;
}

bool link_reader_next(struct link *link)
{
	while (!link->in.error && !link->has_ended) {
		if (link->to_keep ? link_keep(link) : link_read_step(link)) {
			link->sum = record_sum(link->sum, link->key, link->value);
			return true;
		}
	}
	return false;
}

/* NOLINTEND(misc-no-recursion) */
