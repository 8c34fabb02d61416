#include "camera.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/backoff.h"
#include "base/clock.h"

/* MJPEG has no clock. ffmpeg assumes the same rate. */
#define DEFAULT_FPS 25

#define RECONNECT_FIRST_MS   200
#define RECONNECT_LONGEST_MS 5000

_Static_assert(VIDEO_ANSWER_MAX <= CAMERA_FRAME_MAX, "a compressed frame fits in its buffer");

int64_t camera_reconnect_ns(unsigned earlier_failures)
{
	return clock_monotonic_ns() +
	       backoff_ms(RECONNECT_FIRST_MS, RECONNECT_LONGEST_MS, earlier_failures) *
		       CLOCK_NS_PER_MS;
}

/*
 * Cameras lock an account after about five failed logins, often for half an hour. A camera that
 * restarts may refuse a good password, so the first refusal gets the usual short pause.
 */
unsigned camera_count_refusal(unsigned *refusals)
{
	static const unsigned minutes[] = {0, 3, 15, 30};
	const unsigned pause = minutes[*refusals];

	*refusals += *refusals + 1 < sizeof(minutes) / sizeof(minutes[0]);
	return pause;
}

void camera_say(const struct camera *c, const char *text)
{
	fprintf(stderr, "biomatch: camera %s: %s\n", c->name, text);
}

void camera_warn(const struct camera *c, const char *format, ...)
{
	char text[sizeof(c->failure)];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	camera_say(c, text);
	if (c->sight)
		sight_note_trouble(c->sight, text, clock_monotonic_ns());
}

void camera_fail(struct camera *c, enum exit_code code, const char *format, ...)
{
	const int n = snprintf(c->failure, sizeof(c->failure), "camera %s: ", c->name);
	va_list args;

	va_start(args, format);
	vsnprintf(c->failure + n, sizeof(c->failure) - (size_t)n, format, args);
	va_end(args);
	c->result = code;
}

void camera_advise_ffmpeg(struct camera *c, enum exit_code code, const char *input)
{
	camera_fail(c, code,
		    "the source is not MJPEG; convert it: "
		    "ffmpeg -loglevel error %s -q:v 3 -f mjpeg - | biomatch walk %s=-%s%s",
		    input, c->name, c->options->gallery ? " --gallery=" : "",
		    c->options->gallery ?: "");
}

static void camera_fail_format(struct camera *c)
{
	if (c->doorway)
		camera_fail(c, EXIT_LOCAL,
			    "the stream is not MJPEG; give the camera's RTSP address");
	else
		camera_advise_ffmpeg(c, EXIT_LOCAL, c->is_recording ? "-re -i FILE" : "-i SOURCE");
}

bool camera_wait(const struct camera *c, int fd, int64_t deadline_ns)
{
	struct pollfd p[] = {{.fd = c->stop_fd, .events = POLLIN}, {.fd = fd, .events = POLLIN}};

	while (poll(p, 2, clock_poll_timeout(deadline_ns)) < 0 && errno == EINTR)
		;
	return !p[0].revents;
}

bool camera_has_frame(struct camera *c)
{
	bool has;

	pthread_mutex_lock(&c->lock);
	has = c->newest.len;
	pthread_mutex_unlock(&c->lock);
	return has;
}

bool camera_take(struct camera *c, size_t room, struct camera_frame *out)
{
	uint8_t *spare = out->data;
	bool taken;

	pthread_mutex_lock(&c->lock);
	taken = c->newest.len && c->newest.len <= room;
	if (taken) {
		*out = c->newest;
		c->newest.data = spare;
		c->newest.len = 0;
		(void)eventfd_write(c->taken_fd, 1);
	}
	pthread_mutex_unlock(&c->lock);
	return taken;
}

/* Makes the splitter's frame the newest. Times advance even if the wall clock is set back. */
static void camera_publish(struct camera *c, int64_t at_ns)
{
	const int64_t at_ms = c->first_wall_ms + (at_ns - c->first_ns) / CLOCK_NS_PER_MS;
	uint8_t *spare;

	pthread_mutex_lock(&c->lock);
	spare = c->newest.data;
	c->newest = (struct camera_frame){c->splitter.frame, c->splitter.len,
					  MAX(at_ms, c->newest.captured_ms + 1), at_ns, c->stretch};
	pthread_mutex_unlock(&c->lock);
	c->splitter.frame = spare;
	c->stretch = STRETCH_NONE;
	c->frames++;
	(void)eventfd_write(c->ready_fd, 1);
}

/* A recording plays in real time, because the service ends passages by its own clock. */
static bool camera_play(struct camera *c)
{
	const int64_t number = (int64_t)(c->frames + c->damaged + c->too_large);
	const int64_t due_ns =
		c->first_ns + number * CLOCK_NS_PER_SEC / (c->options->fps ?: DEFAULT_FPS);
	eventfd_t count;

	if (!camera_wait(c, -1, due_ns))
		return false;
	camera_publish(c, due_ns);
	return camera_wait(c, c->taken_fd, CLOCK_FOREVER) && !eventfd_read(c->taken_fd, &count);
}

static bool camera_has_jpeg(const struct camera *c)
{
	return c->frames || c->too_large;
}

/* A live source may be joined in the middle of a frame, so unknown bytes get some patience. */
static bool camera_is_other_format(const struct camera *c, struct bytes input)
{
	if (camera_has_jpeg(c))
		return false;
	if (!c->received)
		return mjpeg_is_other_video(input);
	return c->received > CAMERA_FRAME_MAX && c->splitter.state == MJPEG_OUTSIDE;
}

static bool camera_start_converter(struct camera *c)
{
	const char *why = converter_start(&c->converter);

	if (why)
		camera_fail(c, EXIT_LOCAL, "cannot run biomatch-video: %s", why);
	return !why;
}

/* Returns whether the converter has an answer. */
static bool camera_convert(struct camera *c, struct video_order order, const uint8_t *frame)
{
	if (converter_ask(&c->converter, order, frame))
		return true;
	camera_warn(c, "biomatch-video has failed on a frame; starting it again");
	converter_stop(&c->converter);
	if (!camera_start_converter(c))
		(void)eventfd_write(c->stop_fd, 1);
	return false;
}

static void camera_note_size(struct camera *c, const struct video_order *frame)
{
	const float width = (float)frame->width, height = (float)frame->height;
	const Biomatch__V1__Box *area = c->zone.box;
	const char *remark = "";
	char text[128];

	if (frame->width == c->width && frame->height == c->height)
		return;
	c->width = frame->width;
	c->height = frame->height;
	c->doorway->is_astray = area && (area->x >= width || area->y >= height);
	if (c->doorway->is_astray)
		remark = "; " DOORWAY_ASTRAY;
	else if (area && (area->x + area->width > width || area->y + area->height > height))
		remark = "; a part of --area is outside the picture";
	snprintf(text, sizeof(text), "the picture has %u x %u pixels%s", c->width, c->height,
		 remark);
	camera_say(c, text);
}

/* Makes the splitter's frame, with square pixels. Returns false, and leaves it, if that fails. */
static bool camera_compress(struct camera *c, struct video_order order, const uint8_t *frame)
{
	const float width = (float)c->width, height = (float)c->height;
	const struct video_order *made = &c->converter.answer;

	if (c->aspect > 0)
		order.pixel_shape = c->aspect * height / width;
	if (!camera_convert(c, order, frame) || !made->len)
		return false;
	c->stretch = (struct stretch){(float)made->width / width, (float)made->height / height};
	c->splitter.len = made->len;
	memcpy(c->splitter.frame, c->converter.data, made->len);
	return true;
}

/* A frame that cannot be decoded is sent, so that the service says what is wrong with it. */
static bool camera_wants_jpeg(struct camera *c)
{
	struct video_order order = {.work = VIDEO_SHRINK, .len = (uint32_t)c->splitter.len};
	const struct video_order *shrunk = &c->converter.answer;
	struct doorway_luma luma;

	if (!camera_convert(c, order, c->splitter.frame) || !shrunk->len)
		return true;
	camera_note_size(c, shrunk);
	luma = (struct doorway_luma){c->converter.data, VIDEO_SHRUNK(shrunk->width),
				     VIDEO_SHRUNK(shrunk->height), VIDEO_SCALE};
	if (!doorway_wants(c->doorway, &luma, c->begun_ns))
		return false;
	order.work = VIDEO_RECOMPRESS;
	if (c->aspect > 0)
		(void)camera_compress(c, order, c->splitter.frame);
	return true;
}

static bool camera_is_wanted(struct camera *c)
{
	const int64_t start_ns = clock_monotonic_ns();
	bool is_wanted;

	if (!c->doorway)
		return true;
	if (c->begun_ns < c->look_ns)
		return false;
	is_wanted = camera_wants_jpeg(c);
	/* A slow machine keeps half of its time for reading, so that no backlog grows. */
	c->look_ns = c->begun_ns + MAX(c->spacing_ns, 2 * (clock_monotonic_ns() - start_ns));
	return is_wanted;
}

/* Returns false if the source has to stop. */
static bool camera_on_event(struct camera *c, enum mjpeg_event event)
{
	c->damaged += event == MJPEG_DAMAGED;
	if (event == MJPEG_TOO_LARGE && !c->too_large++)
		camera_warn(c, "frames above 2 MiB are left out; lower their size or quality");
	if (event != MJPEG_FRAME)
		return true;
	if (c->is_recording)
		return camera_play(c);
	/* A frame without an end marker is complete only when the next one comes. */
	if (camera_is_wanted(c))
		camera_publish(c, c->begun_ns);
	else
		c->frames++;
	return true;
}

void camera_put(struct camera *c, struct video_order frame, const uint8_t *planes,
		int64_t captured_ns)
{
	const struct doorway_luma luma = {planes, frame.width, frame.height, 1};

	camera_note_size(c, &frame);
	if (!doorway_wants(c->doorway, &luma, captured_ns))
		c->frames++;
	else if (camera_compress(c, frame, planes))
		camera_publish(c, captured_ns);
	else /* Only the answer about a frame that is too large has a size without bytes. */
		(void)camera_on_event(c,
				      c->converter.answer.width ? MJPEG_TOO_LARGE : MJPEG_DAMAGED);
}

bool camera_feed(struct camera *c, struct bytes input)
{
	if (camera_is_other_format(c, input)) {
		camera_fail_format(c);
		return false;
	}
	c->received += input.len;
	while (input.len) {
		if (c->splitter.state < MJPEG_BETWEEN)
			c->begun_ns = clock_monotonic_ns();
		if (!camera_on_event(c, mjpeg_next(&c->splitter, &input)))
			return false;
	}
	return true;
}

bool camera_end_input(struct camera *c, bool is_broken)
{
	const enum mjpeg_event event = mjpeg_end(&c->splitter);

	return camera_on_event(c, is_broken && event == MJPEG_FRAME ? MJPEG_DAMAGED : event);
}

/* Explains why a source has ended by itself without a frame. */
static void camera_fail_frameless(struct camera *c)
{
	if (!c->received)
		camera_fail(c, EXIT_LOCAL, "the source is empty; check the program that writes it");
	else if (c->too_large)
		camera_fail(c, EXIT_LOCAL, "every frame was too large");
	else
		camera_fail_format(c);
}

static void *camera_run(void *camera)
{
	struct camera *c = camera;

	c->first_ns = clock_monotonic_ns();
	c->first_wall_ms = clock_wall_ms();
	if (!c->doorway || camera_start_converter(c))
		c->read(c);
	converter_stop(&c->converter);
	if (!c->result && !c->frames && camera_wait(c, -1, 0))
		camera_fail_frameless(c);
	if (c->result)
		(void)eventfd_write(c->stop_fd, 1);
	c->ended = true;
	(void)eventfd_write(c->ready_fd, 1);
	return NULL;
}

static void camera_release(struct camera *c)
{
	free(c->splitter.frame);
	free(c->newest.data);
	if (c->taken_fd >= 0)
		close(c->taken_fd);
}

int camera_start(struct camera *c, int ready_fd, int stop_fd)
{
	c->ready_fd = ready_fd;
	c->stop_fd = stop_fd;
	c->stretch = STRETCH_NONE;
	c->taken_fd = eventfd(0, EFD_CLOEXEC);
	c->lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
	c->splitter = (struct mjpeg){.frame = malloc(CAMERA_FRAME_MAX), .room = CAMERA_FRAME_MAX};
	c->newest.data = malloc(CAMERA_FRAME_MAX);
	if (c->taken_fd >= 0 && c->splitter.frame && c->newest.data &&
	    !pthread_create(&c->thread, NULL, camera_run, c))
		return 0;
	camera_release(c);
	return BM_ENOMEM;
}

void camera_stop(struct camera *c)
{
	(void)eventfd_write(c->stop_fd, 1);
	pthread_join(c->thread, NULL);
	camera_release(c);
}
