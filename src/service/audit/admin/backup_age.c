/* The metrics of backups, and of their copies in the vault. */
#include <math.h>
#include <sys/param.h>

#include "backup.h"
#include "base/clock.h"
#include "service/replication/notices/notices.h"
#include "store/backup/backup.h"
#include "watch/alerts/reading.h"
#include "watch/metrics/scrape.h"

/* When a backup's date was first seen here. */
struct backup_sighting {
	int64_t date_ms, uptime_ms;
};

/*
 * Returns a backup's age in seconds. If the clock has gone back, the date may lie in the future,
 * and would hide missing backups until then. So the age is at least the time since it was seen.
 */
static double backup_age_s(struct backup_sighting *first, int64_t date_ms)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	int64_t seen_ms;

	pthread_mutex_lock(&lock);
	if (!first->uptime_ms || first->date_ms != date_ms)
		*first = (struct backup_sighting){date_ms, reading_uptime_ms()};
	seen_ms = reading_uptime_ms() - first->uptime_ms;
	pthread_mutex_unlock(&lock);
	return fmax((double)(clock_wall_ms() - date_ms), (double)seen_ms) / 1000;
}

/* Adds the other nodes' copies to the vault, and returns when their newest backup began, or 0. */
static int64_t backup_ask_nodes(struct service *service, struct backup_vault *vault)
{
	const struct roster *roster;
	int64_t newest_ms = 0;

	if (!service->notices)
		return 0;
	roster = notices_lock(service);
	for (size_t i = 0; i < roster->n; i++) {
		const struct roster_node *node = &roster->nodes[i];

		if (node->is_own || node->is_retired)
			continue;
		newest_ms = MAX(newest_ms, node->state.backups.newest_ms);
		backup_vault_join(vault, &node->state.vault);
	}
	notices_unlock(service);
	/* A node whose own timer keeps backups does not rely on the others'. */
	return roster_own_backups(service).newest_ms ? 0 : newest_ms;
}

void backup_write_metrics(struct service *service, struct scrape *out)
{
	static struct backup_sighting own, others, copy, dump;
	const char *folder = db_path(service->options.db);
	const struct backup_status status = backup_status_read(folder);
	struct backup_vault vault = backup_vault_read(folder);
	const double others_s = backup_age_s(&others, backup_ask_nodes(service, &vault));
	const double own_s = backup_age_s(&own, status.good_ms);

	metric_backup_age_seconds(out, own_s);
	metric_register_backup_age_seconds(out, fmin(own_s, others_s));
	metric_backup_failed(out, status.failed);
	metric_vault_backup_age_seconds(out, backup_age_s(&copy, vault.backup_ms));
	metric_vault_copy_suspended(out, backup_is_copy_suspended(folder));
	if (service->options.cluster.log)
		metric_vault_dump_age_seconds(out, backup_age_s(&dump, vault.dump_ms));
}
