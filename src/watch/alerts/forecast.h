/*
 * Forecasts the day on which a disk is full. A trend finds the lasting growth of one size. Each
 * user of the disk then has a claim, and the disk is full when the claims exceed its room.
 * All sizes are bytes.
 *
 * Thread: any; a structure belongs to one thread at a time.  Errors: none.  Owns: nothing.
 */
#ifndef WATCH_ALERTS_FORECAST_H
#define WATCH_ALERTS_FORECAST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A forecast looks no further ahead. */
#define FORECAST_MOST_DAYS 3650
#define FORECAST_HISTORY   27

/* Begin with all zeros. It holds rates and no dates, so a wrong clock or a stop spoils one rate. */
struct forecast_trend {
	int64_t at_ms; /* of the last sample */
	double size;
	uint64_t n;
	double daily[FORECAST_HISTORY]; /* the newest first */
};

/* Uses one sample a day, and ignores the others. Returns whether the trend has changed. */
bool forecast_sample(struct forecast_trend *trend, int64_t at_ms, double size);
/* Returns the growth a day that has lasted four days or recurs every week, or else 0. */
double forecast_growth(const struct forecast_trend *trend);

/* After d days, a user needs now + d * daily more, but at least 0 and at most `most`. */
struct forecast_claim {
	double now, daily, most;
};

/* Returns the claim of a file that first fills its free pages. */
struct forecast_claim forecast_file(double growth, double free_bytes);

/* A directory of nightly backups. */
struct forecast_backups {
	uint64_t keep, chain;       /* its rules; both are at least 1 */
	double in_wholes, in_links; /* with unfinished files; an index counts as a link */
	double whole, index;        /* the newest of each */
	uint64_t n_links;
	double links[FORECAST_HISTORY]; /* the newest ones */
};

#define FORECAST_BACKUP_CLAIMS 4
/*
 * Claims what the directory will hold just before a pruning. Its own history would mislead: it
 * grows for weeks after the first night or an import, and then stops.
 */
void forecast_backups(const struct forecast_backups *backups, double store_growth,
		      struct forecast_claim out[FORECAST_BACKUP_CLAIMS]);

/* Returns for how many whole days the room lasts. */
unsigned forecast_days(double room, const struct forecast_claim *claims, size_t n);

#endif
