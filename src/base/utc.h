/*
 * Unix times as programs write them (RFC 3339). text/date.h reads dates as people write them.
 *
 * Thread: any.  Errors: BM_EINVAL.
 */
#ifndef BASE_UTC_H
#define BASE_UTC_H

#include <openssl/types.h>
#include <stdint.h>

#include "biomatch/error.h"

#define UTC_SIZE 32

/* These write "2026-01-31T13:45:00Z" and "2026-01-31", or "" beyond the calendar. They return out.
 */
const char *utc_format_time(int64_t seconds, char out[UTC_SIZE]);
const char *utc_format_day(int64_t seconds, char out[UTC_SIZE]);
/* The text needs a zone. A fraction of a second is dropped. */
int utc_parse_time(const char *text, int64_t *seconds) BM_MUST_CHECK;
/* Gives the beginning of a day that is written as utc_format_day writes it. */
int utc_parse_day(const char *text, int64_t *seconds) BM_MUST_CHECK;
/* Returns 0 if the time is NULL or malformed. */
int64_t utc_from_asn1(const ASN1_TIME *time);

#endif
