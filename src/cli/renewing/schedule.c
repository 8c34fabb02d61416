#include "schedule.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/utc.h"

#define SCHEDULE_YEAR_S (365 * CLOCK_DAY_S)
/* These are shares of the lifetime. Of a year, they leave at least 102 days. */
#define SCHEDULE_FIRST  0.60
#define SCHEDULE_SPREAD 0.12
/* Steps of the golden ratio spread any run of numbers evenly over 32 bits. */
#define SCHEDULE_STEP UINT64_C(0x9e3779b9)

/* A certificate that ends with its CA was cut short by that, and not on purpose. */
bool schedule_covers(const struct cert_entry *entry, const STACK_OF(X509) * cas)
{
	const X509 *ca = cert_find_ca(cas, entry->ca);

	return ca && !cert_entry_is_personal(entry) &&
	       (entry->until_s - entry->from_s >= SCHEDULE_YEAR_S ||
		llabs(entry->until_s - utc_from_asn1(X509_get0_notAfter(ca))) < -CERT_BACKDATE_S);
}

/* Returns a number from 0 to 1, which differs widely between neighbours at a site. */
static double schedule_place(const char *name)
{
	size_t len = strlen(name);
	uint64_t place;

	while (len && strchr("0123456789", name[len - 1]))
		len--;
	place = bytes_checksum(name, len) + SCHEDULE_STEP * strtoull(name + len, NULL, 10);
	return (double)(place & UINT32_MAX) / UINT32_MAX;
}

int64_t schedule_due_s(const struct cert_entry *entry)
{
	const double share = SCHEDULE_FIRST + SCHEDULE_SPREAD * schedule_place(entry->name);

	return entry->from_s + (int64_t)(share * (double)(entry->until_s - entry->from_s));
}

int64_t schedule_lifetime_s(const struct cert_entry *entry)
{
	return MAX((entry->until_s - entry->from_s) / CLOCK_DAY_S * CLOCK_DAY_S, SCHEDULE_YEAR_S);
}
