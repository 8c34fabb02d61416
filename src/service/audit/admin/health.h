/*
 * The standard gRPC health service over the state of the pools and the store.
 */
#ifndef SERVICE_ADMIN_HEALTH_H
#define SERVICE_ADMIN_HEALTH_H

#include "service/core/call.h"

/* Tells every watcher whose service changed; with end, ends them all after it. */
void health_notify(struct service *service, bool end);

/* Whether some face thread has its worker, and whether the store takes writes. */
bool health_faces_work(struct service *service);
bool health_writes_work(struct service *service);
/* Whether galleries can be changed here. */
bool health_changes_served(struct service *service);

#endif
