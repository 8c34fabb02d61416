/*
 * The report of a month: the counts of all nodes, added up in the ways in which people look at
 * them, and what is written of them (docs/accuracy.md#monthly-report).
 */
#ifndef CLI_MONTHLY_H
#define CLI_MONTHLY_H

#include <stdio.h>

#include "cli/cli.h"
#include "match/accuracy/rates.h"

/* "2026-11" */
#define MONTH_LEN 7
/* Months in the trend, that of the report included. */
#define MONTHLY_TREND 13

enum view_by {
	VIEW_ALL,
	VIEW_CLASS,
	VIEW_SITE,
	VIEW_SUPPLIER,
	VIEW_PLACE, /* class and site */
	VIEW_AGE,   /* of people, not of endpoints: these three */
	VIEW_SEX,
	VIEW_STATE,
	VIEW_REFERENCE_AGE,
	VIEWS
};
/* view.c */
extern const char *const view_names[VIEWS];

/* Counts of a month and a model that belong together; of earlier months all, and by class. */
struct view {
	enum view_by by;
	char month[MONTH_LEN + 1], name[160];
	char model[160], calibration[160];
	char staged[160]; /* the second model, of what both have scored on trial; "" for decisions
			   */
	size_t targets;   /* that the calibration supports */
	struct rates_cell counts;
};

struct monthly_node {
	char name[256],
		receipt[RECEIPT_LEN + 1]; /* of the call for the report's month, as SEQUENCE:HASH */
};

/* A camera that differed from its siblings. */
struct monthly_camera {
	char name[200], measure[32], found[32];
	float value, siblings;
};

struct monthly {
	char month[MONTH_LEN + 1];
	bool is_over;
	struct view *views;
	size_t n, room;
	struct monthly_node *nodes; /* the target, then the arguments */
	size_t n_nodes;
	/* The answers for the month and for those before it, until all daemons have been asked. */
	Biomatch__V1__GetErrorRatesResponse **answers[MONTHLY_TREND];
	size_t n_answers[MONTHLY_TREND];
	struct arena arena;
	json_t *counted;  /* in a cluster: the names of the nodes whose counts are up to date */
	json_t *coverage; /* what may be missing, as in the message Coverage; NULL for nothing */
	struct monthly_camera *cameras;
	size_t n_cameras;
	struct funnel *funnels; /* funnel.h */
	size_t n_funnels;
	json_t *funnel_places; /* the index of each funnel by "SITE/CLASS", until they are sorted */
};

/*
 * The next view of the report's month in an order, behind `after` (NULL for the first); or NULL.
 * Only of the model of `like`, where that is given, and of its decisions or its trial.
 */
const struct view *monthly_next(const struct monthly *monthly, enum view_by by,
				const struct view *like, const struct view *after);
/*
 * The parts of the report's month: its decisions, then each trial of a second model. Returns the
 * first view of the part behind that of `after` (NULL for the first); or NULL.
 */
const struct view *monthly_next_part(const struct monthly *monthly, const struct view *after);
/* The next view of the same part, models beside each other; NULL behind the last one. */
const struct view *monthly_next_in_part(const struct monthly *monthly, const struct view *view);
/* The same view in another month; NULL for none. */
const struct view *monthly_same(const struct monthly *monthly, const struct view *view,
				const char *month);
/* The month that is so many before another. */
void month_before(const char *month, int before, char out[MONTH_LEN + 1]);
/* All verifications of a view. */
uint64_t view_verifications(const struct view *view);
/* The FMR that the purposes' targets allow, on average. */
double view_allowed(const struct view *view);
/* The rates at a point: FNMR and FMR. */
void view_rates(const struct view *view, size_t point, struct rates_figure *fnmr,
		struct rates_figure *fmr);

/* Returns in words what the report may lack, or NULL. */
const char *monthly_lack(const struct monthly *monthly);

/* monthly_json.c: the report as JSON; NULL when memory is out. */
json_t *monthly_json(const struct monthly *monthly);
json_t *monthly_figure_json(const struct rates_figure *f);
/* monthly_csv.c: a line for each view and target. */
void monthly_csv(const struct monthly *monthly, FILE *out);
/* monthly_page.c: a page of HTML by itself. */
void monthly_page(const struct monthly *monthly, FILE *out);

#endif
