#include "converter.h"

#include <stdlib.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/file.h"
#include "subprocess.h"

#define CONVERTER_PATIENCE_S 60

static bool converter_receive(struct converter *v)
{
	return !file_read_full(v->fd, &v->answer, sizeof(v->answer)) &&
	       v->answer.len <= VIDEO_ANSWER_MAX && !file_read_full(v->fd, v->data, v->answer.len);
}

static bool converter_spawn(struct converter *v)
{
	const struct timeval patience = {.tv_sec = CONVERTER_PATIENCE_S};
	int ends[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends))
		return false;
	pid = subprocess_start(SUBPROCESS_OWN, (const char *[]){"biomatch-video", NULL},
			       (const char *[]){NULL}, (const int[]){ends[1], -1, -1, -1});
	close(ends[1]);
	if (pid < 0) {
		close(ends[0]);
		return false;
	}
	v->pid = pid;
	v->fd = ends[0];
	return !setsockopt(v->fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)) &&
	       !setsockopt(v->fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
}

const char *converter_start(struct converter *v)
{
	v->data = calloc(1, VIDEO_ANSWER_MAX + 1);
	if (!v->data || !converter_spawn(v))
		return "check the limits of memory, files and processes";
	if (!converter_receive(v))
		return "install the package biomatch-client again";
	/* The program has seen no frame yet, so its text can be trusted. */
	return v->answer.len ? (const char *)v->data : NULL;
}

bool converter_ask(struct converter *v, struct video_order order, const uint8_t *frame)
{
	const struct video_order *got = &v->answer;

	if (!v->pid || file_write_full(v->fd, &order, sizeof(order)) ||
	    file_write_full(v->fd, frame, order.len) || !converter_receive(v))
		return false;
	if (got->len && (!got->width || !got->height))
		return false;
	return order.work != VIDEO_SHRINK ||
	       got->len == VIDEO_SHRUNK(got->width) * VIDEO_SHRUNK(got->height);
}

void converter_stop(struct converter *v)
{
	if (v->pid) {
		(void)subprocess_end(v->pid);
		close(v->fd);
	}
	free(v->data);
	*v = (struct converter){0};
}
