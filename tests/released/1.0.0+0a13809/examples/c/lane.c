/*
 * A walk-through lane: sends the frames of its cameras, and prints what the gate does for each
 * person.
 *
 *     lane TARGET CA ENDPOINT PURPOSE GALLERY LIST CAMERA=FRAME...
 *
 * TARGET    the service's address; traveller.c shows how to choose among several
 * CA        the CAs that sign the service's certificates, PEM
 * ENDPOINT  ENDPOINT.pem and ENDPOINT.key are this endpoint's certificate and its key
 * LIST      the list of expected travellers; - for the whole gallery
 * FRAME     a picture of that camera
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

#define FRAME_MAX  (2u << 20)
#define REPLY_MAX  (1u << 20)
#define CONNECT_MS 15000
#define IDLE_MS    60000

enum exit_status { ALL_ANSWERED = 0, BROKEN = 4, USAGE = 64 };

struct lane {
	char **files; /* that are still to be sent */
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

/* It opens for a match, and for nothing else. */
static void gate(const Biomatch__V1__Passage *passage)
{
	printf("passage %" PRIu64 ": ", passage->passage);
	if (passage->decision == BIOMATCH__V1__DECISION__DECISION_MATCH && passage->known)
		printf("open for %s\n", passage->known->subject_id);
	else if (passage->decision == BIOMATCH__V1__DECISION__DECISION_NO_MATCH)
		puts("shut: not registered");
	else if (passage->hint && passage->hint->n_texts)
		printf("shut: %s\n", passage->hint->texts[0]->text);
	else
		printf("shut: %s\n", passage->error ? passage->error->reason : "");
}

static int take(void *ctx, const ProtobufCMessage *message)
{
	const Biomatch__V1__WalkResponse *news = (const Biomatch__V1__WalkResponse *)message;
	struct lane *lane = ctx;

	if (news->news_case == BIOMATCH__V1__WALK_RESPONSE__NEWS_PASSAGE)
		gate(news->passage);
	if (news->news_case != BIOMATCH__V1__WALK_RESPONSE__NEWS_FRAME)
		return 0;
	if (news->frame->error)
		fprintf(stderr, "frame %" PRIu64 ": %s\n", news->frame->number,
			news->frame->error->message);
	lane->waits = false;
	return 0;
}

/* Where it breaks, the gate stays shut for all who have no answer. */
static int walk(struct biomatch_client *client, struct lane *lane)
{
	const struct biomatch_stream stream = {
		.take = take, .give = give, .ctx = lane, .idle_ms = IDLE_MS, .wake_fd = -1};
	struct biomatch_status status;
	struct arena arena;
	int error;

	if (read_frame(lane))
		return BROKEN;
	arena_init(&arena, REPLY_MAX);
	error = biomatch_client_stream(client, "/biomatch.v1.LaneService/Walk", &lane->request.base,
				       &biomatch__v1__walk_response__descriptor, &stream, &arena,
				       &status);
	if (error)
		fprintf(stderr, "fault %s\n", biomatch_client_error(client));
	else if (status.code)
		fprintf(stderr, "fault %s %s %s\n", grpc_status_name((int)status.code),
			*status.reason ? status.reason : "-", status.message);
	arena_deinit(&arena);
	return error || status.code ? BROKEN : ALL_ANSWERED;
}

int main(int argc, char **argv)
{
	char message[BIOMATCH_MESSAGE_MAX], certificate[4096], key[4096];
	struct biomatch_options options = {
		.certificate = certificate, .private_key = key, .connect_ms = CONNECT_MS};
	struct lane lane = {.request = BIOMATCH__V1__WALK_REQUEST__INIT,
			    .image = BIOMATCH__V1__IMAGE__INIT};
	struct biomatch_client *client;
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
	if (biomatch_client_open(&options, &client, message)) {
		fprintf(stderr, "fault %s\n", message);
		return BROKEN;
	}
	result = walk(client, &lane);
	biomatch_client_close(client);
	return result;
}
