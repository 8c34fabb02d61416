#include "monthly.h"

#include <stdlib.h>
#include <string.h>

const char *const view_names[VIEWS] = {"all",      "class",          "site",
				       "supplier", "class and site", "age group",
				       "sex",      "issuing state",  "reference age"};

uint64_t view_verifications(const struct view *view)
{
	uint64_t n = 0;

	for (int total = 0; total <= RATES_NO_REFERENCE; total++)
		n += (uint64_t)view->counts.totals[total];
	return n;
}

double view_allowed(const struct view *view)
{
	struct rates_figure fmr;

	rates_fmr(&view->counts, RATES_AS_DECIDED, &fmr);
	return fmr.trials > 0 ? view->counts.allowed / fmr.trials : 0;
}

void view_rates(const struct view *view, size_t point, struct rates_figure *fnmr,
		struct rates_figure *fmr)
{
	rates_fnmr(&view->counts, point, fnmr);
	rates_fmr(&view->counts, point, fmr);
}

static bool view_same_model(const struct view *a, const struct view *b)
{
	return !strcmp(a->model, b->model) && !strcmp(a->calibration, b->calibration) &&
	       !strcmp(a->staged, b->staged);
}

const struct view *monthly_next(const struct monthly *monthly, enum view_by by,
				const struct view *like, const struct view *after)
{
	for (const struct view *v = after ? after + 1 : monthly->views;
	     v < monthly->views + monthly->n; v++) {
		if (v->by == by && !strcmp(v->month, monthly->month) &&
		    (!like || view_same_model(v, like)))
			return v;
	}
	return NULL;
}

const struct view *monthly_next_in_part(const struct monthly *monthly, const struct view *view)
{
	const struct view *next = view + 1;

	return next < monthly->views + monthly->n && !strcmp(next->month, view->month) &&
			       !strcmp(next->staged, view->staged)
		       ? next
		       : NULL;
}

const struct view *monthly_next_part(const struct monthly *monthly, const struct view *after)
{
	const struct view *v = after;

	do {
		v = monthly_next(monthly, VIEW_ALL, NULL, v);
	} while (v && after && !strcmp(v->staged, after->staged));
	return v;
}

const struct view *monthly_same(const struct monthly *monthly, const struct view *view,
				const char *month)
{
	for (const struct view *v = monthly->views; v < monthly->views + monthly->n; v++) {
		if (v->by == view->by && !strcmp(v->name, view->name) && !strcmp(v->month, month) &&
		    view_same_model(v, view))
			return v;
	}
	return NULL;
}

void month_before(const char *month, int before, char out[MONTH_LEN + 1])
{
	int months = atoi(month) * 12 + atoi(month + 5) - 1 - before;
	char text[32];

	snprintf(text, sizeof(text), "%04d-%02d", months / 12, months % 12 + 1);
	memcpy(out, text, MONTH_LEN);
	out[MONTH_LEN] = '\0';
}

const char *monthly_lack(const struct monthly *monthly)
{
	return json_string_value(json_object_get(monthly->coverage, "text"));
}
