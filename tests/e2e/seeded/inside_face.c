/*
 * A face worker without a process or a network. Its pictures have the first bytes of a JPEG file,
 * and then their template. The pack "turned" reads that backwards.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "face/worker/faceworker.h"

#define PICTURE_HEAD 4

struct faceworker {
	uint32_t dim;
	bool is_turned;
};

int faceworker_open(const struct faceworker_options *options, struct faceworker **out)
{
	*out = malloc(sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	**out = (struct faceworker){options->dim, !strcmp(basename(options->pack_dir), "turned")};
	return 0;
}

void faceworker_close(struct faceworker *worker)
{
	free(worker);
}

int faceworker_ready(struct faceworker *worker)
{
	(void)worker;
	return 0;
}

pid_t faceworker_template(const struct faceworker *worker)
{
	(void)worker;
	return getpid();
}

int faceworker_run(struct faceworker *worker, const uint8_t *data, size_t len, unsigned wanted,
		   int64_t deadline_ns, struct face_report *report)
{
	(void)wanted;
	(void)deadline_ns;
	if (len < PICTURE_HEAD + worker->dim * sizeof(float))
		return BM_EWORKER;
	*report = (struct face_report){
		.width = 400,
		.height = 400,
		.n_faces = 1,
		.faces = {{100, 100, 200, 200, .confidence = 1, .eye_distance = 90}},
		.dim = worker->dim,
		.recognisability = 1,
		.pixels = bytes_checksum(data, len),
	};
	for (uint32_t i = 0; i < worker->dim; i++)
		memcpy(&report->embedding[worker->is_turned ? worker->dim - 1 - i : i],
		       data + PICTURE_HEAD + i * sizeof(float), sizeof(float));
	return 0;
}

int faceworker_run_in(struct faceworker *worker, const uint8_t *data, size_t len, unsigned wanted,
		      struct face_region region, int64_t deadline_ns, struct face_report *report)
{
	(void)region;
	return faceworker_run(worker, data, len, wanted, deadline_ns, report);
}

/* Such a picture has no pixels to draw. */
int faceworker_draw(struct faceworker *worker, struct bytes picture,
		    const struct face_drawing *drawing, int64_t deadline_ns, struct arena *arena,
		    struct bytes *out)
{
	(void)worker;
	(void)picture;
	(void)drawing;
	(void)deadline_ns;
	(void)arena;
	(void)out;
	return BM_EWORKER;
}
