#include "progress.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"

/* Seconds between two lines on a terminal, and in a log. */
#define PROGRESS_TERMINAL 0.5
#define PROGRESS_LOG      15.0
/* The first pictures include the start of the workers, so they give no estimate. */
#define PROGRESS_MIN_PICTURES 16

static pthread_mutex_t progress_lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
	unsigned step, steps;
	const char *name, *unit;
	size_t done, total;   /* units of this step */
	size_t seen, planned; /* pictures of all steps */
	double seen_seconds;
	double began, counted, shown;
} progress;

static double progress_now(void)
{
	return (double)clock_monotonic_ns() / 1e9;
}

static void progress_print_time(double seconds)
{
	if (seconds < 90)
		fprintf(stderr, "%.0f s", seconds + 0.5);
	else if (seconds < 90 * 60)
		fprintf(stderr, "%.0f min", seconds / 60);
	else
		fprintf(stderr, "%.1f h", seconds / 3600);
}

/* Estimates the time for the remaining pictures, plus the rest of a step with other units. */
static double progress_left(void)
{
	double left = 0;

	if (progress.planned > progress.seen)
		left = progress.seen_seconds / (double)progress.seen *
		       (double)(progress.planned - progress.seen);
	if (progress.unit && progress.done && progress.total > progress.done)
		left += (progress.counted - progress.began) / (double)progress.done *
			(double)(progress.total - progress.done);
	return left;
}

static void progress_show(bool stays)
{
	progress_erase();
	if (progress.steps)
		fprintf(stderr, "step %u of %u, %s%s", progress.step, progress.steps, progress.name,
			progress.total ? ": " : "");
	if (progress.total)
		fprintf(stderr, "%zu of %zu %s", progress.done, progress.total,
			progress.unit ?: "pictures");
	if (progress.seen >= PROGRESS_MIN_PICTURES && progress_left() > 0) {
		fputs(", about ", stderr);
		progress_print_time(progress_left());
		fputs(" left", stderr);
	}
	fputc(stays ? '\n' : '\r', stderr);
	progress.shown = progress_now();
}

static void progress_begin(size_t total, const char *unit)
{
	progress.done = 0;
	progress.total = total;
	progress.unit = unit;
	progress.began = progress.counted = progress_now();
}

void progress_plan(unsigned steps, size_t pictures)
{
	progress.steps = steps;
	progress.planned = pictures;
}

void progress_step(const char *name, size_t total, const char *unit)
{
	if (!progress.steps) {
		progress_begin(total, unit);
		return;
	}
	progress.step++;
	progress.name = name;
	progress_begin(total, unit);
	progress_show(true);
}

void progress_count(size_t pictures)
{
	if (progress.steps)
		return;
	progress.planned = progress.seen + pictures;
	progress_begin(pictures, NULL);
}

static bool progress_is_due(bool terminal)
{
	const double silent = progress.counted - progress.shown;

	if (terminal)
		return silent >= PROGRESS_TERMINAL;
	return progress.steps && (silent >= PROGRESS_LOG ||
				  (!progress.unit && progress.seen == PROGRESS_MIN_PICTURES));
}

void progress_add(void)
{
	const bool terminal = isatty(STDERR_FILENO);
	double now;

	pthread_mutex_lock(&progress_lock);
	now = progress_now();
	progress.done++;
	if (!progress.unit) {
		progress.seen++;
		progress.seen_seconds += now - progress.counted;
	}
	progress.counted = now;
	if (progress_is_due(terminal))
		progress_show(!terminal);
	pthread_mutex_unlock(&progress_lock);
}

void progress_erase(void)
{
	if (isatty(STDERR_FILENO))
		fputs("\033[K", stderr);
}
