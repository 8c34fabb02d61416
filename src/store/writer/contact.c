#include <sys/param.h>

#include "base/steady.h"
#include "log_thread.h"

/* After a crash, the stored contact is older than the real one by this time at most. */
#define CONTACT_SAVE_NS (5 * CLOCK_NS_PER_SEC)
/* A log or a leader is heard every second. */
#define CONTACT_SILENT_MS 3000
/* A clock may be corrected by this much during a restart. */
#define CONTACT_CLOCK_SLACK_MS 60000
/* Greater ages are all alike, and this one fits in nanoseconds. */
#define CONTACT_OLDEST_MS (3650 * CLOCK_DAY_MS)

static struct contact *contact_lock(const struct writer *writer)
{
	struct contact *contact = (struct contact *)(uintptr_t)&writer->contact;

	pthread_mutex_lock(&contact->lock);
	return contact;
}

static int64_t contact_age_ms(const struct contact *contact)
{
	return (clock_monotonic_ns() - contact->at_ns) / CLOCK_NS_PER_MS;
}

/* If the clock went back, the length of the stop is unknown. An administrator must then extend. */
static void contact_continue(struct contact *contact, const struct changes_contact *stored)
{
	/* The steady time has stood still, so only the machine's clock can tell. */
	const int64_t now_ms = steady_read().leap_ms < 0 ? clock_earliest_ms() : clock_latest_ms();
	const int64_t stopped_ms = now_ms - stored->written_ms;
	int64_t age_ms = stored->age_ms + MAX(stopped_ms, 0);

	if (stopped_ms < -CONTACT_CLOCK_SLACK_MS)
		age_ms = MAX(age_ms, contact->max_age_ms + INT64_C(1));
	else
		contact->extended_ms = (uint32_t)stored->extended_ms;
	contact->at_ns = clock_monotonic_ns() - MIN(age_ms, CONTACT_OLDEST_MS) * CLOCK_NS_PER_MS;
	contact->state = CONTACT_RECALLED;
}

uint64_t contact_recall(struct writer *writer, uint32_t max_age_ms)
{
	struct changes_contact stored = {0};
	struct contact *contact;
	bool is_stored = false;
	struct db_txn txn;

	if (!db_begin_read(writer->db, &txn)) {
		is_stored = changes_contact(&txn, &stored);
		db_abort(&txn);
	}
	contact = contact_lock(writer);
	contact->max_age_ms = max_age_ms;
	if (is_stored)
		contact_continue(contact, &stored);
	pthread_mutex_unlock(&contact->lock);
	return stored.shipped;
}

bool contact_is_recalled(const struct writer *writer)
{
	struct contact *contact = contact_lock(writer);
	const bool is_recalled = contact->state == CONTACT_RECALLED;

	pthread_mutex_unlock(&contact->lock);
	return is_recalled;
}

bool contact_allows_reads(const struct writer *writer)
{
	struct contact *contact = contact_lock(writer);
	const bool counts = contact->state == CONTACT_MADE ||
			    (contact->state == CONTACT_RECALLED && contact->is_lost);
	const bool is_recent =
		contact_age_ms(contact) <= MAX(contact->max_age_ms, contact->extended_ms);

	pthread_mutex_unlock(&contact->lock);
	return counts && is_recent;
}

int64_t writer_reads_left_ms(const struct writer *writer)
{
	struct contact *contact = contact_lock(writer);
	const int64_t left_ms =
		MAX(contact->max_age_ms, contact->extended_ms) - contact_age_ms(contact);

	pthread_mutex_unlock(&contact->lock);
	return MAX(left_ms, 0);
}

static bool contact_is_cut_off(const struct contact *contact)
{
	return contact->state != CONTACT_MADE || contact->is_lost ||
	       contact_age_ms(contact) > MIN(CONTACT_SILENT_MS, contact->max_age_ms);
}

struct writer_contact writer_contact(const struct writer *writer)
{
	struct writer_contact out = {0};
	struct contact *contact;

	if (!writer->sharing && atomic_load(&writer->role) != WRITER_FOLLOWS)
		return out;
	contact = contact_lock(writer);
	out.is_cut_off = contact_is_cut_off(contact);
	out.is_known = contact->state != CONTACT_NONE;
	out.at_ns = contact->at_ns;
	out.age_ms = contact_age_ms(contact);
	out.max_age_ms = contact->max_age_ms;
	pthread_mutex_unlock(&contact->lock);
	return out;
}

int64_t writer_age_ms(const struct writer *writer)
{
	struct contact *contact = contact_lock(writer);
	const int64_t age_ms = contact->state == CONTACT_MADE ? contact_age_ms(contact) : -1;

	pthread_mutex_unlock(&contact->lock);
	return age_ms;
}

/* If the writer's thread misses this signal, it looks again within a second. */
static void contact_save_soon(struct writer *writer)
{
	writer->contact.due_ns = 0;
	pthread_cond_signal(&writer->work);
}

void contact_make(struct writer *writer, int64_t at_ns)
{
	struct contact *contact = contact_lock(writer);

	if (contact_is_cut_off(contact))
		contact_save_soon(writer);
	contact->at_ns = at_ns;
	contact->state = CONTACT_MADE;
	contact->is_lost = false;
	contact->extended_ms = 0;
	pthread_mutex_unlock(&contact->lock);
}

void writer_set_fresh(struct writer *writer)
{
	contact_make(writer, clock_monotonic_ns());
}

void writer_set_lost(struct writer *writer)
{
	struct contact *contact = contact_lock(writer);

	if (!contact->is_lost && contact->state != CONTACT_NONE)
		contact_save_soon(writer);
	contact->is_lost = true;
	pthread_mutex_unlock(&contact->lock);
}

void contact_void(struct writer *writer)
{
	struct contact *contact = contact_lock(writer);

	if (contact->state != CONTACT_NONE)
		contact_save_soon(writer);
	contact->state = CONTACT_NONE;
	pthread_mutex_unlock(&contact->lock);
}

void writer_set_max_age(struct writer *writer, uint32_t max_age_ms)
{
	struct contact *contact = contact_lock(writer);

	contact->max_age_ms = max_age_ms;
	pthread_mutex_unlock(&contact->lock);
}

static void contact_store(const struct writer *writer, struct db_txn *txn, int64_t at_ns,
			  uint32_t extended_ms)
{
	struct changes_contact stored = {
		.written_ms = clock_wall_ms(),
		.age_ms = (clock_monotonic_ns() - at_ns) / CLOCK_NS_PER_MS,
		.extended_ms = extended_ms,
		.shipped = writer->sharing ? atomic_load(&writer->sharing->audit_sequence) : 0};

	changes_set_contact(txn, &stored);
}

void writer_store_extension(const struct writer *writer, struct db_txn *txn,
			    const struct writer_contact *outage, uint32_t max_age_ms)
{
	contact_store(writer, txn, outage->at_ns, max_age_ms);
}

void writer_extend(struct writer *writer, const struct writer_contact *outage, uint32_t max_age_ms)
{
	struct contact *contact = contact_lock(writer);

	if (contact->at_ns == outage->at_ns)
		contact->extended_ms = max_age_ms;
	pthread_mutex_unlock(&contact->lock);
}

int64_t contact_due_ns(const struct writer *writer)
{
	struct contact *contact = contact_lock(writer);
	const int64_t due_ns = contact->due_ns;

	pthread_mutex_unlock(&contact->lock);
	return due_ns;
}

void contact_save(struct writer *writer, struct db_txn *txn)
{
	struct contact *contact = contact_lock(writer);
	const bool is_known = contact->state != CONTACT_NONE;
	const uint32_t extended_ms = contact->extended_ms;
	const int64_t at_ns = contact->at_ns;

	contact->due_ns = is_known || !txn ? clock_monotonic_ns() + CONTACT_SAVE_NS : CLOCK_FOREVER;
	pthread_mutex_unlock(&contact->lock);
	if (txn && is_known)
		contact_store(writer, txn, at_ns, extended_ms);
	else if (txn)
		changes_set_contact(txn, NULL);
}
