/*
 * Dates as offices write them: 2026-01-31, 20260131, 31.01.2026, 31/01/2026, 1/31/2026, 31 Jan
 * 2026, 2026年1月31日, each with or without a time and a zone. A day alone is a local day, and a
 * time without a zone is local time. The year has four digits. Months have their English names.
 *
 * Thread: any.  Errors: enum date_fault.  Owns: nothing.
 */
#ifndef BASE_TEXT_DATE_H
#define BASE_TEXT_DATE_H

#include <stdbool.h>
#include <stdint.h>

#include "biomatch/error.h"

/* Of day and month, where both are numbers before the year. These are bits: a list may show both.
 */
enum date_order { DATE_UNKNOWN, DATE_DAY_FIRST, DATE_MONTH_FIRST, DATE_MIXED };

enum date_fault { DATE_GOOD, DATE_MALFORMED, DATE_SHORT_YEAR, DATE_NO_SUCH_DAY, DATE_AMBIGUOUS };

/* The order that a date proves, as 31/01/2026 does; DATE_UNKNOWN for any other text. */
enum date_order date_order_of(const char *text);
/* What a day without a time stands for. */
enum date_edge {
	DATE_BEGINNING,
	DATE_END, /* its last second, so that the time is printed with the day that was written */
	/* The same, also with 00:00, which spreadsheets and databases add to a column of days. */
	DATE_END_AMONG_DAYS,
};

/* As Unix time. Where the order is unknown, a date with full stops has the day first. */
enum date_fault date_parse_as(const char *text, enum date_order order, enum date_edge edge,
			      int64_t *seconds) BM_MUST_CHECK;
/* The same with DATE_BEGINNING. */
enum date_fault date_parse(const char *text, enum date_order order, int64_t *seconds) BM_MUST_CHECK;
/* Returns whether the text is a date with another time than 00:00. */
bool date_has_time(const char *text);
/* Returns what the local clock shows at a time, in seconds since its 1970-01-01 00:00. */
int64_t date_local_clock(int64_t seconds);
/* Whether programs write this time for "no date": the first day of 1904 or 1970, or up to
 * 1900-01-01. */
bool date_is_filler(int64_t seconds);

#endif
