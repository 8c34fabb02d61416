#include "days_left.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/disk.h"
#include "disks.h"
#include "ops.h"
#include "service/cluster.h"
#include "store/audit/logs.h"
#include "store/db/usage.h"
#include "trends.h"

/* The store, every copy, and at least 16 directories of backups. */
#define DAYS_USERS (AUDIT_MAX_LOGS + 16)

enum days_place { DAYS_MAP, DAYS_STORE, DAYS_COPIES, DAYS_BACKUPS };

/* A database, or a directory of backups. */
struct days_user {
	enum days_place place;
	char name[NAME_MAX + 1];
	struct disks_space disk;
	double bytes;
	struct forecast_claim claims[FORECAST_BACKUP_CLAIMS];
};

struct days_survey {
	struct trends *trends;
	unsigned days[DAYS_LEFT_PLACES]; /* UINT_MAX until a place is measured */
	size_t n;
	struct days_user users[DAYS_USERS]; /* the store is the first */
};

static int days_add_database(struct days_survey *survey, enum days_place place, const char *name,
			     struct db *db, struct db_usage *usage)
{
	struct days_user *user = &survey->users[survey->n];
	int error = db_usage(db, usage);

	if (!error)
		error = disks_measure(db_path(db), &user->disk);
	if (error)
		return error;
	user->place = place;
	snprintf(user->name, sizeof(user->name), "%s", name);
	user->bytes = (double)(usage->data_bytes + usage->free_bytes);
	user->claims[0] = forecast_file(trends_follow(survey->trends, TRENDS_DATA, name,
						      user->disk.at_ms, (double)usage->data_bytes),
					(double)usage->free_bytes);
	survey->n++;
	return 0;
}

static int days_add_store(struct days_survey *survey, struct db *db)
{
	struct forecast_claim claim;
	struct db_usage usage;
	const int error = days_add_database(survey, DAYS_STORE, "", db, &usage);

	if (error)
		return error;
	claim = forecast_file(survey->users[0].claims[0].daily, 0);
	survey->days[DAYS_MAP] =
		forecast_days((double)(usage.map_bytes - disk_reserve(usage.map_bytes)) -
				      (double)usage.data_bytes,
			      &claim, 1);
	return 0;
}

/* A copy that cannot be measured counts among the other files of its disk. */
static int days_add_copy(void *survey, const char *node, struct db *db)
{
	struct db_usage usage;

	return days_add_database(survey, DAYS_COPIES, node, db, &usage);
}

static void days_add_backups(void *ctx, const struct disks_backups *backups)
{
	struct days_survey *survey = ctx;
	const struct days_user *store = survey->users;
	struct days_user *user;

	if (survey->n == DAYS_USERS)
		return;
	user = &survey->users[survey->n++];
	user->place = DAYS_BACKUPS;
	snprintf(user->name, sizeof(user->name), "%.*s", NAME_MAX, backups->dir);
	user->disk = backups->is_beside_store ? store->disk : backups->space;
	/* Since the note was written, a reboot may have given its number to the store's disk. */
	if (!backups->is_beside_store && user->disk.device == store->disk.device)
		user->disk.device = UINT64_MAX;
	user->bytes = backups->files.in_wholes + backups->files.in_links;
	forecast_backups(&backups->files, store->claims[0].daily, user->claims);
}

/* Returns the days of one user's disk, with the claims of all who share it. */
static unsigned days_of_disk(const struct days_survey *survey, const struct days_user *user)
{
	struct forecast_claim claims[DAYS_USERS * FORECAST_BACKUP_CLAIMS + 1];
	const struct days_user *first = user;
	struct disks_space disk = user->disk;
	double ours = 0, growth;
	size_t n = 0;

	for (size_t i = survey->n; i--;) {
		if (survey->users[i].disk.device != disk.device)
			continue;
		first = &survey->users[i];
		if (first->disk.at_ms > disk.at_ms)
			disk = first->disk;
		ours += first->bytes;
		memcpy(claims + n, first->claims, sizeof(first->claims));
		n += FORECAST_BACKUP_CLAIMS;
	}
	/* Other files have grown by the loss of room that our own files do not explain. */
	growth = trends_follow(survey->trends, TRENDS_OTHER_FILES, first->name, disk.at_ms,
			       -disk.room - ours);
	claims[n++] = forecast_file(growth, 0);
	return forecast_days(disk.room, claims, n);
}

static void days_measure(const struct ops *ops, struct days_survey *survey)
{
	survey->trends = ops->trends;
	for (size_t i = 0; i < DAYS_LEFT_PLACES; i++)
		survey->days[i] = UINT_MAX;
	if (days_add_store(survey, ops->db))
		return;
	service_each_copy(ops->service, days_add_copy, survey);
	if (disks_each_backups(db_path(ops->db), days_add_backups, survey))
		return;
	for (size_t i = 0; i < survey->n; i++) {
		const struct days_user *user = &survey->users[i];
		const unsigned days = days_of_disk(survey, user);

		survey->days[user->place] = MIN(survey->days[user->place], days);
	}
}

size_t days_left_list(const struct ops *ops, struct days_left out[DAYS_LEFT_PLACES])
{
	static const char *const places[DAYS_LEFT_PLACES] = {"map", "store", "copies", "backups"};
	struct days_survey *survey = calloc(1, sizeof(*survey));
	size_t n = 0;

	if (!survey)
		return 0;
	days_measure(ops, survey);
	for (size_t i = 0; i < DAYS_LEFT_PLACES; i++) {
		if (survey->days[i] != UINT_MAX)
			out[n++] = (struct days_left){places[i], survey->days[i]};
	}
	free(survey);
	return n;
}
