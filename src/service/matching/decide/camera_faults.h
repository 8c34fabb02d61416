/*
 * The cameras whose captures have lately had a fault, for the alert that names them. If there
 * are more than SERVICE_CAMERA_FAULTS_MAX, the latest are kept.
 *
 * Thread: any.  Errors: BM_ENOMEM.
 */
#ifndef SERVICE_DECIDE_CAMERA_FAULTS_H
#define SERVICE_DECIDE_CAMERA_FAULTS_H

#include "service/core/state.h"

/* camera is "" for an endpoint's only one. */
void camera_name(const struct policy_endpoint *endpoint, const char *camera,
		 char out[SERVICE_CAMERA_LEN]);

int camera_faults_open(struct camera_faults **out) BM_MUST_CHECK;
void camera_faults_close(struct camera_faults *all);
/* Counts a capture. cause is static. Returns true if the endpoint was not listed for that cause. */
bool camera_faults_add(struct camera_faults *all, const char *name, const char *cause,
		       int64_t now_ns);
size_t camera_faults_list(struct camera_faults *all, int64_t now_ns,
			  struct service_camera_fault out[SERVICE_CAMERA_FAULTS_MAX]);
/* Counts the empty, damaged and padded frames of a call that ends, with or without an error. */
void camera_faults_count(struct service_call *call, int error);

#endif
