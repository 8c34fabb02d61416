/* doctor: whether the audit log reaches the SIEM. An alert reports a feed that has stopped. */
#include <string.h>
#include <unistd.h>

#include "cli/core/local.h"
#include "doctor.h"

#define DOCTOR_RSYSLOG "/etc/rsyslog.d/biomatch-audit.conf"
#define DOCTOR_SENT    "/var/log/biomatch-audit.sent"

/* The daemon cannot miss a feed that has never worked. */
static void doctor_feed_unit(struct doctor *d, bool has_follower)
{
	static const char *const is_enabled[] = {"systemctl", "--quiet", "is-enabled",
						 "biomatchd-audit.service", NULL};

	if (!has_follower && local_run(is_enabled))
		doctor_say(d, DOCTOR_WARN, "audit feed", "journalctl -u biomatchd-audit says why",
			   "biomatchd-audit is enabled, but has not fetched the audit log");
	else if (!access(DOCTOR_RSYSLOG, F_OK) && access(DOCTOR_SENT, F_OK))
		doctor_say(d, DOCTOR_WARN, "audit feed",
			   "journalctl -u rsyslog; install the current rsyslog.conf (data.md)",
			   "rsyslog has not confirmed any line in " DOCTOR_SENT);
}

void doctor_feed(struct doctor *d, const struct reading *metrics)
{
	char endpoint[READING_LABEL_MAX];
	bool has_follower = false;

	for (size_t i = 0; i < metrics->n; i++) {
		if (strcmp(metrics->samples[i].name, "biomatch_audit_feed_age_seconds") != 0)
			continue;
		has_follower = true;
		reading_label(&metrics->samples[i], "endpoint", endpoint);
		if (reading_sum(metrics, "biomatch_audit_feed_stopped",
				(const char *[]){"endpoint", endpoint, NULL}) < 1)
			doctor_say(d, DOCTOR_GOOD, "audit feed", NULL, "%s follows the audit log",
				   endpoint);
	}
	if (doctor_has_units(d))
		doctor_feed_unit(d, has_follower);
}
