/*
 * The metadata of an error's ErrorInfo, which programs read instead of its text.
 *
 * Thread: any.  Errors and ownership: as for wire_pack_error and wire_unpack_error.
 */
#ifndef NET_WIRE_METADATA_H
#define NET_WIRE_METADATA_H

#include "wire.h"

struct wire_metadata {
	const char *case_id; /* the case of a referred write; NULL for none */
};

int wire_pack_error_with(const struct wire_error *error, struct wire_metadata metadata,
			 uint8_t **data, size_t *len) BM_MUST_CHECK;
int wire_unpack_error_with(struct bytes data, struct arena *arena, struct wire_told *told,
			   struct wire_metadata *metadata) BM_MUST_CHECK;

#endif
