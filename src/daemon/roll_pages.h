/* The table of service/roll.h, as JSON. */
#ifndef DAEMON_ROLL_PAGES_H
#define DAEMON_ROLL_PAGES_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

struct ops;

/* Returns NULL if the table cannot be made. */
json_t *roll_json(const struct ops *ops, bool with_endpoints);
/* The page /estate, which has every endpoint. Returns the HTTP status. */
int roll_render(void *ops, FILE *out);

#endif
