/*
 * The upkeep of galleries, as background jobs. Their context is the struct gallery_store.
 * Threads, errors and ownership are as db/job.h states them.
 */
#ifndef STORE_GALLERY_MAINTAIN_H
#define STORE_GALLERY_MAINTAIN_H

#include "store/db/job.h"

/* The most urgent job is first. A row without a name ends the table. */
extern const struct job gallery_jobs[];
/* With a shared log, this job erases a deleted gallery's subjects, and the log's copies with them.
 */
extern const struct job gallery_shared_erasure_job;

#endif
