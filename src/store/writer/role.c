/* Which daemon changes the galleries where one follows another, and who may read them. */
#include "base/clock.h"
#include "base/log.h"
#include "group.h"

enum writer_role writer_role(const struct writer *writer)
{
	return (enum writer_role)atomic_load(&writer->role);
}

enum writer_role writer_role_in(const struct writer *writer, struct db_txn *txn)
{
	enum changes_role stored = changes_role(txn);

	if (writer->options.follows)
		return stored == CHANGES_PROMOTED ? WRITER_LEADS : WRITER_FOLLOWS;
	return stored == CHANGES_SUPERSEDED ? WRITER_SUPERSEDED : WRITER_LEADS;
}

int role_may_change(enum writer_role role)
{
	return role == WRITER_FOLLOWS      ? BM_EFOLLOWER
	       : role == WRITER_SUPERSEDED ? BM_ESUPERSEDED
					   : 0;
}

int writer_may_change(const struct writer *writer)
{
	return role_may_change(writer_role(writer));
}

int role_may_read(const struct writer *writer)
{
	switch (writer_role(writer)) {
	case WRITER_SUPERSEDED:
		return BM_ESUPERSEDED;
	case WRITER_FOLLOWS:
		return !atomic_load(&writer->fresh_ns) ||
				       writer_age_ms(writer) > writer->options.max_age_ms
			       ? BM_ESTALE
			       : 0;
	default:
		return 0;
	}
}

void writer_set_fresh(struct writer *writer)
{
	atomic_store(&writer->fresh_ns, clock_monotonic_ns());
}

int64_t writer_age_ms(const struct writer *writer)
{
	/* One that was never in step is as old as the machine's time is long. */
	return writer_role(writer) == WRITER_FOLLOWS
		       ? (clock_monotonic_ns() - atomic_load(&writer->fresh_ns)) / CLOCK_NS_PER_MS
		       : 0;
}

void role_note(struct writer *writer, enum writer_role role)
{
	static const char *const names[] = {WRITER_ROLES};

	if ((int)role != atomic_exchange(&writer->role, (int)role))
		log_notice("role_changed", "role=%s", names[role]);
}
