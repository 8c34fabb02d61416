#include "band.h"

#include <stdio.h>
#include <unistd.h>

#define BAND(name) BIOMATCH__V1__SCORE_BAND__SCORE_BAND_##name

static const char *band_name(Biomatch__V1__ScoreBand band)
{
	return enum_text(&biomatch__v1__score_band__descriptor, (int)band, "SCORE_BAND_");
}

/* Returns NULL if there is nothing to explain, or nobody to read it. */
static const char *band_meaning(Biomatch__V1__ScoreBand band)
{
	static const char *const meanings[] = {
		[BAND(STRANGER)] = "as unlike as two strangers usually are",
		[BAND(BELOW)] = "more alike than strangers usually are, but below the threshold",
		[BAND(ABOVE)] = "above the threshold, but less alike than is usual for one person",
		[BAND(MATE)] = "as alike as two pictures of one person usually are",
	};

	return (unsigned)band <= BAND(MATE) && isatty(STDOUT_FILENO) ? meanings[band] : NULL;
}

void band_print(Biomatch__V1__ScoreBand band)
{
	const char *meaning = band_meaning(band);

	if (band != BAND(UNSPECIFIED))
		print_fact("band", "%s", band_name(band));
	if (meaning)
		print_fact("", "%s", meaning);
}

void band_print_legend(Biomatch__V1__Candidate *const *candidates, size_t n)
{
	unsigned explained = 0;

	for (size_t i = 0; i < n; i++) {
		const Biomatch__V1__ScoreBand band = candidates[i]->band;
		const char *meaning = band_meaning(band);

		if (!meaning || explained >> band & 1)
			continue;
		printf("%s%s: %s\n", explained ? "" : "\n", band_name(band), meaning);
		explained |= 1u << band;
	}
}
