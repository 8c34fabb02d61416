/* The operators' pages in JSON. A value that could not be made is NULL, and fails its whole page.
 */
#ifndef DAEMON_JSON_PAGE_H
#define DAEMON_JSON_PAGE_H

#include <jansson.h>
#include <stdio.h>

/* A whole number has no fraction, and NaN is null. */
json_t *json_page_number(double value);
/* A name that is no UTF-8 becomes "?", so that it does not fail the page. */
json_t *json_page_text(const char *text);
/* Adds an element to an array, or the members of an object to an object. It takes both. */
json_t *json_page_add(json_t *to, json_t *more);
/* Writes and releases the page. Returns the HTTP status, which is 503 after a failure. */
int json_page_write(json_t *page, int status, FILE *out);

#endif
