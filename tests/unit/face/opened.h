/* The pack and the engine that all cases of a test share. */
#ifndef TESTS_FACE_OPENED_H
#define TESTS_FACE_OPENED_H

#include "errors.h"
#include "face/face.h"
#include "match/score/score.h"

#define PACK "build/packs/faceplugin-0.0.1"

static struct pack *pack;
static struct face_engine *engine;

static int engine_setup(void **state)
{
	char message[PACK_MESSAGE_LEN];

	(void)state;
	assert_int_equal(score_init(NULL), 0);
	assert_int_equal(pack_open(PACK, true, &pack, message), 0);
	assert_int_equal(face_engine_open(pack, FACE_AUTO, &engine), 0);
	return 0;
}

static int engine_teardown(void **state)
{
	(void)state;
	face_engine_close(engine);
	pack_close(pack);
	return 0;
}

#endif
