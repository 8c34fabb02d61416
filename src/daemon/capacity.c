/*
 * The daemon has no photograph, so it draws a face that detectors accept. The networks take as
 * long for it as for a real one.
 */
#include "capacity.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>

#include "base/clock.h"
#include "base/processors.h"

#define CAPACITY_WIDTH  640
#define CAPACITY_HEIGHT 480
#define CAPACITY_HEADER 26
/* The fastest run counts. None begins after this time. */
#define CAPACITY_RUNS 3
#define CAPACITY_NS   (200 * CLOCK_NS_PER_MS)

/* A BMP file with the oldest header; the last row comes first. */
struct capacity_picture {
	uint8_t header[CAPACITY_HEADER];
	uint8_t pixels[CAPACITY_HEIGHT][CAPACITY_WIDTH][3];
};

/* From the middle of the picture, and mirrored there. */
static const struct capacity_ellipse {
	int x, y, rx, ry;
	unsigned colour;
} capacity_face[] = {
	{0, 85, 38, 50, 0xb08466},   /* neck */
	{0, -25, 84, 98, 0x35261c},  /* hair */
	{0, 5, 71, 94, 0xd6a888},    /* face */
	{31, -17, 21, 13, 0xb58a70}, /* eyelid */
	{31, -35, 20, 4, 0x40302a},  /* eyebrow */
	{31, -16, 14, 6, 0xe8e4e0},  /* eye */
	{31, -16, 6, 6, 0x2a1e18},   /* iris */
	{0, 23, 16, 8, 0xb58268},    /* nose */
	{8, 25, 4, 3, 0x60382c},     /* nostril */
	{0, 52, 26, 8, 0xb06058},    /* lips */
	{0, 51, 25, 2, 0x602c28},    /* mouth */
};

static void capacity_paint(struct capacity_picture *picture, const struct capacity_ellipse *e)
{
	for (int y = e->y - e->ry; y <= e->y + e->ry; y++) {
		for (int x = -e->x - e->rx; x <= e->x + e->rx; x++) {
			const double dx = (double)(abs(x) - e->x) / e->rx;
			const double dy = (double)(y - e->y) / e->ry;
			const double cover = fmin(3 * (1.15 - dx * dx - dy * dy), 1);
			uint8_t *to =
				picture->pixels[CAPACITY_HEIGHT / 2 - y][CAPACITY_WIDTH / 2 + x];

			for (int c = 0; c < 3 && cover > 0; c++)
				to[c] = (uint8_t)((1 - cover) * to[c] +
						  cover * (e->colour >> 8 * c & 255));
		}
	}
}

static void capacity_draw(struct capacity_picture *picture)
{
	static const uint8_t header[CAPACITY_HEADER] = {'B',
							'M',
							[10] = CAPACITY_HEADER,
							[14] = 12,
							[18] = CAPACITY_WIDTH % 256,
							CAPACITY_WIDTH / 256,
							CAPACITY_HEIGHT % 256,
							CAPACITY_HEIGHT / 256,
							1,
							[24] = 24};

	memcpy(picture->header, header, sizeof(header));
	memset(picture->pixels, 200, sizeof(picture->pixels));
	for (size_t i = 0; i < sizeof(capacity_face) / sizeof(capacity_face[0]); i++)
		capacity_paint(picture, &capacity_face[i]);
}

static int64_t capacity_read_clock(clockid_t clock)
{
	struct timespec now;

	return clock_gettime(clock, &now) ? 0 : now.tv_sec * CLOCK_NS_PER_SEC + now.tv_nsec;
}

/*
 * The processor time of this thread, of the worker's template, and of the pictures' processes,
 * which are children of this one. Elapsed time would count the load of a daemon that runs beside
 * the check.
 */
static int64_t capacity_used_ns(const struct faceworker *worker)
{
	int64_t ns = capacity_read_clock(CLOCK_THREAD_CPUTIME_ID);
	struct rusage ended;
	clockid_t template;

	if (!clock_getcpuclockid(faceworker_template(worker), &template))
		ns += capacity_read_clock(template);
	if (!getrusage(RUSAGE_CHILDREN, &ended))
		ns += (ended.ru_utime.tv_sec + ended.ru_stime.tv_sec) * CLOCK_NS_PER_SEC +
		      (ended.ru_utime.tv_usec + ended.ru_stime.tv_usec) * CLOCK_NS_PER_US;
	return ns;
}

double capacity_measure(struct faceworker *worker)
{
	struct capacity_picture *picture = malloc(sizeof(*picture));
	struct face_report report;
	int64_t best = 0, spent = 0;

	if (!picture)
		return 0;
	capacity_draw(picture);
	for (int i = 0; i < CAPACITY_RUNS && spent < CAPACITY_NS; i++) {
		int64_t ns = capacity_used_ns(worker);

		/* faceworker_ready waits for the end of this picture's process. */
		if (faceworker_run(worker, (uint8_t *)picture, sizeof(*picture),
				   FACE_QUALITY | FACE_LIVENESS, CLOCK_FOREVER, &report) ||
		    report.finding || faceworker_ready(worker))
			break;
		ns = capacity_used_ns(worker) - ns;
		spent += ns;
		best = best && best < ns ? best : ns;
	}
	free(picture);
	return (double)best / CLOCK_NS_PER_MS;
}

void capacity_print(const struct conf *conf, const char *what, double ms)
{
	const double workers = fmin(conf->face.workers, processors_count());

	if (ms <= 0)
		printf("%s: speed not measured, because the drawn face gave no template\n", what);
	else
		printf("%s: about %.1f faces a second (%.0f at a time, %.1f ms each), %.0f can "
		       "wait\n",
		       what, 1000 * workers / ms, workers, ms,
		       fmin(floor(conf->server.wait * workers / ms), conf->server.queue));
}
