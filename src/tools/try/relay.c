#include "relay.h"

#include <fcntl.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* The first thread has the lane. */
#define RELAY_THREADS  6
#define RELAY_MAX_JOBS 64

struct relay {
	int calls[2], frames[2], done[2], stop;
	struct event *on_done;
	struct relay_thread threads[RELAY_THREADS];
	size_t n_threads, n_jobs;
};

static int relay_connect_as(const struct trial *trial, const char *certificate, const char *key,
			    struct biomatch_client **out)
{
	struct biomatch_options options = biomatchd_client_options(&trial->daemon);
	char message[BIOMATCH_MESSAGE_MAX];

	options.certificate = certificate;
	options.private_key = key;
	if (biomatch_client_open(&options, out, message))
		return launch_fail("the keys in %s cannot be used: %s", trial->folder, message);
	return 0;
}

static void relay_on_done(evutil_socket_t fd, short events, void *ctx)
{
	struct job *job = job_receive(fd);
	struct relay *relay = ctx;

	(void)events;
	relay->n_jobs--;
	if (job)
		job_reply(job);
}

static int relay_add_thread(struct relay *relay, const struct trial *trial, void *(*serve)(void *),
			    int jobs)
{
	struct relay_thread *thread = &relay->threads[relay->n_threads];
	int error;

	*thread = (struct relay_thread){.jobs = jobs, .done = relay->done[1], .stop = relay->stop};
	error = relay_connect_as(trial, "lane.pem", "lane.key", &thread->client)
			?: relay_connect_as(trial, "desk.pem", "desk.key", &thread->desk);
	if (error)
		return error;
	biomatch_client_set_wake(thread->client, relay->stop);
	biomatch_client_set_wake(thread->desk, relay->stop);
	error = pthread_create(&thread->id, NULL, serve, thread);
	if (error)
		return launch_fail("a thread cannot be started: %s", strerror(error));
	relay->n_threads++;
	return 0;
}

int relay_open(const struct trial *trial, struct event_base *base, struct relay **out)
{
	struct relay *relay = malloc(sizeof(*relay));
	int error;

	*out = relay;
	if (!relay)
		return launch_fail("out of memory");
	*relay = (struct relay){.calls = {-1, -1}, .frames = {-1, -1}, .done = {-1, -1}};
	relay->stop = eventfd(0, EFD_CLOEXEC);
	if (relay->stop < 0 || pipe2(relay->calls, O_CLOEXEC) || pipe2(relay->frames, O_CLOEXEC) ||
	    pipe2(relay->done, O_CLOEXEC))
		return launch_fail("a pipe cannot be made: %m");
	relay->on_done =
		event_new(base, relay->done[0], EV_READ | EV_PERSIST, relay_on_done, relay);
	if (!relay->on_done || event_add(relay->on_done, NULL))
		return launch_fail("out of memory");
	error = relay_add_thread(relay, trial, lane_serve, relay->frames[0]);
	while (!error && relay->n_threads < RELAY_THREADS)
		error = relay_add_thread(relay, trial, calls_serve, relay->calls[0]);
	return error;
}

void relay_submit(struct relay *relay, struct evhttp_request *http, const char *path)
{
	struct job *job = relay->n_jobs < RELAY_MAX_JOBS ? job_new(http, path) : NULL;

	if (!job) {
		evhttp_send_reply(http, HTTP_SERVUNAVAIL, NULL, NULL);
		return;
	}
	relay->n_jobs++;
	job_send(strncmp(path, "/lane/", strlen("/lane/")) ? relay->calls[1] : relay->frames[1],
		 job);
}

void relay_close(struct relay *relay)
{
	if (!relay)
		return;
	if (relay->n_threads && eventfd_write(relay->stop, 1))
		launch_say("Waiting for the open calls ...");
	close(relay->calls[1]);
	close(relay->frames[1]);
	for (size_t i = 0; i < relay->n_threads; i++)
		pthread_join(relay->threads[i].id, NULL);
	for (size_t i = 0; i < RELAY_THREADS; i++) {
		biomatch_client_close(relay->threads[i].desk);
		biomatch_client_close(relay->threads[i].client);
	}
	while (relay->n_jobs)
		relay_on_done(relay->done[0], EV_READ, relay);
	if (relay->on_done)
		event_free(relay->on_done);
	close(relay->calls[0]);
	close(relay->frames[0]);
	close(relay->done[0]);
	close(relay->done[1]);
	close(relay->stop);
	free(relay);
}
