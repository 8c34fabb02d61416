/* doctor: the settings that are worth adopting after an upgrade. None holds up "go live". */
#include <string.h>

#include "doctor.h"
#include "policy/review.h"

/* No repair by a person is quicker than this. Both defaults of max_age are shorter. */
#define DOCTOR_SHORT_OUTAGE_MS 60000
/* The default of audit.unshipped up to 1.3.0. */
#define DOCTOR_LOW_UNSHIPPED 100000

static void doctor_adopt_option(void *doctor, const char *found, const char *fix)
{
	doctor_say(doctor, DOCTOR_WARN, "adopt",
		   doctor_fix(doctor, "once all daemons run this release: %s", fix), "%s", found);
}

static void doctor_adopt_max_age(struct doctor *d, const char *section, uint32_t max_age_ms)
{
	if (max_age_ms < DOCTOR_SHORT_OUTAGE_MS)
		doctor_say(d, DOCTOR_WARN, "adopt",
			   "set `max_age: 1h` there, and reload; docs/outage.md has the risk",
			   "by %s.max_age, gates stop %u seconds after this daemon is cut off",
			   section, max_age_ms / 1000);
}

void doctor_adoption(struct doctor *d)
{
	policy_review_adoption(d->policy, &(struct policy_adviser){doctor_adopt_option, d});
	if (d->conf->follow.leader)
		doctor_adopt_max_age(d, "follow", d->conf->follow.max_age);
	if (strcmp(d->conf->store.log, "postgresql") != 0)
		return;
	doctor_adopt_max_age(d, "store.postgresql", d->conf->store.postgresql.max_age);
	if (!d->conf->store.postgresql.keep)
		doctor_adopt_option(
			d, "without store.postgresql.keep, the log in PostgreSQL grows for ever",
			"set `keep: 30d` there; docs/cluster.md has the steps");
	if (d->conf->audit.unshipped <= DOCTOR_LOW_UNSHIPPED)
		doctor_say(d, DOCTOR_WARN, "adopt",
			   "remove that option; docs/outage.md has the risk",
			   "by audit.unshipped, gates stop %u entries after this daemon is cut off",
			   d->conf->audit.unshipped);
}
