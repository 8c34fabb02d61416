#include "roster.h"

#include <poll.h>
#include <sys/param.h>

#include "base/clock.h"

#define ROSTER_WAIT_NS (5 * CLOCK_NS_PER_SEC)
#define ROSTER_POLL_MS 50

static uint64_t roster_sum(uint64_t sum, const void *data, size_t len)
{
	return 31 * sum + bytes_checksum(data, len);
}

/* Two packs of one model still decide differently if their thresholds or liveness differ. */
static uint64_t roster_sum_pack(uint64_t sum, const struct pack *pack)
{
	sum = roster_sum(sum, pack->digest, sizeof(pack->digest));
	sum = roster_sum(sum, pack->model, strlen(pack->model));
	sum = roster_sum(sum, pack->liveness_id, strlen(pack->liveness_id));
	sum = roster_sum(sum, &pack->liveness_lenient, sizeof(pack->liveness_lenient));
	for (size_t i = 0; i < pack->calibration_len; i++) {
		const double point[] = {pack->calibration[i].fmr,
					(double)pack->calibration[i].score};

		sum = roster_sum(sum, point, sizeof(point));
	}
	return sum + pack->n_crowds + !pack->recognisability.weights;
}

void roster_describe(struct service *service, struct roster_state *state)
{
	const struct service_options *options = &service->options;
	const struct pack *pack = service_pack(service);
	struct policy_ref *ref = service_ref_policy(service);

	state->policy = bytes_checksum(policy_yaml(ref->policy), strlen(policy_yaml(ref->policy)));
	policy_unref(ref);
	state->packs = roster_sum_pack(0, pack);
	if (options->staged && options->staged != pack)
		state->packs = roster_sum_pack(state->packs, options->staged);
	memcpy(state->models[0], options->pack->digest, PACK_SHA256_LEN);
	memcpy(state->models[1], (options->staged ?: pack)->digest, PACK_SHA256_LEN);
	for (unsigned i = 0; i < keys_generations(options->keys); i++)
		keys_fingerprint(options->keys, i, state->keys[i]);
}

struct roster_backups roster_own_backups(const struct service *service)
{
	const struct kept kept = kept_of_store(db_path(service->options.db));

	return (struct roster_backups){service->options.cluster.keep_ms,
				       kept.oldest_ms ?: INT64_MAX, kept.position, kept.newest_ms,
				       kept.copy};
}

static void roster_take(const struct sharedlog_member *from, int64_t now_us,
			struct roster_node *node)
{
	memcpy(&node->state, from->notice.data, MIN(from->notice.len, sizeof(node->state)));
	/* The server's clock was set back since this post, so its age is unknown. */
	if ((MAX(node->state.at_us, node->state.counted_us) - now_us) / 1000 >=
	    SHAREDLOG_SILENT_MS) {
		node->state.counted_us = 0;
		now_us = node->state.at_us + INT64_C(1000) * SHAREDLOG_SILENT_MS;
	}
	node->name = from->node.name;
	node->is_own = from->node.is_own;
	node->is_retired = from->node.is_retired;
	node->seen_us = from->node.seen_us;
	node->posted_ns = clock_monotonic_ns() - (now_us - node->state.at_us) * CLOCK_NS_PER_US;
	/* A version that posts nothing may have run since. */
	node->has_stopped = node->state.has_stopped &&
			    (node->is_retired ||
			     (node->seen_us - node->state.at_us) / 1000 < SHAREDLOG_SILENT_MS);
}

int roster_read(struct service *service, int64_t deadline_ns, struct arena *arena,
		struct roster *out)
{
	const struct service_cluster *cluster = &service->options.cluster;
	struct sharedlog_members members;
	struct roster_node *nodes;
	const int error =
		sharedlog_members(cluster->log, ROSTER_NOTICE, deadline_ns, arena, &members);

	if (error)
		return error;
	nodes = arena_alloc(arena, (members.n + 1) * sizeof(*nodes));
	if (!nodes)
		return BM_ENOMEM;
	for (size_t i = 0; i < members.n; i++)
		roster_take(&members.list[i], members.now_us, &nodes[i]);
	*out = (struct roster){members.now_us, nodes, members.n, members.started_us};
	return 0;
}

struct roster_node *roster_find(const struct roster *roster, const char *name)
{
	for (size_t i = 0; i < roster->n; i++) {
		if (!strcmp(roster->nodes[i].name, name))
			return &roster->nodes[i];
	}
	return NULL;
}

int64_t roster_fresh_ms(const struct roster_node *node)
{
	const int64_t age_ms = (clock_monotonic_ns() - node->posted_ns) / CLOCK_NS_PER_MS;

	return node->is_retired || node->state.has_stopped ? 0
							   : MAX(SHAREDLOG_SILENT_MS - age_ms, 0);
}

bool roster_is_joined(const struct service *service)
{
	struct writer_log_stat log;

	writer_log_stat(service->options.writer, &log);
	return log.connected && log.knows_head && !log.diverged;
}

int64_t roster_deadline(const struct service_call *call)
{
	const int64_t now_ns = clock_monotonic_ns();

	return now_ns + MIN(ROSTER_WAIT_NS, (call->client.deadline_ns - now_ns) / 2);
}

int roster_await(struct service_call *call,
		 bool (*is_awaited)(const void *ctx, const struct roster_node *node,
				    int64_t now_us),
		 const void *ctx, struct roster *out)
{
	struct service *service = call->service;
	const int64_t until_ns = roster_deadline(call);
	int error = roster_read(service, until_ns, &call->arena, out);

	for (bool is_first = true; !error; is_first = false) {
		const int64_t began_us = out->now_us;
		size_t i = 0;

		while (i < out->n && !is_awaited(ctx, &out->nodes[i], began_us))
			i++;
		if (i == out->n || clock_monotonic_ns() >= until_ns || call_given_up(call))
			break;
		if (is_first)
			error = sharedlog_prompt(service->options.cluster.log, SHAREDLOG_POST,
						 until_ns);
		(void)poll(NULL, 0, ROSTER_POLL_MS);
		if (!error)
			error = roster_read(service, roster_deadline(call), &call->arena, out);
		out->now_us = began_us;
	}
	return error;
}
