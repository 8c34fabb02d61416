/*
 * The page's requests to the daemon. The C client blocks, so threads make the calls: several for
 * single calls and previews, and one for the lane's stream.
 *
 * Owns: a job belongs to one thread at a time. Its address moves between threads through pipes.
 */
#ifndef TOOLS_TRY_RELAY_H
#define TOOLS_TRY_RELAY_H

#include <event2/event.h>
#include <event2/http.h>
#include <pthread.h>

#include "biomatch/client.h"
#include "try.h"

#define RELAY_TIMEOUT_MS 180000

struct job {
	struct evhttp_request *http; /* main thread only */
	char path[128];
	struct evbuffer *body, *answer;
	struct arena arena;
	char reason[64]; /* of a failure; the answer is then its text */
};

struct relay_thread {
	pthread_t id;
	struct biomatch_client *client;
	struct biomatch_client *desk; /* has the officer's certificate */
	int jobs, done;               /* the pipes that it reads and writes */
	int stop;                     /* can be read once the trial ends */
};

/* relay.c; main thread */
struct relay;
/* *out has to be closed after a failure, too. */
int relay_open(const struct trial *trial, struct event_base *base,
	       struct relay **out) BM_MUST_CHECK;
/* Answers a request for [/officers]/SERVICE/METHOD, /preview or /lane/NUMBER, now or later. */
void relay_submit(struct relay *relay, struct evhttp_request *http, const char *path);
void relay_close(struct relay *relay);

/* job.c */
/* Takes the request's body. Returns NULL without memory. */
struct job *job_new(struct evhttp_request *http, const char *path);
/* Sends the answer and frees the job; main thread. */
void job_reply(struct job *job);
void job_send(int pipe, struct job *job);
/* Waits for a job. Returns NULL once the pipe is closed. */
struct job *job_receive(int pipe);
int job_unpack(struct job *job, const ProtobufCMessageDescriptor *type,
	       ProtobufCMessage **out) BM_MUST_CHECK;
void job_fail(struct job *job, const char *reason, const char *message);
/* Fails the job if there is an error, or else if status is one. status may be NULL. */
void job_conclude(struct job *job, int error, const struct biomatch_status *status);
/* Appends a message to an answer, behind its length in four bytes. */
int job_append(struct evbuffer *answer, const ProtobufCMessage *message) BM_MUST_CHECK;

/* calls.c and lane.c: the threads. The argument is a struct relay_thread. */
void *calls_serve(void *thread);
void *lane_serve(void *thread);

#endif
