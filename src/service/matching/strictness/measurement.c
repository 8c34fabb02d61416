#include "measurement.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "store/db/db.h"
#include "store/gallery/models.h"

#define NAME_LEN           32
#define MEASUREMENT_MEMORY ((size_t)2 << 20)

#define MEASUREMENT_CONTEXT "gallery-measurement"

int measurement_seal(struct service_call *call, const Biomatch__Node__V1__Measurement *from,
		     ProtobufCBinaryData *out)
{
	return call_seal(call, MEASUREMENT_CONTEXT, &from->base, out);
}

int measurement_unseal(struct service_call *call, ProtobufCBinaryData from, const char *gallery,
		       Biomatch__Node__V1__Measurement **out)
{
	ProtobufCMessage *message = NULL;
	int error = call_unseal(call, MEASUREMENT_CONTEXT, from,
				&biomatch__node__v1__measurement__descriptor, &message);

	*out = (Biomatch__Node__V1__Measurement *)message;
	if (error == BM_ENOMEM)
		return error;
	return error || strcmp((*out)->gallery, gallery) != 0
		       ? call_fail(call, BM_EINVAL, "measurement",
				   "no measurement of this gallery returned it; begin without one")
		       : 0;
}

bool measurement_is_of(const Biomatch__Node__V1__Measurement *measurement,
		       const struct gallery_info *gallery)
{
	return measurement->created_ms == gallery->created_ms &&
	       measurement->digest.len == PACK_SHA256_LEN &&
	       !memcmp(measurement->digest.data, gallery->digest, PACK_SHA256_LEN);
}

bool measurement_find_set(const Biomatch__Node__V1__Measurement *measurement,
			  struct gallery_snapshot *snapshot, struct gallery_info *gallery)
{
	struct gallery_info staged;

	if (gallery_staged(snapshot, gallery, &staged) && measurement_is_of(measurement, &staged))
		*gallery = staged;
	return measurement_is_of(measurement, gallery);
}

bool measurement_can_stage(const struct service *service, struct gallery_snapshot *snapshot,
			   const struct gallery_info *gallery, struct gallery_info *staged)
{
	const struct pack *pack = service->options.staged;

	return pack && gallery_staged(snapshot, gallery, staged) && models_fit(pack, staged) &&
	       staged->encounters &&
	       gallery->subjects * staged->encounters >= MEASUREMENT_MIN * gallery->encounters;
}

int measurement_check(struct service_call *call, const Biomatch__Node__V1__Measurement *measurement,
		      const struct gallery_info *gallery)
{
	if (measurement_is_of(measurement, gallery))
		return 0;
	return call_fail(call, BM_EINVAL, "measurement",
			 "the gallery was made anew since, or has another model; measure it again");
}

/* By the gallery's number: a name may be longer than an item's. */
static void measurement_name(uint32_t gallery, bool is_staged, char out[NAME_LEN])
{
	snprintf(out, NAME_LEN, "calibration/%" PRIu32 "%s", gallery, is_staged ? "/staged" : "");
}

static int measurement_get(const struct gallery_store *store, struct db_txn *txn, uint32_t gallery,
			   bool is_staged, struct arena *arena,
			   Biomatch__Node__V1__Measurement **out)
{
	ProtobufCMessage *message = NULL;
	char name[NAME_LEN];
	struct bytes packed;
	int error;

	*out = NULL;
	measurement_name(gallery, is_staged, name);
	error = gallery_item(store, txn, name, arena, &packed);
	if (error || !packed.data)
		return error;
	error = wire_unpack(&biomatch__node__v1__measurement__descriptor, arena, packed, &message);
	*out = (Biomatch__Node__V1__Measurement *)message;
	return error == BM_ENOMEM || !error ? error : BM_ECORRUPT;
}

/* A node of 1.4.0 or earlier that drops the first model leaves both items where they are. */
int measurement_read_in(const struct gallery_store *store, struct db_txn *txn,
			const struct gallery_info *gallery, struct arena *arena,
			Biomatch__Node__V1__Measurement **out)
{
	Biomatch__Node__V1__Measurement *staged;
	int error = measurement_get(store, txn, gallery->id, false, arena, out);

	if (error || (*out && !gallery->is_staged && measurement_is_of(*out, gallery)))
		return error;
	error = measurement_get(store, txn, gallery->id, true, arena, &staged);
	if (!error && staged && measurement_is_of(staged, gallery))
		*out = staged;
	/* A damaged measurement of a second model is made again. */
	return error == BM_ECORRUPT ? txn->error : error;
}

int measurement_read(const struct service *service, const struct gallery_info *gallery,
		     struct arena *arena, Biomatch__Node__V1__Measurement **out)
{
	struct db_txn txn;
	int error = db_begin_read(service->options.db, &txn);

	*out = NULL;
	if (error)
		return error;
	error = measurement_read_in(service->options.store, &txn, gallery, arena, out);
	db_abort(&txn);
	return error;
}

/* A measurement that is NULL removes the item. */
static int measurement_put(struct gallery_store *store, struct db_txn *txn,
			   const struct gallery_info *gallery, bool is_staged,
			   const Biomatch__Node__V1__Measurement *measurement)
{
	uint8_t owner[REQUESTS_OWNER_LEN], *packed = NULL;
	struct gallery_change change = {.kind = GALLERY_ITEM,
					.owners = owner,
					.n_owners = measurement != NULL,
					.now_ms = clock_wall_ms()};
	struct gallery_outcome outcome;
	char name[NAME_LEN];
	size_t len = 0;
	int error = gallery_owner(store, txn, gallery->name, NULL, owner);

	if (!error && measurement)
		error = wire_pack(&measurement->base, &packed, &len);
	if (error)
		return error;
	measurement_name(gallery->id, is_staged, name);
	change.matter = name;
	change.image = (struct bytes){packed, len};
	error = gallery_apply(store, txn, &change, &outcome);
	free(packed);
	return error;
}

int measurement_write(const struct service *service, struct db_txn *txn, uint32_t gallery,
		      const Biomatch__Node__V1__Measurement *measurement)
{
	struct gallery_store *store = service->options.store;
	struct gallery_snapshot *snapshot;
	struct gallery_info set;
	struct arena arena;
	int error;

	arena_init(&arena, MEASUREMENT_MEMORY);
	snapshot = gallery_snapshot_of(store, txn, &arena);
	error = snapshot ? gallery_find(snapshot, measurement->gallery, &set) : BM_ENOMEM;
	/* Another one may have its name by now. */
	if (!error && set.id != gallery)
		error = BM_ENOGALLERY;
	if (!error && !measurement_find_set(measurement, snapshot, &set))
		error = BM_EMODEL;
	arena_deinit(&arena);
	return error ?: measurement_put(store, txn, &set, set.is_staged, measurement);
}

static int measurement_settle_one(struct gallery_store *store, struct db_txn *txn,
				  const struct gallery_info *gallery, struct arena *arena)
{
	Biomatch__Node__V1__Measurement *valid, *staged = NULL;
	int error = measurement_read_in(store, txn, gallery, arena, &valid)
			    ?: measurement_get(store, txn, gallery->id, true, arena, &staged);

	if (error)
		return error == BM_ECORRUPT ? txn->error : error;
	/* A gallery that has become too small to be measured returns to the pack's calibration. */
	if (valid && !measurement_is_of(valid, gallery) && gallery->subjects < MEASUREMENT_MIN)
		error = measurement_put(store, txn, gallery, false, NULL);
	else if (staged && measurement_is_of(staged, gallery))
		error = measurement_put(store, txn, gallery, false, valid);
	return error || !staged ? error : measurement_put(store, txn, gallery, true, NULL);
}

int measurement_settle(struct gallery_store *store, struct db_txn *txn)
{
	struct gallery_info gallery = {0};
	struct arena arena;
	size_t n = 1;
	int error = 0;

	arena_init(&arena, MEASUREMENT_MEMORY);
	while (!error && n) {
		struct gallery_snapshot *snapshot = gallery_snapshot_of(store, txn, &arena);

		error = snapshot ? gallery_list(snapshot, gallery.name, &gallery, 1, &n)
				 : BM_ENOMEM;
		if (!error && n)
			error = measurement_settle_one(store, txn, &gallery, &arena);
		arena_reset(&arena);
	}
	arena_deinit(&arena);
	return error;
}

const Biomatch__Node__V1__Measurement *
measurement_latest(const Biomatch__Node__V1__Measurement *stored)
{
	return stored && stored->successor ? stored->successor : stored;
}

struct accuracy_strangers measurement_strangers(const Biomatch__Node__V1__Measurement *measurement)
{
	return (struct accuracy_strangers){
		.best = (const float *)(const void *)measurement->strangers.data,
		.n = measurement->strangers.len / sizeof(float),
		.probes = measurement->probes,
	};
}
