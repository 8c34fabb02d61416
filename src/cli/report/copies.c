#include "copies.h"

#include <sys/param.h>

#include "match/accuracy/rates.h"

/* Returns the answer's lowest series above `after`, or 0. */
static uint64_t copies_next(const Biomatch__V1__GetErrorRatesResponse *answer, uint64_t after)
{
	uint64_t next = UINT64_MAX;

	for (size_t i = 0; i < answer->n_counts; i++) {
		if (answer->counts[i]->series > after)
			next = MIN(next, answer->counts[i]->series);
	}
	for (size_t i = 0; i < answer->n_travellers; i++) {
		if (answer->travellers[i]->series > after)
			next = MIN(next, answer->travellers[i]->series);
	}
	return next == UINT64_MAX ? 0 : next;
}

/* A series only grows, so a later copy weighs more, and its own store has all of it. */
static int64_t copies_weigh(const Biomatch__V1__GetErrorRatesResponse *answer, uint64_t series)
{
	struct rates_cell cell;
	int64_t weight = 0;

	if (series == answer->series)
		return INT64_MAX;
	for (size_t i = 0; i < answer->n_counts; i++) {
		const ProtobufCBinaryData *packed = &answer->counts[i]->counts;

		if (answer->counts[i]->series != series ||
		    rates_unpack((struct bytes){packed->data, packed->len}, &cell))
			continue;
		for (size_t total = 0; total < RATES_TOTALS; total++)
			weight += cell.totals[total];
	}
	for (size_t i = 0; i < answer->n_travellers; i++) {
		if (answer->travellers[i]->series == series)
			weight += (int64_t)answer->travellers[i]->travellers;
	}
	return weight;
}

/* Returns how many messages are left. */
static size_t copies_drop_rates(Biomatch__V1__ErrorCounts **list, size_t n, uint64_t series)
{
	size_t left = 0;

	for (size_t i = 0; i < n; i++) {
		if (list[i]->series != series)
			list[left++] = list[i];
	}
	return left;
}

static void copies_drop(Biomatch__V1__GetErrorRatesResponse *answer, uint64_t series)
{
	size_t left = 0;

	answer->n_counts = copies_drop_rates(answer->counts, answer->n_counts, series);
	answer->n_by_reference_age =
		copies_drop_rates(answer->by_reference_age, answer->n_by_reference_age, series);
	for (size_t i = 0; i < answer->n_travellers; i++) {
		if (answer->travellers[i]->series != series)
			answer->travellers[left++] = answer->travellers[i];
	}
	answer->n_travellers = left;
}

/* A daemon's own series stays, even if a clone of its machine counts under the same number. */
static void copies_remove_from(Biomatch__V1__GetErrorRatesResponse *answer,
			       const Biomatch__V1__GetErrorRatesResponse *other)
{
	for (uint64_t series = 0; (series = copies_next(answer, series));) {
		if (series != answer->series &&
		    copies_weigh(answer, series) <= copies_weigh(other, series))
			copies_drop(answer, series);
	}
}

void copies_remove(Biomatch__V1__GetErrorRatesResponse *const *answers, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		for (size_t other = 0; other < n; other++) {
			if (other != i)
				copies_remove_from(answers[i], answers[other]);
		}
	}
}
