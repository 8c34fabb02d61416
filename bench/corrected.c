/*
 * What the correction by neighbours adds to the verification of a picture: the same calls under two
 * purposes of bench/serve, in turns.
 *
 *   corrected TARGET PKI REFERENCE PROBE
 */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/file.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "remote.h"

#define TURNS   100
#define SUBJECT "photographed"

struct photograph {
	Biomatch__V1__Image image;
	Biomatch__V1__Probe probe;
};

static void photograph_read(const char *path, struct photograph *out)
{
	*out = (struct photograph){BIOMATCH__V1__IMAGE__INIT, BIOMATCH__V1__PROBE__INIT};
	must(file_read(path, 16 << 20, &out->image.data.data, &out->image.data.len), path);
	out->probe.kind_case = BIOMATCH__V1__PROBE__KIND_IMAGE;
	out->probe.image = &out->image;
}

static void corrected_enrol(struct biomatch_client *client, struct photograph *reference)
{
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	struct arena arena;

	request.purpose = (char[]){"verify"};
	request.gallery = (char[]){"bench"};
	request.request_id = request.subject_id = (char[]){SUBJECT};
	request.reference = &reference->probe;
	arena_init(&arena, 1 << 20);
	remote_ask(client, "/biomatch.v1.EnrolmentService/Enrol", &request.base,
		   &biomatch__v1__enrol_response__descriptor, &arena);
	arena_deinit(&arena);
}

/* Returns the milliseconds of one call. */
static double corrected_verify(struct biomatch_client *client, struct photograph *live,
			       bool is_corrected)
{
	Biomatch__V1__VerifyRequest request = BIOMATCH__V1__VERIFY_REQUEST__INIT;
	const int64_t began = clock_monotonic_ns();
	const Biomatch__V1__VerifyResponse *answer;
	struct arena arena;

	request.purpose = (char *)(uintptr_t)(is_corrected ? "verify" : "certified");
	request.gallery = (char[]){"bench"};
	request.subject_id = (char[]){SUBJECT};
	request.probe = &live->probe;
	arena_init(&arena, 1 << 20);
	answer = (const void *)remote_ask(client, "/biomatch.v1.MatchingService/Verify",
					  &request.base, &biomatch__v1__verify_response__descriptor,
					  &arena);
	/* Scores in the band of mates are not corrected, so they would cost nothing. */
	if (answer->band != BIOMATCH__V1__SCORE_BAND__SCORE_BAND_ABOVE ||
	    !*answer->basis->sample_id == is_corrected) {
		fprintf(stderr, "the pictures must match below the band of mates, by a sample\n");
		exit(1);
	}
	arena_deinit(&arena);
	return (double)(clock_monotonic_ns() - began) / CLOCK_NS_PER_MS;
}

int main(int argc, char **argv)
{
	struct photograph reference, live;
	struct biomatch_client *client;
	double ms[2][TURNS], off, on;

	if (argc != 5) {
		fprintf(stderr, "usage: see bench/serve\n");
		return 64;
	}
	photograph_read(argv[3], &reference);
	photograph_read(argv[4], &live);
	client = remote_dial(&(struct remote){.target = argv[1], .pki = argv[2]});
	corrected_enrol(client, &reference);
	for (size_t i = 0; i < 2 * TURNS; i++)
		ms[i % 2][i / 2] = corrected_verify(client, &live, i % 2);
	off = quantile(ms[0], TURNS, 0.5);
	on = quantile(ms[1], TURNS, 0.5);
	printf("\nVerify of a picture, p50: %.2f ms with `neighbours: off`, %.2f ms (%.3f) with "
	       "them\n",
	       off, on, on / off);
	biomatch_client_close(client);
	free(reference.image.data.data);
	free(live.image.data.data);
	return 0;
}
