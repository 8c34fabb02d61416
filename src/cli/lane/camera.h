/*
 * A camera of a lane. Its thread reads the source and keeps one frame for the lane to take. A live
 * source replaces that frame by each newer one. A recording waits until it is taken.
 *
 * A source may contain a password, so messages name the camera and never its source.
 */
#ifndef CLI_LANE_CAMERA_H
#define CLI_LANE_CAMERA_H

#include <pthread.h>
#include <stdatomic.h>

#include "biomatch/v1/lane_service.pb-c.h"
#include "cli/cli.h"
#include "converter.h"
#include "doorway.h"
#include "mjpeg.h"
#include "sight.h"
#include "stretch.h"

/* The limits of Walk. */
#define CAMERAS_MAX      16
#define CAMERA_NAME_MAX  32
#define CAMERA_FRAME_MAX ((size_t)2 << 20)

struct camera_frame {
	uint8_t *data; /* CAMERA_FRAME_MAX bytes */
	size_t len;    /* 0 if there is no frame */
	int64_t captured_ms;
	int64_t captured_ns; /* the same by the monotonic clock */
	struct stretch stretch;
};

struct camera {
	/* Set before the thread starts. */
	char name[CAMERA_NAME_MAX + 1];
	const char *source;
	Biomatch__V1__Zone zone;
	Biomatch__V1__Box box;
	const struct options *options;
	void (*read)(struct camera *camera);
	bool is_recording;
	struct doorway *doorway; /* chooses a door's frames; NULL in a lane */
	struct sight *sight;     /* gets the warnings of a door; NULL in a lane */
	float aspect;            /* of --aspect; 0 without it */
	int64_t spacing_ns;      /* the least time between two frames that a door looks at */
	int ready_fd;            /* the lane's eventfd: a frame has come, or a source has ended */
	int stop_fd;             /* the lane's eventfd that ends all cameras */
	int taken_fd;            /* an eventfd on which a recording waits */
	pthread_t thread;

	/* These belong to the thread until it has ended. */
	struct mjpeg splitter;
	struct stretch stretch; /* of the splitter's frame */
	struct converter converter;
	uint32_t width, height; /* of a door's frames */
	uint64_t received;      /* bytes */
	uint64_t frames, damaged, too_large;
	int64_t first_ns, first_wall_ms;
	int64_t begun_ns; /* when the splitter's frame began to arrive */
	int64_t look_ns;  /* when a door looks at the next frame of MJPEG */
	enum exit_code result;
	char failure[512];

	pthread_mutex_t lock; /* guards newest */
	struct camera_frame newest;
	atomic_bool ended;
};

/* arguments.c: sets up one zeroed camera for each argument. Returns an exit code. */
int cameras_parse(const struct options *o, struct camera *cameras) BM_MUST_CHECK;
/* Returns false unless the text is X,Y,WIDTH,HEIGHT[,FACE]. */
bool cameras_set_zone(struct camera *c, const char *text);
/* Returns false unless the text is WIDTH:HEIGHT. */
bool cameras_set_aspect(struct camera *c, const char *text);

/* For the lane. camera_start fails with BM_ENOMEM; camera_stop stops the other cameras, too. */
int camera_start(struct camera *c, int ready_fd, int stop_fd) BM_MUST_CHECK;
void camera_stop(struct camera *c);
bool camera_has_frame(struct camera *c);
/* Exchanges the newest frame for the buffer of out, if it has at most room bytes. */
bool camera_take(struct camera *c, size_t room, struct camera_frame *out);

/* Returns when to try a camera again: after a growing pause with jitter. */
int64_t camera_reconnect_ns(unsigned earlier_failures);
/* Counts a refused login, and returns the minutes to wait before the next one. */
unsigned camera_count_refusal(unsigned *refusals);

/* The sources, each in its file. Each returns when it has ended, failed or was stopped. */
void camera_read_ffmpeg(struct camera *c);
void camera_read_file(struct camera *c);
void camera_read_http(struct camera *c);

/* For the sources. camera_feed and camera_wait return false if the source has to stop. */
bool camera_feed(struct camera *c, struct bytes input);
/* For a door's source of decoded frames. */
void camera_put(struct camera *c, struct video_order frame, const uint8_t *planes,
		int64_t captured_ns);
/* Waits until fd (-1 for none) can be read, or until the deadline. */
bool camera_wait(const struct camera *c, int fd, int64_t deadline_ns);
/*
 * Says that a writer has ended, or that a connection has broken. The last frame of a broken one may
 * be old, and is left out if it has no end marker. Returns false if the source has to stop.
 */
bool camera_end_input(struct camera *c, bool is_broken);
/* Both write to the log. A warning also says why a door may be blind. */
void camera_say(const struct camera *c, const char *text);
void camera_warn(const struct camera *c, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Records a failure that ends the command. */
void camera_fail(struct camera *c, enum exit_code code, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* The same for a source that is not MJPEG. input has ffmpeg's options for it. */
void camera_advise_ffmpeg(struct camera *c, enum exit_code code, const char *input);

#endif
