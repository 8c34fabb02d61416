#include "hits.h"

#include <string.h>

#include "base/partition.h"

static bool better(const struct gallery_hit *a, const struct gallery_hit *b)
{
	int order;

	if (a->score != b->score)
		return a->score > b->score;
	order = memcmp(a->subject, b->subject, KEYS_PSEUDONYM_LEN);
	if (order)
		return order < 0;
	if (a->captured_ms != b->captured_ms)
		return a->captured_ms < b->captured_ms;
	return a->row < b->row;
}

float hits_bar(const struct hits *hits)
{
	return hits->n == hits->max ? hits->list[hits->n - 1].score : hits->threshold;
}

bool hits_want(const struct hits *hits, float score)
{
	return score >= hits_bar(hits);
}

void hits_offer(struct hits *hits, const struct gallery_hit *hit)
{
	size_t from, to;

	if (!hits_want(hits, hit->score) ||
	    (hits->n == hits->max && !better(hit, &hits->list[hits->n - 1])))
		return;
	for (from = 0; from < hits->n; from++) {
		if (!memcmp(hits->list[from].subject, hit->subject, KEYS_PSEUDONYM_LEN))
			break;
	}
	if (from < hits->n && better(&hits->list[from], hit))
		return;
	if (from == hits->n && hits->n < hits->max)
		hits->n++;
	else if (from == hits->n)
		from--;
	to = PARTITION_POINT(i, 0, from, better(&hits->list[i], hit));
	memmove(&hits->list[to + 1], &hits->list[to], (from - to) * sizeof(*hits->list));
	hits->list[to] = *hit;
}
