/*
 * Measurements of galleries: what searches with a gallery's own references have found. A client
 * carries one sealed from call to call, so that any daemon can go on with it; the store keeps the
 * last complete one of each gallery and model.
 */
#ifndef SERVICE_STRICTNESS_MEASUREMENT_H
#define SERVICE_STRICTNESS_MEASUREMENT_H

#include "biomatch/node/v1/measurement.pb-c.h"
#include "match/accuracy/accuracy.h"
#include "service/core/call.h"
#include "store/gallery/gallery.h"

/* People that one may search for. */
#define MEASUREMENT_MIN     60
#define MEASUREMENT_DEFAULT 3000
#define MEASUREMENT_MAX     30000

/* Rates below what the probes support have thresholds in steps of this part of a decade. */
#define MEASUREMENT_STEPS  4
#define MEASUREMENT_BEYOND (2 * MEASUREMENT_STEPS)

int measurement_seal(struct service_call *call, const Biomatch__Node__V1__Measurement *from,
		     ProtobufCBinaryData *out) BM_MUST_CHECK;
/* BM_EINVAL for one that no daemon of this store has sealed, or of another gallery. */
int measurement_unseal(struct service_call *call, ProtobufCBinaryData from, const char *gallery,
		       Biomatch__Node__V1__Measurement **out) BM_MUST_CHECK;
/* Whether the gallery still is the one that was measured, with templates of the same models. */
bool measurement_is_of(const Biomatch__Node__V1__Measurement *measurement,
		       const struct gallery_info *gallery);
/* The same for either model. If it is of the staged templates, *gallery becomes that set. */
bool measurement_find_set(const Biomatch__Node__V1__Measurement *measurement,
			  struct gallery_snapshot *snapshot, struct gallery_info *gallery);
/* Finds a gallery's staged set, if its pack is here and it has enough people for a measurement. */
bool measurement_can_stage(const struct service *service, struct gallery_snapshot *snapshot,
			   const struct gallery_info *gallery, struct gallery_info *staged);
/* BM_EINVAL where the gallery was made anew since, or has templates of other models. */
int measurement_check(struct service_call *call, const Biomatch__Node__V1__Measurement *measurement,
		      const struct gallery_info *gallery) BM_MUST_CHECK;

/*
 * The one that is kept of a gallery, in the arena; NULL for none. If this set has none, it may be
 * another model's, which makes the job measure this one, too.
 */
int measurement_read(const struct service *service, const struct gallery_info *gallery,
		     struct arena *arena, Biomatch__Node__V1__Measurement **out) BM_MUST_CHECK;
/* Reads a gallery's measurement inside a transaction. */
int measurement_read_in(const struct gallery_store *store, struct db_txn *txn,
			const struct gallery_info *gallery, struct arena *arena,
			Biomatch__Node__V1__Measurement **out) BM_MUST_CHECK;
/*
 * The writer's thread: keeps it in place of the last one, until the gallery is deleted.
 * BM_ENOGALLERY where that has happened, and BM_EMODEL if its model has ended.
 */
int measurement_write(const struct service *service, struct db_txn *txn, uint32_t gallery,
		      const Biomatch__Node__V1__Measurement *measurement) BM_MUST_CHECK;
/* After a model has begun or ended: leaves each gallery the measurement of its own templates. */
int measurement_settle(struct gallery_store *store, struct db_txn *txn) BM_MUST_CHECK;

/* Returns the declined successor of a measurement, or else that one, which may be NULL. */
const Biomatch__Node__V1__Measurement *
measurement_latest(const Biomatch__Node__V1__Measurement *stored);
/* The scores of a complete measurement; they are the message's. */
struct accuracy_strangers measurement_strangers(const Biomatch__Node__V1__Measurement *measurement);

#endif
