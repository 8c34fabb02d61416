#include "stream_call.h"

#include <stdlib.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/parse.h"

bool stream_hold(struct net_call *call, size_t bytes)
{
	struct streams *streams = call->streams;
	const bool sure = call->bytes + bytes <= CALL_SURE_BYTES;
	const enum place_need need =
		call->bytes + bytes > CALL_USUAL_BYTES ? PLACE_LARGE : PLACE_USUAL;
	/* Requests that wait hold back further ones, but no answer. */
	const uint64_t moving = streams->bytes_held - streams->given;

	if (!sure && moving + bytes > call->core->options.max_connection_bytes)
		return false;
	if (!place_hold(call->core, streams->place, bytes, sure ? PLACE_SURE : need))
		return false;
	streams->bytes_held += bytes;
	call->bytes += bytes;
	return true;
}

void stream_release(struct net_call *call, size_t bytes)
{
	call->bytes -= bytes;
	call->streams->bytes_held -= bytes;
	place_release(call->core, call->streams->place, bytes);
}

int64_t stream_upload_limit(const struct net_call *call)
{
	return clock_monotonic_ns() + call->core->options.request_ms * CLOCK_NS_PER_MS;
}

void stream_wipe_text(char *text)
{
	bytes_discard(text, text ? strlen(text) : 0);
}

bool stream_header_number(struct bytes value, uint64_t max, uint64_t *out)
{
	char text[STREAM_NUMBER_MAX] = "";

	if (value.len < sizeof(text))
		memcpy(text, value.data, value.len);
	return !parse_uint(text, 0, max, out);
}

void stream_header_encoding(struct bytes value, enum stream_encoding *encoding)
{
	const bool is_gzip = stream_header_is_any_case(value, "gzip") ||
			     stream_header_is_any_case(value, "x-gzip");

	if (value.len && !stream_header_is_any_case(value, "identity"))
		*encoding =
			is_gzip && *encoding == STREAM_IDENTITY ? STREAM_GZIP : STREAM_UNSUPPORTED;
}

void stream_free_if_over(struct net_call *call)
{
	if (call->streams || (call->state && !call->finished))
		return;
	if (call->deadline)
		event_free(call->deadline);
	free(call->path);
	stream_wipe_text(call->status_message);
	stream_wipe_text(call->details);
	free(call);
}

void stream_tell_cancelled(struct net_call *call)
{
	const struct net_handler *handler = &call->core->handler;

	if (atomic_exchange(&call->cancelled, true))
		return;
	if (call->state && !call->finished)
		handler->cancel(handler->ctx, call->state);
}

void stream_count_item(struct backlog_item *item, size_t bytes)
{
	const size_t change = bytes - item->counted; /* wraps around if the item shrinks */

	item->counted = bytes;
	item->call->backlog_bytes += change;
	item->streams->backlog_bytes += change;
	item->streams->given += change;
}

void stream_free_item(struct backlog_item *item)
{
	bytes_discard(item->data, item->len);
	free(item);
}

bool stream_count_room(struct net_call *call)
{
	size_t room = call->reader.room + call->backlog_bytes + call->given;

	if (room > call->held && !stream_hold(call, room - call->held))
		return false;
	if (room < call->held)
		stream_release(call, call->held - room);
	call->held = room;
	return true;
}

/*
 * Messages that arrive share the connection's bytes with those that the handler has not
 * answered: one that finds no room for its whole length, twice while it grows, waits for its turn,
 * the client being held back by the stream's window, so that those begun can always be completed.
 * One alone always may go on.
 */
static bool stream_may_go_on(struct net_call *call)
{
	struct streams *streams = call->streams;
	size_t len = call->reader.len;

	if (call->answered || call->reserved || call->reader.prefix_len < GRPC_PREFIX)
		return true;
	if ((streams->reserved || streams->given) &&
	    streams->given + 2 * (streams->reserved + len) >
		    call->core->options.max_connection_bytes)
		return false;
	streams->reserved += len;
	call->reserved = len;
	return true;
}

void streams_check_queued(struct streams *streams, int rc)
{
	if (nghttp2_is_fatal(rc))
		streams->closing = true;
}

void stream_reset(struct net_call *call, nghttp2_error_code code)
{
	struct streams *streams = call->streams;

	streams_check_queued(streams, nghttp2_submit_rst_stream(streams->session, NGHTTP2_FLAG_NONE,
								call->id, code));
}

void stream_open_window(struct net_call *call)
{
	if (!call->streams->session || !call->owed || call->backlog || !stream_may_go_on(call))
		return;
	streams_check_queued(call->streams, nghttp2_session_consume_stream(call->streams->session,
									   call->id, call->owed));
	call->owed = 0;
}

void stream_open_windows(struct streams *streams)
{
	for (struct net_call *call = streams->first; call; call = call->next)
		stream_open_window(call);
}

void stream_give_turn(struct net_call *call)
{
	if (!call->reserved)
		return;
	call->streams->reserved -= call->reserved;
	call->reserved = 0;
	stream_open_windows(call->streams);
}

/* An item that a gzip thread has is freed when it returns. */
static void stream_drop_backlog(struct net_call *call)
{
	while (call->backlog) {
		struct backlog_item *item = call->backlog;

		call->backlog = item->next;
		stream_count_item(item, 0);
		if (item == call->streams->inflating)
			atomic_store(&item->is_dropped, true);
		else
			stream_free_item(item);
	}
	stream_open_windows(call->streams);
}

void stream_drop_message(struct net_call *call)
{
	if (!call->streams)
		return;
	grpc_reader_deinit(&call->reader);
	if (call->backlog)
		stream_drop_backlog(call);
	(void)stream_count_room(call); /* less than before */
	stream_give_turn(call);
}

void stream_leave_given(struct net_call *call)
{
	if (!call->given)
		return;
	place_keep(call->core, call->place);
	call->streams->bytes_held -= call->given;
	call->streams->given -= call->given;
	stream_open_windows(call->streams);
}

void stream_drop_given(struct net_call *call)
{
	size_t given = call->given;

	if (!given)
		return;
	call->given = 0;
	if (call->streams) {
		call->streams->given -= given;
		(void)stream_count_room(call);
		stream_open_windows(call->streams);
	} else {
		place_release(call->core, call->place, given);
		place_leave(call->core, call->place);
	}
}
