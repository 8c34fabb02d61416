/* The header Accept (RFC 9110, 12.5.1). Thread: any. */
#ifndef GATEWAY_OSIA_ACCEPT_H
#define GATEWAY_OSIA_ACCEPT_H

#include <stdbool.h>

/* Whether CSV has a higher weight than JSON, or the same weight and is listed first. */
bool accept_prefers_csv(const char *header);

#endif
