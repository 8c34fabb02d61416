/*
 * What `biomatch audit replay` does with a lost audit entry. operations.yaml explains the values.
 *
 * Thread: any.  Errors: none.  Owns: nothing.
 */
#ifndef POLICY_REPLAY_H
#define POLICY_REPLAY_H

#include <stdbool.h>
#include <stddef.h>

#include "operations.gen.h"

enum policy_replay_how {
	POLICY_REPLAY_NOTHING,
	POLICY_REPLAY_REPEATED,
	POLICY_REPLAY_PROTECTIONS,
	POLICY_REPLAY_CASE,
	POLICY_REPLAY_LISTED,
};

struct policy_replay {
	const char *operation; /* as in AuditEntry */
	enum policy_replay_how how;
	enum policy_operation under;
	const char *advice; /* NULL unless it is listed */
};
extern const struct policy_replay policy_replays[];
extern const size_t policy_n_replays;
/* Every outcome that an entry can have, and then NULL. */
extern const char *const policy_outcomes[];

/* Returns NULL for an operation that this version does not know. */
const struct policy_replay *policy_replay_of(const char *operation);
/* Returns whether a write with this outcome was made. An unknown outcome may have been. */
bool policy_replay_is_made(const char *outcome);
bool policy_replay_knows_outcome(const char *outcome);

#endif
