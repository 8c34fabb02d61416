/* Keeps the items in step with the notes, and reads both together. */
#include <stdio.h>
#include <sys/param.h>

#include "base/crls.h"
#include "machines.h"

/* The time of the last connection is stored again after this long. */
#define MACHINES_SEEN_STEP_S (14 * CLOCK_DAY_S)
#define MACHINES_LEAST_AGE_S (30 * CLOCK_DAY_S)
#define MACHINES_HOUR_MS     (CLOCK_DAY_MS / 24)
/* A revocation counts whatever its date is. */
#define MACHINES_ANY_DATE_MS (100000 * CLOCK_DAY_MS)

static const char *machines_name(const char *id, char out[ITEM_NAME_LEN])
{
	snprintf(out, ITEM_NAME_LEN, MACHINES_PREFIX "%.40s", id);
	return out;
}

static int machines_load(const struct service *service, struct db_txn *txn, const char *name,
			 struct arena *arena, Biomatch__Node__V1__MachineCertificate *out)
{
	ProtobufCMessage *stored;
	int error;

	biomatch__node__v1__machine_certificate__init(out);
	error = items_get(service, txn, name, out->base.descriptor, arena, &stored);
	if (!error && stored)
		machines_merge(out, (const void *)stored);
	return error;
}

/* Each item has its own transaction, since a damaged record ends one. It then counts as missing. */
static int machines_read(const struct service *service, const char *id, struct arena *arena,
			 Biomatch__Node__V1__MachineCertificate *out)
{
	char name[ITEM_NAME_LEN];
	struct db_txn txn;
	int error = db_begin_read(service->options.db, &txn);

	if (error)
		return error;
	error = machines_load(service, &txn, machines_name(id, name), arena, out);
	db_abort(&txn);
	return error == BM_ECORRUPT ? 0 : error;
}

int machines_find(struct service *service, const char *id, struct arena *arena,
		  Biomatch__Node__V1__MachineCertificate *out)
{
	struct machine *notes = NULL;
	const int error = machines_read(service, id, arena, out)
				  ?: machines_copy(service->certificates, id, arena, &notes);

	for (; !error && notes; notes = notes->next)
		machines_merge(out, &notes->facts);
	return error;
}

bool machines_is_revoked(const struct service *service,
			 const Biomatch__Node__V1__MachineCertificate *machine)
{
	struct crls *crls = service->options.crls;

	return crls && (crls_revoked_by(crls, machine->serial, MACHINES_ANY_DATE_MS) ||
			crls_revoked_by(crls, machine->key_serial, MACHINES_ANY_DATE_MS));
}

static bool machines_has_ended(const Biomatch__Node__V1__MachineCertificate *machine,
			       int64_t now_ms)
{
	return machine->until_s &&
	       MAX(machine->until_s, machine->seen_s) + LINEAGE_SILENT_S < now_ms / 1000;
}

/* Nothing is stored of a young certificate, because no renewal depends on its use yet. */
static bool machines_is_ripe(const Biomatch__Node__V1__MachineCertificate *machine)
{
	const int64_t age_s = machine->seen_s - machine->from_s;

	return age_s > MACHINES_LEAST_AGE_S && age_s > (machine->until_s - machine->from_s) / 3;
}

/* Merges a note into the stored facts. Returns whether the result is worth a write. */
static bool machines_add_news(const struct service *service, const struct machine *note,
			      Biomatch__Node__V1__MachineCertificate *stored)
{
	const Biomatch__Node__V1__MachineCertificate before = *stored;

	machines_merge(stored, &note->facts);
	if (machines_has_ended(stored, clock_latest_ms()) ||
	    (!before.until_s && !note->is_wanted && !machines_is_ripe(stored) &&
	     !atomic_load(&service->certificates->changes_ca)))
		return false;
	return stored->from_s > before.from_s || stored->used_from_s > before.used_from_s ||
	       stored->seen_s > before.seen_s + MACHINES_SEEN_STEP_S;
}

int machines_list_news(struct service *service, struct arena *arena, struct machine **out)
{
	Biomatch__Node__V1__MachineCertificate stored;
	int error = machines_copy_pending(service->certificates, arena, out);

	for (size_t n = 0; !error && *out && n < MACHINES_AT_ONCE;) {
		error = machines_read(service, (*out)->id, arena, &stored);
		if (error || machines_add_news(service, *out, &stored)) {
			out = &(*out)->next;
			n++;
		} else {
			machines_settle(service->certificates, *out);
			*out = (*out)->next;
		}
	}
	*out = NULL;
	return error;
}

/* Steps to the next item that has ended. The name is the prefix at first, and "" after the last. */
static int machines_next_ended(const struct service *service, struct db_txn *txn,
			       struct arena *arena, char name[ITEM_NAME_LEN])
{
	Biomatch__Node__V1__MachineCertificate stored;

	while (items_next(txn, MACHINES_PREFIX, name)) {
		const int error = machines_load(service, txn, name, arena, &stored);

		if (error || machines_has_ended(&stored, clock_earliest_ms()))
			return error;
	}
	*name = '\0';
	return txn->error;
}

static int machines_look_for_ended(struct service *service, struct arena *arena)
{
	char name[ITEM_NAME_LEN] = MACHINES_PREFIX;
	struct db_txn txn;
	int error = db_begin_read(service->options.db, &txn);

	if (error)
		return error;
	error = machines_next_ended(service, &txn, arena, name);
	db_abort(&txn);
	atomic_store(&service->certificates->has_ended, !error && *name);
	return error;
}

int machines_review(struct service *service)
{
	struct certificates *all = service->certificates;
	const int64_t hour = clock_earliest_ms() / MACHINES_HOUR_MS + 1;
	const bool is_hourly = atomic_exchange(&all->hour, hour) != hour;
	struct machine *news = NULL;
	struct arena arena;
	int error = 0;

	arena_init(&arena, MACHINES_MEMORY);
	if (is_hourly)
		machines_age(all);
	if (atomic_exchange(&all->has_pending, false))
		error = machines_list_news(service, &arena, &news);
	if (error || news)
		atomic_store(&all->has_pending, true);
	atomic_store(&all->has_news, !error && news);
	if (!error && (is_hourly || atomic_load(&all->has_ended)))
		error = machines_look_for_ended(service, &arena);
	arena_deinit(&arena);
	return error;
}

static bool machines_is_due(void *ctx, struct db_txn *txn)
{
	const struct certificates *all = ((const struct service *)ctx)->certificates;

	(void)txn;
	return all && (atomic_load(&all->has_news) || atomic_load(&all->has_ended));
}

/* A note stays pending until a review finds it in the store, because this step may be undone. */
static int machines_store_news(struct job_step *step, struct arena *arena)
{
	const struct service *service = step->ctx;
	Biomatch__Node__V1__MachineCertificate stored;
	char name[ITEM_NAME_LEN];
	struct machine *note;
	int error = machines_copy_pending(service->certificates, arena, &note);

	for (size_t n = 0; !error && note && !step->more; note = note->next) {
		error = machines_load(service, step->txn, machines_name(note->id, name), arena,
				      &stored);
		if (error || !machines_add_news(service, note, &stored))
			continue;
		error = items_put_message(service, step->txn, name, NULL, 0, &stored.base);
		step->more = ++n == MACHINES_AT_ONCE;
	}
	return error;
}

static int machines_erase_ended(struct job_step *step, struct arena *arena)
{
	char name[ITEM_NAME_LEN] = MACHINES_PREFIX;
	int error = 0;

	for (size_t n = 0; !error && *name && n < MACHINES_AT_ONCE; n++) {
		error = machines_next_ended(step->ctx, step->txn, arena, name);
		if (!error && *name)
			error = items_remove(step->ctx, step->txn, name);
	}
	return error;
}

static int machines_step(struct job_step *step)
{
	const struct service *service = step->ctx;
	struct arena arena;
	int error;

	arena_init(&arena, MACHINES_MEMORY);
	step->more = false;
	error = machines_store_news(step, &arena);
	if (!error && atomic_load(&service->certificates->has_ended))
		error = machines_erase_ended(step, &arena);
	arena_deinit(&arena);
	return error;
}

const struct job machines_job = {
	.name = "certificates",
	.place = JOB_SHARED,
	.is_due = machines_is_due,
	.step = machines_step,
};
