/*
 * The cameras of all endpoints whose purposes have compare_cameras, in memory.
 */
#ifndef SERVICE_CAMERAS_CAMERAS_H
#define SERVICE_CAMERAS_CAMERAS_H

#include "service/core/call.h"

int cameras_open(struct service *service) BM_MUST_CHECK;
void cameras_close(struct service *service);
/* Any thread: counts a picture. camera is "" for an endpoint's only one. */
void cameras_count(const struct service_call *call, const char *camera, const struct probe *probe,
		   bool is_referred);
/* Judges those that have new pictures. */
void cameras_tick(struct service *service);

#endif
