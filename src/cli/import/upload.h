/* Sends items on a stream, as many at a time as the service accepts, and again where that may help.
 */
#ifndef CLI_IMPORT_UPLOAD_H
#define CLI_IMPORT_UPLOAD_H

#include "item.h"

struct upload_job {
	struct item *items; /* those that have an outcome or an original, or wait, are skipped */
	size_t n;
	bool former_names; /* see item_former_encounter */
	bool skips_known;  /* the service can recognise a picture by its face */
	void (*answered)(void *ctx);
	void *ctx;
};

/* A failure that concerns all stops the folder's run. */
void upload_items(struct folder_worker *worker, const struct upload_job *job);

#endif
