#include "sample.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"

/* From this rank on, the referred share is at most about twice the target. */
#define LIVE_SAMPLE_RANK 5
/* Keeps a product that should be whole from being rounded the wrong way. */
#define LIVE_SAMPLE_SLACK 1e-9

/*
 * The person is the subject who was claimed or found. Otherwise the last input is their
 * document.
 */
static uint64_t live_capture_person(const Biomatch__V1__AuditEntry *entry)
{
	ProtobufCBinaryData name = entry->subject;

	if (!name.len && entry->n_scores)
		name = entry->scores[0]->subject;
	if (!name.len && entry->n_inputs)
		name = entry->inputs[entry->n_inputs - 1];
	return bytes_checksum(name.data, name.len);
}

/*
 * An analysis or an enrolment of one picture never matches, so its referrals must not count either.
 * A referred enrolment names a calibration only if it has a second picture.
 */
static bool live_capture_could_match(const Biomatch__V1__AuditEntry *entry)
{
	return strstr(entry->operation, ".MatchingService/") ||
	       strstr(entry->operation, ".LaneService/") ||
	       (strstr(entry->operation, ".EnrolmentService/") && *entry->calibration_id);
}

/* The score of a comparison with a document names no subject. */
static bool live_capture_matched(const Biomatch__V1__AuditEntry *entry)
{
	return !strcmp(entry->outcome, "MATCH") ||
	       (!strcmp(entry->outcome, "CREATED") && entry->n_scores &&
		!entry->scores[0]->subject.len);
}

bool live_capture_read(const Biomatch__V1__AuditEntry *entry, struct live_capture *out)
{
	const Biomatch__V1__AuditLiveness *liveness = entry->liveness;

	if (!liveness || strcmp(liveness->judged_by, "networks") != 0 ||
	    !live_capture_could_match(entry) ||
	    (strcmp(liveness->result, "live") != 0 && strcmp(liveness->result, "attack") != 0))
		return false;
	*out = (struct live_capture){
		.person = live_capture_person(entry),
		.sequence = entry->sequence,
		.score = liveness->score,
		.is_referred = liveness->score < liveness->threshold && entry->n_reasons &&
			       !strcmp(entry->reasons[0], bm_error_reason(BM_EATTACK)),
	};
	return out->is_referred || live_capture_matched(entry);
}

static int live_sample_by_person(const void *one, const void *other)
{
	const struct live_capture *a = one, *b = other;

	if (a->person != b->person)
		return a->person < b->person ? -1 : 1;
	return (a->sequence > b->sequence) - (a->sequence < b->sequence);
}

static int live_sample_by_score(const void *one, const void *other)
{
	const struct live_capture *a = one, *b = other;

	return (a->score > b->score) - (a->score < b->score);
}

/* Keeps the first capture of the first LIVE_SAMPLE_MAX people by checksum. */
static void live_sample_thin(struct live_sample *sample)
{
	struct live_capture *all = sample->captures;
	size_t n = 0;

	qsort(all, sample->n, sizeof(*all), live_sample_by_person);
	for (size_t i = 0; i < sample->n && n < LIVE_SAMPLE_MAX; i++) {
		if (!n || all[i].person != all[n - 1].person)
			all[n++] = all[i];
	}
	sample->n = n;
}

int live_sample_add(struct live_sample *sample, const struct live_capture *capture)
{
	if (sample->n == 2 * LIVE_SAMPLE_MAX)
		live_sample_thin(sample);
	if (sample->n == sample->room) {
		const size_t room = sample->room ? 2 * sample->room : 64;
		struct live_capture *more = reallocarray(sample->captures, room, sizeof(*more));

		if (!more)
			return BM_ENOMEM;
		sample->captures = more;
		sample->room = room;
	}
	sample->captures[sample->n++] = *capture;
	return 0;
}

struct live_estimate live_sample_estimate(struct live_sample *sample, double bpcer)
{
	const unsigned enough = (unsigned)ceil(LIVE_SAMPLE_RANK / bpcer - LIVE_SAMPLE_SLACK) - 1;
	struct live_estimate out = {.people_needed = enough};
	unsigned n, rank;

	if (!sample->n)
		return out;
	live_sample_thin(sample);
	n = out.people = (unsigned)sample->n;
	qsort(sample->captures, n, sizeof(*sample->captures), live_sample_by_score);
	for (unsigned i = 0; i < n; i++)
		out.people_referred += sample->captures[i].is_referred;
	out.people_needed =
		n - out.people_referred < enough ? enough - (n - out.people_referred) : 0;
	rank = (unsigned)(bpcer * (n + 1) + LIVE_SAMPLE_SLACK);
	while (rank && rank <= n && sample->captures[rank - 1].is_referred)
		rank++;
	if (!rank || rank > n)
		return out;
	out.threshold = fmaxf(sample->captures[rank - 1].score, FLT_MIN);
	out.referred =
		(struct accuracy_rate){(double)rank / (n + 1), accuracy_exact_share(rank, n).low,
				       accuracy_exact_share(rank - 1, n).high};
	return out;
}

void live_sample_deinit(struct live_sample *sample)
{
	free(sample->captures);
}
