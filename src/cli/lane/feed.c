/* `biomatch walk`: feeds the cameras' frames to Walk, and prints its passages. */
#include "feed.h"

#include <curl/curl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/ticker.h"
#include "net/wire/wire.h"

/* The service drops frames beyond 4 MB that are unanswered. The rest is for the other fields. */
#define UNANSWERED_BYTES_MAX 3900000
/* With these pauses between streams, a lane is back within three seconds of its service. */
#define FEED_PAUSE_FIRST_MS   200
#define FEED_PAUSE_LONGEST_MS 1000
#define FEED_TICK_MS          250

static const struct method walk_method = {WIRE_RPC(LaneService, Walk)};

/* What was sent for one camera. It has one unanswered frame at most, so no queue builds up. */
struct flight {
	uint64_t number; /* of that frame in the stream; 0 for none */
	size_t len;
	uint64_t used, refused;
	char reported[64]; /* the reason of the last refusal in the log */
};

struct feed {
	struct cli *cli;
	const struct feed_listener *listener;
	struct camera *cameras;
	struct flight flights[CAMERAS_MAX];
	size_t n, turn;
	int ready_fd;
	struct ticker ticker;

	struct camera_frame frame;
	Biomatch__V1__WalkRequest request;
	Biomatch__V1__Image image;
	Biomatch__V1__Zone zone;
	Biomatch__V1__Box box;
	Google__Protobuf__Timestamp captured_at;

	uint64_t sent;                       /* frames of this stream */
	unsigned streams;                    /* that the service has answered */
	unsigned failures;                   /* of streams, since the last answer */
	bool answered;                       /* this stream */
	bool has_worked;                     /* the service has used a frame */
	bool undecided;                      /* a passage has ended with an error */
	char reported[BIOMATCH_MESSAGE_MAX]; /* the last failure of a stream in the log */
};

/* It stays open until the process ends, because a signal can come at any time. */
static int stop_fd;
static atomic_int stop_signal;

static void feed_on_signal(int number)
{
	stop_signal = number;
	(void)eventfd_write(stop_fd, 1);
}

static void feed_make_request(struct feed *f, struct camera *c)
{
	const struct options *o = &f->cli->options;

	biomatch__v1__walk_request__init(&f->request);
	biomatch__v1__image__init(&f->image);
	google__protobuf__timestamp__init(&f->captured_at);
	cli_set_text(&f->request.base, "purpose", o->purpose);
	cli_set_text(&f->request.base, "gallery", o->gallery ?: "");
	cli_set_text(&f->request.base, "expected_list", o->expected ?: "");
	wire_set_time(&f->captured_at, f->frame.captured_ms);
	f->image.data = (ProtobufCBinaryData){f->frame.len, f->frame.data};
	f->request.camera = c->name;
	f->request.captured_at = &f->captured_at;
	f->request.image = &f->image;
	f->box = stretch_apply(f->frame.stretch, &c->box);
	f->zone = c->zone;
	f->zone.box = &f->box;
	f->zone.min_face_width *= f->frame.stretch.across;
	f->request.zone = c->zone.box ? &f->zone : NULL;
}

static size_t feed_room(const struct feed *f)
{
	size_t room = UNANSWERED_BYTES_MAX;

	for (size_t i = 0; i < f->n; i++)
		room -= f->flights[i].number ? f->flights[i].len : 0;
	return room;
}

/* The cameras take turns. A frame that does not fit yet keeps its turn. */
static const ProtobufCMessage *feed_next_request(struct feed *f)
{
	eventfd_t count;

	(void)eventfd_read(f->ready_fd, &count);
	for (size_t i = 0; i < f->n; i++, f->turn++) {
		struct camera *c = &f->cameras[f->turn % f->n];
		struct flight *flight = &f->flights[f->turn % f->n];

		if (flight->number || !camera_has_frame(c))
			continue;
		if (!camera_take(c, feed_room(f), &f->frame))
			break;
		flight->number = ++f->sent;
		flight->len = f->frame.len;
		f->turn++;
		feed_make_request(f, c);
		return &f->request.base;
	}
	return NULL;
}

static bool feed_has_ended(struct feed *f)
{
	for (size_t i = 0; i < f->n; i++) {
		if (!f->cameras[i].ended || camera_has_frame(&f->cameras[i]))
			return false;
	}
	return true;
}

static int feed_give(void *feed, const ProtobufCMessage **next, bool *end)
{
	*next = feed_next_request(feed);
	*end = !*next && feed_has_ended(feed);
	return 0;
}

/* Prints a passage or a frame. Their numbers begin again with each stream. */
static int feed_print(const struct feed *f, const ProtobufCMessage *message, const char *camera)
{
	json_t *line = json_pack("{s:I,s:s}", "stream", (json_int_t)f->streams, "camera", camera);

	if (json_object_update_new(line, message_json(message))) {
		json_decref(line);
		return cli_fail_file(f->cli, "print an answer", BM_ENOMEM);
	}
	/* main() reports an output that has failed. */
	const bool failed = json_dumpf(line, stdout,
				       JSON_COMPACT | JSON_ENSURE_ASCII | JSON_REAL_PRECISION(9)) ||
			    putchar('\n') == EOF || fflush(stdout);

	json_decref(line);
	return failed ? EXIT_LOCAL : EXIT_DONE;
}

/* A refusal of the options ends the command at its start. Later, the policy may change back. */
static int feed_note_refusal(struct feed *f, size_t camera, const Biomatch__V1__WalkError *error)
{
	const struct biomatch_status status = {error->code, error->message, error->reason, "", 0};
	struct flight *flight = &f->flights[camera];
	char text[WIRE_MESSAGE_MAX];

	flight->refused++;
	if (!f->has_worked && !biomatch_status_is_retryable(&status) &&
	    strncmp(error->reason, "IMAGE_", strlen("IMAGE_")))
		return cli_fail_status(f->cli, &walk_method, &status);
	if (strcmp(flight->reported, error->reason)) {
		text_clean(error->reason, flight->reported, sizeof(flight->reported));
		text_clean(error->message, text, sizeof(text));
		camera_warn(&f->cameras[camera], "a frame was refused: %s (%s)", text,
			    flight->reported);
	}
	return EXIT_DONE;
}

static int feed_take_frame(struct feed *f, const Biomatch__V1__WalkFrame *frame)
{
	/* Only a door stretches. It has one camera, so this answer is about the last frame. */
	for (size_t i = 0; i < frame->n_faces; i++)
		stretch_undo(f->frame.stretch, frame->faces[i]->box);
	for (size_t i = 0; i < f->n; i++) {
		if (f->flights[i].number != frame->number)
			continue;
		f->flights[i].number = 0;
		if (f->listener)
			f->listener->on_frame(f->listener->ctx, frame, &f->frame);
		if (f->cli->options.sightings && feed_print(f, &frame->base, f->cameras[i].name))
			return EXIT_LOCAL;
		if (frame->error)
			return feed_note_refusal(f, i, frame->error);
		f->flights[i].used++;
		f->has_worked = true;
	}
	return EXIT_DONE;
}

static void feed_note_undecided(struct feed *f, const Biomatch__V1__WalkError *error)
{
	const struct biomatch_status status = {error->code, error->message, error->reason, "", 0};

	/* Each line has its own error. People at a terminal get the first one as a sentence. */
	if (!f->undecided && !f->cli->options.json)
		(void)cli_fail_status(f->cli, &walk_method, &status);
	f->undecided = true;
}

static void feed_note_first_answer(struct feed *f)
{
	if (f->failures || f->listener)
		fputs("biomatch: connected to the service\n", stderr);
	f->answered = true;
	f->streams++;
	f->failures = 0;
	*f->reported = '\0';
}

static int feed_take(void *feed, const ProtobufCMessage *message)
{
	const Biomatch__V1__WalkResponse *news = WIRE_AS(WalkResponse, message);
	struct feed *f = feed;

	if (!f->answered)
		feed_note_first_answer(f);
	if (news->news_case == BIOMATCH__V1__WALK_RESPONSE__NEWS_FRAME)
		return feed_take_frame(f, news->frame);
	if (news->news_case != BIOMATCH__V1__WALK_RESPONSE__NEWS_PASSAGE)
		return EXIT_DONE;
	stretch_undo(f->frame.stretch, news->passage->box);
	if (news->passage->error)
		feed_note_undecided(f, news->passage->error);
	if (f->listener)
		f->listener->on_passage(f->listener->ctx, news->passage);
	if (f->listener && !f->cli->options.json)
		return EXIT_DONE;
	return feed_print(f, &news->passage->base, news->passage->camera);
}

/* Waits for the first request of a new stream. Returns NULL once all sources have ended. */
static const ProtobufCMessage *feed_first_request(struct feed *f)
{
	const ProtobufCMessage *request;

	f->sent = 0;
	f->answered = false;
	for (size_t i = 0; i < f->n; i++)
		f->flights[i].number = 0;
	while (!(request = feed_next_request(f)) && !feed_has_ended(f))
		(void)poll(&(struct pollfd){.fd = f->ready_fd, .events = POLLIN}, 1, -1);
	return request;
}

/* Recordings alone are not continued, because the result would lack the open passages. */
static bool feed_may_reconnect(const struct feed *f, const struct biomatch_status *status)
{
	bool live = false;

	for (size_t i = 0; i < f->n; i++)
		live |= !f->cameras[i].is_recording && !f->cameras[i].ended;
	return live && (f->has_worked || biomatch_status_is_retryable(status));
}

/* Pauses after a stream has broken, and drops the frames that have grown old meanwhile. */
static void feed_pause(struct feed *f, const struct biomatch_status *status)
{
	const uint32_t pause_ms =
		status->retry_ms +
		backoff_ms(FEED_PAUSE_FIRST_MS, FEED_PAUSE_LONGEST_MS, f->failures++);
	char text[sizeof(f->reported)] = "";

	text_clean(*status->message ? status->message : "the service ended the stream", text,
		   sizeof(text));
	if (strcmp(text, f->reported))
		fprintf(stderr, "biomatch: %s; %sconnecting again\n", text,
			f->answered ? "open passages get no answer; " : "");
	memcpy(f->reported, text, sizeof(text));
	(void)camera_wait(&f->cameras[0], -1, clock_monotonic_ns() + pause_ms * CLOCK_NS_PER_MS);
	for (size_t i = 0; i < f->n; i++) {
		if (!f->cameras[i].is_recording)
			(void)camera_take(&f->cameras[i], SIZE_MAX, &f->frame);
	}
}

static int feed_fail_stream(const struct feed *f, const struct biomatch_status *status)
{
	const int error = status->code == GRPC_DEADLINE_EXCEEDED ? BM_EDEADLINE : BM_ENET;

	if (*status->reason || !biomatch_status_is_retryable(status))
		return cli_fail_status(f->cli, &walk_method, status);
	return cli_fail(f->cli, EXIT_CONNECTION,
			&(struct failure){.reason = bm_error_reason(error),
					  .message = status->message,
					  .hint = connection_hint(error)});
}

/* Runs one stream after another until the sources have ended. Returns an exit code. */
static int feed_run_streams(struct feed *f)
{
	const struct biomatch_stream stream = {.take = feed_take,
					       .give = feed_give,
					       .ctx = f,
					       .idle_ms = f->cli->options.timeout_ms,
					       .wake_fd = -1};
	struct biomatch_status status;
	const ProtobufCMessage *first = feed_first_request(f);

	if (!first)
		return EXIT_DONE;
	biomatch_service_set_ready(f->cli->service, f->ready_fd);
	for (; first; first = feed_first_request(f)) {
		int result;

		arena_reset(&f->cli->arena);
		result = biomatch_service_stream(f->cli->service, walk_method.path, first,
						 walk_method.reply, &stream, &f->cli->arena,
						 &status);
		if (result || (!status.code && feed_has_ended(f)))
			return result;
		if (!feed_may_reconnect(f, &status))
			break;
		if (f->listener)
			f->listener->on_break(f->listener->ctx);
		feed_pause(f, &status);
	}
	return stop_signal ? EXIT_DONE : feed_fail_stream(f, &status);
}

static int feed_start(struct feed *f, size_t n)
{
	/* The first signal lets the service answer the open passages. The second one kills. */
	const struct sigaction action = {.sa_handler = feed_on_signal,
					 .sa_flags = SA_RESETHAND | SA_RESTART};

	stop_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	f->ready_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	f->frame.data = malloc(CAMERA_FRAME_MAX);
	if (stop_fd < 0 || f->ready_fd < 0 || !f->frame.data || sigaction(SIGINT, &action, NULL) ||
	    sigaction(SIGTERM, &action, NULL))
		return cli_fail_file(f->cli, "start the lane", BM_EIO);
	for (; f->n < n; f->n++) {
		if (camera_start(&f->cameras[f->n], f->ready_fd, stop_fd))
			return cli_fail_file(f->cli, "start a camera", BM_ENOMEM);
	}
	if (!f->listener)
		return EXIT_DONE;
	f->ticker = (struct ticker){.name = "door",
				    .pause_ms = FEED_TICK_MS,
				    .tick = f->listener->on_tick,
				    .ctx = f->listener->ctx};
	return ticker_start(&f->ticker) ? cli_fail_file(f->cli, "start the door", BM_ENOMEM)
					: EXIT_DONE;
}

/* Stops a camera and reports what became of its frames. Returns an exit code. */
static int feed_stop_camera(struct feed *f, size_t i)
{
	const struct flight *flight = &f->flights[i];
	struct camera *c = &f->cameras[i];
	char text[256];

	camera_stop(c);
	if (c->result)
		return cli_fail(f->cli, c->result, &(struct failure){.message = c->failure});
	snprintf(text, sizeof(text),
		 "frames: %" PRIu64 " used, %" PRIu64 " dropped, %" PRIu64 " refused, %" PRIu64
		 " damaged, %" PRIu64 " too large",
		 flight->used, c->frames - flight->used - flight->refused, flight->refused,
		 c->damaged, c->too_large);
	if (f->has_worked)
		camera_say(c, text);
	return flight->refused && !flight->used ? EXIT_SERVICE : EXIT_DONE;
}

int feed_run(struct cli *cli, struct camera *cameras, size_t n,
	     const struct feed_listener *listener)
{
	struct feed f = {.cli = cli, .cameras = cameras, .listener = listener};
	int result;

	if (curl_global_init(CURL_GLOBAL_DEFAULT))
		return cli_fail_file(cli, "set up libcurl", BM_ENOMEM);
	result = feed_start(&f, n) ?: feed_run_streams(&f);
	ticker_stop(&f.ticker);
	for (size_t i = 0; i < f.n; i++) {
		const int stopped = feed_stop_camera(&f, i);

		result = result ?: stopped;
	}
	curl_global_cleanup();
	free(f.frame.data);
	if (f.ready_fd >= 0)
		close(f.ready_fd);
	if (stop_signal)
		return stop_signal == SIGINT ? EXIT_INTERRUPTED : result;
	return !result && f.undecided ? EXIT_SERVICE : result;
}

int run_walk(struct cli *cli)
{
	struct camera cameras[CAMERAS_MAX] = {0};

	return cameras_parse(&cli->options, cameras)
		       ?: feed_run(cli, cameras, cli->options.n_args, NULL);
}
