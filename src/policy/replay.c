#include "replay.h"

#include <stdlib.h>
#include <string.h>

#define UNMADE                                                                                     \
	"REFER", "DUPLICATE", "NOT_STORED", "REHEARSED", "DRY_RUN", "DENIED", "REFUSED", "FAILED"

const char *const policy_outcomes[] = {
	"LOST",      "MATCH",    "NO_MATCH",    "CREATED", "SAME",         "DIFFERENT",
	"UNDECIDED", "ENROL",    "TURNED_AWAY", "ATTACK",  "NEW_DOCUMENT", "FILE_WRONG",
	"ACTIVE",    "INACTIVE", "DONE",        "NEAREST", UNMADE,         NULL};

static int policy_replay_compare(const void *operation, const void *row)
{
	return strcmp(operation, ((const struct policy_replay *)row)->operation);
}

const struct policy_replay *policy_replay_of(const char *operation)
{
	return bsearch(operation, policy_replays, policy_n_replays, sizeof(*policy_replays),
		       policy_replay_compare);
}

static bool policy_replay_lists(const char *const *list, const char *outcome)
{
	while (*list && strcmp(*list, outcome) != 0)
		list++;
	return *list;
}

bool policy_replay_is_made(const char *outcome)
{
	static const char *const unmade[] = {UNMADE, NULL};

	return !policy_replay_lists(unmade, outcome);
}

bool policy_replay_knows_outcome(const char *outcome)
{
	return policy_replay_lists(policy_outcomes, outcome);
}
