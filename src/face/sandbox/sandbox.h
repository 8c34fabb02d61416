/*
 * The sandbox of processes that decode pictures.
 *
 * Thread: the only one of its process.
 * Errors: BM_EWORKER, with the step and the system's error in the message.
 */
#ifndef FACE_SANDBOX_SANDBOX_H
#define FACE_SANDBOX_SANDBOX_H

#include <stdint.h>

#include "biomatch/error.h"
#include "face/worker/faceworker.h"

/*
 * From here on the process can compute, allocate up to max_memory bytes of address space,
 * talk over the descriptors it has, receive another and fork: it cannot open, connect,
 * execute or map code, and holds no capability. Any other system call kills it.
 * Builds with a sanitizer, which needs more of the system, get the limits
 * without the filter. On failure why says which step it was, with the system's error.
 */
int sandbox_enter(uint64_t max_memory, char why[FACEWORKER_WHY_LEN]) BM_MUST_CHECK;

#endif
