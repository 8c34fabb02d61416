/* The times of calls by second, a panel for each kind. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "fleet.h"
#include "match/accuracy/det.h"
#include "tools/calibrate/plot_files.h"

#define WIDTH           960
#define LEFT            64.0
#define RIGHT           (WIDTH - 20.0)
#define TOP             86.0
#define PANEL           112.0 /* from one to the next */
#define HEIGHT_OF_PANEL 88.0
#define BOTTOM          52.0

static const struct scale milliseconds = {-1, 3};

struct timeline {
	const struct fleet *fleet;
	size_t n_phases;
	enum kind kinds[KINDS];
	size_t n_kinds;
	double top; /* of the panel under way */
	double seconds;
};

/* A call's second and time. */
struct moment {
	unsigned second;
	double ms;
};

struct moments {
	struct moment *list;
	size_t n;
};

static int by_second(const void *a, const void *b)
{
	unsigned x = ((const struct moment *)a)->second, y = ((const struct moment *)b)->second;

	return (x > y) - (x < y);
}

/* The calls of a kind that were answered with OK, over lines that are well. */
static struct moments moments_of(const struct fleet *fleet, enum kind kind)
{
	struct moments m = {0};
	size_t all = 1;

	for (size_t i = 0; i < fleet->n; i++)
		all += fleet->endpoints[i].n;
	m.list = calloc(all, sizeof(*m.list));
	must(m.list ? 0 : BM_ENOMEM, "samples");
	for (size_t i = 0; i < fleet->n; i++) {
		const struct endpoint *e = &fleet->endpoints[i];

		for (const struct sample *s = e->samples; s < e->samples + e->n; s++) {
			if (s->kind == kind && s->code == GRPC_OK && !s->troubled)
				m.list[m.n++] = (struct moment){(unsigned)s->at, (double)s->ms};
		}
	}
	qsort(m.list, m.n, sizeof(*m.list), by_second);
	return m;
}

static double at_x(const struct timeline *t, double second)
{
	return LEFT + second / t->seconds * (RIGHT - LEFT);
}

static double at_y(const struct timeline *t, double ms)
{
	return t->top + HEIGHT_OF_PANEL * (1 - scale_at(&milliseconds, ms));
}

/* One line along the seconds; a second without a call breaks it. */
static void draw_quantile(const struct plot_pen *pen, const struct timeline *t,
			  const struct moments *m, double q, unsigned colour)
{
	double *ms = calloc(m->n + 1, sizeof(*ms));
	struct plot_xy at, before = {0};

	must(ms ? 0 : BM_ENOMEM, "samples");
	for (size_t i = 0; i < m->n; before = at) {
		unsigned second = m->list[i].second;
		bool joined = i && m->list[i - 1].second + 1 == second;
		size_t n = 0;

		for (; i < m->n && m->list[i].second == second; i++)
			ms[n++] = m->list[i].ms;
		at = (struct plot_xy){at_x(t, second + 0.5), at_y(t, quantile(ms, n, q))};
		plot_line(pen, colour, 2, joined ? before : at, at);
	}
	free(ms);
}

static void draw_panel(const struct plot_pen *pen, struct timeline *t, size_t panel)
{
	struct moments m = moments_of(t->fleet, t->kinds[panel]);
	char text[16];

	t->top = TOP + (double)panel * PANEL;
	for (int e = milliseconds.low; e <= milliseconds.high; e++) {
		snprintf(text, sizeof(text), e == milliseconds.high ? "%g+" : "%g", pow(10, e));
		plot_level(pen, LEFT, RIGHT, at_y(t, pow(10, e)), text);
	}
	plot_text(pen, LEFT + 4, t->top - 6, PLOT_START, tally_kind(t->kinds[panel]));
	draw_quantile(pen, t, &m, 0.99, PLOT_ORANGE);
	draw_quantile(pen, t, &m, 0.5, PLOT_BLUE);
	free(m.list);
}

static double begin_of(const struct timeline *t, size_t phase)
{
	const struct phase *phases = t->fleet->phases;

	return (double)(phases[phase].from_ns - phases[0].from_ns) / 1e9;
}

/* Names of short phases would meet: they stand on three lines by turns. */
static void draw_phases(const struct plot_pen *pen, const struct timeline *t, double bottom)
{
	const struct plot_stroke dashes = {PLOT_INK, 1, 2, 4};

	for (size_t i = 0; i < t->n_phases; i++) {
		double x = at_x(t, begin_of(t, i)), y = 34 + 14 * (double)(i % 3);
		bool last = i + 1 == t->n_phases;

		plot_text(pen, last ? RIGHT : x + 3, y, last ? PLOT_END : PLOT_START,
			  t->fleet->phases[i].name);
		pen->line(pen->ctx, &dashes, (struct plot_xy[]){{x, y - 10}, {x, bottom}}, 2);
	}
}

static void draw_seconds(const struct plot_pen *pen, const struct timeline *t, double bottom)
{
	double step = t->seconds > 200 ? 60 : 10;

	for (double s = 0; s <= t->seconds; s += step) {
		char text[16];

		snprintf(text, sizeof(text), "%.0f", s);
		plot_text(pen, at_x(t, s), bottom + 18, PLOT_MIDDLE, text);
	}
	plot_text(pen, (LEFT + RIGHT) / 2, bottom + 38, PLOT_MIDDLE, "seconds");
}

static void draw(const struct plot_pen *pen, const void *arg)
{
	struct timeline t = *(const struct timeline *)arg;
	double bottom = TOP + (double)(t.n_kinds - 1) * PANEL + HEIGHT_OF_PANEL;

	plot_text(
		pen, LEFT, 16, PLOT_START,
		"Milliseconds of a call as the endpoint sees it, by second: p50 blue, p99 orange");
	draw_phases(pen, &t, bottom);
	for (size_t i = 0; i < t.n_kinds; i++)
		draw_panel(pen, &t, i);
	draw_seconds(pen, &t, bottom);
}

void timeline_draw(const struct fleet *fleet, size_t n_phases, const char *path)
{
	const struct phase *last = &fleet->phases[n_phases - 1];
	struct timeline t = {.fleet = fleet, .n_phases = n_phases};
	const char *failed;
	int height;

	t.seconds = begin_of(&t, n_phases - 1) + last->took;
	for (int kind = 0; kind < KINDS; kind++) {
		struct moments m = moments_of(fleet, (enum kind)kind);

		if (m.n && kind != CHECK)
			t.kinds[t.n_kinds++] = (enum kind)kind;
		free(m.list);
	}
	height = (int)(TOP + (double)t.n_kinds * PANEL + BOTTOM - 24);
	failed = plot_files_write(path, (struct plot){WIDTH, height, "Times of calls", draw, &t});
	if (failed)
		fprintf(stderr, "fleet: %s.svg: %s\n", path, failed);
}
