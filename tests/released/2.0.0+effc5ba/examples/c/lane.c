/*
 * A walk-through lane: sends the frames of its cameras, and prints what the gate does for each
 * person.
 *
 *     lane TARGET CA ENDPOINT PURPOSE GALLERY LIST CAMERA=FRAME...
 *
 * TARGET    addresses separated by commas, the nearest first
 * CA        the CAs that sign the service's certificates, PEM
 * ENDPOINT  ENDPOINT.pem and ENDPOINT.key are this endpoint's certificate and its key
 * LIST      the list of expected travellers; - for the whole gallery
 * FRAME     a picture of that camera. The camera that is named last is the one at the gate
 *
 * Exits with 0 once every passage is answered, and with 4 where the stream broke.
 */
#include <inttypes.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "biomatch/client.h"
#include "biomatch/v1/lane_service.pb-c.h"

#define FRAME_MAX (2u << 20)
#define REPLY_MAX (1u << 20)
#define IDLE_MS   60000
#define PASSAGES  256 /* that a stream has at one time */
/* Every other face has at most this share of the nearest one's width. */
#define NEAREST 0.8f

enum exit_status { ALL_ANSWERED = 0, BROKEN = 4, USAGE = 64 };

/* It opens once for a person who has a name, and only while that person stands before it. */
struct gate {
	const char *camera; /* as CAMERA=FRAME */
	uint64_t waiting;   /* the passage at the gate; 0 for nobody, or for a doubt */
	struct known {
		uint64_t passage;
		bool has_opened;
		char name[128 + 1];
	} known[PASSAGES];
};

struct lane {
	struct gate gate;
	bool is_of_gate; /* the frame that was sent last */
	char **files;    /* that are still to be sent */
	bool waits; /* for the answer to a frame. A live camera would leave frames out meanwhile */
	Biomatch__V1__WalkRequest request;
	Biomatch__V1__Image image;
};

static int read_frame(struct lane *lane)
{
	static uint8_t data[FRAME_MAX + 1]; /* the service says if that is too much */
	char *path = strchr(*lane->files, '=');
	FILE *file = path ? fopen(path + 1, "rb") : NULL;

	if (!file) {
		fprintf(stderr, "fault: cannot read %s\n", *lane->files);
		return BM_EINVAL;
	}
	lane->is_of_gate =
		!strncmp(*lane->files, lane->gate.camera, (size_t)(path + 1 - *lane->files));
	*path = 0;
	lane->request.camera = *lane->files++;
	lane->image.data = (ProtobufCBinaryData){fread(data, 1, sizeof(data), file), data};
	lane->waits = true;
	fclose(file);
	return 0;
}

static int give(void *ctx, const ProtobufCMessage **next, bool *end)
{
	struct lane *lane = ctx;

	*end = !*lane->files;
	*next = *end || lane->waits ? NULL : &lane->request.base;
	return *next ? read_frame(lane) : 0;
}

static void gate_open(struct gate *gate)
{
	struct known *known = &gate->known[gate->waiting % PASSAGES];

	if (!gate->waiting || known->passage != gate->waiting || known->has_opened)
		return;
	printf("passage %" PRIu64 ": open for %s\n", known->passage, known->name);
	known->has_opened = true;
}

/* A frame of the gate's camera. One with an error has no faces. */
static void gate_see(struct gate *gate, const Biomatch__V1__WalkFrame *frame)
{
	const Biomatch__V1__Sighting *nearest = NULL;

	for (size_t i = 0; i < frame->n_faces; i++) {
		if (!nearest || frame->faces[i]->box->width > nearest->box->width)
			nearest = frame->faces[i];
	}
	gate->waiting = nearest && !nearest->by_place ? nearest->passage : 0;
	for (size_t i = 0; gate->waiting && i < frame->n_faces; i++) {
		if (frame->faces[i] != nearest &&
		    frame->faces[i]->box->width > NEAREST * nearest->box->width)
			gate->waiting = 0;
	}
	gate_open(gate);
}

static void gate_hear(struct gate *gate, const Biomatch__V1__Passage *passage)
{
	struct known *known = &gate->known[passage->passage % PASSAGES];
	const Biomatch__V1__NextStep *next = passage->next;
	struct known *former = &gate->known[passage->replaces % PASSAGES];

	if (passage->replaces && former->passage == passage->replaces) {
		if (former->has_opened) {
			*known = (struct known){.passage = passage->passage, .has_opened = true};
			return;
		}
		former->passage = 0;
	}
	if (next && next->step == BIOMATCH__V1__STEP__STEP_GO_ON && passage->known) {
		*known = (struct known){.passage = passage->passage};
		snprintf(known->name, sizeof(known->name), "%s", passage->known->subject_id);
		gate_open(gate);
		return;
	}
	printf("passage %" PRIu64 ": shut: ", passage->passage);
	if (next && next->step == BIOMATCH__V1__STEP__STEP_CAPTURE_AGAIN)
		puts(next->text);
	else
		puts("call an officer");
}

static int take(void *ctx, const ProtobufCMessage *message)
{
	const Biomatch__V1__WalkResponse *news = (const Biomatch__V1__WalkResponse *)message;
	struct lane *lane = ctx;

	if (news->news_case == BIOMATCH__V1__WALK_RESPONSE__NEWS_PASSAGE)
		gate_hear(&lane->gate, news->passage);
	if (news->news_case != BIOMATCH__V1__WALK_RESPONSE__NEWS_FRAME)
		return 0;
	if (news->frame->error)
		fprintf(stderr, "frame %" PRIu64 ": %s\n", news->frame->number,
			news->frame->error->message);
	if (lane->is_of_gate)
		gate_see(&lane->gate, news->frame);
	lane->waits = false;
	return 0;
}

/* Where it breaks, the gate stays shut for all who have no answer. */
static int walk(struct biomatch_service *client, struct lane *lane)
{
	const struct biomatch_stream stream = {
		.take = take, .give = give, .ctx = lane, .idle_ms = IDLE_MS, .wake_fd = -1};
	struct biomatch_status status;
	struct arena arena;
	int error;

	if (read_frame(lane))
		return BROKEN;
	arena_init(&arena, REPLY_MAX);
	error = biomatch_service_stream(
		client, "/biomatch.v1.LaneService/Walk", &lane->request.base,
		&biomatch__v1__walk_response__descriptor, &stream, &arena, &status);
	if (status.code)
		fprintf(stderr, "fault %s %s %s\n", grpc_status_name((int)status.code),
			*status.reason ? status.reason : "-", status.message);
	arena_deinit(&arena);
	return error || status.code ? BROKEN : ALL_ANSWERED;
}

int main(int argc, char **argv)
{
	char message[BIOMATCH_MESSAGE_MAX], certificate[4096], key[4096];
	struct biomatch_options options = {.certificate = certificate, .private_key = key};
	struct lane lane = {.request = BIOMATCH__V1__WALK_REQUEST__INIT,
			    .image = BIOMATCH__V1__IMAGE__INIT};
	struct biomatch_service *client;
	int result;

	if (argc < 8) {
		fputs("lane TARGET CA ENDPOINT PURPOSE GALLERY LIST CAMERA=FRAME...\n", stderr);
		return USAGE;
	}
	signal(SIGPIPE, SIG_IGN);
	options.target = argv[1];
	options.ca = argv[2];
	snprintf(certificate, sizeof(certificate), "%s.pem", argv[3]);
	snprintf(key, sizeof(key), "%s.key", argv[3]);
	lane.request.purpose = argv[4];
	lane.request.gallery = argv[5];
	if (strcmp(argv[6], "-") != 0)
		lane.request.expected_list = argv[6];
	lane.request.image = &lane.image;
	lane.files = argv + 7;
	lane.gate.camera = argv[argc - 1];
	if (biomatch_service_open(&options, NULL, &client, message)) {
		fprintf(stderr, "fault %s\n", message);
		return BROKEN;
	}
	result = walk(client, &lane);
	biomatch_service_close(client);
	return result;
}
