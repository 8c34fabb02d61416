/*
 * A door's camera that ffmpeg reads: RTSP, or a USB device. ffmpeg writes decoded frames to one
 * pipe, and their timestamps to another. Only the frames that the door sends are compressed.
 *
 * An address may contain a password. So ffmpeg reads it from a playlist on its standard input, and
 * its messages, which quote the address, are only searched for known causes.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/unit_status.h"
#include "blindfold.h"
#include "camera.h"
#include "frame_clock.h"
#include "subprocess.h"
#include "y4m.h"

#define FFMPEG_LINE_MAX   256
#define FFMPEG_PIPE_BYTES (1 << 20)
/* A backlog that lasts this long is dropped with its connection. */
#define FFMPEG_LATE_NS (3 * CLOCK_NS_PER_SEC)
/* The log says why if the age of frames stays unknown for this long. */
#define FFMPEG_UNSURE_NS (2 * CLOCK_NS_PER_SEC)
/* Seventy years. Sums of such timestamps do not overflow in nanoseconds. */
#define FFMPEG_STAMP_MAX_MS (INT64_C(1) << 41)

/* The filter `metadata` prints a timestamp only for a frame that has the key. */
#define FFMPEG_FILTERS                                                                             \
	"settb=1/1000,select='not(between(pts-prev_selected_pts,0,%d))',"                          \
	"metadata=add:key=door:value=1,metadata=print:key=door:direct=1:file='pipe\\:3',"          \
	"setpts=N/TB,format=yuv420p|yuvj420p,crop=iw:ih"
/* Each further thread of the decoder would hold one frame back. */
#define FFMPEG_FIRST                                                                               \
	"ffmpeg", "-nostdin", "-loglevel", "error", "-copyts", "-filter_threads", "1", "-threads", \
		"1", "-probesize", "32"
#define FFMPEG_LAST                                                                                \
	"-an", "-fps_mode", "passthrough", "-flush_packets", "1", "-f", "yuv4mpegpipe", "pipe:1",  \
		NULL

/* The descriptors of ffmpeg. */
enum { FFMPEG_PLAYLIST, FFMPEG_FRAMES, FFMPEG_MESSAGES, FFMPEG_STAMPS };

static const char ffmpeg_refused[] = "the login was refused; if the camera's digest is SHA-256, "
				     "set it to MD5, and otherwise check the user and the password";
static const char ffmpeg_needs_tcp[] = "the camera does not send its video over TCP, which the "
				       "door needs; switch RTP over TCP on in the camera";
static const char ffmpeg_busy[] =
	"the camera has no room for another viewer; close the others, or choose a smaller stream";
static const char ffmpeg_no_video[] =
	"the stream has no video that ffmpeg reads; choose one in H.264, H.265 or MJPEG";
static const char ffmpeg_late[] =
	"frames stay older than --max-age; check the network, or choose a smaller stream";

static const struct {
	const char *message, *cause;
} ffmpeg_causes[] = {
	{"failed: 401", ffmpeg_refused},
	{"failed: 403", ffmpeg_refused},
	{"failed: 404", "the stream is unknown; look up its address in the camera's manual"},
	{"failed: 400", "the camera rejects the address; look it up in the camera's manual"},
	{"failed: 453", ffmpeg_busy},
	{"failed: 503", ffmpeg_busy},
	{"failed: 454",
	 "the camera has no such session; check the stream's address, or restart the camera"},
	{"failed: 461", ffmpeg_needs_tcp},
	{"Nonmatching transport", ffmpeg_needs_tcp},
	{"failed: 500", "the camera has an internal error; restart it"},
	{"does not contain any stream", ffmpeg_no_video},
	{"Decoder (codec", ffmpeg_no_video},
	{"no decoder found", ffmpeg_no_video},
	{"Connection timed out", "the host does not answer; check its address and the firewall"},
	{"Connection refused", "the connection was refused"},
	{"No route to host", "the host cannot be reached"},
	{"Network is unreachable", "the network cannot be reached"},
	{"Failed to resolve", "the host is unknown; check it, and percent-encode the password"},
	{"Port missing", "the address is malformed; percent-encode the password, as %23 for #"},
	{"No such file", "the device does not exist; plug it in"},
	{"Permission denied", "access is denied; a device needs the group video"},
	{"resource busy", "another program uses the device"},
	{"Inappropriate ioctl", "the device is not a camera"},
	{"Unrecognized option", "ffmpeg is too old; install version 5.1 or later"},
};

/* One run of ffmpeg. */
struct ffmpeg {
	struct camera *camera;
	int fds[SUBPROCESS_FDS]; /* our ends of its pipes */
	struct y4m frame;
	struct frame_clock *clock;
	int64_t frames;             /* that the filters have passed */
	int64_t arrived_ns, age_ns; /* of the last frame */
	int64_t unsure_ns;   /* when to report that ages are unknown; 0 while they are known */
	double speed;        /* of the timestamps, if frames have aged gradually; else 0 */
	int64_t deadline_ns; /* for the next frame */
	int64_t late_ns;     /* since when frames are too old; 0 if the last one was not */
	const char *cause;   /* why the run has ended; NULL if that is unknown */
	bool has_worked;
};

static void ffmpeg_close(const int fds[SUBPROCESS_FDS])
{
	for (int i = 0; i < SUBPROCESS_FDS; i++) {
		if (fds[i] >= 0)
			close(fds[i]);
	}
}

static bool ffmpeg_write_playlist(int fd, const char *address)
{
	bool is_written = dprintf(fd, "ffconcat version 1.0\nfile ") > 0;

	for (; is_written && *address; address++)
		is_written = dprintf(fd, "\\%c", *address) > 0;
	return is_written &&
	       dprintf(fd, "\noption rtsp_transport tcp\noption allowed_media_types video\n"
			   "option fpsprobesize 0\n") > 0 &&
	       !lseek(fd, 0, SEEK_SET);
}

static pid_t ffmpeg_spawn(const struct camera *c, const int fds[SUBPROCESS_FDS])
{
	char filters[sizeof(FFMPEG_FILTERS) + 16];
	/* clang-format off */
	const char *const device[] = {FFMPEG_FIRST, "-f", "v4l2", "-i", c->source,
		"-vf", filters, FFMPEG_LAST};
	const char *const network[] = {FFMPEG_FIRST, "-f", "concat", "-safe", "0",
		"-protocol_whitelist", "pipe,tcp,tls,rtp", "-i", "pipe:0", "-vf", filters, FFMPEG_LAST};
	/* clang-format on */

	snprintf(filters, sizeof(filters), FFMPEG_FILTERS, (int)(c->spacing_ns / CLOCK_NS_PER_MS));
	return subprocess_start(SUBPROCESS_BLINDFOLDED, *c->source == '/' ? device : network,
				(const char *[]){NULL}, fds);
}

/* Returns the process id, or -1. */
static pid_t ffmpeg_start(struct ffmpeg *f)
{
	int theirs[SUBPROCESS_FDS] = {memfd_create("playlist", MFD_CLOEXEC), -1, -1, -1};
	pid_t pid = -1;

	if (theirs[FFMPEG_PLAYLIST] < 0 ||
	    !ffmpeg_write_playlist(theirs[FFMPEG_PLAYLIST], f->camera->source))
		goto out;
	for (int i = FFMPEG_FRAMES; i < SUBPROCESS_FDS; i++) {
		int ends[2];

		if (pipe2(ends, O_CLOEXEC))
			goto out;
		f->fds[i] = ends[0];
		theirs[i] = ends[1];
		if (fcntl(ends[0], F_SETFL, O_NONBLOCK))
			goto out;
	}
	/* A larger pipe only saves context switches. */
	(void)fcntl(f->fds[FFMPEG_FRAMES], F_SETPIPE_SZ, FFMPEG_PIPE_BYTES);
	pid = ffmpeg_spawn(f->camera, theirs);
out:
	ffmpeg_close(theirs);
	return pid;
}

/* Returns false if no message was waiting. */
static bool ffmpeg_read_messages(struct ffmpeg *f)
{
	char text[16384];
	const ssize_t n = read(f->fds[FFMPEG_MESSAGES], text, sizeof(text) - 1);

	if (n <= 0)
		return false;
	text[n] = '\0';
	for (size_t i = 0; !f->cause && i < sizeof(ffmpeg_causes) / sizeof(ffmpeg_causes[0]); i++) {
		if (strstr(text, ffmpeg_causes[i].message))
			f->cause = ffmpeg_causes[i].cause;
	}
	return true;
}

/* This and the following functions return false if the run has to end. */
static bool ffmpeg_wait(struct ffmpeg *f, int fd)
{
	struct pollfd p[] = {{.fd = f->camera->stop_fd, .events = POLLIN},
			     {.fd = f->fds[FFMPEG_MESSAGES], .events = POLLIN},
			     {.fd = fd, .events = POLLIN}};

	if (clock_monotonic_ns() >= f->deadline_ns) {
		f->cause = f->cause ?: "no frame came within --timeout";
		return false;
	}
	if (poll(p, 3, clock_poll_timeout(f->deadline_ns)) < 0)
		return errno == EINTR;
	return !p[0].revents && (!p[1].revents || ffmpeg_read_messages(f));
}

static bool ffmpeg_read(struct ffmpeg *f, int from, void *to, size_t len)
{
	for (size_t done = 0; done < len;) {
		const ssize_t n = read(f->fds[from], (uint8_t *)to + done, len - done);

		if (n > 0)
			done += (size_t)n;
		else if (!n || errno != EAGAIN || !ffmpeg_wait(f, f->fds[from]))
			return false;
	}
	return true;
}

static bool ffmpeg_read_line(struct ffmpeg *f, int from, char line[FFMPEG_LINE_MAX])
{
	for (size_t i = 0; i < FFMPEG_LINE_MAX && ffmpeg_read(f, from, &line[i], 1); i++) {
		if (line[i] == '\n') {
			line[i] = '\0';
			return true;
		}
	}
	return false;
}

/* Reads "frame:7 pts:700 pts_time:0.7", and the line with the key. */
static bool ffmpeg_read_stamp(struct ffmpeg *f, int64_t *stamp_ns)
{
	char line[FFMPEG_LINE_MAX];
	const char *at = ffmpeg_read_line(f, FFMPEG_STAMPS, line) ? strstr(line, " pts:") : NULL;
	const int64_t ms = at ? strtoll(at + strlen(" pts:"), NULL, 10) : INT64_MAX;

	if (ms > FFMPEG_STAMP_MAX_MS || ms < -FFMPEG_STAMP_MAX_MS)
		return false;
	/* For a new format, ffmpeg starts its filters again, but forces it into the old shape. */
	if (f->frames++ && !strncmp(line, "frame:0 ", strlen("frame:0 "))) {
		f->cause = "the picture's format has changed";
		return false;
	}
	*stamp_ns = ms * CLOCK_NS_PER_MS;
	return ffmpeg_read_line(f, FFMPEG_STAMPS, line);
}

static void ffmpeg_offer(struct ffmpeg *f, int64_t captured_ns)
{
	if (!f->has_worked)
		camera_say(f->camera, "connected");
	f->has_worked = true;
	f->late_ns = 0;
	camera_put(f->camera, f->frame.order, f->frame.planes, captured_ns);
}

static void ffmpeg_note_unsure(struct ffmpeg *f, int64_t stamp_ns, int64_t now_ns)
{
	f->unsure_ns = f->unsure_ns ?: now_ns + FFMPEG_UNSURE_NS;
	if (now_ns < f->unsure_ns || !f->clock->arrived_ns)
		return;
	f->unsure_ns = CLOCK_FOREVER;
	camera_warn(f->camera,
		    "the timestamps run at about %.1f times real time, so the door is blind until "
		    "no backlog can explain that; if it lasts, give --ignore-timestamps",
		    frame_clock_speed(f->clock, stamp_ns, now_ns));
	/* The answer to the first frame replaces this status. */
	if (!f->camera->frames)
		unit_status_set("blind while it measures the camera's fast timestamps");
}

/* The frames behind a stall may catch up. Frames that have aged gradually will not. */
static void ffmpeg_note_late(struct ffmpeg *f, int64_t stamp_ns, int64_t now_ns)
{
	const bool is_gradual =
		!f->late_ns && f->age_ns > f->camera->options->max_age_ms * CLOCK_NS_PER_MS / 4 * 3;

	f->late_ns = f->late_ns ?: now_ns;
	if (is_gradual)
		f->speed = frame_clock_speed(f->clock, stamp_ns, now_ns);
	if (is_gradual || now_ns - f->late_ns > FFMPEG_LATE_NS)
		f->cause = ffmpeg_late;
}

static void ffmpeg_judge_stamp(struct ffmpeg *f, int64_t stamp_ns, int64_t now_ns)
{
	int64_t captured_ns;

	if (!frame_clock_convert(f->clock, stamp_ns, now_ns, &captured_ns)) {
		ffmpeg_note_unsure(f, stamp_ns, now_ns);
		return;
	}
	f->unsure_ns = 0;
	if (now_ns - captured_ns <= f->camera->options->max_age_ms * CLOCK_NS_PER_MS)
		ffmpeg_offer(f, captured_ns);
	else
		ffmpeg_note_late(f, stamp_ns, now_ns);
	f->age_ns = now_ns - captured_ns;
}

static bool ffmpeg_take_frame(struct ffmpeg *f)
{
	const struct options *o = f->camera->options;
	char line[FFMPEG_LINE_MAX];
	int64_t stamp_ns, now_ns;

	if (!ffmpeg_read_line(f, FFMPEG_FRAMES, line) || strcmp(line, "FRAME") ||
	    !ffmpeg_read(f, FFMPEG_FRAMES, f->frame.planes, f->frame.order.len) ||
	    !ffmpeg_read_stamp(f, &stamp_ns))
		return false;
	now_ns = clock_monotonic_ns();
	f->deadline_ns = now_ns + o->timeout_ms * CLOCK_NS_PER_MS;
	f->cause = NULL;
	/* As in MJPEG, the frames behind a pause may be as old as that pause. */
	if (o->ignore_timestamps && f->arrived_ns &&
	    now_ns - f->arrived_ns > o->max_age_ms * CLOCK_NS_PER_MS)
		f->cause = "the frames paused for longer than --max-age";
	else
		ffmpeg_judge_stamp(f, o->ignore_timestamps ? now_ns : stamp_ns, now_ns);
	f->arrived_ns = now_ns;
	return !f->cause;
}

static void ffmpeg_take_frames(struct ffmpeg *f)
{
	char header[FFMPEG_LINE_MAX];

	f->deadline_ns = clock_monotonic_ns() + f->camera->options->timeout_ms * CLOCK_NS_PER_MS;
	if (!ffmpeg_read_line(f, FFMPEG_FRAMES, header))
		return;
	if (y4m_init(&f->frame, header)) {
		f->cause = "the frames are too large; choose a smaller stream";
		return;
	}
	while (camera_wait(f->camera, -1, 0) && ffmpeg_take_frame(f))
		;
}

/* Returns why the run has ended. */
static const char *ffmpeg_run(struct ffmpeg *f)
{
	const pid_t pid = ffmpeg_start(f);
	int status;

	if (pid < 0)
		return "ffmpeg cannot be started; check the limits of memory, files and processes";
	frame_clock_connect(f->clock, clock_monotonic_ns());
	ffmpeg_take_frames(f);
	status = subprocess_end(pid);
	if (status == SUBPROCESS_NOT_BLINDFOLDED)
		return "ffmpeg is not started, because the door's key cannot be hidden from it; "
		       "check the unit's limits and its filter of system calls";
	if (status == SUBPROCESS_NOT_FOUND)
		camera_fail(f->camera, EXIT_LOCAL, "cannot run ffmpeg; install the package ffmpeg");
	while (ffmpeg_read_messages(f))
		;
	if (f->cause)
		return f->cause;
	return f->frame.planes ? "the stream has ended"
			       : "no video came over TCP; check the port, and try the address with "
				 "ffprobe -rtsp_transport tcp";
}

void camera_read_ffmpeg(struct camera *c)
{
	unsigned failures = 0, refusals = 0;
	const char *reported = NULL;
	struct frame_clock clock = {0};

	if (blindfold_is_missing())
		camera_say(c, "ffmpeg can read the door's key; enable Landlock in the kernel and "
			      "container");
	for (int64_t due_ns = 0; camera_wait(c, -1, due_ns);) {
		struct ffmpeg f = {.camera = c, .clock = &clock, .fds = {-1, -1, -1, -1}};
		const char *cause = ffmpeg_run(&f);
		unsigned minutes;

		ffmpeg_close(f.fds);
		y4m_deinit(&f.frame);
		if (c->result || !camera_wait(c, -1, 0))
			return;
		if (f.has_worked)
			failures = refusals = 0;
		minutes = cause == ffmpeg_refused ? camera_count_refusal(&refusals) : 0;
		if (minutes)
			camera_warn(c, "%s. The next login is in %u minutes", cause, minutes);
		else if (f.speed > 0)
			camera_warn(
				c,
				"%s. The timestamps run at %.2f times real time, not %.2f; if that "
				"is the camera's fault, give --ignore-timestamps; connecting again",
				cause, f.speed, 1 + clock.excess);
		else if (f.has_worked || cause != reported)
			camera_warn(c, "%s; connecting again", cause);
		reported = cause;
		due_ns = camera_reconnect_ns(failures++) + (int64_t)minutes * 60 * CLOCK_NS_PER_SEC;
	}
}
