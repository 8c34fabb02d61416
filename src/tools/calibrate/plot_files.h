/* A chart as files, for calibrations and benchmarks. cairo draws the PNG. */
#ifndef CALIBRATE_PLOT_FILES_H
#define CALIBRATE_PLOT_FILES_H

#include "match/accuracy/plot.h"

/* Writes STEM.svg and STEM.png. Returns NULL, or why one of them cannot be written. */
const char *plot_files_write(const char *stem, struct plot plot);

#endif
