/*
 * A face worker without a process or a network. Its pictures have the first bytes of a JPEG file,
 * and then their template. The pack "turned" reads that backwards. A picture may be inside a
 * passport's data group, and a longer one looks more live.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "face/worker/faceworker.h"

#define PICTURE_HEAD 4
#define PORTRAIT_LEN 9000

struct faceworker {
	uint32_t dim;
	bool is_turned;
	char pack_dir[PATH_MAX];
};

int faceworker_open(const struct faceworker_options *options, struct faceworker **out)
{
	*out = malloc(sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	**out = (struct faceworker){options->dim, !strcmp(basename(options->pack_dir), "turned"),
				    ""};
	snprintf((*out)->pack_dir, PATH_MAX, "%s", options->pack_dir);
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

static int inside_judge_liveness(const struct faceworker *worker, size_t len,
				 struct face_report *report)
{
	char message[PACK_MESSAGE_LEN];
	struct pack *pack;
	const int error = pack_open(worker->pack_dir, false, &pack, message);

	if (error)
		return error;
	memcpy(report->liveness_id, pack->liveness_id, PACK_LIVENESS_ID_LEN);
	pack_close(pack);
	report->measured |= FACE_LIVENESS;
	report->liveness = 1 - 100 / (float)len;
	report->room = 3;
	report->colour = 2 * FACE_MIN_COLOUR;
	return 0;
}

int faceworker_run(struct faceworker *worker, const uint8_t *data, size_t len, unsigned wanted,
		   int64_t deadline_ns, struct face_report *report)
{
	const uint8_t *picture = memmem(data, len, "\xff\xd8\xff\xe0", PICTURE_HEAD);

	(void)deadline_ns;
	if (!picture || len - (size_t)(picture - data) < PICTURE_HEAD + worker->dim * sizeof(float))
		return BM_EIMGTRUNC;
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
		       picture + PICTURE_HEAD + i * sizeof(float), sizeof(float));
	return wanted & FACE_LIVENESS ? inside_judge_liveness(worker, len, report) : 0;
}

int faceworker_run_in(struct faceworker *worker, const uint8_t *data, size_t len, unsigned wanted,
		      struct face_region region, int64_t deadline_ns, struct face_report *report)
{
	(void)region;
	return faceworker_run(worker, data, len, wanted, deadline_ns, report);
}

int faceworker_run_each(struct faceworker *worker, struct bytes picture, unsigned wanted,
			struct face_region region, const struct face_lane *lane,
			int64_t deadline_ns, struct face_report *reports)
{
	(void)lane;
	reports[1].n_faces = 0;
	return faceworker_run_in(worker, picture.data, picture.len, wanted, region, deadline_ns,
				 reports);
}

/* A portrait has the template, and then zeros for some pages. */
int faceworker_draw(struct faceworker *worker, struct bytes picture,
		    const struct face_drawing *drawing, int64_t deadline_ns, struct arena *arena,
		    struct bytes *out)
{
	const size_t len = PICTURE_HEAD + worker->dim * sizeof(float);
	uint8_t *portrait = arena_alloc(arena, PORTRAIT_LEN);

	(void)deadline_ns;
	if (!portrait || picture.len < len || drawing->kind != FACE_DRAW_PORTRAIT)
		return BM_EWORKER;
	*out = (struct bytes){memcpy(portrait, picture.data, len), PORTRAIT_LEN};
	return 0;
}
