/*
 * The cameras whose captures have lately had a fault, for the alert that names them.
 * Callers choose the names of their cameras, so only the latest CAMERA_FAULTS_MAX are remembered.
 *
 * Thread: any.  Errors: BM_ENOMEM.
 */
#ifndef SERVICE_DECIDE_CAMERA_FAULTS_H
#define SERVICE_DECIDE_CAMERA_FAULTS_H

#include "service/core/state.h"

#define CAMERA_FAULTS_MAX 8192
#define CAMERA_NAME_LEN   200

/* Writes "site/class/number/camera". camera is "" for an endpoint's only one. */
void camera_name(const struct policy_endpoint *endpoint, const char *camera,
		 char out[CAMERA_NAME_LEN]);

int camera_faults_open(struct camera_faults **out) BM_MUST_CHECK;
void camera_faults_close(struct camera_faults *all);
/* Counts a capture. cause is static. Returns true if the endpoint was not listed for that cause. */
bool camera_faults_add(struct camera_faults *all, const char *name, const char *cause,
		       int64_t now_ns);
/* Adds a sample for each camera and cause, with a function of watch/metrics/scrape.h. */
void camera_faults_write(struct camera_faults *all, int64_t now_ns,
			 void (*metric)(struct scrape *out, const char *name, const char *cause,
					double captures),
			 struct scrape *out);
/* Counts the empty, damaged and padded frames of a call that ends, with or without an error. */
void camera_faults_count(struct service_call *call, int error);

#endif
