/* doctor: what the policy needs before the service goes live, besides officers and a backup. */
#include <math.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/keyfile.h"
#include "cli/certs/cert_record.h"
#include "doctor.h"
#include "init_settings.h"
#include "policy/galleries.h"
#include "policy/members.h"
#include "policy/needs.h"
#include "waiting.h"

/* An estate of this size needs a second machine, even if its policy provides for none. */
#define DOCTOR_LARGE_ESTATE 50

static size_t doctor_count_samples(const struct doctor *d, const char *name, const char *gallery)
{
	char label[READING_LABEL_MAX];
	size_t n = 0;

	for (size_t i = 0; i < d->metrics.n; i++) {
		if (strcmp(d->metrics.samples[i].name, name) != 0)
			continue;
		reading_label(&d->metrics.samples[i], "gallery", label);
		n += !strcmp(label, gallery);
	}
	return n;
}

static void doctor_issuers(struct doctor *d)
{
	const struct policy_purpose *user = policy_first_user(d->policy, POLICY_VERIFY_DOCUMENT);
	const char *stated = d->conf->documents.csca;
	const char *folder = stated ? stated : PATH_IN(d->folder, INIT_CSCA);
	const size_t states = doctor_count_samples(d, "biomatch_csca_end_seconds", "");
	char import[PATH_MAX + 96];

	if (!user || (stated && !d->metrics.n))
		return;
	snprintf(import, sizeof(import),
		 "biomatch csca import masterlist.ml --signer=signer.pem --out=%s", QUOTED(folder));
	if (!stated)
		doctor_say(d, DOCTOR_LACKS, "passports",
			   doctor_fix(d, "%s%sbiomatch init --update%s%s",
				      access(folder, F_OK) ? import : "",
				      access(folder, F_OK) ? " && " : "", d->config_option,
				      doctor_then_restart(d)),
			   "purpose %s checks passports' chips, but no issuer is trusted",
			   user->name);
	else if (!states)
		doctor_say(d, DOCTOR_LACKS, "passports", "systemctl restart biomatchd",
			   "the running service has not loaded the issuers in %s", stated);
	else if (reading_sum(&d->metrics, "biomatch_csca_first_end_seconds", NULL) < 1)
		doctor_say(d, DOCTOR_LACKS, "passports", import,
			   "the certificates of all trusted issuers have ended");
	else
		doctor_say(d, DOCTOR_GOOD, "passports", NULL,
			   "states whose issuers are trusted: %zu", states);
}

/* Returns the commands that take a purpose out of the policy in force. */
static const char *doctor_fix_close(struct doctor *d, const char *name)
{
	if (strcmp(d->conf->policy.activation, "file") != 0)
		return doctor_fix_with(
			d, POLICY_PROPOSE_POLICY,
			"biomatch policy close %s%s && %s policy propose %s --purpose=%s "
			" # after the import; a second person approves it",
			name, d->config_option, d->caller, QUOTED(d->conf->policy.file),
			doctor_purpose(d, POLICY_PROPOSE_POLICY, NULL));
	return doctor_fix_with(
		d, POLICY_ADMIN,
		"biomatch policy close %s%s && %s reload --purpose=%s  # after the import", name,
		d->config_option, d->caller, doctor_purpose(d, POLICY_ADMIN, NULL));
}

static void doctor_imports(struct doctor *d)
{
	size_t n;
	const struct policy_purpose *all = policy_purposes(d->policy, &n);

	for (size_t i = 0; i < n; i++) {
		if (policy_is_import(d->policy, &all[i]))
			doctor_say(d, DOCTOR_LACKS, "import", doctor_fix_close(d, all[i].name),
				   "purpose %s is still open, and enrols without the checks of a "
				   "counter",
				   all[i].name);
	}
}

/* Each purpose of a group of cameras has a sample with the same endpoints. */
static bool doctor_repeats_cameras(const struct reading *metrics, const struct sample *one)
{
	char cameras[READING_LABEL_MAX], other[READING_LABEL_MAX];

	reading_label(one, "cameras", cameras);
	for (const struct sample *at = one;
	     at > metrics->samples && !strcmp(at[-1].name, one->name); at--) {
		reading_label(at - 1, "cameras", other);
		if (at[-1].value > 0 && !strcmp(cameras, other))
			return true;
	}
	return false;
}

static bool doctor_learns_thresholds(const struct policy *policy)
{
	size_t n;
	const struct policy_purpose *all = policy_purposes(policy, &n);

	while (n--) {
		if (!all[n].rehearsal && all[n].pad_bpcer > 0)
			return true;
	}
	return false;
}

/* Cameras are commissioned on travellers, so this cannot come before the service goes live. */
static void doctor_commissioning(struct doctor *d)
{
	static const char name[] = "biomatch_liveness_uncommissioned";
	const char *fix =
		doctor_fix_with(d, POLICY_CALIBRATE,
				"%s liveness accept --purpose=%s  # once 30 people have used "
				"each, with an officer watching",
				d->caller, doctor_purpose(d, POLICY_CALIBRATE, NULL));
	const bool has_estate = policy_has_estate(d->policy);
	double lacking = 0;

	for (size_t i = 0; i < d->metrics.n; i++) {
		const struct sample *one = &d->metrics.samples[i];

		if (!strcmp(one->name, name) && !doctor_repeats_cameras(&d->metrics, one))
			lacking += one->value;
	}
	if (lacking > 0)
		doctor_say(d, DOCTOR_WARN, "commissioning", fix,
			   "%s that are not commissioned, so that prints pass more easily: %.0f",
			   has_estate ? "cameras" : "groups of cameras", lacking);
	else if (doctor_count_samples(d, name, ""))
		doctor_say(d, DOCTOR_GOOD, "commissioning", NULL, "all cameras are commissioned");
	else if (!has_estate && doctor_learns_thresholds(d->policy))
		doctor_say(d, DOCTOR_WARN, "commissioning", fix, "no camera is commissioned yet");
}

/* A search of all pairs finds those of a measurement, and those that a small gallery has missed. */
static void doctor_doubles(struct doctor *d, const char *gallery, double pairs, const char *how)
{
	const char *fix = doctor_fix_with(
		d, POLICY_DUPLICATES, "%s duplicates %s%s --purpose=%s", d->caller, gallery,
		policy_duplicate_terms(d->policy, gallery).keep_ms ? " --open-cases" : "",
		doctor_purpose(d, POLICY_DUPLICATES, gallery));

	doctor_say(d, DOCTOR_WARN, "duplicates", fix,
		   "gallery %s has %.0f pair%s of ids that may be one person, %s", gallery, pairs,
		   pairs > 1 ? "s" : "", how);
}

static void doctor_measurements(struct doctor *d)
{
	char gallery[READING_LABEL_MAX], reason[READING_LABEL_MAX];

	for (size_t i = 0; i < d->metrics.n; i++) {
		const struct sample *one = &d->metrics.samples[i];

		reading_label(one, "gallery", gallery);
		reading_label(one, "reason", reason);
		if (!strcmp(one->name, "biomatch_gallery_measured_doubles"))
			doctor_doubles(d, gallery, one->value, "by its last measurement");
		else if (!strcmp(one->name, "biomatch_gallery_missed_doubles"))
			doctor_doubles(d, gallery, one->value, "from the time when it was small");
		else if (!strcmp(one->name, "biomatch_gallery_calibration_overdue"))
			doctor_say(
				d, DOCTOR_WARN, "measurement",
				doctor_fix_with(d, POLICY_CALIBRATE,
						"%s calibrate --gallery=%s --purpose=%s --dry-run",
						d->caller, gallery,
						doctor_purpose(d, POLICY_CALIBRATE, gallery)),
				"the daemon has not renewed the measurement of gallery %s: %s",
				gallery, reason);
	}
}

static bool doctor_has_large_estate(const struct policy *policy)
{
	struct policy_member member = {0};
	unsigned n = 0;

	while (n < DOCTOR_LARGE_ESTATE && policy_next_member(policy, &member))
		n += member.serves_travellers;
	return n == DOCTOR_LARGE_ESTATE;
}

static bool doctor_is_standby(const struct doctor *d)
{
	return reading_sum(&d->metrics, "biomatch_role",
			   (const char *[]){"role", "standby", NULL}) > 0;
}

static void doctor_standby(struct doctor *d)
{
	const struct policy_purpose *follows = policy_first_user(d->policy, POLICY_FOLLOW);

	if (!strcmp(d->conf->store.log, "postgresql"))
		doctor_say(d, DOCTOR_GOOD, "standby", NULL, "none is needed with a shared log");
	else if (reading_sum(&d->metrics, "biomatch_followers", NULL) > 0)
		doctor_say(d, DOCTOR_GOOD, "standby", NULL, "one follows this daemon");
	else if (reading_sum(&d->metrics, "biomatch_standby_connected", NULL) > 0)
		doctor_say(d, DOCTOR_GOOD, "standby", NULL, "this daemon follows its leader");
	else if (doctor_is_standby(d))
		doctor_say(d, DOCTOR_LACKS, "standby",
			   "journalctl -u biomatchd -p warning  # says why",
			   "this standby does not reach its leader");
	else if (d->conf->follow.leader)
		doctor_say(
			d, DOCTOR_LACKS, "standby",
			"start the other machine, or replace it (docs/recovery.md#a-lost-machine)",
			"none follows this daemon, so all endpoints stop if this machine fails");
	else if (follows)
		doctor_say(d, DOCTOR_LACKS, "standby",
			   doctor_fix(d,
				      "biomatch standby prepare standby SECOND.HOST%s  # it prints "
				      "the steps for the second machine",
				      d->config_option),
			   "none follows this daemon, so all endpoints stop if this machine fails");
	else if (doctor_has_large_estate(d->policy))
		doctor_say(d, DOCTOR_LACKS, "standby",
			   "add to the policy's purposes, and two of its class to the estate: "
			   "`{name: standby, legal_basis: YOURS, classes: [standby], operations: "
			   "[follow], priority: bulk}`",
			   "the policy allows none, so all endpoints stop if this machine fails");
}

/* A standby has to be promoted when nothing of the leader's machine is left. */
static void doctor_promoter(struct doctor *d)
{
	static const char fix[] =
		"certify a promoter for this machine (docs/runbook.md#the-key-that-promotes)";
	struct cert_entry entry;
	X509 *cert;

	if (!keyfile_exists(PATH_IN(d->folder, INIT_PROMOTER ".key"))) {
		doctor_say(d, DOCTOR_LACKS, "promotion", fix,
			   "this standby has no " INIT_PROMOTER
			   ".key, so only an administrator can promote it");
		return;
	}
	cert = doctor_certificate(d, "promotion", PATH_IN(d->folder, INIT_PROMOTER ".pem"), fix);
	if (cert && (!cert_entry_init(&entry, cert, cert) ||
		     !policy_lets(d->policy, entry.name, POLICY_PROMOTE)))
		doctor_say(d, DOCTOR_LACKS, "promotion", fix,
			   "the policy does not give " INIT_PROMOTER ".pem the operation promote");
	X509_free(cert);
}

static void doctor_promotion(struct doctor *d)
{
	if (doctor_is_standby(d))
		doctor_promoter(d);
	else if (reading_sum(&d->metrics, "biomatch_followers", NULL) > 0 &&
		 !policy_sole_user(d->policy, POLICY_PROMOTE))
		doctor_say(d, DOCTOR_LACKS, "promotion",
			   "add the purpose promotion, and certify a promoter for the standby "
			   "(docs/runbook.md#the-key-that-promotes)",
			   "only an administrator can promote the standby, and that key may be "
			   "lost with this machine");
	if (doctor_is_standby(d) && keyfile_exists(PATH_IN(d->folder, "pki/ca.key")))
		doctor_say(d, DOCTOR_WARN, "CA",
			   "renew your offline copy, and then move pki/ca.key and pki/ca.issued to "
			   "the leader",
			   "this standby has the CA's key, which can certify any officer or "
			   "administrator");
}

/* An editor can remove a purpose that `policy close` would have kept. */
static void doctor_orphans(struct doctor *d)
{
	char purpose[READING_LABEL_MAX], state[READING_LABEL_MAX];

	for (size_t i = 0; i < d->metrics.n; i++) {
		const struct sample *one = &d->metrics.samples[i];

		if (strcmp(one->name, WAITING_METRIC) != 0)
			continue;
		reading_label(one, "purpose", purpose);
		reading_label(one, "state", state);
		if (!strcmp(state, "open") && strcmp(purpose, "other") != 0 &&
		    !policy_find(d->policy, purpose) && waiting_cases(&d->metrics, purpose) > 0)
			doctor_say(d, DOCTOR_LACKS, "cases",
				   "put that purpose back until officers have decided them",
				   "the policy lacks purpose %s, so no verdict can store the faces "
				   "of its waiting cases: %.0f",
				   purpose, waiting_cases(&d->metrics, purpose));
	}
}

void doctor_needs(struct doctor *d)
{
	doctor_review(d);
	doctor_networks(d);
	doctor_issuers(d);
	doctor_imports(d);
	doctor_archive(d);
	if (!d->metrics.n)
		return;
	doctor_measurements(d);
	doctor_commissioning(d);
	doctor_standby(d);
	doctor_promotion(d);
	doctor_orphans(d);
}
