/* doctor: whether the office has said how long audit entries stay, and the timer can move them. */
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/keyfile.h"
#include "cli/certs/cert_record.h"
#include "doctor.h"
#include "init_settings.h"
#include "policy/members.h"
#include "policy/needs.h"
#include "store/audit/audit.h"

#define DOCTOR_ARCHIVE      "/var/lib/biomatchd-archive"
#define DOCTOR_ARCHIVE_PAGE "docs/data.md#archive-the-audit-log"
#define DOCTOR_ARCHIVE_KEYS 256

static const char *doctor_fix_archiver(struct doctor *d, const struct policy_purpose *purpose)
{
	struct policy_member member = {0};
	bool is_listed = false;

	while (!is_listed && policy_next_member(d->policy, &member))
		is_listed = policy_lets(d->policy, member.uri, POLICY_ARCHIVE);
	if (!is_listed)
		snprintf(member.uri, sizeof(member.uri), CERTNAME_SCHEME "%s/head-office/%s/1",
			 policy_deployment(d->policy),
			 policy_has_class(purpose, "archiver") ? "archiver" : purpose->classes[0]);
	return doctor_fix(d,
			  "(cd %s && biomatch cert endpoint pki/ca " INIT_ARCHIVER
			  " %s --days=%d && cat audit.pem >>" INIT_ARCHIVE_KEYS
			  ")  # first read " DOCTOR_ARCHIVE_PAGE,
			  QUOTED(d->folder), member.uri, INIT_LONG_DAYS);
}

static void doctor_archiver(struct doctor *d)
{
	const char *path = PATH_IN(d->folder, INIT_ARCHIVER ".pem");
	X509 *cert = doctor_certificate(
		d, "archive", path,
		doctor_fix(d, "biomatch renew %s%s", QUOTED(path), d->config_option));
	struct cert_entry entry;

	if (cert && (!cert_entry_init(&entry, cert, cert) ||
		     !policy_lets_only(d->policy, entry.name, POLICY_ARCHIVE)))
		doctor_say(d, DOCTOR_LACKS, "archive",
			   "give the timer a class that no other purpose has (" DOCTOR_ARCHIVE_PAGE
			   ")",
			   "the policy must give " INIT_ARCHIVER
			   ".pem the operation archive, and no other");
	X509_free(cert);
}

/* The timer would miss a new audit key only when the first entries under it are due. */
static void doctor_archive_keys(struct doctor *d)
{
	uint8_t own[AUDIT_KEY_LEN], trusted[DOCTOR_ARCHIVE_KEYS][AUDIT_KEY_LEN];
	size_t n;

	if (audit_read_keys(PATH_IN(d->folder, INIT_ARCHIVE_KEYS), trusted, DOCTOR_ARCHIVE_KEYS,
			    &n) ||
	    (!audit_read_key(PATH_IN(d->folder, "audit.pem"), own) &&
	     !memmem(trusted, n * sizeof(own), own, sizeof(own))))
		doctor_say(d, DOCTOR_LACKS, "archive",
			   doctor_fix(d, "(cd %s && cat audit.pem >>" INIT_ARCHIVE_KEYS ")",
				      QUOTED(d->folder)),
			   INIT_ARCHIVE_KEYS
			   " lacks this daemon's audit key, so the timer cannot check its archive");
}

static void doctor_archive_units(struct doctor *d)
{
	struct stat archive, store;

	if (!local_run((const char *[]){"systemctl", "--quiet", "is-active",
					"biomatchd-archive.timer", NULL}))
		doctor_say(d, DOCTOR_LACKS, "archive",
			   "systemctl enable --now biomatchd-archive.timer",
			   "the timer does not run");
	if (local_run((const char *[]){"systemctl", "--quiet", "is-failed",
				       "biomatchd-archive.service", NULL}))
		doctor_say(d, DOCTOR_LACKS, "archive",
			   "systemctl start biomatchd-archive || journalctl -n 20 -u "
			   "biomatchd-archive",
			   "the timer's last run has failed");
	if (!stat(DOCTOR_ARCHIVE, &archive) && !stat(d->conf->store.path, &store) &&
	    archive.st_dev == store.st_dev)
		doctor_say(d, DOCTOR_WARN, "archive",
			   "move its files to another disk, and mount that there",
			   DOCTOR_ARCHIVE
			   " is on the store's disk, so it fills that disk and is lost with it");
}

static void doctor_archive_timer(struct doctor *d, const struct policy_purpose *purpose)
{
	if (keyfile_exists(PATH_IN(d->folder, INIT_ARCHIVER ".key"))) {
		doctor_archiver(d);
		doctor_archive_keys(d);
		if (doctor_has_units(d))
			doctor_archive_units(d);
	} else if (!strcmp(d->conf->store.log, "postgresql")) {
		doctor_say(d, DOCTOR_UNSEEN, "archive",
			   "run the doctor on that node, or set it up (" DOCTOR_ARCHIVE_PAGE ")",
			   "one node must archive the audit logs of all, and this one does not");
	} else {
		doctor_say(d, DOCTOR_LACKS, "archive", doctor_fix_archiver(d, purpose),
			   "the timer has no certificate, so no audit entry is archived");
	}
}

void doctor_archive(struct doctor *d)
{
	const struct policy_purpose *purpose = policy_first_user(d->policy, POLICY_ARCHIVE);

	if (reading_sum(&d->metrics, "biomatch_audit_pruning_suspended", NULL) > 0)
		doctor_say(
			d, DOCTOR_WARN, "archive",
			doctor_fix_with(
				d, POLICY_AUDIT,
				"biomatch audit resume  # as an auditor, once the inquiry is over"),
			"an auditor has suspended the pruning of the audit log");
	if (!policy_keep_audit_ms(d->policy))
		doctor_say(d, DOCTOR_LACKS, "archive",
			   "add `keep_audit: AGE` or `keep_audit: for ever` to the policy "
			   "(" DOCTOR_ARCHIVE_PAGE ")",
			   "the policy does not say how long audit entries stay in the service");
	else if (!policy_archives(d->policy))
		doctor_say(d, DOCTOR_GOOD, "archive", NULL,
			   "the policy keeps audit entries for ever, so the store keeps growing");
	else if (!purpose)
		doctor_say(d, DOCTOR_LACKS, "archive",
			   "add the purpose archive (" DOCTOR_ARCHIVE_PAGE ")",
			   "keep_audit states an age, but no purpose has the operation archive");
	else
		doctor_archive_timer(d, purpose);
}
