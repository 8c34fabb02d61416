/*
 * The whole gateway: brings requests from the broker to the queue, and answers back.
 *
 * Thread: one.  Errors: BM_ECONF, BM_ENET and others with the reason in the message; BM_ENOMEM.
 */
#ifndef GATEWAY_MOSIP_BRIDGE_H
#define GATEWAY_MOSIP_BRIDGE_H

#include "options.h"

struct bridge;

int bridge_open(const struct mosip_options *options, struct bridge **out,
		char message[256]) BM_MUST_CHECK;
uint16_t bridge_ops_port(const struct bridge *bridge);
/* Ends the requests under way and sends their answers; the others stay with the broker. */
void bridge_close(struct bridge *bridge);

#endif
