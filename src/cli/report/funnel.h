/*
 * The travellers of a month, added up over nodes: how many got through, and what stopped the
 * others (docs/operate.md#travellers).
 */
#ifndef CLI_FUNNEL_H
#define CLI_FUNNEL_H

#include "monthly.h"

struct funnel_stop {
	char reason[64];
	uint64_t travellers;
};

/* The travellers of all endpoints, of a class, of a site, or of a class at a site. */
struct funnel {
	enum view_by by;
	char site[64], class[64]; /* "" for all */
	char name[160];           /* as the views of error rates are named */
	uint64_t travellers, first_try, through;
	struct funnel_stop *stops; /* the most frequent first, once they are sorted */
	size_t n_stops;
};

/* Adds what one node has counted. BM_ENOMEM. */
int funnels_add(struct monthly *monthly,
		const Biomatch__V1__GetErrorRatesResponse *response) BM_MUST_CHECK;
/* The order is: all, the classes, then each site with its classes behind it. */
void funnels_sort(struct monthly *monthly);
void funnels_free(struct monthly *monthly);

/* "99.3 %" of a funnel's travellers. It is rounded down, so "100.0 %" means everybody. */
void funnel_percent(const struct funnel *funnel, uint64_t travellers, char out[32]);
/* Prints a table after an empty line; nothing without travellers. */
void funnels_print(const struct monthly *monthly);
/* Returns an array; NULL when memory is out. */
json_t *funnels_json(const struct monthly *monthly);
/* Writes a line for each funnel and result. */
void funnels_csv(const struct monthly *monthly, FILE *out);

/* funnel_page.c: the sections of the report's page. */
void funnels_page(const struct monthly *monthly, FILE *out);

#endif
