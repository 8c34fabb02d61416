/* Stops a stream of requests. Its last call then ends it (subcalls.c). */
#include "subcalls.h"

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

/*
 * A request of the stream has failed. If the daemon answers nothing from its galleries, the stream
 * ends, too, so that its client asks another daemon.
 */
void subcalls_note_failure(struct service_call *stream, int error)
{
	/* The stream was opened to a leader, which has become a standby since. */
	if ((error == BM_EFOLLOWER || error == BM_ESTALE) &&
	    stream->client.opened_ns < atomic_load(&stream->service->yielded_ns))
		error = BM_ESUPERSEDED;
	if (error == BM_ESUPERSEDED || error == BM_EWENTBACK || error == BM_ESTALE ||
	    error == BM_ELOGSTALE || error == BM_ELOGDIVERGED)
		subcalls_stop(stream, error);
}
