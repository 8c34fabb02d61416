/* A fixture with the path of one file, in a directory that must hold no other at the end. */
#ifndef TESTS_PLACE_H
#define TESTS_PLACE_H

#include <unistd.h>

#include "errors.h"
#include "tempdir.h"

struct place {
	char dir[64], path[96];
};

static int setup(void **state)
{
	struct place *place = calloc(1, sizeof(*place));

	assert_non_null(place);
	assert_int_equal(tempdir_make(TEMPDIR_DISK, place->dir), 0);
	snprintf(place->path, sizeof(place->path), "%s/f.yaml", place->dir);
	*state = place;
	return 0;
}

static int teardown(void **state)
{
	struct place *place = *state;

	unlink(place->path);
	assert_int_equal(rmdir(place->dir), 0);
	free(place);
	return 0;
}

#endif
