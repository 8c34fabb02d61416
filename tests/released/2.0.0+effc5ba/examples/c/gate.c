/*
 * A gate, or with a DOCUMENT an arrival counter. docs/integrate.md#programs-to-start-from explains
 * the arguments.
 *
 * Exits with 0 if the traveller may go on. After any other status, an officer has to come.
 */
#include <inttypes.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "biomatch/client.h"
#include "biomatch/v1/case_service.pb-c.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"

#define PICTURE_MAX (50u << 20)
#define REPLY_MAX   (4u << 20)
#define WAIT_MS     900000

enum exit_status { GO_ON = 0, OFFICER = 3, FAULT = 4, USAGE = 64 };

struct picture {
	Biomatch__V1__Probe probe;
	Biomatch__V1__Image image;
	uint8_t data[PICTURE_MAX + 1]; /* The service refuses a picture that fills this. */
};

struct gate {
	struct biomatch_service *client;
	struct arena arena;            /* holds the last answer */
	struct biomatch_status status; /* has a code after a fault */
	char *purpose, *gallery, *subject, *document;
	Biomatch__V1__Age age;
	struct picture live, portrait;
};

/* Both return NULL after a fault, or if the answer names no step. */
static const Biomatch__V1__NextStep *gate_ask(struct gate *gate, const char *capture);
static const Biomatch__V1__NextStep *gate_await(struct gate *gate, const char *case_id);

static bool gate_may_go_on(struct gate *gate, char *const captures[])
{
	for (; *captures; captures++) {
		const Biomatch__V1__NextStep *next = gate_ask(gate, *captures);

		if (next && next->step == BIOMATCH__V1__STEP__STEP_WAIT_FOR_CASE) {
			puts("wait for the officer");
			next = gate_await(gate, next->case_id);
		}
		/* An unset or unknown step means an officer. */
		if (!next || next->step != BIOMATCH__V1__STEP__STEP_CAPTURE_AGAIN)
			return next && next->step == BIOMATCH__V1__STEP__STEP_GO_ON;
		puts(next->text);
	}
	return false;
}

/* Keeps the receipt, as `biomatch audit prove` reads it, and returns the next step. */
static const Biomatch__V1__NextStep *gate_record(const Biomatch__V1__Receipt *receipt,
						 const Biomatch__V1__NextStep *next)
{
	if (receipt) {
		printf("receipt %" PRIu64 ":", receipt->sequence);
		for (size_t i = 0; i < receipt->hash.len; i++)
			printf("%02x", receipt->hash.data[i]);
		putchar('\n');
	}
	return next;
}

static const Biomatch__V1__NextStep *gate_verify(struct gate *gate)
{
	Biomatch__V1__VerifyRequest request = BIOMATCH__V1__VERIFY_REQUEST__INIT;
	const Biomatch__V1__VerifyResponse *answer;

	request.purpose = gate->purpose;
	request.gallery = gate->gallery;
	request.subject_id = gate->subject;
	request.age = &gate->age;
	request.probe = &gate->live.probe;
	answer = (const Biomatch__V1__VerifyResponse *)biomatch_service_call(
		gate->client, "/biomatch.v1.MatchingService/Verify", &request.base,
		&biomatch__v1__verify_response__descriptor, &gate->arena, &gate->status);
	return answer ? gate_record(answer->receipt, answer->next) : NULL;
}

/* Stores the capture if it matches the document. */
static const Biomatch__V1__NextStep *gate_arrive(struct gate *gate)
{
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	Biomatch__V1__Document document = BIOMATCH__V1__DOCUMENT__INIT;
	const Biomatch__V1__EnrolResponse *answer;

	document.picture = &gate->portrait.probe; /* With a chip, set dg2, sod and dg1 instead. */
	request.purpose = gate->purpose;
	request.gallery = gate->gallery;
	request.subject_id = gate->subject;
	request.age = &gate->age;
	request.reference = &gate->live.probe;
	request.document = &document;
	answer = (const Biomatch__V1__EnrolResponse *)biomatch_service_call(
		gate->client, "/biomatch.v1.EnrolmentService/Enrol", &request.base,
		&biomatch__v1__enrol_response__descriptor, &gate->arena, &gate->status);
	return answer ? gate_record(answer->receipt, answer->next) : NULL;
}

static bool gate_read(struct gate *gate, const char *path, struct picture *out)
{
	FILE *file = fopen(path, "rb");
	bool is_read = false;

	biomatch__v1__probe__init(&out->probe);
	biomatch__v1__image__init(&out->image);
	out->probe.kind_case = BIOMATCH__V1__PROBE__KIND_IMAGE;
	out->probe.image = &out->image;
	out->image.data.data = out->data;
	if (file) {
		out->image.data.len = fread(out->data, 1, sizeof(out->data), file);
		is_read = !ferror(file);
		fclose(file);
	}
	if (!is_read)
		gate->status =
			(struct biomatch_status){GRPC_UNKNOWN, "cannot be read", "", path, 0};
	return is_read;
}

static const Biomatch__V1__NextStep *gate_ask(struct gate *gate, const char *capture)
{
	arena_reset(&gate->arena);
	if (!gate_read(gate, capture, &gate->live))
		return NULL;
	if (!strcmp(gate->document, "-"))
		return gate_verify(gate);
	return gate_read(gate, gate->document, &gate->portrait) ? gate_arrive(gate) : NULL;
}

static const Biomatch__V1__NextStep *gate_await(struct gate *gate, const char *case_id)
{
	const Biomatch__V1__AwaitCaseResponse *verdict = biomatch_service_await_verdict(
		gate->client, gate->purpose, case_id, WAIT_MS, &gate->status);

	return verdict ? gate_record(verdict->receipt, verdict->next) : NULL;
}

static bool gate_connect(struct gate *gate, const char *targets, const char *ca,
			 const char *endpoint)
{
	char message[BIOMATCH_MESSAGE_MAX], certificate[4096], key[4096];
	const struct biomatch_options options = {
		.target = targets, .ca = ca, .certificate = certificate, .private_key = key};

	snprintf(certificate, sizeof(certificate), "%s.pem", endpoint);
	snprintf(key, sizeof(key), "%s.key", endpoint);
	if (!biomatch_service_open(&options, NULL, &gate->client, message))
		return true;
	fprintf(stderr, "fault %s\n", message);
	return false;
}

static int gate_report(bool passed, const struct biomatch_status *status)
{
	if (status->code) { /* Nothing was decided. */
		fprintf(stderr, "fault %s %s %s %s\n", grpc_status_name((int)status->code),
			*status->reason ? status->reason : "-",
			*status->field ? status->field : "-", status->message);
		return FAULT;
	}
	puts(passed ? "go on" : "call an officer");
	return passed ? GO_ON : OFFICER;
}

int main(int argc, char **argv)
{
	static struct gate gate;
	int result;

	if (argc < 10) {
		fputs("gate TARGETS CA ENDPOINT PURPOSE GALLERY SUBJECT BORN DOCUMENT|- "
		      "CAPTURE...\n",
		      stderr);
		return USAGE;
	}
	signal(SIGPIPE, SIG_IGN);
	setlinebuf(stdout);
	if (!gate_connect(&gate, argv[1], argv[2], argv[3]))
		return FAULT;
	gate.purpose = argv[4];
	gate.gallery = argv[5];
	gate.subject = argv[6];
	biomatch__v1__age__init(&gate.age);
	gate.age.kind_case = BIOMATCH__V1__AGE__KIND_DATE_OF_BIRTH;
	gate.age.date_of_birth = argv[7];
	gate.document = argv[8];
	arena_init(&gate.arena, REPLY_MAX);
	result = gate_report(gate_may_go_on(&gate, argv + 9), &gate.status);
	arena_deinit(&gate.arena);
	biomatch_service_close(gate.client);
	return result;
}
