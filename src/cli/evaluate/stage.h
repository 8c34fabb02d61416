/*
 * The private daemon's temporary folder and its store. The store is a file in this process's
 * memory, so no face is left however the run ends. Each function prints why it has failed.
 */
#ifndef CLI_EVALUATE_STAGE_H
#define CLI_EVALUATE_STAGE_H

#include "cli/launch/launch.h"

struct stage {
	char folder[PATH_MAX];
	int store;
	struct launch_daemon daemon;
};

/* Makes the folder and the keys, and enters the folder. Close the stage after a failure, too. */
int stage_open(struct stage *stage) BM_MUST_CHECK;
/* Prepares an empty store and this pack for the next start. */
int stage_clear(const struct stage *stage, const char *pack) BM_MUST_CHECK;
/* Returns the processor time of the daemon and its finished pictures, or 0 if it is unknown. */
double stage_busy_ms(const struct stage *stage);
void stage_close(struct stage *stage);

#endif
