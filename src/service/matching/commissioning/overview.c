#include "overview.h"

#include <math.h>
#include <stdlib.h>

#include "biomatch/node/v1/commissioning.pb-c.h"
#include "drift.h"
#include "match/accuracy/accuracy.h"
#include "policy/members.h"

/* Not even a forced threshold rests on fewer people. */
#define OVERVIEW_LEAST_PEOPLE 4
/* No threshold is lower than this, unless the pack's default is. Plain attacks score below it. */
#define OVERVIEW_LOWEST 0.05f

struct overview_names {
	char **list; /* on the heap; the names are in the arena */
	size_t n, room;
};

static char *overview_copy(const struct overview *overview, const char *text)
{
	return arena_strndup(overview->from.arena, text, strlen(text));
}

bool overview_wants(const struct overview *overview, const char *name)
{
	const size_t len = strlen(overview->only);

	return !len || (!strncmp(name, overview->only, len) && strchr("/:", name[len]));
}

int overview_learn(const struct overview *overview, float *odds, size_t n, double target,
		   Biomatch__V1__LearntThreshold **out)
{
	const float usual = proposal_odds(overview->from.pack->liveness_lenient);
	const float lowest = fminf(OVERVIEW_LOWEST, overview->from.pack->liveness_lenient);
	Biomatch__V1__LearntThreshold *learnt;
	Biomatch__V1__MeasuredShare *share;
	struct accuracy_rate rate;
	size_t below = 0;

	*out = NULL;
	if (n < OVERVIEW_LEAST_PEOPLE)
		return 0;
	learnt = arena_alloc(overview->from.arena, sizeof(*learnt));
	share = arena_alloc(overview->from.arena, sizeof(*share));
	if (!learnt || !share)
		return BM_ENOMEM;
	biomatch__v1__learnt_threshold__init(learnt);
	learnt->threshold =
		fmaxf(proposal_score(proposal_threshold(odds, n, target, usual)), lowest);
	learnt->median = proposal_score(proposal_median(odds, n));
	learnt->referred = share;
	while (below < n && proposal_score(odds[below]) < learnt->threshold)
		below++;
	rate = accuracy_exact_share(below, n);
	biomatch__v1__measured_share__init(share);
	share->rate = rate.rate;
	share->low = rate.low;
	share->high = rate.high;
	*out = learnt;
	return 0;
}

int overview_learn_together(const struct overview *overview, const char *cameras, double target,
			    Biomatch__V1__LearntThreshold **out)
{
	float *odds = reallocarray(NULL, overview->n + 1, sizeof(overview->endpoints->odds));
	size_t n = 0;
	int error;

	if (!odds)
		return BM_ENOMEM;
	for (size_t i = 0; i < overview->n; i++) {
		const struct overview_endpoint *one = &overview->endpoints[i];

		if (strcmp(one->row.cameras, cameras) != 0)
			continue;
		memcpy(odds + n, one->odds, one->row.people * sizeof(*odds));
		n += one->row.people;
	}
	error = overview_learn(overview, odds, n, target, out);
	free(odds);
	return error;
}

/* The whole site is loaded at first, because an endpoint is compared with its neighbours. */
static int overview_add_name(const struct overview *overview, const char *endpoint,
			     struct overview_names *names)
{
	if (strncmp(endpoint, overview->only, strcspn(overview->only, "/")) != 0)
		return 0;
	if (names->n == names->room) {
		const size_t room = 2 * names->room + 64;
		char **more = reallocarray(names->list, room, sizeof(*more));

		if (!more)
			return BM_ENOMEM;
		names->list = more;
		names->room = room;
	}
	names->list[names->n] = overview_copy(overview, endpoint);
	return names->list[names->n++] ? 0 : BM_ENOMEM;
}

static int overview_name_estate(const struct overview *overview, struct overview_names *names)
{
	struct policy_member member = {0};
	char endpoint[POLICY_ENDPOINT_LEN];
	int error = 0;

	while (!error && policy_next_member(overview->from.policy, &member)) {
		error = policy_endpoint_name(member.uri, endpoint);
		if (!error)
			error = overview_add_name(overview, endpoint, names);
	}
	return error;
}

/* The items' type must have a field `endpoint`. */
static int overview_name_stored(const struct overview *overview, struct db_txn *txn,
				const char *prefix, const ProtobufCMessageDescriptor *type,
				struct overview_names *names)
{
	char name[ITEM_NAME_LEN];
	ProtobufCMessage *stored;
	int error = 0;

	snprintf(name, sizeof(name), "%s", prefix);
	while (!error && items_next(txn, prefix, name)) {
		error = items_get(overview->from.service, txn, name, type, overview->from.arena,
				  &stored);
		if (!error && stored)
			error = overview_add_name(overview,
						  *(char **)call_field(stored, "endpoint"), names);
		else if (error == BM_ECORRUPT)
			error = txn->error;
	}
	return error;
}

static int overview_name_known(const struct overview *overview, struct db_txn *txn,
			       struct overview_names *names)
{
	char thresholds[ITEM_NAME_LEN], scores[ITEM_NAME_LEN];
	const char *endpoint;
	int error = 0;

	snprintf(thresholds, sizeof(thresholds), THRESHOLDS_OF_ENDPOINTS,
		 overview->from.pack->liveness_id);
	snprintf(scores, sizeof(scores), SCORES_PREFIX, overview->from.pack->liveness_id);
	for (size_t i = 0; !error && (endpoint = scores_endpoint(overview->from.service, i)); i++)
		error = overview_add_name(overview, endpoint, names);
	if (!error)
		error = overview_name_stored(overview, txn, thresholds,
					     &biomatch__v1__camera_group__descriptor, names);
	return error
		       ?: overview_name_stored(overview, txn, scores,
					       &biomatch__node__v1__recent_scores__descriptor,
					       names);
}

/* Returns the endpoint's purpose with the lowest target, or NULL if none learns a threshold. */
static const struct policy_purpose *
overview_guide(const struct policy *policy, const char *endpoint, struct policy_cameras *cameras)
{
	const struct policy_purpose *guide = NULL, *purpose;

	for (size_t at = 0; (purpose = policy_next_learner(policy, endpoint, &at, cameras));) {
		if (!guide || purpose->pad_bpcer < guide->pad_bpcer)
			guide = purpose;
	}
	return guide;
}

static int overview_read_threshold(const struct overview *overview, struct db_txn *txn,
				   struct overview_endpoint *one)
{
	Biomatch__V1__CameraGroup *row = &one->row;
	const Biomatch__V1__CameraGroup *stored;
	const int error = thresholds_read(&overview->from, txn, row->endpoint, &stored);

	one->is_damaged = error == BM_ECORRUPT;
	one->has_item = stored || one->is_damaged;
	if (!one->has_item)
		stored = thresholds_inherit(&overview->from, row->purpose, row->cameras);
	if (stored && stored->accepted) {
		row->accepted = stored->accepted;
		if (strcmp(stored->cameras, row->cameras) != 0)
			row->accepted_for = stored->cameras;
	}
	return one->is_damaged ? txn->error : error;
}

static int overview_add(struct overview *overview, struct db_txn *txn, char *endpoint)
{
	struct policy_cameras cameras;
	const struct policy_purpose *guide =
		overview_guide(overview->from.policy, endpoint, &cameras);
	struct overview_endpoint *one = &overview->endpoints[overview->n];

	if (!guide)
		return 0;
	biomatch__v1__camera_group__init(&one->row);
	one->row.endpoint = endpoint;
	one->row.target = guide->pad_bpcer;
	one->row.purpose = overview_copy(overview, guide->name);
	one->row.cameras = overview_copy(overview, cameras.name);
	overview->n++;
	return one->row.purpose && one->row.cameras ? overview_read_threshold(overview, txn, one)
						    : BM_ENOMEM;
}

static int overview_by_name(const void *one, const void *other)
{
	return strverscmp(*(char *const *)one, *(char *const *)other);
}

static int overview_add_all(struct overview *overview, struct db_txn *txn,
			    struct overview_names *names)
{
	int error = 0;

	overview->endpoints =
		arena_alloc(overview->from.arena, names->n * sizeof(*overview->endpoints));
	if (!overview->endpoints)
		return BM_ENOMEM;
	qsort(names->list, names->n, sizeof(*names->list), overview_by_name);
	for (size_t i = 0; !error && i < names->n; i++) {
		if (!i || strcmp(names->list[i], names->list[i - 1]) != 0)
			error = overview_add(overview, txn, names->list[i]);
	}
	return error;
}

static int overview_list(struct overview *overview)
{
	struct overview_names names = {0};
	struct db_txn txn;
	int error = db_begin_read(overview->from.service->options.db, &txn);

	if (error)
		return error;
	error = thresholds_load_groups(&overview->from, &txn);
	if (!error)
		error = policy_has_estate(overview->from.policy)
				? overview_name_estate(overview, &names)
				: overview_name_known(overview, &txn, &names);
	if (!error && names.n)
		error = overview_add_all(overview, &txn, &names);
	db_abort(&txn);
	free(names.list);
	return error;
}

static int overview_read_scores(const struct overview *overview, struct overview_endpoint *one)
{
	const struct pack *pack = overview->from.pack;
	Biomatch__V1__CameraGroup *row = &one->row;
	const float threshold = row->accepted ? row->accepted->threshold : pack->liveness_lenient;
	const struct score_source source = {pack->liveness_id, row->endpoint};
	struct recent_captures captures;
	struct score_ring ring;
	const int error = scores_read(overview->from.service, source, &ring, &captures);

	if (error)
		return error;
	memcpy(one->odds, ring.odds, ring.n * sizeof(*ring.odds));
	row->people = (uint32_t)ring.n;
	row->people_needed = row->people < PROPOSAL_PEOPLE ? PROPOSAL_PEOPLE - row->people : 0;
	for (size_t i = 0; i < ring.n; i++)
		row->people_referred += proposal_score(ring.odds[i]) < threshold;
	if (ring.n)
		row->median = proposal_score(proposal_median(one->odds, ring.n));
	drift_judge(one, &captures, threshold);
	return 0;
}

static void overview_drop_unwanted(struct overview *overview)
{
	size_t n = 0;

	for (size_t i = 0; i < overview->n; i++) {
		const Biomatch__V1__CameraGroup *row = &overview->endpoints[i].row;

		if (overview_wants(overview, row->cameras) ||
		    overview_wants(overview, row->endpoint))
			overview->endpoints[n++] = overview->endpoints[i];
	}
	overview->n = n;
}

int overview_load(struct overview *overview)
{
	int error = overview_list(overview);

	for (size_t i = 0; !error && i < overview->n; i++)
		error = overview_read_scores(overview, &overview->endpoints[i]);
	if (!error)
		error = drift_find_dim(overview->endpoints, overview->n);
	if (!error)
		overview_drop_unwanted(overview);
	return error;
}
