/*
 * The gateway: takes requests from the HTTPS server, checks who asks for what, and has a pool of
 * threads ask the service, each by a connection of its own.
 *
 * Thread: one at a time.
 * Errors: as http.h and token.h, with the reason in the message.
 */
#ifndef GATEWAY_OSIA_GATEWAY_H
#define GATEWAY_OSIA_GATEWAY_H

#include <stdint.h>
#include <stdio.h>

#include "options.h"

struct gateway;

/* Reads the certificates and keys as a start would. */
int gateway_check(const struct osia_options *o, char message[256]) BM_MUST_CHECK;
/* The options must outlive the gateway. */
int gateway_open(const struct osia_options *options, struct gateway **out,
		 char message[256]) BM_MUST_CHECK;
uint16_t gateway_port(const struct gateway *gateway);
/* Where /metrics is. */
uint16_t gateway_ops_port(const struct gateway *gateway);
/* Reads the certificate and the tokens' keys again. On failure the former ones stay. */
int gateway_reload(struct gateway *gateway, char message[256]) BM_MUST_CHECK;
/* Answers what was asked, and nothing more. */
void gateway_close(struct gateway *gateway);

#endif
