/*
 * OSIA's BiometricData as the service's probes, and back.
 *
 * Faces alone are used: pictures, or templates that the service made, as readTemplate returns them.
 * Several faces are frames of one capture. What a URL refers to is not fetched.
 *
 * Errors: an HTTP status, as in ask.h.
 */
#ifndef GATEWAY_OSIA_FACE_H
#define GATEWAY_OSIA_FACE_H

#include "ask.h"
#include "biomatch/v1/common.pb-c.h"
#include "google/protobuf/timestamp.pb-c.h"

/*
 * *probe is NULL for a list without faces. *captured is that of the first face with a captureDate,
 * or NULL.
 */
int face_read(struct ask *ask, const json_t *list, Biomatch__V1__Probe **probe,
	      Google__Protobuf__Timestamp **captured);
/* The same where one face at least is needed. */
int face_read_probe(struct ask *ask, const char *field, Biomatch__V1__Probe **probe);

/* Base64; NULL when memory is out. */
json_t *face_encode(const ProtobufCBinaryData *data);
/* RFC 3339, in UTC. */
json_t *face_time(const Google__Protobuf__Timestamp *time);

#endif
