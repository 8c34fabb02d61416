/*
 * Compressed messages wait in their call's backlog until a gzip thread has decompressed them. Later
 * messages of the call wait behind them, and the call's window stays closed meanwhile.
 *
 * A connection has one message at a time with the gzip threads, so connections take turns. The
 * decompressed size is counted against the limits on memory before it is allocated.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "gzip.h"
#include "stream_call.h"

int stream_backlog_add(struct net_call *call, uint8_t *data, size_t len, bool is_compressed)
{
	const size_t limit = call->reader.max_message;
	struct backlog_item *item = malloc(sizeof(*item));

	if (!item) {
		bytes_discard(data, len);
		return BM_ENOMEM;
	}
	*item = (struct backlog_item){
		.call = call,
		.streams = call->streams,
		.home = call->loop,
		.since_ns = clock_monotonic_ns(),
		.data = data,
		.len = len,
		.is_compressed = is_compressed,
		.limit = limit,
		.room = is_compressed ? gzip_announced_size((struct bytes){data, len}, limit) : 0,
	};
	*(call->backlog ? &call->backlog_last->next : &call->backlog) = item;
	call->backlog_last = item;
	/* Empty messages need memory, too. */
	stream_count_item(item, MAX(len, sizeof(*item)));
	return stream_count_room(call) ? 0 : BM_EBUSY;
}

/* Passes the messages that are ready to the handler, and then the end of the request. */
static void stream_backlog_deliver(struct net_call *call)
{
	const struct net_handler *handler = &call->core->handler;

	while (call->backlog && !call->backlog->is_compressed) {
		struct backlog_item *item = call->backlog;

		call->backlog = item->next;
		stream_count_item(item, 0);
		if (!call->streaming) {
			call->given += item->len;
			call->streams->given += item->len;
		}
		handler->message(handler->ctx, call->state, item->data, item->len);
		free(item);
	}
	(void)stream_count_room(call); /* no more than before */
	stream_open_windows(call->streams);
	if (!call->backlog && call->half_closed)
		handler->half_close(handler->ctx, call->state);
}

/* The item is back on the connection's thread. */
static void stream_backlog_returned(struct loop_post *post)
{
	struct backlog_item *item = (void *)post;
	struct streams *streams = item->streams;

	if (streams)
		streams->inflating = NULL;
	if (atomic_load(&item->is_dropped))
		stream_free_item(item);
	else if (item->error)
		stream_refuse_message(item->call, item->error);
	else
		stream_backlog_deliver(item->call);
	if (streams)
		streams->ready(streams);
}

/* If the room is too small, the item stays compressed, and takes another turn with its true size.
 */
static int stream_backlog_inflate(struct backlog_item *item)
{
	const size_t room = item->room;
	uint8_t *plain = malloc(MAX(room, 1));
	int error;

	if (!plain)
		return BM_ENOMEM;
	error = gzip_inflate((struct bytes){item->data, item->len}, item->limit, plain, room,
			     &item->room);
	if (error || item->room > room) {
		bytes_discard(plain, room);
		return error;
	}
	bytes_discard(item->data, item->len);
	item->data = plain;
	item->len = item->room;
	item->is_compressed = false;
	return 0;
}

/* Runs on a gzip thread. */
static void stream_backlog_work(struct loop_post *post)
{
	struct backlog_item *item = (void *)post;

	if (!atomic_load(&item->is_dropped))
		item->error = stream_backlog_inflate(item);
	post->run = stream_backlog_returned;
	loop_post(item->home, post);
}

/* A large message waits while unanswered requests use up the connection's memory. */
static bool stream_backlog_has_room(const struct streams *streams, const struct backlog_item *item)
{
	const size_t unanswered = streams->given - streams->backlog_bytes;

	return item->room <= CALL_SURE_BYTES ||
	       unanswered + item->room <= streams->core->options.max_connection_bytes;
}

/* Returns the oldest message that may be decompressed now, or NULL. */
static struct backlog_item *stream_backlog_choose(const struct streams *streams)
{
	struct backlog_item *oldest = NULL;

	for (const struct net_call *call = streams->first; call; call = call->next) {
		struct backlog_item *item = call->backlog;

		if (item && stream_backlog_has_room(streams, item) &&
		    (!oldest || item->since_ns <= oldest->since_ns))
			oldest = item;
	}
	return oldest;
}

static void stream_backlog_start(struct streams *streams, struct backlog_item *item)
{
	struct net_core *core = streams->core;

	stream_count_item(item, MAX(item->counted, item->room));
	if (!stream_count_room(item->call)) {
		stream_refuse_message(item->call, BM_EBUSY);
		return;
	}
	streams->inflating = item;
	item->post.run = stream_backlog_work;
	loop_post(core->gzip[atomic_fetch_add(&core->gzip_turn, 1) % core->options.threads],
		  &item->post);
}

void streams_decompress(struct streams *streams)
{
	struct backlog_item *item;

	while (streams->backlog_bytes && !streams->inflating &&
	       (item = stream_backlog_choose(streams)))
		stream_backlog_start(streams, item);
}
