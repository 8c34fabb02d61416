#include "rate_sample.h"

#include <stdio.h>
#include <time.h>

#include "base/clock.h"
#include "face/pack/pack.h"

void rate_sample_month(int64_t ms, char out[RATE_SAMPLE_MONTH_LEN + 1])
{
	time_t seconds = (time_t)(ms / 1000);
	struct tm tm;

	if (!gmtime_r(&seconds, &tm) || !strftime(out, RATE_SAMPLE_MONTH_LEN + 1, "%Y-%m", &tm))
		*out = '\0';
}

/*
 * How many of the target rates a score reaches, each held for so many references as for a purpose.
 * What the calibration does not support is held to its last point.
 */
static uint8_t rate_sample_place_of(const struct rate_sample_probe *probe, float score,
				    uint64_t references)
{
	const struct pack *pack = probe->pack;
	const uint64_t attempts = probe->attempts * references;
	uint8_t place = 0;

	for (; place < RATES_POINTS; place++) {
		double smallest, rate = policy_search_fmr(rates_target(place), attempts);
		float threshold;

		if (pack_threshold(pack, rate, &threshold, &smallest))
			threshold = pack->calibration[pack->calibration_len - 1].score;
		if (score < threshold)
			break;
	}
	return place;
}

/* A number for a person that is another one in each month. */
static uint64_t rate_sample_person(const struct keys *keys, const char *month, const char *subject)
{
	uint8_t name[KEYS_PSEUDONYM_LEN];
	uint64_t person;

	if (keys_pseudonym(keys, KEYS_AUDIT,
			   (const struct bytes[]){bytes_of_text("error rates"),
						  bytes_of_text(month), bytes_of_text(subject)},
			   3, name))
		return 0;
	memcpy(&person, name, sizeof(person));
	return person;
}

void rate_sample_claim(const struct keys *keys, const char *subject,
		       const struct rate_sample_probe *probe, const struct gallery_candidate *best,
		       uint64_t references, struct rate_sample *trial)
{
	float margin = pack_margin(probe->pack, probe->recognisability, best->recognisability);

	if (!*trial->month)
		rate_sample_month(clock_wall_ms(), trial->month);
	trial->is_compared = true;
	trial->claim.person = rate_sample_person(keys, trial->month, subject);
	trial->row = best->row;
	trial->claim.place = rate_sample_place_of(probe, best->score - margin, references);
}

size_t rate_sample_strangers(const struct rate_sample_probe *probe,
			     const struct gallery_stranger *met, size_t n,
			     struct rate_sample_place out[RATE_SAMPLE_STRANGERS])
{
	const struct pack *pack = probe->pack;
	size_t placed = 0;
	double smallest;
	float threshold;

	/* Each has one reference here, whatever the claimed subject has. */
	if (pack_threshold(pack, policy_search_fmr(probe->target_fmr, probe->attempts), &threshold,
			   &smallest))
		return 0;
	for (; placed < n && placed < RATE_SAMPLE_STRANGERS; placed++) {
		const struct gallery_stranger *stranger = &met[placed];
		float margin = pack_margin(pack, probe->recognisability, stranger->recognisability);
		float score = stranger->score - margin;

		out[placed] = (struct rate_sample_place){
			.person = stranger->person,
			.place = rate_sample_place_of(probe, score, 1),
			.accepted = score >= threshold,
		};
	}
	return placed;
}

void rate_sample_decide(struct rate_sample *trial, Biomatch__V1__Decision decision, int finding)
{
	trial->claim.accepted = decision == BIOMATCH__V1__DECISION__DECISION_MATCH;
	if (trial->claim.accepted)
		trial->total = RATES_MATCH;
	else if (!finding)
		trial->total = RATES_NO_MATCH;
	else if (finding == BM_EUNCERTAIN)
		trial->total = RATES_UNCERTAIN;
	else if (finding == BM_ENOREFERENCE || finding == BM_EEXPIRED)
		trial->total = RATES_NO_REFERENCE;
	else if (finding != BM_EATTEMPTS)
		trial->total = RATES_NOT_ACQUIRED;
	/* Nobody has looked at one that came too often. */
	if (finding != BM_EATTEMPTS && !*trial->month)
		rate_sample_month(clock_wall_ms(), trial->month);
}
