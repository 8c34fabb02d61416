/*
 * The gateway's configuration. options.yaml defines and explains each option.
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
#include "options.gen.h"

#define OPTIONS_MESSAGE_LEN 512
/* The service searches this many galleries at once, and copies encounters to as many. */
#define OPTIONS_MAX_GALLERIES 15

struct osia_options {
	OSIA_OPTIONS_FIELDS;
	/* From data: the names one by one, and what other says. */
	char *galleries[OPTIONS_MAX_GALLERIES];
	unsigned n_galleries;
	bool ignore_other;
};

int options_open(const char *path, struct osia_options **out,
		 char message[OPTIONS_MESSAGE_LEN]) BM_MUST_CHECK;
void options_close(struct osia_options *options);

#endif
