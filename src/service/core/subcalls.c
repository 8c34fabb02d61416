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
	return 0;
}

void subcalls_start(struct service_call *call, uint8_t *data, size_t len)
{
	service_call_message(call, data, len);
	service_call_half_close(call);
	service_call_release(call);
}
