/*
 * An endpoint of biomatchd: enrols a traveller, then verifies captures until there is a decision.
 * If a referral opens a case, it waits for the verdict: SAME is a match, and DIFFERENT is none.
 *
 *     traveller TARGETS CA ENDPOINT PURPOSE GALLERY SUBJECT REFERENCE CAPTURE...
 *
 * TARGETS    addresses separated by commas, the nearest first
 * CA         the CAs that sign the service's certificates, PEM
 * ENDPOINT   ENDPOINT.pem and ENDPOINT.key are this endpoint's certificate and its key
 * REFERENCE  the picture to enrol
 * CAPTURE    a picture from the camera; the next one is used where the service asks for another
 *
 * Exits with 0 for a match, 2 for no match, 3 where an officer decides. Every other status means
 * that nothing was decided.
 */
#include <inttypes.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "biomatch/client.h"
#include "biomatch/v1/case_service.pb-c.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"

#define ID_SIZE   33
#define REPLY_MAX (4u << 20)
#define WAIT_MS   900000

enum exit_status { MATCH = 0, NO_MATCH = 2, OFFICER = 3, NOTHING_DECIDED = 4, USAGE = 64 };

struct service {
	struct biomatch_service *client;
	struct arena arena; /* of the last answer */
};

/* What the person at the camera can correct; NULL for every other reason: for an officer. */
static const char *retake(Biomatch__V1__Reason reason)
{
	switch (reason) {
	case BIOMATCH__V1__REASON__REASON_NO_FACE:
		return "look into the camera";
	case BIOMATCH__V1__REASON__REASON_SEVERAL_FACES:
	case BIOMATCH__V1__REASON__REASON_FRAMES_DIFFER:
		return "one person at a time";
	case BIOMATCH__V1__REASON__REASON_FACE_TOO_SMALL:
		return "come closer";
	case BIOMATCH__V1__REASON__REASON_FACE_INCOMPLETE:
		return "stand in the middle";
	case BIOMATCH__V1__REASON__REASON_LOW_QUALITY:
		return "hold still, face the camera, mind the light";
	default:
		return NULL;
	}
}

/* The name of a reason; UNKNOWN for one that is newer than this program. */
static const char *reason_name(Biomatch__V1__Reason reason)
{
	const ProtobufCEnumValue *value = protobuf_c_enum_descriptor_get_value(
		&biomatch__v1__reason__descriptor, (int)reason);

	return value ? value->name + strlen("REASON_") : "UNKNOWN";
}

static bool read_file(const char *path, ProtobufCBinaryData *out)
{
	FILE *file = fopen(path, "rb");
	long len = -1;

	out->data = NULL;
	if (!file)
		return false;
	if (!fseek(file, 0, SEEK_END) && (len = ftell(file)) > 0 && !fseek(file, 0, SEEK_SET))
		out->data = malloc((size_t)len);
	if (out->data && fread(out->data, 1, (size_t)len, file) != (size_t)len) {
		free(out->data);
		out->data = NULL;
	}
	out->len = (size_t)len;
	fclose(file);
	return out->data;
}

/* 128 random bits in hexadecimal. */
static bool new_id(char out[ID_SIZE])
{
	unsigned char random[16];

	if (getrandom(random, sizeof(random), 0) != sizeof(random))
		return false;
	for (size_t i = 0; i < sizeof(random); i++)
		snprintf(out + 2 * i, 3, "%02x", random[i]);
	return true;
}

static bool open_service(struct service *service, const char *targets, const char *ca,
			 const char *endpoint)
{
	char message[BIOMATCH_MESSAGE_MAX], certificate[4096], key[4096];
	const struct biomatch_options options = {
		.target = targets, .ca = ca, .certificate = certificate, .private_key = key};

	snprintf(certificate, sizeof(certificate), "%s.pem", endpoint);
	snprintf(key, sizeof(key), "%s.key", endpoint);
	if (!biomatch_service_open(&options, NULL, &service->client, message))
		return true;
	fprintf(stderr, "fault %s\n", message);
	return false;
}

static int fault(const struct biomatch_status *status)
{
	fprintf(stderr, "fault %s %s %s %s\n", grpc_status_name((int)status->code),
		*status->reason ? status->reason : "-", *status->field ? status->field : "-",
		status->message);
	return NOTHING_DECIDED;
}

/* The proof that the answer is in the audit log, as `biomatch audit prove` reads it. Keep it. */
static bool print_receipt(const Biomatch__V1__Receipt *receipt)
{
	if (!receipt || !receipt->sequence || receipt->hash.len != 32) {
		fputs("fault: an answer without a receipt\n", stderr);
		return false;
	}
	printf(" %" PRIu64 ":", receipt->sequence);
	for (size_t i = 0; i < receipt->hash.len; i++)
		printf("%02x", receipt->hash.data[i]);
	putchar('\n');
	return true;
}

static int print_enrolled(const Biomatch__V1__EnrolResponse *answer)
{
	const ProtobufCEnumValue *outcome = protobuf_c_enum_descriptor_get_value(
		&biomatch__v1__enrol_outcome__descriptor, (int)answer->outcome);

	printf("enrolled %s", outcome ? outcome->name + strlen("ENROL_OUTCOME_") : "UNKNOWN");
	if (answer->reason)
		printf(" %s", reason_name(answer->reason));
	return print_receipt(answer->receipt) ? 0 : NOTHING_DECIDED;
}

static int enrol(struct service *service, char *const who[3], const char *path)
{
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	Biomatch__V1__Encounter encounter = BIOMATCH__V1__ENCOUNTER__INIT;
	Biomatch__V1__Probe probe = BIOMATCH__V1__PROBE__INIT;
	Biomatch__V1__Image image = BIOMATCH__V1__IMAGE__INIT;
	const ProtobufCMessage *reply;
	struct biomatch_status status;
	char id[ID_SIZE];

	/*
	 * Made before the first try and kept through all of them: a repeat returns the first
	 * answer. After 24 hours the id is forgotten, but the service finds the encounter of this
	 * name.
	 */
	if (!new_id(id) || !read_file(path, &image.data)) {
		fprintf(stderr, "fault: cannot read %s\n", path);
		return NOTHING_DECIDED;
	}
	probe.kind_case = BIOMATCH__V1__PROBE__KIND_IMAGE;
	probe.image = &image;
	encounter.encounter_id = id;
	request.request_id = id;
	request.purpose = who[0];
	request.gallery = who[1];
	request.subject_id = who[2];
	request.encounter = &encounter;
	request.reference = &probe;
	reply = biomatch_service_call(service->client, "/biomatch.v1.EnrolmentService/Enrol",
				      &request.base, &biomatch__v1__enrol_response__descriptor,
				      &service->arena, &status);
	free(image.data.data);
	if (reply)
		return print_enrolled((const Biomatch__V1__EnrolResponse *)reply);
	if (strcmp(status.reason, "ALREADY_EXISTS"))
		return fault(&status);
	puts("enrolled before");
	return 0;
}

static const Biomatch__V1__VerifyResponse *ask(struct service *service, char *const who[3],
					       const char *path, struct biomatch_status *status)
{
	Biomatch__V1__VerifyRequest request = BIOMATCH__V1__VERIFY_REQUEST__INIT;
	Biomatch__V1__Probe probe = BIOMATCH__V1__PROBE__INIT;
	Biomatch__V1__Image image = BIOMATCH__V1__IMAGE__INIT;
	const ProtobufCMessage *reply;

	if (!read_file(path, &image.data)) {
		*status = (struct biomatch_status){GRPC_UNKNOWN, "cannot read the capture", "", "",
						   0};
		return NULL;
	}
	probe.kind_case = BIOMATCH__V1__PROBE__KIND_IMAGE;
	probe.image = &image;
	request.purpose = who[0];
	request.gallery = who[1];
	request.subject_id = who[2];
	request.probe = &probe;
	arena_reset(&service->arena);
	reply = biomatch_service_call(service->client, "/biomatch.v1.MatchingService/Verify",
				      &request.base, &biomatch__v1__verify_response__descriptor,
				      &service->arena, status);
	free(image.data.data);
	return (const Biomatch__V1__VerifyResponse *)reply;
}

/* Only SAME opens the gate. After any other end of the case, an officer comes. */
static int await_officer(struct service *service, const char *purpose, const char *case_id)
{
	struct biomatch_status status;
	const Biomatch__V1__AwaitCaseResponse *verdict =
		biomatch_service_await_verdict(service->client, purpose, case_id, WAIT_MS, &status);

	if (!verdict)
		return fault(&status);
	switch (verdict->finding) {
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_SAME:
		fputs("verdict SAME", stdout);
		return print_receipt(verdict->receipt) ? MATCH : NOTHING_DECIDED;
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_DIFFERENT:
		fputs("verdict DIFFERENT", stdout);
		return print_receipt(verdict->receipt) ? NO_MATCH : NOTHING_DECIDED;
	default:
		return OFFICER;
	}
}

/* The exit status of the first decision that is not a request for another picture. */
static int verify(struct service *service, char *const who[3], char *const captures[])
{
	const char *case_id = "";

	for (; *captures; captures++) {
		struct biomatch_status status;
		const Biomatch__V1__VerifyResponse *answer = ask(service, who, *captures, &status);
		const char *hint;

		if (!answer)
			return fault(&status);
		switch (answer->decision) {
		case BIOMATCH__V1__DECISION__DECISION_MATCH:
			fputs("verified MATCH", stdout);
			return print_receipt(answer->receipt) ? MATCH : NOTHING_DECIDED;
		case BIOMATCH__V1__DECISION__DECISION_NO_MATCH:
			fputs("verified NO_MATCH", stdout);
			if (!print_receipt(answer->receipt))
				return NOTHING_DECIDED;
			return *answer->case_id ? await_officer(service, who[0], answer->case_id)
						: NO_MATCH;
		case BIOMATCH__V1__DECISION__DECISION_REFER:
			printf("verified REFER %s", reason_name(answer->reason));
			break;
		default:
			return NOTHING_DECIDED;
		}
		if (!print_receipt(answer->receipt))
			return NOTHING_DECIDED;
		case_id = answer->case_id;
		hint = retake(answer->reason);
		if (!hint)
			break;
		puts(hint);
	}
	puts("an officer decides");
	fflush(stdout);
	return *case_id ? await_officer(service, who[0], case_id) : OFFICER;
}

int main(int argc, char **argv)
{
	struct service service = {0};
	int result = NOTHING_DECIDED;

	if (argc < 9) {
		fputs("traveller TARGETS CA ENDPOINT PURPOSE GALLERY SUBJECT REFERENCE "
		      "CAPTURE...\n",
		      stderr);
		return USAGE;
	}
	signal(SIGPIPE, SIG_IGN);
	arena_init(&service.arena, REPLY_MAX);
	if (open_service(&service, argv[1], argv[2], argv[3]))
		result = enrol(&service, argv + 4, argv[7]);
	if (!result)
		result = verify(&service, argv + 4, argv + 8);
	arena_deinit(&service.arena);
	biomatch_service_close(service.client);
	return result;
}
