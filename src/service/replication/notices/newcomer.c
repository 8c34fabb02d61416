/* Compares the store keys of a machine that wants to join with those that the nodes report. */
#include <sys/param.h>

#include "roster.h"
#include "service/joining.h"

static struct roster_state newcomer_latest_state(const struct sharedlog_members *members)
{
	struct roster_state latest = {0};

	for (size_t i = 0; i < members->n; i++) {
		const struct bytes notice = members->list[i].notice;
		struct roster_state state = {0};

		if (notice.len && !members->list[i].node.is_retired)
			memcpy(&state, notice.data, MIN(notice.len, sizeof(state)));
		if (state.at_us > latest.at_us)
			latest = state;
	}
	return latest;
}

static bool newcomer_lacks_key(const struct keys *keys, struct roster_state state)
{
	static const uint8_t none[sizeof(state.keys[0])];

	for (unsigned i = 0; i < KEYS_GENERATIONS; i++) {
		uint8_t own[sizeof(none)] = {0};

		if (i < keys_generations(keys))
			keys_fingerprint(keys, i, own);
		if (memcmp(state.keys[i], none, sizeof(none)) != 0 &&
		    memcmp(state.keys[i], own, sizeof(own)) != 0)
			return true;
	}
	return false;
}

int service_check_store_keys(struct sharedlog *log, const struct keys *keys, int64_t deadline_ns)
{
	struct sharedlog_members members;
	struct arena arena = {0};
	int error = sharedlog_members(log, ROSTER_NOTICE, deadline_ns, &arena, &members);

	if (!error && newcomer_lacks_key(keys, newcomer_latest_state(&members)))
		error = BM_EKEY;
	arena_deinit(&arena);
	return error;
}
