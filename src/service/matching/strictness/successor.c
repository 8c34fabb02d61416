#include "successor.h"

#include "base/log.h"
#include "calibration.h"
#include "objection.h"
#include "service/core/audit_entry.h"

#define SUCCESSOR_MEMORY ((size_t)1 << 20)

struct successor {
	struct writer_job write;
	const struct service *service;
	const struct probing *fresh;
	const Biomatch__Node__V1__Measurement *stored;
	struct objection objection;
	bool is_first;
};

uint64_t successor_mark(const Biomatch__Node__V1__Measurement *stored)
{
	if (!stored)
		return 0;
	const uint64_t parts[] = {(uint64_t)stored->measured_ms, (uint64_t)stored->declined_ms,
				  stored->references,
				  bytes_checksum(stored->strangers.data, stored->strangers.len)};

	return bytes_checksum(parts, sizeof(parts));
}

/* The entry names the calibration that is in force afterwards, and the threshold that was found. */
static int successor_audit(const struct successor *one, struct db_txn *txn,
			   const Biomatch__Node__V1__Measurement *in_force)
{
	const char *reasons[] = {one->objection.reason ? "declined" : "renewed",
				 one->objection.reason};
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	char id[STRICTNESS_ID_LEN];

	calibration_name(in_force->gallery, "", in_force->measured_ms, id);
	entry.calibration_id = id;
	entry.reasons = (char **)(uintptr_t)reasons;
	entry.n_reasons = one->objection.reason ? 2 : 1;
	entry.model = (char *)(uintptr_t)one->fresh->gallery.model;
	entry.target_rate = one->objection.fpir;
	entry.threshold = one->objection.fresh;
	entry.listed = one->fresh->all->probes;
	entry.compared = one->fresh->compared;
	return audit_entry_leave(one->service, txn, "calibration", in_force->gallery, NULL, entry);
}

static int successor_write(const struct successor *one, struct db_txn *txn,
			   Biomatch__Node__V1__Measurement *stored)
{
	const bool is_renewal = stored && measurement_is_of(stored, &one->fresh->gallery);
	Biomatch__Node__V1__Measurement next =
		one->objection.reason && is_renewal ? *stored : *one->fresh->all;

	if (one->objection.reason) {
		next.declined = (char *)(uintptr_t)one->objection.reason;
		next.declined_ms = clock_wall_ms();
		next.successor = is_renewal ? one->fresh->all : NULL;
	} else if (is_renewal) {
		stored->successor = NULL;
		next.baseline = stored->baseline ?: stored;
	}
	return measurement_write(one->service, txn, one->fresh->gallery.id, &next)
		       ?: successor_audit(one, txn, &next);
}

static int successor_apply(struct writer_job *write, struct gallery_store *store,
			   struct db_txn *txn)
{
	struct successor *one = (void *)write;
	Biomatch__Node__V1__Measurement *stored;
	struct arena arena;
	int error;

	arena_init(&arena, SUCCESSOR_MEMORY);
	error = measurement_read_in(store, txn, &one->fresh->gallery, &arena, &stored);
	one->is_first = !error && successor_mark(stored) == successor_mark(one->stored);
	if (one->is_first)
		error = successor_write(one, txn, stored);
	arena_deinit(&arena);
	return error;
}

static void successor_log(const char *gallery, const struct objection *objection)
{
	if (objection->reason)
		log_warning("calibration_declined",
			    "gallery=%s reason=%s fpir=%.3g former=%.4f found=%.4f", gallery,
			    objection->reason, objection->fpir, (double)objection->former,
			    (double)objection->fresh);
	else
		log_notice("calibration_renewed", "gallery=%s fpir=%.3g former=%.4f found=%.4f",
			   gallery, objection->fpir, (double)objection->former,
			   (double)objection->fresh);
}

int successor_offer(const struct service *service, const struct policy *policy,
		    const struct probing *fresh, const Biomatch__Node__V1__Measurement *stored)
{
	/* Two models' thresholds cannot be compared, so a model's first result meets only itself.
	 */
	const Biomatch__Node__V1__Measurement *former =
		stored && measurement_is_of(stored, &fresh->gallery) ? stored : fresh->all;
	struct successor one = {
		.write = {.apply = successor_apply,
			  .kind = WRITER_BULK,
			  .shared = true,
			  .deadline_ns = CLOCK_FOREVER},
		.service = service,
		.fresh = fresh,
		.stored = stored,
		.objection = objection_find(policy, fresh->pack, former, fresh->all,
					    fresh->gallery.encounters),
	};
	const int error = writer_run(service->options.writer, &one.write);

	if (!error && one.is_first)
		successor_log(fresh->all->gallery, &one.objection);
	return error == BM_ENOGALLERY || error == BM_EMODEL ? 0 : error;
}
