/* Reads the cameras and their zones from the command line. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/parse.h"
#include "camera.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."
#define ZONE_NUMBERS    5
#define ZONE_PIXELS_MAX 65535
/* A side of --aspect is at most this many times the other. */
#define ASPECT_MAX 4

static int cameras_refuse(const char *message)
{
	fprintf(stderr, "biomatch walk: %s\nTry 'biomatch walk --help'.\n", message);
	return EXIT_USAGE;
}

/* Splits CAMERA=VALUE. Returns the value, or NULL if the text has another form. */
static const char *cameras_split(const char *text, char name[CAMERA_NAME_MAX + 1])
{
	const size_t len = strspn(text, NAME_CHARACTERS);

	if (!len || len > CAMERA_NAME_MAX || text[len] != '=' || !text[len + 1])
		return NULL;
	memcpy(name, text, len);
	name[len] = '\0';
	return text + len + 1;
}

static struct camera *cameras_named(struct camera *cameras, size_t n, const char *name)
{
	for (size_t i = 0; i < n; i++) {
		if (!strcmp(cameras[i].name, name))
			return &cameras[i];
	}
	return NULL;
}

static bool cameras_begins(const char *text, const char *start)
{
	return !strncasecmp(text, start, strlen(start));
}

static void cameras_choose_reader(struct camera *c)
{
	const bool is_input = !strcmp(c->source, "-");
	struct stat st;

	c->read = camera_read_file;
	if (cameras_begins(c->source, "http://") || cameras_begins(c->source, "https://"))
		c->read = camera_read_http;
	else if (strstr(c->source, "://"))
		camera_advise_ffmpeg(c, EXIT_USAGE,
				     cameras_begins(c->source, "rtsp")
					     ? "-rtsp_transport tcp -i URL"
					     : "-i URL");
	else if (cameras_begins(c->source, "/dev/video") || cameras_begins(c->source, "/dev/v4l/"))
		camera_advise_ffmpeg(c, EXIT_USAGE, "-f v4l2 -i DEVICE");
	else if (is_input && isatty(STDIN_FILENO))
		camera_fail(c, EXIT_USAGE, "standard input is a terminal; pipe MJPEG into it");
	else if (!(is_input ? fstat(STDIN_FILENO, &st) : stat(c->source, &st)))
		c->is_recording = S_ISREG(st.st_mode);
}

static int cameras_add(const struct options *o, struct camera *cameras, size_t n)
{
	struct camera *c = &cameras[n];

	c->options = o;
	c->source = cameras_split(o->args[n], c->name);
	if (!c->source)
		return cameras_refuse("write each camera as CAMERA=SOURCE, as in front=lane.mjpeg; "
				      "a name has 1 to 32 letters, digits, '-', '_' and '.'");
	cameras_choose_reader(c);
	if (cameras_named(cameras, n, c->name))
		camera_fail(c, EXIT_USAGE, "the name is used twice; give each camera its own");
	for (size_t i = 0; i < n; i++) {
		if (!strcmp(c->source, "-") && !strcmp(o->args[i] + strlen(cameras[i].name), "=-"))
			camera_fail(c, EXIT_USAGE,
				    "only one camera can read standard input; use a FIFO or "
				    "<(command)");
	}
	return c->result ? cameras_refuse(c->failure) : EXIT_DONE;
}

/* Reads X,Y,WIDTH,HEIGHT[,FACE] into zeroed numbers. */
static bool cameras_read_zone(const char *text, uint64_t numbers[ZONE_NUMBERS])
{
	char copy[64], *rest = copy;

	if (snprintf(copy, sizeof(copy), "%s", text) >= (int)sizeof(copy))
		return false;
	for (size_t i = 0; rest && i < ZONE_NUMBERS; i++) {
		if (parse_uint(strsep(&rest, ","), 0, ZONE_PIXELS_MAX, &numbers[i]))
			return false;
	}
	return !rest && numbers[2] && numbers[3];
}

static void cameras_apply_zone(struct camera *c, const uint64_t numbers[ZONE_NUMBERS])
{
	biomatch__v1__box__init(&c->box);
	c->box.x = (float)numbers[0];
	c->box.y = (float)numbers[1];
	c->box.width = (float)numbers[2];
	c->box.height = (float)numbers[3];
	biomatch__v1__zone__init(&c->zone);
	c->zone.box = &c->box;
	c->zone.min_face_width = (float)numbers[4];
}

bool cameras_set_zone(struct camera *c, const char *text)
{
	uint64_t numbers[ZONE_NUMBERS] = {0};

	if (!cameras_read_zone(text, numbers))
		return false;
	cameras_apply_zone(c, numbers);
	return true;
}

bool cameras_set_aspect(struct camera *c, const char *text)
{
	const int len = (int)strcspn(text, ":");
	uint64_t width, height;
	char first[8];

	if (!text[len] || snprintf(first, sizeof(first), "%.*s", len, text) >= (int)sizeof(first) ||
	    parse_uint(first, 1, VIDEO_SIDE_MAX, &width) ||
	    parse_uint(text + len + 1, 1, VIDEO_SIDE_MAX, &height))
		return false;
	c->aspect = (float)width / (float)height;
	return width <= ASPECT_MAX * height && height <= ASPECT_MAX * width;
}

static int cameras_add_zone(struct camera *cameras, size_t n, const char *text)
{
	char name[CAMERA_NAME_MAX + 1];
	const char *value = cameras_split(text, name);
	uint64_t numbers[ZONE_NUMBERS] = {0};
	struct camera *c;

	if (!value || !cameras_read_zone(value, numbers))
		return cameras_refuse("write --zone=CAMERA=X,Y,WIDTH,HEIGHT[,FACE] in whole "
				      "pixels, as in --zone=front=320,0,640,720");
	c = cameras_named(cameras, n, name);
	if (!c)
		return cameras_refuse("--zone names a camera that has no source; check its name");
	if (c->zone.box)
		return cameras_refuse("a camera has one zone; give --zone once for it");
	cameras_apply_zone(c, numbers);
	return EXIT_DONE;
}

int cameras_parse(const struct options *o, struct camera *cameras)
{
	int result = EXIT_DONE;

	if (o->n_args > CAMERAS_MAX)
		return cameras_refuse(
			"a lane has at most 16 cameras; run one command for each lane");
	for (size_t i = 0; !result && i < o->n_args; i++)
		result = cameras_add(o, cameras, i);
	for (size_t i = 0; !result && i < o->zones.n; i++)
		result = cameras_add_zone(cameras, o->n_args, o->zones.items[i]);
	return result;
}
