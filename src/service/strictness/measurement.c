#include "measurement.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "store/db/db.h"

#define NAME_LEN 32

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

int measurement_check(struct service_call *call, const Biomatch__Node__V1__Measurement *measurement,
		      const struct gallery_info *gallery)
{
	if (measurement_is_of(measurement, gallery))
		return 0;
	return call_fail(call, BM_EINVAL, "measurement",
			 "the gallery was made anew since, or has another model; measure it again");
}

/* By the gallery's number: a name may be longer than an item's. */
static void measurement_name(uint32_t gallery, char out[NAME_LEN])
{
	snprintf(out, NAME_LEN, "calibration/%" PRIu32, gallery);
}

int measurement_read_in(const struct gallery_store *store, struct db_txn *txn,
			const struct gallery_info *gallery, struct arena *arena,
			Biomatch__Node__V1__Measurement **out)
{
	ProtobufCMessage *message = NULL;
	char name[NAME_LEN];
	struct bytes packed;
	int error;

	*out = NULL;
	measurement_name(gallery->id, name);
	error = gallery_item(store, txn, name, arena, &packed);
	if (error || !packed.data)
		return error;
	error = wire_unpack(&biomatch__node__v1__measurement__descriptor, arena, packed, &message);
	*out = (Biomatch__Node__V1__Measurement *)message;
	return error == BM_ENOMEM || !error ? error : BM_ECORRUPT;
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

int measurement_write(const struct service *service, struct db_txn *txn, uint32_t gallery,
		      const Biomatch__Node__V1__Measurement *measurement)
{
	struct gallery_store *store = service->options.store;
	uint8_t owner[REQUESTS_OWNER_LEN], *packed;
	struct gallery_change change = {
		.kind = GALLERY_ITEM, .owners = owner, .n_owners = 1, .now_ms = clock_wall_ms()};
	struct gallery_outcome outcome;
	char name[NAME_LEN];
	size_t len;
	int error = gallery_owner(store, txn, measurement->gallery, NULL, owner);

	/* Another one may have its name by now. */
	if (!error && bytes_get_be32(owner) != gallery)
		error = BM_ENOGALLERY;
	if (!error)
		error = wire_pack(&measurement->base, &packed, &len);
	if (error)
		return error;
	measurement_name(gallery, name);
	change.matter = name;
	change.image = (struct bytes){packed, len};
	error = gallery_apply(store, txn, &change, &outcome);
	free(packed);
	return error;
}

struct accuracy_strangers measurement_strangers(const Biomatch__Node__V1__Measurement *measurement)
{
	return (struct accuracy_strangers){
		.best = (const float *)(const void *)measurement->strangers.data,
		.n = measurement->strangers.len / sizeof(float),
		.probes = measurement->probes,
	};
}
