#include "history.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"

#define MINUTE_MS 60000LL
#define HOUR_MS   (60 * MINUTE_MS)

/* Buckets of a histogram at most. */
#define BUCKETS_MAX 32

void history_deinit(struct history *history)
{
	for (size_t i = 0; i < history->n_series; i++) {
		free((char *)(uintptr_t)history->series[i].name);
		free((char *)(uintptr_t)history->series[i].labels);
	}
	for (size_t i = 0; i < history->n_points; i++)
		free(history->points[i]);
	free(history->series);
	free(history->points);
	*history = (struct history){0};
}

/* Makes room for one more element of this size. */
static int history_reserve(void **array, size_t n, size_t *max, size_t size)
{
	void *larger;

	if (n < *max)
		return 0;
	larger = realloc(*array, (*max ? 2 * *max : 64) * size);
	if (!larger)
		return BM_ENOMEM;
	*array = larger;
	*max = *max ? 2 * *max : 64;
	return 0;
}

static int history_add_series(struct history *history, const struct sample *sample)
{
	struct sample copy = {.name = strdup(sample->name), .labels = strdup(sample->labels)};

	if (!copy.name || !copy.labels ||
	    history_reserve((void **)&history->series, history->n_series, &history->max_series,
			    sizeof(copy))) {
		free((char *)(uintptr_t)copy.name);
		free((char *)(uintptr_t)copy.labels);
		return BM_ENOMEM;
	}
	history->series[history->n_series++] = copy;
	return 0;
}

/*
 * The number of the sample's series, which is added where it is new. Samples keep their order
 * from reading to reading, so the search begins behind the one found before.
 */
static int history_find_series(struct history *history, const struct sample *sample, size_t *at)
{
	for (size_t i = 0; i < history->n_series; i++) {
		size_t next = (*at + 1 + i) % history->n_series;
		const struct sample *series = &history->series[next];

		if (!strcmp(series->labels, sample->labels) &&
		    !strcmp(series->name, sample->name)) {
			*at = next;
			return 0;
		}
	}
	*at = history->n_series;
	return history_add_series(history, sample);
}

/* How far apart readings of this age need to be. */
static int64_t history_spacing(int64_t age_ms)
{
	if (age_ms <= HOUR_MS / 4)
		return MINUTE_MS / 4;
	return age_ms <= HOUR_MS ? MINUTE_MS : CLOCK_DAY_MS / 60;
}

static void history_remove(struct history *history, size_t i)
{
	free(history->points[i]);
	history->n_points--;
	memmove(history->points + i, history->points + i + 1,
		(history->n_points - i) * sizeof(history->points[0]));
}

static void history_thin(struct history *history)
{
	int64_t now_ms = history_newest(history)->at_ms;

	for (size_t i = history->n_points - 1; i-- > 1;) {
		if (history->points[i + 1]->at_ms - history->points[i - 1]->at_ms <=
		    history_spacing(now_ms - history->points[i]->at_ms))
			history_remove(history, i);
	}
	while (history->n_points > 2 && now_ms - history->points[1]->at_ms >= CLOCK_DAY_MS)
		history_remove(history, 0);
}

static int history_number(struct history *history, const struct reading *reading,
			  bool (*keep)(const char *family))
{
	size_t at = history->n_series - 1;
	int error = 0;

	for (size_t i = 0; !error && i < reading->n; i++) {
		if (keep(reading->samples[i].name))
			error = history_find_series(history, &reading->samples[i], &at);
	}
	return error;
}

int history_add(struct history *history, const struct reading *reading,
		bool (*keep)(const char *family))
{
	int error = history_number(history, reading, keep);
	struct history_point *point;
	size_t at = history->n_series - 1;

	if (!error)
		error = history_reserve((void **)&history->points, history->n_points,
					&history->max_points, sizeof(point));
	if (error)
		return error;
	point = malloc(sizeof(*point) + history->n_series * sizeof(point->values[0]));
	if (!point)
		return BM_ENOMEM;
	point->at_ms = reading->uptime_ms;
	point->n = history->n_series;
	for (size_t i = 0; i < point->n; i++)
		point->values[i] = NAN;
	for (size_t i = 0; i < reading->n; i++) {
		if (keep(reading->samples[i].name) &&
		    !history_find_series(history, &reading->samples[i], &at))
			point->values[at] = reading->samples[i].value;
	}
	history->points[history->n_points++] = point;
	history_thin(history);
	return 0;
}

const struct history_point *history_before(const struct history *history, int64_t at_ms)
{
	size_t i = history->n_points - 1;

	while (i && history->points[i]->at_ms > at_ms)
		i--;
	return history->points[i];
}

const struct history_point *history_newest(const struct history *history)
{
	return history->points[history->n_points - 1];
}

bool history_is_one_of(const char *value, const char *list)
{
	size_t len = strlen(value);

	for (const char *at = list; at; at = strchr(at, '|')) {
		at += *at == '|';
		if (!strncmp(at, value, len) && (at[len] == '|' || !at[len]))
			return true;
	}
	return false;
}

bool history_selects(const struct selector *selector, const struct sample *series)
{
	char value[READING_LABEL_MAX];

	if (strcmp(series->name, selector->family) != 0)
		return false;
	for (const char *const *label = selector->labels; *label; label += 2) {
		reading_label(series, label[0], value);
		if (!history_is_one_of(value, label[1]))
			return false;
	}
	return true;
}

bool history_has(const struct history_point *point, size_t series)
{
	return series < point->n && !isnan(point->values[series]);
}

double history_value(const struct history_point *point, size_t series)
{
	return history_has(point, series) ? point->values[series] : 0;
}

double history_growth(const struct history *history, const struct selector *selector,
		      const struct history_point *from, const struct history_point *to)
{
	double sum = 0;

	for (size_t i = 0; i < history->n_series; i++) {
		if (history_selects(selector, &history->series[i]))
			sum += history_value(to, i) - history_value(from, i);
	}
	return sum;
}

struct bucket {
	double bound, count; /* observations up to the bound */
};

static int history_compare_buckets(const void *a, const void *b)
{
	const struct bucket *x = a, *y = b;

	return (x->bound > y->bound) - (x->bound < y->bound);
}

/* Within a bucket by a straight line, as Prometheus does; the last has no upper bound. */
static double history_interpolate(const struct bucket *buckets, size_t n, double rank)
{
	double low = 0, below = 0;

	for (size_t i = 0; i < n; i++) {
		if (buckets[i].count >= rank)
			return isinf(buckets[i].bound)
				       ? low
				       : low + (buckets[i].bound - low) * (rank - below) /
							 (buckets[i].count - below);
		low = buckets[i].bound;
		below = buckets[i].count;
	}
	return low;
}

double history_quantile(const struct history *history, const struct selector *selector,
			const struct history_point *from, const struct history_point *to, double q)
{
	struct bucket buckets[BUCKETS_MAX];
	char bound[READING_LABEL_MAX];
	size_t n = 0;

	for (size_t i = 0; i < history->n_series && n < BUCKETS_MAX; i++) {
		if (!history_selects(selector, &history->series[i]))
			continue;
		reading_label(&history->series[i], "le", bound);
		buckets[n++] = (struct bucket){strtod(bound, NULL),
					       history_value(to, i) - history_value(from, i)};
	}
	if (!n)
		return NAN;
	qsort(buckets, n, sizeof(buckets[0]), history_compare_buckets);
	if (buckets[n - 1].count <= 0)
		return NAN;
	return history_interpolate(buckets, n, q * buckets[n - 1].count);
}
