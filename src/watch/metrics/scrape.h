/*
 * One scrape of the daemon: the metrics that are looked up instead of counted. Each family of
 * scrape.yaml has a function that adds a sample, as in metric_cases(out, purpose, "open", n).
 * Samples may come in any order, because the scrape keeps each family in one piece.
 *
 * Thread: one at a time. Adding a sample takes no lock and writes only to memory.
 * Errors: scrape_close reports a sample that found no memory.
 * Owns: the text of its samples, until scrape_close.
 */
#ifndef WATCH_METRICS_SCRAPE_H
#define WATCH_METRICS_SCRAPE_H

#include <stdbool.h>

#include "metrics.h"

/* Callers create galleries, so only this many get series of their own. The rest are "other". */
#define SCRAPE_GALLERIES 256

struct scrape;

int scrape_open(struct scrape **out) BM_MUST_CHECK;
/* Writes all families, and frees the scrape. With BM_ENOMEM, it has written nothing. */
int scrape_close(struct scrape *scrape, FILE *out) BM_MUST_CHECK;

/* For the generated code. A family without labels gets at most one sample. */
void scrape_add(struct scrape *scrape, size_t family, const char *const *labels, double value);
struct scrape_family {
	struct metric metric;
	bool is_always_listed; /* with HELP and TYPE, even if it has no samples */
};
#include "scrape.gen.h"
extern const struct scrape_family scrape_families[SCRAPE_FAMILIES];

#endif
