/*
 * A filter that names what the galleries do not have would turn a mistake into NO_MATCH. It is
 * checked before the search, so a refusal says nothing about the face.
 */
#ifndef SERVICE_DECIDE_FILTER_H
#define SERVICE_DECIDE_FILTER_H

#include "service/core/call.h"

/* Entries of one list of a filter. */
#define FILTER_MAX_LIST 256

/* Also adds the other spellings in which the filter's types and sites are stored. */
int filter_check(struct service_call *call, struct gallery_snapshot *snapshot,
		 const struct gallery_info *galleries, size_t n,
		 struct gallery_filter *filter) BM_MUST_CHECK;

#endif
