/*
 * Each node searches some of a gallery's rows. The rows are divided by their numbers, which are the
 * same everywhere, and always in the same way, so that a node's memory holds the rows that it
 * searches. Whatever another node does not bring in time is searched here: no part is ever left
 * out.
 */
#include "share.h"

#include <stdlib.h>

#include "base/clock.h"
#include "cluster.h"
#include "watch/metrics/metrics.h"

/* Others may take this many times as long as this node for its own part, and a little more. */
#define SHARE_PATIENCE    2
#define SHARE_PATIENCE_NS (50 * CLOCK_NS_PER_MS)

struct share {
	struct service *service;
	const struct gallery_info *gallery;
	struct gallery_search *const *searches;
	size_t m;
	struct gallery_pass *pass;
	struct cluster_team team;
	struct gallery_rows rows[CLUSTER_MAX_NODES + 1]; /* by the places of the team */
};

/* What the filter says, borrowed from it. */
static void share_fill_filter(const struct gallery_filter *filter,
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

static void share_fill_search(const struct gallery_search *search,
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
	if (search->other_than)
		out->other_than = (char *)(uintptr_t)search->other_than;
	out->captured_from_ms = INT64_MIN;
	out->captured_before_ms = INT64_MAX;
	if (search->filter)
		share_fill_filter(search->filter, out);
}

/* The rows of the i-th other node. */
static const struct gallery_rows *share_rows(const struct share *share, size_t i)
{
	return &share->rows[i + (i >= share->team.place)];
}

static void share_ask(struct share *share, char *purpose, uint64_t position)
{
	Biomatch__Node__V1__SearchRowsRequest request =
		BIOMATCH__NODE__V1__SEARCH_ROWS_REQUEST__INIT;
	Biomatch__Node__V1__RowSearch messages[GALLERY_MAX_SEARCHES], *list[GALLERY_MAX_SEARCHES];

	for (size_t i = 0; i < share->m; i++) {
		share_fill_search(share->searches[i], &messages[i]);
		list[i] = &messages[i];
	}
	request.purpose = purpose;
	request.gallery = (char *)(uintptr_t)share->gallery->name;
	request.rows_sum = share->gallery->rows_sum;
	request.searches = list;
	request.n_searches = share->m;
	for (size_t i = 0; i < share->team.n; i++) {
		request.from = share_rows(share, i)->from;
		request.before = share_rows(share, i)->before;
		cluster_ask(share->team.nodes[i], &request, position);
	}
}

/* Whether an answer is about the rows that are here, and is as it has to be. */
static bool share_fits(const struct share *share,
		       const Biomatch__Node__V1__SearchRowsResponse *answer)
{
	if (!answer || answer->rows_sum != share->gallery->rows_sum ||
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

static void share_add(struct share *share, const Biomatch__Node__V1__SearchRowsResponse *answer)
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

static void share_count(const struct share *share, const struct cluster_node *node,
			const char *result)
{
	const char *const labels[] = {cluster_name(node), result};

	metrics_add(share->service->options.metrics, METRICS_SEARCH_SHARES, labels, 1);
}

/* What others have found; what they have not brought by then is searched here. */
static void share_collect(struct share *share, int64_t until_ns)
{
	for (size_t i = 0; i < share->team.n; i++) {
		struct cluster_node *node = share->team.nodes[i];
		const Biomatch__Node__V1__SearchRowsResponse *answer =
			cluster_await(node, until_ns);
		bool fits = share_fits(share, answer);

		if (fits)
			share_add(share, answer);
		share_count(share, node, fits ? "answered" : answer ? "differed" : "failed");
		cluster_release(node);
		if (!fits)
			gallery_pass_scan(share->pass, share_rows(share, i));
	}
}

static void share_search(struct share *share, char *purpose, uint64_t position)
{
	int64_t began = clock_monotonic_ns(), ended;

	share_ask(share, purpose, position);
	gallery_pass_scan(share->pass, &share->rows[share->team.place]);
	ended = clock_monotonic_ns();
	share_collect(share, ended + SHARE_PATIENCE * (ended - began) + SHARE_PATIENCE_NS);
}

/* Every row has been searched, by whomever. */
static void share_check(const struct share *share)
{
	for (size_t i = 0; i < share->m; i++) {
		struct gallery_search *search = share->searches[i];

		if (!search->error && search->result.compared != share->gallery->encounters)
			search->error = BM_EINTERNAL;
	}
}

void share_identify(struct service *service, struct gallery_snapshot *snapshot,
		    const struct gallery_info *gallery, struct gallery_search *const *searches,
		    size_t m, const struct gallery_crew *crew)
{
	struct share share = {.service = service, .gallery = gallery, .searches = searches, .m = m};
	struct changes_place place;
	char *purpose = NULL;

	if (!service->cluster || gallery->is_staged ||
	    gallery->encounters < service->options.cluster.share_from) {
		gallery_identify(snapshot, gallery, searches, m, crew);
		return;
	}
	share.pass = gallery_pass_open(snapshot, gallery, searches, m, crew);
	if (!share.pass)
		return;
	if (!gallery_place(snapshot, &place))
		purpose = cluster_purpose(service, searches[0]->arena);
	if (purpose)
		cluster_take(service->cluster, &share.team);
	gallery_split(snapshot, gallery, share.team.n + 1, share.rows);
	share_search(&share, purpose, place.sequence);
	gallery_pass_close(share.pass);
	share_check(&share);
}
