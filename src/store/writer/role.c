/*
 * The role of a daemon in a pair, as a state machine: who changes the galleries, and who may read
 * them (docs/runbook.md#roles).
 */
#include "base/log.h"
#include "group.h"

/*
 * What a role answers to a change and to a read, and how it is reported. A standby's reads also
 * depend on its age.
 */
static const struct role_answer {
	int change, read;
	enum writer_role shown;
} role_answers[] = {
	[WRITER_LEADS] = {0, 0, WRITER_LEADS},
	[WRITER_FOLLOWS] = {BM_EFOLLOWER, 0, WRITER_FOLLOWS},
	[WRITER_SUPERSEDED] = {BM_ESUPERSEDED, BM_ESUPERSEDED, WRITER_SUPERSEDED},
	[WRITER_STARTING] = {BM_EUNSETTLED, BM_EUNSETTLED, WRITER_STARTING},
	[WRITER_PROMOTED] = {BM_EUNSETTLED, 0, WRITER_PROMOTED},
	[WRITER_RESTORED] = {BM_EUNSETTLED, BM_EUNSETTLED, WRITER_STARTING},
	[WRITER_DOUBTED] = {BM_EWENTBACK, BM_EWENTBACK, WRITER_SUPERSEDED},
	[WRITER_WENT_BACK] = {BM_EWENTBACK, BM_EWENTBACK, WRITER_SUPERSEDED},
};

/* The next role depends on whether the configuration names a peer. */
static const struct role_transition {
	enum writer_role from;
	enum writer_event event;
	enum writer_role with_peer, without_peer;
} role_transitions[] = {
	{WRITER_FOLLOWS, WRITER_PROMOTE, WRITER_PROMOTED, WRITER_PROMOTED},
	{WRITER_PROMOTED, WRITER_CONFIRM, WRITER_LEADS, WRITER_LEADS},
	{WRITER_STARTING, WRITER_CONFIRM, WRITER_LEADS, WRITER_LEADS},
	{WRITER_PROMOTED, WRITER_YIELD, WRITER_FOLLOWS, WRITER_SUPERSEDED},
	{WRITER_STARTING, WRITER_YIELD, WRITER_FOLLOWS, WRITER_SUPERSEDED},
	{WRITER_LEADS, WRITER_YIELD, WRITER_FOLLOWS, WRITER_SUPERSEDED},
	{WRITER_PROMOTED, WRITER_FALL_BACK, WRITER_FOLLOWS, WRITER_WENT_BACK},
	{WRITER_STARTING, WRITER_FALL_BACK, WRITER_FOLLOWS, WRITER_WENT_BACK},
	{WRITER_LEADS, WRITER_FALL_BACK, WRITER_FOLLOWS, WRITER_WENT_BACK},
	/* Only a daemon without a configured peer has the following roles. */
	{WRITER_RESTORED, WRITER_CONFIRM, .without_peer = WRITER_DOUBTED},
	{WRITER_RESTORED, WRITER_VOUCH, .without_peer = WRITER_LEADS},
	{WRITER_RESTORED, WRITER_YIELD, .without_peer = WRITER_SUPERSEDED},
	{WRITER_RESTORED, WRITER_FALL_BACK, .without_peer = WRITER_WENT_BACK},
	{WRITER_DOUBTED, WRITER_VOUCH, .without_peer = WRITER_LEADS},
	{WRITER_DOUBTED, WRITER_PROMOTE, .without_peer = WRITER_LEADS},
	{WRITER_DOUBTED, WRITER_YIELD, .without_peer = WRITER_SUPERSEDED},
	{WRITER_DOUBTED, WRITER_FALL_BACK, .without_peer = WRITER_WENT_BACK},
	{WRITER_WENT_BACK, WRITER_PROMOTE, .without_peer = WRITER_LEADS},
	{WRITER_WENT_BACK, WRITER_YIELD, .without_peer = WRITER_SUPERSEDED},
};

enum writer_role role_at_start(const struct writer *writer, struct db_txn *txn)
{
	const enum changes_doubt doubt = changes_origin(txn).doubt;
	const enum changes_role stored = changes_role(txn);

	if (writer->options.follows)
		return stored == CHANGES_PROMOTED ? WRITER_STARTING : WRITER_FOLLOWS;
	if (stored == CHANGES_SUPERSEDED)
		return doubt == CHANGES_WENT_BACK ? WRITER_WENT_BACK : WRITER_SUPERSEDED;
	if (doubt == CHANGES_RESTORED_PAIRED)
		return WRITER_RESTORED;
	return doubt == CHANGES_RESTORED_ALONE || changes_had_peer(txn) ? WRITER_STARTING
									: WRITER_LEADS;
}

static const struct role_answer *role_now(const struct writer *writer)
{
	return &role_answers[atomic_load(&writer->role)];
}

static enum writer_role role_next(const struct writer *writer, enum writer_role from,
				  enum writer_event event)
{
	for (size_t i = 0; i < sizeof(role_transitions) / sizeof(role_transitions[0]); i++) {
		const struct role_transition *row = &role_transitions[i];

		if (row->from == from && row->event == event)
			return writer->options.follows ? row->with_peer : row->without_peer;
	}
	return from;
}

void writer_change_role(struct writer *writer, enum writer_event event)
{
	static const char *const names[] = {WRITER_ROLES};
	enum writer_role from, to;

	pthread_mutex_lock(&writer->lock);
	from = (enum writer_role)atomic_load(&writer->role);
	to = role_next(writer, from, event);
	/* A leader that becomes a standby has yet to learn what it has missed. */
	if (to != from && to == WRITER_FOLLOWS)
		contact_void(writer);
	atomic_store(&writer->role, (int)to);
	if (to != from && from == WRITER_FOLLOWS)
		contact_void(writer);
	pthread_mutex_unlock(&writer->lock);
	if (role_answers[to].shown != role_answers[from].shown)
		log_notice("role_changed", "role=%s", names[role_answers[to].shown]);
}

enum writer_role writer_role(const struct writer *writer)
{
	return role_now(writer)->shown;
}

bool writer_claims_lead(const struct writer *writer)
{
	int error = writer_may_change(writer);

	return !error || error == BM_EUNSETTLED;
}

bool writer_is_unsettled(const struct writer *writer)
{
	return writer_may_change(writer) == BM_EUNSETTLED;
}

int writer_may_change(const struct writer *writer)
{
	return role_now(writer)->change;
}

int role_may_read(const struct writer *writer)
{
	const struct role_answer *role = role_now(writer);

	if (role->shown != WRITER_FOLLOWS)
		return role->read;
	return contact_allows_reads(writer) ? 0 : BM_ESTALE;
}
