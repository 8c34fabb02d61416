/*
 * Who goes first where threads share a processor. Threads that do a little for every
 * call are prompt; those that compute for long, or for peers that nobody knows yet,
 * stand behind them. Both are requests: no right is needed, and where the system
 * does not grant one (sched_setattr's slice needs Linux 6.12), all stay equal.
 *
 * Thread: each for itself.
 */
#ifndef BASE_PRIORITY_H
#define BASE_PRIORITY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "biomatch/error.h"

/*
 * Asks for slices of 0.3 ms: the scheduler lets who wants little
 * interrupt who has a longer slice. Processes that the thread starts do not inherit it.
 */
void priority_prompt(void);
/* A third of a prompt thread's share where both want the processor. For good. */
void priority_behind(void);
/*
 * Lets who waits have the processor, for those that compute without a system call: a
 * kernel that preempts lazily (Linux 6.13) chooses anew when it is entered, else at its
 * next tick, 4 ms away. Costs about a microsecond where nobody waits. A thread that had to wait
 * computes for as long before it offers again.
 */
void priority_offer(void);
/* Counts a record in a loop over many. After every 32 KiB or so it offers, and returns true. */
bool priority_work(size_t len);
/* Marks this thread permanently as background work, which yields after priority_claim. */
void priority_defer(void);
/*
 * Until this monotonic time, threads that defer sleep in priority_offer, and so compute for
 * about a hundredth of the time. Any thread.
 */
void priority_claim(int64_t until_ns);
/* For background work on a thread that must not sleep. */
bool priority_is_claimed(void);
/*
 * Offers every half a millisecond, by SIGALRM, while on: for a process that computes in code
 * of others. The first call sets the signal up. A process with one thread.
 */
int priority_offer_always(bool on) BM_MUST_CHECK;
/*
 * Makes those offers without the signal, whose timer takes a tenth of a virtual machine's time.
 * Long loops of our own call it. The alarm is silent while they do, and returns within 5 ms of the
 * last call. It does nothing unless priority_offer_always is on.
 */
void priority_poll(void);

#endif
