/*
 * A place in the change log, as messages carry it.
 */
#ifndef SERVICE_STANDBY_PLACE_H
#define SERVICE_STANDBY_PLACE_H

#include "biomatch/v1/admin_service.pb-c.h"
#include "store/changes/changes.h"

/* The message borrows the hash. */
void place_to_wire(const struct changes_place *from, Biomatch__V1__ChangePlace *to);
/* BM_EPROTO where it is none. */
int place_from_wire(const Biomatch__V1__ChangePlace *from, struct changes_place *out) BM_MUST_CHECK;

#endif
