/*
 * The face worker with a stopwatch around each network, for crossing_networks.py. For each run, it
 * prints the network's file and the nanoseconds of processor time. The output must be a pipe,
 * because a sandbox cannot write to files.
 *
 * timed_face PACK MEMORY PRECISION   is biomatch-face, as the daemon starts it
 * timed_face PACK                    has no sandbox, and repeats each network in a loop. It reads
 *                                    the paths of pictures, and ends each answer with an empty line
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "face/face.h"
#include "face/network.h"
#include "face/sandbox/worker.h"
#include "match/score/score.h"

#define TIMED_LOOP 8

static int timed_repeats = 1;

__typeof__(network_run) __real_network_run, __wrap_network_run;

int __wrap_network_run(struct network *network, const uint8_t *samples, size_t pitch,
		       const char *const *names, size_t n, struct network_output *out)
{
	char line[512];
	int len = sprintf(line, "%.100s", basename(network_model(network)->file)), error = 0;

	for (int i = 0; !error && i < timed_repeats; i++) {
		const int64_t start = clock_thread_ns();

		error = __real_network_run(network, samples, pitch, names, n, out);
		len += sprintf(line + len, " %lld", (long long)(clock_thread_ns() - start));
	}
	line[len++] = '\n';
	return write(STDOUT_FILENO, line, (size_t)len) == len ? error : BM_EIO;
}

static int timed_look(struct face_engine *engine, const char *path)
{
	struct face_report report;
	uint8_t *picture;
	size_t len;
	int error = file_read(path, FACE_MAX_IMAGE_BYTES, &picture, &len);

	if (error)
		return error;
	error = face_engine_run(engine, picture, len, FACE_QUALITY | FACE_LIVENESS, &report);
	free(picture);
	return write(STDOUT_FILENO, "\n", 1) == 1 ? error : BM_EIO;
}

static int timed_loop(const char *folder)
{
	char message[PACK_MESSAGE_LEN], path[256];
	struct face_engine *engine = NULL;
	struct pack *pack;
	int error;

	if (score_init(NULL) || pack_open(folder, true, &pack, message))
		return 1;
	error = face_engine_open(pack, FACE_AUTO, &engine);
	timed_repeats = TIMED_LOOP;
	while (!error && scanf("%255s", path) == 1)
		error = timed_look(engine, path);
	face_engine_close(engine);
	pack_close(pack);
	return error != 0;
}

int main(int argc, char **argv)
{
	return argc == 2 ? timed_loop(argv[1]) : worker_main(argc, argv);
}
