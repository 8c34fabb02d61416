/*
 * Aligns faces for bench/recognisers: build/<mode>/bench/align PACK PICTURE... For each picture
 * with one usable face, it prints the six numbers of the transform from the picture to the template
 * of 112 by 112 pixels, and then the path.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/file.h"
#include "face/align.h"
#include "match/score/score.h"

static void print_transform(struct face_engine *engine, const char *path)
{
	static struct face_report report;
	double m[2][3];
	uint8_t *data;
	size_t len;

	if (file_read(path, FACE_MAX_IMAGE_BYTES, &data, &len))
		return;
	if (!face_engine_run(engine, data, len, 0, &report) && !report.finding &&
	    !align_find_transform(report.faces[0].landmarks, m))
		printf("%g %g %g %g %g %g %s\n", m[0][0], m[0][1], m[0][2], m[1][0], m[1][1],
		       m[1][2], path);
	free(data);
}

int main(int argc, char **argv)
{
	char message[PACK_MESSAGE_LEN] = "the models cannot be loaded";
	struct face_engine *engine;
	struct pack *pack;

	if (argc < 3) {
		fprintf(stderr, "usage: align PACK PICTURE...\n");
		return 64;
	}
	if (score_init(NULL) || pack_open(argv[1], false, &pack, message) ||
	    face_engine_open(pack, FACE_AUTO, &engine)) {
		fprintf(stderr, "%s\n", message);
		return 1;
	}
	for (int i = 2; i < argc; i++)
		print_transform(engine, argv[i]);
	face_engine_close(engine);
	pack_close(pack);
	return fflush(stdout) ? 1 : 0;
}
