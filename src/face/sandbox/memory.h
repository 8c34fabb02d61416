/*
 * The template shares its memory with the process for each picture. On some virtual machines a
 * process with page tables of its own costs more time than a picture.
 *
 * While that process lives, the template runs no code that uses memory: it holds what it needs in
 * registers. Once the process is dead, the template restores all writable memory from a read-only
 * copy and continues from there. So a process that a picture has taken over can write anywhere, and
 * no trace is left. It must not be able to change mappings, which the sandbox prevents.
 *
 * On processors other than x86-64, in builds with sanitizers, and where /proc does not describe the
 * memory, each process gets a copy of it by an ordinary fork.
 */
#ifndef FACE_SANDBOX_MEMORY_H
#define FACE_SANDBOX_MEMORY_H

#include <setjmp.h>
#include <stdint.h>
#include <sys/types.h>

#include "biomatch/error.h"
#include "face/worker/faceworker.h"

/*
 * Reserves all address space that pictures may need, up to max_memory bytes in all. Called before
 * the sandbox is entered.
 */
int memory_open(uint64_t max_memory, char why[FACEWORKER_WHY_LEN]) BM_MUST_CHECK;

/* Where the template continues after each picture. Set it before memory_keep. */
extern jmp_buf memory_start;
/* Copies the memory as it is now. Later changes last until the next picture only. */
int memory_keep(char why[FACEWORKER_WHY_LEN]) BM_MUST_CHECK;

/*
 * Starts a sibling of the caller to which socket belongs, and returns 0 in it. In the caller it
 * returns only on failure, -1 with errno. On success the caller closes socket, waits for the next
 * order on its own socket, which the daemon sends after the process is dead, and continues at
 * memory_start.
 */
pid_t memory_fork(int socket);

#endif
