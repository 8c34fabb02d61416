/*
 * Which model searches which references, and how strictly. After a cut-over, the second model
 * searches its templates in each gallery for which it has a threshold. The first model searches all
 * other references. Each model is as strict as if it searched everything, so every reference has
 * the same share of the purpose's rate, and the shares add up to that rate.
 */
#ifndef SERVICE_DECIDE_SEARCH_PLAN_H
#define SERVICE_DECIDE_SEARCH_PLAN_H

#include "search.h"

/* Finds the galleries, and makes the search's parts. */
int search_plan(struct service_call *call, struct gallery_snapshot *snapshot,
		struct search *search) BM_MUST_CHECK;
/* Returns whether a model has to go through the gallery at this index. */
bool search_plan_has(const struct search *search, enum search_model model, size_t at);

#endif
