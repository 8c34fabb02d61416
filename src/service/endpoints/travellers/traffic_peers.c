/* The form in which daemons send each other their travellers. */
#include <stdio.h>
#include <sys/param.h>

#include "base/memstream.h"
#include "biomatch/node/v1/node_service.pb-c.h"
#include "net/wire/wire.h"
#include "traffic_state.h"

/* The reason of stopped travellers in the minutes that come without results. */
#define TRAFFIC_NO_REASON "UNKNOWN"

/* A group's message, with all that it points to but its results. */
struct traffic_packed {
	Biomatch__Node__V1__TrafficGroup message;
	uint32_t passed[TRAFFIC_MINUTES], stopped[TRAFFIC_MINUTES];
	Biomatch__Node__V1__TrafficVisit visits[TRAFFIC_VISITS], *list[TRAFFIC_VISITS];
};

/* Rounds a leap to whole minutes. */
static int64_t traffic_leap_minutes(int64_t leap_ms)
{
	return (leap_ms + (leap_ms < 0 ? -TRAFFIC_MINUTE_MS : TRAFFIC_MINUTE_MS) / 2) /
	       TRAFFIC_MINUTE_MS;
}

static void traffic_pack_visit(const struct visit *visit, int64_t leap_ms,
			       Biomatch__Node__V1__TrafficVisit *out)
{
	biomatch__node__v1__traffic_visit__init(out);
	out->at_ms = visit->at_ms + leap_ms;
	out->endpoint = visit->endpoint;
	out->person = visit->person;
	out->reason = (char *)(uintptr_t)(visit->reason ?: "");
	out->is_refused = visit->is_refused;
	out->is_passer_by = visit->is_passer_by;
}

/* Returns the newest minute in which the group has had a traveller, or 0 if that is long ago. */
static int64_t traffic_newest_minute(const struct traffic_group *group, int64_t now_ms)
{
	int64_t newest = 0;

	for (size_t i = 0; i < group->hour.n; i++) {
		const struct traffic_cell *cell = &group->hour.list[i];

		if (cell->travellers &&
		    traffic_is_within(cell->minute * TRAFFIC_MINUTE_MS, now_ms, TRAFFIC_HOUR_MS))
			newest = MAX(newest, cell->minute);
	}
	return newest;
}

static int traffic_pack_cells(const struct traffic_cells *cells, int64_t minute,
			      struct arena *arena, Biomatch__Node__V1__TrafficGroup *out)
{
	Biomatch__Node__V1__TrafficResult *results =
		arena_alloc(arena, cells->n * sizeof(*results));

	out->results = arena_alloc(arena, cells->n * sizeof(*out->results));
	if (!results || !out->results)
		return BM_ENOMEM;
	for (const struct traffic_cell *cell = cells->list; cell < cells->list + cells->n; cell++) {
		const int64_t ago = minute - cell->minute;
		uint32_t *sums = traveller_is_through(cell->result) ? out->passed : out->stopped;

		if (ago < 0 || ago >= TRAFFIC_MINUTES || !cell->travellers)
			continue;
		sums[ago] += (uint32_t)cell->travellers;
		out->n_passed = out->n_stopped = MAX(out->n_passed, (size_t)ago + 1);
		if (ago > TRAFFIC_RECENT)
			continue;
		biomatch__node__v1__traffic_result__init(results);
		results->ago = (uint32_t)ago;
		results->result = (char *)(uintptr_t)cell->result;
		results->travellers = (uint32_t)cell->travellers;
		out->results[out->n_results++] = results++;
	}
	return 0;
}

static int traffic_write_message(const ProtobufCMessage *message, struct arena *scratch, FILE *out)
{
	uint8_t *data = arena_alloc(scratch, protobuf_c_message_get_packed_size(message) + 1);
	const size_t len = data ? protobuf_c_message_pack(message, data) : 0;

	return data && fwrite(data, 1, len, out) == len ? 0 : BM_ENOMEM;
}

/* The message stays the same while nobody comes, so that a cluster need not post it again. */
static int traffic_write_group(struct traffic_group *group, int64_t minute, int64_t leap_ms,
			       struct arena *scratch, FILE *out)
{
	Biomatch__Node__V1__Traffic part = BIOMATCH__NODE__V1__TRAFFIC__INIT;
	struct traffic_packed packed = {.message = BIOMATCH__NODE__V1__TRAFFIC_GROUP__INIT};
	Biomatch__Node__V1__TrafficGroup *message = &packed.message;

	message->site = group->site;
	message->endpoint_class = group->class;
	message->endpoints = group->endpoints;
	message->minute = minute + traffic_leap_minutes(leap_ms);
	message->passed = packed.passed;
	message->stopped = packed.stopped;
	message->visits = packed.list;
	message->n_visits = group->n;
	for (size_t i = 0; i < group->n; i++)
		traffic_pack_visit(&group->tries[i].visit, leap_ms,
				   packed.list[i] = &packed.visits[i]);
	part.groups = &message;
	part.n_groups = 1;
	return traffic_pack_cells(&group->hour, minute, scratch, message)
		       ?: traffic_write_message(&part.base, scratch, out);
}

static int traffic_write_head(struct traffic_source *own, int64_t leap_ms, struct arena *scratch,
			      FILE *out)
{
	Biomatch__Node__V1__Traffic message = BIOMATCH__NODE__V1__TRAFFIC__INIT;
	Biomatch__Node__V1__TrafficReload earlier[TRAFFIC_RELOADS], *list[TRAFFIC_RELOADS];

	message.origin = own->origin;
	message.reload_ms = own->reloads[0].at_ms ? own->reloads[0].at_ms + leap_ms : 0;
	message.reload_policy = own->reloads[0].policy;
	message.earlier_reloads = list;
	for (size_t i = 1; i < TRAFFIC_RELOADS && own->reloads[i].at_ms; i++) {
		biomatch__node__v1__traffic_reload__init(&earlier[i]);
		earlier[i].at_ms = own->reloads[i].at_ms + leap_ms;
		earlier[i].policy = own->reloads[i].policy;
		list[message.n_earlier_reloads++] = &earlier[i];
	}
	return traffic_write_message(&message.base, scratch, out);
}

/* Messages that follow each other are read as one. So only one group is in memory at a time. */
static int traffic_pack_source(struct traffic_source *own, int64_t now_ms, int64_t leap_ms,
			       struct arena *arena, struct bytes *out)
{
	struct arena scratch = {0};
	char *text = NULL;
	size_t len = 0, n = 0;
	FILE *stream = memstream_open(&text, &len);
	int error = 0;

	if (!stream)
		return BM_ENOMEM;
	for (size_t i = 0; i < own->n_groups && !error; i++) {
		const int64_t minute = traffic_newest_minute(own->groups[i], now_ms);

		if (!minute)
			continue;
		error = traffic_write_group(own->groups[i], minute, leap_ms, &scratch, stream);
		arena_reset(&scratch);
		n++;
	}
	if (n && !error)
		error = traffic_write_head(own, leap_ms, &scratch, stream);
	arena_deinit(&scratch);
	if (fclose(stream))
		return BM_ENOMEM;
	*out = (struct bytes){(const uint8_t *)arena_strndup(arena, text ?: "", len), len};
	free(text);
	return error ?: (out->data ? 0 : BM_ENOMEM);
}

int traffic_pack(struct traffic *traffic, int64_t now_ms, struct arena *arena, struct bytes *out)
{
	int error;

	pthread_mutex_lock(&traffic->lock);
	error = traffic_pack_source(traffic->sources, now_ms, traffic->leap_ms, arena, out);
	pthread_mutex_unlock(&traffic->lock);
	return error;
}

/* Only the newest minutes come with results. */
static int traffic_read_cells(const Biomatch__Node__V1__TrafficGroup *from,
			      struct traffic_cells *cells)
{
	const size_t minutes = MIN(MIN(from->n_passed, from->n_stopped), TRAFFIC_MINUTES);
	int error = 0;

	if (from->minute < TRAFFIC_MINUTES || from->minute > INT32_MAX)
		return 0;
	for (size_t i = 0; i < from->n_results && !error; i++) {
		const Biomatch__Node__V1__TrafficResult *one = from->results[i];

		if (one->ago <= TRAFFIC_RECENT)
			error = traffic_add_cell(cells, from->minute - one->ago, one->result,
						 one->travellers);
	}
	for (size_t ago = TRAFFIC_RECENT + 1; ago < minutes && !error; ago++) {
		const int64_t minute = from->minute - (int64_t)ago;

		error = traffic_add_cell(cells, minute, TRAVELLER_FIRST_TRY, from->passed[ago])
				?: traffic_add_cell(cells, minute, TRAFFIC_NO_REASON,
						    from->stopped[ago]);
	}
	return error;
}

/* A later version may keep more minutes or visits. The newest ones are used. */
static int traffic_read_group(const Biomatch__Node__V1__TrafficGroup *from,
			      struct traffic_source *source)
{
	struct traffic_group *group = traffic_get_group(source, from->site, from->endpoint_class);

	if (!group)
		return BM_ENOMEM;
	group->endpoints = from->endpoints;
	group->n = 0;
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
	return traffic_read_cells(from, &group->hour);
}

static struct traffic_reload traffic_read_reload(int64_t at_ms, const char *policy)
{
	struct traffic_reload reload = {.at_ms = at_ms};

	snprintf(reload.policy, sizeof(reload.policy), "%s", policy);
	return reload;
}

/* The message has more fields than a request may have. It does not nest, so it needs no scan. */
static int traffic_read_source(struct bytes packed, struct traffic_source *out)
{
	const Biomatch__Node__V1__Traffic *from;
	ProtobufCMessage *message;
	int error = wire_unpack_trusted(&biomatch__node__v1__traffic__descriptor, &out->arena,
					packed, &message);

	if (error)
		return error;
	from = (const void *)message;
	out->origin = from->origin;
	out->reloads[0] = traffic_read_reload(from->reload_ms, from->reload_policy);
	for (size_t i = 0; i < MIN(from->n_earlier_reloads, TRAFFIC_RELOADS - 1); i++)
		out->reloads[i + 1] = traffic_read_reload(from->earlier_reloads[i]->at_ms,
							  from->earlier_reloads[i]->policy);
	for (size_t i = 0; i < from->n_groups && !error; i++)
		error = traffic_read_group(from->groups[i], out);
	return error;
}

/* A time of 0 stays 0. The sum may wrap, because a peer can send any number. */
static void traffic_shift(int64_t *at_ms, int64_t by_ms)
{
	*at_ms = *at_ms ? (int64_t)((uint64_t)*at_ms + (uint64_t)by_ms) : 0;
}

/* Turns a peer's times into this daemon's steady ones. */
static void traffic_steady_source(struct traffic_source *peer, int64_t leap_ms)
{
	for (size_t i = 0; i < TRAFFIC_RELOADS; i++)
		traffic_shift(&peer->reloads[i].at_ms, -leap_ms);
	for (size_t g = 0; g < peer->n_groups; g++) {
		struct traffic_group *group = peer->groups[g];

		for (size_t i = 0; i < group->n; i++)
			traffic_shift(&group->tries[i].visit.at_ms, -leap_ms);
		for (size_t i = 0; i < group->hour.n; i++)
			group->hour.list[i].minute -= traffic_leap_minutes(leap_ms);
	}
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
	error = traffic_read_source(packed, &peer);
	if (!error && peer.origin != traffic->sources[0].origin) {
		struct traffic_source *place, former;

		traffic_steady_source(&peer, traffic->leap_ms);
		pthread_mutex_lock(&traffic->lock);
		for (size_t i = 0; i < peer.n_groups && !error; i++) {
			if (!traffic_get_group(traffic->sources, peer.groups[i]->site,
					       peer.groups[i]->class))
				error = BM_ENOMEM;
		}
		place = traffic_place_peer(traffic, peer.origin);
		former = *place;
		*place = peer;
		pthread_mutex_unlock(&traffic->lock);
		peer = former;
	}
	traffic_deinit_source(&peer);
	return error;
}
