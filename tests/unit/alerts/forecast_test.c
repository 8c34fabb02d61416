/*
 * The forecast of a disk's room, and both figures of the alert BiomatchRoomEnds on simulated
 * histories: how often it warns in time, and how often wrongly. `make bench-forecast` prints them.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "watch/alerts/forecast.h"
#include "watch/alerts/rules.h"

#define FIRST_DAY 20000
#define HISTORIES 200
#define DAYS      260
#define PROMISED  30 /* days */
#define TOO_EARLY 60
#define KEEP      14
#define CHAIN     7

static void sample(struct forecast_trend *trend, int day, double size)
{
	(void)forecast_sample(trend, (FIRST_DAY + day) * CLOCK_DAY_MS, size);
}

/* Each digit is a day's growth, and '-' removes 6. */
static long growth_after(const char *days)
{
	struct forecast_trend trend = {0};
	double size = 0;

	sample(&trend, 0, size);
	for (int i = 0; days[i]; i++) {
		size += days[i] == '-' ? -6 : days[i] - '0';
		sample(&trend, i + 1, size);
	}
	return lround(forecast_growth(&trend));
}

static void test_only_lasting_growth_counts(void **state)
{
	(void)state;
	assert_int_equal(growth_after("999"), 0);
	assert_int_equal(growth_after("2222"), 2);
	assert_int_equal(growth_after("1111111999"), 1);
	assert_int_equal(growth_after("11111111111111-1"), 1);
	assert_int_equal(growth_after("111111-111111-111111-111"), 0);
	assert_int_equal(growth_after("700000070000007000000"), 1);
	assert_int_equal(growth_after("5555555555555555555555555550000000"), 0);
}

static void test_free_pages_serve_only_their_file(void **state)
{
	const struct forecast_claim claims[] = {forecast_file(1, 1000), forecast_file(2, 0)};

	(void)state;
	assert_int_equal(forecast_days(40, claims, 1), 1040);
	assert_int_equal(forecast_days(40, claims, 2), 20);
	assert_int_equal(forecast_days(-1, claims, 1), 0);
	assert_int_equal(forecast_days(1e9, claims, 2), FORECAST_MOST_DAYS);
}

static void test_backups_claim_their_peak(void **state)
{
	struct forecast_backups first = {
		.keep = KEEP, .chain = CHAIN, .in_wholes = 70, .whole = 70};
	struct forecast_claim claims[FORECAST_BACKUP_CLAIMS];

	(void)state;
	forecast_backups(&first, 0, claims);
	assert_int_equal(forecast_days(140, claims, FORECAST_BACKUP_CLAIMS), FORECAST_MOST_DAYS);
	assert_int_equal(forecast_days(139, claims, FORECAST_BACKUP_CLAIMS), 6);
	first.keep = 100000;
	forecast_backups(&first, 0, claims);
	assert_int_equal(forecast_days(1070, claims, FORECAST_BACKUP_CLAIMS), 100);
}

struct story {
	const char *name;
	bool has_import, has_backups, has_bad_clock;
	double holidays, later;        /* further growth in one week of 13, and from a day on */
	int least_in_time, most_wrong; /* per cent */
};

struct day {
	int clock;
	double data, peak; /* the peak is the most that the disk holds on this day */
	struct forecast_backups backups;
};

static double draw(double low, double high)
{
	static uint64_t seed = 1;

	seed = seed * 6364136223846793005u + 1442695040888963407u;
	return low + (high - low) * ldexp((double)(seed >> 11), -53);
}

/* Returns the directory after the pruning of this night. */
static struct forecast_backups kept_after(const double *files, int night)
{
	struct forecast_backups kept = {.keep = KEEP, .chain = CHAIN};

	for (int i = night < KEEP ? 0 : (night + 1 - KEEP) / CHAIN * CHAIN; i <= night; i++) {
		if (i % CHAIN) {
			kept.links[kept.n_links++] = files[i];
			kept.in_links += files[i];
		} else {
			kept.whole = files[i];
			kept.in_wholes += files[i];
		}
	}
	return kept;
}

/* A weekday adds 1, give or take a fifth. A day of the weekend adds from nothing to 2. */
static void invent(const struct story *story, int full, struct day days[DAYS])
{
	const int import = (int)draw(0, full - TOO_EARLY), length = (int)draw(1, 4);
	const int change = (int)draw(0, full), holiday = (int)draw(0, 91);
	const int leap = story->has_bad_clock ? (int)draw(-400, 400) : 0;
	const double weekend = draw(0, 2);
	double data = 100, held = 0, files[DAYS];

	for (int i = 0; i < DAYS; i++) {
		double more = draw(0.8, 1.2) * ((i + holiday) % 7 < 2 ? weekend : 1);

		more *= 1 + story->holidays * ((i + holiday) % 91 < 7) +
			story->later * (i >= change);
		if (story->has_import && i >= import && i < import + length)
			more += draw(10, 50);
		data += more;
		files[i] = !story->has_backups ? 0 : i % CHAIN ? 3 * more : data;
		days[i] = (struct day){i + leap * (i >= change && i < change + 5), data,
				       data + held + files[i], kept_after(files, i)};
		held = days[i].backups.in_wholes + days[i].backups.in_links;
	}
}

static double alert_limit(void)
{
	const struct rule *rule = rules;

	while (strcmp(rule->name, "BiomatchRoomEnds") != 0)
		rule++;
	return rule->limit / CLOCK_DAY_S;
}

/* Returns how many days lie between the first warning and the full disk. */
static int play(const struct story *story)
{
	static struct day days[DAYS];
	const int last_good = (int)draw(120, DAYS - 20);
	const double limit = alert_limit();
	struct forecast_trend trend = {0};
	double disk = 0;
	int ahead = 0;

	invent(story, last_good, days);
	for (int i = 0; i <= last_good; i++)
		disk = fmax(disk, days[i].peak);
	for (const struct day *day = days; day < days + DAYS && day->peak <= disk; day++) {
		const double used = day->data + day->backups.in_wholes + day->backups.in_links;
		struct forecast_claim claims[1 + FORECAST_BACKUP_CLAIMS] = {0};

		sample(&trend, day->clock, day->data);
		claims[0] = forecast_file(forecast_growth(&trend), 0);
		if (story->has_backups)
			forecast_backups(&day->backups, claims[0].daily, claims + 1);
		if (ahead || forecast_days(disk - used, claims, 1 + FORECAST_BACKUP_CLAIMS) < limit)
			ahead++;
	}
	return ahead;
}

static void test_warns_in_time_and_not_before(void **state)
{
	static const struct story stories[] = {
		{"ordinary weeks", .least_in_time = 100},
		{"an import of up to three days", .has_import = true, .least_in_time = 100},
		{"a wrong clock for five days", .has_bad_clock = true, .least_in_time = 99},
		{"backups on the store's disk", .has_backups = true, .least_in_time = 100},
		/* The import's links can nearly fill the disk before they are pruned. */
		{"these backups and an import", .has_import = true, .has_backups = true,
		 .least_in_time = 100, .most_wrong = 25},
		{"holiday weeks with half as much again", .holidays = 0.5, .least_in_time = 95},
		{"growth doubles on some day", .later = 1, .least_in_time = 75},
	};
	bool is_good = true;

	(void)state;
	printf("| %d histories each | warned %d days ahead | least days | warned over %d days "
	       "ahead |\n"
	       "|---|--:|--:|--:|\n",
	       HISTORIES, PROMISED, TOO_EARLY);
	for (size_t s = 0; s < sizeof(stories) / sizeof(*stories); s++) {
		int in_time = 0, wrong = 0, least = DAYS;

		for (int i = 0; i < HISTORIES; i++) {
			const int ahead = play(&stories[s]);

			in_time += ahead >= PROMISED;
			wrong += ahead > TOO_EARLY;
			least = ahead < least ? ahead : least;
		}
		printf("| %s | %d | %d | %d |\n", stories[s].name, in_time, least, wrong);
		is_good &= 100 * in_time >= stories[s].least_in_time * HISTORIES &&
			   100 * wrong <= stories[s].most_wrong * HISTORIES;
	}
	assert_true(is_good);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_only_lasting_growth_counts),
		cmocka_unit_test(test_free_pages_serve_only_their_file),
		cmocka_unit_test(test_backups_claim_their_peak),
		cmocka_unit_test(test_warns_in_time_and_not_before),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
