/*
 * Whole daemons inside the test's process, for inside.py. They follow each other over TLS, as
 * always. The test calls their services without a socket, and gives the ticks.
 *
 * Thread: the test's.
 */
#ifndef SEEDED_INSIDE_H
#define SEEDED_INSIDE_H

#include "daemon/reload.h"

#define INSIDE_TEXT DAEMON_MESSAGE_LEN

struct inside {
	struct conf *conf;
	struct daemon *daemon;
	int log_fd;
	int hurry_fd;            /* an event here ends the pause before the next call to the peer */
	atomic_int moments_left; /* until it is killed; each commit has two. Negative for never */
	struct inside *peer;     /* during the start: the daemon that is going to call, or NULL */
};

/* The daemon that this thread works for. A new thread inherits it. */
extern _Thread_local struct inside *inside_own;

/* Returns NULL and a message if the daemon does not start. */
struct inside *inside_open(const char *config, const char *log, struct inside *peer,
			   char message[INSIDE_TEXT]);
void inside_close(struct inside *site);
void inside_tick(struct inside *site);
void inside_reload(struct inside *site, const char *config);
void inside_hurry(struct inside *site);
/* After so many moments, no commit reaches the store or is acknowledged. */
void inside_kill(struct inside *site, int moments);

/* The figures that a game asks for at each step. The whole page of metrics takes too long. */
struct inside_state {
	double changes, lag, is_connected, records_differ, largest_commit;
};
void inside_look(struct inside *site, struct inside_state *out);
bool inside_is_ready(struct inside *site);
/* Returns 0 if the page of metrics has fitted. */
int inside_metrics(struct inside *site, char *page, size_t size);
/* Returns whether the store is good. The text has the faults, or else the line of --digest. */
bool inside_fsck(struct inside *site, char text[INSIDE_TEXT]);

/* inside_call.c */
struct inside_answer {
	uint8_t *data; /* the response, or the google.rpc.Status of a failure */
	size_t len;
	enum grpc_status status;
};
struct inside_answer *inside_send(struct inside *site, const char *path, const char *uri,
				  const uint8_t *request, size_t len);
/* Returns false if the call has not ended in time. */
bool inside_await(struct inside_answer *answer, int ms);
void inside_release(struct inside_answer *answer);

#endif
