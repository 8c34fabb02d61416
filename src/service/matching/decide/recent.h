/*
 * What was seen lately, under keys of 64 bits: who brought it first, when, and how often.
 *
 * Kept in memory of a fixed size, and forgotten when the daemon ends. A new key without room
 * replaces the one of its set that has not been looked up for the longest time.
 *
 * Thread: any.  Errors: BM_ENOMEM.
 */
#ifndef SERVICE_DECIDE_RECENT_H
#define SERVICE_DECIDE_RECENT_H

#include <stdbool.h>
#include <stdint.h>

#include "biomatch/error.h"

/* In 32 MiB, which a daemon touches only as it fills them. */
#define RECENT_KEYS (1u << 20)

struct recent;

struct recent_entry {
	uint32_t tag; /* of the first time */
	uint32_t times;
	int64_t first_ns;
};

int recent_open(struct recent **out) BM_MUST_CHECK;
void recent_close(struct recent *recent);

/* Counts a key once more, and returns its entry. Keys must be evenly spread. */
struct recent_entry recent_add(struct recent *recent, uint64_t key, uint32_t tag, int64_t now_ns);
/* Returns the entry of a key; its times are 0 if there is none. */
struct recent_entry recent_find(struct recent *recent, uint64_t key);

#endif
