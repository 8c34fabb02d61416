/*
 * The references that a purpose without galleries has compared lately: the newest SURVEY_MAX, for
 * SEEN_DAYS at most. They are kept in memory alone, without any name.
 *
 * Thread: any.
 */
#ifndef SERVICE_STRICTNESS_SEEN_H
#define SERVICE_STRICTNESS_SEEN_H

#include "survey.h"

#define SEEN_DAYS 30

struct seen;

/* NULL when memory is out. */
struct seen *seen_new(const struct pack *pack);
void seen_free(struct seen *seen);

/* Keeps a face unless it has the very same. Without memory it keeps nothing. */
void seen_add(struct seen *seen, const float *template, float recognisability, int64_t now_ms);
/* Wipes the faces whose time is over. Returns how many have come or gone since the last sample. */
size_t seen_changes(struct seen *seen, int64_t now_ms);
/* The faces, oldest first, and a checksum of them. NULL when memory is out. */
struct survey_sample *seen_sample(struct seen *seen, uint64_t *sum);

#endif
