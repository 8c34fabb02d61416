/*
 * The travellers of a month, added up over nodes: how many got through, and what stopped the
 * others (docs/operate.md#see-who-gets-through).
 */
#ifndef CLI_FUNNEL_H
#define CLI_FUNNEL_H

#include "monthly.h"

/* The results of a TravellerCount that are not reasons. */
#define FUNNEL_FIRST_TRY "FIRST_TRY"
#define FUNNEL_LATER_TRY "LATER_TRY"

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

/* Counts travellers with one of the two results above, or with a reason. BM_ENOMEM. */
int funnel_add(struct funnel *funnel, const char *result, uint64_t travellers) BM_MUST_CHECK;
void funnel_sort(struct funnel *funnel);
/* A table for the terminal. Each funnel in it must have travellers. */
struct table *funnel_table_new(void);
void funnel_table_add(struct table *table, const char *by, const struct funnel *funnel);
json_t *funnel_json(const char *by, const struct funnel *funnel);

/* Adds what one node has counted. BM_ENOMEM. */
int funnels_add(struct monthly *monthly,
		const Biomatch__V1__GetErrorRatesResponse *response) BM_MUST_CHECK;
/* The order is: all, the classes, then each site with its classes behind it. */
void funnels_sort(struct monthly *monthly);
void funnels_free(struct monthly *monthly);

#define FUNNEL_EXPLANATION 200
/* Says what a reason means, as in "no face was found"; "" for a reason that has no text. */
void funnel_explain(const char *reason, char out[FUNNEL_EXPLANATION]);

/* "99.3 %" of a funnel's travellers. Only everybody makes "100.0 %". */
void funnel_percent(const struct funnel *funnel, uint64_t travellers, char out[32]);
/* Prints a table after an empty line; nothing without travellers. */
void funnels_print(const struct monthly *monthly);
/* Returns an array; NULL when memory is out. */
json_t *funnels_json(const struct monthly *monthly);
/* Writes a line for each funnel and result. */
void funnels_csv(const struct monthly *monthly, FILE *out);

/* funnel_page.c: the sections of the report's page. */
void funnels_page(const struct monthly *monthly, FILE *out);
/* Its parts: the sections about all travellers, a table's key and head, and a row of that table. */
void funnel_page_all(FILE *out, const struct funnel *all);
void funnel_page_head(FILE *out);
void funnel_page_row(FILE *out, const char *name, const struct funnel *funnel);
/* Writes "Low quality" for LOW_QUALITY. */
void funnel_page_reason(FILE *out, const char *reason);
/* Writes what that reason means, in small type on a line of its own. */
void funnel_page_explanation(FILE *out, const char *reason);

#endif
