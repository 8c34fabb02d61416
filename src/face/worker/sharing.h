/*
 * The memory files in which workers share their recogniser's weights: one for all workers of this
 * process that have the same program, pack and precision. This process never maps one. The first
 * template fills and seals it, before it forks anything that sees a picture.
 *
 * Thread: any.
 */
#ifndef FACE_WORKER_SHARING_H
#define FACE_WORKER_SHARING_H

#include "faceworker.h"

struct sharing_file {
	struct sharing_file *next;
	unsigned users;
	int fd;
	char key[];
};

/* BM_ENOMEM; BM_EWORKER with the reason in the log. */
int sharing_file_open(const struct faceworker_options *options,
		      struct sharing_file **out) BM_MUST_CHECK;
/* The memory is freed with its last user. */
void sharing_file_close(struct sharing_file *file);

#endif
