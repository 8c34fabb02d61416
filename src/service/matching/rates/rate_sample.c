#include "rate_sample.h"

#include <math.h>
#include <stdio.h>
#include <time.h>

#include "base/clock.h"
#include "face/pack/pack.h"
#include "service/matching/decide/neighbourhood.h"
#include "service/matching/decide/small_gallery.h"

#define RATE_SAMPLE_YEAR_MS (365.25 * 24 * 3600 * 1000)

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
static uint8_t rate_sample_place_of(const struct claim *claim, float score, uint64_t references)
{
	const struct pack *pack = claim->view.pack;
	const uint64_t attempts = claim->terms.frames * references;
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

static bool rate_sample_matches(const struct claim *claim, const struct strictness *how,
				const struct gallery_stranger *stranger)
{
	const struct judgement judged =
		match_judge(how, stranger->score, stranger->deduction, claim->view.recognisability,
			    stranger->recognisability);

	return judged.decision == BIOMATCH__V1__DECISION__DECISION_MATCH;
}

/*
 * Corrects the scores that could match. The others are placed by the pack's score, so the rates at
 * laxer targets than the purpose's are upper bounds.
 */
static int rate_sample_correct(struct gallery_snapshot *snapshot, const struct claim *claim,
			       struct strictness *how, struct gallery_stranger *met, size_t n)
{
	const struct neighbourhoods_probe probe = {.store = claim->terms.service->options.store,
						   .txn = gallery_snapshot_txn(snapshot),
						   .gallery = &claim->gallery,
						   .template = claim->view.embedding,
						   .subject = claim->subject};
	struct neighbourhoods neighbourhoods;
	int error = 0;

	neighbourhoods_open(&neighbourhoods, &claim->terms, claim->gallery.name, how);
	for (size_t i = 0; !error && i < n; i++) {
		if (met[i].score >= how->threshold)
			error = neighbourhoods_deduct_row(&neighbourhoods, &probe, met[i].row,
							  met[i].score, &met[i].deduction);
	}
	neighbourhoods_close(&neighbourhoods);
	return error;
}

size_t rate_sample_strangers(struct gallery_snapshot *snapshot, const struct claim *claim,
			     struct gallery_stranger *met, size_t n,
			     struct rate_sample_place out[RATE_SAMPLE_STRANGERS])
{
	const struct model_view *view = &claim->view;
	struct strictness how;
	size_t placed = 0;

	/* Each has one reference here, whatever the claimed subject has. */
	if (strictness_of_comparison(&claim->terms, view->pack, 1, &how))
		return 0;
	small_gallery_guard_comparison(&claim->terms, claim->gallery.name, &how);
	if (rate_sample_correct(snapshot, claim, &how, met, n))
		return 0;
	for (; placed < n && placed < RATE_SAMPLE_STRANGERS; placed++) {
		const struct gallery_stranger *stranger = &met[placed];
		float margin =
			pack_margin(view->pack, view->recognisability, stranger->recognisability);

		out[placed] = (struct rate_sample_place){
			.person = stranger->person,
			.place = rate_sample_place_of(
				claim, stranger->score - fmaxf(margin, stranger->deduction), 1),
			.accepted = rate_sample_matches(claim, &how, stranger),
		};
	}
	return placed;
}

static void rate_sample_decide(struct rate_sample *trial, const struct claim *claim)
{
	const int finding = claim->judged.finding;
	/* Used-up attempts, an age and an earlier finding say nothing about the recogniser. */
	const bool counts =
		finding != BM_EATTEMPTS && finding != BM_EUNDERAGE && finding != BM_EEARLIER;

	trial->claim.accepted = claim_matched(claim);
	if (trial->claim.accepted)
		trial->total = RATES_MATCH;
	else if (!finding)
		trial->total = RATES_NO_MATCH;
	else if (claim_counts(claim))
		trial->total = RATES_UNCERTAIN;
	else if (finding == BM_ENOREFERENCE || finding == BM_EEXPIRED || finding == BM_ETOOOLD)
		trial->total = RATES_NO_REFERENCE;
	else if (counts)
		trial->total = RATES_NOT_ACQUIRED;
	if (counts && !*trial->month)
		rate_sample_month(clock_wall_ms(), trial->month);
}

void rate_sample_meet(struct gallery_snapshot *snapshot, const struct claim *claim,
		      struct rate_sample *trial)
{
	struct gallery_stranger met[RATE_SAMPLE_STRANGERS];
	size_t n;

	if (gallery_sample(snapshot, &claim->gallery, claim->subject, claim->view.embedding,
			   claim->view.recognisability, (uint64_t)clock_monotonic_ns(), met,
			   RATE_SAMPLE_STRANGERS, &n))
		n = 0;
	trial->n_strangers = rate_sample_strangers(snapshot, claim, met, n, trial->strangers);
	trial->allowed = claim->how.rate * (double)trial->n_strangers;
	for (; trial->met < trial->n_strangers; trial->met++)
		trial->matched += rate_sample_matches(claim, &claim->how, &met[trial->met]);
	bytes_wipe(met, sizeof(met));
}

/* The names sort by age. */
static void rate_sample_age(const struct claim *claim, struct rate_sample_group *group)
{
	static const struct {
		double below;
		char name[sizeof(group->group)];
	} ages[] = {{1, "0 to 1 years"},
		    {2, "1 to 2 years"},
		    {5, "2 to 5 years"},
		    {10, "5 to 10 years"},
		    {INFINITY, "over 10 years"}};
	const double years =
		(double)(clock_wall_ms() - claim->best.captured_ms) / RATE_SAMPLE_YEAR_MS;
	size_t at = 0;

	while (years >= ages[at].below)
		at++;
	group->attribute = RATE_SAMPLE_REFERENCE_AGE;
	memcpy(group->group, ages[at].name, sizeof(group->group));
}

void rate_sample_take(const struct claim *claim, struct rate_sample *trial)
{
	const struct keys *keys = claim->terms.service->options.keys;
	float margin;

	rate_sample_decide(trial, claim);
	if (!claim_counts(claim))
		return;
	margin = pack_margin(claim->view.pack, claim->view.recognisability,
			     claim->best.recognisability);
	trial->is_compared = true;
	trial->set = claim->gallery.set;
	trial->row = claim->best.row;
	trial->claim.person = rate_sample_person(keys, trial->month, claim->subject);
	trial->claim.place = rate_sample_place_of(
		claim, claim->best.score - fmaxf(margin, claim->best.deduction), claim->compared);
	rate_sample_age(claim, &trial->groups[RATE_SAMPLE_STATED]);
}
