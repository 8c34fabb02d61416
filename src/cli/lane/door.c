/* `biomatch door`: a lane with one camera, which runs a command for each person who may go on. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/unit_status.h"
#include "blindfold.h"
#include "cli/core/door_settings.h"
#include "feed.h"
#include "fitting.h"
#include "opener.h"
#include "visits.h"

#define DOOR_CAMERA          "BIOMATCH_CAMERA"
#define DOOR_FPS             10
#define DOOR_MAX_AGE_MS      1000
#define DOOR_OPEN_TIMEOUT_MS 3000
/* A frame may come this much before its turn, so that jitter does not halve a camera's rate. */
#define DOOR_EARLY_PERCENT 15
/* A person who looks away for less than this time still counts as present. */
#define DOOR_PRESENT_NS (2 * CLOCK_NS_PER_SEC)

struct door {
	struct camera camera;
	struct doorway doorway;
	struct sight sight;
	struct latch latch;
	struct opener opener;
	int64_t present_until_ns;
	int64_t started_ns;

	pthread_mutex_t lock; /* guards the rest against the ticker */
	struct visits visits;
	struct fitting fitting;
};

static const char door_late[] =
	"the frame is older than --max-age; check the load of the service and of this machine";

/* With --annotate, the door only tries its camera, and never opens. */
static bool door_is_fitting(const struct door *door)
{
	return door->camera.options->annotate;
}

static bool door_is_fresh(const struct door *door, int64_t captured_ns)
{
	return clock_monotonic_ns() - captured_ns <=
	       door->camera.options->max_age_ms * CLOCK_NS_PER_MS;
}

static void door_log_shut(void *ctx, const struct visit *visit)
{
	struct door *door = ctx;

	if (visit->passage)
		fprintf(stderr, "biomatch: passage %" PRIu64 ": shut: %s\n", visit->passage,
			visit->why);
	else
		fprintf(stderr, "biomatch: no passage: shut: %s\n", visit->why);
	fitting_note_fault(&door->fitting, visit->why, visit->passage);
}

/* If the door cannot open now, a later frame of the same passage may open it. */
static void door_consider(struct door *door)
{
	struct latch_passage *passage = latch_due(&door->latch);
	const char *why = NULL;

	if (!passage)
		return;
	if (!door_is_fresh(door, door->latch.captured_ns))
		why = door_late;
	else if (door_is_fitting(door))
		door->fitting.praise = "the door would have opened";
	else if (!opener_start(&door->opener, passage))
		why = "the command of the last opening was still running";
	passage->has_opened = !why;
	visits_note(&door->visits, passage->number, why);
}

static void door_on_break(void *ctx)
{
	struct door *door = ctx;

	memset(&door->latch, 0, sizeof(door->latch));
	door->doorway.is_empty = false;
	sight_note_trouble(&door->sight,
			   "the service is away or refuses this door; run biomatch doctor there",
			   clock_monotonic_ns());
	pthread_mutex_lock(&door->lock);
	visits_end(&door->visits);
	pthread_mutex_unlock(&door->lock);
}

static void door_note_sight(struct door *door, bool is_refused, int64_t captured_ns)
{
	const int64_t now_ns = clock_monotonic_ns();

	if (is_refused)
		sight_note_trouble(&door->sight, "the service refuses the frames; the log says why",
				   now_ns);
	else if (door->doorway.is_astray)
		sight_note_trouble(&door->sight, DOORWAY_ASTRAY, now_ns);
	else if (!door_is_fresh(door, captured_ns))
		sight_note_trouble(&door->sight, door_late, now_ns);
	else
		sight_note_frame(&door->sight, captured_ns);
}

static void door_on_frame(void *ctx, const Biomatch__V1__WalkFrame *frame,
			  const struct camera_frame *sent)
{
	const int64_t captured_ns = sent->captured_ns;
	struct door *door = ctx;

	for (size_t i = 0; i < frame->n_faces; i++) {
		if (doorway_has_face(&door->doorway, frame->faces[i]->box))
			door->present_until_ns = captured_ns + DOOR_PRESENT_NS;
	}
	door->doorway.is_empty = !frame->error && captured_ns >= door->present_until_ns;
	door_note_sight(door, frame->error, captured_ns);
	latch_see(&door->latch, frame, captured_ns);
	pthread_mutex_lock(&door->lock);
	if (door_is_fitting(door))
		fitting_see(&door->fitting, frame, sent);
	visits_see(&door->visits, frame, captured_ns < door->doorway.moving_until_ns,
		   clock_monotonic_ns());
	door_consider(door);
	pthread_mutex_unlock(&door->lock);
}

static void door_on_passage(void *ctx, const Biomatch__V1__Passage *answer)
{
	struct door *door = ctx;

	latch_hear(&door->latch, answer);
	pthread_mutex_lock(&door->lock);
	if (answer->decision == BIOMATCH__V1__DECISION__DECISION_NO_MATCH &&
	    door_is_fresh(door, door->latch.captured_ns))
		door->fitting.praise = "a face was seen well, though it is not enrolled";
	visits_hear(&door->visits, answer, clock_monotonic_ns());
	door_consider(door);
	pthread_mutex_unlock(&door->lock);
}

static void door_report_sight(struct door *door, int64_t now_ns)
{
	const enum sight_news news = sight_check(&door->sight, now_ns);
	char why[SIGHT_TEXT_MAX], text[SIGHT_TEXT_MAX + 64] = "watching the doorway";

	if (!news)
		return;
	if (news == SIGHT_BLIND) {
		(void)sight_has_trouble(&door->sight, why);
		snprintf(text, sizeof(text), "blind for over a minute: %s", why);
	}
	if (news != SIGHT_FIRST)
		fprintf(stderr, "biomatch: %s\n", text);
	unit_status_set(text);
}

static void door_on_tick(void *ctx)
{
	struct door *door = ctx;
	const int64_t now_ns = clock_monotonic_ns();
	const bool is_over =
		now_ns - door->started_ns > door->camera.options->timeout_ms * CLOCK_NS_PER_MS;

	door_report_sight(door, now_ns);
	pthread_mutex_lock(&door->lock);
	visits_check(&door->visits, now_ns);
	if (door_is_fitting(door) && (door->fitting.praise || is_over))
		(void)eventfd_write(door->camera.stop_fd, 1);
	pthread_mutex_unlock(&door->lock);
}

/*
 * Returns a copy of an argument, or else of a variable; NULL without memory. The original may
 * contain a password, so it leaves the process list and the environment.
 */
static char *door_take_secret(struct options *o, size_t argument, const char *variable)
{
	char *original = argument < o->n_args ? o->args[argument] : getenv(variable);
	char *copy = strdup(original ?: "");

	if (original && argument < o->n_args)
		memset(original, 0, strlen(original));
	(void)unsetenv(variable);
	return copy;
}

static bool door_begins(const char *text, const char *start)
{
	return !strncmp(text, start, strlen(start));
}

/* Returns what is wrong with the command line, or NULL. */
static const char *door_set_up(struct door *door, struct options *o)
{
	struct camera *c = &door->camera;

	if (o->n_args > 2)
		return "there are too many arguments; put the command into quotes";
	if (door_begins(c->source, "http://") || door_begins(c->source, "https://"))
		c->read = camera_read_http;
	else if (door_begins(c->source, "rtsp://") || door_begins(c->source, "rtsps://") ||
		 door_begins(c->source, "/dev/"))
		c->read = camera_read_ffmpeg;
	if (!c->read || strpbrk(c->source, "\r\n"))
		return "give the camera as the first argument or in " DOOR_CAMERA
		       ": one line that begins with rtsp://, rtsps://, http://, https:// or /dev/";
	if (!*door->opener.command && !o->annotate)
		return "give the command that opens as the second argument or in " OPENER_COMMAND;
	if (o->camera_ca && c->read != camera_read_http)
		return "--camera-ca applies only to https://; leave it out";
	if (o->area && !cameras_set_zone(c, o->area))
		return "write --area=X,Y,WIDTH,HEIGHT[,FACE] in whole pixels, as in "
		       "--area=320,0,640,720";
	if (o->aspect && !cameras_set_aspect(c, o->aspect))
		return "write the true shape of the camera's view, as in --aspect=16:9";
	o->max_age_ms = o->max_age_ms ?: DOOR_MAX_AGE_MS;
	c->options = o;
	c->doorway = &door->doorway;
	c->sight = &door->sight;
	c->spacing_ns = CLOCK_NS_PER_SEC / (o->fps ?: DOOR_FPS) * (100 - DOOR_EARLY_PERCENT) / 100;
	door->doorway.area = c->zone.box;
	door->visits.doorway = &door->doorway;
	door->visits.report = door_log_shut;
	door->visits.ctx = door;
	door->started_ns = door->sight.seen_ns = clock_monotonic_ns();
	door->opener.timeout_ms = o->open_timeout_ms ?: DOOR_OPEN_TIMEOUT_MS;
	return NULL;
}

static int door_check_settings(const struct cli *cli, const char *path)
{
	const char *fault;
	size_t len, line;
	uint8_t *text;
	const int error = file_read(path, DOOR_SETTINGS_MAX, &text, &len);

	if (error)
		return cli_fail_file(cli, "read the door's settings", error);
	fault = door_settings_check((const char *)text, &line);
	bytes_discard(text, len);
	if (fault)
		fprintf(stderr, "biomatch door: line %zu of its settings: %s\n", line, fault);
	return fault ? EXIT_USAGE : EXIT_DONE;
}

static int door_serve(struct cli *cli, struct door *door)
{
	const struct feed_listener listener = {door_on_break, door_on_frame, door_on_passage,
					       door_on_tick, door};
	const struct options *o = &cli->options;
	int result = o->check_settings ? door_check_settings(cli, o->check_settings) : EXIT_DONE;
	const char *wrong;

	if (result)
		return result;
	wrong = door_set_up(door, &cli->options);
	if (wrong) {
		fprintf(stderr, "biomatch door: %s\nTry 'biomatch door --help'.\n", wrong);
		return EXIT_USAGE;
	}
	fprintf(stderr, "biomatch: the area is %s\n", o->area ?: "the whole picture");
	(void)unsetenv(OPENER_SUBJECT);
	/* Faces must not pass through a proxy that was set for downloads, as ffmpeg's TLS would. */
	(void)unsetenv("http_proxy");
	result = feed_run(cli, &door->camera, 1, &listener);
	visits_end(&door->visits);
	if (door_is_fitting(door) && (!result || door->fitting.len)) {
		const int verdict = fitting_finish(&door->fitting, cli, &door->camera);

		return result ?: verdict;
	}
	return result;
}

int run_door(struct cli *cli)
{
	char *address = door_take_secret(&cli->options, 0, DOOR_CAMERA);
	struct door door = {.camera = {.name = "door", .source = address},
			    .sight.lock = PTHREAD_MUTEX_INITIALIZER,
			    .lock = PTHREAD_MUTEX_INITIALIZER,
			    .fitting.jpeg = malloc(CAMERA_FRAME_MAX),
			    .opener.command = door_take_secret(&cli->options, 1, OPENER_COMMAND)};
	int result;

	blindfold_choose(cli->options.private_key);
	result = address && door.opener.command && door.fitting.jpeg
			 ? door_serve(cli, &door)
			 : cli_fail_file(cli, "start the door", BM_ENOMEM);
	opener_finish(&door.opener);
	doorway_deinit(&door.doorway);
	free(door.opener.command);
	free(door.fitting.jpeg);
	free(address);
	return result;
}
