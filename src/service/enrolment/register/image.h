/*
 * Pictures that were kept with their encounters.
 */
#ifndef SERVICE_REGISTER_IMAGE_H
#define SERVICE_REGISTER_IMAGE_H

#include "service/core/call.h"

/*
 * Reads the picture of the call's subject and encounter in the gallery of this name. Without an
 * encounter it takes the latest that has a picture.
 */
int image_of_subject(struct service_call *call, const char *name,
		     const char *except /* an encounter, or "" */, struct bytes *out,
		     int64_t *captured_ms) BM_MUST_CHECK;

#endif
