/*
 * The searches of a measurement, for MeasureGallery and for the job that measures again. A
 * reference of one person after the other is the probe, in the order of their pseudonyms, which is
 * as good as drawn by lot. All that is enrolled of the person is left out, so whoever is found is a
 * stranger, or a suspect: somebody who scores like the same person. Suspects are counted, and set
 * no threshold. The scores of the person's other encounters are known without a search.
 */
#ifndef SERVICE_STRICTNESS_PROBING_H
#define SERVICE_STRICTNESS_PROBING_H

#include "measurement.h"

struct probing_scores {
	float *best; /* with room for all probes */
	size_t n;
};

/* A person to search for. */
struct probing_probe {
	const char *subject, *encounter;
	float *embedding, recognisability, mate;
	bool has_mate;
};

/* The caller sets the first group of fields. The measurement points into this struct. */
struct probing {
	Biomatch__Node__V1__Measurement *all;
	struct arena *arena;
	const struct gallery_store *store;
	const struct pack *pack;
	struct gallery_info gallery;     /* as the snapshot of the next pass has it */
	const struct gallery_crew *crew; /* may be NULL */
	bool (*stop)(void *ctx);
	/* May be NULL. It gets a probe's closest suspect, and its closest stranger. */
	int (*found)(void *ctx, const struct probing_probe *probe,
		     const struct gallery_candidate *stranger, float score, bool is_suspect);
	void *ctx;

	struct probing_scores strangers, mates;
	float beyond[MEASUREMENT_BEYOND];
	char after[GALLERY_SUBJECT_MAX + 1];
	uint64_t compared;
};

/* Makes room for the scores, and loads those that the measurement has so far. */
int probing_prepare(struct probing *m) BM_MUST_CHECK;
/* Notes the gallery and the time in a new measurement. */
void probing_begin(struct probing *m);
/* Searches for the next few people. After the last ones, the measurement is complete. */
int probing_pass(struct probing *m, struct gallery_snapshot *snapshot) BM_MUST_CHECK;
/* Sorts the scores of a complete measurement, and extrapolates its thresholds. */
void probing_conclude(struct probing *m);
/* Returns the rate to which beyond[step] belongs. */
double probing_beyond_fpir(const struct probing *m, int step);
/* Puts the scores into the measurement. A complete one gets only the higher half, and no id. */
void probing_store(struct probing *m);

#endif
