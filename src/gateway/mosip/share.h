/*
 * Fetches biometric data from MOSIP's data share, over HTTPS, and finds the face in it.
 *
 * Thread: one for each struct share.
 * Errors: a failure reason, as in job.h; BM_* only from share_open.
 */
#ifndef GATEWAY_MOSIP_SHARE_H
#define GATEWAY_MOSIP_SHARE_H

#include "face/document/document.h"
#include "job.h"

struct share;
struct share_access;

/* What all threads use: the addresses that may be asked. Also checks the key and the secret. */
int share_access_open(const struct mosip_options *options, struct share_access **out,
		      char message[256]) BM_MUST_CHECK;
void share_access_close(struct share_access *access);

int share_open(const struct share_access *access, struct share **out) BM_MUST_CHECK;
/* The face record, which the caller releases. */
enum failure share_fetch(struct share *share, const char *url,
			 struct document_picture *out) BM_MUST_CHECK;
void share_close(struct share *share);

#endif
