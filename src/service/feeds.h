/*
 * The followers of this daemon's audit log, and whether their feeds have stopped.
 *
 * Thread: any.
 * Errors: none.
 * Owns: nothing; the list is a copy.
 */
#ifndef SERVICE_FEEDS_H
#define SERVICE_FEEDS_H

#include <stddef.h>
#include <stdint.h>

#include "base/certname.h"

#define SERVICE_FEEDS_MAX 32

struct service;

struct service_feed {
	char endpoint[CERTNAME_MAX];
	int64_t age_ms;    /* since it last advanced or had everything; at most since the start */
	const char *cause; /* static: why it has stopped; NULL if it runs */
};

size_t service_feeds(struct service *service, struct service_feed out[SERVICE_FEEDS_MAX]);

#endif
