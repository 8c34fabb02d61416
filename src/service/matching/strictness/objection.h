/* Decides whether a measurement that no person has seen may replace the stored one. */
#ifndef SERVICE_STRICTNESS_OBJECTION_H
#define SERVICE_STRICTNESS_OBJECTION_H

#include "measurement.h"

struct objection {
	const char *reason; /* "stricter", "laxer" or "too_few_people"; NULL for none */
	/* The comparison that caused the objection, or else the last one. */
	double fpir;
	float former, fresh;
};

/* `references` is the size of the gallery at the end of the fresh measurement. */
struct objection objection_find(const struct policy *policy, const struct pack *pack,
				const Biomatch__Node__V1__Measurement *stored,
				const Biomatch__Node__V1__Measurement *fresh, uint64_t references);

#endif
