/*
 * The cameras of all endpoints whose purposes have compare_cameras, in memory.
 */
#ifndef SERVICE_CAMERAS_CAMERAS_H
#define SERVICE_CAMERAS_CAMERAS_H

#include "service/core/call.h"
#include "service/matching/decide/camera_faults.h"

/* A camera whose pictures differ from those of its siblings; a note in camera_findings. */
struct camera_finding {
	char name[CAMERA_NAME_LEN];
	const char *measure; /* static */
	float value, siblings;
};

int cameras_open(struct service *service) BM_MUST_CHECK;
void cameras_close(struct service *service);
/* Any thread: counts a picture. camera is "" for an endpoint's only one. */
void cameras_count(const struct service_call *call, const char *camera, const struct probe *probe,
		   bool is_referred);
/* Judges those that have new pictures. */
void cameras_tick(struct service *service);
void cameras_write_metrics(struct service *service, struct scrape *out);

#endif
