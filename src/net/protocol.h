/*
 * A version of HTTP: it turns the bytes of a connection into events of its streams, and back.
 *
 * Thread: the loop's of the connection.
 */
#ifndef NET_PROTOCOL_H
#define NET_PROTOCOL_H

#include "stream.h"

struct protocol {
	/* Returns 0 or BM_ENOMEM. close is allowed after both. */
	int (*open)(struct streams *streams);
	/* The streams have ended before. */
	void (*close)(struct streams *streams);
	/* Consumes all bytes; never called while is_full. Returns false if the connection is
	 * broken. */
	bool (*receive)(struct streams *streams, struct bytes in, int64_t now_ns);
	/* Returns how many bytes it has written, at most LOOP_SCRATCH; -1 if it is broken. */
	ssize_t (*gather)(struct streams *streams, uint8_t *out);
	/* Announces the connection's end, and is called again once goaway_sent is set. */
	void (*drain)(struct streams *streams);
	/* Logs what the peer has sent too much of, and ends the connection. */
	void (*abuse)(struct streams *streams, const char *what);
	bool (*is_over)(const struct streams *streams);
	/* The client cannot be told to stop an upload, and may read its answer only afterwards. */
	bool finishes_uploads;
};

extern const struct protocol h1_protocol, h2_protocol;

#endif
