/*
 * The walls around the worker, in two rings. The template enters the outer one once its
 * models are loaded, each process for a picture the inner one before the picture comes.
 */
#ifndef FACE_SANDBOX_RINGS_H
#define FACE_SANDBOX_RINGS_H

#include "biomatch/error.h"
#include "sandbox.h"

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define SANITIZED 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define SANITIZED 1
#endif
#endif
#ifndef SANITIZED
#define SANITIZED 0
#endif

/*
 * Takes away what only the template needs: forking, receiving descriptors, changing limits and
 * changing mappings, which the two processes share. Requests for memory from the system fail with
 * ENOMEM.
 */
int sandbox_close(void) BM_MUST_CHECK;

#endif
