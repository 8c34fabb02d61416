/* doctor: the backups, their copy, and the replay after a restore. */
#include <errno.h>
#include <math.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/file.h"
#include "cli/core/local.h"
#include "doctor.h"
#include "init_backup.h"

#define BACKUP_KEY         "/etc/biomatchd/backup.pub"
#define BACKUP_OLD_SECONDS (36 * 3600) /* as for BiomatchBackupOld and BiomatchVaultOld */

/* Returns the value of a metric without labels, or -1. */
static double doctor_metric(const struct reading *metrics, const char *name)
{
	for (size_t i = 0; i < metrics->n; i++) {
		if (!strcmp(metrics->samples[i].name, name))
			return metrics->samples[i].value;
	}
	return -1;
}

/* If there has never been a backup, the age counts from 1970. */
static bool doctor_is_never(double age)
{
	return age >= (double)time(NULL) / 2;
}

/* Returns the commands for a backup, and for its key if there is none. */
static const char *doctor_fix_backup(struct doctor *d)
{
	const char *path = PATH_IN(d->folder, INIT_BACKUP_PUBLIC), *key = QUOTED(path);
	char backup[2 * PATH_MAX + 128] = "systemctl start biomatchd-backup";

	if (!doctor_has_units(d))
		snprintf(backup, sizeof(backup),
			 "biomatchd --backup=$(date +%%Y%%m%%d-%%H%%M%%S).backup --key=%s%s", key,
			 d->config_option);
	if (!access(path, F_OK))
		return doctor_fix(d, "%s", backup);
	if (init_backup_is_elsewhere(d->path))
		return doctor_fix(d, "%s  # after you have copied %s from the first machine",
				  backup, key);
	return doctor_fix(d, "biomatch init --update%s && %s", d->config_option, backup);
}

void doctor_backup_key(struct doctor *d)
{
	char folder[PATH_MAX], key[PATH_MAX];
	const char *offline = QUOTED(init_backup_folder(d->path, folder));

	if (!access(file_join(key, folder, INIT_BACKUP_PRIVATE), F_OK))
		doctor_say(
			d, DOCTOR_LACKS, "backup key",
			doctor_fix(d,
				   "(umask 077 && tar -C %s -cf %s/offline.tar .) && mv %s/* "
				   "/media/safe/  # name an encrypted drive, and lock it away at "
				   "another site",
				   QUOTED(d->folder), offline, offline),
			"%s is still on this machine; if that is lost, nothing opens the backups",
			key);
	else if (errno == EACCES)
		doctor_say(d, DOCTOR_UNSEEN, "backup key", "run this with sudo",
			   "%s may still be on this machine", key);
}

static void doctor_backup(struct doctor *d, const struct reading *metrics)
{
	static const char *const is_failed[] = {"systemctl", "--quiet", "is-failed",
						"biomatchd-backup.service", NULL};
	static const char *const has_timer[] = {"systemctl", "--quiet", "is-enabled",
						"biomatchd-backup.timer", NULL};
	const double age = doctor_metric(metrics, "biomatch_backup_age_seconds");
	const double any_age = doctor_metric(metrics, "biomatch_register_backup_age_seconds");
	const bool is_old = age > BACKUP_OLD_SECONDS;
	char last[64] = "there is no good one yet";

	if (!doctor_is_never(age))
		snprintf(last, sizeof(last), "the last good one is %.0f hours old",
			 floor(age / 3600));
	if (is_old && any_age <= BACKUP_OLD_SECONDS)
		doctor_say(d, DOCTOR_GOOD, "backup", NULL, "another node's is %.0f hours old",
			   floor(any_age / 3600));
	else if (doctor_has_units(d) && access(BACKUP_KEY, F_OK) && local_run(has_timer))
		doctor_say(d, is_old ? DOCTOR_LACKS : DOCTOR_WARN, "backup",
			   is_old ? doctor_fix_backup(d)
				  : "systemctl disable --now biomatchd-backup.timer  # if another "
				    "machine takes the backups",
			   "the timer makes none without " BACKUP_KEY "; %s", last);
	else if (doctor_metric(metrics, "biomatch_backup_failed") > 0 ||
		 (doctor_has_units(d) && local_run(is_failed)))
		doctor_say(d, DOCTOR_LACKS, "backup",
			   doctor_has_units(d) ? "systemctl start biomatchd-backup || journalctl "
						 "-n 20 -u biomatchd-backup"
					       : doctor_fix_backup(d),
			   "the last one has failed; %s", last);
	else
		doctor_say(d, is_old ? DOCTOR_LACKS : DOCTOR_GOOD, "backup", doctor_fix_backup(d),
			   "%s", last);
}

/* Returns the next step towards a backup in the vault. */
static const char *doctor_fix_copy(struct doctor *d, const struct reading *metrics)
{
	const bool is_suspended = doctor_metric(metrics, "biomatch_vault_copy_suspended") > 0;
	const char *copy = doctor_has_units(d)
				   ? "systemctl start biomatchd-copy || journalctl -n "
				     "20 -u 'biomatchd-copy*'"
				   : doctor_fix(d, "biomatchd-copy%s", d->config_option);

	if (is_suspended)
		return doctor_fix(d, "biomatchd --resume-copy%s  # unless this is a rehearsal",
				  d->config_option);
	if (access(PATH_IN(d->folder, "copy/destination"), F_OK) && errno == ENOENT)
		return "set up a vault at another site "
		       "(docs/recovery.md#copy-the-backups-to-a-vault)";
	return copy;
}

static void doctor_copy(struct doctor *d, const struct reading *metrics)
{
	static const char *const has_failed[] = {"systemctl", "--quiet", "is-failed",
						 "biomatchd-copy.service", NULL};
	const double age = doctor_metric(metrics, "biomatch_vault_backup_age_seconds");
	const double dump_age = doctor_metric(metrics, "biomatch_vault_dump_age_seconds");
	const bool is_old = age > BACKUP_OLD_SECONDS;

	if (doctor_is_never(age))
		doctor_say(d, DOCTOR_LACKS, "copy", doctor_fix_copy(d, metrics), "%s",
			   doctor_metric(metrics, "biomatch_vault_copy_suspended") > 0
				   ? "this store was restored, so none of its backups goes to the "
				     "vault yet"
				   : "no backup was ever read back from a vault; a fire would "
				     "destroy all backups");
	else
		doctor_say(d, is_old ? DOCTOR_LACKS : DOCTOR_GOOD, "copy",
			   doctor_fix_copy(d, metrics),
			   "the newest backup that was read back from the vault is %.0f hours old",
			   floor(age / 3600));
	if (is_old)
		return;
	if (dump_age > doctor_metric(metrics, "biomatch_vault_dump_age_limit_seconds"))
		doctor_say(d, DOCTOR_LACKS, "copy",
			   "journalctl -n 20 -u 'biomatchd-copy*'  # on the node that copies", "%s",
			   doctor_is_never(dump_age)
				   ? "the vault has no backup of PostgreSQL"
				   : doctor_fix(d,
						"PostgreSQL's backup in the vault is %.0f hours "
						"old, and still has people who were erased since",
						floor(dump_age / 3600)));
	else if (doctor_has_units(d) && local_run(has_failed))
		doctor_say(d, DOCTOR_WARN, "copy", "journalctl -n 20 -u 'biomatchd-copy*'",
			   "the last copy to the vault has failed, or has found another register");
}

void doctor_backups(struct doctor *d, const struct reading *metrics)
{
	doctor_backup(d, metrics);
	doctor_copy(d, metrics);
	if (doctor_metric(metrics, "biomatch_replay_awaited") > 0)
		doctor_say(
			d, DOCTOR_WARN, "restore",
			"biomatch audit replay FILE...  # with the audit feed's files; if nobody "
			"was erased in the lost time, give --close instead",
			"erased people may be back: after a restore or a copied store, calls "
			"that use stored faces fail with REPLAY_DUE, and after a forced "
			"promotion imports do");
}
