/*
 * The text of /metrics at one moment, split into samples.
 *
 * Thread: any; a reading belongs to one thread at a time.
 * Errors: BM_ENOMEM; BM_EINVAL where the text holds no sample.
 * Owns: the text that the samples point into, until reading_deinit.
 */
#ifndef WATCH_ALERTS_READING_H
#define WATCH_ALERTS_READING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "biomatch/error.h"

#define READING_LABEL_MAX 160 /* bytes of a label's value, escaped */

/* One line: "name{labels} value"; labels as written, "" for none. */
struct sample {
	const char *name, *labels;
	double value;
};

struct reading {
	char *text; /* what the samples point into */
	struct sample *samples;
	size_t n;
	int64_t at_ms;     /* wall clock, which may leap */
	int64_t uptime_ms; /* measures the time between readings */
};

/* Returns the milliseconds since the boot. Unlike the monotonic clock, they include a suspension.
 */
int64_t reading_uptime_ms(void);

/* Splits text, which is malloc'ed and becomes the reading's, also on failure. */
int reading_parse(char *text, struct reading *out) BM_MUST_CHECK;
void reading_deinit(struct reading *reading);

/*
 * The sum of a family's samples with these labels: name, value pairs that end with NULL, or NULL
 * for all samples.
 */
double reading_sum(const struct reading *reading, const char *name, const char *const *wanted);
/* The value of a label, "" where the sample does not have it. */
void reading_label(const struct sample *sample, const char *name, char out[READING_LABEL_MAX]);

#endif
