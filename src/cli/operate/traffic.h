/* Puts the field "traffic" of /status into words, for the doctor and for top. */
#ifndef CLI_TRAFFIC_H
#define CLI_TRAFFIC_H

#include <jansson.h>
#include <stdbool.h>

#define TRAFFIC_TEXT_LEN 512

/* Describes the travellers of the whole field, or of one of its sites. Returns out. */
const char *traffic_describe(const json_t *counts, char out[TRAFFIC_TEXT_LEN]);
/* Describes a stopped class of a site. They are numbered from 0. Returns false after the last. */
bool traffic_describe_stop(const json_t *traffic, size_t number, char out[TRAFFIC_TEXT_LEN]);

#endif
