/*
 * The configuration of biomatch-mosip, config/mosip.yaml, where each option is explained.
 *
 * Thread: any, once open.  Errors: BM_ECONF with file, line and reason; BM_ENOMEM.
 * Owns: all texts, until mosip_options_close.
 */
#ifndef GATEWAY_MOSIP_OPTIONS_H
#define GATEWAY_MOSIP_OPTIONS_H

#include "base/log.h"
#include "gateway/endpoint.h"

struct mosip_options {
	struct {
		char *address;
		bool tls;
		char *ca;              /* NULL for those of the system */
		char *user, *password; /* NULL for none; the second is a file */
		char *inbound, *outbound;
		unsigned prefetch;
		uint32_t heartbeat; /* ms */
	} broker;
	struct {
		char *allow;
		char *ca, *key;              /* NULL for those of the system, and for no key */
		char *login;                 /* NULL for none */
		char *app, *client, *secret; /* the last is a file */
		uint32_t timeout;            /* ms */
		uint64_t max_size;
	} datashare;
	struct endpoint_service service;
	struct {
		char *gallery;
	} data;
	struct {
		char *listen;
	} ops;
	struct {
		enum log_level level;
	} log;
};

int mosip_options_open(const char *path, struct mosip_options **out,
		       char message[ENDPOINT_MESSAGE_LEN]) BM_MUST_CHECK;
/* Reads the first line of a file with a password. BM_ECONF with the option in the message. */
int mosip_options_read_secret(const char *path, const char *option, char **out,
			      char message[256]) BM_MUST_CHECK;
void mosip_options_close(struct mosip_options *options);

#endif
