/* What a message broker sends: frames, and in those that are messages MOSIP's requests. */
#include "fuzz.h"
#include "gateway/mosip/job.h"
#include "gateway/mosip/stomp.h"

static void mosip_ask(struct bytes body)
{
	struct job *job = calloc(1, sizeof(*job));
	enum failure failure;
	json_t *answer;

	REQUIRE(job);
	failure = job_read(job, body);
	REQUIRE(failure < FAILURES);
	REQUIRE(failure || (job->kind < JOB_KINDS && job->request_id && *job->request_id));
	REQUIRE(!job_write_answer(job, failure));
	answer = json_loads(job->message.answer, 0, NULL);
	REQUIRE(!strcmp(json_string_value(json_object_get(answer, "returnValue")),
			failure ? "2" : "1"));
	json_decref(answer);
	job_free(job);
}

/* Writing the headers that were read gives a frame that reads the same. */
static void mosip_repeat(const struct stomp_frame *frame)
{
	struct stomp_frame again;
	size_t len, used;
	char *text;
	FILE *out = open_memstream(&text, &len);

	REQUIRE(out);
	stomp_begin(out, "MESSAGE");
	for (size_t i = 0; i < frame->n; i++) {
		if (strcmp(frame->headers[i].name, "content-length") != 0)
			stomp_header(out, frame->headers[i].name, frame->headers[i].value);
	}
	stomp_end(out, "");
	fclose(out);
	/* Escapes may make it longer than a head may be. */
	if (!stomp_read((uint8_t *)text, len, &again, &used))
		REQUIRE(used == len && !again.body.len);
	free(text);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	/* The same input takes the same way each time. */
	json_object_seed(1);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t *copy = malloc(size + 1), *in = copy;
	struct stomp_frame frame;
	size_t used, left;
	int error;

	REQUIRE(copy);
	memcpy(copy, data, size);
	do {
		error = stomp_read(in, size, &frame, &used);
		REQUIRE(used <= size);
		in += used;
		size -= used;
		if (!error && frame.command && !strcmp(frame.command, "MESSAGE")) {
			mosip_ask(frame.body);
			mosip_repeat(&frame);
		}
	} while (!error && frame.command);
	if (!error && !stomp_read_part(in, size, &frame, &left))
		REQUIRE(frame.command && left);
	free(copy);
	return 0;
}
