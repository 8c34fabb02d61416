/*
 * The gateway's configuration, config/osia.yaml, where each option is explained.
 *
 * Thread: any, once open.  Errors: BM_ECONF with file, line and reason; BM_ENOMEM.
 * Owns: all texts, until options_close.
 */
#ifndef GATEWAY_OSIA_OPTIONS_H
#define GATEWAY_OSIA_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/log.h"
#include "biomatch/error.h"
#include "gateway/endpoint.h"

#define OPTIONS_MESSAGE_LEN 512
/* The service searches this many galleries at once, and copies encounters to as many. */
#define OPTIONS_MAX_GALLERIES 15

struct osia_options {
	struct {
		char *listen, *certificate, *private_key;
		char *client_ca; /* NULL for none */
		char *origins;   /* of pages that may ask; NULL for none */
		unsigned max_connections;
		uint64_t max_body; /* bytes */
		uint32_t request;  /* ms */
	} server;
	struct {
		char *jwks, *issuer, *audience;
	} token;
	struct endpoint_service service;
	struct {
		char *galleries, *other;
		bool images;
	} data;
	struct {
		char *allow; /* NULL: no callbacks */
		char *path, *key, *ca;
		unsigned attempts;
		uint32_t interval, timeout, keep; /* ms */
	} callbacks;
	struct {
		char *listen;
	} ops;
	struct {
		enum log_level level;
	} log;
	/* From data: the names one by one, and what other says. */
	char *galleries[OPTIONS_MAX_GALLERIES];
	unsigned n_galleries;
	bool ignore_other;
};

int options_open(const char *path, struct osia_options **out,
		 char message[OPTIONS_MESSAGE_LEN]) BM_MUST_CHECK;
void options_close(struct osia_options *options);

#endif
