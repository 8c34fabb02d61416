/*
 * How many processors and how much memory this process may use: of those of the machine, what its
 * affinity and the limits of its control groups leave.
 *
 * Thread: any.  Errors: what cannot be read limits nothing.
 */
#ifndef BASE_PROCESSORS_H
#define BASE_PROCESSORS_H

#include <stdint.h>

unsigned processors_count(void);
/* The limit of a control group and all above it, rounded up; UINT_MAX for none. */
unsigned processors_limit(const char *groups, const char *group);

/* The same for memory, in bytes; UINT64_MAX for no limit. */
uint64_t processors_memory(void);
uint64_t processors_memory_limit(const char *groups, const char *group);

#endif
