#include "sharing.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/log.h"

static pthread_mutex_t sharing_lock = PTHREAD_MUTEX_INITIALIZER;
static struct sharing_file *sharing_files;

/* The link to the file of this key, or the end of the list. */
static struct sharing_file **sharing_file_find(const char *key)
{
	struct sharing_file **link = &sharing_files;

	while (*link && strcmp((*link)->key, key))
		link = &(*link)->next;
	return link;
}

static int sharing_file_new(const char *key, struct sharing_file **out)
{
	struct sharing_file *file = calloc(1, sizeof(*file) + strlen(key) + 1);

	if (!file)
		return BM_ENOMEM;
	file->fd = memfd_create("weights", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	if (file->fd < 0) {
		log_error("face_worker_not_started", "why=memfd_create: %s", strerror(errno));
		free(file);
		return BM_EWORKER;
	}
	strcpy(file->key, key);
	*out = file;
	return 0;
}

int sharing_file_open(const struct faceworker_options *options, struct sharing_file **out)
{
	struct sharing_file **link;
	char *key;
	int error;

	if (asprintf(&key, "%s\n%s\n%s", options->program, options->pack_dir, options->precision) <
	    0)
		return BM_ENOMEM;
	pthread_mutex_lock(&sharing_lock);
	link = sharing_file_find(key);
	error = *link ? 0 : sharing_file_new(key, link);
	if (!error) {
		(*link)->users++;
		*out = *link;
	}
	pthread_mutex_unlock(&sharing_lock);
	free(key);
	return error;
}

void sharing_file_close(struct sharing_file *file)
{
	if (!file)
		return;
	pthread_mutex_lock(&sharing_lock);
	if (!--file->users) {
		*sharing_file_find(file->key) = file->next;
		close(file->fd);
		free(file);
	}
	pthread_mutex_unlock(&sharing_lock);
}
