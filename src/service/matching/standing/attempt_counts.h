/*
 * Attempts on a subject that did not end in a match, counted under a name
 * over a window. What answers without limit can be climbed: docs/decisions.md#attempts.
 *
 * Kept in memory of a fixed size, and forgotten when the daemon ends, but for those that other
 * daemons count, too. Where there is
 * no room for another count, the smallest of those that compete for its place is
 * taken over and goes on from there: a count may be too high, never too low.
 *
 * Calls with the same `request` share one attempt. A request has a place of its own, which counts
 * its calls under way, and notes that one of them has failed. With NULL, a call shares nothing.
 *
 * Thread: any.  Errors: BM_ENOMEM.
 */
#ifndef SERVICE_STANDING_ATTEMPT_COUNTS_H
#define SERVICE_STANDING_ATTEMPT_COUNTS_H

#include <stdbool.h>
#include <stdint.h>

#include "biomatch/error.h"
#include "store/keys/keys.h"

struct attempt_counts;

int attempt_counts_open(struct attempt_counts **out) BM_MUST_CHECK;
void attempt_counts_close(struct attempt_counts *attempts);

/*
 * Takes one of limit attempts under this name. 0, or the milliseconds until the
 * window ends, in which case none was taken. now_ns is monotonic.
 */
uint32_t attempt_counts_take(struct attempt_counts *attempts,
			     const uint8_t name[KEYS_PSEUDONYM_LEN], const uint8_t *request,
			     unsigned limit, uint64_t window_ms, int64_t now_ns);
/* Returns how many attempts have failed or are under way. */
unsigned attempt_counts_get(struct attempt_counts *attempts,
			    const uint8_t name[KEYS_PSEUDONYM_LEN]);
/* Returns whether an attempt under this name, or of this request, has failed in its window. */
bool attempt_counts_is_kept(struct attempt_counts *attempts, const uint8_t name[KEYS_PSEUDONYM_LEN],
			    int64_t now_ns);
/*
 * Returns an attempt that revealed nothing about the subject, once no call of its request needs it.
 */
void attempt_counts_return(struct attempt_counts *attempts, const uint8_t name[KEYS_PSEUDONYM_LEN],
			   const uint8_t *request);
/*
 * The attempt has failed and stays, for every daemon to count. The end of its window, or 0 where
 * the name has lost its place meanwhile, or the request is counted already.
 */
int64_t attempt_counts_keep(struct attempt_counts *attempts, const uint8_t name[KEYS_PSEUDONYM_LEN],
			    const uint8_t *request);
/* Forgets them: it was the subject. True where other daemons count some of them, too. */
bool attempt_counts_clear(struct attempt_counts *attempts, const uint8_t name[KEYS_PSEUDONYM_LEN]);
/* What all daemons have kept together, and when their window ends. */
void attempt_counts_set_shared(struct attempt_counts *attempts,
			       const uint8_t name[KEYS_PSEUDONYM_LEN], unsigned n, int64_t ends_ns,
			       int64_t now_ns);

#endif
