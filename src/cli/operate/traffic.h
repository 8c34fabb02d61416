/* Puts the field "traffic" of /status into words, for the doctor and for top. */
#ifndef CLI_TRAFFIC_H
#define CLI_TRAFFIC_H

#include <jansson.h>
#include <stdbool.h>

#define TRAFFIC_TEXT_LEN 768

/* Describes the travellers of one site, or of all sites if that is NULL. Returns out. */
const char *traffic_describe(const json_t *traffic, const json_t *site, char out[TRAFFIC_TEXT_LEN]);
/* Names the span of the figures, as in "in the last 15 minutes". Returns out. */
const char *traffic_describe_span(const json_t *traffic, char out[TRAFFIC_TEXT_LEN]);
/* Describes an element of a site's "stops", which raise the alert. Returns out. */
const char *traffic_describe_stop(const json_t *site, const json_t *stop,
				  char out[TRAFFIC_TEXT_LEN]);
/* The same for an element of "causes", with the site's figures. */
const char *traffic_describe_cause(const json_t *site, const json_t *cause,
				   char out[TRAFFIC_TEXT_LEN]);
/* Returns the number of sites at which most travellers were stopped. */
size_t traffic_count_stopped(const json_t *traffic);

#endif
