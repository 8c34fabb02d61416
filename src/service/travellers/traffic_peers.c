/* The form in which daemons send each other their travellers. */
#include <stdio.h>
#include <sys/param.h>

#include "biomatch/node/v1/node_service.pb-c.h"
#include "net/wire/wire.h"
#include "traffic_state.h"

/* The memory for one peer's message. */
#define TRAFFIC_MEMORY ((size_t)32 << 20)

/* A group's message, with all that it points to. */
struct traffic_packed {
	Biomatch__Node__V1__TrafficGroup message;
	uint32_t passed[TRAFFIC_MINUTES], stopped[TRAFFIC_MINUTES];
	Biomatch__Node__V1__TrafficVisit visits[TRAFFIC_VISITS], *list[TRAFFIC_VISITS];
};

static void traffic_pack_visit(const struct visit *visit, Biomatch__Node__V1__TrafficVisit *out)
{
	biomatch__node__v1__traffic_visit__init(out);
	out->at_ms = visit->at_ms;
	out->endpoint = visit->endpoint;
	out->person = visit->person;
	out->reason = (char *)(uintptr_t)(visit->reason ?: "");
	out->is_refused = visit->is_refused;
	out->is_passer_by = visit->is_passer_by;
}

/* The message stays the same while nobody comes, so that a cluster need not post it again. */
static void traffic_pack_group(struct traffic_group *group, struct traffic_packed *out)
{
	Biomatch__Node__V1__TrafficGroup *message = &out->message;

	biomatch__node__v1__traffic_group__init(message);
	message->site = group->site;
	message->endpoint_class = group->class;
	message->endpoints = group->endpoints;
	message->minute = group->tries[group->n - 1].visit.at_ms / TRAFFIC_MINUTE_MS;
	message->passed = out->passed;
	message->stopped = out->stopped;
	message->n_passed = message->n_stopped = TRAFFIC_MINUTES;
	for (int ago = 0; ago < TRAFFIC_MINUTES; ago++) {
		const struct traffic_counts counts =
			traffic_read_minute(group, message->minute - ago);

		out->passed[ago] = counts.passed;
		out->stopped[ago] = counts.stopped;
	}
	message->visits = out->list;
	message->n_visits = group->n;
	for (size_t i = 0; i < group->n; i++)
		traffic_pack_visit(&group->tries[i].visit, out->list[i] = &out->visits[i]);
}

static int traffic_pack_source(struct traffic_source *own, int64_t now_ms, struct arena *arena,
			       struct bytes *out)
{
	Biomatch__Node__V1__Traffic message = BIOMATCH__NODE__V1__TRAFFIC__INIT;
	uint8_t *data;

	message.origin = own->origin;
	message.reload_ms = own->reload_ms;
	message.reload_policy = own->reload_policy;
	message.groups = arena_alloc(arena, TRAFFIC_GROUPS * sizeof(*message.groups));
	if (!message.groups)
		return BM_ENOMEM;
	for (struct traffic_group *group = own->groups; group; group = group->next) {
		struct traffic_packed *packed;

		if (!traffic_is_current(group, now_ms))
			continue;
		packed = arena_alloc(arena, sizeof(*packed));
		if (!packed)
			return BM_ENOMEM;
		traffic_pack_group(group, packed);
		message.groups[message.n_groups++] = &packed->message;
	}
	data = arena_alloc(arena, protobuf_c_message_get_packed_size(&message.base) + 1);
	if (!data)
		return BM_ENOMEM;
	*out = (struct bytes){data,
			      message.n_groups ? protobuf_c_message_pack(&message.base, data) : 0};
	return 0;
}

int traffic_pack(struct traffic *traffic, int64_t now_ms, struct arena *arena, struct bytes *out)
{
	int error;

	pthread_mutex_lock(&traffic->lock);
	error = traffic_pack_source(traffic->sources, now_ms, arena, out);
	pthread_mutex_unlock(&traffic->lock);
	return error;
}

/* A later version may keep more minutes or visits. The newest ones are used. */
static void traffic_read_group(const Biomatch__Node__V1__TrafficGroup *from,
			       struct traffic_group *group)
{
	const size_t minutes = MIN(MIN(from->n_passed, from->n_stopped), TRAFFIC_MINUTES);

	snprintf(group->site, sizeof(group->site), "%s", from->site);
	snprintf(group->class, sizeof(group->class), "%s", from->endpoint_class);
	group->endpoints = from->endpoints;
	for (size_t ago = 0; ago < minutes && from->minute >= (int64_t)ago; ago++) {
		const int64_t number = from->minute - (int64_t)ago;

		group->minutes[number % TRAFFIC_MINUTES] =
			(struct traffic_minute){number, {from->passed[ago], from->stopped[ago]}};
	}
	for (size_t i = from->n_visits - MIN(from->n_visits, TRAFFIC_VISITS); i < from->n_visits;
	     i++) {
		const Biomatch__Node__V1__TrafficVisit *visit = from->visits[i];

		group->tries[group->n++].visit =
			(struct visit){.at_ms = visit->at_ms,
				       .endpoint = visit->endpoint,
				       .person = visit->person,
				       .reason = *visit->reason ? visit->reason : NULL,
				       .is_refused = visit->is_refused,
				       .is_passer_by = visit->is_passer_by};
	}
}

/* The message has more fields than a request may have. It does not nest, so it needs no scan. */
static int traffic_read_source(struct bytes packed, struct traffic_source *out)
{
	const Biomatch__Node__V1__Traffic *from;
	ProtobufCMessage *message;
	const int error = wire_unpack_trusted(&biomatch__node__v1__traffic__descriptor, &out->arena,
					      packed, &message);

	if (error)
		return error;
	from = (const void *)message;
	out->origin = from->origin;
	out->reload_ms = from->reload_ms;
	snprintf(out->reload_policy, sizeof(out->reload_policy), "%s", from->reload_policy);
	for (size_t i = 0; i < MIN(from->n_groups, TRAFFIC_GROUPS); i++) {
		struct traffic_group *group = arena_alloc(&out->arena, sizeof(*group));

		if (!group)
			return BM_ENOMEM;
		traffic_read_group(from->groups[i], group);
		group->next = out->groups;
		out->groups = group;
	}
	return 0;
}

/* Returns the place of a peer's former message, or a new one, or that of the stalest peer. */
static struct traffic_source *traffic_place_peer(struct traffic *traffic, uint64_t origin)
{
	struct traffic_source *stalest = &traffic->sources[1];

	for (size_t i = 1; i < traffic->n_sources; i++) {
		if (traffic->sources[i].origin == origin)
			return &traffic->sources[i];
		if (traffic->sources[i].heard_ms < stalest->heard_ms)
			stalest = &traffic->sources[i];
	}
	if (traffic->n_sources == TRAFFIC_DAEMONS)
		return stalest;
	traffic->sources[traffic->n_sources] = (struct traffic_source){0};
	return &traffic->sources[traffic->n_sources++];
}

int traffic_take(struct traffic *traffic, struct bytes packed, int64_t now_ms)
{
	struct traffic_source peer = {.heard_ms = now_ms};
	int error;

	if (!packed.len)
		return 0;
	arena_init(&peer.arena, TRAFFIC_MEMORY);
	error = traffic_read_source(packed, &peer);
	if (!error && peer.origin != traffic->sources[0].origin) {
		struct traffic_source *place, former;

		pthread_mutex_lock(&traffic->lock);
		place = traffic_place_peer(traffic, peer.origin);
		former = *place;
		*place = peer;
		pthread_mutex_unlock(&traffic->lock);
		peer = former;
	}
	arena_deinit(&peer.arena);
	return error;
}
