/*
 * Reads pages of a daemon's operators' port over HTTP.
 */
#ifndef CLI_FETCH_H
#define CLI_FETCH_H

#include "watch/alerts/reading.h"

/*
 * Fetches a page of the operators' port, allowing each wait this time. The caller frees *out;
 * *ok says whether the status was 200. BM_ENOMEM, BM_ENET where nobody answers, BM_EINVAL where
 * the answer is not HTTP.
 */
int fetch_page(const char *host, uint16_t port, const char *path, uint32_t timeout_ms, char **out,
	       bool *ok) BM_MUST_CHECK;
/* Fetches and parses /metrics. Errors as above; BM_EINVAL also where the answer holds no metrics.
 */
int fetch_reading(const char *host, uint16_t port, uint32_t timeout_ms,
		  struct reading *out) BM_MUST_CHECK;
/* The same for another page in that format. */
int fetch_samples(const char *host, uint16_t port, const char *path, uint32_t timeout_ms,
		  struct reading *out) BM_MUST_CHECK;

#endif
