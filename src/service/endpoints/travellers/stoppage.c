#include "stoppage.h"

#include <string.h>
#include <sys/param.h>

/* A run ends when the others have caught up by so many. */
#define STOPPAGE_RECOVERY 5
/* The lead that must be left without any one endpoint. */
#define STOPPAGE_OTHERS 3

/* The last visits, among which the stopped travellers have stayed in the lead. */
struct stoppage_run {
	size_t first;
	int lead;
};

bool visit_replaces(const struct visit *later, const struct visit *earlier)
{
	if (!earlier->reason || !earlier->person || earlier->person != later->person)
		return false;
	return !later->reason || (!later->is_refused && !earlier->is_refused);
}

static bool stoppage_counts(const struct visit *visit, bool with_passers_by)
{
	return with_passers_by ? visit->reason != NULL : visit_is_stop(visit);
}

/* The visits of one endpoint are left out, unless `without` is NULL. */
static struct stoppage_run stoppage_find_run(const struct visit *visits, size_t n,
					     const uint32_t *without, bool with_passers_by)
{
	struct stoppage_run run = {0};
	int most = 0;

	for (size_t i = 0; i < n; i++) {
		if (without && visits[i].endpoint == *without)
			continue;
		run.lead += stoppage_counts(&visits[i], with_passers_by) ? 1 : -1;
		most = MAX(most, run.lead);
		if (run.lead <= 0 || most - run.lead >= STOPPAGE_RECOVERY) {
			run = (struct stoppage_run){.first = i + 1};
			most = 0;
		}
	}
	return run;
}

/*
 * Returns what an endpoint adds to the others' run. A broken camera adds nothing, or a few unlucky
 * travellers at its neighbours would complete a stoppage.
 */
static int stoppage_share(const struct visit *visits, size_t n, uint32_t endpoint, size_t first)
{
	int lead = 0, in_a_row = 0, alone = 0;

	for (size_t i = 0; i < n; i++) {
		const bool is_own = visits[i].endpoint == endpoint;
		const bool stops = is_own && visit_is_stop(&visits[i]);

		if (i == first && in_a_row >= STOPPAGE_BEFORE)
			return 0;
		if (is_own)
			in_a_row = stops ? in_a_row + 1 : 0;
		if (is_own && i >= first)
			lead = stops ? lead + 1 : MAX(lead - 1, 0);
		/* It has stopped so many while no other endpoint had a traveller. */
		alone = stops && i >= first ? alone + 1 : 0;
		if (alone > STOPPAGE_LEAD - STOPPAGE_OTHERS)
			return 0;
	}
	/* The list may have lost the beginning of so long a row. */
	return in_a_row < STOPPAGE_OF_ENDPOINT ? lead : 0;
}

/* If one endpoint was failing before, this moves *first to where the others began. */
static bool stoppage_is_shared(const struct visit *visits, size_t n, int lead, size_t *first)
{
	for (size_t i = n, from = *first; i-- > from;) {
		const struct stoppage_run others =
			stoppage_find_run(visits, n, &visits[i].endpoint, false);
		const int share = stoppage_share(visits, n, visits[i].endpoint, others.first);

		if (others.lead < STOPPAGE_OTHERS || others.lead + share < lead)
			return false;
		if (!share)
			*first = MAX(*first, others.first);
	}
	return true;
}

/*
 * A stoppage begins with its commonest reason, because ordinary referrals may have come just
 * before. But if those alone had been enough, it has begun with them.
 */
static struct stoppage stoppage_describe(const struct visit *visits, size_t n,
					 struct stoppage_run run, bool with_passers_by)
{
	struct stoppage found = {.first = run.first, .lead = run.lead};
	size_t most = 0;

	for (size_t i = run.first; i < n; i++) {
		size_t alike = 0;

		for (size_t j = i; stoppage_counts(&visits[i], with_passers_by) && j < n; j++)
			alike += stoppage_counts(&visits[j], with_passers_by) &&
				 !strcmp(visits[i].reason, visits[j].reason);
		if (alike > most) {
			most = alike;
			found.reason = visits[i].reason;
			found.first = i - run.first < STOPPAGE_LEAD ? i : run.first;
		}
	}
	return found;
}

bool stoppage_find(const struct visit *visits, size_t n, uint32_t endpoints, bool has_begun,
		   struct stoppage *out)
{
	const int lead = has_begun ? STOPPAGE_LEAD / 2 : STOPPAGE_LEAD;
	struct stoppage_run run = stoppage_find_run(visits, n, NULL, false);

	if (run.lead < lead ||
	    (endpoints >= STOPPAGE_SEVERAL && !stoppage_is_shared(visits, n, lead, &run.first)))
		return false;
	*out = stoppage_describe(visits, n, run, false);
	return true;
}

bool stoppage_find_any(const struct visit *visits, size_t n, struct stoppage *out)
{
	*out = stoppage_describe(visits, n, stoppage_find_run(visits, n, NULL, true), true);
	return out->reason;
}
