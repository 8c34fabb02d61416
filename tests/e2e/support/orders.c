/*
 * Preloaded into a daemon, it appends a line to the file ORDERS_FILE for each picture that is sent
 * to a face worker. The line names the work that was ordered. If DRAWINGS_FILE is set, that
 * file gets a line for each drawing, also of a picture that the worker holds.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "face/worker/faceworker.h"

static void orders_note(unsigned wanted)
{
	const char *path = getenv("ORDERS_FILE");
	const char *work = wanted & FACE_PLACES ? "find" : "read";
	FILE *file = path ? fopen(path, "ae") : NULL;

	if (!file)
		abort();
	fprintf(file, "%s%s%s%s\n", wanted & FACEWORKER_DRAW ? "draw" : work,
		wanted & FACE_BRIEF ? " briefly" : "", wanted & FACE_THUMBNAIL ? " thumbnail" : "",
		wanted & FACE_LIVENESS && !(wanted & FACE_UNSCORED) ? " liveness" : "");
	if (fclose(file))
		abort();
}

static void orders_note_drawing(void)
{
	const char *path = getenv("DRAWINGS_FILE");
	FILE *file = path ? fopen(path, "ae") : NULL;

	if (!file)
		return;
	fputs("drawing\n", file);
	if (fclose(file))
		abort();
}

ssize_t send(int fd, const void *buf, size_t n, int flags)
{
	struct faceworker_order order;

	if (n == sizeof(order) && flags == (MSG_NOSIGNAL | MSG_DONTWAIT)) {
		memcpy(&order, buf, n);
		orders_note(order.wanted);
	}
	if (n == sizeof(struct face_drawing) && flags == (MSG_NOSIGNAL | MSG_DONTWAIT))
		orders_note_drawing();
	return sendto(fd, buf, n, flags, NULL, 0);
}
