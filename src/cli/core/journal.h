/*
 * The progress of a long command, in a file of JSON lines that only its owner can read. The first
 * line names the work. A last line that a crash has cut off is dropped.
 *
 * Errors: BM_EINVAL for a file of other work, or of none; BM_EBUSY while another command has it;
 * BM_EIO with errno; BM_ENOMEM.
 */
#ifndef CLI_JOURNAL_H
#define CLI_JOURNAL_H

#include <jansson.h>
#include <stdio.h>

#include "biomatch/error.h"

/* Creates the file, or calls take for each step in an existing file. Returns take's error. */
int journal_open(const char *path, const char *work, int (*take)(void *ctx, const json_t *step),
		 void *ctx, FILE **out) BM_MUST_CHECK;
/* Returns when the step is on disk. */
int journal_add(FILE *journal, const json_t *step) BM_MUST_CHECK;

#endif
