/*
 * One picture or one face under two ids. The lookup has compared each file with the gallery. Here
 * the files are compared with each other, and get their outcome or warning before any is stored.
 */
#ifndef CLI_IMPORT_ALIKE_H
#define CLI_IMPORT_ALIKE_H

#include "plan.h"

/* A failure stops the folder's run. */
void alike_judge(const struct plan *plan, struct folder_worker *worker, struct item *items,
		 size_t n);
/* After the upload: a subject's second file of one picture shares the fate of the first. */
void alike_follow_originals(struct item *items, size_t n);

#endif
