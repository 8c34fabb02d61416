/*
 * The upkeep of galleries, as background jobs. Their context is the struct gallery_store.
 * Threads, errors and ownership are as db/job.h states them.
 */
#ifndef STORE_GALLERY_MAINTAIN_H
#define STORE_GALLERY_MAINTAIN_H

#include "store/db/job.h"

/* The most urgent job is first. A row without a name ends the table. */
extern const struct job gallery_jobs[];

#endif
