/* The DET chart of a calibration, as files. */
#include <limits.h>
#include <string.h>

#include "calibrate.h"
#include "match/accuracy/det.h"
#include "plot_files.h"

int figure_write(const char *dir, const struct pack *pack, const struct accuracy *a)
{
	char path[PATH_MAX], title[256];
	struct det_curve curve = {.n = a->n_points};
	const struct det det = {title, &curve, 1};
	const char *why;

	memcpy(curve.points, a->points, sizeof(curve.points));
	snprintf(title, sizeof(title), "%s: %llu mates, %llu non-mates", pack->model,
		 (unsigned long long)a->mates, (unsigned long long)a->non_mates);
	snprintf(path, sizeof(path), "%s/det", dir);
	why = plot_files_write(path, det_plot(&det));
	return why ? complain(BM_EIO, "%s.svg or .png cannot be written: %s", path, why) : 0;
}
