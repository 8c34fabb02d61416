/*
 * The role of a daemon in a pair, as a state machine: who changes the galleries, and who may read
 * them (docs/standby.md#roles).
 */
#include "base/clock.h"
#include "base/log.h"
#include "group.h"

/* What a role answers to a change and to a read. A standby's reads also depend on its age. */
static const struct {
	int change, read;
} role_answers[] = {
	[WRITER_LEADS] = {0, 0},
	[WRITER_FOLLOWS] = {BM_EFOLLOWER, 0},
	[WRITER_SUPERSEDED] = {BM_ESUPERSEDED, BM_ESUPERSEDED},
	[WRITER_STARTING] = {BM_EUNSETTLED, BM_EUNSETTLED},
	[WRITER_PROMOTED] = {BM_EUNSETTLED, 0},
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
};

enum writer_role role_at_start(const struct writer *writer, struct db_txn *txn)
{
	enum changes_role stored = changes_role(txn);

	if (writer->options.follows)
		return stored == CHANGES_PROMOTED ? WRITER_STARTING : WRITER_FOLLOWS;
	if (stored == CHANGES_SUPERSEDED)
		return WRITER_SUPERSEDED;
	return changes_standing(txn).was_followed ? WRITER_STARTING : WRITER_LEADS;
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
	from = writer_role(writer);
	to = role_next(writer, from, event);
	/* A leader that becomes a standby has yet to learn what it has missed. */
	if (to != from && to == WRITER_FOLLOWS)
		atomic_store(&writer->fresh_ns, 0);
	atomic_store(&writer->role, (int)to);
	pthread_mutex_unlock(&writer->lock);
	if (to != from)
		log_notice("role_changed", "role=%s", names[to]);
}

enum writer_role writer_role(const struct writer *writer)
{
	return (enum writer_role)atomic_load(&writer->role);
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
	return role_answers[writer_role(writer)].change;
}

int role_may_read(const struct writer *writer)
{
	enum writer_role role = writer_role(writer);
	int64_t age_ms;

	if (role != WRITER_FOLLOWS)
		return role_answers[role].read;
	age_ms = writer_age_ms(writer);
	return age_ms < 0 || age_ms > writer->options.max_age_ms ? BM_ESTALE : 0;
}

void writer_set_fresh(struct writer *writer)
{
	atomic_store(&writer->fresh_ns, clock_monotonic_ns());
}

int64_t writer_age_ms(const struct writer *writer)
{
	int64_t fresh_ns = atomic_load(&writer->fresh_ns);

	return fresh_ns ? (clock_monotonic_ns() - fresh_ns) / CLOCK_NS_PER_MS : -1;
}
