#include "subcalls.h"

#include <stdlib.h>

#include "ending.h"

bool subcalls_hold(struct service_call *stream)
{
	bool open;

	pthread_mutex_lock(&stream->service->lock);
	open = !stream->subcalls.stopped;
	stream->subcalls.holds += open;
	pthread_mutex_unlock(&stream->service->lock);
	return open;
}

void subcalls_hold_again(struct service_call *stream)
{
	pthread_mutex_lock(&stream->service->lock);
	stream->subcalls.holds++;
	pthread_mutex_unlock(&stream->service->lock);
}

void subcalls_stop(struct service_call *stream, int error)
{
	pthread_mutex_lock(&stream->service->lock);
	stream->subcalls.stopped = true;
	if (!stream->subcalls.error)
		stream->subcalls.error = error;
	pthread_mutex_unlock(&stream->service->lock);
}

bool subcalls_are_stopped(struct service_call *stream)
{
	bool stopped;

	pthread_mutex_lock(&stream->service->lock);
	stopped = stream->subcalls.stopped;
	pthread_mutex_unlock(&stream->service->lock);
	return stopped;
}

void subcalls_release(struct service_call *stream)
{
	bool over;

	pthread_mutex_lock(&stream->service->lock);
	over = !--stream->subcalls.holds && stream->subcalls.stopped;
	if (over)
		call_unlist(stream);
	pthread_mutex_unlock(&stream->service->lock);
	if (over)
		call_end(stream, stream->subcalls.error);
}

/*
 * A request of the stream has failed. If the daemon answers nothing from its galleries, the stream
 * ends, too, so that its client asks another daemon.
 */
static void subcalls_note_failure(struct service_call *stream, int error)
{
	/* The stream was opened to a leader, which has become a standby since. */
	if ((error == BM_EFOLLOWER || error == BM_ESTALE) &&
	    stream->client.opened_ns < atomic_load(&stream->service->yielded_ns))
		error = BM_ESUPERSEDED;
	if (error == BM_ESUPERSEDED || error == BM_EWENTBACK || error == BM_ESTALE ||
	    error == BM_ELOGSTALE || error == BM_ELOGDIVERGED)
		subcalls_stop(stream, error);
}

int subcalls_open(struct service_call *stream, const struct rpc *rpc,
		  const struct service_sink *sink, struct service_call **out)
{
	const struct service_peer peer = {.uri = stream->client.uri,
					  .person = stream->client.person,
					  .title = stream->client.title,
					  .serial = stream->client.serial,
					  .staff_id = stream->client.staff_id,
					  .impersonal = stream->client.impersonal,
					  .traceparent = stream->client.traceparent,
					  .deadline_ns = stream->client.deadline_ns};
	int error = stream->service->open_call(stream->service, rpc, &peer, sink, out);

	if (error)
		return error;
	(*out)->stream = stream;
	(*out)->note_failure = subcalls_note_failure;
	return 0;
}

void subcalls_start(struct service_call *call, uint8_t *data, size_t len)
{
	service_call_message(call, data, len);
	service_call_half_close(call);
	service_call_release(call);
}
