/*
 * Pauses between retries. They grow with each failure, and have a random part, so that clients
 * that failed together do not come back together.
 *
 * Thread: any.
 */
#ifndef BASE_BACKOFF_H
#define BASE_BACKOFF_H

#include <stdint.h>

/* Returns ms plus up to half of it, at random. */
uint32_t backoff_jitter_ms(uint32_t ms);
/* Returns first_ms, doubled for each earlier failure up to longest_ms, with that jitter. */
uint32_t backoff_ms(uint32_t first_ms, uint32_t longest_ms, unsigned earlier_failures);

#endif
