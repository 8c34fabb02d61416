/*
 * The connection to the message broker, over STOMP 1.2: brings each request of MOSIP and takes its
 * answer.
 *
 * A request is acknowledged in one transaction with its answer, so that the broker has either both
 * or neither. What has no answer yet when the connection ends comes again.
 *
 * Thread: broker_open and broker_close from one; broker_answer from any; the functions of the
 * options are called on the connection's own thread.
 * Errors: BM_ENOMEM, BM_ECONF with the reason in the message. A broker that cannot be reached is
 * tried again for ever.
 */
#ifndef GATEWAY_MOSIP_BROKER_H
#define GATEWAY_MOSIP_BROKER_H

#include "options.h"

struct broker;

/* A request, and later its answer. */
struct broker_message {
	struct broker_message *next;
	unsigned session; /* the connection that brought it */
	char *ack;
	bool is_bytes; /* a message of bytes, not of text; so is its answer */
	char *answer;  /* from malloc */
};

struct broker_callbacks {
	/*
	 * A new message, which has its text in body until the function returns. An error ends the
	 * connection, and the message comes again.
	 */
	int (*receive)(void *ctx, const struct broker_message *message, struct bytes body);
	/* The message was answered, or its connection is gone. */
	void (*release)(void *ctx, struct broker_message *message);
	/* Messages of this connection will come again. */
	void (*lost)(void *ctx, unsigned session);
	void *ctx;
};

int broker_open(const struct mosip_options *options, const struct broker_callbacks *callbacks,
		struct broker **out, char message[256]) BM_MUST_CHECK;
/* The message belongs to the broker until it is released. */
void broker_answer(struct broker *broker, struct broker_message *message);
bool broker_is_connected(const struct broker *broker);
/* Returns once the broker has every answer, or is away. */
void broker_close(struct broker *broker);

#endif
