/*
 * What the daemon counts about itself, told as Prometheus text (exposition
 * format 0.0.4).
 *
 * The families are in metrics.yaml. Each has a bound on its series: labels beyond it
 * are counted under "other", so that no caller can make the daemon hold, or the
 * monitoring store, without end. Labels never carry subject ids, request ids or
 * endpoint numbers.
 *
 * Every thread counts in cells of its own, so that counting takes no lock and
 * no locked instruction; reading adds the threads' cells up.
 *
 * Thread: any.
 * Errors: counting never fails; what finds no memory is not counted.
 * Owns: the threads' cells, until metrics_close, when no thread may count any more.
 */
#ifndef WATCH_METRICS_METRICS_H
#define WATCH_METRICS_METRICS_H

#include <stdint.h>
#include <stdio.h>

#include "biomatch/error.h"
#include "metrics.gen.h"

/* Labels of one family at most, and bytes of one label's value; longer ones are cut. */
#define METRICS_MAX_LABELS 4
#define METRICS_LABEL_MAX  64

struct metrics;

int metrics_open(struct metrics **out) BM_MUST_CHECK;
void metrics_close(struct metrics *metrics);

/* Counts; labels holds the family's values in its order. */
void metrics_add(struct metrics *metrics, enum metrics_id id, const char *const *labels,
		 uint64_t n);
/* Moves a level up or down, in a family of levels. */
void metrics_move(struct metrics *metrics, enum metrics_id id, const char *const *labels,
		  int64_t by);
/* Notes that it happens now, in a family of times. */
void metrics_note_time(struct metrics *metrics, enum metrics_id id, const char *const *labels);
/* Notes a duration in a family of histograms of times. */
void metrics_observe(struct metrics *metrics, enum metrics_id id, const char *const *labels,
		     int64_t ns);
/* Notes a share, 0 to 1, in a family of histograms of shares. */
void metrics_observe_share(struct metrics *metrics, enum metrics_id id, const char *const *labels,
			   double share);
/*
 * Counts trials, those of them that hit, and the hits to be expected where each
 * has this probability, in a family of proportions.
 */
void metrics_add_trials(struct metrics *metrics, enum metrics_id id, const char *const *labels,
			uint64_t trials, uint64_t hits, double probability);

/* Writes every family that has been counted; the caller checks the stream. */
void metrics_write(struct metrics *metrics, FILE *out);
void metrics_write_one(struct metrics *metrics, enum metrics_id id, FILE *out);

/* A family that is looked up at each scrape instead of counted; from a YAML table. */
struct metric {
	const char *name, *type, *help;
	const char *labels[METRICS_MAX_LABELS];
};

/* Its head, then its samples; labels holds the values in the family's order. */
void metrics_write_head(FILE *out, const struct metric *metric);
void metrics_write_sample(FILE *out, const struct metric *metric, const char *const *labels,
			  double value);
/* Both, for a family without labels. */
void metrics_write_value(FILE *out, const struct metric *metric, double value);

#endif
