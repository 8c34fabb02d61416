#include "fork.h"

#include "base/clock.h"
#include "net/wire/wire.h"

#define FORK_KEY "audit-restore"
#define NODE_KEY "audit-node"
#define DUE_KEY  "replay-due"

struct fork_node {
	uint64_t checksum;
	char name[AUDIT_NODE_LEN - 1];
};

bool audit_get_node(struct db_txn *txn, char out[AUDIT_NODE_LEN])
{
	struct bytes noted;

	if (!db_get(txn, DB_META, bytes_of_text(NODE_KEY), &noted) ||
	    db_record_check(noted, sizeof(struct fork_node)))
		return false;
	memcpy(out, noted.data + offsetof(struct fork_node, name), AUDIT_NODE_LEN - 1);
	out[AUDIT_NODE_LEN - 1] = '\0';
	return true;
}

void audit_set_node(struct db_txn *txn, const char *node)
{
	struct fork_node record = {0};
	char noted[AUDIT_NODE_LEN];

	if (audit_get_node(txn, noted) && !strcmp(noted, node))
		return;
	memcpy(record.name, node, strnlen(node, sizeof(record.name)));
	db_put_record(txn, DB_META, bytes_of_text(NODE_KEY), &record, sizeof(record));
}

int audit_last_time(struct db_txn *txn, int64_t *out)
{
	struct audit_facts facts;
	struct bytes packed;
	uint64_t first, last = 0;
	const int error = audit_range(txn, &first, &last);

	for (*out = 0; !error && !*out && audit_get(txn, last, &packed); last--)
		*out = audit_read_facts(packed, &facts) ? 0 : facts.time_ms;
	return error ? error : txn->error;
}

void audit_fork_note(struct db_txn *txn, struct audit_fork *fork)
{
	db_put_record(txn, DB_META, bytes_of_text(FORK_KEY), fork, sizeof(*fork));
}

bool audit_fork_is_noted(struct db_txn *txn)
{
	return db_get(txn, DB_META, bytes_of_text(FORK_KEY), NULL);
}

void audit_fork_forget(struct db_txn *txn)
{
	db_delete(txn, DB_META, bytes_of_text(FORK_KEY));
}

struct audit_replay_due audit_replay_due(struct db_txn *txn)
{
	struct audit_replay_due due = {0};
	struct bytes noted;

	if (!db_get(txn, DB_META, bytes_of_text(DUE_KEY), &noted))
		return due;
	if (db_record_check(noted, sizeof(due)))
		due.pending = AUDIT_UNREADABLE;
	else
		memcpy(&due, noted.data, sizeof(due));
	return due;
}

void audit_set_replay_due(struct db_txn *txn, struct audit_replay_due due)
{
	const struct audit_replay_due stored = audit_replay_due(txn);

	due.checksum = stored.checksum;
	if (memcmp(&due, &stored, sizeof(due)) != 0)
		db_put_record(txn, DB_META, bytes_of_text(DUE_KEY), &due, sizeof(due));
}

struct audit_replay_due audit_decide_replay(struct audit_replay_due due, bool is_awaited)
{
	return (struct audit_replay_due){.round = due.round + (due.round % 2 != is_awaited),
					 .since_ms = is_awaited ? due.since_ms : 0};
}

void audit_note_loss(struct db_txn *txn, int64_t since_ms, bool may_catch_up)
{
	struct audit_replay_due due = audit_replay_due(txn);

	/* The backup may be of a store that still awaited the replay of an earlier loss. */
	if (!audit_awaits_replay(due, true))
		due.since_ms = since_ms;
	due.pending = AUDIT_MAY_CATCH_UP;
	audit_set_replay_due(txn, may_catch_up ? due : audit_decide_replay(due, true));
}

struct audit_replay_due audit_add_promotion(struct audit_replay_due due, int64_t since_ms)
{
	if (audit_awaits_replay(due, false))
		return due;
	/* A damaged record may have had an earlier time. */
	due.since_ms = due.pending == AUDIT_UNREADABLE ? 0 : since_ms;
	due.pending = AUDIT_PROMOTED;
	return due;
}

static Google__Protobuf__Timestamp *fork_time(int64_t ms, Google__Protobuf__Timestamp *room)
{
	google__protobuf__timestamp__init(room);
	wire_set_time(room, ms);
	return ms ? room : NULL;
}

int audit_fork_enter(struct db_txn *txn)
{
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	struct audit_fork fork = {.now_ms = clock_wall_ms()};
	Google__Protobuf__Timestamp times[3];
	struct audit_receipt receipt;
	char *rebuilt = (char *)(uintptr_t) "NODE_REBUILT";
	struct bytes noted;
	int error = 0;

	if (!db_get(txn, DB_META, bytes_of_text(FORK_KEY), &noted))
		return txn->error;
	/* A damaged note still says that there was a restore. */
	if (!db_record_check(noted, sizeof(fork)))
		memcpy(&fork, noted.data, sizeof(fork));
	audit_fork_forget(txn);
	if (fork.returned_to_ms == AUDIT_FORK_REBUILT) {
		error = audit_last_time(txn, &fork.returned_to_ms);
		entry.reasons = &rebuilt;
		entry.n_reasons = 1;
	}
	entry.operation = (char *)(uintptr_t)AUDIT_RESTORE;
	entry.outcome = (char *)(uintptr_t) "DONE";
	entry.time = fork_time(fork.now_ms, &times[0]);
	entry.returned_to = fork_time(fork.returned_to_ms, &times[1]);
	entry.last_change = fork_time(fork.last_change_ms, &times[2]);
	return error ?: audit_append(txn, &entry, &receipt);
}
