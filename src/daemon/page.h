/*
 * The live page and the runbook: the files of page/, the manual's pages and the charting library
 * uPlot, compiled in.
 */
#ifndef DAEMON_PAGE_H
#define DAEMON_PAGE_H

#include "watch/console/console.h"

#define PAGE_FILES 128

/* Returns the number of files, at most PAGE_FILES. */
size_t page_list(struct console_page out[PAGE_FILES]);

#endif
