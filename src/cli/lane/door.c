/* `biomatch door`: a lane with one camera, which runs a command for each person who may go on. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "feed.h"
#include "opener.h"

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
	struct latch latch;
	struct opener opener;
	int64_t present_until_ns;
	uint64_t late; /* the last passage that the log has reported as too old */
};

static void door_log_shut(uint64_t passage, const char *why)
{
	char text[256];

	text_clean(why, text, sizeof(text));
	fprintf(stderr, "biomatch: passage %" PRIu64 ": shut: %s\n", passage, text);
}

/* If the door cannot open now, a later frame of the same passage may open it. */
static void door_consider(struct door *door)
{
	struct latch_passage *passage = latch_due(&door->latch);
	const int64_t age_ns = clock_monotonic_ns() - door->latch.captured_ns;

	if (!passage)
		return;
	if (age_ns <= door->camera.options->max_age_ms * CLOCK_NS_PER_MS) {
		passage->has_opened = opener_start(&door->opener, passage);
	} else if (door->late != passage->number) {
		door->late = passage->number;
		door_log_shut(passage->number, "the frame is older than --max-age; check the load "
					       "of the service and of this machine");
	}
}

static void door_on_break(void *ctx)
{
	struct door *door = ctx;

	memset(&door->latch, 0, sizeof(door->latch));
	door->late = 0;
	door->doorway.is_empty = false;
}

static void door_on_frame(void *ctx, const Biomatch__V1__WalkFrame *frame, int64_t captured_ns)
{
	struct door *door = ctx;

	for (size_t i = 0; i < frame->n_faces; i++) {
		const Biomatch__V1__Box *box = frame->faces[i]->box;

		if (box && doorway_contains(&door->doorway, box->x + box->width / 2,
					    box->y + box->height / 2))
			door->present_until_ns = captured_ns + DOOR_PRESENT_NS;
	}
	door->doorway.is_empty = !frame->error && captured_ns >= door->present_until_ns;
	latch_see(&door->latch, frame, captured_ns);
	door_consider(door);
}

static const char *door_refusal(const Biomatch__V1__Passage *answer)
{
	if (answer->error)
		return answer->error->reason;
	if (answer->reason)
		return enum_text(&biomatch__v1__reason__descriptor, (int)answer->reason, "REASON_");
	return enum_text(&biomatch__v1__decision__descriptor, (int)answer->decision, "DECISION_");
}

static void door_on_passage(void *ctx, const Biomatch__V1__Passage *answer)
{
	struct door *door = ctx;

	if (!answer->next)
		door_log_shut(answer->passage, answer->error
						       ? door_refusal(answer)
						       : "the service names no step; upgrade it");
	else if (answer->next->step != BIOMATCH__V1__STEP__STEP_GO_ON)
		door_log_shut(answer->passage, door_refusal(answer));
	latch_hear(&door->latch, answer);
	door_consider(door);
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

	if (door_begins(c->source, "http://") || door_begins(c->source, "https://"))
		c->read = camera_read_http;
	else if (door_begins(c->source, "rtsp://") || door_begins(c->source, "rtsps://") ||
		 door_begins(c->source, "/dev/"))
		c->read = camera_read_ffmpeg;
	if (!c->read || strpbrk(c->source, "\r\n"))
		return "give the camera as the first argument or in " DOOR_CAMERA
		       ": one line that begins with rtsp://, rtsps://, http://, https:// or /dev/";
	if (!*door->opener.command)
		return "give the command that opens as the second argument or in " OPENER_COMMAND;
	if (o->camera_ca && c->read != camera_read_http)
		return "--camera-ca applies only to https://; leave it out";
	if (o->area && !cameras_set_zone(c, o->area))
		return "write --area=X,Y,WIDTH,HEIGHT[,FACE] in whole pixels, as in "
		       "--area=320,0,640,720";
	o->max_age_ms = o->max_age_ms ?: DOOR_MAX_AGE_MS;
	c->options = o;
	c->doorway = &door->doorway;
	c->spacing_ns = CLOCK_NS_PER_SEC / (o->fps ?: DOOR_FPS) * (100 - DOOR_EARLY_PERCENT) / 100;
	door->doorway.area = c->zone.box;
	door->opener.timeout_ms = o->open_timeout_ms ?: DOOR_OPEN_TIMEOUT_MS;
	return NULL;
}

static int door_serve(struct cli *cli, struct door *door)
{
	const struct feed_listener listener = {door_on_break, door_on_frame, door_on_passage, door};
	const char *wrong = door_set_up(door, &cli->options);

	if (wrong) {
		fprintf(stderr, "biomatch door: %s\nTry 'biomatch door --help'.\n", wrong);
		return EXIT_USAGE;
	}
	(void)unsetenv(OPENER_SUBJECT);
	/* Faces must not pass through a proxy that was set for downloads, as ffmpeg's TLS would. */
	(void)unsetenv("http_proxy");
	return feed_run(cli, &door->camera, 1, &listener);
}

int run_door(struct cli *cli)
{
	char *address = door_take_secret(&cli->options, 0, DOOR_CAMERA);
	struct door door = {.camera = {.name = "door", .source = address},
			    .opener.command = door_take_secret(&cli->options, 1, OPENER_COMMAND)};
	const int result = address && door.opener.command
				   ? door_serve(cli, &door)
				   : cli_fail_file(cli, "start the door", BM_ENOMEM);

	opener_finish(&door.opener);
	doorway_deinit(&door.doorway);
	free(door.opener.command);
	free(address);
	return result;
}
