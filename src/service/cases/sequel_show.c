/* Shows a case as it will be once its notes are stored. */
#include "sequel.h"

#include "service/core/backlog.h"

/*
 * Returns whether the case stays open after a pass, since the pass may be a successful attack. A
 * case that was never queued holds at most a narrow miss of liveness, which is no suspicion.
 */
static bool sequel_is_suspected(const Biomatch__V1__Case *message)
{
	if (message->retrying)
		return case_is_contested(message);
	for (size_t i = 0; i < message->n_captures; i++) {
		if (message->captures[i]->reason == CASE_REASON(ATTEMPTS_EXCEEDED))
			return true;
	}
	return case_reason_row(message->reason).gravity == CASE_ATTACK ||
	       message->reason == CASE_REASON(ATTEMPTS_EXCEEDED) || case_is_contested(message);
}

static int sequel_apply(const struct sequel *note, struct arena *arena, Biomatch__V1__Case *message)
{
	if (message->closed_at || case_latest_ms(message) > note->ms)
		return 0;
	message->overtaken |= !strcmp(message->endpoint, note->endpoint);
	if (!note->has_passed || message->passed_at || message->decided_at)
		return 0;
	message->passed_at = arena_alloc(arena, sizeof(*message->passed_at));
	message->passed_endpoint = arena_strndup(arena, note->endpoint, strlen(note->endpoint));
	if (!message->passed_at || !message->passed_endpoint)
		return BM_ENOMEM;
	google__protobuf__timestamp__init(message->passed_at);
	wire_set_time(message->passed_at, note->ms);
	message->revision++;
	if (!sequel_is_suspected(message))
		message->closed_at = message->passed_at;
	return 0;
}

struct sequel_reader {
	struct arena *arena;
	Biomatch__V1__Case *message;
};

/* Returns true if memory is out. */
static bool sequel_show_one(const void *ctx, const void *one)
{
	const struct sequel_reader *reader = ctx;
	const struct sequel *note = one;

	return !strcmp(note->case_id, reader->message->case_id) &&
	       sequel_apply(note, reader->arena, reader->message);
}

int sequel_show(const struct service *service, struct arena *arena, Biomatch__V1__Case *message)
{
	const struct sequel_reader reader = {arena, message};

	return backlog_has(service->closing, sequel_show_one, &reader) ? BM_ENOMEM : 0;
}
