#include "scrape.h"

#include <stdlib.h>

#include "base/memstream.h"

struct scrape {
	struct scrape_samples {
		FILE *stream; /* NULL before the family's first sample */
		char *text;
		size_t len;
	} of[SCRAPE_FAMILIES];
	bool has_lost;
};

int scrape_open(struct scrape **out)
{
	*out = calloc(1, sizeof(**out));
	return *out ? 0 : BM_ENOMEM;
}

void scrape_add(struct scrape *scrape, size_t family, const char *const *labels, double value)
{
	const struct metric *metric = &scrape_families[family].metric;
	struct scrape_samples *samples = &scrape->of[family];

	if (!samples->stream) {
		samples->stream = memstream_open(&samples->text, &samples->len);
		if (!samples->stream) {
			scrape->has_lost = true;
			return;
		}
		if (labels)
			metrics_write_head(samples->stream, metric);
	}
	if (labels)
		metrics_write_sample(samples->stream, metric, labels, value);
	else
		metrics_write_value(samples->stream, metric, value);
}

/* A page that lacks some samples would end their alerts, so it is all or nothing. */
int scrape_close(struct scrape *scrape, FILE *out)
{
	int error = scrape->has_lost ? BM_ENOMEM : 0;

	for (size_t i = 0; i < SCRAPE_FAMILIES; i++) {
		if (scrape->of[i].stream && fclose(scrape->of[i].stream))
			error = BM_ENOMEM;
	}
	for (size_t i = 0; i < SCRAPE_FAMILIES; i++) {
		if (!error && scrape->of[i].text)
			fputs(scrape->of[i].text, out);
		else if (!error && scrape_families[i].is_always_listed)
			metrics_write_head(out, &scrape_families[i].metric);
		free(scrape->of[i].text);
	}
	free(scrape);
	return error;
}
