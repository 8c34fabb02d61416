/*
 * The live page and the runbook: the files of page/, docs/runbook.md and the charting library
 * uPlot, compiled in.
 */
#ifndef DAEMON_PAGE_H
#define DAEMON_PAGE_H

#include "watch/console/console.h"

#define PAGE_FILES 14

void page_list(struct console_page out[PAGE_FILES]);

#endif
