/* The table of service/roll.h, as metrics and as JSON. */
#ifndef DAEMON_ROLL_PAGES_H
#define DAEMON_ROLL_PAGES_H

#include <stdio.h>

struct ops;

void roll_write_metrics(const struct ops *ops, FILE *out);
/* Writes the table without its lists of endpoints, or null if it cannot be made. */
void roll_write_summary(const struct ops *ops, FILE *out);
/* The page /estate, which has every endpoint. Returns the HTTP status. */
int roll_render(void *ops, FILE *out);

#endif
