#include "sieve.h"

#include <math.h>

#include "search.h"

/* A list that was too short is made so many times as long. */
#define SIEVE_GROWTH 8

void sieve_open(struct sieve *sieve, const struct service_call *call,
		const struct gallery_info *gallery, struct strictness *how)
{
	const struct terms terms = terms_of_call(call);

	*sieve = (struct sieve){
		.store = call->service->options.store, .gallery = gallery, .how = how};
	neighbourhoods_open(&sieve->neighbourhoods, &terms, gallery->name, how);
}

void sieve_close(struct sieve *sieve)
{
	neighbourhoods_close(&sieve->neighbourhoods);
}

static bool sieve_may_drop(const struct sieve *sieve)
{
	return sieve->neighbourhoods.n || (sieve->how && sieve->how->tightened > 0);
}

size_t sieve_room(const struct sieve *sieve, size_t wanted)
{
	return sieve_may_drop(sieve) ? GALLERY_MAX_CANDIDATES : wanted;
}

static bool sieve_passes(const struct strictness *how, const struct gallery_search *search,
			 const struct gallery_candidate *one)
{
	return match_judge(how, one->score, one->deduction, search->recognisability,
			   one->recognisability)
		       .decision == BIOMATCH__V1__DECISION__DECISION_MATCH;
}

static int sieve_drop(struct sieve *sieve, const struct gallery_search *search,
		      const struct gallery_candidate *one)
{
	const struct strictness untightened = strictness_untightened(sieve->how);
	struct search *to = sieve->near;

	sieve->dropped = fmaxf(sieve->dropped, one->score);
	if (!to || to->n_near == SEARCH_NEAR_MAX || !sieve_passes(&untightened, search, one))
		return 0;
	for (size_t i = 0; i < to->n_near; i++) {
		if (!strcmp(to->near[i], one->subject))
			return 0;
	}
	to->near[to->n_near] = arena_strndup(search->arena, one->subject, strlen(one->subject));
	if (!to->near[to->n_near])
		return BM_ENOMEM;
	to->n_near++;
	return 0;
}

static int sieve_keep(struct sieve *sieve, const struct neighbourhoods_probe *probe,
		      struct gallery_search *search, size_t wanted)
{
	struct gallery_result *result = &search->result;
	size_t kept = 0;

	for (size_t i = 0; i < result->n && kept < wanted; i++) {
		struct gallery_candidate *one = &result->candidates[i];
		int error =
			search->stop && search->stop(search->stop_ctx)
				? BM_ECANCELLED
				: neighbourhoods_deduct_row(&sieve->neighbourhoods, probe, one->row,
							    one->score, &one->deduction);

		if (!error && sieve_passes(sieve->how, search, one))
			result->candidates[kept++] = *one;
		else if (!error)
			error = sieve_drop(sieve, search, one);
		if (error)
			return error;
	}
	result->n = kept;
	return 0;
}

static int sieve_repeat(struct sieve *sieve, struct gallery_snapshot *snapshot,
			const struct neighbourhoods_probe *probe, struct gallery_search *search,
			size_t wanted)
{
	while (!search->error) {
		const bool is_whole = search->result.n < search->max_candidates;
		int error = sieve_keep(sieve, probe, search, wanted);

		if (error || is_whole || search->result.n == wanted)
			return error;
		search->max_candidates *= SIEVE_GROWTH;
		gallery_identify(snapshot, sieve->gallery, &search, 1, NULL);
	}
	return search->error;
}

int sieve_apply(struct sieve *sieve, struct gallery_snapshot *snapshot,
		struct gallery_search *search, size_t wanted)
{
	struct db_txn *txn = gallery_snapshot_txn(snapshot);
	struct neighbourhoods_probe probe = {.store = sieve->store,
					     .txn = txn,
					     .gallery = sieve->gallery,
					     .template = search->probe,
					     .subject = search->other_than,
					     .now_ms = search->now_ms};
	float template[PACK_MAX_DIM], recognisability;
	uint64_t person;
	int error = search->error;

	if (error || !sieve_may_drop(sieve) || !search->result.n)
		return error;
	/* Such a probe is rotated like its row, which was in use before the search began. */
	if (search->from_reference) {
		error = gallery_sample_template(sieve->store, txn, sieve->gallery,
						search->from_reference, 0, template,
						&recognisability, &person);
		probe.template = template;
	}
	if (!error)
		error = sieve_repeat(sieve, snapshot, &probe, search, wanted);
	bytes_wipe(template, sizeof(template));
	return error;
}
