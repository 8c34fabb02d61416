/*
 * Each node searches some of a gallery's rows. The rows are divided by their numbers, which are the
 * same everywhere, and always in the same way, so that a node's memory holds the rows that it
 * searches. Whatever another node does not bring in time is searched here: no part is ever left
 * out.
 */
#include "shared_search.h"

#include <stdlib.h>

#include "base/clock.h"
#include "nodes.h"
#include "watch/metrics/metrics.h"

/* Others may take this many times as long as this node for its own part, and a little more. */
#define SHARED_SEARCH_PATIENCE    2
#define SHARED_SEARCH_PATIENCE_NS (50 * CLOCK_NS_PER_MS)

struct shared_search {
	struct service *service;
	const struct gallery_info *gallery;
	struct gallery_search *const *searches;
	size_t m;
	struct gallery_pass *pass;
	struct nodes_team team;
	struct gallery_rows rows[NODES_MAX_NODES + 1]; /* by the places of the team */
};

/* What the filter says, borrowed from it. */
static void shared_search_fill_filter(const struct gallery_filter *filter,
				      Biomatch__Node__V1__RowSearch *out)
{
	out->encounter_types = (char **)(uintptr_t)filter->types;
	out->n_encounter_types = filter->n_types;
	out->sites = (char **)(uintptr_t)filter->sites;
	out->n_sites = filter->n_sites;
	out->subject_ids = (char **)(uintptr_t)filter->subjects;
	out->n_subject_ids = filter->n_subjects;
	out->captured_from_ms = filter->captured_from_ms;
	out->captured_before_ms = filter->captured_before_ms;
}

static void shared_search_fill_search(const struct gallery_search *search,
				      Biomatch__Node__V1__RowSearch *out)
{
	biomatch__node__v1__row_search__init(out);
	out->probe = (ProtobufCBinaryData){search->dim * sizeof(float),
					   (uint8_t *)(uintptr_t)search->probe};
	out->recognisability = search->recognisability;
	out->threshold = search->threshold;
	out->max_candidates = (uint32_t)search->max_candidates;
	out->now_ms = search->now_ms;
	out->fast = search->fast;
	out->with_look_alikes = search->with_lookalikes;
	if (search->other_than)
		out->other_than = (char *)(uintptr_t)search->other_than;
	out->captured_from_ms = INT64_MIN;
	out->captured_before_ms = INT64_MAX;
	if (search->filter)
		shared_search_fill_filter(search->filter, out);
}

/* The sum also says which templates are meant: see rows_choose_set. */
static uint64_t shared_search_sum(const struct shared_search *share)
{
	const struct gallery_info *without = share->searches[0]->without;

	return share->gallery->rows_sum + (without ? without->rows_sum : 0);
}

/* The rows of the i-th other node. */
static const struct gallery_rows *shared_search_rows(const struct shared_search *share, size_t i)
{
	return &share->rows[i + (i >= share->team.place)];
}

static void shared_search_ask(struct shared_search *share, char *purpose, uint64_t position)
{
	Biomatch__Node__V1__SearchRowsRequest request =
		BIOMATCH__NODE__V1__SEARCH_ROWS_REQUEST__INIT;
	Biomatch__Node__V1__RowSearch messages[GALLERY_MAX_SEARCHES], *list[GALLERY_MAX_SEARCHES];

	for (size_t i = 0; i < share->m; i++) {
		shared_search_fill_search(share->searches[i], &messages[i]);
		list[i] = &messages[i];
	}
	request.purpose = purpose;
	request.gallery = (char *)(uintptr_t)share->gallery->name;
	request.rows_sum = shared_search_sum(share);
	request.searches = list;
	request.n_searches = share->m;
	for (size_t i = 0; i < share->team.n; i++) {
		request.from = shared_search_rows(share, i)->from;
		request.before = shared_search_rows(share, i)->before;
		nodes_ask(share->team.nodes[i], &request, position);
	}
}

/* Whether an answer is about the rows that are here, and is as it has to be. */
static bool shared_search_fits(const struct shared_search *share,
			       const Biomatch__Node__V1__SearchRowsResponse *answer)
{
	if (!answer || answer->rows_sum != shared_search_sum(share) ||
	    answer->n_results != share->m)
		return false;
	for (size_t i = 0; i < share->m; i++) {
		const Biomatch__Node__V1__RowSearchResult *result = answer->results[i];

		if (result->n_hits > share->searches[i]->max_candidates)
			return false;
		for (size_t h = 0; h < result->n_hits; h++) {
			if (result->hits[h]->subject.len != KEYS_PSEUDONYM_LEN)
				return false;
		}
	}
	return true;
}

static void shared_search_add(struct shared_search *share,
			      const Biomatch__Node__V1__SearchRowsResponse *answer)
{
	struct gallery_hit hits[GALLERY_MAX_CANDIDATES];

	for (size_t i = 0; i < share->m; i++) {
		const Biomatch__Node__V1__RowSearchResult *result = answer->results[i];

		for (size_t h = 0; h < result->n_hits; h++) {
			const Biomatch__Node__V1__RowHit *hit = result->hits[h];

			hits[h] = (struct gallery_hit){.score = hit->score,
						       .row = hit->row,
						       .captured_ms = hit->captured_ms};
			memcpy(hits[h].subject, hit->subject.data, KEYS_PSEUDONYM_LEN);
		}
		gallery_pass_add(share->pass, i, hits, result->n_hits, result->compared);
	}
}

static void shared_search_count(const struct shared_search *share, const struct node *node,
				const char *result)
{
	const char *const labels[] = {nodes_name(node), result};

	metrics_add(share->service->options.metrics, METRICS_SEARCH_SHARES, labels, 1);
}

/* What others have found; what they have not brought by then is searched here. */
static void shared_search_collect(struct shared_search *share, int64_t until_ns)
{
	for (size_t i = 0; i < share->team.n; i++) {
		struct node *node = share->team.nodes[i];
		const Biomatch__Node__V1__SearchRowsResponse *answer = nodes_await(node, until_ns);
		bool fits = shared_search_fits(share, answer);

		if (fits)
			shared_search_add(share, answer);
		shared_search_count(share, node,
				    fits     ? "answered"
				    : answer ? "differed"
					     : "failed");
		nodes_release(node);
		if (!fits)
			gallery_pass_scan(share->pass, shared_search_rows(share, i));
	}
}

static void shared_search_search(struct shared_search *share, char *purpose, uint64_t position)
{
	int64_t began = clock_monotonic_ns(), ended;

	shared_search_ask(share, purpose, position);
	gallery_pass_scan(share->pass, &share->rows[share->team.place]);
	ended = clock_monotonic_ns();
	shared_search_collect(share, ended + SHARED_SEARCH_PATIENCE * (ended - began) +
					     SHARED_SEARCH_PATIENCE_NS);
}

/* Every row has been searched, by whomever. */
static void shared_search_check(const struct shared_search *share)
{
	for (size_t i = 0; i < share->m; i++) {
		struct gallery_search *search = share->searches[i];

		if (!search->error && search->result.compared != share->gallery->encounters)
			search->error = BM_EINTERNAL;
	}
}

bool shared_search_identify(struct service *service, struct gallery_snapshot *snapshot,
			    const struct gallery_info *gallery,
			    struct gallery_search *const *searches, size_t m,
			    const struct gallery_crew *crew)
{
	struct shared_search share = {
		.service = service, .gallery = gallery, .searches = searches, .m = m};
	struct changes_place place;
	char *purpose = NULL;

	if (!service->nodes || gallery->encounters < service->options.cluster.share_from)
		return false;
	share.pass = gallery_pass_open(snapshot, gallery, searches, m, crew);
	if (!share.pass)
		return true;
	if (!gallery_place(snapshot, &place))
		purpose = nodes_purpose(service, searches[0]->arena);
	if (purpose)
		nodes_take(service->nodes, &share.team);
	gallery_split(snapshot, gallery, share.team.n + 1, share.rows);
	shared_search_search(&share, purpose, place.sequence);
	gallery_pass_close(share.pass);
	shared_search_check(&share);
	return true;
}
