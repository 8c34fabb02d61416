/* A crew of two threads, for searches. */
#ifndef TESTS_GALLERY_CREW_H
#define TESTS_GALLERY_CREW_H

#include <pthread.h>

#include "store.h"

struct part {
	void (*run)(void *arg);
	void *arg;
};

static inline void *run_part(void *arg)
{
	const struct part *part = arg;

	part->run(part->arg);
	return NULL;
}

static inline void share_with_one(void *ctx, void (*part)(void *arg), void *arg)
{
	struct part own = {part, arg};
	pthread_t other;

	(void)ctx;
	assert_int_equal(pthread_create(&other, NULL, run_part, &own), 0);
	part(arg);
	assert_int_equal(pthread_join(other, NULL), 0);
}

#endif
